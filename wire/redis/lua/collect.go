package lua

import "bytes"

// minGrowthBytes is how much garbage may accumulate before a collection. It is small, so that short calls reuse memory
// that is still in the processor's cache.
const minGrowthBytes = 128 << 10

// collector is the scratch space of a collection.
type collector struct {
	gray    []Value  // marked objects whose contents are not yet marked
	unswept []*Table // tables that may refer to unmarked objects: weak ones, and those with deleted entries
	pinned  map[Value]int
}

// Pin keeps v from being collected until each Pin has been matched by an Unpin.
func (s *State) Pin(v Value) Value {
	s.pinned[v]++
	return v
}

// Unpin undoes one Pin.
func (s *State) Unpin(v Value) {
	if s.pinned[v]--; s.pinned[v] <= 0 {
		delete(s.pinned, v)
	}
}

// safePoint collects garbage if enough memory has been allocated. Every value in use must be on a stack or pinned.
func (s *State) safePoint() {
	if s.usedBytes > s.thresholdBytes {
		s.Collect()
	}
}

// Collect frees all objects that are neither pinned nor reachable from a stack.
func (s *State) Collect() {
	s.peakBytes = max(s.peakBytes, s.usedBytes)
	s.current.thread = s.thread
	s.markRoots()
	s.markGray()
	for _, t := range s.unswept {
		s.clearDeadEntries(t)
	}
	clear(s.unswept)
	s.unswept = s.unswept[:0]

	s.coroutines.sweep(s, (*State).releaseCoroutine) // first, since it closes upvalues
	s.upvalues.sweep(s, (*State).releaseUpvalue)
	s.closures.sweep(s, (*State).releaseClosure)
	s.units.sweep(s, (*State).releaseUnit)
	s.tables.sweep(s, (*State).releaseTable)
	s.strings.sweep(s, (*State).releaseString)

	// A sweep also visits free slots, so the interval between collections grows with the number of slots.
	slots := len(s.strings.states) + len(s.tables.states) + len(s.closures.states) + len(s.upvalues.states)
	growth := max(minGrowthBytes, s.usedBytes, 8*slots)
	if s.limitBytes > GuaranteedBytes || s.usedBytes > GuaranteedBytes/2 {
		growth = min(growth, max((s.limitBytes-s.usedBytes)/2, s.usedBytes/8))
	}
	s.thresholdBytes = s.usedBytes + growth
	s.budget = min(s.budget, 1) // poll at the next step, because the time spent on allocation is not counted in steps
}

// trimBytes is the heap growth above which Trim returns memory to Go.
const trimBytes = 4 << 20

// Trim is used between two calls into Lua. It collects garbage if a collection is due, and returns to Go the memory
// that an unusually large call has left behind.
func (s *State) Trim() {
	if max(s.peakBytes, s.usedBytes) < 2*s.trimmedBytes+trimBytes {
		s.safePoint()
		return
	}
	s.Shrink()
}

// Shrink collects garbage, and returns all free memory to Go. No function may be running.
func (s *State) Shrink() {
	s.resizeStack(max(initialStack, s.top))
	s.usedBytes -= cap(s.frames) * frameBytes
	s.frames = nil
	s.Collect()
	s.strings.trim()
	s.tables.trim()
	s.closures.trim()
	s.upvalues.trim()
	s.coroutines.trim()
	s.units.trim()
	s.bytePool.drop()
	s.valuePool.drop()
	s.nodePool.drop()
	n := minBuckets
	for n < len(s.strings.objects) {
		n *= 2
	}
	s.rebuildBuckets(n)
	s.gray, s.unswept = nil, nil
	s.trimmedBytes, s.peakBytes, s.limitBytes = s.usedBytes, 0, GuaranteedBytes
	s.thresholdBytes = s.usedBytes + max(minGrowthBytes, s.usedBytes)
}

func (s *State) markRoots() {
	for v := range s.pinned {
		s.mark(v)
	}
	s.markAll(s.names[:])
	s.markAll(s.typeNames[:])
	s.mark(s.thrown)
	s.markTable(s.globals)
	s.markTable(s.stringMeta)
	for co := s.current; co != nil; co = co.resumer {
		s.mark(tagged(tagThread, co.handle))
	}
}

func (s *State) mark(v Value) {
	unmarked := false
	switch h := v.handle(); v >> 32 {
	case tagString:
		s.strings.mark(h)
	case tagTable:
		unmarked = s.tables.mark(h)
	case tagFunction:
		unmarked = s.closures.mark(h)
	case tagThread:
		unmarked = s.coroutines.mark(h)
	}
	if unmarked {
		s.gray = append(s.gray, v)
	}
}

func (s *State) markAll(values []Value) {
	for _, v := range values {
		if v.isObject() {
			s.mark(v)
		}
	}
}

func (s *State) markTable(t *Table) {
	if t != nil {
		s.mark(t.Value())
	}
}

func (s *State) markUpvalues(list []*upvalue) {
	for _, u := range list {
		if s.upvalues.mark(u.handle) {
			s.mark(*u.value)
		}
	}
}

func (s *State) markGray() {
	for len(s.gray) > 0 {
		v := s.gray[len(s.gray)-1]
		s.gray = s.gray[:len(s.gray)-1]
		switch h := v.handle(); v >> 32 {
		case tagTable:
			s.scanTable(s.tables.objects[h])
		case tagFunction:
			s.scanClosure(s.closures.objects[h])
		default:
			s.scanThread(&s.coroutines.objects[h].thread)
		}
	}
}

func (s *State) scanTable(t *Table) {
	weakKeys, weakValues := false, false
	if t.meta != nil {
		s.markTable(t.meta)
		if mode := s.metaField(t.meta, nameMode); mode.IsString() {
			weakKeys, weakValues = bytes.IndexByte(s.Bytes(mode), 'k') >= 0, bytes.IndexByte(s.Bytes(mode), 'v') >= 0
		}
	}
	for _, v := range t.array {
		if v.isObject() && (!weakValues || v.IsString()) {
			s.mark(v)
		}
	}
	unswept := weakKeys || weakValues
	for i := range t.nodes {
		n := &t.nodes[i]
		if n.value == Nil {
			unswept = unswept || n.key.isObject()
			continue
		}
		if !weakKeys || n.key.IsString() {
			s.mark(n.key)
		}
		if !weakValues || n.value.IsString() {
			s.mark(n.value)
		}
	}
	if unswept {
		s.unswept = append(s.unswept, t)
	}
}

func (s *State) scanClosure(c *closure) {
	s.markTable(c.env)
	s.markAll(c.bound[:])
	s.markUpvalues(c.upvalues)
	if c.function != nil && s.units.mark(c.function.unit.handle) {
		s.markAll(c.function.unit.constants)
	}
}

// scanThread marks the part of a stack that is in use, and clears the rest, so that no slot ever holds a stale handle.
func (s *State) scanThread(t *thread) {
	end := t.top
	if n := len(t.frames); n > 0 && t.frames[n-1].closure.function != nil {
		end = max(end, t.frames[n-1].top())
	}
	s.markAll(t.stack[:end])
	clear(t.stack[end:])
	s.markUpvalues(t.open)
}

func (s *State) isDead(v Value) bool {
	switch h := v.handle(); v >> 32 {
	case tagString:
		return s.strings.states[h] != slotMarked
	case tagTable:
		return s.tables.states[h] != slotMarked
	case tagFunction:
		return s.closures.states[h] != slotMarked
	case tagThread:
		return s.coroutines.states[h] != slotMarked
	}
	return false
}

// clearDeadEntries removes a table's references to objects that are about to be freed.
func (s *State) clearDeadEntries(t *Table) {
	for i, v := range t.array {
		if s.isDead(v) {
			t.array[i] = Nil
		}
	}
	for i := range t.nodes {
		if n := &t.nodes[i]; s.isDead(n.key) {
			n.key, n.value = tagged(tagDeadKey, 0), Nil
		} else if s.isDead(n.value) {
			n.value = Nil
		}
	}
}
