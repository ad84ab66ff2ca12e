package myisam

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// smallBytes is the maximum size of a table that is read completely when its checksums are first saved.
	smallBytes = 1 << 20
	// The header has a bit for each region of the data file. Setting a bit costs a sync.
	regionCount    = 32
	regionBytesMin = 1 << 20
)

// A guard has the checksums of an open table.
type guard struct {
	data, index *checkedFile
	isSaved     bool  // the table has a valid checksum file
	savedBytes  int64 // the data file's size according to the checksum file
}

// renewStamp updates a closed table's state for a new checksum file.
func (s *State) renewStamp() {
	s.stamp, s.overwritten, s.writes, s.digest = rand.Uint64()|1, 0, 0, 0
	s.Changed &^= stateChanged
}

func regionBytes(dataBytes int64) int64 {
	return max((dataBytes/regionCount/dataBlockBytes+1)*dataBlockBytes, regionBytesMin)
}

// newGuard wraps a table's open files, so that they are verified against the table's saved checksums. The checksums may
// be nil.
func (e *Engine) newGuard(table string, h *Header, saved *sumFile, data, index dio.File) (*guard, error) {
	g := &guard{
		data:  &checkedFile{File: data, name: table + ".MYD", blockBytes: dataBlockBytes, damaged: e.damaged},
		index: &checkedFile{File: index, name: table + ".MYI", blockBytes: indexBlockBytes, damaged: e.damaged, start: int64(h.Size), head: slices.Clone(h.raw)},
	}
	if saved != nil {
		g.data.adopt(saved.data)
		g.index.adopt(saved.index)
		g.isSaved, g.savedBytes = true, saved.data.size
		return g, nil
	}
	for _, f := range []*checkedFile{g.data, g.index} {
		size, err := f.Size()
		if err != nil {
			return nil, err
		}
		f.resize(size)
	}
	return g, nil
}

// readAll verifies all blocks of both files.
func (g *guard) readAll() error { return errors.Join(g.data.readAll(), g.index.readAll()) }

// isReplaced reports whether another program has written the header since the table was opened, as cp does.
func (g *guard) isReplaced() bool {
	head := make([]byte, len(g.index.head))
	n, _ := g.index.File.ReadAt(head, 0) // an unreadable header is left alone, too
	return !bytes.Equal(head[:n], g.index.head)
}

// attachGuard wraps the store's files, so that they are verified against their checksums.
func (s *store) attachGuard(saved *sumFile) (err error) {
	if saved == nil {
		s.header.State.stamp = 0 // otherwise outdated checksums would apply again after the next change
	}
	if s.engine.unchecked {
		return nil
	}
	if s.guard, err = s.engine.newGuard(s.path, s.header, saved, s.data, s.index); err != nil {
		return err
	}
	s.data, s.index, s.guard.data.overwrite = s.guard.data, s.guard.index, s.noteOverwrite
	return nil
}

// seal writes the state with a new stamp, and saves the checksums. The files must be synced.
func (s *store) seal() error {
	g := s.guard
	if g == nil {
		return s.writeState()
	}
	if g.isReplaced() {
		return nil
	}
	if !g.isSaved && g.data.size+g.index.size <= smallBytes {
		_ = g.readAll() // a block that the disk cannot read stays without a checksum
	}
	s.header.State.renewStamp()
	if err := s.writeState(); err != nil {
		return err
	}
	g.data.mu.Lock()
	defer g.data.mu.Unlock()
	g.index.mu.Lock()
	defer g.index.mu.Unlock()
	g.data.learned.Store(false)
	g.index.learned.Store(false)
	g.isSaved, g.savedBytes = true, g.data.size
	s.engine.writeSumFile(s.path, &sumFile{g.index.head, g.data.blockSums, g.index.blockSums})
	return nil
}

// protect verifies all blocks, and saves checksums for those that had none. If the table is in use, the checksums are
// saved when it is closed.
func (s *store) protect() error {
	g := s.guard
	if g == nil {
		return nil
	}
	if err := g.readAll(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.marked || s.closed || g.isSaved && !g.data.learned.Load() && !g.index.learned.Load() {
		return nil
	}
	if err := errors.Join(s.data.Sync(), s.index.Sync()); err != nil { // the program that wrote the files may not have synced them
		return err
	}
	return s.seal()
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
