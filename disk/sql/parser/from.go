package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseTableRefs parses the comma-separated table references of a FROM clause.
func (p *parser) parseTableRefs() ast.TableRef {
	t := p.parseTableRefList()
	p.checkDerivedAlias(t)
	return t
}

func (p *parser) parseTableRefList() ast.TableRef {
	start := p.TokenCount()
	defer p.EndChain(p.BeginChain())
	t := p.parseODBCJoin()
	for p.Is(',') {
		p.checkDerivedAlias(t)
		p.Next()
		right := p.parseODBCJoin()
		p.checkDerivedAlias(right)
		t = &ast.Join{Left: t, Right: right}
		p.CountChainLink(start)
	}
	return t
}

// tableFollowSet lists the tokens that may follow a table in a FROM clause.
var tableFollowSet = []lexer.Kind{
	lexer.EOF, ';', ')', ',', '}', lexer.Set, lexer.Where, lexer.Group, lexer.Having, lexer.Order, lexer.Limit, lexer.Procedure,
	lexer.Into, lexer.For, lexer.Lock, lexer.Union, lexer.Join, lexer.Inner, lexer.Cross, lexer.StraightJoin, lexer.Natural, lexer.Left,
	lexer.Right, lexer.On, lexer.Using, lexer.With,
}

// checkDerivedAlias rejects a derived table without an alias. The alias may be omitted only inside parentheses that
// have their own alias.
func (p *parser) checkDerivedAlias(t ast.TableRef) {
	d, ok := t.(*ast.DerivedTable)
	if !ok || d.Alias != "" {
		return
	}
	if !p.IsOneOf(tableFollowSet...) {
		p.Fail()
	}
	p.FailWithCode(errno.DerivedMustHaveAlias)
}

// parseODBCJoin reads an ordinary join, or the ODBC form {oj a LEFT JOIN b ON …}.
func (p *parser) parseODBCJoin() ast.TableRef {
	if !p.Accept('{') {
		return p.parseJoins(p.parseTableFactor())
	}
	p.ParseIdentifier()
	t := p.parseJoins(p.parseTableFactor())
	p.Expect('}')
	return t
}

// parseJoins reads the joins that follow a table.
func (p *parser) parseJoins(left ast.TableRef) ast.TableRef {
	var chain []*ast.Join // from the first join without a condition on
	for p.IsOneOf(lexer.Join, lexer.Inner, lexer.Cross, lexer.StraightJoin, lexer.Natural, lexer.Left, lexer.Right) {
		j := &ast.Join{Left: left}
		switch p.Tok.Kind {
		case lexer.Join, lexer.Inner, lexer.Cross:
			p.parseInnerJoin(j)
		case lexer.StraightJoin:
			p.Next()
			j.Straight, j.Right = true, p.parseTableFactor()
			if p.standard || p.Is(lexer.On) {
				p.parseJoinCondition(j)
			}
		case lexer.Natural:
			p.parseNaturalJoin(j)
		default:
			p.parseOuterJoin(j)
		}
		p.checkDerivedAlias(j.Left)
		p.checkDerivedAlias(j.Right)
		if left = j; p.standard && (chain != nil || lacksCondition(j)) {
			chain = p.parseLateConditions(append(chain, j))
			left = chain[len(chain)-1]
		}
		p.CountChainLink(p.TokenCount())
	}
	return left
}

func lacksCondition(j *ast.Join) bool { return j.On == nil && j.Using == nil && !j.Natural }

// parseLateConditions parses the second ON of "a JOIN b JOIN c ON … ON …". It belongs to the last join without a
// condition, and the later joins of the chain become the right side of that join.
func (p *parser) parseLateConditions(chain []*ast.Join) []*ast.Join {
	for i := len(chain) - 2; i >= 0 && (p.Is(lexer.Using) || p.Is(lexer.On) && p.Peek() != lexer.Duplicate); i-- {
		j, next := chain[i], chain[i+1]
		if !lacksCondition(j) {
			continue
		}
		if next.Swapped {
			next.Right = j.Right
		} else {
			next.Left = j.Right
		}
		j.Right, chain = chain[len(chain)-1], chain[:i+1]
		p.parseJoinCondition(j)
	}
	return chain
}

func (p *parser) parseInnerJoin(j *ast.Join) {
	if !p.Is(lexer.Join) {
		p.Next()
	}
	p.Expect(lexer.Join)
	j.Right = p.parseTableFactor()
	for p.Is(lexer.Natural) { // NATURAL JOIN binds tighter here, as in MySQL's grammar
		inner := &ast.Join{Left: j.Right}
		p.parseNaturalJoin(inner)
		j.Right = inner
		p.CountChainLink(p.TokenCount())
	}
	p.parseJoinCondition(j)
}

func (p *parser) parseJoinCondition(j *ast.Join) {
	switch {
	case p.Accept(lexer.On):
		j.On = p.parseExpr()
	case p.Accept(lexer.Using):
		j.Using = p.ParseParenIdentifiers()
	}
}

func (p *parser) parseNaturalJoin(j *ast.Join) {
	p.Next()
	j.Natural = true
	if side := p.AcceptOne(lexer.Left, lexer.Right); side != 0 {
		p.Accept(lexer.Outer)
		j.Outer, j.Swapped = true, side == lexer.Right
	} else if p.standard {
		p.Accept(lexer.Inner)
	}
	p.Expect(lexer.Join)
	j.Right = p.parseTableFactor()
	swapRightJoin(j)
}

func swapRightJoin(j *ast.Join) {
	if j.Swapped {
		j.Left, j.Right = j.Right, j.Left
	}
}

func (p *parser) parseOuterJoin(j *ast.Join) {
	j.Outer, j.Swapped = true, p.Is(lexer.Right)
	p.Next()
	p.Accept(lexer.Outer)
	p.Expect(lexer.Join)
	j.Right = p.parseTableFactor()
	if p.Accept(lexer.Using) {
		j.Using = p.ParseParenIdentifiers()
	} else {
		p.Enter()
		j.Right = p.parseJoins(j.Right)
		p.Leave()
		if !p.Is(lexer.On) && !(p.standard && p.Is(lexer.Using)) {
			p.Fail()
		}
		p.parseJoinCondition(j)
	}
	swapRightJoin(j)
}

// parseTableFactor reads a table name, a parenthesized query or a parenthesized join.
func (p *parser) parseTableFactor() ast.TableRef {
	if p.Is(lexer.Select) {
		p.rejectInView(errno.ViewSelectDerived)
	}
	if p.atUnquoted("json_table") && p.Peek() == '(' {
		return p.parseJSONTable()
	}
	if p.atUnquoted("lateral") && p.Peek() == '(' {
		p.Next()
		p.usesAddition = true
		return p.parseDerivedAlias(&ast.DerivedTable{Query: p.parseSubquery(), Lateral: true})
	}
	if !p.Is('(') {
		t := p.parseTableName()
		t.Partitions = p.parsePartitionSelection()
		t.Alias = p.parseTableAlias()
		t.Hints = p.parseIndexHints()
		return p.resolveCommonTable(t)
	}
	p.Enter()
	defer p.Leave()
	p.Next()
	if p.atQuery() {
		if p.usesAddition = p.usesAddition || p.standard && p.inView; !p.standard {
			p.rejectInView(errno.ViewSelectDerived)
		}
		d := &ast.DerivedTable{Query: p.parseNestedQuery(contextDerived)}
		p.Expect(')')
		return p.parseDerivedAlias(d)
	}
	t := p.parseTableRefList()
	d, ok := t.(*ast.DerivedTable)
	if ok && d.Alias == "" && p.standard {
		d.Query = p.continueQuery(parenthesized(d.Query), contextDerived)
	} else if ok && d.Alias == "" { // ((SELECT …) UNION …) alias
		d.Query.Selects[0].Parenthesized = true
		p.parseNestedUnions(d.Query)
	}
	p.Expect(')')
	if ok && d.Alias == "" {
		p.parseDerivedAlias(d)
	} else if p.AcceptOne(lexer.As, '=') != 0 || p.atImplicitAlias() {
		p.Fail()
	}
	return t
}

// parseDerivedAlias reads the alias of a derived table and its column list.
func (p *parser) parseDerivedAlias(d *ast.DerivedTable) ast.TableRef {
	if d.Alias = p.parseTableAlias(); d.Alias != "" && p.standard && p.Is('(') {
		d.Columns, p.usesAddition = p.ParseParenIdentifiers(), true
	}
	return d
}

// parseTableAlias reads [AS] name. It returns "" if there is no alias.
func (p *parser) parseTableAlias() string {
	if p.AcceptOne(lexer.As, '=') == 0 && (!p.atImplicitAlias() || p.atPartitionSelection()) {
		return ""
	}
	return p.ParseIdentifier()
}

func (p *parser) atPartitionSelection() bool {
	return p.Is(lexer.Partition) && p.personality.SelectsPartitions() && p.Peek() == '('
}

// parsePartitionSelection parses an optional PARTITION (names).
func (p *parser) parsePartitionSelection() []string {
	if !p.atPartitionSelection() {
		return nil
	}
	p.Next()
	return p.ParseParenIdentifiers()
}

// parseTableName parses a table name, which may be qualified by a schema.
func (p *parser) parseTableName() *ast.TableName {
	t := allocNode(&p.arena.table, &p.arena.used.table)
	if p.Accept('.') {
		t.Name = p.checkName(p.ParseIdentifier(), errno.WrongTableName)
		return t
	}
	t.Name = p.ParseIdentifier()
	if p.Accept('.') {
		t.Schema, t.Name = p.checkName(t.Name, errno.WrongDbName), p.ParseIdentifier()
	}
	p.checkName(t.Name, errno.WrongTableName)
	return t
}

func (p *parser) parseTableNames() (list []*ast.TableName) {
	p.ParseList(func() { list = append(list, p.parseTableName()) })
	return list
}

// parseIndexHints reads USE INDEX and the like.
func (p *parser) parseIndexHints() (hints []ast.IndexHint) {
	for p.IsOneOf(lexer.Use, lexer.Force, lexer.Ignore) {
		k := p.Tok.Kind
		h := ast.IndexHint{Use: k == lexer.Use, Force: k == lexer.Force, Ignore: k == lexer.Ignore}
		p.Next()
		p.ExpectKeyOrIndex()
		if p.Accept(lexer.For) {
			h.For = p.ExpectPhrase("join|order by|group by")
		}
		p.Expect('(')
		if !h.Use || !p.Is(')') {
			p.ParseList(func() { h.Names = append(h.Names, p.parseKeyName()) })
		}
		p.Expect(')')
		hints = append(hints, h)
	}
	return hints
}

func (p *parser) parseKeyName() string {
	if p.Accept(lexer.Primary) {
		return "PRIMARY"
	}
	return p.ParseIdentifier()
}
