package executor

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A groupTable finds the groups of an aggregator by their keys. If all keys are columns, it hashes them so that equal
// values get the same hash, and sorts the groups once at the end. Other expressions can yield equal values of different
// kinds, and only a comparison can detect that they are equal. Groups with such keys are kept in a B-tree, with a hash
// index on the bytes of their keys.
type groupTable struct {
	compare func(a, b *group) int
	all     []*group // in order of creation

	hashers []collation.Hasher // one per key, set for string keys; nil if the tree is used instead
	byHash  map[uint64]*group
	hash    uint64 // of the last search

	tree     memory.TreeRef[*group]
	byRawKey map[string]*group // several encodings may map to one group
	rawKey   []byte
}

// Limits of byRawKey: the number of entries, and the length of a key.
const rawKeysMax, rawKeyBytesMax = 1 << 16, 256

func newGroupTable(keys []planner.SortKey, compare func(a, b *group) int) *groupTable {
	t := &groupTable{compare: compare, hashers: keyHashers(keys)}
	if t.hashers != nil {
		t.byHash = map[uint64]*group{}
	} else {
		t.tree, t.byRawKey = memory.NewTreeRef(func(a, b *group) bool { return compare(a, b) < 0 }), map[string]*group{}
	}
	return t
}

// keyHashers returns a Hasher for each key that is a string, or nil if some key cannot be hashed.
func keyHashers(keys []planner.SortKey) []collation.Hasher {
	hashers := make([]collation.Hasher, len(keys))
	for i := range keys {
		c, ok := keys[i].Expr.(*eval.Column)
		if !ok {
			return nil
		}
		switch t := c.Definition.Type; {
		case t == disk.TypeJSON:
			return nil
		case t.IsString() && c.Type().Column.IsString():
			if hashers[i] = collation.HasherOf(c.Type().Collation); hashers[i] == nil {
				return nil
			}
		case !t.IsInteger() && t != disk.TypeDecimal && t != disk.TypeDate && t != disk.TypeDateTime && t != disk.TypeTimestamp && t != disk.TypeEnum && !t.IsFractional():
			return nil
		}
	}
	return hashers
}

// find returns the group with the keys and the level of probe, or nil.
func (t *groupTable) find(probe *group) *group {
	if t.hashers == nil {
		return t.findInTree(probe)
	}
	t.hash = uint64(probe.level)
	for i := range probe.level {
		key, hash := &probe.keys[i], uint64(0)
		switch {
		case key.IsNull():
		case t.hashers[i] != nil:
			hash = t.hashers[i](key.Bytes())
		case key.Kind == values.DecimalKind:
			d := key.Decimal()
			hash = d.Hash()
		default:
			hash = key.Uint64()
		}
		t.hash = eval.CombineHash(t.hash, hash)
	}
	found := t.byHash[t.hash]
	for found != nil && t.compare(found, probe) != 0 {
		found = found.sameHash
	}
	return found
}

func (t *groupTable) findInTree(probe *group) *group {
	t.rawKey = append(t.rawKey[:0], byte(probe.level))
	for i := range probe.level {
		t.rawKey = probe.keys[i].AppendHashKey(t.rawKey)
	}
	found, ok := t.byRawKey[string(t.rawKey)]
	if !ok {
		if found, ok = memory.Deref(t.tree).Get(probe); ok {
			t.indexRawKey(found)
		}
	}
	return found
}

func (t *groupTable) indexRawKey(g *group) {
	if len(t.byRawKey) < rawKeysMax && len(t.rawKey) <= rawKeyBytesMax {
		t.byRawKey[string(t.rawKey)] = g
	}
}

// insert adds a group after the method `find` has failed to find it.
func (t *groupTable) insert(g *group) {
	if t.all = append(t.all, g); t.hashers != nil {
		g.sameHash, t.byHash[t.hash] = t.byHash[t.hash], g
		return
	}
	memory.Deref(t.tree).ReplaceOrInsert(g)
	t.indexRawKey(g)
}

// sort sorts t.all by key.
func (t *groupTable) sort() {
	if t.hashers != nil {
		slices.SortFunc(t.all, t.compare)
		return
	}
	t.all = t.all[:0]
	memory.Deref(t.tree).Ascend(func(g *group) bool {
		t.all = append(t.all, g)
		return true
	})
}

// A slab allocates slices from larger blocks. The block size grows as more slices are allocated.
type slab[T any] struct {
	free  []T
	given int
}

// slabElementsMax limits the size of an allocation, because one live slice keeps the whole allocation alive.
const slabElementsMax = 1024

func (s *slab[T]) take(n int) []T {
	if len(s.free) < n {
		s.free = make([]T, max(n, min(s.given, slabElementsMax)))
	}
	taken := s.free[:n:n]
	s.free, s.given = s.free[n:], s.given+n
	return taken
}

// appendPackedRows appends the used columns of the current rows of tables.
func appendPackedRows(dst []byte, ctx *eval.Context, tables []*planner.Table) []byte {
	for _, t := range tables {
		row := ctx.Rows[t.Number]
		if row == nil {
			dst = append(dst, 0)
			continue
		}
		dst = appendField(append(dst, 1+byte(row.Form)), row.ID)
		for i, used := range t.Used {
			if used {
				dst = appendField(dst, row.Values[i])
			}
		}
	}
	return dst
}

// unpackedRows holds the rows decoded from the output of appendPackedRows.
type unpackedRows struct {
	savedRows
	memory []disk.Row
}

func (u *unpackedRows) unpack(packed []byte, tables []*planner.Table) {
	if u.memory == nil {
		u.savedRows, u.memory = make(savedRows, len(tables)), make([]disk.Row, len(tables))
	}
	for n, t := range tables {
		form := packed[0]
		if packed, u.savedRows[n] = packed[1:], nil; form == 0 {
			continue
		}
		row := &u.memory[n]
		if u.savedRows[n], row.Form = row, disk.Form(form-1); row.Values == nil {
			row.Values = make([][]byte, len(t.Used))
		}
		row.ID, packed = cutField(packed)
		for i, used := range t.Used {
			if used {
				row.Values[i], packed = cutField(packed)
			}
		}
	}
}
