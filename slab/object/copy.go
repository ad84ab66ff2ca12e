package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// Rename renames source to target, replacing any existing value. It returns false if source does not exist.
func (s *Space) Rename(source, target []byte) (ok bool, err error) {
	if string(source) == string(target) {
		return s.Exists(source), nil
	}
	return s.move(source, s.db, target)
}

// MoveTo moves a key to another database. It returns false if the key does not exist, or already exists there.
func (s *Space) MoveTo(name []byte, db uint16) (ok bool, err error) {
	there := s.stored(db)
	if there == s.db || s.existsIn(there, name) {
		return false, nil
	}
	return s.move(name, there, name)
}

func (s *Space) existsIn(db uint16, name []byte) bool {
	l, it := s.look(s.closedIn(db, name))
	defer l.Settle()
	return !it.IsNil()
}

// closedIn is like Space.closed, but looks the name up in the internal database db.
func (s *Space) closedIn(db uint16, name []byte) *slab.Key {
	here := s.db
	s.db = db
	k := s.closed(name)
	s.db = here
	return k
}

// move gives a key another name, or another database.
func (s *Space) move(source []byte, db uint16, target []byte) (ok bool, err error) {
	from, it := s.look(s.closed(source))
	defer from.Settle()
	if it.IsNil() {
		return false, nil
	}
	if it.OnTier() {
		return true, ErrElsewhere
	}
	from.WillChange()
	k := *s.closedIn(db, target)
	to, _ := s.look(&k)
	defer to.Settle()
	if it, err = s.replaceBy(&from, &to, &k, it); err != nil {
		return true, err
	}
	s.note(&k, typeOf(it), Written|Made)
	s.Remove(source)
	return true, nil
}

// replaceBy stores a copy of an item under key k, and transfers the item's nodes to the copy. If it fails, the original
// item keeps its nodes.
func (s *Space) replaceBy(from, to *slab.Locked, k *slab.Key, it slab.Item) (slab.Item, error) {
	spec := s.spec(it, 0)
	spec.ValueLen, spec.Evictable, spec.Object = s.usedBytes(it), it.Evictable(), it.IsObject()
	moved, err := s.reserve(k, spec)
	if err != nil {
		return it, s.refused(err)
	}
	if !it.IsObject() {
		moved.CopyValue(0, it)
		if to.Put(moved, s.nowMS) == 0 {
			return it, ErrMemory
		}
		return moved, nil
	}
	var roots [2]slab.Node
	v := it.Value()
	copy(moved.Value(), v)
	if v[1]&flagWide != 0 {
		for i := range roots {
			at := v[slab.ObjectRoots+8*i:]
			roots[i] = slab.Node(binary.LittleEndian.Uint64(at))
			binary.LittleEndian.PutUint64(at, 0)
			to.Rehome(roots[i])
		}
	}
	if !to.PutObject(moved, s.nowMS, s.packAll(moved)) { // the index is full
		for i, n := range roots {
			if n != 0 {
				binary.LittleEndian.PutUint64(v[slab.ObjectRoots+8*i:], uint64(n))
				from.Rehome(n)
			}
		}
		return it, ErrMemory
	}
	return moved, nil
}

// usedBytes returns how much of an item's value a copy needs. A container's value extends to the end of its chunk, so a
// copy of all of it would grow with each longer key.
func (s *Space) usedBytes(it slab.Item) int {
	if !it.IsObject() {
		return it.ValueLen()
	}
	return s.probeOf(it).usedBytes()
}

// Copy copies the value and expiry of source to target, replacing any existing value. It returns false if source does
// not exist.
func (s *Space) Copy(source, target []byte) (ok bool, err error) {
	return s.copy(source, s.db, target)
}

// CopyTo is like Copy, but copies into another database.
func (s *Space) CopyTo(source []byte, db uint16, target []byte) (ok bool, err error) {
	return s.copy(source, s.stored(db), target)
}

func (s *Space) copy(source []byte, db uint16, target []byte) (ok bool, err error) {
	l, it := s.look(s.closed(source))
	defer l.Settle()
	if it.IsNil() {
		return false, nil
	}
	if it.OnTier() {
		return true, ErrElsewhere
	}
	k := *s.closedIn(db, target)
	to, _ := s.look(&k)
	if it.IsObject() && it.Value()[1]&flagWide != 0 {
		err = s.copyTree(&k, it)
	} else {
		s.scratch = it.AppendValue(s.scratch[:0])[:s.usedBytes(it)]
		spec := s.spec(it, 0)
		spec.ValueLen, spec.Object = len(s.scratch), it.IsObject()
		err = s.put(&to, &k, spec, s.scratch)
	}
	to.Settle()
	if err == nil {
		s.note(&k, typeOf(it), Written|Made)
	}
	return true, err
}

// copyTree stores a copy of a container with nodes under key k.
func (s *Space) copyTree(k *slab.Key, it slab.Item) error {
	source, c := &container{s: s}, &container{s: s, l: s.h.Under(k), k: *k}
	defer c.l.Settle()
	source.open(typeOf(it), it)
	c.open(source.kind, slab.Item{})
	c.flags, c.stream = source.flags, source.stream
	c.expiresAtMS = it.ExpiresAtMS()
	c.evictable = it.Evictable()
	c.newID()
	if err := c.resize(source.usedBytes()); err != nil {
		return err
	}
	copy(c.v, source.v[:source.usedBytes()]) // includes a stream's leaf
	c.main.inTree = source.main.inTree
	err := error(nil)
	if c.main.inTree {
		err = c.main.fill(&source.main)
	}
	if err == nil {
		err = c.side.fill(&source.side)
	}
	if err != nil {
		c.discard()
		return err
	}
	c.sync()
	c.weighNew()
	if !c.l.PutObject(c.it, s.nowMS, s.packAll(c.it)) {
		c.main.clear()
		c.side.clear()
		err = ErrMemory
	}
	return err
}

// fill copies all entries of source into an empty tree.
func (q *sequence) fill(source *sequence) error {
	for e := source.iterate(0, source.len(), false); e.Next(); {
		r := record{fixed: source.fixedOf(e.p.node, source.raw(e.p)), key: e.Key()}
		if q.strings == 2 {
			r.value = e.Value()
		}
		p := q.place(q.len())
		if q.order == byHash {
			p, _ = q.find(r.key)
		}
		if err := q.insert(p, &r); err != nil {
			return err
		}
	}
	return nil
}
