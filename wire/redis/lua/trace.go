package lua

import "slices"

// Tracing describes a static analysis: it finds all calls of some library functions, and determines which of their
// arguments are certain to be elements of one list. It is a forward data-flow analysis of the compiled code. The
// analysis fails as soon as the list, the library or one of the functions could be used in an untrackable way,
// for example by being stored in a table or passed to another function.
type Tracing struct {
	List      string   // the global that holds the list, which has no metatable
	Libraries []string // the globals that hold the library; they and the library are read-only
	Functions []string // the library's functions to trace
	Harmless  []string // the other globals that the code may read, besides ipairs, pairs and unpack
}

// A TracedCall is a call of one of the functions, with a constant string as its first argument.
type TracedCall struct {
	Name     string // the first argument
	InList   []bool // for each argument, whether it is known to be an element of the list or nil
	Variadic bool   // the last argument may expand to any number of values
}

// Trace returns the calls that a chunk can make. ok is false if the result may be missing some calls.
func (c *Chunk) Trace(config *Tracing) (calls []TracedCall, ok bool) {
	return trace(config, c, c.main, kindOther)
}

// Tracer returns a Go function that works like Chunk.Trace, but analyzes the Lua function v. The first parameter of v
// is the list. The returned function does not refer to the State.
func (s *State) Tracer(v Value) func(*Tracing) ([]TracedCall, bool) {
	f := s.closure(v).function
	if f == nil || len(f.captures) > 0 || f.params == 0 && f.isVararg {
		return func(*Tracing) ([]TracedCall, bool) { return nil, false }
	}
	chunk, p, first := f.unit.chunk, f.source, kindOther
	if p.params > 0 {
		first = kindList
	}
	return func(config *Tracing) ([]TracedCall, bool) { return trace(config, chunk, p, first) }
}

// kind is what the analysis knows about a value. A value of kindList or a later kind must not escape.
type kind uint8

const (
	kindOther   kind = iota
	kindText         // a constant string
	kindElement      // an element of the list, or nil
	kindUnpack
	kindPairs // pairs or ipairs
	kindList
	kindLibrary
	kindFunction
	kindIterator // an iterator over the list
	kindMixed    // has one of the previous four kinds on only some paths
)

// tracedValue is the state of a register or an upvalue.
type tracedValue struct {
	kind   kind
	frozen bool   // a closure relies on its kind
	shared bool   // a closure may assign to it
	text   uint32 // for kindText, the index in Chunk.texts
}

func (v tracedValue) merge(w tracedValue) tracedValue {
	merged := tracedValue{frozen: v.frozen || w.frozen, shared: v.shared || w.shared}
	if v.kind == w.kind && v.text == w.text {
		merged.kind, merged.text = v.kind, v.text
	} else if max(v.kind, w.kind) >= kindList {
		merged.kind = kindMixed
	}
	return merged
}

// traceBudget limits the register states that the analysis visits, so that it takes a few milliseconds at most.
const traceBudget = 1 << 20

type tracer struct {
	*Tracing
	chunk  *Chunk
	calls  []TracedCall
	budget int
	failed bool
}

func trace(config *Tracing, chunk *Chunk, p *prototype, firstParameter kind) ([]TracedCall, bool) {
	t := &tracer{Tracing: config, chunk: chunk, budget: traceBudget}
	t.traceFunction(p, nil, firstParameter)
	return t.calls, !t.failed
}

// flow is the state of one function at one instruction.
type flow struct {
	*tracer
	p         *prototype
	upvalues  []tracedValue
	registers []tracedValue
	final     bool // the states are stable: calls and closures are recorded
}

// iteratorRegisters is how far a generic `for` loop writes beyond its first register.
const iteratorRegisters = 7

func (t *tracer) traceFunction(p *prototype, upvalues []tracedValue, firstParameter kind) {
	f := &flow{tracer: t, p: p, upvalues: upvalues}
	states := make([][]tracedValue, len(p.code)) // before each instruction; nil: not reached
	states[0] = make([]tracedValue, p.registers+iteratorRegisters)
	states[0][0].kind = firstParameter
	pending := []int{0}
	reach := func(pc int) {
		changed := states[pc] == nil
		if changed {
			states[pc] = slices.Clone(f.registers)
		}
		for r, old := range states[pc] {
			states[pc][r] = old.merge(f.registers[r])
			changed = changed || states[pc][r] != old
		}
		if changed {
			pending = append(pending, pc)
		}
	}
	for len(pending) > 0 && !t.failed {
		pc := pending[len(pending)-1]
		pending = pending[:len(pending)-1]
		f.registers = append(f.registers[:0], states[pc]...)
		t.budget -= len(f.registers)
		f.require(t.budget > 0)
		f.step(pc, reach)
	}
	f.final = true
	for pc, state := range states {
		if state != nil && !t.failed {
			f.registers = state
			f.step(pc, func(int) {})
		}
	}
}

func (t *tracer) require(condition bool) { t.failed = t.failed || !condition }

// The method `use` records that the values of some registers escape from the analysis.
func (f *flow) use(registers ...uint8) {
	for _, r := range registers {
		f.require(f.registers[r].kind < kindList)
	}
}

func (f *flow) useRange(first, end int) {
	for r := first; r < end; r++ {
		f.require(f.registers[r].kind < kindList)
	}
}

func (f *flow) assign(r int, v tracedValue) {
	target := &f.registers[r]
	f.require(!target.frozen && !(target.shared && v.kind >= kindList))
	if !target.shared {
		target.kind, target.text = v.kind, v.text
	}
}

func (f *flow) assignRange(first, end int) {
	for r := first; r < end; r++ {
		f.assign(r, tracedValue{})
	}
}

// end returns the end of the register range that starts at `first`. `count` is the number of registers plus one. A
// count of 0 means that the range ends with the multiple results of the previous instruction. That instruction's
// register then stands for all of those results.
func (f *flow) end(pc, first int, count uint8) int {
	if count != 0 {
		return first + int(count) - 1
	}
	previous := &f.p.code[pc-1]
	f.require(previous.op == opCall || previous.op == opTailCall || previous.op == opVararg)
	return int(previous.a) + 1
}

// step applies one instruction to the registers, and passes the instruction's successors to the callback `reach`.
func (f *flow) step(pc int, reach func(pc int)) {
	i := &f.p.code[pc]
	a, target := int(i.a), int(i.x)
	switch op := i.op; {
	case op == opReturn:
		f.useRange(a, f.end(pc, a, i.b))
		return
	case op == opJump, op == opLoop:
		reach(target)
		return
	case op == opLoadJump:
		f.assign(a, tracedValue{})
		reach(target)
		return
	case op == opForPrepare:
		f.useRange(a, a+3)
		f.assignRange(a, a+3)
		reach(target)
		return
	case op == opForLoop:
		f.assign(a+3, tracedValue{})
		reach(target)
	case op == opIterate:
		f.iterate(a)
		reach(target)
	case op >= opEqual && op <= opLessEqual:
		f.use(i.b, i.c)
		reach(target)
	case op >= opEqualConstant && op <= opTest:
		f.use(i.b)
		reach(target)
	case op == opTestSet:
		old := f.registers[a]
		f.assign(a, f.registers[i.b])
		reach(target)
		f.registers[a] = old
	default:
		f.apply(pc, i)
	}
	reach(pc + 1)
}

// apply is like the method `step`, for an instruction that does not jump.
func (f *flow) apply(pc int, i *instruction) {
	a := int(i.a)
	switch i.op {
	case opLoadNil:
		f.assignRange(a, int(i.b)+1)
	case opSetUpvalue:
		f.require(f.upvalues[i.b].kind == kindOther)
		f.use(i.c)
	case opSetGlobal:
		f.use(i.c)
	case opSetIndex:
		f.use(i.a, i.b, i.c)
	case opSetField, opSetItem:
		f.use(i.a, i.c)
	case opSetList:
		f.useRange(a, f.end(pc, a+1, i.b))
	case opMethod:
		f.use(i.b)
		f.assignRange(a, a+2)
	case opCall, opTailCall:
		f.call(pc, i)
	case opVararg:
		f.assignRange(a, a+max(int(i.c)-1, 1))
	case opClosure:
		f.closure(i)
	case opClose:
		for r := a; r < len(f.registers); r++ {
			f.registers[r].frozen, f.registers[r].shared = false, false
		}
	default:
		f.assign(a, f.evaluate(i))
	}
}

// evaluate returns the result of an instruction that has one.
func (f *flow) evaluate(i *instruction) (result tracedValue) {
	switch op := i.op; {
	case op == opMove:
		return f.registers[i.b]
	case op == opGetUpvalue:
		return f.upvalues[i.b]
	case op == opLoad && i.k.IsString():
		return tracedValue{kind: kindText, text: i.k.handle()}
	case op == opLoad, op == opNewTable:
	case op == opGetGlobal:
		result.kind = f.global(f.chunk.texts[i.k.handle()])
	case op == opGetField && f.registers[i.b].kind == kindLibrary:
		if slices.Contains(f.Functions, f.chunk.texts[i.k.handle()]) {
			result.kind = kindFunction
		}
	case (op == opGetItem || op == opGetIndex) && f.registers[i.b].kind == kindList:
		result.kind = kindElement
	case op == opLength && f.registers[i.b].kind == kindList:
	case op == opGetIndex, op >= opAdd && op <= opPow:
		f.use(i.b, i.c)
	case op == opGetField, op == opGetItem, op >= opAddConstant && op <= opLength:
		f.use(i.b)
	case op == opConcat:
		f.useRange(int(i.b), int(i.c)+1)
		f.assignRange(int(i.b), int(i.c)+1)
	default:
		f.require(false)
	}
	return result
}

func (t *tracer) global(name string) kind {
	switch {
	case name == t.List:
		return kindList
	case slices.Contains(t.Libraries, name):
		return kindLibrary
	case name == "unpack":
		return kindUnpack
	case name == "ipairs", name == "pairs":
		return kindPairs
	}
	t.require(slices.Contains(t.Harmless, name))
	return kindOther
}

func (f *flow) call(pc int, i *instruction) {
	a := int(i.a)
	end := f.end(pc, a+1, i.b)
	callee, args := f.registers[a].kind, f.registers[a+1:end]
	ofList := len(args) > 0 && args[0].kind == kindList
	var results []kind
	switch {
	case callee == kindFunction:
		f.useRange(a+1, end)
		f.record(args, i.b == 0)
	case callee == kindUnpack && ofList:
		f.useRange(a+2, end)
		results = slices.Repeat([]kind{kindElement}, max(int(i.c)-1, 1))
	case callee == kindPairs && ofList && i.op == opCall && i.b == 2 && i.c == 4:
		results = []kind{kindIterator, kindList}
	default:
		f.useRange(a, end)
	}
	f.assignRange(a, len(f.registers))
	for r, result := range results {
		f.assign(a+r, tracedValue{kind: result})
	}
}

func (f *flow) record(args []tracedValue, variadic bool) {
	if f.require(len(args) > 0 && args[0].kind == kindText); f.failed || !f.final {
		return
	}
	call := TracedCall{Name: f.chunk.texts[args[0].text], Variadic: variadic}
	for _, v := range args {
		call.InList = append(call.InList, v.kind == kindElement)
	}
	f.calls = append(f.calls, call)
}

func (f *flow) iterate(a int) {
	overList := f.registers[a].kind == kindIterator && f.registers[a+1].kind == kindList
	if !overList {
		f.useRange(a, a+3)
	}
	f.assignRange(a+2, len(f.registers))
	if overList {
		f.assign(a+5, tracedValue{kind: kindElement})
	}
}

// closure freezes the captured variables that the analysis tracks. For other captured variables, it discards the known
// kind.
func (f *flow) closure(i *instruction) {
	f.assign(int(i.a), tracedValue{})
	nested := f.p.nested[i.x]
	upvalues := make([]tracedValue, len(nested.captures))
	for n, c := range nested.captures {
		if !c.isLocal {
			upvalues[n] = f.upvalues[c.index]
			continue
		}
		v := &f.registers[c.index]
		if v.kind > kindText {
			v.frozen, upvalues[n].kind = true, v.kind
		} else {
			f.require(!v.frozen)
			*v = tracedValue{shared: true}
		}
	}
	if f.final {
		f.traceFunction(nested, upvalues, kindOther)
	}
}
