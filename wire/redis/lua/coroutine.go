package lua

// coroutine is a value of type thread. Lua 5.1 cannot yield across a Native, so a suspended coroutine has nothing
// on Go's stack: `resume` calls `execute`, and a yield makes `execute` return.
type coroutine struct {
	thread             // while the coroutine runs, State.thread is the valid copy
	resumer *coroutine // nil unless this coroutine's status is "running" or "normal"
	depth   int        // State.depth when the coroutine was resumed; it may yield only at that depth
	handle  uint32
	status  status
}

type status uint8

const (
	statusSuspended status = iota
	statusRunning
	statusNormal
	statusDead
)

var statusNames = [...]string{"suspended", "running", "normal", "dead"}

// yielded is the value that the Native for coroutine.yield returns instead of a number of results.
const yielded = -1

func (s *State) newCoroutine() *coroutine {
	s.charge(coroutineBytes + initialStack*valueBytes)
	co, h := s.coroutines.alloc()
	co.stack, co.handle = s.valuePool.get(initialStack), h
	clear(co.stack)
	return co
}

func (s *State) releaseCoroutine(co *coroutine) {
	co.closeUpvalues(0)
	s.usedBytes -= coroutineBytes + s.valuePool.put(co.stack) + cap(co.frames)*frameBytes
	*co = coroutine{}
}

func (s *State) openCoroutine() {
	s.SetField(s.globals, "coroutine", s.NewLibrary([]Export{
		{"create", coroutineCreate}, {"resume", coroutineResume}, {"running", coroutineRunning}, {"status", coroutineStatus},
		{"wrap", coroutineWrap}, {"yield", coroutineYield},
	}).Value())
}

func (s *State) switchTo(co *coroutine) {
	s.current.thread = s.thread
	s.current, s.thread, co.status = co, co.thread, statusRunning
}

// resume runs a coroutine with the given number of arguments from the top of the stack. It replaces the arguments with
// the values that the coroutine yields or returns, or with the coroutine's error.
func (s *State) resume(co *coroutine, args int) (results int, ok bool) {
	s.top -= args
	if co.status != statusSuspended {
		return s.Return(s.NewString("cannot resume " + statusNames[co.status] + " coroutine")), false
	}
	if s.depth >= maxDepth {
		return s.Return(s.NewString("C stack overflow")), false
	}
	resumer, depth, buffered, values := s.current, s.depth, s.bufferedBytes, s.stack[s.top:s.top+args]
	co.resumer, co.depth, resumer.status = resumer, depth+1, statusNormal
	s.switchTo(co)
	s.depth++
	ok = s.try(func() { s.continueWith(values) })
	s.depth, s.bufferedBytes = depth, buffered
	s.switchTo(resumer)
	co.resumer, co.status = nil, statusDead
	if !ok {
		co.closeUpvalues(0)
		co.frames, co.top = co.frames[:0], 0
		if s.interrupted {
			s.Raise(s.thrown)
		}
		return s.Return(s.thrown), false
	}
	first := 0
	if len(co.frames) > 0 {
		co.status, first = statusSuspended, co.frame().base
	}
	values, co.top = co.stack[first:co.top], first
	for _, v := range values {
		s.Push(v)
	}
	return len(values), true
}

// continueWith passes values to the running coroutine: as the arguments of its function on the first resume, and as the
// results of its yield afterwards.
func (s *State) continueWith(values []Value) {
	for _, v := range values {
		s.Push(v)
	}
	if len(s.frames) == 0 {
		s.beginCall(0, AllResults)
	} else {
		s.leave(s.top-len(values), len(values))
	}
	s.execute(0)
}

func (s *State) checkCoroutine(n int) *coroutine {
	if s.Arg(n).Type() != TypeThread {
		s.ArgError(n, "coroutine expected")
	}
	return s.coroutines.objects[s.Arg(n).handle()]
}

func coroutineCreate(s *State) int {
	body := s.Arg(1)
	if !body.IsFunction() || s.closure(body).native != nil {
		s.ArgError(1, "Lua function expected")
	}
	co := s.newCoroutine()
	co.stack[0], co.top = body, 1
	return s.Return(tagged(tagThread, co.handle))
}

func coroutineResume(s *State) int {
	n, ok := s.resume(s.checkCoroutine(1), s.ArgCount()-1)
	s.stack[s.base] = Bool(ok)
	return 1 + n
}

func coroutineWrap(s *State) int {
	coroutineCreate(s)
	wrapper := s.newNative(resumeWrapped)
	wrapper.bound[0] = s.Pop()
	return s.Return(wrapper.value())
}

func resumeWrapped(s *State) int {
	n, ok := s.resume(s.coroutines.objects[s.bound()[0].handle()], s.ArgCount())
	if !ok {
		s.raiseAt(s.Pop(), 1)
	}
	return n
}

func coroutineYield(s *State) int {
	if s.current.resumer == nil || s.depth != s.current.depth {
		s.runtimeError("attempt to yield across metamethod/C-call boundary")
	}
	return yielded
}

func coroutineStatus(s *State) int {
	return s.Return(s.NewString(statusNames[s.checkCoroutine(1).status]))
}

func coroutineRunning(s *State) int {
	if s.current.resumer == nil {
		return s.Return(Nil)
	}
	return s.Return(tagged(tagThread, s.current.handle))
}
