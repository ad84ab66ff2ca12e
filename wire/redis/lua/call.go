package lua

// AllResults can be given as a call's number of results. The call then keeps all values that the function returns.
const AllResults = -1

// Limits of calls.
const (
	maxFrames     = 20000   // nested calls of one coroutine, as in Lua 5.1
	maxDepth      = 200     // nested calls from Go into Lua, which use Go's stack; as in Lua 5.1
	handlerMargin = 25      // how far an error handler may exceed maxFrames and maxDepth
	maxValues     = 1 << 20 // arguments or results of one call; Lua 5.1 allows 8,000
)

// window is the number of registers that an instruction can address. The stack always has that many above the base
// of a Lua function, so that the interpreter needs no bounds checks.
const (
	window       = 256
	initialStack = 2 * window
)

// thread is the stack of a coroutine.
type thread struct {
	stack  []Value
	frames []frame
	open   []*upvalue // ordered by slot
	top    int        // the first free slot; in a Lua function, valid only after an instruction that produces a variable number of values
	base   int        // the first argument of the running Native
}

// frame is a running function.
type frame struct {
	closure   *closure
	pc        int // the next instruction
	base      int // the slot of register 0, or of a Native's first argument
	slot      int // the slot of the function itself, where its results go
	wanted    int // the number of results, or AllResults
	tailCalls int // how many frames this one has replaced
}

// top returns the end of a Lua function's registers.
func (f *frame) top() int { return f.base + f.closure.function.registers }

func (t *thread) frame() *frame { return &t.frames[len(t.frames)-1] }

// Push puts a value on the stack.
func (s *State) Push(v Value) {
	if s.top >= len(s.stack) {
		s.growStack(0)
	}
	s.stack[s.top] = v
	s.top++
}

// Pop removes the value at the top of the stack.
func (s *State) Pop() Value {
	s.top--
	return s.stack[s.top]
}

// Return pushes a Native's only result: return s.Return(v).
func (s *State) Return(v Value) int {
	s.Push(v)
	return 1
}

func (s *State) needStack(size int) {
	if size > len(s.stack) {
		s.growStack(size)
	}
}

// growStack makes the stack at least twice as large, and at least as large as `size`.
func (s *State) growStack(size int) {
	size = max(size, 2*len(s.stack))
	s.charge(size * valueBytes)
	s.usedBytes -= size * valueBytes
	s.resizeStack(size)
}

func (s *State) resizeStack(size int) {
	old := s.stack
	s.stack = s.valuePool.get(size)
	clear(s.stack[copy(s.stack, old):])
	for _, u := range s.open {
		u.value = &s.stack[u.slot]
	}
	s.usedBytes += cap(s.stack)*valueBytes - s.valuePool.put(old)
}

func (t *thread) framesAreFull() bool { return len(t.frames) >= min(cap(t.frames), maxFrames) }

// pushFrame adds a frame, for which there must be room.
func (t *thread) pushFrame(c *closure, base, slot, wanted int) {
	n := len(t.frames)
	t.frames = t.frames[:n+1]
	f := &t.frames[n]
	f.closure, f.pc, f.base, f.slot, f.wanted, f.tailCalls = c, 0, base, slot, wanted, 0
}

func (s *State) growFrames() {
	n := len(s.frames)
	if s.exceeds(n, maxFrames) {
		s.runtimeError("stack overflow")
	}
	if n == cap(s.frames) {
		more := max(n, 4)
		s.charge(more * frameBytes)
		s.frames = append(make([]frame, 0, n+more), s.frames...)
	}
}

func (s *State) exceeds(n, limit int) bool {
	return n >= limit && (!s.inHandler || n >= limit+handlerMargin)
}

// Call calls a function. The caller first pushes the function, and then `args` arguments. Call replaces the function
// and the arguments with the results. The collector may run.
func (s *State) Call(args, results int) {
	if s.exceeds(s.depth+1, maxDepth) {
		s.runtimeError("C stack overflow")
	}
	s.spend(1)
	s.depth++
	base, floor := s.base, len(s.frames)
	if s.beginCall(s.top-args-1, results); len(s.frames) > floor {
		s.execute(floor)
	}
	s.base = base
	s.depth--
}

// call1 calls a function, and returns its first result.
func (s *State) call1(function Value, args ...Value) Value {
	s.Push(function)
	for _, v := range args {
		s.Push(v)
	}
	s.Call(len(args), 1)
	return s.Pop()
}

// beginCall calls the value in a stack slot. The arguments are the values above that slot. For a Lua function it only
// pushes the frame, and for a Native it runs the whole call. It returns false if the Native has yielded.
func (s *State) beginCall(slot, wanted int) bool {
	c := s.callee(slot)
	if c.native == nil {
		s.enter(c, slot, wanted)
		return true
	}
	return s.callNative(c, slot, wanted)
}

// callee returns the function in a slot. A value that is not a function is replaced by its __call metamethod, and
// becomes the first argument.
func (s *State) callee(slot int) *closure {
	if !s.stack[slot].IsFunction() {
		s.insertCallHandler(slot)
	}
	return s.closure(s.stack[slot])
}

func (s *State) insertCallHandler(slot int) {
	handler := s.metamethod(s.stack[slot], nameCall)
	if !handler.IsFunction() {
		s.operandError("call", s.stack[slot], s.registerOf(slot))
	}
	s.Push(Nil)
	copy(s.stack[slot+1:s.top], s.stack[slot:])
	s.stack[slot] = handler
}

func (s *State) callNative(c *closure, slot, wanted int) bool {
	if s.framesAreFull() {
		s.growFrames()
	}
	s.pushFrame(c, slot+1, slot, wanted)
	s.base = slot + 1
	n := c.native(s)
	if n == yielded {
		return false
	}
	s.leave(s.top-n, n)
	s.safePoint()
	return true
}

// enter pushes the frame of a Lua function. The extra arguments of a vararg function stay below its registers.
func (s *State) enter(c *closure, slot, wanted int) {
	f, base, args := c.function, slot+1, s.top-slot-1
	if f.isVararg {
		base = s.top
	}
	s.needStack(base + window)
	for i := args; i < f.params; i++ {
		s.stack[base+i] = Nil
	}
	if s.framesAreFull() {
		s.growFrames()
	}
	s.pushFrame(c, base, slot, wanted)
	if !f.isVararg {
		return
	}
	if f.params > 0 {
		copy(s.stack[base:], s.stack[slot+1:slot+1+min(args, f.params)])
	}
	s.stack[base+f.params] = Nil
	if f.needsArg {
		extra := s.varargs(s.frame())
		t := s.NewTable(len(extra), 1)
		copy(t.array, extra)
		s.SetField(t, "n", Int(len(extra)))
		s.stack[base+f.params] = t.Value()
	}
}

func (s *State) varargs(f *frame) []Value {
	return s.stack[min(f.slot+1+f.closure.function.params, f.base):f.base]
}

// leave pops a frame, and moves its n results, which start at the given slot, to the caller's result slots.
func (s *State) leave(first, n int) {
	f := s.frame()
	s.frames = s.frames[:len(s.frames)-1]
	wanted := f.wanted
	if wanted == 1 && n > 0 {
		s.stack[f.slot], s.top = s.stack[first], f.slot+1
		return
	}
	if wanted == AllResults {
		wanted = n
	}
	s.top = f.slot + wanted
	s.needStack(s.top)
	for i, results := 0, s.stack[f.slot:s.top]; i < len(results); i++ {
		if i < n {
			results[i] = s.stack[first+i]
		} else {
			results[i] = Nil
		}
	}
}

// tailCall replaces the running Lua function by a call of the value in a slot. It returns false after a yield.
func (s *State) tailCall(slot int) bool {
	c := s.callee(slot)
	if c.native != nil {
		return s.callNative(c, slot, AllResults) // the next instruction returns the Native's results
	}
	old := *s.frame()
	s.closeUpvalues(old.base)
	s.needStack(s.top + window)
	s.top = old.slot + copy(s.stack[old.slot:], s.stack[slot:s.top])
	s.frames = s.frames[:len(s.frames)-1]
	s.enter(c, old.slot, old.wanted)
	s.frame().tailCalls = old.tailCalls + 1
	return true
}

// ProtectedCall is like Call, but catches errors. After an error it returns false, and the function and its arguments
// have been replaced by the error value. The handler, if not nil, runs while the frames of the failed call still exist,
// and returns the error value to use.
func (s *State) ProtectedCall(args, results int, handler func(s *State, err Value) Value) bool {
	slot, frames, base, depth, buffered := s.top-args-1, len(s.frames), s.base, s.depth, s.bufferedBytes
	if s.try(func() { s.Call(args, results) }) {
		return true
	}
	if s.interrupted && depth > 0 {
		s.Raise(s.thrown)
	}
	s.depth, s.bufferedBytes, s.interrupted = depth, buffered, false
	if handler != nil {
		s.runHandler(handler)
		if s.interrupted && depth > 0 {
			s.Raise(s.thrown)
		}
	}
	s.closeUpvalues(slot)
	s.frames, s.base, s.depth, s.bufferedBytes, s.interrupted = s.frames[:frames], base, depth, buffered, false
	s.stack[slot], s.top, s.thrown = s.thrown, slot+1, Nil
	return false
}

func (s *State) runHandler(handler func(s *State, err Value) Value) {
	if len(s.frames) > 0 && s.frame().closure.function != nil {
		s.top = max(s.top, s.frame().top())
	}
	was := s.inHandler
	s.inHandler = true
	if !s.try(func() { s.thrown = handler(s, s.thrown) }) && !s.interrupted && s.thrown != s.names[nameNoMemory] {
		s.thrown = s.names[nameHandlerFailed]
	}
	s.inHandler = was
}

// Protect runs f, which may use any method of the State. If f raises a Lua error, Protect returns the error value.
func (s *State) Protect(f func()) (err Value, failed bool) {
	top, frames, base, depth, buffered := s.top, len(s.frames), s.base, s.depth, s.bufferedBytes
	if s.try(f) {
		return Nil, false
	}
	s.closeUpvalues(top)
	s.top, s.frames, s.base, s.depth, s.bufferedBytes = top, s.frames[:frames], base, depth, buffered
	err, s.thrown, s.interrupted = s.thrown, Nil, false
	return err, true
}

// unwinding is the value of the panic that carries a Lua error; the error itself is State.thrown.
type unwinding struct{}

// The method `try` runs f, and reports whether it ended without a Lua error.
func (s *State) try(f func()) (ok bool) {
	defer func() {
		if !ok {
			if r := recover(); r != nil && r != (unwinding{}) {
				panic(r)
			}
		}
	}()
	f()
	return true
}
