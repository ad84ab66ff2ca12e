package objecttest

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// NowMS is the time of all commands.
const NowMS = 1_700_000_000_000

// Node is a store with Redis's types, and a Space for each loop.
type Node struct {
	t      testing.TB
	Store  *slab.Store
	Spaces []*object.Space
}

// Open creates a Node that is closed when the test ends.
func Open(t testing.TB, loops int, limit int64) *Node {
	t.Helper()
	store, err := slab.New(slab.Config{LimitBytes: limit, Shards: 16, Loops: loops, Seed: 1, StartMS: NowMS, Evict: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	n, shared := &Node{t: t, Store: store}, object.NewShared()
	store.UseObjects(object.NewKeeper(store, shared, loops))
	for i := range loops {
		n.Spaces = append(n.Spaces, object.NewSpace(store, store.Handle(i), shared))
	}
	return n
}

func (n *Node) must(err error) {
	// Memory errors are expected: non-evictable keys fill their share, and another loop may hold the few shards with
	// evictable items.
	if err != nil && !errors.Is(err, object.ErrMemory) && !errors.Is(err, slab.ErrNoMemory) {
		n.t.Error(err)
	}
}

// The first letter of a key gives its type: hash, set, sorted set, list, stream, string, or memcache item.
const (
	types     = "hszlxtm"
	keysEach  = 6
	itemsEach = 200
)

// Keys returns all keys that Load changes.
func Keys() (keys []string) {
	keys = append(keys, "pair", "riap")
	for _, kind := range types {
		for i := range keysEach {
			if kind != 'm' {
				keys = append(keys, fmt.Sprintf("%c%d", kind, i))
				continue
			}
			for item := range itemsEach {
				keys = append(keys, fmt.Sprintf("m%d%d", i, item))
			}
		}
	}
	return keys
}

func name(r *rand.Rand, kind byte) []byte { return fmt.Appendf(nil, "%c%d", kind, r.IntN(keysEach)) }

// Load runs commands that change keys of all types, sometimes two at once. Each command is one turn of its loop. The
// callbacks `before` and `after`, if not nil, are called around each command.
func (n *Node) Load(loop, commands int, before, after func(loop int)) {
	r, s := rand.New(rand.NewPCG(uint64(loop), 9)), n.Spaces[loop]
	for i := range commands {
		if before != nil {
			before(loop)
		}
		n.command(r, s, loop, i)
		if after != nil {
			after(loop)
		}
	}
}

func (n *Node) command(r *rand.Rand, s *object.Space, loop, i int) {
	kind := types[r.IntN(len(types))]
	one, other := name(r, kind), name(r, kind)
	if kind == 'm' {
		n.SetItem(loop, string(one)+fmt.Sprint(r.IntN(itemsEach)), r.IntN(20_000))
		return
	}
	if i%5 == 0 {
		n.setPair(s, fmt.Appendf(nil, "%d-%d", loop, i))
	}
	s.LockAll([][]byte{one, other}, NowMS)
	switch p := r.IntN(100); {
	case p < 3:
		s.Remove(one)
	case p < 5 && !bytes.Equal(one, other):
		_, err := s.Rename(one, other)
		n.must(err)
	case p < 7 && !bytes.Equal(one, other):
		_, err := s.Copy(one, other)
		n.must(err)
	case p < 12:
		_, err := s.Expire(one, NowMS+1000+int64(i))
		n.must(err)
	default:
		n.change(s, r, one)
		n.change(s, r, other)
	}
	s.Unlock()
	if r.IntN(2000) == 0 {
		n.Store.FlushAll()
	}
}

// setPair sets two keys to the same value in one command.
func (n *Node) setPair(s *object.Space, value []byte) {
	s.LockAll([][]byte{[]byte("pair"), []byte("riap")}, NowMS)
	n.must(s.SetString([]byte("pair"), value, 0))
	n.must(s.SetString([]byte("riap"), value, 0))
	s.Unlock()
}

// SetItem stores a memcache item.
func (n *Node) SetItem(loop int, key string, size int) {
	h := n.Store.Handle(loop)
	k := h.Key(0, []byte(key))
	it, err := h.Reserve(&k, slab.Spec{ValueLen: size, Evictable: true, Flags: uint32(size)})
	if err != nil {
		n.must(err)
		return
	}
	it.WriteAt(bytes.Repeat([]byte{byte(size)}, size), 0)
	l := h.Lock(&k)
	l.Put(it, NowMS)
	l.Unlock()
}

func (n *Node) change(s *object.Space, r *rand.Rand, key []byte) {
	word, value := fmt.Appendf(nil, "word-%d", r.IntN(300)), bytes.Repeat([]byte{'v'}, r.IntN(60))
	var err error
	switch key[0] {
	case 'h':
		h, e := s.EditHash(key)
		if err = e; err == nil && r.IntN(3) > 0 {
			_, err = h.Put(word, value)
		} else if err == nil {
			h.Delete(word)
		}
	case 's':
		x, e := s.EditSet(key)
		if err = e; err == nil && r.IntN(3) > 0 {
			_, err = x.Add(word)
		} else if err == nil {
			x.Delete(word)
		}
	case 'z':
		z, e := s.EditSortedSet(key)
		if err = e; err == nil {
			_, err = z.Put(word, float64(r.IntN(50)))
		}
	case 'l':
		l, e := s.EditList(key)
		if err = e; err == nil && (l.Len() < 300 || r.IntN(2) == 0) {
			err = l.Insert(r.IntN(l.Len()+1), word)
		} else if err == nil {
			l.Delete(r.IntN(l.Len()), 1)
		}
	case 'x':
		x, e := s.EditStream(key)
		if err = e; err == nil {
			id, _ := x.LastID().Next()
			err = x.Add(id, object.AppendField(object.AppendField(nil, word), value))
			if x.Len() > 200 {
				x.Trim(100)
			}
		}
	case 't':
		_, err = s.SetRange(key, r.IntN(3000), value)
	}
	n.must(err)
}

// Text renders a key's type, expiry and content, or returns "" if the key does not exist.
func (n *Node) Text(key []byte) string {
	s := n.Spaces[0]
	s.Lock(key, NowMS)
	defer s.Unlock()
	info, ok := s.Info(key)
	if !ok {
		return ""
	}
	var lines []string
	each := func(i object.Iter, pairs bool) {
		for i.Next() {
			if lines = append(lines, string(i.Key())); pairs {
				lines[len(lines)-1] += "=" + string(i.Value())
			}
		}
	}
	switch info.Type {
	case object.TypeHash:
		h, _ := s.ReadHash(key)
		each(h.All(), true)
		slices.Sort(lines)
	case object.TypeSet:
		x, _ := s.ReadSet(key)
		each(x.All(), false)
		slices.Sort(lines)
	case object.TypeSortedSet:
		z, _ := s.ReadSortedSet(key)
		for i := z.All(); i.Next(); {
			lines = append(lines, fmt.Sprint(string(i.Key()), i.Score()))
		}
	case object.TypeList:
		l, _ := s.ReadList(key)
		each(l.Range(0, l.Len(), false), false)
	case object.TypeStream:
		x, _ := s.ReadStream(key)
		lines = append(lines, fmt.Sprint(x.LastID(), x.Added()))
		for e := x.Range(0, x.Len(), false); e.Next(); {
			line := fmt.Sprint(e.ID())
			fields := e.Fields()
			for f, ok := fields.Next(); ok; f, ok = fields.Next() {
				line += fmt.Sprintf(" %q", f)
			}
			lines = append(lines, line)
		}
	default:
		v, _, _ := s.String(key)
		lines = append(lines, string(v.Bytes()))
	}
	return fmt.Sprintf("%d %d %q", info.Type, info.ExpiresAtMS, lines)
}
