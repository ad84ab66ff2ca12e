package myisam

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"syscall"

	"github.com/pandabeardb/panda/disk"
)

// Verify is like Check, but also follows the lists of deleted rows and free key pages, and compares every key with its
// row.
func (e *Engine) Verify(t *disk.Table, damaged func(error)) (count int64, err error) {
	intact := true
	c, err := e.Check(t, func(err error) {
		intact = intact && errors.Is(err, ErrOpen)
		damaged(err)
	})
	if err != nil {
		return 0, err
	}
	if !intact {
		return c.Rows, nil
	}
	opened, err := (&Engine{disk: e.disk, damaged: func(error) {}}).Open(t)
	if err != nil {
		return 0, err
	}
	r := opened.(*rows)
	defer r.Close()
	for _, err := range []error{r.checkSizes(), r.checkDeletedList(c.Free), r.checkFreePages(), r.compareKeys(c)} {
		if err != nil {
			damaged(err)
		}
	}
	return c.Rows, nil
}

// checkSizes checks that no new row or key page would overwrite an existing one.
func (r *rows) checkSizes() error {
	if s := &r.header.State; r.packing == nil && (r.size > s.DataBytes || r.indexSize > s.IndexBytes && s.KeyMap != 0) {
		return fmt.Errorf("%s: %w: its files have %d and %d bytes, and the index file says %d and %d", r.table, ErrDamaged, r.size, r.indexSize, s.DataBytes, s.IndexBytes)
	}
	return nil
}

// checkDeletedList checks that the list of deleted rows has exactly `count` entries, the number of free blocks in the
// data file.
func (r *rows) checkDeletedList(count int64) error {
	h, w := r.header, window{file: r.data, name: r.name, size: r.size, chunk: windowLookup}
	if r.packing != nil {
		return nil
	}
	n := int64(0)
	for at := h.State.DeletedFirst; at >= 0 && n <= count; n++ {
		size := blockHeadMax
		if h.Options&optionPacked == 0 {
			size = 1 + h.Base.PointerBytes
		}
		b, err := w.at(at, size)
		if err != nil || b[0] != 0 {
			return fmt.Errorf("the list of deleted rows: %w", &PlaceError{r.name, at, ErrDamaged})
		}
		if h.Options&optionPacked != 0 {
			at = int64(binary.BigEndian.Uint64(b[4:]))
		} else if next := (&reader{data: b[1:]}).u(size - 1); next == 1<<(8*(size-1))-1 {
			at = -1
		} else {
			at = int64(next) * int64(h.Base.PackedBytes)
		}
	}
	if n != count || h.State.Deleted != count {
		return fmt.Errorf("%s: %w: it has %d deleted blocks, the free list has %d, and the index file says %d", r.name, ErrDamaged, count, n, h.State.Deleted)
	}
	return nil
}

// checkFreePages checks that each list of free key pages stays within the index file and has no cycle.
func (r *rows) checkFreePages() error {
	w := window{file: r.index, name: r.table.Path + ".MYI", size: r.indexSize, chunk: windowLookup}
	for _, at := range r.header.State.FreePages {
		for left := r.indexSize / keyBlockUnit; at != -1; left-- {
			if at < r.header.Base.KeyStart || at%keyBlockUnit != 0 || at >= r.indexSize || left == 0 {
				return fmt.Errorf("the list of free key pages: %w", &PlaceError{w.name, at, ErrDamaged})
			}
			b, err := w.at(at, 8)
			if err != nil {
				return err
			}
			at = int64(binary.BigEndian.Uint64(b))
		}
	}
	return nil
}

// compareKeys compares a checksum of each index's keys and row positions with one computed from the rows.
func (r *rows) compareKeys(c *Check) error {
	seed, want := maphash.MakeSeed(), make([]uint64, len(c.Keys))
	hash := func(key []byte, row int64) uint64 { return maphash.Bytes(seed, key) * uint64(2*row+1) }
	var key []byte
	r.locateBlobSegments(r.header)
	for cursor := r.newCursor(&disk.Scan{}, windowScan); ; {
		row, err := cursor.Next()
		if err != nil {
			return err
		}
		if row == nil {
			break
		}
		rec := &record{row: cursor.server, blobs: cursor.blobs}
		if r.header.Options&(optionPacked|optionCompress) == 0 {
			if rec.row, err = cursor.window.at(cursor.at, r.header.Base.RowBytes); err != nil {
				return err
			}
		}
		for i := range c.Keys {
			if !c.Keys[i].Skipped {
				key = r.header.Keys[i].appendKey(key[:0], rec)
				want[i] += hash(key, cursor.at)
			}
		}
	}
	for i := range c.Keys {
		have := uint64(0)
		r.checkKey(i, c.Rows, func(error) {}, func(key []byte, row int64) { have += hash(key, row) })
		if have != want[i] {
			return fmt.Errorf("%s.MYI: key %s: %w: its keys do not match the rows", r.table.Path, c.Keys[i].Name, ErrDamaged)
		}
	}
	return nil
}

// ErrPacked means that a table cannot be repaired because myisampack has compressed it.
var ErrPacked = errors.New("a table that myisampack has compressed cannot be repaired, or read without its .MYI file")

// Repair rebuilds a table's files from the readable rows, and returns warnings for the user. If several rows have the same
// unique key, it keeps the first.
func (e *Engine) Repair(t *disk.Table) (warnings []string, err error) {
	h, err := ReadHeader(e.disk, t.Path+".MYI")
	if code, ok := errors.AsType[syscall.Errno](err); ok && code != syscall.ENOENT {
		return nil, fmt.Errorf("%w; make the file readable, or move it away to give up its AUTO_INCREMENT counter", err)
	} else if err != nil {
		return e.Rebuild(t)
	}
	if h.Options&optionCompress != 0 {
		return nil, ErrPacked
	}
	if err = e.undoInterruptedUpdate(t.Path, h); err != nil {
		return nil, err
	}
	if _, err = e.restoreHeader(t.Path, h); err != nil {
		return nil, err
	}
	n, err := e.repair(t, &State{}, false)
	if err != nil {
		return nil, err
	}
	return n.warnings(t), nil
}
