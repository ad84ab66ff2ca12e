package worker

import (
	"errors"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/tier"
	"github.com/pandabeardb/panda/slab"
)

// A request for a value on flash is suspended, and its session is parked:
//
//	Value, Recall -> fetches.find -> tier.Read    returns the value or ErrAwaited
//	              -> AskAhead                     also reads the values of upcoming keys
//	the session returns Wait; the loop or a tier worker calls Fetch.complete -> Env.Wake
//	once Awaits returns false, the session is resumed and the request runs again
//
// Replies thus keep their order, and no shard is locked during the read. A fetch is identified by
// its item's version, so the second run notices any change to the key.
const (
	// fetchesMax is how many values a session may fetch at a time. AheadBytes limits their total size, except that a
	// single value may be larger.
	fetchesMax = AheadMax
	AheadBytes = 256 << 10
	// spareMax is how many Fetch structs a loop keeps for reuse, at 300 bytes each.
	spareMax = 1024
)

// Errors of Value and Recall. Any other error comes from the tier, and means that the value is lost or temporarily
// unreadable.
var (
	ErrAwaited = errors.New("worker: the value is still being read from flash")
	ErrMemory  = errors.New("worker: not enough memory to load a value from flash")
)

// A Fetch is a pending or completed read of a value from the tier.
type Fetch struct {
	read    tier.Read
	version uint64
	shared  *Shared
	loop    int
	stage   atomic.Uint32
}

// The stages of a fetch. A pending fetch is either completed by the tier or canceled by its session, whichever happens
// first.
const (
	fetchPending uint32 = iota
	fetchDone
	fetchCanceled
)

// Bytes returns the value. It is valid until EndFetch or, after Keep, until the token is released.
func (f *Fetch) Bytes() []byte { return f.read.Value }

// Keep extends the value's lifetime beyond EndFetch, until the returned token is passed to the tier's Release.
func (f *Fetch) Keep() uint64 { return f.read.Keep() }

// Fetches holds the fetches of one session. The zero value is empty.
type Fetches struct{ asked *fetches }

type fetches struct {
	list  [fetchesMax]*Fetch // the oldest first
	count int
	waits bool // the session is parked
	again bool // the waiting request has already looked up its key
}

// complete is called by a tier worker or by the loop when the read has finished.
func (f *Fetch) complete() {
	if !f.stage.CompareAndSwap(fetchPending, fetchDone) {
		f.read.Release()
		return
	}
	if f.shared.Wake != nil {
		f.shared.Wake(f.loop)
	}
}

// The method `ask` starts to fetch a value.
func (l *Loop) ask(ref tier.Ref, version uint64, size int) *Fetch {
	var f *Fetch
	if n := len(l.spare); n > 0 {
		f, l.spare = l.spare[n-1], l.spare[:n-1]
	} else {
		f = &Fetch{shared: l.shared, loop: l.Index}
		f.read.Done = func(*tier.Read) { f.complete() }
	}
	f.read.Ref, f.read.Size, f.read.Loop, f.version = ref, size, l.Index+1, version
	f.stage.Store(fetchPending)
	if l.shared.Tier.Read(&f.read) {
		f.stage.Store(fetchDone)
	}
	return f
}

// forget cancels or releases a fetch.
func (l *Loop) forget(f *Fetch) {
	if f.stage.CompareAndSwap(fetchPending, fetchCanceled) {
		return // complete will release it
	}
	f.read.Release()
	if len(l.spare) < spareMax {
		l.spare = append(l.spare, f)
	}
}

// Drop cancels all of a session's fetches. It reports whether the session has ever started a fetch.
func (l *Loop) Drop(s *Fetches) bool {
	if s.asked != nil {
		l.drop(s.asked)
	}
	return s.asked != nil
}

func (l *Loop) drop(x *fetches) {
	for _, f := range x.list[:x.count] {
		l.forget(f)
	}
	clear(x.list[:x.count])
	x.count, x.waits, x.again = 0, false, false
}

// Awaits reports whether the session is still waiting for a value. A session waits for all its fetches, since they
// finish at about the same time and their replies can share one write.
func (s *Fetches) Awaits() bool { return s.asked != nil && s.asked.awaits() }

func (x *fetches) awaits() bool {
	if !x.waits {
		return false
	}
	for _, f := range x.list[:x.count] {
		if f.stage.Load() == fetchPending {
			return true
		}
	}
	x.waits = false
	return false
}

// Asked returns the number and total size of the session's fetches.
func (s *Fetches) Asked() (values, bytes int) {
	if s.asked == nil {
		return 0, 0
	}
	return s.asked.count, s.asked.bytes()
}

// find returns the index of the fetch for an item version, or -1.
func (x *fetches) find(version uint64) int {
	for i, f := range x.list[:x.count] {
		if f.version == version {
			return i
		}
	}
	return -1
}

// bytes returns the total size of the fetches.
func (x *fetches) bytes() (n int) {
	for _, f := range x.list[:x.count] {
		n += f.read.Size
	}
	return n
}

// remove takes a fetch out of the list.
func (x *fetches) remove(i int) {
	copy(x.list[i:], x.list[i+1:x.count])
	x.count--
	x.list[x.count] = nil
}

// sessionFetches returns the fetches of the current turn's session.
func (l *Loop) sessionFetches() *fetches {
	if l.fetches.asked == nil {
		l.fetches.asked = &fetches{}
	}
	return l.fetches.asked
}

// PutBack saves a Fetch from Value, so that the request's next attempt can reuse it. If the list is full, it drops the
// oldest fetch.
func (l *Loop) PutBack(f *Fetch) {
	x := l.sessionFetches()
	if x.count == fetchesMax {
		l.forget(x.list[0])
		x.remove(0)
	}
	x.list[x.count] = f
	x.count++
}

// Value returns the value of a locked item that is in the tier. The value is valid until EndFetch. ErrAwaited means
// that the read is pending, and the request must run again once Awaits returns false. After any other error the item is
// removed as lost, unless the disk error may be transient.
func (l *Loop) Value(k *slab.Locked, it slab.Item) (*Fetch, error) {
	x := l.sessionFetches()
	for {
		i := x.find(it.Version())
		if i < 0 {
			size := tier.RecordSize(it.TierHeadLen(), len(it.Key()), it.ValueLen())
			l.PutBack(l.ask(tier.Ref(it.TierRef()), it.Version(), size))
			i = x.count - 1
		}
		f := x.list[i]
		if f.stage.Load() == fetchPending {
			x.waits, x.again = true, true
			return nil, ErrAwaited
		}
		x.remove(i)
		if f.read.Err == nil {
			return f, nil
		}
		err, passing := f.read.Err, f.read.Passing
		moved := f.read.Ref != tier.Ref(it.TierRef())
		l.forget(f)
		if moved { // the record moved during the read
			continue
		}
		if !passing {
			k.Lose(it)
		}
		return nil, err
	}
}

// AskFirst starts the fetches for a list of keys before any key is answered, so that the reply can go out in one write.
// It reports whether the session must wait.
func (l *Loop) AskFirst() bool {
	if l.shared.Tier == nil {
		return false
	}
	l.AskAhead()
	x := l.fetches.asked
	if x == nil {
		return false
	}
	x.waits = true
	return x.awaits()
}

// AskAhead starts the fetches for the upcoming keys in Ahead.
func (l *Loop) AskAhead() {
	a := &l.Ahead
	left := AheadBytes
	if x := l.fetches.asked; x != nil {
		left -= x.bytes()
	}
	for i := a.Next; i < a.Count && left > 0; i++ {
		v, ok := l.Handle.OnTier(&a.Keys[i], l.NowMS)
		if !ok {
			continue
		}
		x := l.sessionFetches()
		if x.count == fetchesMax {
			return
		}
		if x.find(v.Version) >= 0 {
			continue
		}
		size := tier.RecordSize(v.HeadLen, len(a.Keys[i].Bytes), v.ValueLen)
		if size > left && x.count > 0 {
			return
		}
		left -= size
		l.PutBack(l.ask(tier.Ref(v.Ref), v.Version, size))
	}
}

// A Refill is a value from the tier that may be moved back into memory.
type Refill struct {
	f       *Fetch
	value   []byte // saved here because Keep removes it from f
	version uint64
	spec    slab.Spec
	wanted  bool
}

// Plan prepares a Refill, which moves the value back into memory if `wanted` is set. The item must be locked, and the
// access must not have been recorded yet.
func (l *Loop) Plan(it slab.Item, f *Fetch, wanted bool) Refill {
	p := Refill{f: f, value: f.read.Value, version: it.Version(), wanted: wanted}
	if wanted {
		p.spec = it.RefillSpec()
	}
	return p
}

// EndFetch releases a fetch after use, and moves its value back into memory if that was planned. It reports whether it
// moved the value. No shard may be locked. The output may refer to the value, but must not have been written yet.
func (l *Loop) EndFetch(hk *slab.Key, p *Refill) (refilled bool) {
	refilled = p.wanted && l.refill(hk, p)
	l.forget(p.f)
	return refilled
}

func (l *Loop) refill(hk *slab.Key, p *Refill) bool {
	full, err := l.Handle.Reserve(hk, p.spec)
	if err != nil {
		return false
	}
	full.WriteAt(p.value, 0)
	l.Copied(len(p.value))
	k := l.Handle.Lock(hk)
	it, found := k.Find(l.NowMS)
	if found != slab.Hit || !it.OnTier() || it.Version() != p.version {
		k.Unlock()
		l.Handle.Discard(full)
		return false
	}
	ok := k.Refill(it, full)
	k.Unlock()
	return ok
}

// Recall moves a key's value from the tier back into memory, for protocols whose commands work only on memory. It
// returns ErrAwaited while the read is pending, and another error if the value is temporarily unavailable. A lost value
// is not an error: the key is simply absent.
func (l *Loop) Recall(hk *slab.Key) error {
	if _, ok := l.Handle.OnTier(hk, l.NowMS); !ok {
		return nil
	}
	k := l.Handle.Lock(hk)
	it, found := k.Find(l.NowMS)
	if found != slab.Hit || !it.OnTier() {
		k.Unlock()
		return nil
	}
	f, err := l.Value(&k, it)
	if err != nil {
		_, found = k.Find(l.NowMS)
		k.Unlock()
		if err != ErrAwaited && found != slab.Hit {
			return nil
		}
		return err
	}
	p := l.Plan(it, f, true)
	k.Unlock()
	if !l.EndFetch(hk, &p) {
		if v, ok := l.Handle.OnTier(hk, l.NowMS); ok && v.Version == p.version { // otherwise another loop was faster
			return ErrMemory
		}
	}
	return nil
}
