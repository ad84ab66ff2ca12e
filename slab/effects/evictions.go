package effects

import (
	"sync"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Recovery must repeat a replica's evictions. Otherwise the replica could become the owner, miss an evicted key in a
// flush, and restore that key after a restart. Each eviction is logged through Keep, in order with the replicated
// changes. The eviction record's sequence number is one more than the item's, so the record removes no later version of
// the key.

// replicaEvictions holds the records of the evictions since BeginApply.
type replicaEvictions struct {
	mu       sync.Mutex
	applying bool
	records  []byte
}

// evictionsKeptMax bounds the buffer that is kept for reuse.
const evictionsKeptMax = 1 << 20

// BeginApply is called before replicated records are applied to the store. Only one goroutine at a time may call it. An
// eviction may fall between any two of those records, so it is logged both before and after them.
func (s *Stream) BeginApply() {
	s.evictions.mu.Lock()
	defer s.evictions.mu.Unlock()
	s.evictions.applying = true
}

// EndApply is called when the applied records have been passed to Keep.
func (s *Stream) EndApply() {
	e := &s.evictions
	e.mu.Lock()
	defer e.mu.Unlock()
	s.Keep(e.records)
	if e.applying, e.records = false, e.records[:0]; cap(e.records) > evictionsKeptMax {
		e.records = nil
	}
}

func (s *Stream) logReplicaEviction(it slab.Item) {
	e := &s.evictions
	e.mu.Lock()
	defer e.mu.Unlock()
	start := len(e.records)
	e.records = record.Append(e.records, &record.Record{Kind: record.KindEvict, Stamp: it.Stamp() + 1<<slotBits, DB: uint32(it.DB()), Key: it.Key()})
	if s.Keep(e.records[start:]); !e.applying {
		e.records = e.records[:0]
	}
}
