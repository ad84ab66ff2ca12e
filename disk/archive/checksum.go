package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// The header has two numbers at checkAt. In a clean file they are cleanMark and the header's CRC. In a dirty file, the
// first is the CRC of the rows that statements have added, and the second is a CRC over the first number, the header
// and dio.Boot. Those rows are not synced, so their checksum must not apply after the host has restarted.
const cleanMark = 0x31524350 // PCR1

// ErrRowsLost means that rows written by a statement are missing from a file that was not closed.
var ErrRowsLost = fmt.Errorf("%w: its latest rows are missing or have a wrong checksum; restore the file, or keep the readable rows with REPAIR TABLE", ErrDamaged)

func (h *header) check() (first, second uint32) {
	return uint32(h.get(checkAt)), uint32(h.get(checkAt) >> 32)
}

// sum returns the CRC of the header, computed with `first` and `second` in place of the numbers at checkAt.
func (h header) sum(first, second uint32) uint32 {
	h.put(checkAt, uint64(second)<<32|uint64(first))
	return crc32.ChecksumIEEE(h[:])
}

// seal sets the two numbers at checkAt in a header that is about to be written.
func (h *header) seal() {
	if h.put(checkAt, 0); h[dirtyAt] == 0 {
		h.put(checkAt, uint64(h.sum(cleanMark, 0))<<32|cleanMark)
	}
}

// hasChanged reports whether a clean header fails to match its checksum. Earlier releases do not update the checksum
// when they add rows, so only the rows can show whether a difference means damage.
func (h *header) hasChanged() bool {
	sealed := *h
	sealed.seal()
	return h.get(checkAt) != 0 && sealed != *h
}

// saveAdded writes the checksum of the added rows. All those rows must already be in the file.
func (f *file) saveAdded() {
	if f.engine.boot != 0 { // if the write fails, the previous checksum stays, and the rows that it covers are still in the file
		f.data.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(f.opened.sum(f.added, f.engine.boot))<<32|uint64(f.added)), checkAt)
	}
}

// addedRows examines the rows beyond the header's row count, to find the last row of the last finished statement.
type addedRows struct {
	isMissing bool
	want, sum uint32
}

func newAddedRows(h *header, boot uint32) addedRows {
	want, proof := h.check()
	return addedRows{isMissing: boot != 0 && h[dirtyAt] != 0 && proof == h.sum(want, boot), want: want}
}

func (a *addedRows) add(row []byte) {
	a.sum = crc32.Update(a.sum, crc32.IEEETable, row)
	a.isMissing = a.isMissing && a.sum != a.want
}

// IsSuspect reports whether a table may need Repair.
func (e *Engine) IsSuspect(t *disk.Table) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.files[t.Path+dataEnd] == nil
}

// Repair makes a closed table usable again if Open refuses it with ErrRowsLost. Repair gives up the lost rows, and
// returns a warning.
func (e *Engine) Repair(t *disk.Table) (warnings []string, err error) {
	rows, err := e.Open(t)
	if err == nil {
		return nil, rows.Close()
	} else if !errors.Is(err, ErrRowsLost) {
		return nil, err
	}
	var f dio.File
	if f, err = e.disk.Open(t.Path+dataEnd, 0); err != nil {
		return nil, err
	}
	_, err = f.WriteAt(make([]byte, 8), checkAt)
	if err = errors.Join(err, f.Close()); err == nil {
		rows, err = e.Open(t)
	}
	if err != nil {
		return nil, err
	}
	return []string{fmt.Sprintf("%s%s has lost rows; of the %d remaining rows, the most recent ones may have wrong values", t.Path, dataEnd, rows.Count())}, rows.Close()
}

// Verify reads all rows of a table, and returns an error for the first damage that it finds.
func (e *Engine) Verify(t *disk.Table) error {
	rows, err := e.Open(t)
	if errors.Is(err, errOldFormat) { // an old format does not count as damage
		return nil
	} else if err != nil {
		return err
	}
	defer rows.Close()
	c, err := rows.Scan(&disk.Scan{Index: -1})
	for row := new(disk.Row); row != nil && err == nil; {
		row, err = c.Next()
	}
	return err
}
