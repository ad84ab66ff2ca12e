package lua

import "math"

// execute runs Lua functions until the number of frames has dropped to `floor`, or until the coroutine yields.
//
// The inner loop has the common case of each instruction. It calls nothing, so that its variables stay in processor
// registers. Every other case saves the pc and exits the inner loop, and the outer loop then loads the frame again.
//
// The bits of a non-numeric value decode as a NaN. Arithmetic and comparisons therefore check only whether their result
// is ordered, and leave real NaNs to the slow path together with strings and metamethods.
func (s *State) execute(floor int) {
	for {
		f := s.frame()
		code, pc := f.closure.function.code, f.pc
		r := (*[window]Value)(s.stack[f.base:])
		var i *instruction
		for {
			i = &code[pc]
			pc++
			switch i.op {
			case opMove:
				r[i.a] = r[i.b]
				continue
			case opLoad:
				r[i.a] = i.k
				continue
			case opLoadJump:
				r[i.a], pc = i.k, int(i.x)
				continue
			case opLoadNil:
				for n := i.a; n <= i.b; n++ {
					r[n] = Nil
				}
				continue
			case opGetUpvalue:
				r[i.a] = *f.closure.upvalues[i.b].value
				continue
			case opSetUpvalue:
				*f.closure.upvalues[i.b].value = r[i.c]
				continue
			case opGetGlobal:
				if v := f.closure.env.field(i.k, uint32(i.x)); v != Nil {
					r[i.a] = v
					continue
				}
			case opGetField:
				if t := s.Table(r[i.b]); t != nil {
					if v := t.field(i.k, uint32(i.x)); v != Nil || t.meta == nil {
						r[i.a] = v
						continue
					}
				}
			case opMethod: // the fast path finds a method of a string, or of a table's class
				object, meta := r[i.b], s.stringMeta
				if t := s.Table(object); t != nil && t.field(i.k, uint32(i.x)) == Nil {
					meta = t.meta
				} else if !object.IsString() {
					break
				}
				if meta == nil {
					break
				}
				if class := s.Table(meta.field(s.names[nameIndex], indexHash)); class != nil {
					if v := class.field(i.k, uint32(i.x)); v != Nil {
						r[i.a], r[i.a+1] = v, object
						continue
					}
				}
			case opGetItem:
				if t := s.Table(r[i.b]); t != nil && uint(i.x) < uint(len(t.array)) {
					if v := t.array[i.x]; v != Nil || t.meta == nil {
						r[i.a] = v
						continue
					}
				}
			case opGetIndex:
				if t := s.Table(r[i.b]); t != nil {
					if n := arrayIndex(r[i.c]); n < uint(len(t.array)) {
						if v := t.array[n]; v != Nil || t.meta == nil {
							r[i.a] = v
							continue
						}
					} else if key := r[i.c]; key.IsString() {
						if v := t.field(key, s.strings.objects[key.handle()].keyHash); v != Nil {
							r[i.a] = v
							continue
						}
					}
				}
			case opSetField:
				if t := s.Table(r[i.a]); t != nil && !t.readOnly {
					if n := t.findFrom(int(uint32(i.x))&(len(t.nodes)-1), i.k); n >= 0 && (t.meta == nil || t.nodes[n].value != Nil) {
						t.nodes[n].value = r[i.c]
						continue
					}
				}
			case opSetItem:
				if t := s.Table(r[i.a]); t != nil && uint(i.x) < uint(len(t.array)) && t.meta == nil && !t.readOnly {
					t.array[i.x] = r[i.c]
					continue
				}
			case opSetIndex:
				if t := s.Table(r[i.a]); t != nil && !t.readOnly {
					if n := arrayIndex(r[i.b]); n < uint(len(t.array)) && (t.meta == nil || t.array[n] != Nil) {
						t.array[n] = r[i.c]
						continue
					} else if key := r[i.b]; key.IsString() && t.meta == nil {
						if n := t.findFrom(int(s.strings.objects[key.handle()].keyHash)&(len(t.nodes)-1), key); n >= 0 {
							t.nodes[n].value = r[i.c]
							continue
						}
					}
				}
			case opAdd:
				if x := r[i.b].Float() + r[i.c].Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opSub:
				if x := r[i.b].Float() - r[i.c].Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opMul:
				if x := r[i.b].Float() * r[i.c].Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opDiv:
				if x := r[i.b].Float() / r[i.c].Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opMod:
				if x, ok := positiveModulo(r[i.b].Float(), r[i.c].Float()); ok {
					r[i.a] = number(x)
					continue
				}
			case opAddConstant:
				if x := r[i.b].Float() + i.k.Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opSubConstant:
				if x := r[i.b].Float() - i.k.Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opMulConstant:
				if x := r[i.b].Float() * i.k.Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opDivConstant:
				if x := r[i.b].Float() / i.k.Float(); x == x {
					r[i.a] = number(x)
					continue
				}
			case opModConstant:
				if x, ok := positiveModulo(r[i.b].Float(), i.k.Float()); ok {
					r[i.a] = number(x)
					continue
				}
			case opNegate:
				if x := r[i.b].Float(); x == x {
					r[i.a] = number(-x)
					continue
				}
			case opNot:
				r[i.a] = Bool(!r[i.b].IsTrue())
				continue
			case opJump:
				pc = int(i.x)
				continue
			case opLoop:
				if s.budget--; s.budget > 0 {
					pc = int(i.x)
					continue
				}
			case opEqual:
				if b, c := r[i.b], r[i.c]; !b.IsTable() || b == c || !c.IsTable() {
					pc = i.branch(rawEqual(b, c), pc)
					continue
				}
			case opEqualConstant:
				b := r[i.b]
				pc = i.branch(b == i.k || b.Float() == i.k.Float(), pc)
				continue
			case opLess:
				if b, c := r[i.b].Float(), r[i.c].Float(); b < c || b >= c {
					pc = i.branch(b < c, pc)
					continue
				}
			case opLessEqual:
				if b, c := r[i.b].Float(), r[i.c].Float(); b <= c || b > c {
					pc = i.branch(b <= c, pc)
					continue
				}
			case opLessConstant:
				if b, c := r[i.b].Float(), i.k.Float(); b < c || b >= c {
					pc = i.branch(b < c, pc)
					continue
				}
			case opLessEqualConstant:
				if b, c := r[i.b].Float(), i.k.Float(); b <= c || b > c {
					pc = i.branch(b <= c, pc)
					continue
				}
			case opGreaterConstant:
				if b, c := r[i.b].Float(), i.k.Float(); b > c || b <= c {
					pc = i.branch(b > c, pc)
					continue
				}
			case opGreaterEqualConstant:
				if b, c := r[i.b].Float(), i.k.Float(); b >= c || b < c {
					pc = i.branch(b >= c, pc)
					continue
				}
			case opTest:
				if r[i.b].IsTrue() == (i.c != 0) {
					pc = int(i.x)
				}
				continue
			case opTestSet:
				if v := r[i.b]; v.IsTrue() == (i.c != 0) {
					r[i.a], pc = v, int(i.x)
				}
				continue
			case opForLoop:
				limit, step := r[i.a+1].Float(), r[i.a+2].Float()
				x := r[i.a].Float() + step
				if !(step > 0 && x <= limit || !(step > 0) && x >= limit) {
					continue
				}
				r[i.a], r[i.a+3] = number(x), number(x)
				if s.budget--; s.budget > 0 {
					pc = int(i.x)
					continue
				}
			}
			break
		}
		f.pc = pc
		switch a := f.base + int(i.a); i.op {
		case opCall:
			if i.b != 0 {
				s.top = a + int(i.b)
			}
			s.spend(1)
			if c := s.callee(a); c.native == nil {
				s.enter(c, a, int(i.c)-1)
			} else if !s.callNative(c, a, int(i.c)-1) {
				return
			}
		case opTailCall:
			if i.b != 0 {
				s.top = a + int(i.b)
			}
			if s.spend(1); !s.tailCall(a) {
				return
			}
		case opReturn:
			n := int(i.b) - 1
			if n == AllResults {
				n = s.top - a
			}
			s.closeUpvalues(f.base)
			if s.leave(a, n); len(s.frames) == floor {
				return
			}
		case opIterate:
			s.iterate(f, i, r)
		default:
			s.step(f, i, r)
		}
	}
}

var indexHash = hashKey(nameTexts[nameIndex])

// branch returns the pc that follows a comparison with the given result.
func (i *instruction) branch(result bool, next int) int {
	if result == (i.a != 0) {
		return int(i.x)
	}
	return next
}

// positiveModulo is a % b if the quotient is positive and small enough to be rounded down by a conversion.
func positiveModulo(a, b float64) (result float64, ok bool) {
	q := a / b
	return a - float64(float64(int64(q))*b), q > 0 && q < 1<<62
}

func calculate(op opcode, a, b float64) float64 {
	switch op {
	case opAdd:
		return a + b
	case opSub:
		return a - b
	case opMul:
		return a * b
	case opDiv:
		return a / b
	case opMod:
		return a - float64(math.Floor(a/b)*b) // the conversion forbids a fused multiply-add
	}
	return pow(a, b)
}

// step executes an instruction in full. A metamethod may move the stack and the frames, so f and r are valid only
// until the first call that can run a metamethod.
func (s *State) step(f *frame, i *instruction, r *[window]Value) {
	a, b, c, top := f.base+int(i.a), int(i.b), int(i.c), s.top
	s.top = f.top()
	var result Value
	switch i.op {
	case opGetGlobal:
		result = s.index(f.closure.env.Value(), i.k, noRegister)
	case opGetIndex:
		result = s.index(r[b], r[c], b)
	case opGetField, opGetItem:
		result = s.index(r[b], i.k, b)
	case opMethod:
		object := r[b]
		result = s.index(object, i.k, b)
		s.stack[a+1] = object
	case opAdd, opSub, opMul, opDiv, opMod, opPow:
		result = s.arithmetic(i.op, r[b], r[c], b, c)
	case opAddConstant, opSubConstant, opMulConstant, opDivConstant, opModConstant, opPowConstant:
		result = s.arithmetic(i.op-opAddConstant+opAdd, r[b], i.k, b, noRegister)
	case opNegate:
		result = s.negate(r[b], b)
	case opLength:
		result = s.length(r[b], b)
	case opConcat:
		result = s.concat(f.base, b, c)
	case opNewTable:
		result = s.NewTable(int(i.x), int(i.k.Float())).Value()
	case opClosure:
		result = s.instantiate(f, f.closure.function.children[i.x])
	case opSetList:
		if b != 0 {
			top = a + b
		}
		s.storeItems(s.Table(r[i.a]), int(i.x), s.stack[a+1:top])
		return
	case opVararg:
		s.loadVarargs(f, a, c-1)
		return
	default:
		s.stepWithoutResult(f, i, r)
		return
	}
	s.stack[a] = result
	s.safePoint()
}

func (s *State) stepWithoutResult(f *frame, i *instruction, r *[window]Value) {
	jump, sense := true, i.a != 0
	switch i.op {
	case opSetGlobal:
		s.assign(f.closure.env.Value(), i.k, r[i.c], noRegister)
		return
	case opSetIndex:
		s.assign(r[i.a], r[i.b], r[i.c], int(i.a))
		return
	case opSetField, opSetItem:
		s.assign(r[i.a], i.k, r[i.c], int(i.a))
		return
	case opClose:
		s.closeUpvalues(f.base + int(i.a))
		return
	case opEqual:
		jump = s.equalTables(r[i.b], r[i.c]) == sense
	case opLess:
		jump = s.less(r[i.b], r[i.c]) == sense
	case opLessEqual:
		jump = s.lessEqual(r[i.b], r[i.c]) == sense
	case opLessConstant:
		jump = s.less(r[i.b], i.k) == sense
	case opLessEqualConstant:
		jump = s.lessEqual(r[i.b], i.k) == sense
	case opGreaterConstant:
		jump = s.less(i.k, r[i.b]) == sense
	case opGreaterEqualConstant:
		jump = s.lessEqual(i.k, r[i.b]) == sense
	case opForPrepare:
		start, limit, step := s.forValue(r[i.a], "initial value"), s.forValue(r[i.a+1], "limit"), s.forValue(r[i.a+2], "step")
		r[i.a], r[i.a+1], r[i.a+2] = Number(start-step), Number(limit), Number(step)
	case opLoop, opForLoop:
		s.poll()
	}
	if jump {
		s.frame().pc = int(i.x)
	}
}

func (s *State) forValue(v Value, what string) float64 {
	f, ok := s.ToNumber(v)
	if !ok {
		s.runtimeError("'for' " + what + " must be a number")
	}
	return f
}

// storeItems stores the items of a table constructor, starting at the key offset+1.
func (s *State) storeItems(t *Table, offset int, items []Value) {
	if end := offset + len(items); end > len(t.array) {
		s.resize(t, end, len(t.nodes))
	}
	copy(t.array[offset:], items)
}

func (s *State) loadVarargs(f *frame, slot, wanted int) {
	if wanted == AllResults {
		wanted = len(s.varargs(f))
		s.needStack(slot + wanted)
		s.top = slot + wanted
		s.budget -= wanted / bytesPerStep
	}
	target := s.stack[slot : slot+wanted]
	clear(target[copy(target, s.varargs(f)):])
}

// iterate runs one iteration of a generic `for` loop. If the generator is Lua's `next`, iterate keeps the position of
// the traversal in R[a+3].
func (s *State) iterate(f *frame, i *instruction, r *[window]Value) {
	s.spend(1)
	kind, t := iteratorKind(0), s.Table(r[i.a+1])
	if r[i.a].IsFunction() && t != nil && i.c <= 2 {
		kind = s.closure(r[i.a]).iterator
	}
	var key, value Value
	switch control := r[i.a+2]; {
	case kind == iteratorNext:
		position := int(arrayIndex(r[i.a+3])) + 1
		if t.keyBefore(position) != control { // the first round, or the table has been resized
			position = s.positionAfter(t, control)
		}
		key, value, position = t.Next(position)
		r[i.a+3] = Int(position)
	case kind == iteratorItems && control.IsNumber():
		n := int(Truncate(control.Float())) + 1
		if value = t.GetInt(n); value != Nil {
			key = Int(n)
		}
	default:
		a := f.base + int(i.a)
		r[i.a+4], r[i.a+5], r[i.a+6] = r[i.a], r[i.a+1], control
		s.top = a + 7
		s.Call(2, int(i.c))
		if key := s.stack[a+4]; key != Nil {
			s.stack[a+2], s.frame().pc = key, int(i.x)
		}
		return
	}
	if key != Nil {
		r[i.a+2], r[i.a+4], r[i.a+5], f.pc = key, key, value, int(i.x)
	}
}
