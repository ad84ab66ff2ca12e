package myisam

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/pandabeardb/panda/disk/dio"
)

// This file makes the update of a catalog's row atomic; the package comment has the format of the undo record.

const (
	undoMagic        = "\xffUN1"
	undoTrailerBytes = 8 + 4 + len(undoMagic)
)

// An undoRecord has the bytes of the data file that one update overwrites.
type undoRecord struct {
	stamp     uint64
	dataBytes int64
	images    []beforeImage
}

type beforeImage struct {
	offset int64
	bytes  []byte
}

func (e *Engine) isCatalogTable(path string) bool { return e.isCatalog != nil && e.isCatalog(path) }

// changeRowAtomically is like changeRow, but recovery restores the old row if a crash interrupts it.
func (s *store) changeRowAtomically(old, r *record, offset int64) error {
	u, err := s.newUndoRecord(r, offset)
	if err != nil {
		return err
	}
	size, err := s.index.Size()
	if err != nil {
		return undoneError{err}
	}
	if _, err = s.index.WriteAt(u.encode(), size); err == nil {
		err = s.index.Sync()
	}
	switch isSaved := err == nil; {
	case isSaved, isDiskFull(err): // a password must be changeable on a full disk, even without the protection
		if err = s.changeRow(old, r, offset); err != nil && !isUndone(err) {
			s.awaitsUndo = isSaved
			return errors.Join(err, u.restore(s.data)) // recovery may have no record
		}
	default:
		err = undoneError{err}
	}
	if failed := s.data.Sync(); failed != nil {
		return failed
	}
	if failed := truncateDurably(s.index, size); failed != nil {
		return failed
	}
	return err
}

// newUndoRecord reads the blocks of the row at `offset`, and the free blocks that changeRow will take for r.
func (s *store) newUndoRecord(r *record, offset int64) (u undoRecord, err error) {
	places := []place{{offset, s.header.Base.PackedBytes}}
	if !s.fixed() {
		if places, err = s.parts(offset); err != nil {
			return u, err
		}
		s.packed = s.header.pack(s.packed[:0], r)
		if _, rest := s.fitFirst(places[0]); rest > 0 {
			more, _, err := s.findBlocks(rest, false, places[1:])
			if err != nil {
				return u, err
			}
			places = append(places, more[min(len(places)-1, len(more)):]...) // the row's own blocks come first
		}
	}
	u = undoRecord{stamp: s.header.State.stamp, dataBytes: s.header.State.DataBytes}
	for _, p := range places {
		if p.offset < u.dataBytes {
			image := beforeImage{p.offset, make([]byte, p.bytes)}
			if _, err := s.data.ReadAt(image.bytes, p.offset); err != nil {
				return u, err
			}
			u.images = append(u.images, image)
		}
	}
	return u, nil
}

func (u *undoRecord) encode() []byte {
	var b builder
	b.u(8, u.stamp, uint64(u.dataBytes))
	for _, image := range u.images {
		b.u(8, uint64(image.offset), uint64(len(image.bytes)))
		b = append(b, image.bytes...)
	}
	sum := crc32.Checksum(b, castagnoli)
	b.u(8, uint64(len(b)))
	b.u(4, uint64(sum))
	return append(b, undoMagic...)
}

// readUndoRecord returns the record at the end of an index file, and its offset. The record is nil if there is no complete one.
func readUndoRecord(index dio.File) (_ *undoRecord, at int64, err error) {
	if at, err = index.Size(); err != nil || at < int64(undoTrailerBytes) {
		return nil, 0, err
	}
	trailer := make([]byte, undoTrailerBytes)
	at -= int64(len(trailer))
	if _, err := index.ReadAt(trailer, at); err != nil {
		return nil, 0, err
	}
	length := binary.BigEndian.Uint64(trailer)
	if !bytes.HasSuffix(trailer, []byte(undoMagic)) || length > uint64(at) {
		return nil, 0, nil
	}
	body := make([]byte, length)
	at -= int64(length)
	if _, err := index.ReadAt(body, at); err != nil || crc32.Checksum(body, castagnoli) != binary.BigEndian.Uint32(trailer[8:]) {
		return nil, 0, err
	}
	return parseUndoRecord(body), at, nil
}

// parseUndoRecord returns nil if the body of a record is malformed.
func parseUndoRecord(body []byte) *undoRecord {
	r := &reader{data: body}
	u := &undoRecord{stamp: r.u(8), dataBytes: int64(r.u(8))}
	for !r.failed && r.at < len(body) {
		offset, n := r.u(8), r.u(8)
		if r.failed || n > uint64(len(body)-r.at) || offset > uint64(u.dataBytes) || n > uint64(u.dataBytes)-offset {
			return nil
		}
		u.images = append(u.images, beforeImage{int64(offset), body[r.at : r.at+int(n)]})
		r.skip(int(n))
	}
	if r.failed || u.dataBytes < 0 {
		return nil
	}
	return u
}

// restore writes the before-images back. The list of free blocks is then inconsistent, so the table needs a repair.
func (u *undoRecord) restore(data dio.File) error {
	for _, image := range u.images {
		if _, err := data.WriteAt(image.bytes, image.offset); err != nil {
			return err
		}
	}
	size, err := data.Size()
	if err != nil {
		return err
	}
	return truncateDurably(data, min(size, u.dataBytes))
}

// undoInterruptedUpdate applies and removes the undo record of a closed table, and marks the table for a repair, also in
// h. It ignores a record if another program has changed the table since.
func (e *Engine) undoInterruptedUpdate(table string, h *Header) (err error) {
	if !e.isCatalogTable(table) {
		return nil
	}
	index, err := e.disk.Open(table+".MYI", 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, index.Close()) }()
	u, at, err := readUndoRecord(index)
	if u == nil || u.stamp != h.State.stamp {
		return err
	}
	h.State.Changed |= stateCrashed
	if _, err = index.WriteAt([]byte{h.State.Changed}, changedAt); err != nil {
		return err
	}
	if err = index.Sync(); err != nil { // also for the record, which a killed process may have left unsynced
		return err
	}
	data, err := e.disk.Open(table+".MYD", 0)
	if err != nil {
		return err
	}
	if err = errors.Join(u.restore(data), data.Close()); err != nil {
		return err
	}
	return truncateDurably(index, at)
}

func truncateDurably(f dio.File, size int64) error {
	if err := f.Truncate(size); err != nil {
		return err
	}
	return f.Sync()
}
