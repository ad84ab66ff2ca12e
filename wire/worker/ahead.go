package worker

import "github.com/pandabeardb/panda/slab"

// Ahead holds the keys of upcoming requests, so that their memory can be prefetched together before the first request
// runs.
// Most of the cost of a pipelined request is waiting for two cache lines, those of its bucket and its item.
//
// Ahead is only a hint. A wrong guess, such as a line of a value mistaken for a command, wastes a
// prefetch. A key that is missing from Ahead is hashed when its request runs.
type Ahead struct {
	Keys  [AheadMax]slab.Key
	Count int
	Next  int // the first key that no request has used yet

	Met slab.Key // scratch space for a key that is not in Keys
}

// AheadMax is how many prefetches may be in flight. A core has 10 to 20 line fill buffers.
const AheadMax = 16

// Expects reports whether key is the next prefetched key.
func (a *Ahead) Expects(key []byte) bool {
	return a.Next < a.Count && &a.Keys[a.Next].Bytes[0] == &key[0]
}

// Expect adds the key of an upcoming request. Ahead must hold fewer than AheadMax keys.
func (l *Loop) Expect(key []byte) {
	l.Handle.SetKey(&l.Ahead.Keys[l.Ahead.Count], l.DB, key)
	l.Ahead.Count++
}

// Prefetch prefetches the memory of the keys added by Expect.
func (l *Loop) Prefetch() { l.Handle.Foresee(l.Ahead.Keys[:l.Ahead.Count]) }

// Key returns a request's key with its hash, reusing the hash from Ahead if possible. The result is valid until the
// next call.
func (l *Loop) Key(b []byte) *slab.Key {
	a := &l.Ahead
	for i := a.Next; i < a.Count; i++ {
		if k := &a.Keys[i]; len(k.Bytes) == len(b) && &k.Bytes[0] == &b[0] {
			a.Next = i + 1
			return l.use(k)
		}
	}
	l.Handle.SetKey(&a.Met, l.DB, b)
	return l.use(&a.Met)
}

func (l *Loop) use(k *slab.Key) *slab.Key {
	l.Sample(k)
	if l.Strays {
		l.Handle.AdoptItem(k, l.NowMS)
	}
	return k
}
