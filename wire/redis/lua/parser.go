package lua

import (
	"fmt"
	"slices"
	"strings"
)

// Limits of the compiler. All but the last are those of Lua 5.1.
const (
	maxSyntaxLevels = 200
	maxLocals       = 200
	maxUpvalues     = 60
	maxRegisters    = 250
	maxInstructions = 1 << 22 // per chunk; such a chunk takes about 200 MB
)

// parser compiles one chunk by recursive descent.
type parser struct {
	lexer
	f            *emitter // the emitter of the innermost function
	level        int      // the nesting depth of blocks and expressions
	instructions int
	functions    int
	hashes       map[uint32]int32 // hashKey of the texts that are keys
}

// block is a scope.
type block struct {
	outer    *block
	first    int // the register of its first variable
	isLoop   bool
	captured bool // a closure uses one of its variables
	breaks   jumpList
}

// Compile compiles source text. As in Lua, a source name that begins with "@" or "=" appears in error messages without
// that character, and any other name is quoted as if it were the source text. The error is a SyntaxError.
func Compile(text, source string) (chunk *Chunk, err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case SyntaxError:
			err = r
		default:
			panic(r)
		}
	}()
	p := &parser{lexer: lexer{input: text, display: displayName(source, 79), line: 1, indexes: map[string]int32{}}, hashes: map[uint32]int32{}}
	p.openFunction(0)
	p.f.isVararg = true
	p.advance()
	p.parseStatements()
	p.check(tokenEOF)
	chunk = &Chunk{main: p.closeFunction(), texts: p.texts, source: source, display: displayName(source, 59)}
	const instructionBytes, functionBytes, textBytes = 48, 320, 32
	chunk.bytes = p.instructions*instructionBytes + p.functions*functionBytes + len(source)
	for _, t := range p.texts {
		chunk.bytes += len(t) + textBytes
	}
	return chunk, nil
}

// displayName shortens a source name to the given width. Lua 5.1 uses one width in syntax errors and another in all
// other messages.
func displayName(source string, width int) string {
	if strings.HasPrefix(source, "@") || strings.HasPrefix(source, "=") {
		return source[1:min(len(source), 1+width)]
	}
	n := min(len(source), width-len(`[string "..."]`)-2)
	if end := strings.IndexAny(source[:n], "\r\n"); end >= 0 {
		n = end
	}
	if n < len(source) {
		return `[string "` + source[:n] + `..."]`
	}
	return `[string "` + source + `"]`
}

func (p *parser) hashText(index uint32) int32 {
	hash, ok := p.hashes[index]
	if !ok {
		hash = int32(hashKey(p.texts[index]))
		p.hashes[index] = hash
	}
	return hash
}

func (p *parser) accept(kind tokenKind) bool {
	if p.token.kind != kind {
		return false
	}
	p.advance()
	return true
}

func (p *parser) check(kind tokenKind) {
	if p.token.kind != kind {
		p.failAtToken("'" + kind.String() + "' expected")
	}
}

func (p *parser) expect(kind tokenKind) {
	p.check(kind)
	p.advance()
}

// expectClosing expects the token that matches an opening token on the given line.
func (p *parser) expectClosing(closing, opening tokenKind, line int) {
	if p.token.kind != closing && line != p.line {
		p.failAtToken(fmt.Sprintf("'%s' expected (to close '%s' at line %d)", closing, opening, line))
	}
	p.expect(closing)
}

// expectName returns a name as a string constant.
func (p *parser) expectName() Value {
	name := p.token.value
	p.expect(tokenName)
	return name
}

func (p *parser) enterLevel() {
	if p.level++; p.level >= maxSyntaxLevels {
		p.fail("chunk has too many syntax levels")
	}
}

func (f *emitter) failLimit(limit int, what string) {
	if f.outer == nil {
		f.parser.fail(fmt.Sprintf("main function has more than %d %s", limit, what))
	}
	f.parser.fail(fmt.Sprintf("function at line %d has more than %d %s", f.line, limit, what))
}

func (p *parser) openFunction(line int) {
	p.f = &emitter{prototype: &prototype{}, parser: p, outer: p.f, line: line, argSlot: -1}
	p.functions++
}

func (p *parser) closeFunction() *prototype {
	f := p.f
	f.emitABC(opReturn, 0, 1, 0)
	f.needsArg = f.needsArg && !f.usesDot
	p.f = f.outer
	return f.prototype
}

// The method `declare` names the next variable. The variable comes into scope when activate is called.
func (f *emitter) declare(name int32) {
	if len(f.locals) >= maxLocals {
		f.failLimit(maxLocals, "local variables")
	}
	f.locals = append(f.locals, name)
}

func (p *parser) declareName() { p.f.declare(int32(p.expectName().handle())) }

func (f *emitter) activate(n int) { f.active += n }

func (f *emitter) enterBlock(isLoop bool) {
	f.block = &block{outer: f.block, first: f.active, isLoop: isLoop}
}

func (f *emitter) leaveBlock() {
	b := f.block
	f.closeBlock()
	f.block, f.locals, f.active, f.free = b.outer, f.locals[:b.first], b.first, b.first
	f.patchHere(b.breaks)
}

// closeBlock closes the upvalues of the current block, so that closures keep their own copy of its variables.
func (f *emitter) closeBlock() {
	if f.block.captured {
		f.emitABC(opClose, f.block.first, 0, 0)
	}
}

// lookUp resolves a name to a local variable, an upvalue or a global.
func (f *emitter) lookUp(name Value) operand {
	id := int32(name.handle())
	for register := f.active - 1; register >= 0; register-- {
		if f.locals[register] == id {
			f.needsArg = f.needsArg || register == f.argSlot
			return operand{kind: operandLocal, index: register, variable: variable{variableLocal, id}}
		}
	}
	if f.outer == nil {
		return operand{kind: operandGlobal, value: name, variable: variable{variableGlobal, id}}
	}
	e := f.outer.lookUp(name)
	if e.kind == operandGlobal {
		return e
	}
	c := capture{isLocal: e.kind == operandLocal, index: uint8(e.index), name: id}
	if c.isLocal {
		f.outer.markCaptured(e.index)
	}
	index := slices.Index(f.captures, c)
	if index < 0 {
		if index = len(f.captures); index == maxUpvalues {
			f.failLimit(maxUpvalues, "upvalues")
		}
		f.captures = append(f.captures, c)
	}
	return operand{kind: operandUpvalue, index: index, variable: variable{variableUpvalue, id}}
}

func (f *emitter) markCaptured(register int) {
	for b := f.block; b != nil; b = b.outer {
		if b.first <= register {
			b.captured = true
			return
		}
	}
}

func (p *parser) atBlockEnd() bool {
	switch p.token.kind {
	case tokenElse, tokenElseif, tokenEnd, tokenUntil, tokenEOF:
		return true
	}
	return false
}

func (p *parser) parseStatements() {
	p.enterLevel()
	for last := false; !last && !p.atBlockEnd(); {
		last = p.token.kind == tokenReturn || p.token.kind == tokenBreak
		p.parseStatement()
		p.accept(';')
		p.f.free = p.f.active
	}
	p.level--
}

func (p *parser) parseBlock() {
	p.f.enterBlock(false)
	p.parseStatements()
	p.f.leaveBlock()
}

func (p *parser) parseStatement() {
	switch line := p.line; {
	case p.accept(tokenIf):
		p.parseIf(line)
	case p.accept(tokenWhile):
		p.parseWhile(line)
	case p.accept(tokenDo):
		p.parseBlock()
		p.expectClosing(tokenEnd, tokenDo, line)
	case p.accept(tokenFor):
		p.parseFor(line)
	case p.accept(tokenRepeat):
		p.parseRepeat(line)
	case p.accept(tokenFunction):
		p.parseFunctionStatement(line)
	case p.accept(tokenLocal):
		p.parseLocal()
	case p.accept(tokenReturn):
		p.parseReturn()
	case p.accept(tokenBreak):
		p.parseBreak()
	default:
		if e := p.parseSuffixed(); e.kind == operandCall {
			p.f.setResults(&e, 0)
		} else {
			p.parseAssignment(e)
		}
	}
}

// parseCondition returns the jumps that are taken if the condition is false.
func (p *parser) parseCondition() jumpList {
	e := p.parseExpression()
	p.f.continueIfTrue(&e)
	return e.onFalse
}

func (p *parser) parseIf(line int) {
	f, exits := p.f, noJumps
	for more := true; more; more = p.accept(tokenElseif) {
		otherwise := p.parseCondition()
		p.expect(tokenThen)
		p.parseBlock()
		if p.token.kind == tokenElseif || p.token.kind == tokenElse {
			exits = f.join(exits, f.emitJump())
		}
		f.patchHere(otherwise)
	}
	if p.accept(tokenElse) {
		p.parseBlock()
	}
	f.patchHere(exits)
	p.expectClosing(tokenEnd, tokenIf, line)
}

func (p *parser) parseWhile(line int) {
	f, start := p.f, p.f.pc()
	exits := p.parseCondition()
	f.enterBlock(true)
	p.expect(tokenDo)
	p.parseBlock()
	f.emit(instruction{op: opLoop, x: int32(start)})
	p.expectClosing(tokenEnd, tokenWhile, line)
	f.leaveBlock()
	f.patchHere(exits)
}

func (p *parser) parseRepeat(line int) {
	f, start := p.f, p.f.pc()
	f.enterBlock(true)
	f.enterBlock(false) // the condition is in the scope of the body
	p.parseStatements()
	p.expectClosing(tokenUntil, tokenRepeat, line)
	e := p.parseExpression()
	f.continueIfFalse(&e)
	f.closeBlock()
	f.emit(instruction{op: opLoop, x: int32(start)})
	f.patchHere(e.onTrue)
	f.leaveBlock()
	f.leaveBlock()
}

func (p *parser) parseBreak() {
	f, captured := p.f, false
	b := f.block
	for ; b != nil && !b.isLoop; b = b.outer {
		captured = captured || b.captured
	}
	if b == nil {
		p.failAtToken("no loop to break")
		return
	}
	if captured {
		f.emitABC(opClose, b.first, 0, 0)
	}
	b.breaks = f.join(b.breaks, f.emitJump())
}

func (p *parser) parseFor(line int) {
	p.f.enterBlock(true)
	name := int32(p.expectName().handle())
	switch p.token.kind {
	case '=':
		p.parseNumericFor(name, line)
	case ',', tokenIn:
		p.parseGenericFor(name)
	default:
		p.failAtToken("'=' or 'in' expected")
	}
	p.expectClosing(tokenEnd, tokenFor, line)
	p.f.leaveBlock()
}

func (p *parser) declareHidden(names ...string) {
	for _, name := range names {
		p.f.declare(p.intern(name))
	}
}

func (p *parser) parseNumericFor(name int32, line int) {
	f, base := p.f, p.f.free
	p.declareHidden("(for index)", "(for limit)", "(for step)")
	f.declare(name)
	for _, before := range []tokenKind{'=', ','} {
		p.expect(before)
		e := p.parseExpression()
		f.push(&e)
	}
	step := constant(Int(1))
	if p.accept(',') {
		step = p.parseExpression()
	}
	f.push(&step)
	f.activate(3)
	p.parseForBody(opForPrepare, opForLoop, base, 1)
	f.setLine(line)
}

func (p *parser) parseGenericFor(name int32) {
	f, base, count := p.f, p.f.free, 1
	p.declareHidden("(for generator)", "(for state)", "(for control)", "(for position)")
	for f.declare(name); p.accept(','); count++ {
		p.declareName()
	}
	p.expect(tokenIn)
	line := p.line
	last, n := p.parseExpressionList()
	f.adjust(3, n, &last)
	position := constant(Nil)
	f.push(&position)
	f.needRegisters(3) // for the call of the generator
	f.activate(4)
	p.parseForBody(opJump, opIterate, base, count)
	f.setLine(line)
	f.nameOperand(f.pc()-1, base)
}

// parseForBody emits three parts: an instruction that jumps to the end of the body, the body itself, and an instruction
// that jumps back.
func (p *parser) parseForBody(enter, repeat opcode, base, variables int) {
	f := p.f
	p.expect(tokenDo)
	start := f.emitABC(enter, base, 0, 0)
	f.enterBlock(false)
	f.reserve(variables)
	f.activate(variables)
	p.parseStatements()
	f.leaveBlock()
	f.code[start].x = int32(f.pc())
	f.emit(instruction{op: repeat, a: uint8(base), c: uint8(variables), x: int32(start + 1)})
}

func (p *parser) parseFunctionStatement(line int) {
	target := p.f.lookUp(p.expectName())
	for p.token.kind == '.' {
		p.parseField(&target)
	}
	isMethod := p.token.kind == ':'
	if isMethod {
		p.parseField(&target)
	}
	body := p.parseFunctionBody(isMethod, line)
	p.f.store(&target, &body)
	p.f.setLine(line)
}

func (p *parser) parseLocal() {
	f := p.f
	if p.accept(tokenFunction) {
		p.declareName()
		register := f.reserve(1)
		f.activate(1)
		body := p.parseFunctionBody(false, p.line)
		f.toRegister(&body, register)
		return
	}
	count := 1
	for p.declareName(); p.accept(','); count++ {
		p.declareName()
	}
	last, n := operand{}, 0
	if p.accept('=') {
		last, n = p.parseExpressionList()
	}
	f.adjust(count, n, &last)
	f.activate(count)
}

// adjust adjusts a list of n expressions to the wanted number of values. All but the last expression have been pushed.
func (f *emitter) adjust(wanted, n int, last *operand) {
	missing := wanted - n
	if last.isMultiple() {
		f.setResults(last, max(missing+1, 0))
	} else if last.kind != operandNone {
		f.push(last)
	}
	if missing <= 0 {
		f.free += missing
	} else if first := f.reserve(missing); !last.isMultiple() {
		f.emitABC(opLoadNil, first, first+missing-1, 0)
	}
}

// parseAssignment evaluates all expressions first, and then assigns from right to left.
func (p *parser) parseAssignment(first operand) {
	f, targets := p.f, []operand{first}
	for {
		if !targets[len(targets)-1].isVariable() {
			p.failAtToken("syntax error")
		}
		if !p.accept(',') {
			break
		}
		next := p.parseSuffixed()
		if next.kind == operandLocal {
			f.preserve(targets, &next)
		}
		if len(targets) >= maxSyntaxLevels {
			f.failLimit(maxSyntaxLevels, "variables in assignment")
		}
		targets = append(targets, next)
	}
	p.expect('=')
	last, n := p.parseExpressionList()
	if n == len(targets) {
		f.store(&targets[n-1], &last)
		targets = targets[:n-1]
	} else {
		f.adjust(len(targets), n, &last)
	}
	for i := len(targets) - 1; i >= 0; i-- {
		f.store(&targets[i], &operand{kind: operandRegister, index: f.free - 1})
	}
}

// The method `preserve` copies a local variable that is about to be assigned, if earlier targets use it as their table
// or key.
func (f *emitter) preserve(targets []operand, local *operand) {
	used := false
	for i := range targets {
		t := &targets[i]
		if t.isIndexed() && t.index == local.index {
			t.index, used = f.free, true
		}
		if t.kind == operandIndex && t.key == local.index {
			t.key, used = f.free, true
		}
	}
	if used {
		saved := *local
		f.push(&saved)
	}
}

func (p *parser) parseReturn() {
	f := p.f
	if p.atBlockEnd() || p.token.kind == ';' {
		f.emitABC(opReturn, 0, 1, 0)
		return
	}
	last, n := p.parseExpressionList()
	switch {
	case last.isMultiple():
		f.setResults(&last, AllResults)
		if last.kind == operandCall && n == 1 {
			f.code[last.index].op = opTailCall
		}
		f.emitABC(opReturn, f.active, 0, 0)
	case n == 1:
		f.emitABC(opReturn, f.toAnyRegister(&last), 2, 0)
	default:
		f.push(&last)
		f.emitABC(opReturn, f.active, n+1, 0)
	}
}
