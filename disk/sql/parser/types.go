package parser

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// simpleTypes maps type keywords to their canonical names and to the syntax that may follow them.
var simpleTypes = map[lexer.Kind]struct {
	name  string
	shape typeSyntax
}{
	lexer.Int: {"int", shapeInteger}, lexer.Tinyint: {"tinyint", shapeInteger}, lexer.Smallint: {"smallint", shapeInteger},
	lexer.Mediumint: {"mediumint", shapeInteger}, lexer.Bigint: {"bigint", shapeInteger}, lexer.Year: {"year", shapeInteger},
	lexer.Float: {"float", shapeDecimal}, lexer.Decimal: {"decimal", shapeDecimal}, lexer.Numeric: {"decimal", shapeDecimal},
	lexer.Fixed: {"decimal", shapeDecimal}, lexer.Real: {"double", shapeReal}, lexer.Double: {"double", shapeReal},
	lexer.Bit: {"bit", shapeLength}, lexer.Binary: {"binary", shapeLength}, lexer.Blob: {"blob", shapeLength},
	lexer.Date: {"date", shapePlain}, lexer.Time: {"time", shapeFraction}, lexer.Timestamp: {"timestamp", shapeFraction},
	lexer.Datetime: {"datetime", shapeFraction}, lexer.Tinyblob: {"tinyblob", shapePlain}, lexer.Mediumblob: {"mediumblob", shapePlain},
	lexer.Longblob: {"longblob", shapePlain}, lexer.Tinytext: {"tinytext", shapeText}, lexer.Mediumtext: {"mediumtext", shapeText},
	lexer.Longtext: {"longtext", shapeText}, lexer.Text: {"text", shapeLengthText},
	lexer.Geometry: {"geometry", shapePlain}, lexer.Geometrycollection: {"geometrycollection", shapePlain},
	lexer.Point: {"point", shapePlain}, lexer.Multipoint: {"multipoint", shapePlain}, lexer.Linestring: {"linestring", shapePlain},
	lexer.Multilinestring: {"multilinestring", shapePlain}, lexer.Polygon: {"polygon", shapePlain}, lexer.Multipolygon: {"multipolygon", shapePlain},
}

type typeSyntax uint8

const (
	shapePlain      typeSyntax = iota
	shapeLength                // (n)
	shapeInteger               // (n) UNSIGNED ZEROFILL
	shapeDecimal               // (n) or (n,d), UNSIGNED ZEROFILL
	shapeReal                  // (n,d), UNSIGNED ZEROFILL
	shapeText                  // a character set
	shapeLengthText            // (n), a character set
	shapeFraction              // (digits of a second)
)

// parseDataType parses a type. SERIAL also implies column attributes, which the caller adds.
func (p *parser) parseDataType() ast.DataType {
	t := ast.DataType{Length: -1, Decimals: -1}
	if p.acceptWord("geomcollection") {
		t.Name = "geometrycollection"
		return t
	}
	if simple, ok := simpleTypes[p.Tok.Kind]; ok {
		p.parseSimpleType(&t, simple.name, simple.shape)
		return t
	}
	switch k := p.Tok.Kind; k {
	case lexer.Bool, lexer.Boolean:
		p.Next()
		t.Name, t.Length = "tinyint", 1
	case lexer.Serial:
		p.Next()
		t.Name, t.Unsigned = "bigint", true
	case lexer.Varbinary:
		p.Next()
		t.Name = "varbinary"
		p.parseLength(&t, true)
	case lexer.Char, lexer.Varchar, lexer.Nchar, lexer.Nvarchar, lexer.National:
		p.parseCharType(&t)
	case lexer.Long:
		t.Name = "mediumblob"
		if p.ExpectPhrase("long|long varbinary|long varchar|long char varying") != "long varbinary" {
			t.Name = "mediumtext"
			p.parseTypeCharset(&t)
		}
	case lexer.Enum, lexer.Set:
		t.Name = lexer.Either(k == lexer.Set, "set", "enum")
		p.Next()
		p.ParseParenList(func() {
			l := ast.Literal{Kind: ast.LiteralHex}
			if p.Is(lexer.StringLiteral) {
				l.Kind = ast.LiteralString
			}
			l.Text = p.ParseStringOrBinary()
			t.Values = append(t.Values, l)
		})
		p.parseTypeCharset(&t)
	default:
		t.Name = p.expectJSON()
	}
	return t
}

func (p *parser) parseSimpleType(t *ast.DataType, name string, shape typeSyntax) {
	k := p.Tok.Kind
	p.Next()
	t.Name = name
	if k == lexer.Timestamp && p.likeMaxDB {
		t.Name = "datetime"
	}
	switch shape {
	case shapeLength, shapeInteger, shapeLengthText:
		p.parseLength(t, false)
	case shapeFraction:
		t.Length = p.parseFraction()
	case shapeReal:
		if k == lexer.Real && p.realAsFloat {
			t.Name = "float"
		}
		if k == lexer.Double {
			p.Accept(lexer.Precision)
		}
		if p.Is('(') {
			p.parsePrecision(t, true)
		}
	case shapeDecimal:
		if p.Is('(') {
			p.parsePrecision(t, false)
		}
	}
	switch shape {
	case shapeInteger, shapeDecimal, shapeReal:
		for p.IsOneOf(lexer.Signed, lexer.Unsigned, lexer.Zerofill) {
			t.Unsigned = t.Unsigned || !p.Is(lexer.Signed)
			t.Zerofill = t.Zerofill || p.Is(lexer.Zerofill)
			p.Next()
		}
	case shapeText, shapeLengthText:
		p.parseTypeCharset(t)
	}
}

// parseLength reads (n).
func (p *parser) parseLength(t *ast.DataType, must bool) {
	if !must && !p.Is('(') {
		return
	}
	p.Expect('(')
	if !p.IsOneOf(lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral, lexer.DecimalLiteral) {
		p.Fail()
	}
	t.Length = int(min(p.ParseNumber(), 1<<40)) // no type is that long
	p.Expect(')')
}

// parsePrecision parses (n,d). It also accepts (n), unless the parameter `both` is set.
func (p *parser) parsePrecision(t *ast.DataType, both bool) {
	if both || p.Peek() == lexer.IntegerLiteral {
		p.Next()
		t.Length = p.ParseSmallInteger()
		if !both && p.Accept(')') {
			return
		}
		p.Expect(',')
		t.Decimals = p.ParseSmallInteger()
		p.Expect(')')
		return
	}
	p.parseLength(t, true)
}

// parseCharType reads CHAR, VARCHAR and their national forms.
func (p *parser) parseCharType(t *ast.DataType) {
	form := p.ExpectPhrase("char|char varying|varchar|nchar|nchar varchar|nchar varying|nvarchar|" +
		"national char|national char varying|national varchar")
	t.Name = lexer.Either(strings.Contains(form, "var"), "varchar", "char")
	p.parseLength(t, t.Name == "varchar")
	if t.National = form[0] == 'n'; t.National {
		t.Charset, t.Binary = "utf8", p.Accept(lexer.Binary)
		return
	}
	p.parseTypeCharset(t)
}

// parseTypeCharset reads a type's character set in all its forms.
func (p *parser) parseTypeCharset(t *ast.DataType) {
	t.Binary = p.Accept(lexer.Binary)
	switch {
	case p.Accept(lexer.Ascii):
		t.Charset = "latin1"
	case p.Accept(lexer.Unicode):
		t.Charset = "ucs2"
	case !t.Binary && p.Accept(lexer.Byte):
		t.Charset = "binary"
		return
	case p.AcceptCharset():
		t.Charset = p.ParseCharset()
	default:
		return
	}
	t.Binary = t.Binary || p.Accept(lexer.Binary)
}

// parseProgramType parses the type of a variable or parameter, with an optional collation.
func (p *parser) parseProgramType() ast.DataType {
	t := p.parseDataType()
	if !p.Accept(lexer.Collate) {
		return t
	}
	t.Collation = p.ParseCollationOrDefault()
	if t.Charset == "" && t.Collation != "" {
		p.FailWithCode(errno.NotSupportedYet, "COLLATE with no CHARACTER SET in SP parameters, RETURNS, DECLARE")
	}
	p.CheckCollation(t.Collation, t.Charset)
	return t
}

// parseCastType reads the type of CAST and CONVERT.
func (p *parser) parseCastType() ast.DataType {
	for _, name := range [...]string{"point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geometrycollection", "geomcollection"} {
		p.refuseClause(p.standard && strings.EqualFold(p.TokenString(), name), "CAST to a spatial type")
	}
	t := ast.DataType{Length: -1, Decimals: -1}
	switch p.Tok.Kind {
	case lexer.Binary:
		p.Next()
		t.Name = "binary"
		p.parseLength(&t, false)
	case lexer.Char:
		p.Next()
		t.Name = "char"
		p.parseLength(&t, false)
		p.parseTypeCharset(&t)
		t.Binary = t.Binary && p.personality.HasRevisedFunctions() // MySQL 5.5 ignores it in a cast
	case lexer.Nchar, lexer.National:
		if !p.Accept(lexer.Nchar) {
			p.Next()
			p.Expect(lexer.Char)
		}
		t.Name, t.National, t.Charset = "char", true, "utf8"
		p.parseLength(&t, false)
	case lexer.Signed, lexer.Unsigned:
		t.Name = lexer.Either(p.Is(lexer.Unsigned), "unsigned", "signed")
		p.Next()
		p.Accept(lexer.Int)
	case lexer.Date, lexer.Time, lexer.Datetime:
		if t.Name = lexer.Lower(p.TakeString()); t.Name != "date" {
			t.Length = p.parseFraction()
		}
	case lexer.Float:
		p.Next()
		t.Name = "float"
		p.parseLength(&t, false)
	case lexer.Double:
		p.Next()
		t.Name = "double"
		p.Accept(lexer.Precision)
	case lexer.Real:
		p.Next()
		t.Name = lexer.Either(p.realAsFloat, "float", "double")
	case lexer.Year:
		p.Next()
		t.Name = "year"
	case lexer.Decimal:
		p.Next()
		t.Name = "decimal"
		if p.Is('(') {
			p.parsePrecision(&t, false)
		}
	default:
		t.Name = p.expectJSON()
	}
	return t
}
