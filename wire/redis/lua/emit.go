package lua

import "math"

// The compiler makes one pass and builds no tree. The parser describes each expression by an operand, and the
// emitter delays the expression's code until the parser knows where the value has to go.

// operand is an expression whose last step has not been emitted.
type operand struct {
	kind     operandKind
	index    int      // a register, an upvalue or a pc; see the kinds
	key      int      // the register of an operandIndex's key
	value    Value    // a constant, a global's name, or a constant key
	variable variable // where the value comes from
	onTrue   jumpList // the exits of "or"
	onFalse  jumpList // the exits of "and"
}

type operandKind uint8

const (
	operandNone      operandKind = iota // an empty list
	operandConstant                     // the constant in the field `value`
	operandLocal                        // the variable in the register `index`
	operandUpvalue                      // the upvalue numbered `index`
	operandGlobal                       // the global whose name is in the field `value`
	operandIndex                        // R[index][R[key]]
	operandField                        // R[index][value], for a string
	operandItem                         // R[index][value], for a small positive integer
	operandRegister                     // a value in the register `index`
	operandPending                      // the result of the instruction at `index`, whose target register is not yet set
	operandCondition                    // true if the comparison at instruction `index` jumps
	operandCall                         // the results of the call at instruction `index`
	operandVararg                       // the values of the "..." at instruction `index`
)

func constant(v Value) operand { return operand{kind: operandConstant, value: v} }

func (e *operand) hasJumps() bool   { return e.onTrue != noJumps || e.onFalse != noJumps }
func (e *operand) isConstant() bool { return e.kind == operandConstant && !e.hasJumps() }
func (e *operand) isNumber() bool   { return e.isConstant() && e.value.IsNumber() }
func (e *operand) isMultiple() bool { return e.kind == operandCall || e.kind == operandVararg }
func (e *operand) isVariable() bool { return e.kind >= operandLocal && e.kind <= operandItem }
func (e *operand) isIndexed() bool  { return e.kind >= operandIndex && e.kind <= operandItem }

// jumpList is a linked list of jumps whose target is not yet known. Its value is 1 + the pc of the first jump, and that
// jump's field x holds the rest of the list.
type jumpList int32

const noJumps jumpList = 0

// emitter generates the code of one function.
type emitter struct {
	*prototype
	parser  *parser
	outer   *emitter
	line    int     // of the definition; 0 for the main function
	locals  []int32 // the name of the variable in each register
	active  int     // number of locals that are in scope
	free    int     // the first free register
	block   *block
	holds   [maxRegisters]variable // what each temporary register was loaded from
	argSlot int                    // the register of the implicit variable "arg"; -1 if there is none
	usesDot bool                   // the function contains "..."
}

func (f *emitter) pc() int { return len(f.code) }

func (f *emitter) emit(i instruction) int {
	if f.parser.instructions++; f.parser.instructions > maxInstructions {
		f.parser.fail("chunk is too large")
	}
	f.code, f.lines = append(f.code, i), append(f.lines, int32(f.parser.lastLine))
	return len(f.code) - 1
}

func (f *emitter) emitABC(op opcode, a, b, c int) int {
	return f.emit(instruction{op: op, a: uint8(a), b: uint8(b), c: uint8(c)})
}

// emitKeyed emits an instruction that has a constant key.
func (f *emitter) emitKeyed(op opcode, a, b, c int, key Value) int {
	x := int32(arrayIndex(key))
	if key.IsString() {
		x = f.parser.hashText(key.handle())
	}
	return f.emit(instruction{op, uint8(a), uint8(b), uint8(c), x, key})
}

// setLine attributes the last instruction to a line.
func (f *emitter) setLine(line int) { f.lines[len(f.lines)-1] = int32(line) }

// nameOperand records which variable a register holds at the instruction pc.
func (f *emitter) nameOperand(pc, register int) {
	v := f.holds[register]
	if register < f.active {
		v = variable{variableLocal, f.locals[register]}
	}
	if v.kind != variableNone {
		f.operands = append(f.operands, operandName{int32(pc), uint8(register), v})
	}
}

// needRegisters makes the frame large enough for n registers above those in use.
func (f *emitter) needRegisters(n int) {
	if f.free+n >= maxRegisters {
		f.parser.failAtToken("function or expression too complex")
	}
	f.registers = max(f.registers, f.free+n)
}

// reserve takes the next n registers, and returns the first.
func (f *emitter) reserve(n int) int {
	f.needRegisters(n)
	clear(f.holds[f.free : f.free+n])
	f.free += n
	return f.free - n
}

// releaseRegister frees a register unless a variable lives in it. Temporaries form a stack, so only the count of
// temporaries matters, not which one is freed.
func (f *emitter) releaseRegister(register int) {
	if register >= f.active {
		f.free--
	}
}

func (f *emitter) release(e *operand) {
	if e.kind == operandRegister {
		f.releaseRegister(e.index)
	}
}

func (f *emitter) emitJump() jumpList { return jumpList(f.emit(instruction{op: opJump}) + 1) }

// join returns the union of two lists. Its running time is proportional to the length of the second list.
func (f *emitter) join(list, more jumpList) jumpList {
	if more == noJumps {
		return list
	}
	last := &f.code[more-1]
	for last.x != 0 {
		last = &f.code[last.x-1]
	}
	last.x = int32(list)
	return more
}

// patchHere makes the jumps go to the next instruction, and discards the values that they carry.
func (f *emitter) patchHere(list jumpList) {
	f.dropValues(list)
	f.patch(list, 0, 0, f.pc())
}

// patch sets the targets of the jumps in a list. A jump that carries a value stores it in the register and goes to
// withValue. The other jumps go to withoutValue.
func (f *emitter) patch(list jumpList, register, withValue, withoutValue int) {
	for list != noJumps {
		i := &f.code[list-1]
		list, i.x = jumpList(i.x), int32(withoutValue)
		if i.op == opTestSet {
			if i.a, i.x = uint8(register), int32(withValue); i.a == i.b {
				i.op = opTest
			}
		}
	}
}

func (f *emitter) dropValues(list jumpList) {
	for ; list != noJumps; list = jumpList(f.code[list-1].x) {
		if i := &f.code[list-1]; i.op == opTestSet {
			i.op = opTest
		}
	}
}

// needsBoolean reports whether one of the jumps carries no value.
func (f *emitter) needsBoolean(list jumpList) bool {
	for ; list != noJumps; list = jumpList(f.code[list-1].x) {
		if f.code[list-1].op != opTestSet {
			return true
		}
	}
	return false
}

// setResults makes a call or "..." produce n values, or all its values if n is AllResults. The values start at the next
// free register.
func (f *emitter) setResults(e *operand, n int) {
	i := &f.code[e.index]
	i.c = uint8(n + 1)
	if e.kind == operandVararg {
		i.a = uint8(f.reserve(1))
	}
}

// read emits the instruction that reads a variable, and cuts a list of results to one.
func (f *emitter) read(e *operand) {
	switch e.kind {
	case operandLocal:
		e.kind = operandRegister
		return
	case operandCall:
		e.kind, e.index = operandRegister, int(f.code[e.index].a)
		return
	case operandVararg:
	case operandUpvalue:
		e.index = f.emitABC(opGetUpvalue, 0, e.index, 0)
	case operandGlobal:
		e.index = f.emitKeyed(opGetGlobal, 0, 0, 0, e.value)
	case operandIndex, operandField, operandItem:
		f.nameOperand(f.pc(), e.index)
		f.releaseRegister(e.index)
		switch e.kind {
		case operandIndex:
			f.releaseRegister(e.key)
			e.index = f.emitABC(opGetIndex, 0, e.index, e.key)
		case operandField:
			e.index = f.emitKeyed(opGetField, 0, e.index, 0, e.value)
		default:
			e.index = f.emitKeyed(opGetItem, 0, e.index, 0, e.value)
		}
	default:
		return
	}
	e.kind = operandPending
}

// place puts e's value into a register, for the case in which none of e's jumps is taken.
func (f *emitter) place(e *operand, register int) {
	switch f.read(e); e.kind {
	case operandConstant:
		f.emit(instruction{op: opLoad, a: uint8(register), k: e.value})
	case operandPending:
		f.code[e.index].a = uint8(register)
	case operandRegister:
		if e.index != register {
			f.emitABC(opMove, register, e.index, 0)
		}
	default:
		return
	}
	e.kind, e.index = operandRegister, register
}

// placeAnywhere is like place, but allocates a new register. It does nothing if e is already in a register.
func (f *emitter) placeAnywhere(e *operand) {
	if e.kind != operandRegister {
		f.place(e, f.reserve(1))
	}
}

// toRegister puts the value of e into a register.
func (f *emitter) toRegister(e *operand, register int) {
	f.place(e, register)
	if e.kind == operandCondition {
		e.onTrue = f.join(e.onTrue, jumpList(e.index+1))
	}
	if e.hasJumps() {
		loadFalse, loadTrue := 0, 0
		if f.needsBoolean(e.onTrue) || f.needsBoolean(e.onFalse) {
			skip := noJumps
			if e.kind != operandCondition {
				skip = f.emitJump()
			}
			loadFalse = f.emit(instruction{op: opLoadJump, a: uint8(register), k: False, x: int32(f.pc() + 2)})
			loadTrue = f.emit(instruction{op: opLoad, a: uint8(register), k: True})
			f.patchHere(skip)
		}
		f.patch(e.onFalse, register, f.pc(), loadFalse)
		f.patch(e.onTrue, register, f.pc(), loadTrue)
		e.variable = variable{}
	}
	f.holds[register] = e.variable
	*e = operand{kind: operandRegister, index: register, variable: e.variable}
}

// push puts the value of e into the next free register.
func (f *emitter) push(e *operand) {
	f.read(e)
	f.release(e)
	f.toRegister(e, f.reserve(1))
}

// toAnyRegister returns a register that holds the value of e.
func (f *emitter) toAnyRegister(e *operand) int {
	switch f.read(e); {
	case e.kind == operandRegister && !e.hasJumps():
	case e.kind == operandRegister && e.index >= f.active:
		f.toRegister(e, e.index)
	default:
		f.push(e)
	}
	return e.index
}

// resolve emits the code for e's pending jumps, and for any pending read of a variable.
func (f *emitter) resolve(e *operand) {
	if e.hasJumps() {
		f.toAnyRegister(e)
	} else {
		f.read(e)
	}
}

// index turns the operand `table`, which is in a register, into table[key].
func (f *emitter) index(table, key *operand) {
	table.value, table.variable = key.value, variable{variableField, f.parser.intern("?")}
	switch {
	case key.isConstant() && key.value.IsString():
		table.kind, table.variable.name = operandField, int32(key.value.handle())
	case key.isConstant() && arrayIndex(key.value) < math.MaxInt32:
		table.kind = operandItem
	default:
		table.kind, table.key = operandIndex, f.toAnyRegister(key)
	}
}

// store emits target = e.
func (f *emitter) store(target, e *operand) {
	if target.kind == operandLocal {
		f.read(e)
		f.release(e)
		f.toRegister(e, target.index)
		return
	}
	source := f.toAnyRegister(e)
	if target.isIndexed() {
		f.nameOperand(f.pc(), target.index)
	}
	switch target.kind {
	case operandUpvalue:
		f.emitABC(opSetUpvalue, 0, target.index, source)
	case operandGlobal:
		f.emitKeyed(opSetGlobal, 0, 0, source, target.value)
	case operandIndex:
		f.emitABC(opSetIndex, target.index, target.key, source)
	case operandField:
		f.emitKeyed(opSetField, target.index, 0, source, target.value)
	case operandItem:
		f.emitKeyed(opSetItem, target.index, 0, source, target.value)
	}
	f.release(e)
}

// jumpIf emits a jump that is taken if e's truth value equals the argument `truth`.
func (f *emitter) jumpIf(e *operand, truth bool) jumpList {
	sense := 0
	if truth {
		sense = 1
	}
	switch f.read(e); {
	case e.kind == operandConstant && e.value.IsTrue() != truth:
		return noJumps
	case e.kind == operandCondition:
		f.code[e.index].a ^= uint8(1 - sense)
		return jumpList(e.index + 1)
	case e.kind == operandPending && f.code[e.index].op == opNot:
		i := &f.code[e.index]
		i.op, i.c = opTest, uint8(1-sense)
		return jumpList(e.index + 1)
	}
	f.placeAnywhere(e)
	f.release(e)
	return jumpList(f.emitABC(opTestSet, 0, e.index, sense) + 1)
}

// continueIfTrue emits code that falls through if e is true, and leaves the other exits in e.onFalse.
func (f *emitter) continueIfTrue(e *operand) {
	e.onFalse = f.join(e.onFalse, f.jumpIf(e, false))
	f.patchHere(e.onTrue)
	e.onTrue = noJumps
}

// continueIfFalse emits code that falls through if e is false, and leaves the other exits in e.onTrue.
func (f *emitter) continueIfFalse(e *operand) {
	e.onTrue = f.join(e.onTrue, f.jumpIf(e, true))
	f.patchHere(e.onFalse)
	e.onFalse = noJumps
}

func (f *emitter) unary(operator tokenKind, e *operand) {
	switch {
	case operator == tokenNot:
		f.not(e)
	case operator == '-' && e.isNumber():
		e.value = number(-e.value.Float())
	default:
		op := opNegate
		if operator == '#' {
			op = opLength
		}
		source := f.toAnyRegister(e)
		f.nameOperand(f.pc(), source)
		f.release(e)
		*e = operand{kind: operandPending, index: f.emitABC(op, 0, source, 0)}
	}
}

func (f *emitter) not(e *operand) {
	switch f.read(e); e.kind {
	case operandConstant:
		e.value = Bool(!e.value.IsTrue())
	case operandCondition:
		f.code[e.index].a ^= 1
	default:
		f.placeAnywhere(e)
		f.release(e)
		e.kind, e.index = operandPending, f.emitABC(opNot, 0, e.index, 0)
	}
	e.onTrue, e.onFalse, e.variable = e.onFalse, e.onTrue, variable{}
	f.dropValues(e.onTrue)
	f.dropValues(e.onFalse)
}

// beforeRight prepares the left operand of a binary operator before the right one is parsed.
func (f *emitter) beforeRight(operator tokenKind, left *operand) {
	switch {
	case operator == tokenAnd:
		f.continueIfTrue(left)
	case operator == tokenOr:
		f.continueIfFalse(left)
	case operator == tokenConcat:
		f.push(left)
	case !left.isConstant():
		f.toAnyRegister(left)
	}
}

// The method `binary` replaces the operand `left` with the result of a binary operator.
func (f *emitter) binary(operator tokenKind, left, right *operand) {
	switch operator {
	case tokenAnd, tokenOr:
		f.read(right)
		right.onTrue, right.onFalse = f.join(left.onTrue, right.onTrue), f.join(left.onFalse, right.onFalse)
		*left = *right
	case tokenConcat:
		f.concat(left, right)
	case tokenEqual, tokenNotEqual, '<', '>', tokenLessEqual, tokenGreaterEqual:
		f.compare(operator, left, right)
	default:
		f.arithmetic(arithmeticOps[operator], left, right)
	}
}

var arithmeticOps = [...]opcode{'+': opAdd, '-': opSub, '*': opMul, '/': opDiv, '%': opMod, '^': opPow}

func (f *emitter) concat(left, right *operand) {
	if f.resolve(right); right.kind != operandPending || f.code[right.index].op != opConcat {
		f.push(right)
		f.nameOperand(f.pc(), right.index)
		f.release(right)
		right.index = f.emitABC(opConcat, 0, 0, right.index)
	}
	f.code[right.index].b = uint8(left.index)
	f.nameOperand(right.index, left.index)
	f.release(left)
	*left = operand{kind: operandPending, index: right.index}
}

func (f *emitter) arithmetic(op opcode, left, right *operand) {
	if left.isNumber() && right.isNumber() {
		if result := calculate(op, left.value.Float(), right.value.Float()); result == result {
			left.value = number(result)
			return
		}
	}
	i := instruction{op: op}
	if right.isNumber() {
		i.op, i.k = op+opAddConstant-opAdd, right.value
	} else {
		i.c = uint8(f.toAnyRegister(right))
	}
	i.b = uint8(f.toAnyRegister(left))
	f.nameOperand(f.pc(), left.index)
	if i.op == op {
		f.nameOperand(f.pc(), right.index)
	}
	f.release(left)
	f.release(right)
	*left = operand{kind: operandPending, index: f.emit(i)}
}

func (f *emitter) compare(operator tokenKind, left, right *operand) {
	i := instruction{op: opEqual, a: 1}
	if !right.isConstant() {
		f.toAnyRegister(right)
	}
	b, c := left, right
	switch operator {
	case tokenNotEqual:
		i.a = 0
	case '<':
		i.op = opLess
	case tokenLessEqual:
		i.op = opLessEqual
	case '>':
		i.op, b, c = opLess, right, left
	case tokenGreaterEqual:
		i.op, b, c = opLessEqual, right, left
	}
	switch {
	case c.isConstant():
		i.op, i.k = i.op+opEqualConstant-opEqual, c.value
	case b.isConstant() && i.op == opEqual:
		i.op, i.k, b = opEqualConstant, b.value, c
	case b.isConstant():
		i.op, i.k, b = i.op+opGreaterConstant-opLess, b.value, c
	default:
		i.c = uint8(c.index)
	}
	i.b = uint8(f.toAnyRegister(b))
	f.release(left)
	f.release(right)
	*left = operand{kind: operandCondition, index: f.emit(i)}
}
