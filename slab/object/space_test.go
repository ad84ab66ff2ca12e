package object

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/pandabeardb/panda/slab"
)

const now = 1_000_000

func newSpace(t testing.TB, limit int64) *Space {
	t.Helper()
	store, err := slab.New(slab.Config{LimitBytes: limit, StartMS: 1, Seed: 1, Shards: 4})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	return NewSpace(store, store.Handle(0), NewShared())
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func want[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// `steps` runs random operations on one key, each with the key locked as in a command. Occasionally several operations
// run under one lock.
func steps(t *testing.T, n int, step func(s *Space, r *rand.Rand, name []byte)) {
	t.Helper()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, r, name := newSpace(t, 64<<20), rand.New(rand.NewPCG(seed, 1)), []byte("a key")
			for i := 0; i < n; i++ {
				s.Lock(name, now)
				step(s, r, name)
				if r.IntN(4) == 0 {
					must(t, s.End())
					step(s, r, name)
				}
				must(t, s.End())
				s.Unlock()
			}
		})
	}
}

func word(r *rand.Rand, different int) []byte {
	n := r.IntN(different)
	b := fmt.Appendf(nil, "%d", n*7919)
	if n%3 == 0 {
		b = append(b, " and more"...)
	}
	if n%50 == 49 {
		b = append(b, make([]byte, 300)...)
	}
	return b
}

func TestStrings(t *testing.T) {
	s := newSpace(t, 64<<20)
	a, b := []byte("a"), []byte("b")
	s.LockAll([][]byte{a, b, a}, now)
	must(t, s.SetString(a, []byte("12"), 0))
	i, ok := s.Info(a)
	encoding, _ := s.Encoding(a)
	want(t, "info", fmt.Sprint(ok, " ", i.Type, " ", encoding, " ", i.ExpiresAtMS), "true string int 0")
	n, err := s.Append(a, []byte("xyz"))
	must(t, err)
	want(t, "length", n, 5)
	n, err = s.SetRange(a, 7, []byte("!"))
	must(t, err)
	want(t, "length", n, 8)
	v, _, _ := s.String(a)
	want(t, "value", string(v.Bytes()), "12xyz\x00\x00!")
	must(t, s.SetString(b, make([]byte, 200_000), now+5))
	n, err = s.SetRange(b, 131_070, []byte("across"))
	must(t, err)
	want(t, "length", n, 200_000)
	v, _, _ = s.String(b)
	want(t, "range", string(v.Range(131_069, 131_077)), "\x00across\x00")
	ok, err = s.Rename(b, a)
	must(t, err)
	want(t, "renamed", ok, true)
	want(t, "exists", s.Exists(b), false)
	i, _ = s.Info(a)
	want(t, "expiry", i.ExpiresAtMS, now+5)
	must(t, s.SetString(a, []byte("1"), KeepTTL))
	before := s.Version(a)
	ok, err = s.Expire(a, 0)
	must(t, err)
	want(t, "persisted", ok, true)
	want(t, "another version", s.Version(a) != before, true)
	ok, err = s.MoveTo(a, 3)
	must(t, err)
	want(t, "moved", ok && !s.Exists(a), true)
	s.Select(3)
	_, err = s.EditHash(a)
	want(t, "error", err, ErrWrongType)
	_, err = s.Expire(a, now)
	must(t, err)
	want(t, "gone", s.Exists(a), false)
	want(t, "changes", len(s.Changes()) > 5, true)
	s.Unlock()
	s.LockEvery(now)
	want(t, "changes", len(s.Changes()), 0)
	s.Unlock()
}

func TestWalk(t *testing.T) {
	s := newSpace(t, 64<<20)
	const n = 1000
	for i := range n {
		name := fmt.Appendf(nil, "key %d", i)
		s.Lock(name, now)
		if i%2 == 0 {
			l, _ := s.EditList(name)
			must(t, l.Push(Head, name))
		} else {
			must(t, s.SetString(name, name, 0))
		}
		s.Unlock()
	}
	for _, locked := range []bool{false, true} {
		seen := map[string]Type{}
		if locked {
			s.LockEvery(now)
		}
		for cursor := uint64(0); ; {
			cursor = s.Walk(cursor, 3, func(name []byte, typ Type) { seen[string(name)] = typ })
			if cursor == 0 {
				break
			}
		}
		if locked {
			s.Unlock()
		}
		want(t, "seen", len(seen), n)
		want(t, "type", seen["key 4"], TypeList)
	}
}

// TestReusedKeyBuffer runs several commands under the same locks. Their key names reuse the same memory.
func TestReusedKeyBuffer(t *testing.T) {
	s := newSpace(t, 16<<20)
	s.LockEvery(now)
	defer s.Unlock()
	name := []byte("a")
	must(t, s.SetString(name, []byte("1"), 0))
	must(t, s.End())
	name[0] = 'b'
	want(t, "b exists", s.Exists(name), false)
	must(t, s.SetString(name, []byte("2"), 0))
	must(t, s.End())
	v, _, _ := s.String([]byte("a"))
	want(t, "a", string(v.Bytes()), "1")
}

// TestLocksFollowDatabaseChanges covers a swap of databases by another loop, after this loop has selected a database.
func TestLocksFollowDatabaseChanges(t *testing.T) {
	s := newSpace(t, 16<<20)
	other := NewSpace(s.store, s.h, s.shared)
	name := []byte("key")
	for _, lock := range []func() bool{
		func() bool { return s.Lock(name, 1) },
		func() bool { return s.TryLock(0, 1) },
		func() bool { return s.LockAll([][]byte{name}, 1) },
		func() bool { return s.LockConfined([][]byte{name}, 1) },
		func() bool { return s.LockWidening([][]byte{name}, 1) },
		func() bool { return s.LockEvery(1) },
	} {
		s.Select(1)
		s.Forget()
		key := s.Expect(name)
		other.LockEvery(1)
		must(t, other.Flush(1))
		other.Select(1)
		must(t, other.SetString(name, []byte("1"), 0))
		must(t, other.Swap(1, 2))
		other.Unlock()

		_, done := s.Increment(key, 1)
		want(t, "incremented in the other database", done, false)
		want(t, "locked", lock(), true)
		want(t, "the key of the other database exists", s.Exists(name), false)
		s.Unlock()

		other.LockEvery(1)
		must(t, other.Flush(2))
		other.Unlock()
	}
}
