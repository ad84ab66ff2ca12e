package lua

import (
	"slices"
	"sort"
)

// instruction is one operation of the virtual machine. a, b and c are mostly registers, written R[a] below.
type instruction struct {
	op      opcode
	a, b, c uint8
	x       int32 // a jump's target, a string key's hashKey, or a count
	k       Value // a constant
}

type opcode uint8

const (
	opMove       opcode = iota // R[a] = R[b]
	opLoad                     // R[a] = k
	opLoadJump                 // R[a] = k; jump
	opLoadNil                  // R[a], ..., R[b] = nil
	opGetUpvalue               // R[a] = upvalue b
	opSetUpvalue               // upvalue b = R[c]
	opGetGlobal                // R[a] = environment[k]
	opSetGlobal                // environment[k] = R[c]
	opGetIndex                 // R[a] = R[b][R[c]]
	opSetIndex                 // R[a][R[b]] = R[c]
	opGetField                 // R[a] = R[b][k], for a string k
	opSetField                 // R[a][k] = R[c], for a string k
	opGetItem                  // R[a] = R[b][k], for the integer k = x+1
	opSetItem                  // R[a][k] = R[c], for the integer k = x+1
	opMethod                   // R[a+1] = R[b]; R[a] = R[b][k]
	opNewTable                 // R[a] = a table with room for x items and k fields
	opSetList                  // R[a][x+i] = R[a+i] for i from 1 to b-1; b = 0: up to the top

	opAdd // R[a] = R[b] + R[c], and so on
	opSub
	opMul
	opDiv
	opMod
	opPow
	opAddConstant // R[a] = R[b] + k, and so on
	opSubConstant
	opMulConstant
	opDivConstant
	opModConstant
	opPowConstant
	opNegate // R[a] = -R[b]
	opNot    // R[a] = not R[b]
	opLength // R[a] = #R[b]
	opConcat // R[a] = R[b] .. ... .. R[c]

	opJump                 // jump forward
	opLoop                 // jump backward
	opEqual                // jump if (R[b] == R[c]) == (a != 0), and so on
	opLess                 //
	opLessEqual            //
	opEqualConstant        // jump if (R[b] == k) == (a != 0), and so on
	opLessConstant         //
	opLessEqualConstant    //
	opGreaterConstant      //
	opGreaterEqualConstant //
	opTest                 // jump if (R[b] is true) == (c != 0)
	opTestSet              // likewise, and R[a] = R[b] before the jump

	opForPrepare // R[a] -= R[a+2]; jump
	opForLoop    // R[a] += R[a+2]; if R[a] has not passed R[a+1]: R[a+3] = R[a], jump
	opIterate    // R[a+4], ..., R[a+3+c] = R[a](R[a+1], R[a+2]); if R[a+4] is not nil: R[a+2] = R[a+4], jump

	opCall     // R[a], ..., R[a+c-2] = R[a](R[a+1], ..., R[a+b-1]); b = 0: up to the top; c = 0: all results
	opTailCall // likewise, in place of the running function
	opReturn   // return R[a], ..., R[a+b-2]; b = 0: up to the top
	opVararg   // R[a], ..., R[a+c-2] = ...; c = 0: all extra arguments
	opClosure  // R[a] = a closure of nested function x
	opClose    // close the upvalues of R[a] and above
)

// Chunk is compiled source text. It never changes, so any number of States may load it.
type Chunk struct {
	main    *prototype
	texts   []string // names and string constants; an instruction refers to a string by its index in this list
	source  string   // as given to Compile
	display string   // the source as error messages show it
	bytes   int      // the size of a loaded copy
}

// prototype is a compiled function.
type prototype struct {
	code      []instruction
	lines     []int32 // of each instruction
	operands  []operandName
	nested    []*prototype
	captures  []capture
	params    int
	registers int
	isVararg  bool
	needsArg  bool // it reads its extra arguments from the table "arg", as in Lua 5.0
}

// capture says where a new closure finds an upvalue: in a register or an upvalue of the enclosing function.
type capture struct {
	isLocal bool
	index   uint8
	name    int32
}

// variable describes the origin of a value for error messages.
type variable struct {
	kind variableKind
	name int32 // in Chunk.texts
}

type variableKind uint8

const (
	variableNone variableKind = iota
	variableLocal
	variableGlobal
	variableUpvalue
	variableField
	variableMethod
)

var variableKinds = [...]string{"", "local", "global", "upvalue", "field", "method"}

// operandName records which variable a register holds at one instruction. It is kept for the operands of instructions
// that can fail.
type operandName struct {
	pc       int32
	register uint8
	variable
}

func (p *prototype) variableAt(pc, register int) variable {
	i := sort.Search(len(p.operands), func(i int) bool { return int(p.operands[i].pc) >= pc })
	for ; i < len(p.operands) && int(p.operands[i].pc) == pc; i++ {
		if int(p.operands[i].register) == register {
			return p.operands[i].variable
		}
	}
	return variable{}
}

// unit is a Chunk that has been loaded into a State.
type unit struct {
	chunk     *Chunk
	constants []Value // the strings of Chunk.texts that instructions use
	bytes     int
	handle    uint32
}

// function is a prototype whose string constants belong to a State.
type function struct {
	prototype
	source   *prototype // with the chunk's constants
	unit     *unit
	children []*function
}

// Load returns the main function of a chunk, with env as its table of globals.
func (s *State) Load(chunk *Chunk, env *Table) Value {
	s.charge(chunk.bytes)
	u, h := s.units.alloc()
	*u = unit{chunk: chunk, constants: make([]Value, len(chunk.texts)), bytes: chunk.bytes, handle: h}
	return s.newClosure(s.link(u, chunk.main), env).value()
}

func (s *State) link(u *unit, p *prototype) *function {
	f := &function{prototype: *p, source: p, unit: u}
	f.code = slices.Clone(p.code)
	for pc := range f.code {
		if k := &f.code[pc].k; k.IsString() {
			if u.constants[k.handle()] == Nil {
				u.constants[k.handle()] = s.NewString(u.chunk.texts[k.handle()])
			}
			*k = u.constants[k.handle()]
		}
	}
	for _, nested := range p.nested {
		f.children = append(f.children, s.link(u, nested))
	}
	return f
}

func (s *State) releaseUnit(u *unit) {
	s.usedBytes -= u.bytes
	*u = unit{}
}
