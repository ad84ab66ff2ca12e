package lua

import (
	"fmt"
	"strconv"
)

// Raise raises an error with any value. It does not return.
func (s *State) Raise(err Value) {
	s.thrown = err
	panic(unwinding{})
}

// Errorf raises an error from a Native, with the source position of the Native's caller. Errorf does not return.
func (s *State) Errorf(format string, args ...any) {
	s.Raise(s.NewString(s.where(1) + fmt.Sprintf(format, args...)))
}

// runtimeError raises an error with the position of the running function.
func (s *State) runtimeError(message string) { s.Raise(s.NewString(s.where(0) + message)) }

// frameAt returns the frame at a level: 0 is the running function, 1 its caller. It returns nil for a function that a
// tail call has replaced. The result `exists` is false if the level is beyond the outermost function.
func (s *State) frameAt(level int) (f *frame, exists bool) {
	for i := len(s.frames) - 1; i >= 0 && level >= 0; i-- {
		if level == 0 {
			return &s.frames[i], true
		}
		level -= 1 + s.frames[i].tailCalls
	}
	return nil, level < 0
}

func (f *frame) line() int { return int(f.closure.function.lines[max(f.pc-1, 0)]) }

// The method `where` returns "chunk:line: " for the function at a stack level, or "" if that level has no Lua function.
func (s *State) where(level int) string {
	f, _ := s.frameAt(level)
	if f == nil || f.closure.function == nil {
		return ""
	}
	return f.closure.function.unit.chunk.display + ":" + strconv.Itoa(f.line()) + ": "
}

// Position returns the source name and the current line of the innermost Lua function. source is "" if none is running.
func (s *State) Position() (source string, line int) {
	for i := len(s.frames) - 1; i >= 0; i-- {
		if f := &s.frames[i]; f.closure.function != nil {
			return f.closure.function.unit.chunk.source, f.line()
		}
	}
	return "", 0
}

// noRegister marks an operand that is not in a register of the running function.
const noRegister = -1

// registerOf converts a stack slot to a register of the running function.
func (s *State) registerOf(slot int) int {
	if len(s.frames) == 0 {
		return noRegister
	}
	return slot - s.frame().base
}

// describe returns the kind and the name of the variable that the current instruction finds in a register.
func (f *frame) describe(register int) (kind variableKind, name string) {
	function := f.closure.function
	if function == nil {
		return variableNone, ""
	}
	v := function.variableAt(f.pc-1, register)
	if v.kind == variableNone {
		return variableNone, ""
	}
	return v.kind, function.unit.chunk.texts[v.name]
}

// operandError raises the error of an operation on a value of the wrong type.
func (s *State) operandError(operation string, v Value, register int) {
	if register != noRegister {
		if kind, name := s.frame().describe(register); kind != variableNone {
			s.runtimeError(fmt.Sprintf("attempt to %s %s '%s' (a %s value)", operation, variableKinds[kind], name, v.Type()))
		}
	}
	s.runtimeError(fmt.Sprintf("attempt to %s a %s value", operation, v.Type()))
}

func (s *State) orderError(a, b Value) {
	if a.Type() == b.Type() {
		s.runtimeError(fmt.Sprintf("attempt to compare two %s values", a.Type()))
	}
	s.runtimeError(fmt.Sprintf("attempt to compare %s with %s", a.Type(), b.Type()))
}

// ArgError raises the error for a Native's bad argument n. The message uses the name by which the Native was called.
// ArgError does not return.
func (s *State) ArgError(n int, reason string) {
	kind, name := variableNone, ""
	if caller, _ := s.frameAt(1); caller != nil && caller.closure.function != nil && caller.pc > 0 {
		if i := &caller.closure.function.code[caller.pc-1]; i.op == opCall || i.op == opTailCall || i.op == opIterate {
			kind, name = caller.describe(int(i.a))
		}
	}
	switch kind {
	case variableNone:
		name = "?"
	case variableMethod:
		if n--; n == 0 {
			s.Errorf("calling '%s' on bad self (%s)", name, reason)
		}
	}
	s.Errorf("bad argument #%d to '%s' (%s)", n, name, reason)
}

func (s *State) argTypeError(n int, want Type) {
	got := "no value"
	if n <= s.ArgCount() {
		got = s.Arg(n).Type().String()
	}
	s.ArgError(n, want.String()+" expected, got "+got)
}
