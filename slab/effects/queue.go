package effects

import (
	"sync"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Queue is a Reader for consumers that are slower than the store. It buffers copies of groups until Next returns
// them. If the Queue overflows, it discards its content and accepts no more groups until Next has reported the loss.
type Queue struct {
	most     int
	longMost int // see AllowLongGroup
	wake     func()
	mu       sync.Mutex
	first    []queued
	bytes    int // without the long group
	hasLong  bool
	lost     bool
}

type queued struct {
	group   record.Group
	records []byte
	isLong  bool
}

// NewQueue returns a Queue with the given capacity in bytes. If `wake` is not nil, Cut's goroutine calls it after each
// group.
func NewQueue(most int, wake func()) *Queue { return &Queue{most: most, wake: wake} }

// AllowLongGroup lets the Queue hold one long group of up to `most` bytes on top of its capacity, so that a single
// command does not overflow it. It is called before the Queue receives groups.
func (q *Queue) AllowLongGroup(most int) { q.longMost = most }

// Take implements Reader.
func (q *Queue) Take(group record.Group, chunks []record.Chunk) {
	size := 0
	for i := range chunks {
		size += int(chunks[i].Size())
	}
	q.mu.Lock()
	isLong := !q.hasLong && size > q.most/2 && size <= q.longMost
	switch {
	case q.lost:
	case !isLong && q.bytes+size > q.most:
		q.first, q.bytes, q.hasLong, q.lost = nil, 0, false, true
	default:
		records := make([]byte, 0, size)
		for i := range chunks {
			for _, piece := range chunks[i].Pieces {
				records = append(records, piece...)
			}
		}
		q.first = append(q.first, queued{group, records, isLong})
		if isLong {
			q.hasLong = true
		} else {
			q.bytes += size
		}
	}
	q.mu.Unlock()
	if q.wake != nil {
		q.wake()
	}
}

// Next returns the oldest group, or nil records if the queue is empty. The result `lost` reports that groups were
// discarded. The reader must then start again with a scan of the store, and receives all changes from now on.
func (q *Queue) Next() (group record.Group, records []byte, lost bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.lost {
		q.lost = false
		return 0, nil, true
	}
	if len(q.first) == 0 {
		return 0, nil, false
	}
	next := q.first[0]
	q.first[0] = queued{}
	q.first = q.first[1:]
	if next.isLong {
		q.hasLong = false
	} else {
		q.bytes -= len(next.records)
	}
	return next.group, next.records, false
}
