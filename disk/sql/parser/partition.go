package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// ParsePartitioning parses a PARTITION BY clause as it is stored in a table definition.
func ParsePartitioning(text []byte, o *Options) (by *ast.Partitioning, err error) {
	p := newParser(text, o)
	defer p.release(&err)
	by = p.parsePartitioning()
	p.Expect(lexer.EOF)
	return by, nil
}

// rejectPartitionStatement refuses PARTITION as a statement of its own.
func (p *parser) rejectPartitionStatement() ast.Statement {
	p.FailWith(errno.Text(errno.PartitionEntryError))
	return nil
}

// parsePartitioning parses PARTITION BY.
func (p *parser) parsePartitioning() *ast.Partitioning {
	p.Expect(lexer.Partition, lexer.By)
	by := &ast.Partitioning{}
	p.parsePartitionKind(by)
	if p.Accept(lexer.Partitions) {
		by.Count = p.parsePartitionCount("partitions")
	}
	if p.Accept(lexer.Subpartition) {
		p.Expect(lexer.By)
		by.Sub = &ast.Partitioning{}
		p.parsePartitionKind(by.Sub)
		if by.Sub.Kind != ast.ByHash && by.Sub.Kind != ast.ByKey {
			p.Fail()
		}
		if p.Accept(lexer.Subpartitions) {
			by.Sub.Count = p.parsePartitionCount("subpartitions")
		}
	}
	if p.Is('(') {
		by.Partitions = p.parsePartitions(by)
	} else if by.Kind == ast.ByRange || by.Kind == ast.ByList {
		p.FailWithCode(errno.PartitionsMustBeDefinedError, by.Kind.String())
	}
	return by
}

func (p *parser) parsePartitionCount(what string) int {
	n := p.ParseInteger()
	if n == 0 {
		p.FailWithCode(errno.NoPartsError, what)
	}
	return int(min(n, 1<<31))
}

// parsePartitionKind reads HASH, KEY, RANGE or LIST with its expression or columns.
func (p *parser) parsePartitionKind(by *ast.Partitioning) {
	by.Linear = p.Accept(lexer.Linear)
	k := p.Tok.Kind
	if !p.IsOneOf(lexer.Hash, lexer.Key) && (by.Linear || !p.IsOneOf(lexer.Range, lexer.List)) {
		p.Fail()
	}
	by.Kind = ast.Named[ast.PartitionMethod](lexer.Upper(p.TakeString()))
	columns := k == lexer.Key
	switch {
	case columns && p.Accept(lexer.Algorithm):
		p.Expect('=')
		if n := p.ParseInteger(); n != 1 && n != 2 {
			p.Fail()
		} else {
			p.refuseIdleClause(n == 1, "KEY ALGORITHM=1")
		}
	case k == lexer.Range || k == lexer.List:
		columns = p.Accept(lexer.Columns)
	}
	start := p.Tok.From
	p.Expect('(')
	if !columns {
		by.Expr = p.parseArithmetic(1)
		by.Text = p.SourceSince(start)[len("("):]
	} else if !p.Is(')') {
		p.ParseList(func() { by.Columns = append(by.Columns, p.ParseIdentifier()) })
	}
	p.Expect(')')
}

// parsePartitions parses partition definitions. The parameter `by` is nil in ALTER TABLE ADD PARTITION, which does not
// state the partitioning type.
func (p *parser) parsePartitions(by *ast.Partitioning) (list []ast.Partition) {
	p.Expect('(')
	p.ParseList(func() {
		p.Expect(lexer.Partition)
		part := ast.Partition{Name: p.ParseIdentifier()}
		p.parsePartitionValues(by, &part)
		p.parsePartitionOptions(&part.Options)
		if p.Is('(') {
			p.ParseParenList(func() {
				p.Expect(lexer.Subpartition)
				sub := ast.Partition{Name: p.ParseIdentifierOrString()}
				p.parsePartitionOptions(&sub.Options)
				part.Sub = append(part.Sub, sub)
			})
		}
		p.checkSubpartitionCount(by, list, &part)
		list = append(list, part)
	})
	if p.Is(')') && by != nil && by.Count != 0 && by.Count != len(list) {
		p.FailWith(errno.Text(errno.PartitionWrongNoPartError))
	}
	p.Expect(')')
	return list
}

// checkSubpartitionCount rejects a partition whose number of subpartitions differs from that of the previous ones.
func (p *parser) checkSubpartitionCount(by *ast.Partitioning, before []ast.Partition, part *ast.Partition) {
	want := len(part.Sub)
	if by != nil && by.Sub != nil && by.Sub.Count != 0 && want != 0 {
		want = by.Sub.Count
	}
	if len(before) > 0 {
		want = len(before[0].Sub)
	}
	if want != len(part.Sub) {
		p.FailWith(errno.Text(errno.PartitionWrongNoSubpartError))
	}
}

func (p *parser) parsePartitionValues(by *ast.Partitioning, part *ast.Partition) {
	if !p.Accept(lexer.Values) {
		if by != nil && (by.Kind == ast.ByRange || by.Kind == ast.ByList) {
			p.FailWithCode(errno.PartitionRequiresValuesError, by.Kind.String(), lexer.Either(by.Kind == ast.ByList, "IN", "LESS THAN"))
		}
		return
	}
	if p.Accept(lexer.Less) {
		p.Expect(lexer.Than)
		if by != nil && by.Kind != ast.ByRange {
			p.FailWithCode(errno.PartitionWrongValuesError, "RANGE", "LESS THAN")
		}
		if p.Accept(lexer.Maxvalue) {
			part.LessThan = []ast.Expr{&ast.Literal{Kind: ast.LiteralDefault}}
		} else {
			part.LessThan = p.parsePartitionRow(by, false)
		}
		return
	}
	p.Expect(lexer.In)
	if by != nil && by.Kind != ast.ByList {
		p.FailWithCode(errno.PartitionWrongValuesError, "LIST", "IN")
	}
	if p.Is('(') && p.Peek() == '(' {
		p.Expect('(')
		p.ParseList(func() { part.In = append(part.In, p.parsePartitionRow(by, true)) })
		if p.Is(')') && by != nil && len(by.Columns) < 2 {
			p.FailWith(errno.Text(errno.RowSinglePartitionFieldError))
		}
		p.Expect(')')
		return
	}
	for _, x := range p.parsePartitionRow(nil, true) {
		part.In = append(part.In, []ast.Expr{x})
	}
}

// parsePartitionRow parses a parenthesized list with one value for each partitioning column.
func (p *parser) parsePartitionRow(by *ast.Partitioning, list bool) (row []ast.Expr) {
	p.Expect('(')
	p.ParseList(func() {
		if list && p.Is(lexer.Maxvalue) {
			p.FailWith(errno.Text(errno.MaxvalueInValuesIn))
		}
		if !p.Accept(lexer.Maxvalue) {
			row = append(row, p.parseArithmetic(1))
			return
		}
		row = append(row, &ast.Literal{Kind: ast.LiteralDefault})
	})
	if p.Is(')') && by != nil && len(row) != max(1, len(by.Columns)) {
		p.FailWith(errno.Text(errno.PartitionColumnListError))
	}
	p.Expect(')')
	return row
}

func (p *parser) parsePartitionOptions(o *ast.TableOptions) {
	for {
		switch p.Tok.Kind {
		case lexer.Storage:
			p.Next()
			if !p.Is(lexer.Engine) {
				p.Fail()
			}
		case lexer.Tablespace:
			p.Next()
			p.AcceptEqual()
			setTextOption(o, "tablespace", p.ParseIdentifierOrString())
			continue
		case lexer.Nodegroup:
			p.Next()
			p.parseNumberOption(o, "nodegroup")
			continue
		case lexer.Engine, lexer.MaxRows, lexer.MinRows, lexer.Data, lexer.Index, lexer.Comment:
		default:
			return
		}
		p.parseTableOption(o)
	}
}

// parseAlterPartition parses an ALTER TABLE operation that affects only partitions.
func (p *parser) parseAlterPartition(a *ast.AlterTable) bool {
	k := p.Tok.Kind
	if k == lexer.Partition {
		c := ast.AlterSpec{Kind: ast.ChangePartitions}
		c.Partition = p.parsePartitioning()
		a.Specs = append(a.Specs, c)
		return true
	}
	if p.personality.AltersOnline() && p.acceptWord("exchange") {
		p.FailWithCode(errno.NotSupportedYet, "EXCHANGE PARTITION")
	}
	if p.Accept(lexer.Remove) {
		p.Expect(lexer.Partitioning)
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.ChangePartitions, Operation: ast.PartitionRemove})
		return true
	}
	if !p.IsOneOf(lexer.Rebuild, lexer.Optimize, lexer.Analyze, lexer.Check, lexer.Repair, lexer.Coalesce, lexer.Truncate, lexer.Reorganize) &&
		(!p.IsOneOf(lexer.Add, lexer.Drop) || p.Peek() != lexer.Partition) {
		return false
	}
	c := ast.AlterSpec{Kind: ast.ChangePartitions, Operation: ast.Named[ast.PartitionOperation](lexer.Lower(p.TakeString()))}
	p.Expect(lexer.Partition)
	if k != lexer.Drop && k != lexer.Check && k != lexer.Truncate {
		p.refuseIdleClause(p.AcceptNoBinlog(), "NO_WRITE_TO_BINLOG for partitions")
	}
	switch k {
	case lexer.Add:
		if p.Accept(lexer.Partitions) {
			c.Count = int(p.ParseInteger())
		} else if p.Is('(') {
			c.Partition = &ast.Partitioning{Partitions: p.parsePartitions(nil)}
		}
	case lexer.Coalesce:
		c.Count = int(p.ParseInteger())
	case lexer.Reorganize:
		if p.Is(lexer.EOF) || p.Is(';') {
			break
		}
		p.ParseList(func() { c.Names = append(c.Names, p.ParseIdentifier()) })
		p.Expect(lexer.Into)
		c.Partition = &ast.Partitioning{Partitions: p.parsePartitions(nil)}
	default:
		if k == lexer.Drop || !p.Accept(lexer.All) {
			p.ParseList(func() { c.Names = append(c.Names, p.ParseIdentifier()) })
		}
		c.Options = p.parseAdminOptions(k)
		if k == lexer.Optimize && !p.personality.RefusesIdleClauses() {
			p.AcceptNoBinlog()
		}
	}
	a.Specs = append(a.Specs, c)
	return true
}

// StripQualifiers removes the table and database names from the text of a valid expression. It quotes the column names
// that lose a qualifier, because a name that follows a dot may look like a keyword or a number.
func StripQualifiers(text string, o *Options) string {
	short, copied, nameAt, afterDot := "", 0, 0, false
	Tokens([]byte(text), o, func(kind lexer.Kind, from, to int) { // the text has been parsed, so this cannot fail
		token := text[from:to]
		if afterDot && token[0] != '`' && token[0] != '"' {
			token = "`" + token + "`"
		}
		if afterDot = kind == '.'; afterDot {
			short = short[:nameAt]
		} else {
			short += text[copied:from] + token
		}
		if copied, nameAt = to, len(short); lexer.IsIdentifier(kind) || kind == lexer.StringLiteral { // a string here is a name under ANSI_QUOTES
			nameAt -= len(token)
		}
	})
	return short + text[copied:]
}
