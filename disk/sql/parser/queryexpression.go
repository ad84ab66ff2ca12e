package parser

import (
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseQueryExpression parses a query in the standard grammar.
func (p *parser) parseQueryExpression(at selectContext) *ast.Query {
	defer p.endWith(len(p.commonTables))
	return p.parseQueryAfterWith(p.parseWith(), at)
}

func (p *parser) parseQueryAfterWith(with []*ast.DerivedTable, at selectContext) *ast.Query {
	q := p.continueQuery(p.parseQueryPrimary(at), at)
	if with != nil {
		if q.With != nil {
			q = p.queryOf(p.asOperand(q))
		}
		q.With = with
	}
	return q
}

// continueQuery parses the rest of a query expression after its first operand.
func (p *parser) continueQuery(q *ast.Query, at selectContext) *ast.Query {
	q = p.parseIntersections(q, at)
	for p.Is(lexer.Union) || p.atSetOperator(ast.Except) {
		op := ast.Except
		if p.Is(lexer.Union) {
			op = ast.Union
		}
		all := p.parseSetOperator()
		q = p.combine(q, op, all, p.parseIntersections(p.parseQueryPrimary(at), at))
	}
	q = p.parseOrderAndLimit(q)
	last := q.Selects[len(q.Selects)-1]
	p.parseOptionalInto(last, at)
	p.parseLockingClauses(q.LastSelect())
	p.parseOptionalInto(last, at)
	return q
}

// parseIntersections parses INTERSECT, which binds tighter than UNION and EXCEPT.
func (p *parser) parseIntersections(q *ast.Query, at selectContext) *ast.Query {
	for p.atSetOperator(ast.Intersect) {
		all := p.parseSetOperator()
		q = p.combine(q, ast.Intersect, all, p.parseQueryPrimary(at))
	}
	return q
}

// atSetOperator tells INTERSECT or EXCEPT from an alias.
func (p *parser) atSetOperator(op ast.SetOperator) bool {
	return p.atUnquoted(op.String()) && slices.Contains([]lexer.Kind{'(', lexer.All, lexer.Distinct, lexer.Select, lexer.Table, lexer.Values}, p.Peek())
}

func (p *parser) parseSetOperator() (all bool) {
	p.usesAddition = p.usesAddition || !p.Is(lexer.Union)
	p.Next()
	return p.AcceptOne(lexer.Distinct, lexer.All) == lexer.All
}

// combine applies a set operator to two queries.
func (p *parser) combine(left *ast.Query, op ast.SetOperator, all bool, right *ast.Query) *ast.Query {
	if left.Selects[len(left.Selects)-1].Into != nil {
		p.FailWithCode(errno.MisplacedInto)
	}
	if right.Selects[0].CalcFoundRows {
		p.FailWithCode(errno.CantUseOptionHere, "SQL_CALC_FOUND_ROWS")
	}
	p.refuseStatementOptions(right.Selects[0])
	if hasOwnClauses(left) || len(left.Selects) > 1 && left.Operator != op {
		left = p.queryOf(p.asOperand(left))
	}
	operand := right.Selects[0]
	if hasOwnClauses(right) || len(right.Selects) > 1 {
		operand = p.asOperand(right)
	}
	left.Operator = op
	addSelect(left, operand, all)
	return left
}

func hasOwnClauses(q *ast.Query) bool { return q.With != nil || q.Order != nil || q.Limit != nil }

func (p *parser) queryOf(s *ast.Select) *ast.Query {
	q := p.newQuery()
	q.Standard = true
	addSelect(q, s, false)
	return q
}

func (p *parser) selectAllFrom(from ast.TableRef) *ast.Select {
	s := p.newSelect()
	s.Items, s.From = append(s.Items, ast.SelectItem{Expr: &ast.Star{}, Text: "*"}), from
	return s
}

// asOperand returns a SELECT that stands for a nested query. It takes over the clauses that concern the whole statement.
func (p *parser) asOperand(q *ast.Query) *ast.Select {
	p.usesAddition = true
	p.CountChainLink(p.TokenCount())
	s := p.selectAllFrom(&ast.DerivedTable{Query: q, IsOperand: true})
	first, last := q.Selects[0], q.Selects[len(q.Selects)-1]
	s.CalcFoundRows, first.CalcFoundRows = first.CalcFoundRows, false
	s.Into, last.Into = last.Into, nil
	return s
}

// parseOrderAndLimit parses the optional ORDER BY and LIMIT of a query, which may already have such clauses.
func (p *parser) parseOrderAndLimit(q *ast.Query) *ast.Query {
	if !p.Is(lexer.Order) && !p.Is(lexer.Limit) {
		return q
	}
	order, limit := &q.Order, &q.Limit
	if s := q.Selects[0]; len(q.Selects) == 1 && s.Operand() == nil {
		if order, limit = &s.Order, &s.Limit; s.Rollup && p.Is(lexer.Order) && !p.personality.SubstitutesRollupKeys() {
			p.FailWithCode(errno.WrongUsage, "CUBE/ROLLUP", "ORDER BY")
		}
	}
	if *limit != nil || *order != nil && p.Is(lexer.Order) {
		q = p.queryOf(p.asOperand(q))
		order, limit = &q.Order, &q.Limit
	}
	if p.Is(lexer.Order) {
		*order = p.parseOrderBy()
	}
	*limit = p.parseLimit()
	return q
}

func (p *parser) parseOptionalInto(s *ast.Select, at selectContext) {
	switch {
	case !p.Is(lexer.Into):
	case at != contextTop:
		p.FailWithCode(errno.MisplacedInto)
	case s.Into != nil:
		p.FailWithCode(errno.MultipleIntoClauses)
	default:
		s.Into = p.parseInto()
	}
}

// parseQueryPrimary parses SELECT, TABLE, VALUES or a query in parentheses.
func (p *parser) parseQueryPrimary(at selectContext) *ast.Query {
	switch {
	case p.Accept(lexer.Select):
		return p.queryOf(p.parseQueryBlock(at))
	case p.Accept(lexer.Table):
		from := p.resolveCommonTable(p.parseTableName())
		p.usesAddition = true
		return p.queryOf(p.selectAllFrom(from))
	case p.Accept(lexer.Values):
		return p.parseValuesRows()
	}
	p.Enter()
	defer p.Leave()
	p.Expect('(')
	q := p.parseQueryExpression(at)
	p.Expect(')')
	return parenthesized(q)
}

func parenthesized(q *ast.Query) *ast.Query {
	if len(q.Selects) == 1 {
		q.Selects[0].Parenthesized = true
	}
	return q
}

// parseQueryBlock parses the clauses between the keyword SELECT and ORDER BY.
func (p *parser) parseQueryBlock(at selectContext) *ast.Select {
	s := p.newSelect()
	if p.parseSelectOptions(s, at); at == contextSubquery || at == contextDerived {
		p.refuseStatementOptions(s)
	}
	p.parseSelectList(s)
	p.parseOptionalInto(s, at)
	bare := p.Is(lexer.Where)
	if p.Accept(lexer.From) && !p.Accept(lexer.Dual) {
		s.From = p.parseTableRefs()
	}
	p.parseRowClauses(s)
	p.usesAddition = p.usesAddition || bare
	return s
}

// refuseStatementOptions refuses the options that only the first SELECT of a statement may have.
func (p *parser) refuseStatementOptions(s *ast.Select) {
	switch {
	case p.storedView || !p.personality.RefusesIdleClauses():
	case s.CalcFoundRows:
		p.FailWithCode(errno.CantUseOptionHere, "SQL_CALC_FOUND_ROWS")
	case s.HighPriority:
		p.FailWithCode(errno.CantUseOptionHere, "HIGH_PRIORITY")
	case s.BufferResult:
		p.FailWithCode(errno.CantUseOptionHere, "SQL_BUFFER_RESULT")
	}
}

// parseValuesRows parses ROW(…), ROW(…) into a UNION ALL.
func (p *parser) parseValuesRows() *ast.Query {
	q := &ast.Query{Standard: true}
	p.LongList(func() {
		p.Expect(lexer.Row)
		p.usesAddition = true
		s := p.newSelect()
		p.ParseParenListOrEmpty(func() {
			if p.Is(lexer.Default) && p.Peek() != '(' {
				p.FailWithCode(errno.ValuesRowHasDefault)
			}
			s.Items = append(s.Items, ast.SelectItem{Expr: p.parseExpr(), Alias: "column_" + strconv.Itoa(len(s.Items)), HasAlias: true})
		})
		if addSelect(q, s, true); len(s.Items) != len(q.Selects[0].Items) {
			p.FailWithCode(errno.WrongValueCountOnRow, len(q.Selects))
		}
		if len(s.Items) == 0 {
			p.FailWithCode(errno.ValuesRowIsEmpty)
		}
	})
	return q
}

// parseExprOrQuery parses the first expression within parentheses. A subquery may turn out to be the first operand of a
// longer query, as in ((SELECT 1) UNION (SELECT 2)).
func (p *parser) parseExprOrQuery() ast.Expr {
	x := p.parseExpr()
	if sub, ok := x.(*ast.Subquery); ok && p.standard && !p.Is(')') && !p.Is(',') {
		before := p.TokenCount()
		sub.Query = p.continueQuery(parenthesized(sub.Query), contextSubquery)
		p.usesAddition = p.usesAddition || p.TokenCount() > before
	}
	return x
}

// parseInQueryOrList parses the right side of IN if it begins with two parentheses.
func (p *parser) parseInQueryOrList(in *ast.In) {
	p.Expect('(')
	first := p.parseExprOrQuery()
	if sub, ok := first.(*ast.Subquery); ok && p.Is(')') {
		in.Query = p.rejectLimit(sub.Query)
	} else if in.List = []ast.Expr{first}; p.Accept(',') {
		p.LongList(func() { in.List = append(in.List, p.parseExpr()) })
	}
	p.Expect(')')
}
