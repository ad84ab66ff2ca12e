package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// numberOptions are the table options that take a number.
var numberOptions = map[lexer.Kind]string{
	lexer.MaxRows: "max_rows", lexer.MinRows: "min_rows", lexer.AvgRowLength: "avg_row_length", lexer.PackKeys: "pack_keys",
	lexer.Checksum: "checksum", lexer.TableChecksum: "checksum", lexer.DelayKeyWrite: "delay_key_write", lexer.KeyBlockSize: "key_block_size",
	lexer.AutoIncrement: "auto_increment",
}

// isTableOption reports whether a table option begins at the current token.
func (p *parser) isTableOption() bool {
	p.refuseAttribute()
	return p.isStatisticsOption() || offValues[p.term()] != nil || numberOptions[p.Tok.Kind] != "" || p.IsOneOf(lexer.Engine, lexer.Password, lexer.Comment, lexer.RowFormat, lexer.Union, lexer.Default, lexer.Char,
		lexer.Charset, lexer.Collate, lexer.InsertMethod, lexer.Data, lexer.Index, lexer.Tablespace, lexer.Storage, lexer.Connection)
}

// parseTableOptions reads all of a table's options, with or without commas between.
func (p *parser) parseTableOptions(o *ast.TableOptions) {
	for p.isTableOption() {
		p.parseTableOption(o)
		if p.Accept(',') && !p.isTableOption() {
			p.Fail()
		}
	}
}

func setTextOption(o *ast.TableOptions, name, value string) {
	if o.Text == nil {
		o.Text = map[string]string{}
	}
	o.Text[name] = value
}

func markOptionGiven(o *ast.TableOptions, name string) {
	if o.Given == nil {
		o.Given = map[string]bool{}
	}
	o.Given[name] = true
}

func (p *parser) parseTableOption(o *ast.TableOptions) {
	if p.acceptOffOption() {
		return
	}
	k := p.Tok.Kind
	if name := numberOptions[k]; name != "" {
		p.Next()
		p.parseNumberOption(o, name)
		return
	}
	switch k {
	case lexer.Default, lexer.Char, lexer.Charset, lexer.Collate:
		p.parseCharsetOption(o)
		return
	}
	option := lexer.Lower(p.TakeString())
	switch k {
	case lexer.Data, lexer.Index:
		p.Expect(lexer.Directory)
		option += " directory"
		fallthrough
	case lexer.Password, lexer.Connection:
		p.AcceptEqual()
		setTextOption(o, option, p.ParseString())
	case lexer.Identifier:
		p.parseStatisticsValue(o, option)
	case lexer.Tablespace:
		p.AcceptEqual()
		setTextOption(o, option, p.ParseIdentifier())
	case lexer.Engine:
		p.AcceptEqual()
		o.Engine = p.ParseIdentifierOrString()
	case lexer.Comment:
		p.AcceptEqual()
		o.Comment = p.ParseStringBytes()
	case lexer.RowFormat:
		p.AcceptEqual()
		o.RowFormat = lexer.Upper(p.ExpectPhrase("default|fixed|dynamic|compressed|redundant|compact"))
	case lexer.Union:
		p.AcceptEqual()
		o.Union = []*ast.TableName{} // non-nil, because UNION=() differs from no UNION option
		p.ParseParenListOrEmpty(func() { o.Union = append(o.Union, p.parseTableName()) })
	case lexer.InsertMethod:
		p.AcceptEqual()
		o.InsertMethod = lexer.Upper(p.ExpectPhrase("no|first|last"))
	case lexer.Storage:
		p.ExpectPhrase("disk|memory")
	}
	markOptionGiven(o, option)
}

func (p *parser) parseNumberOption(o *ast.TableOptions, name string) {
	p.AcceptEqual()
	markOptionGiven(o, name)
	if name == "pack_keys" && p.Accept(lexer.Default) {
		return
	}
	if name == "pack_keys" && p.Is(lexer.IntegerLiteral) && string(p.Value()) > "1" {
		p.Fail()
	}
	n := p.ParseNumber()
	if name == "auto_increment" {
		o.AutoIncrement = n
		return
	}
	if o.Number == nil {
		o.Number = map[string]uint64{}
	}
	o.Number[name] = n
}

// parseCharsetOption reads [DEFAULT] CHARACTER SET and COLLATE.
func (p *parser) parseCharsetOption(o *ast.TableOptions) {
	p.Accept(lexer.Default)
	if p.Accept(lexer.Collate) {
		p.AcceptEqual()
		o.Collation = p.ParseCollationOrDefault()
		p.CheckCollation(o.Collation, o.Charset)
		markOptionGiven(o, "collate")
		return
	}
	if !p.AcceptCharset() {
		p.Fail()
	}
	p.AcceptEqual()
	charset := p.ParseCharsetOrDefault()
	before := o.Charset
	if before == "" && o.Collation != "" {
		before, _, _ = strings.Cut(o.Collation, "_")
	}
	if o.Given["charset"] && charset != "" && before != "" && before != charset {
		p.FailWithCode(errno.ConflictingDeclarations, "CHARACTER SET ", before, "CHARACTER SET ", charset)
	}
	o.Charset = charset
	markOptionGiven(o, "charset")
}
