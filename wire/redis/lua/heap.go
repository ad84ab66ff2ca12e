package lua

import (
	"hash/maphash"
	"math/bits"
	"slices"
)

// heap owns the objects of a State, and counts their bytes.
type heap struct {
	strings    slots[stringObject]
	tables     slots[Table]
	closures   slots[closure]
	upvalues   slots[upvalue]
	coroutines slots[coroutine]
	units      slots[unit]

	bytePool  pool[byte]
	valuePool pool[Value]
	nodePool  pool[node]
	buffers   [][]byte // see Buffer

	buckets []*stringObject // all strings, chained by their hashes
	seed    maphash.Seed

	usedBytes      int // the size of all objects, live or not yet collected
	bufferedBytes  int // the size of the buffers whose owners have called back into Lua
	thresholdBytes int // the next safe point collects once usedBytes has passed this
	limitBytes     int // see Config.MemoryLimit
	trimmedBytes   int // usedBytes after the last Trim that collected
	peakBytes      int // the highest usedBytes at a collection since that Trim
}

// The sizes that are charged for objects, including their slots.
const (
	stringBytes    = 64
	tableBytes     = 96
	closureBytes   = 128
	upvalueBytes   = 48
	coroutineBytes = 128
	valueBytes     = 8
	nodeBytes      = 24
	frameBytes     = 48
)

// MaxStringBytes is the length of the longest string.
const MaxStringBytes = 1<<31 - 1

// The states of a slot.
const (
	slotFree = iota
	slotUsed
	slotMarked
)

// The type `slots` maps handles to the objects of one type. A freed object stays in its slot, to be used again.
type slots[T any] struct {
	objects []*T
	states  []uint8
	free    []uint32 // the lowest handle is last
}

func (x *slots[T]) alloc() (*T, uint32) {
	if n := len(x.free) - 1; n >= 0 {
		h := x.free[n]
		x.free = x.free[:n]
		x.states[h] = slotUsed
		return x.objects[h], h
	}
	o := new(T)
	x.objects, x.states = append(x.objects, o), append(x.states, slotUsed)
	return o, uint32(len(x.objects) - 1)
}

// mark marks an object, and reports whether it was unmarked.
func (x *slots[T]) mark(h uint32) bool {
	if x.states[h] != slotUsed {
		return false
	}
	x.states[h] = slotMarked
	return true
}

// sweep releases the unmarked objects, and unmarks the others.
func (x *slots[T]) sweep(s *State, release func(*State, *T)) {
	free := x.free[:0]
	for h := len(x.states) - 1; h >= 0; h-- {
		switch x.states[h] {
		case slotMarked:
			x.states[h] = slotUsed
			continue
		case slotUsed:
			release(s, x.objects[h])
			x.states[h] = slotFree
		}
		free = append(free, uint32(h))
	}
	x.free = free
}

// trim releases the free slots at the end. It must follow a sweep, which sorts the free list.
func (x *slots[T]) trim() {
	n := len(x.states)
	for n > 0 && x.states[n-1] == slotFree {
		n--
	}
	x.free = slices.Clone(x.free[len(x.states)-n:])
	x.objects, x.states = slices.Clone(x.objects[:n]), slices.Clone(x.states[:n])
}

// poolBytes is how much memory a pool keeps for each size. Larger slices and surplus slices are left to Go's collector.
const poolBytes = 256 << 10

// pool keeps slices for reuse, grouped by capacity. The capacities are powers of two.
type pool[T any] struct {
	free      [19][][]T
	itemBytes int
}

// capacity returns the capacity of the slice that `get` returns for n items.
func (p *pool[T]) capacity(n int) int {
	if n == 0 || n*p.itemBytes > poolBytes/2 {
		return n
	}
	return 1 << bits.Len(uint(n-1))
}

// get returns n items with undefined contents.
func (p *pool[T]) get(n int) []T {
	if n == 0 {
		return nil
	}
	if n*p.itemBytes <= poolBytes/2 {
		list := &p.free[bits.Len(uint(n-1))]
		if last := len(*list) - 1; last >= 0 {
			items := (*list)[last]
			*list = (*list)[:last]
			return items[:n]
		}
	}
	return make([]T, n, p.capacity(n))
}

// put takes back a slice that `get` returned, and returns its size in bytes.
func (p *pool[T]) put(items []T) int {
	n := cap(items)
	size := n * p.itemBytes
	if n > 0 && n&(n-1) == 0 && size <= poolBytes {
		if list := &p.free[bits.Len(uint(n-1))]; len(*list)*size <= poolBytes {
			*list = append(*list, items)
		}
	}
	return size
}

func (p *pool[T]) drop() { clear(p.free[:]) }

// The method `charge` counts bytes that are about to be allocated, or raises the memory error.
func (s *State) charge(bytes int) {
	if s.usedBytes+bytes > s.limitBytes {
		s.checkLimit(bytes)
	}
	s.usedBytes += bytes
}

// checkLimit raises the memory error unless the current limit leaves room for more bytes.
func (s *State) checkLimit(bytes int) {
	if s.config.MemoryLimit != nil {
		s.limitBytes = max(s.config.MemoryLimit(), GuaranteedBytes)
	} else {
		s.limitBytes = defaultLimitBytes
	}
	if bytes > s.limitBytes-s.usedBytes-s.bufferedBytes {
		s.thresholdBytes = 0
		s.Raise(s.names[nameNoMemory])
	}
}

// CheckLength raises the memory error unless there is room to build a string of n bytes. The room must cover both the
// buffer and the finished string.
func (s *State) CheckLength(n int) {
	if n > MaxStringBytes {
		s.Raise(s.names[nameNoMemory])
	}
	if s.usedBytes+s.bufferedBytes+2*n > s.limitBytes {
		s.checkLimit(2 * n)
	}
}

// MemoryBytes returns the size of the objects that have not been collected.
func (s *State) MemoryBytes() int { return s.usedBytes }

// Buffer returns an empty buffer in which to build a string. Pass the buffer to Finish afterwards.
func (s *State) Buffer() []byte {
	n := len(s.buffers) - 1
	if n < 0 {
		return make([]byte, 0, 256)
	}
	b := s.buffers[n]
	s.buffers = s.buffers[:n]
	return b
}

// Finish returns the contents of a Buffer as a string, and keeps the buffer for reuse.
func (s *State) Finish(b []byte) Value {
	v := s.NewBytes(b)
	if cap(b) <= poolBytes && len(s.buffers) < 4 {
		s.buffers = append(s.buffers, b[:0])
	}
	return v
}
