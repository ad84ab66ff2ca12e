package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// parseAlter reads any ALTER.
func (p *parser) parseAlter() ast.Statement {
	p.Next()
	switch p.Tok.Kind {
	case lexer.Table, lexer.Ignore:
		a := &ast.AlterTable{Ignore: p.Accept(lexer.Ignore)}
		p.Expect(lexer.Table)
		a.Table = p.parseTableName()
		p.parseAlterSpecs(a)
		return a
	case lexer.Database:
		return p.parseAlterSchema()
	case lexer.User:
		return p.parseCreateUser(true)
	case lexer.Procedure, lexer.Function:
		r := &ast.AlterRoutine{Function: p.Is(lexer.Function)}
		p.Next()
		r.Schema, r.Name = p.parseRoutineName()
		p.parseRoutineOptions(&r.Options, false)
		return r
	case lexer.Server:
		p.Next()
		return p.parseServer(ast.VerbAlter)
	case lexer.Tablespace, lexer.Logfile:
		return p.parseTablespace(ast.VerbAlter)
	}
	return p.parseAlterWithDefiner()
}

func (p *parser) parseAlterSchema() ast.Statement {
	p.Next()
	s := &ast.AlterSchema{}
	if lexer.IsIdentifier(p.Tok.Kind) && !(p.IsOneOf(lexer.Charset) && isOptionValue(p.Peek())) {
		s.Name = p.parseSchemaName()
		if p.Accept(lexer.Upgrade) {
			p.Expect(lexer.Data, lexer.Directory, lexer.Name)
			s.UpgradeName = true
			return s
		}
	}
	if from := p.Tok.From; p.parseSchemaOptions(&s.Charset, &s.Collation) == 0 {
		if s.KeepsCollation = true; p.Tok.From == from {
			p.Fail()
		}
	}
	return s
}

// isOptionValue distinguishes the option CHARSET utf8 from a database named charset.
func isOptionValue(next lexer.Kind) bool {
	return isEqual(next) || lexer.IsIdentifier(next) || next == lexer.StringLiteral || next == lexer.Binary || next == lexer.Default
}

// parseAlterSpecs parses the clauses of ALTER TABLE.
func (p *parser) parseAlterSpecs(a *ast.AlterTable) {
	for p.acceptAlterMethod(a) && p.Accept(',') { // these clauses may precede an operation on partitions
	}
	if p.Is(lexer.EOF) || p.Is(';') || p.parseAlterPartition(a) {
		return
	}
	if what := p.AcceptPhrase("discard tablespace|import tablespace"); what != "" {
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: map[string]ast.AlterKind{"discard tablespace": ast.DiscardTablespace, "import tablespace": ast.ImportTablespace}[what]})
		return
	}
	p.ParseList(func() { p.parseAlterSpec(a) })
	switch {
	case p.Is(lexer.Partition):
		c := ast.AlterSpec{Kind: ast.ChangePartitions}
		c.Partition = p.parsePartitioning()
		a.Specs = append(a.Specs, c)
	case p.Accept(lexer.Remove):
		p.Expect(lexer.Partitioning)
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.ChangePartitions, Operation: ast.PartitionRemove})
	}
}

func (p *parser) parseAlterSpec(a *ast.AlterTable) {
	switch p.Tok.Kind {
	case lexer.Add:
		p.Next()
		p.parseAlterAdd(a)
	case lexer.Change, lexer.Modify:
		p.parseChangeColumn(a)
	case lexer.Drop:
		p.Next()
		p.parseAlterDrop(a)
	case lexer.Disable, lexer.Enable:
		kinds := map[string]ast.AlterKind{"disable keys": ast.DisableKeys, "enable keys": ast.EnableKeys}
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: kinds[p.ExpectPhrase("disable keys|enable keys")]})
	case lexer.Alter:
		p.Next()
		a.Specs = append(a.Specs, p.parseAlterAttribute())
	case lexer.Rename:
		p.Next()
		a.Specs = append(a.Specs, p.parseAlterRename())
	case lexer.With: // generated columns are always validated
		p.Next()
		p.expectTerm("validation")
	case lexer.Algorithm, lexer.Lock:
		p.acceptAlterMethod(a)
	case lexer.Convert:
		p.Next()
		p.Expect(lexer.To)
		if !p.AcceptCharset() {
			p.Fail()
		}
		a.Options.Charset, a.Options.Convert = p.ParseCharsetOrDefault(), true
		markOptionGiven(&a.Options, "charset")
		if p.Accept(lexer.Collate) {
			a.Options.Collation = p.ParseCollationOrDefault()
			p.CheckCollation(a.Options.Collation, a.Options.Charset)
		}
	case lexer.Force:
		p.Next()
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.ForceRebuild})
	case lexer.Order:
		p.Next()
		p.Expect(lexer.By)
		c := ast.AlterSpec{Kind: ast.OrderBy}
		p.ParseList(func() {
			o := ast.OrderItem{Expr: p.parsePlainColumn()}
			o.Descending = p.AcceptOne(lexer.Asc, lexer.Desc) == lexer.Desc
			c.Order = append(c.Order, o)
		})
		a.Specs = append(a.Specs, c)
	default:
		if p.acceptWord("without") {
			p.FailWithCode(errno.NotSupportedYet, "WITHOUT VALIDATION")
		}
		if !p.isTableOption() {
			p.Fail()
		}
		for p.isTableOption() {
			p.parseTableOption(&a.Options)
		}
	}
}

func (p *parser) parseAlterAdd(a *ast.AlterTable) {
	if !p.Is(lexer.Column) && p.isKeyDefinition() {
		p.parseAddKeys(a)
		return
	}
	p.Accept(lexer.Column)
	if !p.Is('(') {
		c := ast.AlterSpec{Kind: ast.AddColumn, Column: p.parseColumnDefinition()}
		p.parseColumnPosition(&c)
		a.Specs = append(a.Specs, c)
		return
	}
	p.ParseParenList(func() {
		if p.isKeyDefinition() {
			p.parseAddKeys(a)
		} else {
			a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.AddColumn, Column: p.parseColumnDefinition()})
		}
	})
}

func (p *parser) parseAddKeys(a *ast.AlterTable) {
	var keys []ast.Key
	var foreign []ast.ForeignKey
	var checks []ast.Check
	p.parseKeyDefinition(&keys, &foreign, &checks)
	for _, c := range checks {
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.AddCheck, Check: c})
	}
	for _, k := range keys {
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.AddKey, Key: k})
	}
	for _, f := range foreign {
		a.Specs = append(a.Specs, ast.AlterSpec{Kind: ast.AddForeignKey, Foreign: f})
	}
}

func (p *parser) parseColumnPosition(c *ast.AlterSpec) {
	if p.Accept(lexer.First) {
		c.First = true
	} else if p.Accept(lexer.After) {
		c.After = p.ParseIdentifier()
	}
}

func (p *parser) parseChangeColumn(a *ast.AlterTable) {
	modify := p.Is(lexer.Modify)
	p.Next()
	p.Accept(lexer.Column)
	c := ast.AlterSpec{Kind: ast.ChangeColumn, Name: p.parseFieldName()}
	c.Column.Name = c.Name
	if !modify {
		c.Column.Name = p.parseFieldName()
	}
	p.parseColumnTypeAndAttributes(&c.Column)
	p.parseColumnPosition(&c)
	a.Specs = append(a.Specs, c)
}

func (p *parser) parseAlterDrop(a *ast.AlterTable) {
	c := ast.AlterSpec{Kind: ast.DropColumn}
	switch p.AcceptOne(lexer.Foreign, lexer.Primary, lexer.Key, lexer.Index, lexer.Check, lexer.Constraint) {
	case lexer.Check:
		c.Kind, c.Name = ast.DropCheck, p.ParseIdentifier()
	case lexer.Constraint:
		c.Kind, c.Name = ast.DropConstraint, p.ParseIdentifier()
	case lexer.Foreign:
		p.Expect(lexer.Key)
		c.Kind = ast.DropForeignKey
		if lexer.IsIdentifier(p.Tok.Kind) {
			c.Name = p.parseFieldName()
		}
	case lexer.Primary:
		p.Expect(lexer.Key)
		c.Kind, c.Name = ast.DropKey, "PRIMARY"
	case lexer.Key, lexer.Index:
		c.Kind, c.Name = ast.DropKey, p.parseFieldName()
	default:
		p.Accept(lexer.Column)
		c.Name = p.parseFieldName()
		p.AcceptOne(lexer.Restrict, lexer.Cascade)
	}
	a.Specs = append(a.Specs, c)
}

// parseRename reads RENAME TABLE and RENAME USER.
func (p *parser) parseRename() ast.Statement {
	p.Next()
	if p.Accept(lexer.User) {
		r := &ast.RenameUser{}
		p.ParseList(func() {
			from := p.parseAccount()
			p.Expect(lexer.To)
			r.Pairs = append(r.Pairs, [2]ast.Account{from, p.parseAccount()})
		})
		return r
	}
	p.ExpectPhrase("table|tables")
	r := &ast.RenameTable{}
	p.ParseList(func() {
		from := p.parseTableName()
		p.Expect(lexer.To)
		r.Pairs = append(r.Pairs, [2]*ast.TableName{from, p.parseTableName()})
	})
	return r
}

// parseDrop reads any DROP.
func (p *parser) parseDrop() ast.Statement {
	p.Next()
	temporary := p.Accept(lexer.Temporary)
	if temporary && !p.IsOneOf(lexer.Table, lexer.Tables) {
		p.Fail()
	}
	if p.IsOneOf(lexer.Tablespace, lexer.Logfile) {
		return p.parseTablespace(ast.VerbDrop)
	}
	if p.acceptBareWord("role") {
		return &ast.DropUser{Role: true, IfExists: p.AcceptIfExists(), Users: p.parseRoles()}
	}
	k := p.AcceptOne(lexer.Table, lexer.Tables, lexer.View, lexer.Database, lexer.Index, lexer.User, lexer.Prepare, lexer.Server,
		lexer.Procedure, lexer.Function, lexer.Trigger, lexer.Event)
	switch k {
	case 0:
		p.Fail()
	case lexer.Table, lexer.Tables:
		s := &ast.DropTable{Temporary: temporary, IfExists: p.AcceptIfExists()}
		s.Tables = p.parseTableNames()
		p.AcceptOne(lexer.Restrict, lexer.Cascade)
		return s
	case lexer.View:
		s := &ast.DropView{IfExists: p.AcceptIfExists()}
		s.Views = p.parseTableNames()
		p.AcceptOne(lexer.Restrict, lexer.Cascade)
		return s
	case lexer.Database:
		return &ast.DropSchema{IfExists: p.AcceptIfExists(), Name: p.ParseIdentifier()}
	case lexer.Index:
		c := ast.AlterSpec{Kind: ast.DropKey, Name: p.ParseIdentifier()}
		p.Expect(lexer.On)
		return p.parseIndexMethod(&ast.AlterTable{Table: p.parseTableName(), Specs: []ast.AlterSpec{c}, Index: true})
	case lexer.User:
		s := &ast.DropUser{IfExists: p.AcceptIfExists()}
		p.ParseList(func() { s.Users = append(s.Users, p.parseAccount()) })
		return s
	case lexer.Prepare:
		return &ast.Deallocate{Name: p.ParseIdentifier()}
	case lexer.Server:
		return p.parseServer(ast.VerbDrop)
	}
	return p.parseDropProgram(k)
}

func (p *parser) parseDropProgram(k lexer.Kind) ast.Statement {
	switch k {
	case lexer.Procedure, lexer.Function:
		s := &ast.DropRoutine{Function: k == lexer.Function, IfExists: p.AcceptIfExists()}
		s.Schema, s.Name = p.parseRoutineName()
		return s
	case lexer.Trigger:
		s := &ast.DropTrigger{IfExists: p.AcceptIfExists()}
		s.Schema, s.Name = p.parseRoutineName()
		return s
	}
	s := &ast.DropEvent{IfExists: p.AcceptIfExists()}
	s.Schema, s.Name = p.parseRoutineName()
	return s
}
