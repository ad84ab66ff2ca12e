package raftlog

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	segmentSuffix = ".raft"
	temporaryName = "next.tmp"

	// headerSizeMax allows for a million terms in one log.
	headerSizeMax = 16 << 20
)

// A segment is one file of the log. It counts as loaded while its file field is set.
type segment struct {
	sequence uint64
	seed     uint32
	first    uint64
	created  time.Time
	size     int64 // total size of the records; for an older segment that was never loaded, the file size

	file  dio.File
	spans []span // locations of the entries, starting with the segment's first index
}

// A span is the byte range of an entry's record.
type span struct{ start, end int64 }

func newSegment(sequence uint64, h header) *segment {
	return &segment{sequence: sequence, seed: uint32(h.owner) ^ uint32(sequence), first: h.first, created: h.created}
}

func segmentName(sequence uint64) string { return fmt.Sprintf("%016x%s", sequence, segmentSuffix) }

func parseSegmentName(name string) (sequence uint64, ok bool) {
	digits, _ := strings.CutSuffix(name, segmentSuffix)
	sequence, err := strconv.ParseUint(digits, 16, 64)
	return sequence, err == nil && name == segmentName(sequence)
}

func damaged(sequence uint64, what string) error {
	return fmt.Errorf("%w: %s: %s", ErrDamaged, segmentName(sequence), what)
}

func readHeader(fs dio.FS, sequence uint64) (header, error) {
	file, err := fs.Open(segmentName(sequence), dio.ReadOnly)
	if err != nil {
		return header{}, err
	}
	defer file.Close()
	record := make([]byte, recordHeadSize)
	if _, err = file.ReadAt(record, 0); err == nil {
		record = make([]byte, recordHeadSize+min(le.Uint32(record[4:]), headerSizeMax))
		_, err = file.ReadAt(record, 0)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return header{}, err
	}
	kind, payload, _ := parseRecord(record, 0)
	if kind == kindHeader && !strings.HasPrefix(string(payload), headerMagic) {
		return header{}, fmt.Errorf("%s was written by a newer version", segmentName(sequence))
	}
	h, size := parseHeader(record)
	if size == 0 {
		return h, damaged(sequence, "bad header")
	}
	return h, nil
}

// contents is the result of scanning a segment.
type contents struct {
	terms     terms
	batches   uint64
	state     []byte
	lastBatch []byte
}

// load opens the segment and indexes the entries of its complete batches.
func (s *segment) load(fs dio.FS, mode dio.Mode) (c contents, err error) {
	file, err := fs.Open(segmentName(s.sequence), mode)
	if err != nil {
		return c, err
	}
	size, err := file.Size()
	data := make([]byte, size)
	if err == nil && size > 0 {
		_, err = file.ReadAt(data, 0)
	}
	if err == nil {
		c, err = s.scan(data)
	}
	if err != nil {
		return c, errors.Join(err, file.Close())
	}
	s.file = file
	return c, nil
}

func (s *segment) scan(data []byte) (c contents, err error) {
	h, at := parseHeader(data)
	if at == 0 {
		return c, damaged(s.sequence, "bad header")
	}
	c.terms, s.spans = h.terms, nil
	type found struct {
		Position
		span
	}
	var batch []found
	end := at
	for {
		if e, size := parseEntry(data[at:], s.seed); size > 0 {
			batch = append(batch, found{Position{e.Index, e.Term}, span{int64(at), int64(at + size)}})
			at += size
			continue
		}
		number, state, size := parseEnd(data[at:], s.seed)
		if size == 0 || number != c.batches+1 {
			break
		}
		for _, e := range batch {
			if e.Index < s.first || e.Index > s.first+uint64(len(s.spans)) || e.Index <= c.terms[0].Index {
				return c, damaged(s.sequence, "entries out of order")
			}
			s.spans = append(s.spans[:e.Index-s.first], e.span)
			c.terms = c.terms.add(e.Index, e.Term)
		}
		at += size
		c.batches, c.state, c.lastBatch = number, state, data[end:at]
		batch, end = batch[:0], at
	}
	if c.batches == 0 || holdsBatchAfter(data[end:], c.batches+1, s.seed) {
		return c, damaged(s.sequence, fmt.Sprintf("bad record at offset %d", at))
	}
	s.size = int64(end)
	return c, nil
}

func (s *segment) unload() error {
	file := s.file
	if s.file, s.spans = nil, nil; file == nil {
		return nil
	}
	return file.Close()
}

// read returns a prefix of the entries in [low, high): at least one entry, and at most about bytesMax bytes.
func (s *segment) read(low, high uint64, bytesMax int64) ([]Entry, error) {
	if high > s.first+uint64(len(s.spans)) {
		return nil, damaged(s.sequence, "entries are missing")
	}
	spans := s.spans[low-s.first : high-s.first]
	start, count := spans[0].start, 1
	for count < len(spans) && spans[count].end-start <= bytesMax {
		count++
	}
	data := make([]byte, spans[count-1].end-start)
	if _, err := s.file.ReadAt(data, start); err != nil {
		return nil, err
	}
	entries := make([]Entry, count)
	for i := range entries {
		var size int
		if entries[i], size = parseEntry(data[spans[i].start-start:], s.seed); size == 0 || entries[i].Index != low+uint64(i) {
			return nil, damaged(s.sequence, fmt.Sprintf("bad record at offset %d", spans[i].start))
		}
	}
	return entries, nil
}
