package xpath

import (
	"math"
	"strconv"
	"strings"
)

// parser is a recursive-descent parser for XPath. Its tokens are names, numbers, quoted strings and operators of one
// or two characters.
type parser struct {
	in    string
	at    int
	start int    // of the token
	token string // "": the end

	tokens, depth int
	variables     []string
}

// These bound the height of an expression, and with it the stack of the parser and the evaluator.
const (
	tokensMax = 50_000
	depthMax  = 500
)

func (p *parser) next() {
	if p.tokens++; p.tokens > tokensMax {
		p.at = len(p.in)
	}
	for p.at < len(p.in) && isBlank(p.in[p.at]) {
		p.at++
	}
	p.start = p.at
	if p.at == len(p.in) {
		p.token = ""
		return
	}
	c := p.in[p.at]
	switch {
	case c == '"' || c == '\'':
		if end := strings.IndexByte(p.in[p.at+1:], c); end >= 0 {
			p.at += end + 2
		} else {
			p.at = len(p.in)
		}
	case c >= '0' && c <= '9':
		for p.at < len(p.in) && (p.in[p.at] >= '0' && p.in[p.at] <= '9' || p.in[p.at] == '.') {
			p.at++
		}
	case isName(c) && c != '.' && c != '-' && c != ':':
		for p.at < len(p.in) && isName(p.in[p.at]) && !strings.HasPrefix(p.in[p.at:], "::") {
			p.at++
		}
	default:
		p.at++
		for _, two := range []string{"//", "::", "..", "!=", "<=", ">="} {
			if strings.HasPrefix(p.in[p.start:], two) {
				p.at = p.start + 2
			}
		}
	}
	p.token = p.in[p.start:p.at]
}

// accept consumes the next token if it is one of the given tokens. Keywords ignore case.
func (p *parser) accept(tokens ...string) (token string, ok bool) {
	for _, t := range tokens {
		if strings.EqualFold(p.token, t) {
			p.next()
			return t, true
		}
	}
	return "", false
}

// parseBinary parses operands joined by operators of one precedence level.
func (p *parser) parseBinary(operand func() (expression, bool), join func(op string, a, b expression) expression, ops ...string) (expression, bool) {
	left, ok := operand()
	for ok {
		op, more := p.accept(ops...)
		if !more {
			return left, true
		}
		var right expression
		if right, ok = operand(); ok {
			left = join(op, left, right)
		}
	}
	return nil, false
}

func (p *parser) parseOr() (expression, bool) {
	return p.parseBinary(p.parseAnd, func(_ string, a, b expression) expression {
		return func(c *context) value {
			x := a(c)
			if x.asBoolean() {
				return ofBoolean(true)
			}
			y := b(c)
			return ofBoolean(y.asBoolean())
		}
	}, "or")
}

func (p *parser) parseAnd() (expression, bool) {
	return p.parseBinary(p.parseEquality, func(_ string, a, b expression) expression {
		return func(c *context) value {
			x := a(c)
			if !x.asBoolean() {
				return ofBoolean(false)
			}
			y := b(c)
			return ofBoolean(y.asBoolean())
		}
	}, "and")
}

func (p *parser) parseEquality() (expression, bool) {
	return p.parseBinary(p.parseRelational, newComparison, "=", "!=")
}
func (p *parser) parseRelational() (expression, bool) {
	return p.parseBinary(p.parseAdditive, newComparison, "<=", "<", ">=", ">")
}

func (p *parser) parseAdditive() (expression, bool) {
	return p.parseBinary(p.parseMultiplicative, arithmetic, "+", "-")
}
func (p *parser) parseMultiplicative() (expression, bool) {
	return p.parseBinary(p.parseUnary, arithmetic, "*", "div", "mod")
}

func arithmetic(op string, a, b expression) expression {
	return func(c *context) value {
		left, right := a(c), b(c)
		if left.kind == nullValue || right.kind == nullValue {
			return null
		}
		x, y := left.asNumber(c), right.asNumber(c)
		switch op {
		case "+":
			return ofNumber(x + y)
		case "-":
			return ofNumber(x - y)
		case "*":
			return ofNumber(x * y)
		case "div":
			return ofNumber(math.Trunc(x / y))
		}
		return ofNumber(math.Mod(x, y))
	}
}

// parseUnary reads an operand. Each evaluation of it counts as a step.
func (p *parser) parseUnary() (expression, bool) {
	if p.depth++; p.depth > depthMax {
		return nil, false
	}
	e, ok := p.parseSigned()
	if p.depth <= depthMax {
		p.depth--
	}
	return func(c *context) value {
		if !c.spend(2) {
			return value{}
		}
		v := e(c)
		c.spend(len(v.text) / textStep)
		return v
	}, ok
}

func (p *parser) parseSigned() (expression, bool) {
	if _, negative := p.accept("-"); negative {
		e, ok := p.parseUnary()
		return arithmetic("-", constant(ofNumber(0)), e), ok
	}
	return p.parseBinary(p.parsePath, func(_ string, a, b expression) expression {
		return func(c *context) value {
			x, y := a(c), b(c)
			if !c.spend(1 + len(x.nodes) + 4*len(y.nodes)) {
				return value{}
			}
			return value{nodes: sortedSet(append(x.nodes, y.nodes...))}
		}
	}, "|")
}

func constant(v value) expression { return func(*context) value { return v } }

func rootNode(*context) value      { return value{nodes: []int{0}} }
func contextNode(c *context) value { return value{nodes: []int{c.node}} }

// parsePath parses a location path, a literal, a call or a parenthesized expression.
func (p *parser) parsePath() (expression, bool) {
	switch {
	case p.token == "":
		return nil, false
	case p.token == "/" || p.token == "//":
		if rest := strings.TrimSpace(p.in[p.at:]); p.token == "/" && (rest == "" || strings.IndexByte(")]|,=!<>", rest[0]) >= 0) {
			p.next()
			return rootNode, true
		}
		return p.parseSteps(rootNode)
	case p.token[0] == '"' || p.token[0] == '\'':
		text := p.token
		if len(text) < 2 || text[len(text)-1] != text[0] {
			return nil, false
		}
		p.next()
		return constant(ofString(text[1 : len(text)-1])), true
	case p.token[0] >= '0' && p.token[0] <= '9':
		x := ofDigits(p.token)
		_, err := strconv.ParseFloat(p.token, 64)
		p.next()
		return constant(x), err == nil
	case p.token == "$":
		return p.parseVariable()
	case p.token == "(":
		p.next()
		e, ok := p.parseOr()
		if !ok || p.token != ")" {
			return nil, false
		}
		p.next()
		return p.parseSteps(e)
	}
	if f, known := functions[strings.ToLower(p.token)]; known && strings.HasPrefix(strings.TrimSpace(p.in[p.at:]), "(") {
		return p.parseCall(f)
	}
	first, ok := p.parseStep()
	if !ok {
		return nil, false
	}
	return p.parseSteps(contextNode, first)
}

// parseVariable parses $name (a variable of a stored program) or $@name (a user variable).
func (p *parser) parseVariable() (expression, bool) {
	p.next()
	at, _ := p.accept("@")
	if p.token == "" || !isName(p.token[0]) {
		return nil, false
	}
	number := len(p.variables)
	p.variables = append(p.variables, at+p.token)
	p.next()
	return func(c *context) value { return c.Variables[number].value() }, true
}

// parseSteps parses the remaining steps of a location path, such as /a//b[1]/@c.
func (p *parser) parseSteps(start expression, steps ...step) (expression, bool) {
	for {
		separator, more := p.accept("/", "//")
		if !more {
			return path(start, steps), true
		}
		if separator == "//" {
			steps = append(steps, anyDepth)
		}
		s, ok := p.parseStep()
		if !ok {
			return nil, false
		}
		steps = append(steps, s)
	}
}

func (p *parser) parseStep() (s step, ok bool) {
	s.axis = axes["child"]
	isChild := p.token != "@"
	switch {
	case p.token == "@":
		s.axis = axes["attribute"]
		p.next()
	case p.token == "." || p.token == "..":
		s.axis, s.name = axes["self"], "*"
		if p.token == ".." {
			s.axis = axes["parent"]
		}
		p.next()
		return s, true
	case strings.HasPrefix(strings.TrimSpace(p.in[p.at:]), "::"):
		if s.axis, ok = axes[strings.ToLower(p.token)]; !ok {
			return s, false
		}
		isChild = strings.EqualFold(p.token, "child")
		p.next()
		p.next()
	}
	if p.token == "" || p.token != "*" && !isName(p.token[0]) {
		return s, false
	}
	s.name = p.token
	p.next()
	if test := strings.ToLower(s.name); test == "text" || test == "node" {
		if _, call := p.accept("("); call {
			if _, closed := p.accept(")"); !closed {
				return s, false
			}
			if s.name = "*"; test == "text" || isChild { // an element already evaluates to its own text
				s.axis = axes["self"]
			}
		}
	}
	for {
		if _, open := p.accept("["); !open {
			return s, true
		}
		e, ok := p.parseOr()
		if !ok || p.token != "]" {
			return s, false
		}
		p.next()
		s.predicates = append(s.predicates, e)
	}
}
