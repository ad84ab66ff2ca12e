package slab

// An Observer is notified of every write to a database that Redis clients can select, in any protocol. Its methods may
// run under shard locks, on any goroutine, and must not block or call the store. Expiry and eviction are not writes; see
// ReportEnds.
type Observer interface {
	// Written reports that a key is set, changed, touched or removed. The key is locked, and `name` is borrowed. The call
	// runs on the goroutine of `loop`, unless that is NoLoop. `db` is the internal database number.
	Written(loop int, slot, db uint16, name []byte)
	// Flushed reports a call of FlushAll or FlushCache.
	Flushed()
}

// NoLoop takes the place of the loop for a change that Restore applies, or that the store makes by itself.
const NoLoop = -1

// observedKinds are the effects that an Observer receives.
const observedKinds Kinds = 1<<KindSet | 1<<KindTouch | 1<<KindDelete | 1<<KindChange

// SetObserver sets the store's Observer, or removes it if o is nil. Without one, a write does no additional work. Any
// goroutine may call SetObserver at any time.
func (s *Store) SetObserver(o Observer) {
	s.selecting.Lock()
	defer s.selecting.Unlock()
	if o == nil {
		s.observer.Store(nil)
	} else {
		s.observer.Store(&o)
	}
	s.selectKinds()
}

// selectKinds updates emittedKinds. The caller holds Store.selecting.
func (s *Store) selectKinds() {
	kinds := s.loggedKinds.Load()
	if s.observer.Load() != nil {
		kinds |= uint32(observedKinds)
	}
	s.emittedKinds.Store(kinds)
}

// isObserved reports whether an Observer receives the keys of an internal database: those that Redis clients can select.
func isObserved(db uint16) bool { return db != CacheDB && db != tableDB }

// reportWrite passes an effect to the Observer.
func (s *Store) reportWrite(o Observer, e *Effect) {
	if observedKinds>>e.Kind&1 == 0 || !isObserved(e.Item.DB()) {
		return
	}
	loop := int(e.Source)
	if loop == len(s.handles) {
		loop = NoLoop
	}
	o.Written(loop, e.Slot, e.Item.DB(), e.Item.Key())
}

func (s *Store) reportRestore(k *Key) {
	if o := s.observer.Load(); o != nil && isObserved(k.DB) {
		(*o).Written(NoLoop, k.Slot, k.DB, k.Bytes)
	}
}

func (s *Store) reportFlush() {
	if o := s.observer.Load(); o != nil {
		(*o).Flushed()
	}
}
