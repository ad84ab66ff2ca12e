package lua

import (
	"math"
	"math/bits"
)

// Table is a Lua table: an array for the keys 1 to n, and a chained scatter table for the others.
//
// The manual lets the length operator return any border of a table with holes, but real programs depend on the border
// that Lua 5.1 finds. That border follows from the size of the array, so both parts grow and shrink by Lua 5.1's
// rules.
type Table struct {
	array    []Value
	nodes    []node // the length is 0 or a power of two
	meta     *Table
	lastFree int32 // all nodes from here on have been used
	handle   uint32
	readOnly bool
}

// node is an entry of the hash part. A deleted entry keeps its key, so that a traversal can go on from it.
type node struct {
	key, value Value
	next       int32 // 1 + the index of the next node of the chain; 0 at its end
}

// maxArrayBits bounds the array part. Larger integer keys go to the hash part.
const maxArrayBits = 26

const errReadOnly = "Attempt to modify a readonly table"

// NewTable returns an empty table. Its array part has room for `items` values, and its hash part for `fields` entries.
func (s *State) NewTable(items, fields int) *Table {
	nodes := nodeCount(fields)
	s.charge(tableBytes + s.valuePool.capacity(items)*valueBytes + nodes*nodeBytes)
	t, h := s.tables.alloc()
	t.handle, t.readOnly, t.lastFree = h, false, int32(nodes)
	if items > 0 {
		t.array = s.valuePool.get(items)
		clear(t.array)
	}
	if nodes > 0 {
		t.nodes = s.nodePool.get(nodes)
		clear(t.nodes)
	}
	return t
}

func nodeCount(fields int) int {
	if fields == 0 {
		return 0
	}
	return 1 << bits.Len(uint(fields-1))
}

func (s *State) releaseTable(t *Table) {
	s.usedBytes -= tableBytes + s.valuePool.put(t.array) + s.nodePool.put(t.nodes)
	t.array, t.nodes, t.meta = nil, nil, nil
}

// Table returns the table that v refers to, or nil if v is of another type.
func (s *State) Table(v Value) *Table {
	if !v.IsTable() {
		return nil
	}
	return s.tables.objects[v.handle()]
}

// Value returns the table as a Value.
func (t *Table) Value() Value { return tagged(tagTable, t.handle) }

// Items returns the array part, in which the caller may store the values of the keys 1, 2, and so on.
func (t *Table) Items() []Value { return t.array }

// HasFields reports whether the table may have keys outside its array part.
func (t *Table) HasFields() bool { return len(t.nodes) > 0 }

// Metatable returns the table's metatable, or nil.
func (t *Table) Metatable() *Table { return t.meta }

// SetMetatable replaces the table's metatable.
func (t *Table) SetMetatable(meta *Table) { t.meta = meta }

// SetReadOnly decides whether changing the table or replacing its metatable raises an error.
func (t *Table) SetReadOnly(readOnly bool) { t.readOnly = readOnly }

// findFrom returns the index of the node that holds `key`, or -1 if there is none. It searches the chain that begins at
// index i.
func (t *Table) findFrom(i int, key Value) int {
	for nodes := t.nodes; uint(i) < uint(len(nodes)); i = int(nodes[i].next) - 1 {
		if nodes[i].key == key {
			return i
		}
	}
	return -1
}

// field returns the value of a string key whose hashKey is known.
func (t *Table) field(key Value, hash uint32) Value {
	nodes := t.nodes
	for i := int(hash) & (len(nodes) - 1); uint(i) < uint(len(nodes)); i = int(nodes[i].next) - 1 {
		if nodes[i].key == key {
			return nodes[i].value
		}
	}
	return Nil
}

// numberPosition returns the node at which the chain of a number begins.
func (t *Table) numberPosition(key Value) int {
	return int((uint32(^key) + uint32(^key>>32)) % (uint32(len(t.nodes)-1) | 1))
}

// mainPosition returns the node at which the chain of a key begins.
func (s *State) mainPosition(t *Table, key Value) int {
	switch {
	case key.IsString():
		return int(s.keyHash(key)) & (len(t.nodes) - 1)
	case key.IsNumber():
		return t.numberPosition(key)
	case key <= True:
		return int(key-False) & (len(t.nodes) - 1)
	}
	return int(key.handle()) & (len(t.nodes) - 1)
}

// arrayIndex returns key-1 if key is a positive integer, and otherwise an index that no array has.
func arrayIndex(key Value) uint {
	f := key.Float()
	if n := int(f); float64(n) == f {
		return uint(n - 1)
	}
	return math.MaxUint
}

// normalKey replaces -0 by 0, so that equal keys have equal bits.
func normalKey(key Value) Value {
	if key.Float() == 0 {
		return number(0)
	}
	return key
}

// slot returns where the value of key is stored, or nil.
func (s *State) slot(t *Table, key Value) *Value {
	if i := arrayIndex(key); i < uint(len(t.array)) {
		return &t.array[i]
	}
	if len(t.nodes) == 0 || key == Nil {
		return nil
	}
	key = normalKey(key)
	if i := t.findFrom(s.mainPosition(t, key), key); i >= 0 {
		return &t.nodes[i].value
	}
	return nil
}

// Get returns t[key] without metamethods.
func (s *State) Get(t *Table, key Value) Value {
	if p := s.slot(t, key); p != nil {
		return *p
	}
	return Nil
}

// GetInt returns t[n] without metamethods.
func (t *Table) GetInt(n int) Value {
	if uint(n-1) < uint(len(t.array)) {
		return t.array[n-1]
	}
	return t.getHashedInt(n)
}

func (t *Table) getHashedInt(n int) Value {
	if len(t.nodes) > 0 {
		if i := t.findFrom(t.numberPosition(Int(n)), Int(n)); i >= 0 {
			return t.nodes[i].value
		}
	}
	return Nil
}

// Set does t[key] = value without metamethods.
func (s *State) Set(t *Table, key, value Value) {
	if t.readOnly {
		s.runtimeError(errReadOnly)
	}
	if p := s.slot(t, key); p != nil {
		*p = value
		return
	}
	switch {
	case key == Nil:
		s.runtimeError("table index is nil")
	case !rawEqual(key, key):
		s.runtimeError("table index is NaN")
	}
	s.insert(t, normalKey(key), value)
}

// SetInt does t[n] = value without metamethods.
func (s *State) SetInt(t *Table, n int, value Value) {
	if uint(n-1) < uint(len(t.array)) && !t.readOnly {
		t.array[n-1] = value
		return
	}
	s.Set(t, Int(n), value)
}

// SetField does t[name] = value without metamethods.
func (s *State) SetField(t *Table, name string, value Value) { s.Set(t, s.NewString(name), value) }

// insert adds a key that the table does not have.
func (s *State) insert(t *Table, key, value Value) {
	if i := arrayIndex(key); i < uint(len(t.array)) {
		t.array[i] = value
	} else if n := s.claimNode(t, key); n != nil {
		n.key, n.value = key, value
	} else {
		s.rehash(t, key)
		s.insert(t, key, value)
	}
}

// claimNode links a node into the chain of `key`, and returns the node, or nil if the hash part is full. A node that
// occupies the start of that chain but belongs to another chain is moved away (Brent's variation).
func (s *State) claimNode(t *Table, key Value) *node {
	if len(t.nodes) == 0 {
		return nil
	}
	position := s.mainPosition(t, key)
	head := &t.nodes[position]
	if head.value == Nil {
		return head
	}
	for t.lastFree > 0 && t.nodes[t.lastFree-1].key != Nil {
		t.lastFree--
	}
	if t.lastFree == 0 {
		return nil
	}
	link := t.lastFree
	t.lastFree--
	spare := &t.nodes[t.lastFree]
	other := s.mainPosition(t, head.key)
	if other == position {
		spare.next, head.next = head.next, link
		return spare
	}
	for int(t.nodes[other].next)-1 != position {
		other = int(t.nodes[other].next) - 1
	}
	t.nodes[other].next = link
	*spare, head.next = *head, 0
	return head
}

// rehash resizes a full table to fit its entries and one new key. The array's length becomes the largest power of two
// for which more than half of the slots would be used.
func (s *State) rehash(t *Table, newKey Value) {
	var counts [maxArrayBits + 1]int // counts[b] is the number of keys above 2^(b-1), up to 2^b
	entries, integers := 1, 0
	for b, start := 0, 0; start < len(t.array); b, start = b+1, 1<<b {
		n := 0
		for _, v := range t.array[start:min(1<<b, len(t.array))] {
			if v != Nil {
				n++
			}
		}
		counts[min(b, maxArrayBits)] += n
		entries, integers = entries+n, integers+n
	}
	count := func(key Value) {
		if i := arrayIndex(key); i < 1<<maxArrayBits {
			counts[bits.Len(i)]++
			integers++
		}
	}
	count(newKey)
	for i := range t.nodes {
		if t.nodes[i].value != Nil {
			count(t.nodes[i].key)
			entries++
		}
	}
	items, inArray := 0, 0
	for b, below := 0, 0; b <= maxArrayBits && 1<<b/2 < integers; b++ {
		if below += counts[b]; counts[b] > 0 && below > 1<<b/2 {
			items, inArray = 1<<b, below
		}
	}
	s.spend(entries / 16)
	s.resize(t, items, entries-inArray)
}

// resize gives a table an array of the given length, and a hash part with room for the given number of fields.
func (s *State) resize(t *Table, items, fields int) {
	oldArray, oldNodes, nodes := t.array, t.nodes, nodeCount(fields)
	if items == len(oldArray) {
		s.charge(nodes * nodeBytes)
		oldArray = nil
	} else {
		s.charge(s.valuePool.capacity(items)*valueBytes + nodes*nodeBytes)
		t.array = s.valuePool.get(items)
		clear(t.array[copy(t.array, oldArray):])
	}
	t.nodes, t.lastFree = s.nodePool.get(nodes), int32(nodes)
	clear(t.nodes)
	for i := items; i < len(oldArray); i++ {
		if oldArray[i] != Nil {
			s.insert(t, Int(i+1), oldArray[i])
		}
	}
	for i := len(oldNodes) - 1; i >= 0; i-- {
		if n := &oldNodes[i]; n.value != Nil {
			s.insert(t, n.key, n.value)
		}
	}
	s.usedBytes -= s.valuePool.put(oldArray) + s.nodePool.put(oldNodes)
}

// Len returns a border: an index n for which t[n] is not nil (or n is 0) and t[n+1] is nil.
func (t *Table) Len() int {
	low, high := 0, len(t.array)
	if high > 0 && t.array[high-1] == Nil {
		for high-low > 1 {
			if middle := int(uint(low+high) / 2); t.array[middle-1] == Nil {
				high = middle
			} else {
				low = middle
			}
		}
		return low
	}
	if len(t.nodes) == 0 {
		return high
	}
	return t.hashedLen()
}

// hashedLen finds a border beyond the array.
func (t *Table) hashedLen() int {
	low, high := len(t.array), len(t.array)+1
	for t.GetInt(high) != Nil {
		if low, high = high, 2*high; high > math.MaxInt32 { // the keys are probably just the powers of two, so search linearly from the start
			for low = 0; t.GetInt(low+1) != Nil; {
				low++
			}
			return low
		}
	}
	for high-low > 1 {
		if middle := (low + high) / 2; t.GetInt(middle) == Nil {
			high = middle
		} else {
			low = middle
		}
	}
	return low
}

// Next returns the first entry at or after a position, and the position after that entry. A traversal begins at
// position 0, and has ended when key is nil.
func (t *Table) Next(position int) (key, value Value, next int) {
	for ; position < len(t.array); position++ {
		if v := t.array[position]; v != Nil {
			return Int(position + 1), v, position + 1
		}
	}
	for i := position - len(t.array); i < len(t.nodes); i++ {
		if n := &t.nodes[i]; n.value != Nil {
			return n.key, n.value, len(t.array) + i + 1
		}
	}
	return Nil, Nil, 0
}

// All traverses the table in the order of Next.
func (t *Table) All(yield func(key, value Value) bool) {
	for key, value, next := t.Next(0); key != Nil && yield(key, value); {
		key, value, next = t.Next(next)
	}
}

// keyBefore returns the key of the slot before a position, or nil if there is no such slot.
func (t *Table) keyBefore(position int) Value {
	if uint(position-1) < uint(len(t.array)) {
		return Int(position)
	}
	if i := position - 1 - len(t.array); uint(i) < uint(len(t.nodes)) {
		return t.nodes[i].key
	}
	return Nil
}

// positionAfter returns the position at which a traversal continues after key.
func (s *State) positionAfter(t *Table, key Value) int {
	if key == Nil {
		return 0
	}
	if i := arrayIndex(key); i < uint(len(t.array)) {
		return int(i) + 1
	}
	key = normalKey(key)
	i := t.findFrom(s.mainPosition(t, key), key)
	if i < 0 {
		s.Raise(s.NewString("invalid key to 'next'"))
	}
	return len(t.array) + i + 1
}
