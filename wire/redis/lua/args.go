package lua

// These methods are for use in a Native. Arguments are numbered from 1. The Check methods raise Lua's usual error for a
// bad argument.

// ArgCount returns the number of arguments plus the number of values that the Native has pushed.
func (s *State) ArgCount() int { return s.top - s.base }

// Args returns all arguments. The slice is valid until the next Push or Call.
func (s *State) Args() []Value { return s.stack[s.base:s.top] }

// Arg returns argument n, or nil if there are fewer than n arguments.
func (s *State) Arg(n int) Value {
	if i := s.base + n - 1; i < s.top {
		return s.stack[i]
	}
	return Nil
}

// SetArgCount removes arguments, or adds nils, until there are n.
func (s *State) SetArgCount(n int) {
	for s.ArgCount() < n {
		s.Push(Nil)
	}
	s.top = s.base + n
}

// HasRoom reports whether the Native may push n more values.
func (s *State) HasRoom(n int) bool { return n >= 0 && n <= maxValues-s.ArgCount() }

// CheckAny returns argument n, which may be nil but must be present.
func (s *State) CheckAny(n int) Value {
	if n > s.ArgCount() {
		s.ArgError(n, "value expected")
	}
	return s.Arg(n)
}

// CheckNumber returns argument n, which must be a number or a string that can be converted to a number.
func (s *State) CheckNumber(n int) float64 {
	v := s.Arg(n)
	if v.IsNumber() {
		return v.Float()
	}
	f, ok := s.ToNumber(v)
	if !ok {
		s.argTypeError(n, TypeNumber)
	}
	return f
}

// CheckInt is like CheckNumber, but drops the fraction.
func (s *State) CheckInt(n int) int { return int(Truncate(s.CheckNumber(n))) }

// OptInt is like CheckInt, but returns a default if the argument is nil or missing.
func (s *State) OptInt(n, otherwise int) int {
	if s.Arg(n) == Nil {
		return otherwise
	}
	return s.CheckInt(n)
}

// CheckBytes returns the bytes of argument n. A number is replaced by its string.
func (s *State) CheckBytes(n int) []byte {
	v := s.Arg(n)
	if !v.IsString() {
		if !v.IsNumber() {
			s.argTypeError(n, TypeString)
		}
		v = s.Finish(s.AppendText(s.Buffer(), v))
		s.stack[s.base+n-1] = v
	}
	b := s.Bytes(v)
	s.budget -= len(b) / bytesPerStep // charge for the length, because most callers scan the bytes
	return b
}

// CheckTable returns argument n, which must be a table.
func (s *State) CheckTable(n int) *Table {
	t := s.Table(s.Arg(n))
	if t == nil {
		s.argTypeError(n, TypeTable)
	}
	return t
}

// CheckFunction returns argument n, which must be a function.
func (s *State) CheckFunction(n int) Value {
	if !s.Arg(n).IsFunction() {
		s.argTypeError(n, TypeFunction)
	}
	return s.Arg(n)
}

// ToNumber returns the numeric value of v, if v is a number or a numeric string.
func (s *State) ToNumber(v Value) (f float64, ok bool) {
	if v.IsString() {
		return parseNumber(s.Bytes(v))
	}
	return v.Float(), v.IsNumber()
}

// AppendText appends a string or a number.
func (s *State) AppendText(dst []byte, v Value) []byte {
	if v.IsNumber() {
		return AppendNumber(dst, v.Float(), numberDigits)
	}
	b := s.Bytes(v)
	s.CheckLength(len(dst) + len(b))
	return append(dst, b...)
}
