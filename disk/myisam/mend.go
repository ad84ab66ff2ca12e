package myisam

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// Mismatch reads a table, which may be open. For each file, it returns the position of the first checksum mismatch.
// Other faults are not reported.
func (e *Engine) Mismatch(t *disk.Table) error {
	if err := e.readAll(t); errors.Is(err, ErrMismatch) {
		return err
	}
	return nil
}

func (e *Engine) readAll(t *disk.Table) error {
	if s := e.opened(t.Path); s != nil {
		defer s.release()
		if s.guard == nil {
			return nil
		}
		return s.guard.readAll()
	}
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil {
		return err
	}
	saved, err := e.validSums(t.Path, h)
	if saved == nil {
		return err
	}
	r := &rows{engine: &Engine{disk: e.disk}, table: t, header: h, name: t.Path + ".MYD"}
	if err = r.openFiles(saved); err != nil {
		return err
	}
	defer r.Close()
	if err = r.guard.readAll(); isInData(err) {
		return err
	}
	return errors.Join(e.verifyDigest(t.Path, h), err)
}

// Protect verifies all blocks of an open table, and gives checksums to those that have none.
func (e *Engine) Protect(t *disk.Table) error {
	s := e.opened(t.Path)
	if s == nil { // the table is packed, or the directory is read-only
		return nil
	}
	return errors.Join(s.header.checkPointers(t.Path), s.protect(), s.release())
}

// restoreHeader replaces a damaged header with its copy in the checksum file, and marks the table for a repair.
func (e *Engine) restoreHeader(table string, damaged *Header) (restored bool, err error) {
	saved, err := e.readSumFile(table)
	if err != nil {
		return false, err
	}
	if _, err := saved.restrictTo(damaged, table); err == nil {
		return false, nil
	}
	h, err := ParseHeader(saved.header)
	if err != nil {
		return false, err
	}
	h.State.Changed |= stateCrashed
	if damaged.State.writes != 0 { // the table has changed since the copy was saved
		h.State.overwritten, h.State.writes = damaged.State.overwritten, damaged.State.writes
		h.State.AutoIncrement = max(h.State.AutoIncrement, damaged.State.AutoIncrement)
	}
	copy(h.raw[stateAt:], h.State.appendState(nil))
	f, err := e.disk.Open(table+".MYI", 0)
	if err != nil {
		return false, err
	}
	_, err = f.WriteAt(h.raw, 0)
	return true, errors.Join(err, f.Sync(), f.Close())
}

// IsSuspect reports whether the table may need Mend. The table may be open.
func (e *Engine) IsSuspect(t *disk.Table) bool {
	if e.hasFailed(t.Path) {
		return true
	}
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil {
		return false
	}
	data, size, err := e.open(t.Path+".MYD", dio.ReadOnly)
	if err != nil || data.Close() != nil {
		return false
	}
	saved, _ := e.validSums(t.Path, h) // nil if the header is damaged
	return saved == nil || h.overfilled || slices.Contains(saved.data.sums, unknownSum) && !h.unclean() || size != h.State.DataBytes || e.Mismatch(t) != nil
}

// hasFailed reports whether a table is open, and a change of it has failed halfway. Closing it leads to its recovery.
func (e *Engine) hasFailed(path string) bool {
	s := e.opened(path)
	if s == nil {
		return false
	}
	defer s.release()
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.failed != nil
}

// findDamage returns a closed table's first Mismatch, or else the damage that Verify finds.
func (e *Engine) findDamage(t *disk.Table, h *Header) (found error) {
	if found = e.Mismatch(t); found != nil || h.unclean() || !h.canChange() { // an unclean table here is one whose recovery refused to lose rows
		return found
	}
	_, _ = e.Verify(t, func(err error) { found = cmp.Or(found, err) }) // a table that Verify cannot open cannot be copied either
	return found
}

// Mend rebuilds a closed table from its readable rows if it is damaged, and returns warnings for the user.
func (e *Engine) Mend(t *disk.Table) (warnings []string, err error) {
	if err := e.CheckClosed(t); err != nil {
		return nil, err
	}
	before, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil {
		return nil, err
	}
	found := e.findDamage(t, before)
	if found == nil {
		return nil, nil
	}
	restored, err := e.restoreHeader(t.Path, before)
	if restored && err == nil {
		found = e.Mismatch(t)
		before, err = ReadHeader(e.disk, t.Path+".MYI")
	}
	if err == nil {
		_, err = e.repair(t, &State{}, false)
	}
	if err != nil {
		return nil, err
	}
	after, err := ReadHeader(e.disk, t.Path+".MYI")
	if err != nil {
		return nil, err
	}
	if isInData(found) {
		warnings = append(warnings, t.Path+".MYD did not match its checksums. Its readable rows were kept, and some may have wrong values")
	} else {
		warnings = append(warnings, t.Path+".MYI was damaged or did not match the rows, and was rebuilt from them")
	}
	if after.State.Records != before.State.Records {
		warnings = append(warnings, fmt.Sprintf("Number of rows changed from %d to %d", before.State.Records, after.State.Records))
	}
	return warnings, nil
}
