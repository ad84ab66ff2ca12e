package myisam

import (
	"encoding/binary"
	"errors"
	"io"
	"math/bits"

	"github.com/pandabeardb/panda/disk/dio"
)

const digestBytes = 4 + 4

var noDigest [digestBytes]byte

// digestTerm returns a block's share of a file's digest. The factor is odd, so every change of one checksum changes the
// digest.
func digestTerm(b int64, sum uint32) uint32 { return sum * uint32(2*b+1) }

// tagged returns the value of State.digest for a data file's digest. The value includes a tag that ties the digest to
// this state and to one boot of the host.
func (s *State) tagged(digest, boot uint32) uint64 {
	const multiplier = 0x9e3779b97f4a7c15 // any large odd number
	tag := s.stamp
	for _, n := range [...]uint32{boot, s.writes, digest} {
		high, low := bits.Mul64(tag^uint64(n), multiplier)
		tag = high ^ low
	}
	return uint64(digest)<<32 | uint64(uint32(tag)|1)
}

// updateDigest puts the data file's digest into the state, if all the file's blocks have checksums.
func (s *store) updateDigest() {
	state := &s.header.State
	state.digest = 0
	if s.guard == nil || !s.guard.isSaved || s.engine.boot == 0 || s.failed != nil {
		return
	}
	if digest, ok := s.guard.data.currentDigest(); ok {
		state.digest = state.tagged(digest, s.engine.boot)
	}
}

// writeDigest writes the digest without the rest of the state.
func (s *store) writeDigest() {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := &s.header.State
	if s.closed || !s.marked || state.digest != 0 {
		return
	}
	if s.updateDigest(); state.digest != 0 {
		s.state = binary.BigEndian.AppendUint64(s.state[:0], state.digest)
		_, _ = s.index.WriteAt(s.state, int64(state.digestAt())) // a table works without a digest
	}
}

// clearDigest removes the digest from the index file, before the data file changes.
func (s *store) clearDigest() error {
	state := &s.header.State
	if state.digest == 0 {
		return nil
	}
	_, err := s.index.WriteAt(noDigest[:], int64(state.digestAt()))
	if err == nil {
		state.digest = 0
	}
	return err
}

// verifyDigest checks a table that was not closed properly. It compares the data file with the digest in the header h,
// if that digest is applicable.
func (e *Engine) verifyDigest(table string, h *Header) error {
	want := uint32(h.State.digest >> 32)
	if e.boot == 0 || !h.unclean() || h.State.digest != h.State.tagged(want, e.boot) {
		return nil
	}
	if saved, _ := (&Engine{disk: e.disk}).validSums(table, h); saved == nil { // the caller reports a damaged header
		return nil
	}
	have, err := e.readDigest(table + ".MYD")
	if err != nil || have == want {
		return err
	}
	if now, err := ReadHeader(e.disk, table+".MYI"); err != nil || now.State.digest != h.State.digest { // a running server has changed the table
		return err
	}
	return &PlaceError{table + ".MYD", unknownOffset, errDigest}
}

// readDigest computes the digest of a data file.
func (e *Engine) readDigest(name string) (digest uint32, err error) {
	f, size, err := e.open(name, dio.ReadOnly)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var file blockSums
	room := make([]byte, min(size, windowScan))
	for file.size < size && err == nil {
		var n int
		n, err = f.ReadAt(room, file.size)
		file.add(room[:n], dataBlockBytes)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	for b, sum := range file.sums {
		digest += digestTerm(int64(b), sum)
	}
	return digest, nil
}
