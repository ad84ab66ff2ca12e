package parser

import (
	"bytes"
	"sync"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// Options holds the session settings that affect parsing.
type Options struct {
	AnsiQuotes, PipesAsConcat, NoBackslashEscapes, IgnoreSpace, HighNotPrecedence, RealAsFloat bool
	MaxDB                                                                                      bool // TIMESTAMP is DATETIME
	// Charset is the collation of the client's text. Names become UTF-8. In gbk, sjis, big5
	// and cp932 the second byte of a character may be a backslash.
	Charset     uint16
	Personality personality.Personality
	// Program means that the text is the body of a stored program. Compound statements are then allowed, and variables
	// may appear in LIMIT and INTO.
	Program bool
	// NoPlaceholders makes ? an error, because the statement is not being prepared.
	NoPlaceholders bool
	// SingleStatement makes input after the semicolon an error, as in PREPARE and for clients without multi-statement
	// support.
	SingleStatement bool
	// FoldNames converts the names of databases and tables to lower case.
	FoldNames bool
	// StoredView keeps the leading spaces of aliases. Release 1.0.0-rc1 stored those spaces, and other views may refer
	// to such aliases. StoredView also gives each LIKE an explicit escape character.
	StoredView bool
	// Sources, unless it is nil, receives the text of the statements in stored programs.
	Sources *Sources
}

// Parse parses one statement and returns its AST. The result `rest` is the input after its semicolon, if any. Input
// that is only whitespace yields errno.EmptyQuery, whereas a comment alone is a statement. Strings in the AST may point
// into `text`.
func Parse(text []byte, o *Options) (s ast.Statement, rest []byte, err error) {
	return parseInEitherGrammar(text, o)
}

// parseInGrammar is one attempt of Parse. It updates g even if it fails.
func parseInGrammar(text []byte, o *Options, g *grammar) (s ast.Statement, rest []byte, err error) {
	text = bytes.TrimRight(bytes.TrimLeft(text, lexer.Whitespace), lexer.Whitespace+";") // MySQL also trims before it counts lines
	p := newParser(text, o)
	defer p.release(&err)
	p.grammar = *g
	defer func() { *g = p.grammar }()
	if p.Is(lexer.EOF) {
		if len(text) > 0 {
			return &ast.Comment{}, nil, nil
		}
		return nil, nil, errno.New(errno.EmptyQuery)
	}
	if o.Program {
		s = p.parseProgramStatement()
	} else {
		s = p.parseStatement()
	}
	if !p.Is(lexer.EOF) && !p.Is(';') {
		p.Fail()
	}
	if p.Is(';') {
		rest = text[p.Tok.To:]
		rest = bytes.TrimLeft(rest, lexer.Whitespace)
		if o.SingleStatement && len(rest) > 0 {
			p.Next()
			p.Expect(lexer.EOF)
			rest = nil
		}
	}
	if o.FoldNames {
		foldNames(s)
	}
	return s, rest, nil
}

// ParseExpr parses input that consists of one expression.
func ParseExpr(text []byte, o *Options) (e ast.Expr, err error) {
	p := newParser(text, o)
	defer p.release(&err)
	e = p.parseExpr()
	p.Expect(lexer.EOF)
	return e, nil
}

// CountParameters returns the number of ? placeholders in a statement.
func CountParameters(s ast.Statement) (n int) {
	ast.Inspect(s, func(node any) bool {
		if p, ok := node.(*ast.Parameter); ok {
			n = max(n, p.Index+1)
		}
		return true
	})
	return n
}

// parser is a recursive-descent parser for one statement.
type parser struct {
	lexer.Scanner
	grammar
	commonTables    []*commonTable // innermost last
	foldsNames      bool
	personality     personality.Personality
	realAsFloat     bool
	storedView      bool
	likeMaxDB       bool
	parameters      int
	selects         int
	programDepth    int      // nesting depth of stored programs
	inTrigger       bool     // one of the enclosing programs is a trigger
	inView          bool     // within the query of CREATE VIEW
	onlineChoices   [][2]int // positions for WithoutOnlineDemands
	firstSelect     [2]int   // the gap after the statement's first SELECT outside a subquery
	queryDepth      int      // nesting depth of parenthesized queries
	firstStringPart []byte   // first part of the last string literal; it names the result column
	pendingOperand  ast.Expr // an operand that is already parsed; see parseInterval
	arena           *nodeArena
	sources         *Sources
}

// parserPool holds unused parsers.
var parserPool = sync.Pool{New: func() any { return new(parser) }}

func newParser(text []byte, o *Options) *parser {
	p := parserPool.Get().(*parser)
	p.realAsFloat, p.likeMaxDB, p.storedView, p.arena = o.RealAsFloat, o.MaxDB, o.StoredView, &nodeArena{}
	d := lexer.Dialect{AnsiQuotes: o.AnsiQuotes, PipesAsConcat: o.PipesAsConcat, NoBackslashEscapes: o.NoBackslashEscapes,
		IgnoreSpace: o.IgnoreSpace, HighNotPrecedence: o.HighNotPrecedence, Charset: o.Charset, Version: o.Personality.VersionID(),
		SixDigitVersions: o.Personality.HasSixDigitVersions(), NoPlaceholders: o.NoPlaceholders}
	p.personality, p.foldsNames = o.Personality, o.FoldNames
	if o.Program {
		p.programDepth = 1
	}
	if p.sources = o.Sources; p.sources != nil {
		p.sources.text = text
	}
	p.Init(text, d)
	p.Next()
	return p
}

// release returns the parser to the pool and converts an aborted parse into an error.
func (p *parser) release(err *error) {
	if r := recover(); r != nil {
		*err = lexer.RecoverError(r)
	}
	*p = parser{}
	parserPool.Put(p)
}
