package parser

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseCreate reads any CREATE.
func (p *parser) parseCreate() ast.Statement {
	start := p.Tok.From
	p.Next()
	switch p.Tok.Kind {
	case lexer.Table, lexer.Temporary:
		return p.parseCreateTable()
	case lexer.Unique, lexer.Fulltext, lexer.Spatial, lexer.Index:
		return p.parseCreateIndex()
	case lexer.Database:
		return p.parseCreateSchema()
	case lexer.User:
		return p.parseCreateUser(false)
	case lexer.Server:
		p.Next()
		return p.parseServer(ast.VerbCreate)
	case lexer.Tablespace, lexer.Logfile:
		return p.parseTablespace(ast.VerbCreate)
	}
	if p.acceptBareWord("role") {
		return p.parseCreateRole()
	}
	return p.parseCreateWithDefiner(start)
}

func (p *parser) parseCreateSchema() ast.Statement {
	p.Next()
	s := &ast.CreateSchema{IfNotExists: p.AcceptIfNotExists()}
	s.Name = p.ParseIdentifier()
	p.parseSchemaOptions(&s.Charset, &s.Collation)
	return s
}

// parseSchemaOptions parses the options of a database, and returns how many of them name a character set or collation.
func (p *parser) parseSchemaOptions(charset, collation *string) (n int) {
	o := ast.TableOptions{}
	for p.IsOneOf(lexer.Default, lexer.Char, lexer.Charset, lexer.Collate, lexer.Read) || p.term() == "encryption" {
		switch {
		case p.Accept(lexer.Read):
			p.expectTerm("only")
			p.AcceptEqual()
			p.refuseClause(!p.Accept(lexer.Default) && p.ParseNumber() != 0, "READ ONLY for a database")
		case p.term() == "encryption", p.Is(lexer.Default) && !slices.Contains([]lexer.Kind{lexer.Char, lexer.Charset, lexer.Collate}, p.Peek()):
			p.Accept(lexer.Default)
			p.expectTerm("encryption")
			if p.AcceptEqual(); lexer.Upper(p.ParseString()) != "N" {
				p.FailWithCode(errno.NotSupportedYet, "ENCRYPTION")
			}
		default:
			p.parseCharsetOption(&o)
			n++
		}
	}
	*charset, *collation = o.Charset, o.Collation
	return n
}

func (p *parser) parseCreateTable() ast.Statement {
	t := &ast.CreateTable{}
	for p.Accept(lexer.Temporary) {
		t.Temporary = true
	}
	p.Expect(lexer.Table)
	t.IfNotExists = p.AcceptIfNotExists()
	t.Table = p.parseTableName()
	if p.Accept(lexer.Like) {
		t.Like = p.parseTableName()
		return t
	}
	if p.Is('(') {
		if p.opensSourceQuery() {
			t.Query = p.parseSourceQuery()
			return t
		}
		p.Next()
		if p.Accept(lexer.Like) {
			t.Like = p.parseTableName()
			p.Expect(')')
			return t
		}
		p.parseTableElements(t)
		p.Expect(')')
	}
	if p.parseTableOptions(&t.Options); !t.Temporary && p.Accept(lexer.Start) {
		p.Expect(lexer.Transaction)
		t.StartsTransaction = true
		p.parseTableOptions(&t.Options)
	}
	if p.Is(lexer.Partition) {
		t.Partition = p.parsePartitioning()
	}
	if !t.StartsTransaction {
		p.parseCreateSelect(t)
	}
	return t
}

// parseCreateSelect reads [IGNORE | REPLACE] [AS] SELECT.
func (p *parser) parseCreateSelect(t *ast.CreateTable) {
	switch p.AcceptOne(lexer.Ignore, lexer.Replace) {
	case lexer.Ignore:
		t.Ignore = true
	case lexer.Replace:
		t.Replace = true
	}
	as := p.Accept(lexer.As)
	if as || t.Ignore || t.Replace || p.atQuery() || p.Is('(') {
		t.Query = p.parseSourceQuery()
	}
}

// parseTableElements reads columns and keys.
func (p *parser) parseTableElements(t *ast.CreateTable) {
	p.ParseList(func() {
		if p.isKeyDefinition() {
			p.parseKeyDefinition(&t.Keys, &t.Foreign, &t.Checks)
			return
		}
		c := p.parseColumnDefinition()
		t.Checks, c.Checks = append(t.Checks, c.Checks...), nil
		c.KeysBefore = len(t.Keys) + len(t.Foreign)
		t.Columns = append(t.Columns, c)
	})
}

func (p *parser) isKeyDefinition() bool {
	return p.IsOneOf(lexer.Key, lexer.Index, lexer.Fulltext, lexer.Spatial, lexer.Constraint, lexer.Primary, lexer.Unique, lexer.Foreign, lexer.Check)
}

// parseFieldName parses a column name and ignores its table qualifier.
func (p *parser) parseFieldName() string {
	if p.Accept('.') {
		return p.ParseIdentifier()
	}
	return p.parsePlainColumn().Name
}

func (p *parser) parseColumnDefinition() ast.ColumnDefinition {
	c := ast.ColumnDefinition{}
	if p.Accept('.') {
		c.Name = p.ParseIdentifier()
	} else {
		c.QualifiedName = p.parsePlainColumn()
		c.Name = c.QualifiedName.Name
	}
	p.parseColumnTypeAndAttributes(&c)
	switch {
	case p.Is(lexer.References):
		c.References = &ast.ForeignKey{}
		p.parseReferences(c.References)
	case p.Is(lexer.Check):
		p.parseCheck(&c.Checks, "", c.Name)
	}
	return c
}

// parseColumnTypeAndAttributes reads a column's type and attributes.
func (p *parser) parseColumnTypeAndAttributes(c *ast.ColumnDefinition) {
	if p.Is(lexer.Serial) {
		c.NotNull, c.AutoIncrement, c.Unique = true, true, true
	}
	c.Type = p.parseDataType()
	p.parseGeneration(c)
	for p.parseColumnAttribute(c) || p.acceptColumnConstraint(c) {
	}
}

func (p *parser) parseColumnAttribute(c *ast.ColumnDefinition) bool {
	if p.standard && p.Is(lexer.Not) && p.Peek() == lexer.Identifier {
		p.Next()
		p.refuseClause(p.acceptWord("secondary"), "NOT SECONDARY")
		p.Fail()
	}
	attribute := p.AcceptPhrase("null|not null|default|on update current_timestamp|auto_increment|serial default value|" +
		"key|primary key|unique|unique key|comment|collate")
	switch attribute {
	case "":
		return false
	case "null", "not null":
		c.Null, c.NotNull = attribute == "null", attribute != "null"
	case "default":
		if c.Default, c.DefaultExpr, c.DefaultFraction = nil, nil, 0; p.Is('(') {
			c.DefaultExpr = p.parseParenExpr()
		} else if p.Is(lexer.Now) {
			c.Default = &ast.Call{Name: "now", Text: p.TakeString()}
			c.DefaultFraction = p.parseNowFraction()
		} else {
			c.Default = p.parseConstant()
		}
	case "on update current_timestamp":
		c.OnUpdateNow, c.OnUpdateFraction = true, p.parseNowFraction()
	case "auto_increment":
		c.AutoIncrement, c.NotNull, c.Null = true, true, false
	case "serial default value":
		c.AutoIncrement, c.NotNull, c.Unique = true, true, true
	case "key", "primary key":
		if c.Null && p.personality.ValidatesDefinitionsStrictly() {
			p.FailWithCode(errno.PrimaryCantHaveNull)
		}
		c.Primary, c.NotNull, c.Null = true, true, false
	case "unique", "unique key":
		c.Unique = true
	case "comment":
		c.Comment = p.ParseStringBytes()
	case "collate":
		c.Type.Collation = p.ParseCollation()
		p.CheckCollation(c.Type.Collation, c.Type.Charset)
	}
	return true
}

// parseEmptyParens parses an optional ().
func (p *parser) parseEmptyParens() {
	if p.Accept('(') {
		p.Expect(')')
	}
}

// parseConstant reads a literal, perhaps with a sign.
func (p *parser) parseConstant() ast.Expr {
	sign := p.AcceptOne('+', '-')
	switch k := p.Tok.Kind; k {
	case lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral, lexer.DecimalLiteral, lexer.FloatLiteral:
	case lexer.StringLiteral, lexer.NationalLiteral, lexer.Introducer, lexer.HexLiteral, lexer.BitLiteral, lexer.Null, lexer.True, lexer.False:
		if sign != 0 {
			p.Fail()
		}
	case lexer.Date, lexer.Time, lexer.Timestamp:
		if next := p.Peek(); sign != 0 || next != lexer.StringLiteral && next != lexer.NationalLiteral && next != lexer.Introducer {
			p.Fail()
		}
	default:
		p.Fail()
	}
	x := p.parsePrimary()
	if sign == '-' {
		return &ast.Unary{Op: ast.OpNegate, X: x}
	}
	return x
}

// parseKeyDefinition parses an index, a foreign key or a CHECK constraint.
func (p *parser) parseKeyDefinition(keys *[]ast.Key, foreign *[]ast.ForeignKey, checks *[]ast.Check) {
	constraint := ""
	if p.Accept(lexer.Constraint) {
		if lexer.IsIdentifier(p.Tok.Kind) || p.Is('.') {
			constraint = p.parseFieldName()
		}
		if !p.IsOneOf(lexer.Primary, lexer.Unique, lexer.Foreign, lexer.Check) {
			p.Fail()
		}
	}
	k := ast.Key{Name: constraint}
	switch p.Tok.Kind {
	case lexer.Check:
		p.parseCheck(checks, constraint, "")
		return
	case lexer.Foreign:
		p.Next()
		p.Expect(lexer.Key)
		f := ast.ForeignKey{Name: constraint, KeysBefore: len(*keys)}
		if lexer.IsIdentifier(p.Tok.Kind) || p.Is('.') {
			f.Index = p.parseFieldName()
		}
		p.ParseParenList(func() { f.Columns = append(f.Columns, p.parseKeyPart().Column) })
		p.parseReferences(&f)
		*foreign = append(*foreign, f)
		return
	}
	p.parseKeyKind(&k, "key|index|primary key|unique|unique key|unique index|fulltext|fulltext key|fulltext index|spatial|spatial key|spatial index")
	if lexer.IsIdentifier(p.Tok.Kind) || p.Is('.') {
		k.Name = p.checkName(p.parseFieldName(), errno.WrongNameForIndex)
	}
	p.parseKeyPartsAndOptions(&k)
	*keys = append(*keys, k)
}

// parseKeyKind parses the kind of an index, which must be one of the given phrases.
func (p *parser) parseKeyKind(k *ast.Key, phrases string) {
	kind := p.ExpectPhrase(phrases)
	k.Primary, k.Fulltext, k.Spatial = kind == "primary key", kind[0] == 'f', kind[0] == 's'
	k.Unique = k.Primary || kind[0] == 'u'
}

// parseKeyPartsAndOptions reads an index's algorithm, columns and options.
func (p *parser) parseKeyPartsAndOptions(k *ast.Key) {
	plain := !k.Fulltext && !k.Spatial
	if plain && p.IsOneOf(lexer.Using, lexer.Type) {
		k.Algorithm = p.parseIndexAlgorithm()
	}
	p.ParseParenList(func() { k.Parts = append(k.Parts, p.parseIndexPart()) })
	for {
		switch {
		case p.acceptVisibility(&k.Invisible):
		case p.Accept(lexer.KeyBlockSize):
			p.AcceptOne('=', lexer.Assign)
			k.BlockSize = int(p.ParseNumber())
		case p.Accept(lexer.Comment):
			k.Comment = p.ParseStringBytes()
		case plain && p.IsOneOf(lexer.Using, lexer.Type):
			k.Algorithm = p.parseIndexAlgorithm()
		case k.Fulltext && p.Accept(lexer.With):
			p.Expect(lexer.Parser)
			k.Parser = p.ParseIdentifier()
		default:
			p.refuseAttribute()
			return
		}
	}
}

func (p *parser) parseIndexAlgorithm() string {
	p.Next()
	algorithm := lexer.Upper(p.ExpectPhrase("btree|rtree|hash"))
	p.refuseIdleClause(algorithm == "RTREE", "USING RTREE")
	return algorithm
}

func (p *parser) parseKeyPart() ast.KeyPart {
	part := ast.KeyPart{Column: p.ParseIdentifier()}
	if p.Accept('(') {
		part.Length = p.ParseSmallInteger()
		p.Expect(')')
		if part.Length == 0 {
			p.FailWithCode(errno.KeyPart0, part.Column)
		}
	}
	part.Descending = p.AcceptOne(lexer.Asc, lexer.Desc) == lexer.Desc
	return part
}

// parseReferences parses the REFERENCES clause of a foreign key.
func (p *parser) parseReferences(f *ast.ForeignKey) {
	p.Expect(lexer.References)
	f.Table = p.parseTableName()
	if p.Is('(') {
		f.References = p.ParseParenIdentifiers()
	}
	if p.Accept(lexer.Match) {
		f.Match = lexer.Upper(p.ExpectPhrase("full|partial|simple"))
	}
	for range 2 {
		if !p.Accept(lexer.On) {
			return
		}
		switch {
		case f.OnUpdate == "" && p.Accept(lexer.Update):
			f.OnUpdate = p.parseForeignAction()
		case f.OnDelete == "" && p.Accept(lexer.Delete):
			f.OnDelete = p.parseForeignAction()
		default:
			p.Fail()
		}
	}
}

func (p *parser) parseForeignAction() string {
	return lexer.Upper(p.ExpectPhrase("restrict|cascade|set null|set default|no action"))
}

// parseCreateIndex parses CREATE INDEX as an ALTER TABLE with one clause.
func (p *parser) parseCreateIndex() ast.Statement {
	k := ast.Key{}
	p.parseKeyKind(&k, "index|unique index|fulltext index|spatial index")
	k.Name = p.ParseIdentifier()
	if !k.Fulltext && !k.Spatial && p.IsOneOf(lexer.Using, lexer.Type) {
		k.Algorithm = p.parseIndexAlgorithm()
	}
	p.Expect(lexer.On)
	a := &ast.AlterTable{Table: p.parseTableName(), Index: true}
	if !p.Is('(') { // an algorithm is not allowed here
		p.Fail()
	}
	p.parseKeyPartsAndOptions(&k)
	a.Specs = []ast.AlterSpec{{Kind: ast.AddKey, Key: k}}
	return p.parseIndexMethod(a)
}
