package raftlog

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// zeroStep is how far the file is pre-filled with zeros ahead of small batches. Syncing blocks that already exist
	// needs no commit of the file system's journal.
	zeroStep = 256 << 10

	// bufferSize is the size at which a large batch is split into several writes.
	bufferSize = 1 << 20

	// cacheBytesMax limits the total size of the newest entries, which stay in memory until Release.
	cacheBytesMax = 8 << 20
)

var zeros [zeroStep]byte

// A Batch is the data of one Append call.
type Batch struct {
	Reset   *Position // if set, the log is first emptied and continues after this position
	Entries []Entry   // consecutive; they replace any existing entries from their first index on
	State   []byte
}

// writer holds the state needed to append to the last segment.
type writer struct {
	batches uint64 // number of batches in the last segment
	zeroed  int64  // file size of the last segment
	buffer  []byte
	spans   []span
	failure error
}

// Append stores a batch durably. After an error, the log must be opened again before the next Append.
func (l *Log) Append(b Batch) error {
	if l.failure == nil {
		l.failure = l.append(b)
	}
	return l.failure
}

func (l *Log) append(b Batch) error {
	l.mu.Lock()
	if len(l.segments) == 0 {
		l.mu.Unlock()
		return fs.ErrClosed
	}
	active, base, next := l.segments[len(l.segments)-1], l.terms[0].Index, l.last+1
	l.mu.Unlock()
	if b.Reset != nil {
		base, next = b.Reset.Index, b.Reset.Index+1
	}
	if len(b.Entries) > 0 {
		if first := b.Entries[0].Index; first <= base || first > next {
			panic("BUG: raftlog: the batch does not continue the log")
		}
		next = b.Entries[0].Index
	}
	if b.Reset != nil || next < active.first || active.size >= l.options.SegmentSize {
		return l.appendSegment(active, next, b)
	}
	end, err := l.writeBatch(active, active.size, l.batches+1, b)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.publish(active, end, b)
	return nil
}

// appendSegment stores a batch in a new segment that starts at the index `first`.
func (l *Log) appendSegment(active *segment, first uint64, b Batch) error {
	l.removing.Lock()
	defer l.removing.Unlock()
	h := header{owner: l.owner, oldest: active.sequence + 1, first: first, created: l.options.Now()}
	if b.Reset != nil {
		h.terms = terms{*b.Reset}
	} else {
		h.oldest, h.terms = l.segments[0].sequence, slices.Clone(l.terms[:l.terms.find(first-1)+1])
	}
	s, end, err := l.createSegment(active.sequence+1, h, b)
	if err != nil {
		return err
	}
	l.mu.Lock()
	l.keepLoaded(active)
	var obsolete []uint64
	if b.Reset != nil {
		obsolete = l.dropSegments(len(l.segments))
		l.cache, l.cacheBytes = nil, 0
	}
	l.segments, l.terms, l.last = append(l.segments, s), h.terms, first-1
	l.publish(s, end, b)
	l.mu.Unlock()
	return l.removeFiles(obsolete)
}

func (l *Log) createSegment(sequence uint64, h header, b Batch) (s *segment, end int64, err error) {
	s = newSegment(sequence, h)
	if s.file, err = l.fs.Open(temporaryName, dio.Create); err != nil {
		return nil, 0, err
	}
	record := appendHeader(nil, h)
	l.zeroed = 0
	if err = s.file.Truncate(0); err == nil {
		_, err = s.file.WriteAt(record, 0)
	}
	if err == nil {
		end, err = l.writeBatch(s, int64(len(record)), 1, b)
	}
	if err == nil {
		err = l.fs.Rename(temporaryName, segmentName(sequence))
	}
	if err == nil {
		err = l.fs.SyncFolder(".")
	}
	if err != nil {
		return nil, 0, errors.Join(err, s.unload())
	}
	return s, end, nil
}

// writeBatch writes and syncs a batch at an offset, and stores the locations of its entries in l.spans.
func (l *Log) writeBatch(s *segment, offset int64, number uint64, b Batch) (end int64, err error) {
	start, buffer := offset, l.buffer[:0]
	l.spans = l.spans[:0]
	for _, e := range b.Entries {
		if len(buffer) >= bufferSize {
			if _, err := s.file.WriteAt(buffer, offset); err != nil {
				return 0, err
			}
			offset, buffer = offset+int64(len(buffer)), buffer[:0]
		}
		at := offset + int64(len(buffer))
		buffer = appendEntry(buffer, e, s.seed)
		l.spans = append(l.spans, span{at, offset + int64(len(buffer))})
	}
	buffer = appendEnd(buffer, number, b.State, s.seed)
	if _, err := s.file.WriteAt(buffer, offset); err != nil {
		return 0, err
	}
	end = offset + int64(len(buffer))
	if cap(buffer) <= zeroStep {
		l.buffer = buffer
	}
	if step := min(zeroStep, l.options.SegmentSize/8); end > l.zeroed && end-start < step/4 {
		if _, err := s.file.WriteAt(zeros[:step], end); err != nil {
			return 0, err
		}
		l.zeroed = end + step
	}
	l.batches = number
	return end, s.file.Sync()
}

// publish makes a durable batch visible to readers. The caller holds mu.
func (l *Log) publish(s *segment, end int64, b Batch) {
	s.size, l.state = end, append(l.state[:0], b.State...)
	if len(b.Entries) == 0 {
		return
	}
	first := b.Entries[0].Index
	s.spans = append(s.spans[:first-s.first], l.spans...)
	if n := len(l.cache); n > 0 && l.cache[n-1].Index+1 != first {
		l.cache, l.cacheBytes = nil, 0
	}
	for _, e := range b.Entries {
		l.terms, l.last = l.terms.add(e.Index, e.Term), e.Index
		l.cache, l.cacheBytes = append(l.cache, e), l.cacheBytes+cacheCost(e)
	}
	for l.cacheBytes > cacheBytesMax {
		l.evict()
	}
}
