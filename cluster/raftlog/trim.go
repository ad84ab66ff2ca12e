package raftlog

import (
	"slices"
	"time"
)

// Retention says which entries the log keeps for other replicas.
type Retention struct {
	Unneeded uint64        // no replica needs the entries up to this index
	Window   time.Duration // maximum age of the entries after Unneeded
	Bytes    int64         // maximum size of the log
	Grace    time.Duration // minimum age before Window or Bytes applies
}

// Trimmable returns the highest index, up to `limit`, to which Trim can cut the log without violating r. It returns 0
// if no segment can be removed.
func (l *Log) Trimmable(r Retention, limit uint64) (index uint64) {
	now := l.options.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	var size int64
	for _, s := range l.segments {
		size += s.size
	}
	for i := 1; i < len(l.segments); i++ {
		last, age := firstIndex(l.segments[i:])-1, now.Sub(l.segments[i].created)
		expired := age.Abs() >= r.Grace && (age >= r.Window || size > r.Bytes) // the age is negative after the clock was set back
		if last > limit || last > r.Unneeded && !expired {
			break
		}
		index, size = last, size-l.segments[i-1].size
	}
	return index
}

// Trim removes the segments that hold no entry after `index`. The last segment always stays.
func (l *Log) Trim(index uint64) error {
	l.removing.Lock()
	defer l.removing.Unlock()
	l.mu.Lock()
	count := 0
	for count+1 < len(l.segments) && firstIndex(l.segments[count+1:])-1 <= index {
		count++
	}
	obsolete := l.dropSegments(count)
	if count > 0 {
		l.terms = l.terms.from(firstIndex(l.segments) - 1)
	}
	l.mu.Unlock()
	return l.removeFiles(obsolete)
}

// dropSegments takes the oldest segments out of the log and returns their sequence numbers.
func (l *Log) dropSegments(count int) (sequences []uint64) {
	for _, s := range l.segments[:count] {
		_ = s.unload() // its contents no longer matter
		sequences = append(sequences, s.sequence)
	}
	l.segments = slices.Delete(l.segments, 0, count)
	l.loaded = slices.DeleteFunc(l.loaded, func(s *segment) bool { return s.file == nil })
	return sequences
}

// removeFiles deletes segment files. It needs no sync, because Open accepts or removes a segment that reappears.
func (l *Log) removeFiles(sequences []uint64) error {
	for _, sequence := range sequences {
		if err := l.fs.Remove(segmentName(sequence)); err != nil {
			return err
		}
	}
	return nil
}
