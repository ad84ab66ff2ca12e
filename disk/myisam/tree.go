package myisam

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
)

// A tree is a writable index. Its pages are cached unpacked, and the method `flush` writes them to the file. A key
// consists of values and a row pointer. A non-leaf page has one more child than keys.
type tree struct {
	store   *store
	number  int
	key     *Key
	compare []comparer
	nodes   map[int64]*node
	most    int // maximum number of cached nodes
	sample  atomic.Pointer[sample]
}

// nodesMax is how many nodes of a tree are cached: about 16 MiB of pages.
const nodesMax = 1 << 14

// A node is an unpacked page. Its keys are stored consecutively in the field `text`.
type node struct {
	offset   int64
	text     []byte
	ends     []int
	children []int64 // empty in a leaf
	last     bool    // the most recent insert was at the end
	bound    int     // upper bound of the packed size; 0: unknown
	changed  bool
}

func (n *node) key(i int) []byte {
	start := 0
	if i > 0 {
		start = n.ends[i-1]
	}
	return n.text[start:n.ends[i]:n.ends[i]]
}

// insert inserts a key before the i-th key. `right` is the child that follows the new key.
func (n *node) insert(i int, key []byte, right int64) {
	start := 0
	if i > 0 {
		start = n.ends[i-1]
	}
	n.last = i == len(n.ends)
	n.loosen(i, len(key))
	n.text = slices.Insert(n.text, start, key...)
	n.ends = slices.Insert(n.ends, i, start)
	for j := i; j < len(n.ends); j++ {
		n.ends[j] += len(key)
	}
	if right != 0 {
		n.children = slices.Insert(n.children, i+1, right)
	}
	n.changed = true
}

// loosen raises the node's size bound after a change of the given size before the i-th key. That key may now share a
// shorter prefix with its predecessor.
func (n *node) loosen(i, size int) {
	if n.bound == 0 {
		return
	}
	const heads = 2*3 + 5 // two keys' lengths, and a child
	n.bound += size + heads
	if i < len(n.ends) {
		n.bound += len(n.key(i))
	}
}

// remove removes the i-th key and the child that follows it.
func (n *node) remove(i int) {
	start, size := 0, len(n.key(i))
	n.loosen(i+1, 0)
	if i > 0 {
		start = n.ends[i-1]
	}
	n.text = slices.Delete(n.text, start, start+size)
	n.ends, n.last = slices.Delete(n.ends, i, i+1), false
	for j := i; j < len(n.ends); j++ {
		n.ends[j] -= size
	}
	if n.children != nil {
		n.children = slices.Delete(n.children, i+1, i+2)
	}
	n.changed = true
}

func newTree(s *store, number int) *tree {
	t := &tree{store: s, number: number, key: &s.header.Keys[number], nodes: map[int64]*node{}, most: nodesMax}
	for i := range t.key.Segments {
		t.compare = append(t.compare, t.key.Segments[i].comparer())
	}
	return t
}

func (t *tree) root() int64 { return t.store.header.State.Roots[t.number] }

func (t *tree) setRoot(offset int64) { t.store.header.State.Roots[t.number] = offset }

func (t *tree) fail(offset int64) error {
	return &PlaceError{t.store.path + ".MYI", offset, fmt.Errorf("key %d: %w", t.number+1, ErrDamaged)}
}

// node returns a page, reading it if it is not cached. It locks the cache, because concurrent readers fill it too.
func (t *tree) node(offset int64) (*node, error) {
	t.store.paging.Lock()
	defer t.store.paging.Unlock()
	if n := t.nodes[offset]; n != nil {
		return n, nil
	}
	r := keyReader{header: t.store.header, key: t.key, window: window{file: t.store.index, name: t.store.path + ".MYI", size: t.store.header.State.IndexBytes, chunk: t.key.BlockBytes}}
	var p keyPage
	if err := r.read(&p, offset); err != nil {
		return nil, err
	}
	n := &node{offset: offset}
	if p.first != 0 {
		n.children = append(n.children, p.first)
	}
	n.text = p.text
	for _, e := range p.entries {
		n.ends = append(n.ends, e.end+t.store.header.Base.PointerBytes)
		if p.first != 0 {
			n.children = append(n.children, e.child)
		}
	}
	t.nodes[offset] = n
	return n, nil
}

// order compares two keys by their values, then by their row pointers.
func (t *tree) order(a, b []byte) int {
	d, placeA, placeB := t.values(a, b)
	if d == 0 {
		d = bytes.Compare(placeA, placeB)
	}
	return d
}

// values compares the values of two keys, and returns the bytes that follow the values.
func (t *tree) values(a, b []byte) (d int, restA, restB []byte) {
	for i := range t.key.Segments {
		s := &t.key.Segments[i]
		x, afterA, _ := s.take(a)
		y, afterB, _ := s.take(b)
		a, b = afterA, afterB
		switch {
		case x == nil && y == nil:
			continue
		case x == nil:
			return -1, a, b
		case y == nil:
			return 1, a, b
		}
		if d = t.compare[i](x, y); d != 0 {
			return d, a, b
		}
	}
	return 0, a, b
}

// first returns the node and position of the first key for which the predicate `before` is false.
func (t *tree) first(before func(key []byte) bool) (found *node, at int, err error) {
	offset := t.root()
	for range keyLevelsMax {
		if offset < 0 {
			return found, at, nil
		}
		n, err := t.node(offset)
		if err != nil {
			return nil, 0, err
		}
		i := sort.Search(len(n.ends), func(i int) bool { return !before(n.key(i)) })
		if i < len(n.ends) {
			found, at = n, i
		}
		if n.children == nil {
			return found, at, nil
		}
		offset = n.children[i]
	}
	return nil, 0, t.fail(offset)
}

// last returns the last key for which the predicate `within` is true, or nil.
func (t *tree) last(within func(key []byte) bool) (found []byte, err error) {
	offset := t.root()
	for range keyLevelsMax {
		if offset < 0 {
			return found, nil
		}
		n, err := t.node(offset)
		if err != nil {
			return nil, err
		}
		i := sort.Search(len(n.ends), func(i int) bool { return !within(n.key(i)) })
		if i > 0 {
			found = n.key(i - 1)
		}
		if n.children == nil {
			return found, nil
		}
		offset = n.children[i]
	}
	return nil, t.fail(offset)
}

// fits reports whether a node fits into its page. It computes the exact size only if the bound is too high.
func (t *tree) fits(n *node) bool {
	if n.bound == 0 || n.bound > t.key.BlockBytes {
		n.bound = t.room(n)
	}
	return n.bound <= t.key.BlockBytes
}

// room returns the packed size of a node.
func (t *tree) room(n *node) int {
	size := 2 + len(n.children)*t.store.header.Base.KeyPointerBytes
	if t.key.Flags&(keyBinaryPack|keyPrefixed) == 0 {
		return size + len(n.text)
	}
	var last []byte
	for i := range n.ends {
		key := n.key(i)
		size += t.packedSize(last, key)
		last = key
	}
	return size
}

// insert adds a key.
func (t *tree) insert(key []byte) error {
	if t.root() < 0 {
		n, err := t.add()
		if err != nil {
			return err
		}
		n.insert(0, key, 0)
		t.setRoot(n.offset)
		return nil
	}
	if err := t.insertBelow(t.root(), key, 0); err != nil {
		return err
	}
	return t.fixRoot()
}

func (t *tree) insertBelow(offset int64, key []byte, level int) error {
	n, err := t.node(offset)
	if err != nil {
		return err
	}
	i := sort.Search(len(n.ends), func(i int) bool { return t.order(n.key(i), key) > 0 })
	switch {
	case level == keyLevelsMax:
		return t.fail(offset)
	case n.children == nil:
		n.insert(i, key, 0)
		return nil
	}
	if err = t.insertBelow(n.children[i], key, level+1); err != nil {
		return err
	}
	c, err := t.node(n.children[i])
	if err == nil && !t.fits(c) {
		err = t.divide(n, i, c)
	}
	return err
}

// fixRoot adds a level to the tree, or removes one, as needed.
func (t *tree) fixRoot() error {
	n, err := t.node(t.root())
	if err != nil {
		return err
	}
	switch {
	case len(n.ends) == 0 && n.children == nil:
		t.setRoot(-1)
		return t.drop(n)
	case len(n.ends) == 0:
		t.setRoot(n.children[0])
		return t.drop(n)
	case t.fits(n):
		return nil
	}
	top, err := t.add()
	if err != nil {
		return err
	}
	top.children = []int64{n.offset}
	t.setRoot(top.offset)
	return t.fix(top, 0)
}

// fix rebalances the i-th child of a node. A child that overflows its page is split, and a nearly empty child is merged
// with a sibling.
func (t *tree) fix(n *node, i int) error {
	c, err := t.node(n.children[i])
	if err != nil {
		return err
	}
	size := t.room(c)
	if size > t.key.BlockBytes {
		return t.divide(n, i, c)
	}
	if size >= t.key.BlockBytes/3 || len(n.ends) == 0 {
		return nil
	}
	left := max(i-1, 0)
	a, err := t.node(n.children[left])
	if err != nil {
		return err
	}
	b, err := t.node(n.children[left+1])
	if err != nil {
		return err
	}
	a.insert(len(a.ends), n.key(left), 0)
	a.text = append(a.text, b.text...)
	base := a.ends[len(a.ends)-1]
	for _, end := range b.ends {
		a.ends = append(a.ends, base+end)
	}
	a.children, a.last, a.bound = append(a.children, b.children...), false, 0
	n.remove(left)
	if err = t.drop(b); err != nil {
		return err
	}
	if t.room(a) > t.key.BlockBytes {
		return t.divide(n, left, a)
	}
	return nil
}

// divide moves the second half of the i-th child into a new page. After an insert at the end the old page stays nearly
// full, because ascending inserts are likely to continue.
func (t *tree) divide(n *node, i int, c *node) error {
	b, err := t.add()
	if err != nil {
		return err
	}
	count := len(c.ends)
	if count < 3 {
		return t.fail(c.offset)
	}
	middle := sort.SearchInts(c.ends, len(c.text)/2)
	if c.last && i == len(n.children)-1 {
		middle = count - 2
	}
	middle = min(max(middle, 1), count-2)
	start := c.ends[middle]
	key := slices.Clone(c.key(middle))
	b.text = append(b.text, c.text[start:]...)
	for _, end := range c.ends[middle+1:] {
		b.ends = append(b.ends, end-start)
	}
	if c.children != nil {
		b.children = slices.Clone(c.children[middle+1:])
		c.children = c.children[:middle+1]
	}
	c.text, c.ends, c.changed, c.bound = c.text[:c.ends[middle-1]], c.ends[:middle], true, 0
	n.insert(i, key, b.offset)
	return nil
}

// remove removes a key.
func (t *tree) remove(key []byte) error {
	if t.root() < 0 {
		return t.fail(0)
	}
	if err := t.removeBelow(t.root(), key, 0); err != nil {
		return err
	}
	return t.fixRoot()
}

func (t *tree) removeBelow(offset int64, key []byte, level int) error {
	n, err := t.node(offset)
	if err != nil {
		return err
	}
	i := sort.Search(len(n.ends), func(i int) bool { return t.order(n.key(i), key) >= 0 })
	found := i < len(n.ends) && t.order(n.key(i), key) == 0
	switch {
	case level == keyLevelsMax || n.children == nil && !found:
		return t.fail(offset)
	case n.children == nil:
		n.remove(i)
		return nil
	case !found:
		if err = t.removeBelow(n.children[i], key, level+1); err != nil {
			return err
		}
		return t.fix(n, i)
	}
	last, err := t.removeLast(n.children[i], level+1)
	if err != nil {
		return err
	}
	right := n.children[i+1]
	n.remove(i)
	n.insert(i, last, right)
	return t.fix(n, i)
}

// removeLast removes and returns the last key of a subtree.
func (t *tree) removeLast(offset int64, level int) ([]byte, error) {
	n, err := t.node(offset)
	if err != nil {
		return nil, err
	}
	i := len(n.ends) - 1
	if level == keyLevelsMax || i < 0 {
		return nil, t.fail(offset)
	}
	if n.children == nil {
		last := slices.Clone(n.key(i))
		n.remove(i)
		return last, nil
	}
	last, err := t.removeLast(n.children[i+1], level+1)
	if err != nil {
		return nil, err
	}
	return last, t.fix(n, i+1)
}

// add allocates a page from the free list or at the end of the file.
func (t *tree) add() (*node, error) {
	s := &t.store.header.State
	free := &s.FreePages[t.key.BlockBytes/keyBlockUnit-1]
	offset := *free
	if offset < 0 {
		offset = s.IndexBytes
		if !t.store.header.canAddressPage(offset) {
			return nil, disk.ErrFull
		}
		s.IndexBytes += int64(t.key.BlockBytes)
	} else {
		next, err := t.store.nextFreePage(offset)
		if err != nil {
			return nil, err
		}
		*free = next
		delete(t.store.unwritten, offset)
	}
	n := &node{offset: offset, changed: true}
	t.store.paging.Lock()
	defer t.store.paging.Unlock()
	t.nodes[offset] = n
	return n, nil
}

// drop frees a page.
func (t *tree) drop(n *node) error {
	free := &t.store.header.State.FreePages[t.key.BlockBytes/keyBlockUnit-1]
	page := freePage{t.key.BlockBytes, *free}
	*free = n.offset
	t.store.paging.Lock()
	defer t.store.paging.Unlock()
	delete(t.nodes, n.offset)
	return t.store.releasePage(n.offset, page)
}

// flush writes the pages that were changed. It writes nothing after a failed change, because a node may then exceed its
// page, and recovery rebuilds the keys anyway.
func (t *tree) flush() error {
	if t.store.failed != nil {
		return nil
	}
	t.store.paging.Lock()
	defer t.store.paging.Unlock()
	for _, n := range t.nodes {
		if !n.changed {
			continue
		}
		page := t.appendPage(make([]byte, 0, t.key.BlockBytes), n)
		if len(page) > t.key.BlockBytes {
			panic(fmt.Sprintf("BUG: a page of key %d of %s has %d bytes", t.number, t.store.path, len(page)))
		}
		if _, err := t.store.index.WriteAt(page[:t.key.BlockBytes], n.offset); err != nil {
			return err
		}
		n.changed = false
	}
	if len(t.nodes) > t.most {
		clear(t.nodes)
	}
	return nil
}

// trim calls flush if too many pages are cached, as after many reads or during a long statement. No page may be in the
// middle of a change.
func (t *tree) trim() error {
	t.store.paging.Lock()
	many := len(t.nodes) > t.most
	t.store.paging.Unlock()
	if !many {
		return nil
	}
	return t.flush()
}

// appendPage appends the packed page of a node.
func (t *tree) appendPage(dst []byte, n *node) []byte {
	pointer := t.store.header.Base.KeyPointerBytes
	b := builder(dst)
	b.u(2, 0)
	if n.children != nil {
		b.u(pointer, uint64(n.children[0]/keyBlockUnit))
	}
	var last []byte
	for i := range n.ends {
		key := n.key(i)
		b = t.appendPacked(b, last, key)
		if n.children != nil {
			b.u(pointer, uint64(n.children[i+1]/keyBlockUnit))
		}
		last = key
	}
	length := len(b)
	if n.children != nil {
		length |= keyNode
	}
	binary.BigEndian.PutUint16(b, uint16(length))
	return b
}

// packedSize returns the number of bytes that appendPacked appends for a key.
func (t *tree) packedSize(last, key []byte) int {
	var room [keyBytesMax]byte
	return len(t.appendPacked(room[:0], last, key))
}

const keyBytesMax = 1000 + 16*6 + 16 // MI_MAX_KEY_BUFF

// appendPacked appends a key, packed relative to the previous key `last`, which is nil for the first key of a page.
// The code that unpacks keys is in keys.go.
func (t *tree) appendPacked(dst, last, key []byte) []byte {
	switch {
	case t.key.Flags&keyBinaryPack != 0:
		pointer := t.store.header.Base.PointerBytes
		shared := common(last, key[:len(key)-pointer])
		if last != nil {
			shared = min(shared, len(last)-pointer)
		}
		return append(appendKeyLength(dst, shared), key[shared:]...)
	case t.key.Segments[0].Flags&segmentPrefixed != 0 && t.key.Flags&keyPrefixed != 0:
		return t.appendPrefixed(dst, last, key)
	}
	return append(dst, key...)
}

func common(a, b []byte) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// appendPrefixed appends a key whose first segment shares a prefix with that of the previous key.
func (t *tree) appendPrefixed(dst, last, key []byte) []byte {
	s := &t.key.Segments[0]
	value, rest, _ := s.take(key)
	var before []byte
	if last != nil {
		before, _, _ = s.take(last)
	}
	head := func(n int, mark int) {
		if s.Length >= 127 {
			dst = append(dst, byte(n>>8|mark), byte(n))
		} else {
			dst = append(dst, byte(n|mark))
		}
	}
	const packed = 0x80
	shared := common(before, value)
	nullable := 0
	if s.Flags&segmentNullable != 0 {
		nullable = 1
	}
	switch {
	case value == nil:
		head(0, 0)
	case last != nil && before != nil && shared == len(value) && shared == len(before):
		head(0, packed)
	case shared > 2:
		head(shared, packed)
		dst = append(appendKeyLength(dst, len(value)-shared), value[shared:]...)
	default:
		head(len(value)+nullable, 0)
		dst = append(dst, value...)
	}
	return append(dst, rest...)
}
