package myisam

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// RepairSuffix is appended to a table's name to name its replacement files.
const RepairSuffix = "#repaired"

// repairFileEnds are the extensions of the replacement files.
var repairFileEnds = []string{".MYI", ".MYD", SumsSuffix}

// RepairedTable returns the table for which a repair would create the given file.
func RepairedTable(file string) (table string, ok bool) {
	for _, end := range repairFileEnds {
		if table, ok = strings.CutSuffix(file, RepairSuffix+end); ok {
			return table, true
		}
	}
	return "", false
}

// BackupName returns the name under which a repair that runs now keeps a table's old data file.
func BackupName(table string) string { return table + time.Now().Format("-060102150405") + ".BAK" }

// NeedsRecovery reports whether Open would first read a whole table, because the table was not closed properly.
func (e *Engine) NeedsRecovery(t *disk.Table) bool {
	if !e.write || e.CheckClosed(t) != nil {
		return false
	}
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	return err == nil && h.needsRecovery()
}

func (h *Header) needsRecovery() bool { return h.canChange() && h.unclean() }

// unclean reports whether a table was open when its server crashed, or is marked as damaged.
func (h *Header) unclean() bool { return h.State.OpenCount > 0 || h.State.Changed&stateCrashed != 0 }

// settle checks a table that was not closed properly, before it is changed. If its files are consistent they are kept;
// otherwise they are rebuilt from the readable rows.
func (e *Engine) settle(t *disk.Table) (*Header, error) {
	e.settling.Lock()
	defer e.settling.Unlock()
	name := t.Path + ".MYI"
	h, err := ReadHeader(e.disk, name)
	if err != nil || !h.needsRecovery() {
		return h, err
	}
	if err := e.undoInterruptedUpdate(t.Path, h); err != nil {
		return nil, err
	}
	whole := h.State.Changed&stateCrashed == 0
	var mismatch error // a wrong checksum in rows that the crash cannot have touched
	_, err = e.Verify(t, func(err error) {
		if whole = whole && (errors.Is(err, ErrOpen) || errors.Is(err, errOverfilled)); mismatch == nil && isInData(err) {
			mismatch = err
		}
	})
	if err = cmp.Or(mismatch, err); err != nil {
		return nil, err
	}
	if whole {
		err = e.closeProperly(t.Path, h)
		if isInterrupted, _ := e.isRepairInterrupted(t.Path); isInterrupted && err == nil { // no repair follows to remove the leftover
			e.removeRepairFiles(t.Path)
		}
	} else {
		var n copyCounts
		if n, err = e.repair(t, &h.State, e.backUp); err == nil && (n.hasGaps || n.duplicates > 0) && e.warn != nil {
			e.warn(fmt.Sprintf("%s was not closed properly, and its repair has dropped unreadable or duplicate rows; it has %d rows, and last recorded %d", t, n.rows, h.State.Records))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: it was not closed properly, and cannot be repaired: %w", t, err)
	}
	return ReadHeader(e.disk, name)
}

// CheckRecovery reads the rows of a table that was not closed properly, and fails if its recovery would lose rows, or
// if the rows do not match their digest. It changes nothing, and leaves the blocks' checksums to CopyCheck.
func (e *Engine) CheckRecovery(t *disk.Table) error {
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil || !h.needsRecovery() {
		return nil
	}
	if err := e.verifyDigest(t.Path, h); err != nil {
		return err
	}
	damaged := false
	source, err := (&Engine{disk: e.disk, damaged: func(error) { damaged = true }}).Open(t)
	if err != nil {
		return err
	}
	defer source.Close()
	c, err := source.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return err
	}
	defer c.Close()
	count := int64(-1)
	for row := new(disk.Row); row != nil && err == nil; count++ {
		row, err = c.Next()
	}
	if err == nil && (damaged || source.(*rows).size < h.State.DataBytes) && count+1 < h.State.Records {
		err = fmt.Errorf("%s.MYD: %w", t.Path, ErrRowsLost)
	}
	return err
}

// closeProperly marks a consistent table as closed. It first syncs the rows and the keys, because a killed server leaves
// them unsynced.
func (e *Engine) closeProperly(table string, h *Header) error {
	data, err := e.disk.Open(table+".MYD", 0)
	if err == nil {
		err = errors.Join(data.Sync(), data.Close())
	}
	if err != nil {
		return err
	}
	f, err := e.disk.Open(table+".MYI", 0)
	if err != nil {
		return err
	}
	state := h.State
	state.OpenCount, state.Changed, state.stamp = 0, state.Changed&^stateCrashed, 0
	if err = f.Sync(); err == nil {
		_, err = f.WriteAt(state.appendState(nil), stateAt)
	}
	return errors.Join(err, f.Close())
}

// repair copies the readable rows of a table into new files, which replace the old ones. A crash can tear at most one
// row, so if more than one expected row is unreadable, repair changes nothing and returns ErrRowsLost. With backUp, it
// keeps a copy of a data file from which it drops anything.
func (e *Engine) repair(t *disk.Table, expected *State, backUp bool) (n copyCounts, err error) {
	data, size, err := e.open(t.Path+".MYD", dio.ReadOnly)
	if err != nil {
		return n, err
	}
	data.Close()
	copied := *t
	copied.Path = t.Path + RepairSuffix
	if err := e.emptyLike(t, &copied); err != nil {
		return n, errors.Join(err, e.Drop(&copied))
	}
	damaged := size < expected.DataBytes
	all := &Engine{disk: e.disk, damaged: func(error) { damaged = true }}
	source, err := all.Open(t)
	if err != nil {
		return n, errors.Join(err, e.Drop(&copied))
	}
	n, err = e.exchange(source, &copied, func(n copyCounts) error {
		switch {
		case damaged && !e.forceRepair && n.rows+1 < expected.Records:
			return ErrRowsLost
		case backUp && (damaged || n.duplicates > 0):
			return e.backUpData(t.Path)
		}
		return nil
	})
	n.hasGaps = damaged
	return n, err
}

// backUpData copies a table's data file to its BackupName.
func (e *Engine) backUpData(table string) error {
	data, size, err := e.open(table+".MYD", dio.ReadOnly)
	if err != nil {
		return err
	}
	defer data.Close()
	name := BackupName(table)
	backup, err := e.disk.Open(name, dio.New)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.NewOffsetWriter(backup, 0), io.NewSectionReader(data, 0, size))
	if err = errors.Join(err, backup.Sync(), backup.Close()); err != nil {
		return errors.Join(err, e.disk.Remove(name))
	}
	return e.disk.SyncFolder(path.Dir(table))
}

// errNothingReadable protects the data file from a rebuild with the definition of another table.
var errNothingReadable = errors.New("no row is readable with this .frm file; put back the table's own, or empty the .MYD file to give up the rows")

// Rebuild recreates a table's files without using its .MYI file, which may be missing, and returns warnings for the user.
func (e *Engine) Rebuild(t *disk.Table) (warnings []string, err error) {
	if err = e.CheckClosed(t); err != nil {
		return nil, err
	}
	damaged := false
	source, err := withoutIndex(&Engine{disk: e.disk, damaged: func(err error) { damaged = damaged || !errors.Is(err, ErrNoIndex) }}, t)
	if err != nil {
		return nil, err
	}
	wide, err := e.widened(t, source.(*rows).header)
	if err != nil {
		return nil, errors.Join(err, source.Close())
	}
	copied := *wide
	copied.Path = t.Path + RepairSuffix
	if err = e.Create(&copied, nil); err != nil {
		return nil, errors.Join(err, source.Close(), e.Drop(&copied))
	}
	n, err := e.exchange(source, &copied, func(n copyCounts) error {
		if n.rows == 0 && damaged && !e.hasHeader(t) {
			return fmt.Errorf("%s.MYD: %w", t.Path, errNothingReadable)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if warnings = n.warnings(t); damaged {
		warnings = append(warnings, t.Path+".MYD had unreadable parts, whose rows were dropped")
	}
	if n.rows > 0 {
		warnings = append(warnings, fmt.Sprintf("Number of rows changed from 0 to %d", n.rows))
	}
	return warnings, nil
}

func (e *Engine) hasHeader(t *disk.Table) bool {
	_, err := ReadHeader(e.disk, t.Path+".MYI")
	return err == nil
}

// NeedsRebuild reports whether Mend may be unable to repair a closed table.
func (e *Engine) NeedsRebuild(t *disk.Table) bool { return !e.hasHeader(t) || e.NeedsRecovery(t) }

// copyCounts is the result of copying a table's readable rows.
type copyCounts struct {
	rows       int64
	duplicates int64 // rows that were left out
	hasGaps    bool  // set by repair if parts of the data file were unreadable
}

func (n copyCounts) warnings(t *disk.Table) []string {
	if n.duplicates == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s.MYD had %d rows with the unique key of an earlier row, which were dropped", t.Path, n.duplicates)}
}

// exchange copies a table's rows into new files, which then replace the old ones, unless `accept` returns an error.
// The data file is replaced first, so that a crash between the two renames can be detected.
func (e *Engine) exchange(source disk.OpenTable, copied *disk.Table, accept func(copyCounts) error) (n copyCounts, err error) {
	if n, err = e.copyRows(source, copied, nil); err == nil {
		err = accept(n)
	}
	if old := source.(*rows); err == nil && old.guard != nil { // the old checksums must not apply to the new data file
		err = e.mark(old.table.Path+".MYI", old.header)
	}
	if err != nil {
		return n, errors.Join(err, e.Drop(copied))
	}
	return n, e.renameFiles(copied.Path, source.Table().Path)
}

// DiscardRepair removes the copy that an interrupted repair has left of a closed table, unless the table's recovery
// needs it as evidence.
func (e *Engine) DiscardRepair(table string) {
	data, _, err := e.open(table+".MYD", dio.ReadOnly)
	if err != nil { // the files may be those of a partition named "repaired", or the only ones with the rows
		return
	}
	data.Close()
	isNeeded, err := e.isRepairInterrupted(table)
	if isNeeded {
		h, failed := ReadHeader(e.disk, table+".MYI")
		isNeeded = failed != nil || h.unclean()
	}
	if err == nil && !isNeeded {
		e.removeRepairFiles(table)
	}
}

// removeRepairFiles removes what an interrupted repair has left of a table. It looks for the files first, because a data
// directory may record even a removal that fails.
func (e *Engine) removeRepairFiles(table string) {
	for _, end := range repairFileEnds {
		name := table + RepairSuffix + end
		f, err := e.disk.Open(name, dio.ReadOnly)
		if err == nil {
			f.Close()
		}
		if err == nil || errors.Is(err, fs.ErrPermission) {
			_ = e.disk.Remove(name) // DROP DATABASE tries again
		}
	}
}

// renameFiles renames a table's data file, and then its index file.
func (e *Engine) renameFiles(from, to string) error {
	for _, end := range []string{".MYD", ".MYI"} {
		if err := e.disk.Rename(from+end, to+end); err != nil {
			return err
		}
	}
	e.RenameSums(from, to)
	return e.disk.SyncFolder(path.Dir(to))
}

// Optimize copies the rows of a closed table into new files, if it has deleted or fragmented rows. It keeps the order
// of the rows and the AUTO_INCREMENT counter. Unlike a repair, it changes nothing if a row is missing, or if `killed` is
// closed during the copy.
func (e *Engine) Optimize(t *disk.Table, killed <-chan struct{}) error {
	if err := e.CheckClosed(t); err != nil {
		return err
	}
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil || !e.write || !h.canChange() || !h.State.isScattered() {
		return err
	}
	if linked, err := e.isLinked(t.Path); linked || err != nil { // the copy would land on the data directory's volume
		return err
	}
	copied := *t
	copied.Path = t.Path + RepairSuffix
	if err := e.copyTable(t, &copied, h.State.Records, killed); err != nil {
		return errors.Join(err, e.Drop(&copied))
	}
	if err := e.mark(t.Path+".MYI", h); err != nil { // a crash between the two renames then leads to a repair
		return errors.Join(err, e.Drop(&copied))
	}
	return e.renameFiles(copied.Path, t.Path)
}

// isLinked reports whether any of a table's files is a symbolic link. DATA DIRECTORY and INDEX DIRECTORY create such
// links.
func (e *Engine) isLinked(table string) (bool, error) {
	files, err := e.disk.List(path.Dir(table))
	for _, f := range files {
		if name := path.Base(table); f.Mode()&fs.ModeSymlink != 0 && (f.Name() == name+".MYD" || f.Name() == name+".MYI") {
			return true, nil
		}
	}
	return false, err
}

// copyTable copies a table that has the given number of rows.
func (e *Engine) copyTable(from, to *disk.Table, want int64, killed <-chan struct{}) error {
	if err := e.emptyLike(from, to); err != nil {
		return err
	}
	source, err := e.Open(from)
	if err != nil {
		return err
	}
	n, err := e.copyRows(source, to, killed)
	if err == nil && n.rows != want {
		err = ErrRowsLost
	}
	return err
}

// emptyLike creates the files of an empty table with the header of t, or with a new one if t's rows need longer pointers.
func (e *Engine) emptyLike(t, copied *disk.Table) error {
	index := t.Path + ".MYI"
	h, err := ReadHeader(e.disk, index)
	if err != nil {
		return err
	}
	wide, err := e.widened(t, h)
	if err != nil {
		return err
	}
	if wide != t {
		header, err := newHeader(wide, h.State.AutoIncrement)
		if err != nil {
			return err
		}
		return e.makeEmpty(copied.Path, header)
	}
	f, err := e.disk.Open(index, dio.ReadOnly)
	if err != nil {
		return err
	}
	header := make([]byte, h.Base.KeyStart)
	n, err := f.ReadAt(header, 0)
	if errors.Is(err, io.EOF) && len(header) <= headerMax { // a truncated file may have lost only the padding after the header
		err = nil
	}
	if err = errors.Join(err, f.Close()); err != nil || n < h.Size {
		return errors.Join(ErrDamaged, err)
	}
	h.State = State{DeletedFirst: -1, IndexBytes: h.Base.KeyStart, AutoIncrement: h.State.AutoIncrement, Roots: h.State.Roots, FreePages: h.State.FreePages}
	for i := range h.State.Roots {
		h.State.Roots[i] = -1
	}
	for i := range h.State.FreePages {
		h.State.FreePages[i] = -1
	}
	copy(header[stateAt:], h.State.appendState(nil))
	return e.makeEmpty(copied.Path, header)
}

func (e *Engine) makeEmpty(table string, header []byte) error {
	if err := e.make(table+".MYD", nil); err != nil {
		return err
	}
	return e.make(table+".MYI", header)
}

// copyRows inserts all readable rows and closes the source table. It skips rows with a duplicate unique key.
func (e *Engine) copyRows(source disk.OpenTable, to *disk.Table, killed <-chan struct{}) (n copyCounts, err error) {
	defer source.Close()
	target, err := e.Open(to)
	if err != nil {
		return n, err
	}
	o := target.(*table)
	c, err := source.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return n, errors.Join(err, target.Close())
	}
	defer c.Close()
	for {
		row, err := c.Next()
		select {
		case <-killed:
			err = disk.ErrKilled
		default:
		}
		if err != nil || row == nil {
			n.rows = o.Count()
			return n, errors.Join(err, target.Close())
		}
		if err = o.store.insert(o.record(row.Values)); errors.Is(err, disk.ErrDuplicate) {
			n.duplicates++
		} else if err != nil {
			return n, errors.Join(err, target.Close())
		}
	}
}

// appendState appends the part of the header that changes with the rows.
func (s *State) appendState(dst []byte) []byte {
	b := builder(dst)
	b.u(2, uint64(s.OpenCount))
	b.u(1, uint64(s.Changed), 0xff)
	b.u(8, uint64(s.Records), uint64(s.Deleted), uint64(s.Places), uint64(s.DeletedFirst), uint64(s.IndexBytes), uint64(s.DataBytes), uint64(s.FreeBytes), 0, s.AutoIncrement, s.Checksum)
	b = s.appendStamp(b)
	for _, offset := range s.Roots {
		b.u(8, uint64(offset))
	}
	for _, offset := range s.FreePages {
		b.u(8, uint64(offset))
	}
	b.u(digestBytes, s.digest)
	return b
}
