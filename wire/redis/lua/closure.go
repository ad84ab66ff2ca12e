package lua

import "slices"

// closure is a function value: a Lua function with its upvalues, or a Native.
type closure struct {
	function *function
	upvalues []*upvalue
	env      *Table
	native   Native
	bound    [3]Value // the private state of a Native
	handle   uint32
	iterator iteratorKind
}

// iteratorKind marks the generators that a generic `for` loop runs inline, without a call.
type iteratorKind uint8

const (
	iteratorNext iteratorKind = 1 + iota
	iteratorItems
)

// upvalue is a local variable that a closure uses. It is open while the variable is on a stack.
type upvalue struct {
	value  *Value // points into the stack, or to the field `closed`
	closed Value
	slot   int // in the stack, while open
	handle uint32
}

func (c *closure) value() Value { return tagged(tagFunction, c.handle) }

func (s *State) closure(v Value) *closure { return s.closures.objects[v.handle()] }

func (s *State) newClosure(f *function, env *Table) *closure {
	s.charge(closureBytes)
	c, h := s.closures.alloc()
	c.function, c.env, c.handle = f, env, h
	return c
}

// NewFunction returns a Native as a value.
func (s *State) NewFunction(native Native) Value { return s.newNative(native).value() }

func (s *State) newNative(native Native) *closure {
	c := s.newClosure(nil, nil)
	c.native = native
	return c
}

// The method `bound` returns the private state of the running Native.
func (s *State) bound() *[3]Value { return &s.frame().closure.bound }

func (s *State) releaseClosure(c *closure) {
	s.usedBytes -= closureBytes + len(c.upvalues)*valueBytes
	clear(c.upvalues)
	*c = closure{upvalues: c.upvalues[:0]}
}

// instantiate makes a closure of a function that is nested in the running one.
func (s *State) instantiate(parent *frame, f *function) Value {
	c := s.newClosure(f, parent.closure.env)
	for _, source := range f.captures {
		var u *upvalue
		if source.isLocal {
			u = s.openUpvalue(parent.base + int(source.index))
		} else {
			u = parent.closure.upvalues[source.index]
		}
		s.charge(valueBytes)
		c.upvalues = append(c.upvalues, u)
	}
	return c.value()
}

// openUpvalue returns the upvalue of a stack slot. All closures that use the slot share it.
func (s *State) openUpvalue(slot int) *upvalue {
	i := len(s.open)
	for ; i > 0 && s.open[i-1].slot >= slot; i-- {
		if s.open[i-1].slot == slot {
			return s.open[i-1]
		}
	}
	s.charge(upvalueBytes)
	u, h := s.upvalues.alloc()
	u.value, u.slot, u.handle = &s.stack[slot], slot, h
	s.open = slices.Insert(s.open, i, u)
	return u
}

// closeUpvalues moves the captured variables at or above a slot off the stack.
func (t *thread) closeUpvalues(slot int) {
	for n := len(t.open) - 1; n >= 0 && t.open[n].slot >= slot; n-- {
		u := t.open[n]
		u.closed = *u.value
		u.value = &u.closed
		t.open = t.open[:n]
	}
}

func (s *State) releaseUpvalue(*upvalue) { s.usedBytes -= upvalueBytes }
