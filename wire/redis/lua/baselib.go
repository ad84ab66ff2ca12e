package lua

import (
	"fmt"
	"strconv"
)

func (s *State) openBase() {
	g := s.globals
	s.Register(g, []Export{
		{"assert", baseAssert}, {"collectgarbage", baseCollectGarbage}, {"error", baseError}, {"gcinfo", baseGCInfo},
		{"getfenv", baseGetEnvironment}, {"getmetatable", baseGetMetatable}, {"load", baseLoad}, {"loadstring", baseLoadString},
		{"pcall", Pcall}, {"rawequal", baseRawEqual}, {"rawget", baseRawGet}, {"rawset", baseRawSet}, {"select", baseSelect},
		{"setfenv", baseSetEnvironment}, {"setmetatable", baseSetMetatable}, {"tonumber", baseToNumber}, {"tostring", baseToString},
		{"type", baseType}, {"unpack", baseUnpack}, {"xpcall", baseXpcall},
	})
	s.SetField(g, "_G", g.Value())
	s.SetField(g, "_VERSION", s.NewString("Lua 5.1"))
	next, items := s.newNative(baseNext), s.newNative(nextItem)
	next.iterator, items.iterator = iteratorNext, iteratorItems
	pairs, ipairs := s.newNative(beginIteration), s.newNative(beginIteration)
	pairs.bound, ipairs.bound = [3]Value{next.value(), Nil}, [3]Value{items.value(), Int(0)}
	s.SetField(g, "next", next.value())
	s.SetField(g, "pairs", pairs.value())
	s.SetField(g, "ipairs", ipairs.value())
}

// beginIteration implements pairs and ipairs. Each has its generator and its first control value as bound state.
func beginIteration(s *State) int {
	t, bound := s.CheckTable(1), s.bound()
	s.Push(bound[0])
	s.Push(t.Value())
	s.Push(bound[1])
	return 3
}

func baseNext(s *State) int {
	t := s.CheckTable(1)
	key, value, _ := t.Next(s.positionAfter(t, s.Arg(2)))
	if s.Push(key); key == Nil {
		return 1
	}
	s.Push(value)
	return 2
}

func nextItem(s *State) int {
	n := s.CheckInt(2) + 1
	value := s.CheckTable(1).GetInt(n)
	if value == Nil {
		return 0
	}
	s.Push(Int(n))
	s.Push(value)
	return 2
}

func baseAssert(s *State) int {
	if s.CheckAny(1).IsTrue() {
		return s.ArgCount()
	}
	if s.Arg(2) == Nil {
		s.Errorf("assertion failed!")
	}
	s.Errorf("%s", s.CheckBytes(2))
	return 0
}

func baseError(s *State) int {
	s.raiseAt(s.Arg(1), s.OptInt(2, 1))
	return 0
}

// raiseAt raises an error. If the error is a string or a number and level is not 0, it is prefixed with the source
// position of the function at that stack level.
func (s *State) raiseAt(err Value, level int) {
	if err.IsText() && level > 0 {
		err = s.Finish(s.AppendText(append(s.Buffer(), s.where(level)...), err))
	}
	s.Raise(err)
}

// Pcall implements Lua's pcall, and is exported so that a host program can wrap it. It leaves its results in place of
// its arguments.
func Pcall(s *State) int {
	s.CheckAny(1)
	s.Push(Nil)
	copy(s.Args()[1:], s.Args())
	ok := s.ProtectedCall(s.ArgCount()-2, AllResults, nil)
	s.stack[s.base] = Bool(ok)
	return s.ArgCount()
}

func baseXpcall(s *State) int {
	handler := s.CheckAny(2)
	s.SetArgCount(2)
	s.stack[s.base], s.stack[s.base+1] = handler, s.Arg(1)
	ok := s.ProtectedCall(0, AllResults, func(s *State, err Value) Value { return s.call1(handler, err) })
	s.stack[s.base] = Bool(ok)
	return s.ArgCount()
}

// baseCollectGarbage implements collectgarbage. Scripts cannot stop or tune the collector, because the memory limit
// depends on it. The options for stopping and tuning merely return the values of Lua 5.1's initial state.
func baseCollectGarbage(s *State) int {
	option := []byte("collect")
	if s.Arg(1) != Nil {
		option = s.CheckBytes(1)
	}
	switch string(option) {
	case "collect":
		s.Collect()
	case "step":
		s.Collect()
		return s.Return(True)
	case "count":
		return s.Return(number(float64(s.usedBytes) / 1024))
	case "setpause", "setstepmul":
		return s.Return(Int(200))
	case "stop", "restart":
	default:
		s.ArgError(1, "invalid option '"+string(option)+"'")
	}
	return s.Return(Int(0))
}

func baseGCInfo(s *State) int { return s.Return(Int(s.usedBytes / 1024)) }

// functionArg returns the function that getfenv or setfenv names, either directly or by its stack level.
func (s *State) functionArg(level int) *closure {
	if level < 0 {
		s.ArgError(1, "level must be non-negative")
	}
	f, exists := s.frameAt(level)
	if !exists {
		s.ArgError(1, "invalid level")
	}
	if f == nil {
		s.Errorf("no function environment for tail call at level %d", level)
		return nil
	}
	return f.closure
}

func baseGetEnvironment(s *State) int {
	var c *closure
	if s.Arg(1).IsFunction() {
		c = s.closure(s.Arg(1))
	} else {
		c = s.functionArg(s.OptInt(1, 1))
	}
	if c.native != nil {
		return s.Return(s.globals.Value())
	}
	return s.Return(c.env.Value())
}

func baseSetEnvironment(s *State) int {
	env := s.CheckTable(2)
	var c *closure
	if s.Arg(1).IsFunction() {
		c = s.closure(s.Arg(1))
	} else if level := s.CheckInt(1); level != 0 {
		c = s.functionArg(level)
	} else {
		s.globals = env
		return 0
	}
	if c.native != nil {
		s.Errorf("'setfenv' cannot change environment of given object")
	}
	c.env = env
	return s.Return(c.value())
}

func baseGetMetatable(s *State) int {
	meta := s.metatable(s.CheckAny(1))
	if meta == nil {
		return s.Return(Nil)
	}
	if shown := s.metaField(meta, nameMetatable); shown != Nil {
		return s.Return(shown)
	}
	return s.Return(meta.Value())
}

func baseSetMetatable(s *State) int {
	t := s.CheckTable(1)
	switch {
	case s.ArgCount() < 2 || s.Arg(2) != Nil && !s.Arg(2).IsTable():
		s.ArgError(2, "nil or table expected")
	case s.metaField(t.meta, nameMetatable) != Nil:
		s.Errorf("cannot change a protected metatable")
	case t.readOnly:
		s.runtimeError(errReadOnly)
	}
	t.meta = s.Table(s.Arg(2))
	return s.Return(t.Value())
}

func baseLoadString(s *State) int {
	text := string(s.CheckBytes(1))
	return s.loadText(text, text)
}

func baseLoad(s *State) int {
	reader := s.CheckFunction(1)
	s.SetArgCount(2)
	var text []byte
	for buffered := s.bufferedBytes; ; {
		s.Push(reader)
		s.bufferedBytes += len(text)
		ok := s.ProtectedCall(0, 1, nil)
		s.bufferedBytes = buffered
		switch piece := s.Pop(); {
		case !ok:
			return s.returnFailure(piece)
		case piece == Nil || piece.IsString() && len(s.Bytes(piece)) == 0:
			return s.loadText(string(text), "=(load)")
		case !piece.IsText():
			return s.returnFailure(s.NewString(s.where(1) + "reader function must return a string"))
		default:
			text = s.AppendText(text, piece)
		}
	}
}

// loadText compiles a chunk. Argument 2, if present, is the chunk's source name. loadText never accepts bytecode.
func (s *State) loadText(text, source string) int {
	if s.Arg(2) != Nil {
		source = string(s.CheckBytes(2))
	}
	s.CheckLength(len(text))
	s.spend(len(text) / 4)
	chunk, err := Compile(text, source)
	if err != nil {
		return s.returnFailure(s.NewString(err.Error()))
	}
	return s.Return(s.Load(chunk, s.globals))
}

func (s *State) returnFailure(message Value) int {
	s.Push(Nil)
	s.Push(message)
	return 2
}

func baseRawEqual(s *State) int { return s.Return(Bool(rawEqual(s.CheckAny(1), s.CheckAny(2)))) }

func baseRawGet(s *State) int { return s.Return(s.Get(s.CheckTable(1), s.CheckAny(2))) }

func baseRawSet(s *State) int {
	s.Set(s.CheckTable(1), s.CheckAny(2), s.CheckAny(3))
	return s.Return(s.Arg(1))
}

func baseSelect(s *State) int {
	count := s.ArgCount() - 1
	if v := s.Arg(1); v.IsString() && len(s.Bytes(v)) > 0 && s.Bytes(v)[0] == '#' {
		return s.Return(Int(count))
	}
	n := s.CheckInt(1)
	if n < 0 {
		n += count + 1
	}
	if n < 1 {
		s.ArgError(1, "index out of range")
	}
	return max(count-n+1, 0)
}

func baseToNumber(s *State) int {
	var f float64
	var ok bool
	if base := s.OptInt(2, 10); base == 10 {
		f, ok = s.ToNumber(s.CheckAny(1))
	} else if text := s.CheckBytes(1); base >= 2 && base <= 36 {
		f, ok = parseInteger(text, uint64(base))
	} else {
		s.ArgError(2, "base out of range")
	}
	if !ok {
		return s.Return(Nil)
	}
	return s.Return(Number(f))
}

func baseToString(s *State) int { return s.Return(s.ToString(s.CheckAny(1))) }

// ToString is Lua's tostring. The result is a string unless a __tostring metamethod returns something else.
func (s *State) ToString(v Value) Value {
	if handler := s.metamethod(v, nameToString); handler != Nil {
		return s.call1(handler, v)
	}
	switch v.Type() {
	case TypeString:
		return v
	case TypeNumber:
		return s.Finish(s.AppendText(s.Buffer(), v))
	case TypeNil:
		return s.typeNames[TypeNil]
	case TypeBoolean:
		return s.NewString(strconv.FormatBool(v == True))
	}
	if v == Userdata(0) {
		return s.NewString("userdata: (nil)")
	}
	return s.Finish(fmt.Appendf(s.Buffer(), "%s: %#012x", v.Type(), uint64(v)))
}

func baseType(s *State) int { return s.Return(s.typeNames[s.CheckAny(1).Type()]) }

func baseUnpack(s *State) int {
	t := s.CheckTable(1)
	first, last := s.OptInt(2, 1), s.OptInt(3, t.Len())
	if first > last {
		return 0
	}
	n := last - first + 1
	if n <= 0 || !s.HasRoom(n) {
		s.Errorf("too many results to unpack")
	}
	s.spend(n / 8)
	for i := range n {
		s.Push(t.GetInt(first + i))
	}
	return n
}
