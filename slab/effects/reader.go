package effects

import (
	"slices"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Reader receives complete groups in order.
type Reader interface {
	// Take receives the records of a non-empty group, which may include kinds that the reader did not request. Take must
	// copy what it needs and must not block, because the log is written only after Take returns.
	Take(group record.Group, chunks []record.Chunk)
}

// EvictedItems is an extra bit in a reader's kinds. It adds a description of the item to eviction records; see
// ParseEvicted.
const EvictedItems slab.Kinds = 1 << 31

type attached struct {
	Reader
	kinds slab.Kinds
}

// Attach subscribes r to effects of the given kinds, starting at about the time of the call. Any goroutine may call it.
func (s *Stream) Attach(r Reader, kinds slab.Kinds) { s.attach(r, kinds, func() {}) }

// Follow subscribes r to all effects. r receives every change made after Follow returns, and all earlier changes are
// visible in the store. The caller must hold no shard.
func (s *Stream) Follow(r Reader) { s.follow(r, slab.AllKinds) }

// FollowGone is like Follow, but also subscribes r to slab.KindGone. It is for replicating to stores that evict
// independently.
func (s *Stream) FollowGone(r Reader) { s.follow(r, slab.AllKinds|1<<slab.KindGone) }

func (s *Stream) follow(r Reader, kinds slab.Kinds) {
	s.attach(r, kinds, func() {
		s.store.Sequences() // locks each shard briefly, and so waits for commands that began before logging was enabled
	})
}

func (s *Stream) attach(r Reader, kinds slab.Kinds, settle func()) {
	s.changing.Lock()
	defer s.changing.Unlock()
	list := []attached{{r, kinds}}
	if before := s.readers.Load(); before != nil {
		list = append(slices.Clone(*before), list...)
	}
	if len(list) == 1 {
		s.Flush() // discard what the previous readers left unread
	}
	s.updateLoggedKinds(list)
	settle()
	s.readers.Store(&list) // r receives every group cut from now on, including records that are already in the group
}

// Detach unsubscribes r. A group that is being delivered may still reach r.
func (s *Stream) Detach(r Reader) {
	s.changing.Lock()
	defer s.changing.Unlock()
	before := s.readers.Load()
	if before == nil {
		return
	}
	list := slices.DeleteFunc(slices.Clone(*before), func(a attached) bool { return a.Reader == r })
	s.readers.Store(&list)
	s.updateLoggedKinds(list)
	if len(list) == 0 && !s.FlushSoon() { // flush to release pinned values
		go s.Flush() // waits for the running script
	}
}

// updateLoggedKinds tells the store which kinds of effects are needed by the readers and the log.
func (s *Stream) updateLoggedKinds(list []attached) {
	all := slab.Kinds(0)
	for _, r := range list {
		all |= r.kinds
	}
	s.evicted.Store(all&EvictedItems != 0)
	if s.hurry != nil {
		all |= slab.AllKinds
	}
	s.store.SetLoggedKinds(all)
}
