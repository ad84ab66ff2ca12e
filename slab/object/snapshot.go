package object

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/slab"
)

// A Snapshot is a point-in-time view of the clients' keys; see slab.Snapshot. One goroutine scans it.
type Snapshot struct {
	*slab.Snapshot
	databases []uint16
	scanned   View

	handing sync.Mutex
	handed  View
}

// BeginSnapshot starts a Snapshot. The caller has locked all keys and called End. A writer calls handOver with each key
// that it is about to change. These calls never overlap. For goOn see slab.Store.BeginSnapshot.
func BeginSnapshot(store *slab.Store, shared *Shared, nowMS int64, handOver func(*View), goOn func() bool) *Snapshot {
	x := &Snapshot{databases: shared.Databases()}
	for _, v := range [...]*View{&x.scanned, &x.handed} {
		v.c = &container{s: &Space{h: store.Handle(0), store: store, shared: shared, nowMS: nowMS}}
	}
	x.Snapshot = store.BeginSnapshot(nowMS, func(it slab.Item) {
		x.handing.Lock()
		defer x.handing.Unlock()
		x.show(&x.handed, it, handOver)
	}, goOn)
	return x
}

// Next works like slab.Snapshot.Next.
func (x *Snapshot) Next(locked bool, f func(*View)) (busy bool) {
	return x.Snapshot.Next(locked, func(it slab.Item) { x.show(&x.scanned, it, f) })
}

func (x *Snapshot) show(v *View, it slab.Item, f func(*View)) {
	if v.DB = it.DB(); v.DB == slab.CacheDB {
		return
	}
	if i := slices.Index(x.databases, v.DB); i >= 0 {
		v.DB = uint16(i)
	} else if v.DB > slab.CacheDB { // from a snapshot file that lacks the mapping of its databases
		return
	}
	if v.look(it) {
		f(v)
	}
}

// HoldsLocks reports whether the Space is between a Lock and its Unlock.
func (s *Space) HoldsLocks() bool { return s.held.InUse() }
