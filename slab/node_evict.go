package slab

import (
	"encoding/binary"
	"math/bits"
)

// evictNode evicts, moves or keeps the node at c. The decision for the whole container is made at its first root. Other
// nodes move to main runs.
func (s *Store) evictNode(v *victim, word uint64, c ref) evictResult {
	sh := &s.shards[wordSlot(word)&s.shardMask]
	if !v.lock(sh) {
		return kept
	}
	defer sh.mu.Unlock()
	n := s.node(c)
	if n.word() != word {
		return kept
	}
	slot, it := sh.ownerOf(word, n.id())
	if slot == nil || v.keeps(sh, it) {
		return kept // a node without an owner belongs to a dead tree, which will be freed
	}
	first := ref(binary.LittleEndian.Uint64(rootOf(it.wide(), 0))) == c
	if first || v.all || sh.reclaimableKind(it, v.nowMS) != 0 {
		switch sh.decideEviction(v, slot, it, hash(s.seed, it.DB(), it.Key())) {
		case gone: // this node was freed with the item, or soon will be
			s.freeChunk(it.ref())
			return kept
		case kept:
			return kept
		}
	}
	if v.aging || v.leavesInPlace(it) {
		return kept
	}
	return s.moveNode(v, it, n)
}

// ownerOf returns the index slot and the item of the object that owns a node with this word and id.
func (sh *shard) ownerOf(word uint64, id uint32) (*uint64, Item) {
	if id == 0 {
		return nil, Item{}
	}
	h, x := word<<16, &sh.index
	t, at := x.tableOf(h)
	for range t.n {
		b := x.bucket(t, at)
		w := *meta(b)
		for m := matchTag(w, tagOf(h)); m != 0; m &= m - 1 {
			p := slot(b, bits.TrailingZeros64(m)>>3)
			if *p == 0 || *p>>homeShift != h>>homeShift {
				continue
			}
			it := sh.store.item(refOf(p))
			if v := it.wide(); v != nil && binary.LittleEndian.Uint32(v[ObjectID:]) == id {
				return p, it
			}
		}
		if w < overOne {
			break
		}
		at = t.next(at)
	}
	return nil, Item{}
}

// moveNode moves a node to a main run. The shard is locked.
func (s *Store) moveNode(v *victim, it Item, n node) evictResult {
	r := s.take(v.class, &s.domains[domainMain], true)
	if r == 0 {
		return kept
	}
	s.moveNodeTo(it, n, r)
	return moved
}

// moveNodeTo moves the container node n to the free chunk r. The item that owns n is passed in, and its shard is
// locked.
func (s *Store) moveNodeTo(it Item, n node, r ref) {
	to, word, from := s.node(r), n.word(), n.ref()
	copy(to.bytes(markSize, n.size()-markSize), n.bytes(markSize, n.size()-markSize))
	n.setStamp(0)
	to.setStamp(word)
	s.rename(it, to, from)
	for i := range int(*to.refs()) {
		if c := to.child(i); c != 0 {
			s.node(c).setParent(r)
		}
	}
}

// rename updates the reference to a node that has moved. The last argument is the node's old address.
func (s *Store) rename(it Item, n node, from ref) {
	if p := n.parent(); p != 0 {
		parent := s.node(p)
		for i := range int(*parent.refs()) {
			if b := parent.reference(i); ref(binary.LittleEndian.Uint64(b)) == from {
				binary.LittleEndian.PutUint64(b, uint64(n.ref()))
				return
			}
		}
		panic("BUG: slab: a node is missing from its parent")
	}
	for i, v := 0, it.wide(); i < rootCount; i++ {
		if b := rootOf(v, i); ref(binary.LittleEndian.Uint64(b)) == from {
			binary.LittleEndian.PutUint64(b, uint64(n.ref()))
			return
		}
	}
	panic("BUG: slab: a root node is missing from its item")
}
