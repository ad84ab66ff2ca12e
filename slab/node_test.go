package slab

import (
	"encoding/binary"
	"testing"
)

// A container can drop a large tree and live on. Compaction would look for that tree's root in the container's item.
func TestDeadTreeHasNoOwner(t *testing.T) {
	const id, children = 7, 2 * freeAtOnce
	s := newStore(t, Config{LimitBytes: 16 << 20, Loops: 1})
	h := s.Handle(0)
	k := h.Key(0, []byte("container"))
	it, err := h.Reserve(&k, Spec{ValueLen: ObjectHead, Object: true})
	if err != nil {
		t.Fatal(err)
	}
	clear(it.Value())
	it.Value()[1] = ObjectWide
	binary.LittleEndian.PutUint32(it.Value()[ObjectID:], id)
	l := h.Lock(&k)
	defer l.Unlock()
	l.PutObject(it, testStartMS, nil)
	root := l.NewNode(id, 1, ChildrenAt+children*ChildSize, false)
	for i := range children {
		h.SetReference(root, i, l.NewNode(id, 0, 8, false))
	}
	h.SetReferences(root, children)
	isOwned := func() bool {
		slot, _ := l.sh.ownerOf(nodeWord(&k), s.node(ref(root)).id())
		return slot != nil
	}
	if !isOwned() {
		t.Fatal("the live tree has no owner")
	}
	if h.FreeTree(root); isOwned() {
		t.Error("the dead tree has an owner")
	}
}
