package datadir

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// A partitioned table is several tables of its engine, a list of them (.par), and a .frm. What
// is to happen with them is written down before, as for one table. Each of the following can be
// done again from wherever it ended, so that the next start finishes it.
const (
	partitionsSuffix   = " parts"
	intentCreateParts  = intentCreate + partitionsSuffix // complete if the .frm file exists; otherwise everything is removed
	intentDropParts    = intentDrop + partitionsSuffix
	intentRenameParts  = intentRename + partitionsSuffix
	intentReplaceParts = intentReplace + partitionsSuffix // drops the first table, then renames the other
)

// partitionTable returns one partition as a table of its engine.
func partitionTable(t *disk.Table, at string, p *frm.Partition) *disk.Table {
	part := *t
	part.Path, part.Engine, part.Partitions, part.PartitionsEngine = at+partitionSeparator+p.File, p.Engine, nil, 0
	return &part
}

// createPartitions creates a table with the partitions listed in details.
func (d *Dir) createPartitions(t *disk.Table, details *disk.Details, definition []byte) error {
	if err := checkNameLength(t.Name, details.Partitions); err != nil {
		return err
	}
	var list []frm.Partition
	for _, file := range details.Partitions {
		list = append(list, frm.Partition{File: file, Engine: frm.EngineName(t.PartitionsEngine)})
	}
	if len(list) == 0 {
		return fmt.Errorf("%s: %w", t, ErrNoPartitions)
	}
	if e, err := d.engineFor(partitionTable(t, t.Path, &list[0])); e == nil { // rows that no file has
		return errors.Join(err, fmt.Errorf("%s: partitions: %w: %s", t, ErrUnsupportedEngine, list[0].Engine))
	}
	return d.runLoggedPartitionDDL(intentCreateParts, t.Path, "", func() error {
		if err := d.writeAtomically(t.Path+".par", frm.AppendPartitions(nil, list)); err != nil {
			return err
		}
		for i := range list {
			part := partitionTable(t, t.Path, &list[i])
			engine, err := d.engineFor(part)
			if err == nil {
				err = engine.Create(part, &disk.Details{AutoIncrement: details.AutoIncrement, MayCompress: details.MayCompress})
			}
			if err != nil {
				return err
			}
		}
		return d.writeAtomically(t.Path+".frm", definition)
	})
}

// runLoggedPartitionDDL runs an operation that a crash or an error leaves either complete or undone.
func (d *Dir) runLoggedPartitionDDL(kind, table, other string, do func() error) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	d.ddlMu.Lock()
	defer d.ddlMu.Unlock()
	if err := d.writeAtomically(ddlLogFile, fmt.Appendf(nil, "%s\n%s\n%s\n", kind, table, other)); err != nil {
		return err
	}
	if err := do(); err != nil {
		return errors.Join(err, d.completePartitionDDL(kind, table, other))
	}
	return errors.Join(d.disk.Remove(ddlLogFile), d.disk.SyncFolder("."))
}

func (d *Dir) applyPartitionDDL(kind, table, other string) error {
	return d.runLoggedPartitionDDL(kind, table, other, func() error { return d.replayPartitionDDL(kind, table, other) })
}

// recoverPartitionDDL completes an operation on a partitioned table that a crash interrupted. The engines must be
// open.
func (d *Dir) recoverPartitionDDL() error {
	data, err := d.readFile(ddlLogFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	words := strings.Split(string(data), "\n")
	if err != nil || len(words) < 3 {
		return err
	}
	return d.completePartitionDDL(words[0], words[1], words[2])
}

// completePartitionDDL completes an interrupted operation and removes its log.
func (d *Dir) completePartitionDDL(kind, table, other string) error {
	err := d.replayPartitionDDL(kind, table, other)
	if err == nil {
		err = d.disk.Remove(ddlLogFile)
	}
	return errors.Join(err, d.disk.SyncFolder("."))
}

func (d *Dir) replayPartitionDDL(kind, table, other string) error {
	switch kind {
	case intentCreateParts:
		if d.exists(table + ".frm") {
			return nil
		}
		return d.dropPartitions(table)
	case intentDropParts:
		return d.dropPartitions(table)
	case intentReplaceParts:
		err := d.dropPartitions(table)
		if err == nil { // from here on what has the first one's name is the other
			err = d.writeAtomically(ddlLogFile, fmt.Appendf(nil, "%s\n%s\n%s\n", intentRenameParts, other, table))
		}
		if err != nil {
			return err
		}
		return d.renamePartitions(other, table)
	}
	return d.renamePartitions(table, other)
}

// readPartitionList reads a table's .par file. It returns nil if there is none.
func (d *Dir) readPartitionList(table string) ([]frm.Partition, error) {
	data, err := d.readFile(table + ".par")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return frm.ParsePartitions(data)
}

// partitionExists reports whether a partition's data exists.
func (d *Dir) partitionExists(part *disk.Table) (bool, error) {
	if !isInnoDB(part) {
		return d.exists(part.Path+".MYI") || d.exists(part.Path+".ARZ"), nil
	}
	e, err := d.innodb()
	return err == nil && e.Has(part.Path), err
}

// eachPartition calls do for each listed partition that exists at a path, with its engine.
func (d *Dir) eachPartition(list []frm.Partition, at string, do func(e disk.Definer, part *disk.Table, p *frm.Partition) error) error {
	_, name, _ := strings.Cut(at, "/")
	for i := range list {
		part := partitionTable(&disk.Table{Name: name}, at, &list[i])
		there, err := d.partitionExists(part)
		if err == nil && !there {
			continue
		}
		var e disk.Definer
		if err == nil {
			e, err = d.engineFor(part)
		}
		if err == nil {
			err = do(e, part, &list[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *Dir) dropPartitions(table string) error {
	if err := d.removeIfExists(table + ".frm"); err != nil {
		return err
	}
	list, err := d.readPartitionList(table)
	if err == nil {
		err = d.eachPartition(list, table, func(e disk.Definer, part *disk.Table, _ *frm.Partition) error { return e.Drop(part) })
	}
	for _, p := range list { // what an engine has already forgotten
		for _, end := range []string{".ibd", ".MYD", ".MYI"} {
			if err == nil {
				err = d.removeIfExists(table + partitionSeparator + p.File + end)
			}
		}
	}
	if err != nil {
		return err
	}
	return d.removeIfExists(table + ".par")
}

func (d *Dir) renamePartitions(from, to string) error {
	list, err := d.readPartitionList(from)
	if err == nil && list == nil { // it has moved already
		list, err = d.readPartitionList(to)
	}
	if err == nil {
		err = d.eachPartition(list, from, func(e disk.Definer, part *disk.Table, p *frm.Partition) error {
			_, name, _ := strings.Cut(to, "/")
			return e.Rename(part, partitionTable(&disk.Table{Name: name}, to, p))
		})
	}
	for _, end := range []string{".par", ".frm"} {
		if err == nil && d.exists(from+end) {
			err = d.renameDurably(from+end, to+end)
		}
	}
	return err
}

// truncatePartitions empties all partitions.
func (d *Dir) truncatePartitions(t *disk.Table) error {
	list, err := d.readPartitionList(t.Path)
	for i := 0; i < len(list) && err == nil; i++ {
		part := partitionTable(t, t.Path, &list[i])
		var e disk.Definer
		if e, err = d.engineFor(part); err == nil {
			err = e.Truncate(part)
		}
	}
	return err
}

// A partTaggingCursor appends the number of its part to each row's ID.
type partTaggingCursor struct {
	disk.Cursor
	part int
	row  disk.Row
	id   []byte
}

const partTagBytes = 2

func (m *partTaggingCursor) Next() (*disk.Row, error) {
	row, err := m.Cursor.Next()
	if row == nil || err != nil {
		return nil, err
	}
	m.row = *row
	m.id = binary.BigEndian.AppendUint16(append(m.id[:0], row.ID...), uint16(m.part))
	m.row.ID = m.id
	return &m.row, nil
}

// UnlockRow releases the lock on the last row, which is not needed.
func (m *partTaggingCursor) UnlockRow() {
	if p, ok := m.Cursor.(disk.RowUnlocker); ok {
		p.UnlockRow()
	}
}

// RereadLocked makes Next wait for the lock on the last row, which was a semi-consistent read.
func (m *partTaggingCursor) RereadLocked() {
	if p, ok := m.Cursor.(disk.RowUnlocker); ok {
		p.RereadLocked()
	}
}

// partOfRow returns the part that a row came from, and the row with that part's own ID.
func (s *compositeTable) partOfRow(row *disk.Row) (disk.OpenTable, *disk.Row) {
	own := *row
	at := len(row.ID) - partTagBytes
	own.ID = row.ID[:at:at]
	return s.parts[binary.BigEndian.Uint16(row.ID[at:])], &own
}

// InSamePart implements disk.PartLocator.
func (s *compositeTable) InSamePart(old, now [][]byte) bool {
	from, _ := s.partForValues(old)
	to, _ := s.partForValues(now)
	return s.mergeList != nil || from == to
}

// partForValues returns the part that a row belongs in.
func (s *compositeTable) partForValues(values [][]byte) (disk.OpenTable, error) {
	if s.openErr != nil {
		return nil, s.openErr
	}
	if s.route == nil {
		return nil, fmt.Errorf("%s: tables of the engine %s: %w", s.table, s.table.Engine, disk.ErrReadOnly)
	}
	part, err := s.route(values)
	if err != nil {
		return nil, err
	}
	return s.parts[part], nil
}

// onlyPartFor returns the partition in which a locking read of one integer key can find its row, or -1. A unique key has
// all columns that choose the partition. In the other partitions the read would lock gaps for nothing.
func (s *compositeTable) onlyPartFor(scan *disk.Scan, lock disk.LockMode) int {
	if lock == disk.LockNone || scan.Index < 0 || scan.LowOpen || scan.HighOpen || len(s.table.Partitions) == 0 || s.route == nil || s.openErr != nil {
		return -1
	}
	x := &s.table.Indexes[scan.Index]
	if !x.Unique || len(scan.Low) != len(x.Parts) || !slices.EqualFunc(scan.Low, scan.High, bytes.Equal) {
		return -1
	}
	row := make([][]byte, len(s.table.Columns))
	for i, p := range x.Parts {
		if row[p.Column] = scan.Low[i]; scan.Low[i] == nil || !s.table.Columns[p.Column].Type.IsInteger() {
			return -1
		}
	}
	part, err := s.route(row)
	if err != nil {
		return -1
	}
	return part
}

func (t *transaction) insertPart(s *compositeTable, values [][]byte) error {
	part, err := s.partForValues(values)
	if err != nil {
		return err
	}
	return s.ownError(t.Insert(part, values))
}

// ownError hides the number of a key that only the underlying table of a MERGE table has.
func (s *compositeTable) ownError(err error) error {
	if duplicate, ok := errors.AsType[*disk.DuplicateError](err); ok && duplicate.Index >= len(s.table.Indexes) {
		return fmt.Errorf("%s: %w", s.table, ErrDuplicateInMergeChild)
	}
	return err
}

// updatePart updates a row, which may move to another partition.
func (t *transaction) updatePart(s *compositeTable, row *disk.Row, values [][]byte) error {
	from, own := s.partOfRow(row)
	if s.mergeList != nil { // a row stays in its table
		return s.ownError(t.Update(from, own, values))
	}
	to, err := s.partForValues(values)
	if err != nil {
		return err
	}
	if from == to {
		return t.Update(from, own, values)
	}
	if err := t.Insert(to, values); err != nil { // first, since it may be refused
		return err
	}
	return t.Delete(from, own)
}
