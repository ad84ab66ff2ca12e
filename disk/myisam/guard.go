package myisam

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// smallBytes is the size up to which a table without checksums is read when it is opened.
	smallBytes = 1 << 20
	// The header has a bit for each region of the data file. Setting one costs a sync.
	regionCount    = 32
	regionBytesMin = 1 << 20
)

// A guard has the checksums of an open table.
type guard struct {
	engine      *Engine
	path        string
	data, index *checkedFile
	savedHeader uint32 // the header's checksum in the file of checksums
	savedBytes  int64  // the data file's size in that file
}

func newStamp() uint64 { return rand.Uint64() | 1 }

func regionBytes(dataBytes int64) int64 {
	return max((dataBytes/regionCount/dataBlockBytes+1)*dataBlockBytes, regionBytesMin)
}

// validSums returns those of a table's saved checksums that apply to its files, or nil.
func (e *Engine) validSums(table string, h *Header) *sumFile {
	s := e.readSumFile(table, h)
	if s == nil || s.header == h.sum() {
		return s
	}
	if h.State.writes == 0 || h.State.OpenCount != 1 { // another program has changed the header
		return nil
	}
	// The table was in use. Rows that it had before are unchanged, except in the regions that the header names.
	blocks := regionBytes(s.data.size) / dataBlockBytes
	for b := range s.data.sums {
		if h.State.overwritten>>(int64(b)/blocks)&1 != 0 {
			s.data.sums[b] = unknownSum
		}
	}
	s.index = blockSums{}
	return s
}

// newGuard puts a table's open files behind its checksums. In a writable directory, a table without checksums gets a
// stamp, and is read if it is small or readAll is set. Otherwise the result is nil for such a table.
func (e *Engine) newGuard(table string, h *Header, data, index dio.File, readAll bool) (*guard, error) {
	saved := e.validSums(table, h)
	if e.unchecked || saved == nil && !e.write {
		return nil, nil
	}
	g := &guard{engine: e, path: table,
		data:  &checkedFile{File: data, name: table + ".MYD", blockBytes: dataBlockBytes, damaged: e.damaged},
		index: &checkedFile{File: index, name: table + ".MYI", blockBytes: indexBlockBytes, damaged: e.damaged, start: int64(h.Size), head: slices.Clone(h.raw)}}
	if saved != nil {
		g.data.blockSums, g.index.blockSums, g.savedHeader, g.savedBytes = saved.data, saved.index, saved.header, saved.data.size
		return g, nil
	}
	for _, f := range []*checkedFile{g.data, g.index} {
		size, err := f.Size()
		if err != nil {
			return nil, err
		}
		f.resize(size)
	}
	if readAll || g.data.size+g.index.size <= smallBytes {
		_ = g.readAll() // a block that the disk cannot read fails only the statements that need it
	}
	h.State.stamp, h.State.overwritten, h.State.writes = newStamp(), 0, 0
	if g.writeStamp(&h.State) == nil { // the file may be read-only
		g.save(h)
	}
	return g, nil
}

// writeStamp opens the index file anew, because a packed table has it open only for reading.
func (g *guard) writeStamp(s *State) error {
	f, err := g.engine.disk.Open(g.index.name, 0)
	if err != nil {
		return err
	}
	stamp := s.appendStamp(nil)
	if _, err = f.WriteAt(stamp, stampAt); err == nil {
		copy(g.index.head[stampAt:], stamp)
	}
	return errors.Join(err, f.Close())
}

// readAll verifies all blocks of both files.
func (g *guard) readAll() error { return errors.Join(g.data.readAll(), g.index.readAll()) }

// isReplaced reports whether another program has written the header since the table was opened, as cp does.
func (g *guard) isReplaced() bool {
	if g == nil {
		return false
	}
	head := make([]byte, len(g.index.head))
	n, _ := g.index.File.ReadAt(head, 0) // an unreadable header is left alone, too
	return !bytes.Equal(head[:n], g.index.head)
}

// save writes the checksums, if they or the header have changed. No reader or writer may use the files meanwhile, and
// the header must not say that the table is in use.
func (g *guard) save(h *Header) {
	if g == nil || !g.engine.write {
		return
	}
	header := crc32.Checksum(g.index.head, castagnoli)
	data, index := g.data.learned.Swap(false), g.index.learned.Swap(false)
	if !data && !index && header == g.savedHeader {
		return
	}
	g.data.mu.Lock()
	defer g.data.mu.Unlock()
	g.index.mu.Lock()
	defer g.index.mu.Unlock()
	g.savedHeader, g.savedBytes = header, g.data.size
	g.engine.writeSumFile(g.path, &sumFile{h.State.stamp, header, h.layout, h.maintained, g.data.blockSums, g.index.blockSums})
}

// noteOverwrite records durably, before a range of the data file changes, that its saved checksums will be outdated.
func (s *store) noteOverwrite(from, to int64) error {
	state, saved := &s.header.State, s.guard.savedBytes
	if from >= saved {
		return nil
	}
	before, size := state.overwritten, regionBytes(saved)
	for region := from / size; region*size < min(to, saved); region++ {
		state.overwritten |= 1 << region
	}
	if state.overwritten == before {
		return nil
	}
	if _, err := s.index.WriteAt(state.appendStamp(nil), stampAt); err != nil {
		return err
	}
	return s.index.Sync()
}

// checkHeader verifies a table whose header has changed although it still has its stamp. Either myisamchk has
// done that, or damage. It reports whether it has read the table.
func (e *Engine) checkHeader(t *disk.Table, h *Header) (read bool, err error) {
	s := e.readSumFile(t.Path, h)
	switch {
	case s == nil || s.header == h.sum():
		return false, nil
	case s.maintained == h.maintained && s.layout != h.layout:
		return false, &PlaceError{t.Path + ".MYI", 0, errHeader}
	case h.unclean() || s.maintained != h.maintained && s.data.size+s.index.size > smallBytes:
		return false, nil
	}
	var found error
	if _, err := e.Verify(t, func(err error) { found = err }); err != nil {
		if disk.IOErrno(err) != 0 || !errors.Is(err, ErrDamaged) {
			return false, err
		}
		found = err
	}
	if found != nil {
		return false, &PlaceError{t.Path + ".MYI", 0, fmt.Errorf("%w (%v)", errHeader, found)}
	}
	return true, nil
}
