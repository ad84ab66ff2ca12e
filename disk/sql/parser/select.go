package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// queryDepthMax is the maximum nesting depth of queries.
const queryDepthMax = 63

// selectContext is the position of a SELECT, which determines the clauses that it may have.
type selectContext uint8

const (
	contextTop      selectContext = iota // a statement, which may have INTO
	contextSource                        // CREATE … SELECT and INSERT … SELECT
	contextSubquery                      // in parentheses
	contextDerived                       // in parentheses in a FROM clause
)

// parseQuery reads a whole query at the top of a statement.
func (p *parser) parseQuery() *ast.Query {
	if p.standard {
		return p.parseQueryExpression(contextTop)
	}
	q := p.newQuery()
	p.parseUnionMember(q, contextTop)
	p.parseUnions(q)
	return q
}

// parseSourceQuery reads the query of CREATE … SELECT and INSERT … SELECT.
func (p *parser) parseSourceQuery() *ast.Query {
	if p.standard {
		return p.parseQueryExpression(contextSource)
	}
	q := &ast.Query{}
	braced := p.Accept('(')
	p.Expect(lexer.Select)
	s := p.parseSelectBody(contextSource, false)
	s.Parenthesized = braced
	addSelect(q, s, false)
	if braced {
		p.Expect(')')
	}
	p.parseUnions(q)
	return q
}

func addSelect(q *ast.Query, s *ast.Select, all bool) {
	q.Selects = append(q.Selects, s)
	q.All = append(q.All, all)
}

// parseUnionMember reads one SELECT of a query, with or without parentheses.
func (p *parser) parseUnionMember(q *ast.Query, at selectContext) *ast.Select {
	depth := 0
	for p.Accept('(') {
		depth++
	}
	p.Expect(lexer.Select)
	s := p.parseSelectBody(at, depth == 0 && len(q.Selects) > 0)
	s.Parenthesized = depth > 0
	addSelect(q, s, false)
	for range depth {
		p.Expect(')')
	}
	if !s.Parenthesized && q.Selects[0].Parenthesized {
		p.Fail()
	}
	return s
}

// parseUnions parses what follows a query's first SELECT: UNION clauses, and the ORDER BY and LIMIT of the whole query.
func (p *parser) parseUnions(q *ast.Query) {
	for p.Is(lexer.Union) {
		p.checkUnionMember(q)
		p.Next()
		all := p.AcceptOne(lexer.Distinct, lexer.All) == lexer.All
		p.parseUnionMember(q, contextTop)
		q.All[len(q.All)-1] = all
	}
	if q.Selects[len(q.Selects)-1].Parenthesized {
		p.parseGlobalOrderLimit(q)
		p.parseLockingClauses(q.Selects[len(q.Selects)-1])
	}
	attachOrderLimit(q)
}

// checkUnionMember rejects clauses that are not allowed in a SELECT before UNION.
func (p *parser) checkUnionMember(q *ast.Query) {
	s := q.Selects[len(q.Selects)-1]
	switch {
	case s.Into != nil:
		p.FailWithCode(errno.WrongUsage, "UNION", "INTO")
	case s.Parenthesized:
	case s.Order != nil:
		p.FailWithCode(errno.WrongUsage, "UNION", "ORDER BY")
	}
}

// parseGlobalOrderLimit parses ORDER BY and LIMIT after a closing parenthesis.
func (p *parser) parseGlobalOrderLimit(q *ast.Query) bool {
	if !p.IsOneOf(lexer.Order, lexer.Limit) {
		return false
	}
	if p.Is(lexer.Order) {
		q.Order = p.parseOrderBy()
	}
	q.Limit = p.parseLimit()
	return true
}

// attachOrderLimit moves ORDER BY and LIMIT to the node that they apply to. After a final SELECT without parentheses,
// the clauses belong to the whole UNION; after a single SELECT, they belong to that SELECT.
func attachOrderLimit(q *ast.Query) {
	s := q.Selects[len(q.Selects)-1]
	if len(q.Selects) > 1 {
		if !s.Parenthesized {
			if s.Order != nil || s.Limit != nil {
				q.Order, q.Limit = s.Order, s.Limit
			}
			s.Order, s.Limit = nil, nil
		}
		return
	}
	if s.Order == nil && s.Limit == nil {
		s.Order, s.Limit = q.Order, q.Limit
		q.Order, q.Limit = nil, nil
	}
}

// parseSubquery reads a query in parentheses.
func (p *parser) parseSubquery() *ast.Query {
	p.Expect('(')
	q := p.parseNestedQuery(contextSubquery)
	p.Expect(')')
	return q
}

// parseNestedQuery parses a query within parentheses, up to the closing parenthesis.
func (p *parser) parseNestedQuery(at selectContext) *ast.Query {
	if p.queryDepth++; p.queryDepth > queryDepthMax {
		p.FailWithCode(errno.TooHighLevelOfNestingForSelect)
	}
	defer func() { p.queryDepth-- }()
	if p.standard {
		return p.parseQueryExpression(at)
	}
	q := &ast.Query{}
	p.parseUnionMember(q, at)
	p.parseNestedUnions(q)
	return q
}

func (p *parser) parseNestedUnions(q *ast.Query) {
	ordered := p.parseGlobalOrderLimit(q)
	for p.Is(lexer.Union) {
		if len(q.Selects) == 1 {
			attachOrderLimit(q)
		} else if ordered {
			p.Fail()
		}
		p.checkUnionMember(q)
		p.Next()
		all := p.AcceptOne(lexer.Distinct, lexer.All) == lexer.All
		p.parseUnionMember(q, contextSubquery)
		q.All[len(q.All)-1] = all
		ordered = p.parseGlobalOrderLimit(q)
	}
	attachOrderLimit(q)
}

// parseSelectBody parses the part after the keyword SELECT. In a UNION member other than the first, ORDER BY applies to
// the whole UNION.
func (p *parser) parseSelectBody(at selectContext, later bool) *ast.Select {
	s := p.newSelect()
	p.parseSelectOptions(s, at)
	p.parseSelectList(s)
	if at == contextTop && p.Is(lexer.Into) {
		s.Into = p.parseInto()
	}
	switch {
	case p.Accept(lexer.From):
		p.parseFrom(s, later)
		if at == contextTop && s.Into == nil && p.Is(lexer.Into) {
			s.Into = p.parseInto()
		}
	case s.Into == nil:
		p.parseWindowClause(s)
		if at == contextTop && p.Is(lexer.Order) {
			s.Order = p.parseOrderBy()
		}
		s.Limit = p.parseLimit()
	}
	if p.parseLockingClauses(s) && at == contextTop && s.Into == nil && p.Is(lexer.Into) {
		s.Into = p.parseInto()
	}
	return s
}

func (p *parser) parseSelectOptions(s *ast.Select, at selectContext) {
	if at == contextTop && p.firstSelect[0] == 0 {
		p.firstSelect = [2]int{p.PrevEnd, p.Tok.From}
	}
	all := false
	for {
		switch p.Tok.Kind {
		case lexer.All:
			all = true
		case lexer.Distinct:
			s.Distinct = true
		case lexer.StraightJoin:
			s.StraightJoin = true
		case lexer.HighPriority:
			s.HighPriority = true
		case lexer.SqlSmallResult:
			s.SmallResult = true
		case lexer.SqlBigResult:
			s.BigResult = true
		case lexer.SqlBufferResult:
			s.BufferResult = true
		case lexer.SqlCalcFoundRows:
			s.CalcFoundRows = true
		case lexer.SqlCache, lexer.SqlNoCache:
			if p.Is(lexer.SqlNoCache) && p.personality.IgnoresNoCache() {
				s.NoCache = s.NoCache || at == contextTop
				break
			}
			if at == contextSubquery { // in a subquery these words are identifiers
				return
			}
			p.parseCacheOption(s, at)
		default:
			if all && s.Distinct {
				p.FailWithCode(errno.WrongUsage, "ALL", "DISTINCT")
			}
			return
		}
		p.Next()
	}
}

func (p *parser) parseCacheOption(s *ast.Select, at selectContext) {
	name, other := "SQL_CACHE", "SQL_NO_CACHE"
	given, against := &s.Cache, s.NoCache
	if p.Is(lexer.SqlNoCache) {
		name, other = other, name
		given, against = &s.NoCache, s.Cache
	}
	switch {
	case at == contextDerived:
		p.FailWithCode(errno.CantUseOptionHere, name)
	case against:
		p.FailWithCode(errno.WrongUsage, other, name)
	case *given:
		p.FailWithCode(errno.DupArgument, name)
	}
	*given = true
}

// parseSelectList parses the select list.
func (p *parser) parseSelectList(s *ast.Select) {
	start := p.Tok.From
	if p.Is('*') {
		p.Next()
		s.Items = append(s.Items, ast.SelectItem{Expr: &ast.Star{}, Text: "*"})
		if !p.Is(',') {
			return
		}
		start = p.Tok.To
		p.Next()
	}
	for {
		s.Items = append(s.Items, p.parseSelectItem(start))
		if !p.Is(',') {
			return
		}
		start = p.Tok.To
		p.Next()
	}
}

// parseSelectItem parses one element of the select list. The parameter `start` is the offset of its source, including
// leading whitespace.
func (p *parser) parseSelectItem(start int) ast.SelectItem {
	if p.personality.HasRevisedColumnNames() { // a comment before the item is not part of its name
		start = p.Tok.From
	}
	if lexer.IsIdentifier(p.Tok.Kind) && p.Peek() == '.' {
		if star := p.parseStarOrColumn(); star != nil {
			return ast.SelectItem{Expr: star, Text: "*"}
		}
	}
	x := p.parseExpr()
	i := ast.SelectItem{Expr: x, Text: p.resultColumnName(x, start)}
	if p.Accept(lexer.As) {
		i.Alias, i.HasAlias = p.parseAlias(), true
	} else if p.atImplicitAlias() || p.Is(lexer.StringLiteral) {
		i.Alias, i.HasAlias = p.parseAlias(), true
	}
	return i
}

func (p *parser) parseAlias() string {
	if p.Is(lexer.HostName) {
		p.Fail()
	}
	if p.storedView {
		return p.ParseIdentifierOrString()
	}
	return strings.TrimLeft(p.ParseIdentifierOrString(), " ")
}

// parseStarOrColumn parses t.* and s.t.*. If it finds a column instead, it saves the column as the next operand.
func (p *parser) parseStarOrColumn() *ast.Star {
	star := &ast.Star{Table: p.ParseIdentifier()}
	p.Expect('.')
	if p.Accept('*') {
		return star
	}
	c := &ast.Column{Table: star.Table, Name: p.ParseIdentifier()}
	if p.Is('(') {
		p.pendingOperand = p.parseStoredCall(c)
		return nil
	}
	if p.Accept('.') {
		star.Schema, star.Table = c.Table, c.Name
		if p.Accept('*') {
			return star
		}
		c = &ast.Column{Schema: star.Schema, Table: star.Table, Name: p.ParseIdentifier()}
	}
	p.pendingOperand = p.parseArrow(c)
	return nil
}

// resultColumnName returns MySQL's name for a result column without an alias. A column reference or a literal provides
// the name, regardless of the surrounding syntax. For other expressions, the name is the source text from the first
// token to the last.
func (p *parser) resultColumnName(x ast.Expr, start int) string {
	switch x := x.(type) {
	case *ast.Column:
		return x.Name
	case *ast.Literal:
		switch x.Kind {
		case ast.LiteralNull:
			return "NULL"
		case ast.LiteralTrue:
			return "TRUE"
		case ast.LiteralFalse:
			return "FALSE"
		case ast.LiteralInteger, ast.LiteralDecimal, ast.LiteralFloat:
			return string(x.Text)
		case ast.LiteralString, ast.LiteralNational:
			if x.Temporal == 0 || !p.personality.RoundsFractions() {
				return p.ColumnLabel(p.firstStringPart)
			}
		}
	case *ast.Parameter:
		return "?"
	case *ast.Call: // the binary log writes a stored program's variables in this form
		if x.Name == "name_const" && x.Schema == "" && len(x.Args) == 2 {
			if name, ok := x.Args[0].(*ast.Literal); ok && name.Kind != ast.LiteralNull {
				return p.ColumnLabel(name.Text)
			}
		}
	}
	return p.SourceSince(start)
}

// parseFrom parses the FROM clause and the clauses that may follow it.
func (p *parser) parseFrom(s *ast.Select, later bool) {
	if p.Accept(lexer.Dual) {
		if p.Accept(lexer.Where) {
			s.Where = p.parseExpr()
		}
		s.Limit = p.parseLimit()
		return
	}
	s.From = p.parseTableRefs()
	p.parseRowClauses(s)
	if p.Accept(lexer.Order) {
		p.Expect(lexer.By)
		if s.Rollup && !later && !p.personality.SubstitutesRollupKeys() {
			p.FailWithCode(errno.WrongUsage, "CUBE/ROLLUP", "ORDER BY")
		}
		s.Order = p.parseOrderItems()
	}
	s.Limit = p.parseLimit()
	if p.Accept(lexer.Procedure) {
		p.rejectInView(errno.ViewSelectClause, "PROCEDURE")
		s.Procedure = &ast.Call{Text: p.ParseIdentifier()}
		s.Procedure.Name = lexer.Lower(s.Procedure.Text)
		s.Procedure.Args = p.parseParenExprsOrEmpty()
	}
}

// parseRowClauses parses WHERE, GROUP BY, HAVING and WINDOW.
func (p *parser) parseRowClauses(s *ast.Select) {
	if p.Accept(lexer.Where) {
		s.Where = p.parseExpr()
	}
	if p.Accept(lexer.Group) {
		p.Expect(lexer.By)
		p.parseGroupKeys(s)
	}
	if p.Accept(lexer.Having) {
		s.Having = p.parseExpr()
	}
	p.parseWindowClause(s)
}

// parseGroupKeys parses the list of GROUP BY, with either form of ROLLUP.
func (p *parser) parseGroupKeys(s *ast.Select) {
	if s.Rollup = p.Is(lexer.Rollup) && p.Peek() == '('; s.Rollup {
		p.Expect(lexer.Rollup, '(')
		s.Group = p.parseOrderItems()
		p.Expect(')')
		return
	}
	s.Group = p.parseOrderItems()
	if s.Rollup = p.Accept(lexer.WithRollup); !s.Rollup && p.Is(lexer.WithCube) {
		p.FailWithCode(errno.NotSupportedYet, "CUBE")
	}
}

// parseOrderBy reads ORDER BY and its list.
func (p *parser) parseOrderBy() []ast.OrderItem {
	p.Expect(lexer.Order, lexer.By)
	return p.parseOrderItems()
}

func (p *parser) parseOrderItems() (list []ast.OrderItem) {
	p.ParseList(func() {
		o := ast.OrderItem{Expr: p.parseExpr()}
		o.Descending = p.AcceptOne(lexer.Asc, lexer.Desc) == lexer.Desc
		list = append(list, o)
	})
	return list
}

// parseLimit reads "LIMIT count", "LIMIT offset, count" or "LIMIT count OFFSET offset". It returns nil if there is no
// LIMIT.
func (p *parser) parseLimit() *ast.Limit {
	if !p.Accept(lexer.Limit) {
		return nil
	}
	l := &ast.Limit{Count: p.parseLimitValue()}
	if p.Accept(',') {
		l.Offset, l.Count = l.Count, p.parseLimitValue()
	} else if p.Accept(lexer.Offset) {
		l.Offset = p.parseLimitValue()
	}
	return l
}

func (p *parser) parseLimitValue() ast.Expr {
	switch p.Tok.Kind {
	case lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral, lexer.Placeholder:
		return p.parsePrimary()
	}
	from := p.Tok.From
	variable := p.programVariableRef(p.ParseIdentifier())
	p.noteName(variable.(*ast.Column), from)
	return variable
}

// programVariableRef returns a reference to a variable of a stored program. It fails outside a program.
func (p *parser) programVariableRef(name string) ast.Expr {
	if p.programDepth == 0 {
		p.FailWithCode(errno.SpUndeclaredVar, name)
	}
	return &ast.Column{Name: name}
}

// parseInto parses INTO and its destination.
func (p *parser) parseInto() *ast.Into {
	p.rejectInView(errno.ViewSelectClause, "INTO")
	p.Next()
	i := &ast.Into{}
	switch {
	case p.Accept(lexer.Outfile):
		i.Outfile = p.ParseString()
		if p.AcceptCharset() {
			i.Charset = p.ParseCharsetOrDefault()
		}
		p.parseFileFormat(&i.Format)
	case p.Accept(lexer.Dumpfile):
		i.Dumpfile = p.ParseString()
	default:
		p.ParseList(func() {
			if p.Accept('@') {
				i.Variables = append(i.Variables, &ast.UserVariable{Name: p.ParseIdentifierOrString()})
			} else {
				i.Variables = append(i.Variables, p.programVariableRef(p.ParseIdentifierOrString()))
			}
		})
	}
	return i
}

// parseFileFormat reads FIELDS … and LINES …
func (p *parser) parseFileFormat(f *ast.FileFormat) {
	text := func() []byte {
		p.Expect(lexer.By)
		return p.ParseStringOrBinary()
	}
	if p.Accept(lexer.Columns) {
		const parts = "terminated|enclosed|optionally enclosed|escaped"
		for part := p.ExpectPhrase(parts); part != ""; part = p.AcceptPhrase(parts) {
			switch part {
			case "terminated":
				f.FieldsTerminated = text()
			case "escaped":
				f.Escaped = text()
			default:
				f.Enclosed, f.OptionallyEnclosed = text(), part != "enclosed"
			}
		}
	}
	if p.Accept(lexer.Lines) {
		const parts = "terminated|starting"
		for part := p.ExpectPhrase(parts); part != ""; part = p.AcceptPhrase(parts) {
			if part == "starting" {
				f.LinesStarting = text()
			} else {
				f.LinesTerminated = text()
			}
		}
	}
}
