package lua

import "bytes"

// These are the complete operators, with coercions and metamethods (manual, section 2.8). A parameter named `register`
// gives an operand's register in the running function, so that an error can name the variable in that register.

// maxIndexChain is the maximum length of a chain of __index or __newindex tables.
const maxIndexChain = 100

func (s *State) metatable(v Value) *Table {
	if t := s.Table(v); t != nil {
		return t.meta
	}
	if v.IsString() {
		return s.stringMeta
	}
	return nil
}

func (s *State) metaField(meta *Table, event name) Value {
	if meta == nil {
		return Nil
	}
	return meta.field(s.names[event], s.keyHash(s.names[event]))
}

func (s *State) metamethod(v Value, event name) Value { return s.metaField(s.metatable(v), event) }

// eitherMetamethod returns the metamethod of a, or else that of b.
func (s *State) eitherMetamethod(a, b Value, event name) Value {
	if handler := s.metamethod(a, event); handler != Nil {
		return handler
	}
	return s.metamethod(b, event)
}

// sharedMetamethod returns the metamethod that both a and b have, or nil.
func (s *State) sharedMetamethod(a, b Value, event name) Value {
	if handler := s.metamethod(a, event); rawEqual(handler, s.metamethod(b, event)) {
		return handler
	}
	return Nil
}

func (s *State) index(object, key Value, register int) Value {
	for range maxIndexChain {
		t := s.Table(object)
		if t != nil {
			if v := s.Get(t, key); v != Nil || t.meta == nil {
				return v
			}
		}
		handler := s.metamethod(object, nameIndex)
		switch {
		case handler.IsFunction():
			return s.call1(handler, object, key)
		case handler == Nil && t != nil:
			return Nil
		case handler == Nil:
			s.operandError("index", object, register)
		}
		object, register = handler, noRegister
	}
	s.runtimeError("loop in gettable")
	return Nil
}

func (s *State) assign(object, key, value Value, register int) {
	for range maxIndexChain {
		t, handler := s.Table(object), Nil
		if t == nil {
			handler = s.metamethod(object, nameNewIndex)
		} else if t.meta != nil && s.Get(t, key) == Nil {
			s.Set(t, key, Nil) // Lua 5.1 checks the key and makes room for it, even if a handler takes the value
			handler = s.metaField(t.meta, nameNewIndex)
		}
		switch {
		case handler == Nil && t != nil:
			s.Set(t, key, value)
			return
		case handler == Nil:
			s.operandError("index", object, register)
		case handler.IsFunction():
			s.call1(handler, object, key, value)
			return
		}
		object, register = handler, noRegister
	}
	s.runtimeError("loop in settable")
}

func (s *State) arithmetic(op opcode, a, b Value, registerA, registerB int) Value {
	x, okA := s.ToNumber(a)
	y, okB := s.ToNumber(b)
	if okA && okB {
		return Number(calculate(op, x, y))
	}
	handler := s.eitherMetamethod(a, b, nameAdd+name(op-opAdd))
	if handler == Nil {
		if okA {
			a, registerA = b, registerB
		}
		s.operandError("perform arithmetic on", a, registerA)
	}
	return s.call1(handler, a, b)
}

func (s *State) negate(v Value, register int) Value {
	if x, ok := s.ToNumber(v); ok {
		return Number(-x)
	}
	handler := s.metamethod(v, nameNegate)
	if handler == Nil {
		s.operandError("perform arithmetic on", v, register)
	}
	return s.call1(handler, v, v)
}

// length is the operator #. In Lua 5.1 only a full userdata can have a metamethod for this operator, and this
// interpreter has no full userdata.
func (s *State) length(v Value, register int) Value {
	if t := s.Table(v); t != nil {
		return Int(t.Len())
	}
	if !v.IsString() {
		s.operandError("get length of", v, register)
	}
	return Int(len(s.Bytes(v)))
}

// concat concatenates a range of registers, from right to left. It joins each run of strings and numbers in one step.
func (s *State) concat(base, first, last int) Value {
	for last > first {
		a, b := s.stack[base+last-1], s.stack[base+last]
		if a.IsText() && b.IsText() {
			start := last - 1
			for start > first && s.stack[base+start-1].IsText() {
				start--
			}
			text := s.Buffer()
			for _, v := range s.stack[base+start : base+last+1] {
				text = s.AppendText(text, v)
			}
			s.budget -= len(text) / bytesPerStep
			s.stack[base+start], last = s.Finish(text), start
			continue
		}
		handler := s.eitherMetamethod(a, b, nameConcat)
		if handler == Nil && a.IsText() {
			s.operandError("concatenate", b, last)
		} else if handler == Nil {
			s.operandError("concatenate", a, last-1)
		}
		result := s.call1(handler, a, b)
		last--
		s.stack[base+last] = result
	}
	return s.stack[base+first]
}

// equalTables compares two distinct tables.
func (s *State) equalTables(a, b Value) bool {
	handler := s.sharedMetamethod(a, b, nameEqual)
	return handler != Nil && s.call1(handler, a, b).IsTrue()
}

func (s *State) compareStrings(a, b Value) int {
	x, y := s.Bytes(a), s.Bytes(b)
	s.budget -= min(len(x), len(y)) / bytesPerStep
	return bytes.Compare(x, y)
}

func (s *State) less(a, b Value) bool {
	switch {
	case a.IsNumber() && b.IsNumber():
		return a.Float() < b.Float()
	case a.IsString() && b.IsString():
		return s.compareStrings(a, b) < 0
	}
	handler := s.sharedMetamethod(a, b, nameLess)
	if handler == Nil || a.Type() != b.Type() {
		s.orderError(a, b)
	}
	return s.call1(handler, a, b).IsTrue()
}

func (s *State) lessEqual(a, b Value) bool {
	switch {
	case a.IsNumber() && b.IsNumber():
		return a.Float() <= b.Float()
	case a.IsString() && b.IsString():
		return s.compareStrings(a, b) <= 0
	case a.Type() == b.Type():
		if handler := s.sharedMetamethod(a, b, nameLessEqual); handler != Nil {
			return s.call1(handler, a, b).IsTrue()
		}
		if handler := s.sharedMetamethod(a, b, nameLess); handler != Nil {
			return !s.call1(handler, b, a).IsTrue()
		}
	}
	s.orderError(a, b)
	return false
}
