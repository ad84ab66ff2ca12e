package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// statementParsers maps the first keyword of a statement to its parser, which is called with that keyword
// unconsumed.
var statementParsers map[lexer.Kind]func(*parser) ast.Statement

func init() {
	statementParsers = map[lexer.Kind]func(*parser) ast.Statement{
		'(': (*parser).parseSelectStatement, lexer.Insert: (*parser).parseInsert, lexer.Replace: (*parser).parseInsert,
		lexer.Update: (*parser).parseUpdate, lexer.Delete: (*parser).parseDelete, lexer.Truncate: (*parser).parseTruncate, lexer.Load: (*parser).parseLoad,
		lexer.Do: (*parser).parseDo, lexer.Handler: (*parser).parseHandler, lexer.Call: (*parser).parseCall,
		lexer.Describe: (*parser).parseDescribe, lexer.Desc: (*parser).parseDescribe,
		lexer.Create: (*parser).parseCreate, lexer.Drop: (*parser).parseDrop, lexer.Alter: (*parser).parseAlter, lexer.Rename: (*parser).parseRename,
		lexer.Begin: (*parser).parseBegin, lexer.Start: (*parser).parseStart, lexer.Commit: (*parser).parseCommitOrRollback, lexer.Rollback: (*parser).parseCommitOrRollback,
		lexer.Savepoint: (*parser).parseSavepoint, lexer.Release: (*parser).parseSavepoint, lexer.Xa: (*parser).parseXA,
		lexer.Set: (*parser).parseSet, lexer.Use: (*parser).parseUse, lexer.Show: (*parser).parseShow, lexer.Lock: (*parser).parseLockTables, lexer.Unlock: (*parser).parseUnlockTables,
		lexer.Analyze: (*parser).parseAdmin, lexer.Check: (*parser).parseAdmin, lexer.Checksum: (*parser).parseAdmin, lexer.Optimize: (*parser).parseAdmin,
		lexer.Repair: (*parser).parseAdmin, lexer.Cache: (*parser).parseCacheIndex,
		lexer.Flush: (*parser).parseFlush, lexer.Reset: (*parser).parseReset, lexer.Purge: (*parser).parsePurge, lexer.Kill: (*parser).parseKill, lexer.Help: (*parser).parseHelp,
		lexer.Prepare: (*parser).parsePrepare, lexer.Execute: (*parser).parseExecute, lexer.Deallocate: (*parser).parseDeallocate,
		lexer.Grant: (*parser).parseGrant, lexer.Revoke: (*parser).parseGrant,
		lexer.Change: (*parser).parseChangeMaster, lexer.Stop: (*parser).parseReplication, lexer.Slave: (*parser).parseReplication, lexer.Binlog: (*parser).parseBinlog,
		lexer.Install: (*parser).parsePlugin, lexer.Uninstall: (*parser).parsePlugin, lexer.Partition: (*parser).rejectPartitionStatement,
		lexer.Signal: (*parser).parseSignal, lexer.Resignal: (*parser).parseSignal,
	}
}

// parseStatement parses any statement that a client may send.
func (p *parser) parseStatement() ast.Statement {
	from := p.Tok.From
	p.firstSelect = [2]int{}
	s := p.parseByFirstToken()
	if p.HasHints() {
		p.takeHints(from, ast.HintsOf(s))
	}
	return s
}

func (p *parser) parseByFirstToken() ast.Statement {
	if p.standard && p.Is(lexer.With) {
		return p.parseWithStatement()
	}
	if p.atQuery() {
		return p.parseSelectStatement()
	}
	read := statementParsers[p.Tok.Kind]
	if read == nil && p.atGetDiagnostics() {
		return p.parseGetDiagnostics()
	}
	if read == nil {
		p.Fail()
	}
	return read(p)
}

func (p *parser) parseSelectStatement() ast.Statement {
	if p.programDepth > 0 {
		return &ast.SelectStatement{Query: p.parseQuery()}
	}
	p.arena.statement.Query = p.parseQuery()
	return &p.arena.statement
}

// parseInsert reads INSERT and REPLACE.
func (p *parser) parseInsert() ast.Statement {
	s := &ast.Insert{Replace: p.Is(lexer.Replace)}
	p.Next()
	switch {
	case p.Accept(lexer.LowPriority):
		s.LowPriority = true
	case p.Accept(lexer.Delayed):
		s.Delayed = true
	case !s.Replace && p.Accept(lexer.HighPriority):
		s.HighPriority = true
	}
	s.Ignore = !s.Replace && p.Accept(lexer.Ignore)
	p.Accept(lexer.Into)
	s.Table = p.parseTableName()
	s.Table.Partitions = p.parsePartitionSelection()
	if p.Accept(lexer.Set) {
		row := []ast.Expr{}
		p.ParseList(func() {
			set := p.parseAssignment()
			s.Columns = append(s.Columns, set.Column)
			row = append(row, set.Value)
		})
		s.Rows = [][]ast.Expr{row}
	} else {
		p.parseInsertColumns(s)
		p.parseInsertRows(s)
	}
	if !s.Replace && s.Query == nil && p.Accept(lexer.As) {
		if s.RowAlias = p.ParseIdentifier(); p.Is('(') {
			s.RowAliasColumns = p.ParseParenIdentifiers()
		}
	}
	if !s.Replace && p.Accept(lexer.On) {
		p.Expect(lexer.Duplicate, lexer.Key, lexer.Update)
		s.Update = p.parseAssignments()
	}
	return s
}

func (p *parser) parseInsertColumns(s *ast.Insert) {
	if !p.Is('(') || p.opensSourceQuery() {
		return
	}
	p.ParseParenListOrEmpty(func() { s.Columns = append(s.Columns, p.parseInsertColumn()) })
}

// parseInsertColumn parses a column name. Like MySQL it also accepts t.*, which names no column.
func (p *parser) parseInsertColumn() *ast.Column {
	if p.Is('.') || p.Peek() != '.' {
		return p.parsePlainColumn()
	}
	if star := p.parseStarOrColumn(); star != nil {
		return &ast.Column{Schema: star.Schema, Table: star.Table, Name: "*"}
	}
	c, ok := p.pendingOperand.(*ast.Column)
	if p.pendingOperand = nil; !ok {
		p.Fail()
	}
	return c
}

func (p *parser) parseInsertRows(s *ast.Insert) {
	if p.AcceptOne(lexer.Values, lexer.Value) == 0 {
		if !p.atQuery() && !p.Is('(') {
			p.Fail()
		}
		s.Query = p.parseSourceQuery()
		return
	}
	width, explicit := len(s.Columns), p.Is(lexer.Row)
	var literals []ast.Literal
	p.LongList(func() {
		if explicit {
			p.Expect(lexer.Row)
		}
		row := make([]ast.Expr, 0, width)
		p.ParseParenListOrEmpty(func() { row = append(row, p.parseRowValue(&literals)) })
		width = len(row)
		s.Rows = append(s.Rows, row)
	})
}

// parseRowValue is parseExprOrDefault with a short path for the plain literals of a dump, which it allocates in blocks.
func (p *parser) parseRowValue(block *[]ast.Literal) ast.Expr {
	kind := ast.LiteralString
	switch p.Tok.Kind {
	case lexer.StringLiteral:
	case lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral:
		kind = ast.LiteralInteger
	case lexer.DecimalLiteral:
		kind = ast.LiteralDecimal
	default:
		return p.parseExprOrDefault()
	}
	if !p.EndsListItem() {
		return p.parseExpr()
	}
	if len(*block) == cap(*block) {
		const least, most = 8, 512
		*block = make([]ast.Literal, 0, min(max(2*cap(*block), least), most))
	}
	*block = append(*block, ast.Literal{Kind: kind, Text: p.TakeValue()})
	return &(*block)[len(*block)-1]
}

func (p *parser) parseExprOrDefault() ast.Expr {
	if p.Is(lexer.Default) && p.Peek() != '(' {
		p.Next()
		return &ast.Literal{Kind: ast.LiteralDefault}
	}
	return p.parseExpr()
}

// parseAssignment reads column = value.
func (p *parser) parseAssignment() ast.Set {
	c := p.parsePlainColumn()
	p.ExpectEqual()
	return ast.Set{Column: c, Value: p.parseExprOrDefault()}
}

func (p *parser) parseAssignments() (sets []ast.Set) {
	p.ParseList(func() { sets = append(sets, p.parseAssignment()) })
	return sets
}

func (p *parser) parseUpdate() ast.Statement {
	p.Next()
	s := &ast.Update{LowPriority: p.Accept(lexer.LowPriority), Ignore: p.Accept(lexer.Ignore)}
	s.From = p.parseTableRefs()
	p.Expect(lexer.Set)
	s.Set = p.parseAssignments()
	if d, ok := s.From.(*ast.DerivedTable); ok {
		p.FailWithCode(errno.NonUpdatableTable, d.Alias, "UPDATE")
	}
	if p.Accept(lexer.Where) {
		s.Where = p.parseExpr()
	}
	if p.Is(lexer.Order) {
		s.Order = p.parseOrderBy()
	}
	s.Limit = p.parseLimitWithoutOffset()
	if _, single := s.From.(*ast.TableName); !single {
		switch {
		case s.Order != nil:
			p.FailWithCode(errno.WrongUsage, "UPDATE", "ORDER BY")
		case s.Limit != nil:
			p.FailWithCode(errno.WrongUsage, "UPDATE", "LIMIT")
		}
	}
	return s
}

// parseLimitWithoutOffset reads a LIMIT without an offset.
func (p *parser) parseLimitWithoutOffset() *ast.Limit {
	if !p.Accept(lexer.Limit) {
		return nil
	}
	return &ast.Limit{Count: p.parseLimitValue()}
}

func (p *parser) parseDelete() ast.Statement {
	s := &ast.Delete{}
	for p.Next(); ; p.Next() {
		switch p.Tok.Kind {
		case lexer.Quick:
			s.Quick = true
		case lexer.LowPriority:
			s.LowPriority = true
		case lexer.Ignore:
			s.Ignore = true
		default:
			p.parseDeleteFrom(s)
			return s
		}
	}
}

func (p *parser) parseDeleteFrom(s *ast.Delete) {
	if !p.Accept(lexer.From) {
		s.MultiTable = true
		p.parseDeleteTargets(s)
		p.Expect(lexer.From)
		s.From = p.parseTableRefs()
		if p.Accept(lexer.Where) {
			s.Where = p.parseExpr()
		}
		return
	}
	if p.Is('.') {
		s.Tables = []*ast.TableName{p.parseTableName()}
	}
	wild := s.Tables == nil && p.parseDeleteTargets(s)
	if wild || len(s.Tables) > 1 || p.Is(lexer.Using) {
		s.MultiTable = true
		p.Expect(lexer.Using)
		s.From = p.parseTableRefs()
	} else {
		if s.From = s.Tables[0]; p.standard && !p.Is('=') {
			s.Tables[0].Alias = p.parseTableAlias()
			s.Tables[0].Partitions = p.parsePartitionSelection()
			p.usesAddition = p.usesAddition || s.Tables[0].Alias != "" && p.IsOneOf(lexer.EOF, ';', lexer.Where, lexer.Order, lexer.Limit)
		}
	}
	if p.Accept(lexer.Where) {
		s.Where = p.parseExpr()
	}
	if s.MultiTable {
		return
	}
	if p.Is(lexer.Order) {
		s.Order = p.parseOrderBy()
	}
	s.Limit = p.parseLimitWithoutOffset()
}

// parseDeleteTargets parses t, s.t and t.*. It reports whether any target has a star.
func (p *parser) parseDeleteTargets(s *ast.Delete) (wild bool) {
	p.ParseList(func() {
		t := &ast.TableName{Name: p.ParseIdentifier()}
		s.Tables = append(s.Tables, t)
		if !p.Accept('.') {
			return
		}
		if !p.Is('*') {
			t.Schema, t.Name = t.Name, p.ParseIdentifier()
			if !p.Accept('.') {
				return
			}
		}
		p.Expect('*')
		wild = true
	})
	return wild
}

func (p *parser) parseTruncate() ast.Statement {
	p.Next()
	p.Accept(lexer.Table)
	table := p.parseTableName()
	if p.personality.HasVariableTables() && table.Schema == "performance_schema" && table.Name == "host_cache" { // mysqladmin flush-hosts
		return &ast.Flush{Local: true, What: []ast.FlushOption{ast.FlushHosts}}
	}
	return &ast.Truncate{Table: table}
}

func (p *parser) parseDo() ast.Statement {
	p.Next()
	return &ast.Do{Exprs: p.parseExprs()}
}

func (p *parser) parseCall() ast.Statement {
	p.Next()
	s := &ast.CallProcedure{}
	s.Schema, s.Name = p.parseRoutineName()
	if p.Is('(') {
		s.Args = p.parseParenExprsOrEmpty()
	}
	return s
}

// parseRoutineName parses the name of a stored program, which may be qualified by a schema.
func (p *parser) parseRoutineName() (schema, name string) {
	name = p.ParseIdentifier()
	if p.Accept('.') {
		schema, name = p.checkName(name, errno.WrongDbName), p.ParseIdentifier()
	}
	return schema, p.checkName(name, errno.SpWrongName)
}

// parseLoad reads LOAD DATA, LOAD XML and LOAD INDEX.
func (p *parser) parseLoad() ast.Statement {
	p.Next()
	if p.Is(lexer.Index) {
		return p.parseLoadIndex()
	}
	s := &ast.LoadData{XML: p.ExpectPhrase("data|xml") == "xml"}
	p.rejectInProgram(lexer.Either(s.XML, "LOAD XML", "LOAD DATA"))
	switch p.AcceptOne(lexer.Concurrent, lexer.LowPriority) {
	case lexer.Concurrent:
		s.Concurrent = true
	case lexer.LowPriority:
		s.LowPriority = true
	}
	s.Local = p.Accept(lexer.Local)
	p.Expect(lexer.Infile)
	s.File = p.ParseString()
	switch p.AcceptOne(lexer.Replace, lexer.Ignore) {
	case lexer.Replace:
		s.Replace = true
	case lexer.Ignore:
		s.Ignore = true
	}
	p.Expect(lexer.Into, lexer.Table)
	s.Table = p.parseTableName()
	s.Table.Partitions = p.parsePartitionSelection()
	if p.AcceptCharset() {
		s.Charset = p.ParseCharsetOrDefault()
	}
	if p.Accept(lexer.Rows) {
		p.Expect(lexer.Identified, lexer.By)
		s.RowTag = string(p.ParseStringOrBinary())
	}
	p.parseFileFormat(&s.Format)
	p.parseLoadFields(s)
	return s
}

func (p *parser) parseLoadFields(s *ast.LoadData) {
	if p.Accept(lexer.Ignore) {
		s.Skip = p.ParseSmallInteger()
		p.ExpectPhrase("lines|rows")
	}
	if p.Is('(') {
		p.ParseParenListOrEmpty(func() {
			if p.Accept('@') {
				s.Fields = append(s.Fields, &ast.UserVariable{Name: p.ParseIdentifierOrString()})
			} else {
				s.Fields = append(s.Fields, p.parsePlainColumn())
			}
		})
	}
	if p.Accept(lexer.Set) {
		s.Set = p.parseAssignments()
	}
}

// parseHandler reads HANDLER t OPEN, READ and CLOSE.
func (p *parser) parseHandler() ast.Statement {
	p.Next()
	qualified := p.Is('.')
	s := &ast.Handler{Table: p.parseTableName()}
	if (qualified || s.Table.Schema != "") && !p.Is(lexer.Open) {
		p.Fail()
	}
	switch p.ExpectPhrase("open|close|read") {
	case "open":
		s.Open = true
		s.Table.Alias = p.parseTableAlias()
		p.rejectInProgram("HANDLER")
		return s
	case "close":
		s.Close = true
		p.rejectInProgram("HANDLER")
		return s
	}
	p.rejectInProgram("HANDLER")
	p.parseHandlerMove(s)
	if p.Accept(lexer.Where) {
		s.Where = p.parseExpr()
	}
	s.Limit = p.parseLimit()
	return s
}

func (p *parser) parseHandlerMove(s *ast.Handler) {
	if next := p.Peek(); p.IsOneOf(lexer.First, lexer.Next) && (next == lexer.EOF || next == ';' || next == lexer.Where || next == lexer.Limit) {
		s.Move = p.ExpectPhrase("first|next")
		return
	}
	s.Index = p.ParseIdentifier()
	if s.Move = p.AcceptPhrase("first|next|prev|last"); s.Move != "" {
		return
	}
	op, ok := comparisonOperator(p.Tok.Kind)
	if !ok || op == ast.OpNotEqual || op == ast.OpNullSafeEqual {
		p.Fail()
	}
	p.Next()
	s.Op = op
	p.ParseParenList(func() { s.Key = append(s.Key, p.parseExprOrDefault()) })
}

// parseDescribe parses DESCRIBE table and EXPLAIN SELECT. The two keywords are synonyms.
func (p *parser) parseDescribe() ast.Statement {
	p.Next()
	if e := p.parseExplain(); e != nil {
		return e
	}
	d := &ast.Describe{Table: p.parseTableName()}
	switch {
	case p.IsOneOf(lexer.StringLiteral, lexer.HexLiteral, lexer.BitLiteral):
		d.Like = p.ParseStringOrBinary()
	case lexer.IsIdentifier(p.Tok.Kind):
		d.Like = []byte(p.ParseIdentifier())
	}
	return d
}
