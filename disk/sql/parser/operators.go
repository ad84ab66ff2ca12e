package parser

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// Operator precedence, from lowest to highest: OR; XOR; AND; NOT; comparisons and IS; BETWEEN, IN, LIKE and REGEXP,
// which do not chain; arithmetic and bit operators; prefix operators; COLLATE.

// parseExpr reads an expression.
func (p *parser) parseExpr() ast.Expr {
	p.Enter()
	x := p.parseLogical(1)
	p.Leave()
	return x
}

// parseLogical parses OR (precedence 1), XOR (2) and AND (3) by precedence climbing. It stops at an operator below the
// given precedence.
func (p *parser) parseLogical(lowest int) ast.Expr {
	start, outer := p.TokenCount(), p.BeginChain()
	x := p.parseComparison()
	for {
		op, level := logicOperator(p.Tok.Kind)
		switch {
		case level < lowest:
			p.EndChain(outer)
			return x
		case op == ast.OpXor:
			p.Next()
			x = p.newBinary(op, x, p.parseLogical(level+1))
			p.CountChainLink(start)
		default:
			x = p.parseAndOrChain(op, level, x)
		}
	}
}

// logicOperator returns a token's logical operator and the operator's precedence. The precedence is 0 if the token is
// not such an operator.
func logicOperator(k lexer.Kind) (op ast.Op, level int) {
	switch k {
	case lexer.Or, lexer.OrSign:
		return ast.OpOr, 1
	case lexer.Xor:
		return ast.OpXor, 2
	case lexer.And, lexer.AndSign:
		return ast.OpAnd, 3
	}
	return 0, 0
}

// leftDeepMax is the maximum number of operands of AND or OR that are joined into a left-deep tree.
const leftDeepMax = 8

// parseAndOrChain reads all further operands of an AND or an OR.
func (p *parser) parseAndOrChain(op ast.Op, level int, first ast.Expr) ast.Expr {
	var few [leftDeepMax]ast.Expr
	operands := append(few[:0], first)
	for _, next := logicOperator(p.Tok.Kind); next == level; _, next = logicOperator(p.Tok.Kind) {
		p.Next()
		operands = append(operands, p.parseLogical(level+1))
	}
	return p.buildBalancedTree(op, operands)
}

// buildBalancedTree joins operands, in their order, into a tree of logarithmic height. Generated queries can have
// conditions with many thousands of operands.
func (p *parser) buildBalancedTree(op ast.Op, operands []ast.Expr) ast.Expr {
	if half := len(operands) / 2; len(operands) > leftDeepMax {
		return p.newBinary(op, p.buildBalancedTree(op, operands[:half]), p.buildBalancedTree(op, operands[half:]))
	}
	x := operands[0]
	for _, y := range operands[1:] {
		x = p.newBinary(op, x, y)
	}
	return x
}

// parseComparison reads NOT, comparisons and IS.
func (p *parser) parseComparison() ast.Expr {
	if p.Is(lexer.Not) && p.pendingOperand == nil {
		p.Enter()
		defer p.Leave()
		p.Next()
		return &ast.Unary{Op: ast.OpNot, X: p.parseComparison()}
	}
	start := p.TokenCount()
	for x := p.parsePredicate(); ; p.CountChainLink(start) {
		if p.Is(lexer.Is) {
			var null bool
			if x, null = p.parseIsTest(x); !null {
				return x
			}
			continue
		}
		op, ok := comparisonOperator(p.Tok.Kind)
		if !ok {
			return x
		}
		p.Next()
		if op != ast.OpNullSafeEqual && (p.Is(lexer.All) || p.Is(lexer.Any) && p.Peek() == '(') {
			x = p.parseQuantified(op, x)
			continue
		}
		x = p.newBinary(op, x, p.parsePredicate())
	}
}

func comparisonOperator(k lexer.Kind) (ast.Op, bool) {
	switch k {
	case '=':
		return ast.OpEqual, true
	case lexer.NullSafeEqual:
		return ast.OpNullSafeEqual, true
	case lexer.NotEqual:
		return ast.OpNotEqual, true
	case '<':
		return ast.OpLess, true
	case lexer.LessOrEqual:
		return ast.OpLessOrEqual, true
	case '>':
		return ast.OpGreater, true
	case lexer.GreaterOrEqual:
		return ast.OpGreaterOrEqual, true
	}
	return 0, false
}

// parseIsTest parses the rest of an IS test. Only IS NULL may be followed by another comparison.
func (p *parser) parseIsTest(x ast.Expr) (_ ast.Expr, null bool) {
	p.Next()
	is := &ast.Is{X: x, Not: p.AcceptNot()}
	switch p.Tok.Kind {
	case lexer.Null:
		null = true
	case lexer.Unknown: // the same as NULL
	case lexer.True:
		is.What = ast.LiteralTrue
	case lexer.False:
		is.What = ast.LiteralFalse
	default:
		p.Fail()
	}
	p.Next()
	return is, null
}

func (p *parser) parseQuantified(op ast.Op, x ast.Expr) ast.Expr {
	q := &ast.Quantified{Op: op, All: p.Is(lexer.All), X: x}
	p.Next()
	q.Query = p.rejectLimit(p.parseSubquery())
	return q
}

// rejectLimit checks a subquery in which LIMIT is not allowed.
func (p *parser) rejectLimit(q *ast.Query) *ast.Query {
	if q.Limit != nil || slices.ContainsFunc(q.Selects, func(s *ast.Select) bool { return s.Limit != nil }) {
		p.FailWithCode(errno.NotSupportedYet, "LIMIT & IN/ALL/ANY/SOME subquery")
	}
	return q
}

// parsePredicate reads BETWEEN, IN, LIKE and REGEXP.
func (p *parser) parsePredicate() ast.Expr {
	x := p.parseArithmetic(1)
	not := false
	switch p.Tok.Kind {
	case lexer.Not, lexer.HighPrecedenceNot:
		p.Next()
		not = true
		if !p.IsOneOf(lexer.In, lexer.Between, lexer.Like, lexer.Regexp) {
			p.Fail()
		}
	case lexer.Identifier:
		return p.parseMemberOf(x)
	case lexer.Sounds:
		p.Next()
		p.Expect(lexer.Like)
		return p.newBinary(ast.OpSoundsLike, x, p.parseArithmetic(1))
	}
	switch {
	case p.Accept(lexer.In):
		return p.parseIn(x, not)
	case p.Accept(lexer.Between):
		b := &ast.Between{X: x, Not: not, Low: p.parseArithmetic(1)}
		p.Expect(lexer.And)
		p.Enter()
		b.High = p.parsePredicate()
		p.Leave()
		return b
	case p.Accept(lexer.Like):
		l := &ast.Like{X: x, Not: not, Pattern: p.parseConcat()}
		if p.Accept(lexer.Escape) {
			l.Escape = p.parseConcat()
		} else if p.storedView && !p.personality.HasRevisedFunctions() { // a view of 5.5 ignores the session's NO_BACKSLASH_ESCAPES
			l.Escape = &ast.Literal{Kind: ast.LiteralString, Charset: "latin1", Text: []byte{'\\'}}
		}
		return l
	case p.Accept(lexer.Regexp):
		x = p.newBinary(ast.OpRegexp, x, p.parseArithmetic(1))
		if not {
			x = &ast.Unary{Op: ast.OpNot, X: x}
		}
	}
	return x
}

func (p *parser) parseIn(x ast.Expr, not bool) ast.Expr {
	in := &ast.In{X: x, Not: not}
	if p.Is('(') && p.precedesQuery() {
		in.Query = p.rejectLimit(p.parseSubquery())
		return in
	}
	if p.standard && p.Peek() == '(' {
		p.parseInQueryOrList(in)
		return in
	}
	in.List = p.parseParenExprs()
	return in
}

func (p *parser) parseExprs() (list []ast.Expr) {
	p.ParseList(func() { list = append(list, p.parseExpr()) })
	return list
}

func (p *parser) parseParenExprs() (list []ast.Expr) {
	p.Expect('(')
	p.LongList(func() { list = append(list, p.parseExpr()) })
	p.Expect(')')
	return list
}

func (p *parser) parseParenExprsOrEmpty() (list []ast.Expr) {
	p.ParseParenListOrEmpty(func() { list = append(list, p.parseExpr()) })
	return list
}

// arithmeticOperator returns a token's arithmetic or bit operator and the operator's precedence. The precedence is 0 if
// the token is not such an operator.
func arithmeticOperator(k lexer.Kind) (op ast.Op, level int) {
	switch k {
	case '|':
		return ast.OpBitOr, 1
	case '&':
		return ast.OpBitAnd, 2
	case lexer.ShiftLeft:
		return ast.OpShiftLeft, 3
	case lexer.ShiftRight:
		return ast.OpShiftRight, 3
	case '+':
		return ast.OpAdd, 4
	case '-':
		return ast.OpSubtract, 4
	case '*':
		return ast.OpMultiply, 5
	case '/':
		return ast.OpDivide, 5
	case '%', lexer.Mod:
		return ast.OpModulo, 5
	case lexer.Div:
		return ast.OpIntegerDivide, 5
	case '^':
		return ast.OpBitXor, 6
	}
	return 0, 0
}

// parseArithmetic parses arithmetic and bit operators by precedence climbing. It stops at an operator below the given
// precedence.
func (p *parser) parseArithmetic(lowest int) ast.Expr {
	start, outer := p.TokenCount(), p.BeginChain()
	for x := p.parseConcat(); ; p.CountChainLink(start) {
		op, level := arithmeticOperator(p.Tok.Kind)
		if level == 0 || level < lowest {
			p.EndChain(outer)
			return x
		}
		p.Next()
		if level == 4 && p.Is(lexer.Interval) {
			call, amount, unit := p.parseInterval()
			if call == nil {
				x = &ast.Interval{X: x, Amount: amount, Unit: unit, Subtract: op == ast.OpSubtract}
				continue
			}
			p.pendingOperand = call
		}
		x = p.newBinary(op, x, p.parseArithmetic(level+1))
	}
}

// parseInterval parses INTERVAL amount unit, or a call of the function INTERVAL. The contents of the parentheses tell
// the two apart. If the parentheses held a single operand, it is saved in pendingOperand and returned as the next
// operand.
func (p *parser) parseInterval() (call, amount ast.Expr, unit ast.Unit) {
	p.Next()
	if p.Is('(') && !p.precedesQuery() {
		p.Next()
		x := p.parseExpr()
		if p.Accept(',') {
			args := append([]ast.Expr{x}, p.parseExprs()...)
			p.Expect(')')
			return &ast.Call{Name: "interval", Text: "interval", Args: args}, nil, ast.UnitNone
		}
		p.Expect(')')
		p.pendingOperand = x
	}
	amount = p.parseExpr()
	return nil, amount, p.parseUnit()
}

// parseConcat parses an operand of the arithmetic operators, including || under PIPES_AS_CONCAT.
func (p *parser) parseConcat() ast.Expr {
	start := p.TokenCount()
	x := p.parseUnary()
	for p.Accept(lexer.ConcatSign) {
		x = &ast.Call{Name: "concat", Text: "concat", Args: []ast.Expr{x, p.parseUnary()}}
		p.CountChainLink(start)
	}
	return x
}

// parseUnary parses the prefix operators of an operand and a following COLLATE.
func (p *parser) parseUnary() ast.Expr {
	if p.pendingOperand == nil {
		op := ast.OpNegate
		switch p.Tok.Kind {
		case '+', '-':
		case '~':
			op = ast.OpBitInvert
		case '!', lexer.HighPrecedenceNot:
			op = ast.OpNot
		case lexer.Binary:
			op = ast.OpBinary
		default:
			return p.parseCollated()
		}
		plus := p.Is('+')
		p.Next()
		p.Enter()
		x := p.parseUnary()
		p.Leave()
		if plus {
			return x
		}
		return &ast.Unary{Op: op, X: x}
	}
	return p.parseCollated()
}

func (p *parser) parseCollated() ast.Expr {
	start, x := p.TokenCount(), p.pendingOperand
	if p.pendingOperand = nil; x == nil {
		x = p.parsePrimary()
	}
	for p.Accept(lexer.Collate) {
		x = &ast.Collate{X: x, Name: lexer.Lower(p.ParseIdentifierOrString())}
		p.CountChainLink(start)
	}
	return x
}

// intervalUnits maps keywords to interval units.
var intervalUnits = map[lexer.Kind]ast.Unit{
	lexer.Microsecond: ast.UnitMicrosecond, lexer.Second: ast.UnitSecond, lexer.Minute: ast.UnitMinute, lexer.Hour: ast.UnitHour, lexer.Day: ast.UnitDay,
	lexer.Week: ast.UnitWeek, lexer.Month: ast.UnitMonth, lexer.Quarter: ast.UnitQuarter, lexer.Year: ast.UnitYear,
	lexer.SecondMicrosecond: ast.UnitSecondMicrosecond, lexer.MinuteMicrosecond: ast.UnitMinuteMicrosecond, lexer.MinuteSecond: ast.UnitMinuteSecond,
	lexer.HourMicrosecond: ast.UnitHourMicrosecond, lexer.HourSecond: ast.UnitHourSecond, lexer.HourMinute: ast.UnitHourMinute,
	lexer.DayMicrosecond: ast.UnitDayMicrosecond, lexer.DaySecond: ast.UnitDaySecond, lexer.DayMinute: ast.UnitDayMinute, lexer.DayHour: ast.UnitDayHour,
	lexer.YearMonth: ast.UnitYearMonth,
}

func (p *parser) parseUnit() ast.Unit {
	unit := intervalUnits[p.Tok.Kind]
	if unit == ast.UnitNone {
		p.Fail()
	}
	p.Next()
	return unit
}

// parseSimpleUnit parses an interval unit with a single part, as TIMESTAMPADD requires.
func (p *parser) parseSimpleUnit() ast.Unit {
	if intervalUnits[p.Tok.Kind] >= ast.UnitSecondMicrosecond {
		p.Fail()
	}
	return p.parseUnit()
}
