package lua

// unaryPriority is how tightly "not", "-" and "#" bind.
const unaryPriority = 8

// priorities returns how tightly a binary operator binds its left and its right operand; 0 for any other token.
func priorities(operator tokenKind) (left, right int) {
	switch operator {
	case tokenOr:
		return 1, 1
	case tokenAnd:
		return 2, 2
	case '<', '>', tokenLessEqual, tokenGreaterEqual, tokenEqual, tokenNotEqual:
		return 3, 3
	case tokenConcat:
		return 5, 4
	case '+', '-':
		return 6, 6
	case '*', '/', '%':
		return 7, 7
	case '^':
		return 10, 9
	}
	return 0, 0
}

func (p *parser) parseExpression() operand { return p.parseOperators(0) }

// parseExpressionList pushes all expressions but the last. It returns the last one and the number of expressions.
func (p *parser) parseExpressionList() (last operand, n int) {
	for last, n = p.parseExpression(), 1; p.accept(','); n++ {
		p.f.push(&last)
		last = p.parseExpression()
	}
	return last, n
}

// parseOperators parses an expression whose operators bind more tightly than `limit`.
func (p *parser) parseOperators(limit int) (e operand) {
	p.enterLevel()
	if operator := p.token.kind; operator == tokenNot || operator == '-' || operator == '#' {
		p.advance()
		e = p.parseOperators(unaryPriority)
		p.f.unary(operator, &e)
	} else {
		e = p.parseSimple()
	}
	for {
		operator := p.token.kind
		leftPriority, rightPriority := priorities(operator)
		if leftPriority <= limit {
			p.level--
			return e
		}
		p.advance()
		p.f.beforeRight(operator, &e)
		right := p.parseOperators(rightPriority)
		p.f.binary(operator, &e, &right)
	}
}

func (p *parser) parseSimple() (e operand) {
	switch p.token.kind {
	case tokenNumber, tokenString:
		e = constant(p.token.value)
	case tokenNil:
		e = constant(Nil)
	case tokenTrue, tokenFalse:
		e = constant(Bool(p.token.kind == tokenTrue))
	case tokenEllipsis:
		if !p.f.isVararg {
			p.failAtToken("cannot use '...' outside a vararg function")
		}
		p.f.usesDot = true
		e = operand{kind: operandVararg, index: p.f.emitABC(opVararg, 0, 0, 2)}
	case '{':
		return p.parseConstructor()
	case tokenFunction:
		p.advance()
		return p.parseFunctionBody(false, p.line)
	default:
		return p.parseSuffixed()
	}
	p.advance()
	return e
}

// parseSuffixed parses a name or an expression in parentheses, with the fields, indexes and calls that follow it.
func (p *parser) parseSuffixed() (e operand) {
	f := p.f
	switch line := p.line; {
	case p.token.kind == tokenName:
		e = f.lookUp(p.expectName())
	case p.accept('('):
		e = p.parseExpression()
		p.expectClosing(')', '(', line)
		f.read(&e)
	default:
		p.failAtToken("unexpected symbol")
	}
	for {
		switch p.token.kind {
		case '.':
			p.parseField(&e)
		case '[':
			f.toAnyRegister(&e)
			key := p.parseKey()
			f.index(&e, &key)
		case ':':
			p.advance()
			name := p.expectName()
			object := f.toAnyRegister(&e)
			f.nameOperand(f.pc(), object)
			f.release(&e)
			base := f.reserve(2)
			f.emitKeyed(opMethod, base, object, 0, name)
			f.holds[base] = variable{variableMethod, int32(name.handle())}
			e = p.parseCall(base)
		case '(', '{', tokenString:
			f.push(&e)
			e = p.parseCall(e.index)
		default:
			return e
		}
	}
}

// parseField parses ".name" or ":name".
func (p *parser) parseField(table *operand) {
	p.f.toAnyRegister(table)
	p.advance()
	key := constant(p.expectName())
	p.f.index(table, &key)
}

// parseKey parses "[expression]".
func (p *parser) parseKey() operand {
	p.advance()
	key := p.parseExpression()
	p.f.resolve(&key)
	p.expect(']')
	return key
}

// parseCall parses the arguments of the function in the register `base`.
func (p *parser) parseCall(base int) operand {
	f, line, last := p.f, p.line, operand{}
	switch p.token.kind {
	case '(':
		if line != p.lastLine {
			p.failAtToken("ambiguous syntax (function call x new statement)")
		}
		if p.advance(); p.token.kind != ')' {
			last, _ = p.parseExpressionList()
		}
		p.expectClosing(')', '(', line)
	case '{', tokenString:
		last = p.parseSimple()
	default:
		p.failAtToken("function arguments expected")
	}
	count := 0
	if last.isMultiple() {
		f.setResults(&last, AllResults)
	} else {
		if last.kind != operandNone {
			f.push(&last)
		}
		count = f.free - base
	}
	f.nameOperand(f.pc(), base)
	call := f.emitABC(opCall, base, count, 2)
	f.setLine(line)
	f.free, f.holds[base] = base+1, variable{}
	return operand{kind: operandCall, index: call}
}

func (p *parser) parseFunctionBody(isMethod bool, line int) operand {
	p.openFunction(line)
	f := p.f
	p.expect('(')
	if isMethod {
		f.declare(p.intern("self"))
	}
	for more := p.token.kind != ')'; more; more = !f.isVararg && p.accept(',') {
		if p.token.kind == tokenName {
			p.declareName()
		} else if f.isVararg = p.accept(tokenEllipsis); !f.isVararg {
			p.failAtToken("<name> or '...' expected")
		}
	}
	if f.params = len(f.locals); f.isVararg {
		f.argSlot = f.params
		f.declare(p.intern("arg"))
	}
	f.reserve(len(f.locals))
	f.activate(len(f.locals))
	p.expect(')')
	p.parseStatements()
	p.expectClosing(tokenEnd, tokenFunction, line)
	nested := p.closeFunction()
	p.f.nested = append(p.f.nested, nested)
	return operand{kind: operandPending, index: p.f.emit(instruction{op: opClosure, x: int32(len(p.f.nested) - 1)})}
}

// itemsPerStore is how many items of a table constructor gather in registers before they are stored.
const itemsPerStore = 50

func (p *parser) parseConstructor() operand {
	f, line := p.f, p.line
	table := f.reserve(1)
	create := f.emitABC(opNewTable, table, 0, 0)
	items, stored, fields, last := 0, 0, 0, operand{}
	storeItems := func(count int) {
		f.emit(instruction{op: opSetList, a: uint8(table), b: uint8(count + 1), x: int32(stored)})
		stored, f.free = items, table+1
	}
	p.expect('{')
	for more := true; more && p.token.kind != '}'; more = p.accept(',') || p.accept(';') {
		if last.kind != operandNone {
			f.push(&last)
			if last = (operand{}); items-stored == itemsPerStore {
				storeItems(itemsPerStore)
			}
		}
		if p.token.kind == '[' || p.token.kind == tokenName && p.peek() == '=' {
			p.parseKeyedField(table)
			fields++
		} else {
			last = p.parseExpression()
			items++
		}
	}
	p.expectClosing('}', '{', line)
	if last.isMultiple() {
		f.setResults(&last, AllResults)
		storeItems(AllResults)
		items--
	} else if items > stored {
		if last.kind != operandNone {
			f.push(&last)
		}
		storeItems(items - stored)
	}
	f.code[create].x, f.code[create].k = int32(roundSize(items)), Int(roundSize(fields))
	return operand{kind: operandRegister, index: table}
}

func (p *parser) parseKeyedField(table int) {
	f, free := p.f, p.f.free
	var key operand
	if p.token.kind == tokenName {
		key = constant(p.expectName())
	} else {
		key = p.parseKey()
	}
	p.expect('=')
	target := operand{kind: operandRegister, index: table}
	f.index(&target, &key)
	value := p.parseExpression()
	f.store(&target, &value)
	f.free = free
}

// roundSize rounds the size of a constructor up to four significant bits, as Lua 5.1 does, because the size of the
// array part determines the result of the length operator for a table with holes.
func roundSize(n int) int {
	shift := 0
	for ; n >= 16; shift++ {
		n = (n + 1) / 2
	}
	return n << shift
}
