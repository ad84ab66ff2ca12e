package parser

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// A Source is the text of one statement of a stored program, for the binary log.
type Source struct {
	Text  []byte
	Names []NameUse // the unqualified names in it, any of which may be a local variable
}

// A NameUse is the position of a name in Source.Text.
type NameUse struct {
	Column   *ast.Column
	From, To int
}

// Sources receives the text of each simple statement of a stored program. Each statement's text points into the
// parser's input.
type Sources struct {
	ByStatement map[ast.Statement]*Source

	text  []byte
	names []NameUse
}

// parseSourcedStatement is like parseStatement, but also records the statement's source if Options.Sources is set.
func (p *parser) parseSourcedStatement() ast.Statement {
	all := p.sources
	if all == nil {
		return p.parseStatement()
	}
	from := p.Tok.From
	all.names = nil
	statement := p.parseStatement()
	for i := range all.names {
		all.names[i].From -= from
		all.names[i].To -= from
	}
	if all.ByStatement == nil {
		all.ByStatement = map[ast.Statement]*Source{}
	}
	all.ByStatement[statement] = &Source{Text: all.text[from:p.PrevEnd], Names: all.names}
	all.names = nil
	return statement
}

// noteName records that the last token, which starts at the offset `from`, is an unqualified name.
func (p *parser) noteName(c *ast.Column, from int) {
	if p.sources != nil {
		p.sources.names = append(p.sources.names, NameUse{c, from, p.PrevEnd})
	}
}

// Tokens calls visit with the kind and position of each token of a statement, ending with lexer.EOF. It returns the
// positions of the version comments that were skipped because they are for later versions.
func Tokens(text []byte, o *Options, visit func(kind lexer.Kind, from, to int)) (skipped [][2]int, err error) {
	p := newParser(text, o)
	defer p.release(&err)
	for ; !p.Is(lexer.EOF); p.Next() {
		visit(p.Tok.Kind, p.Tok.From, p.Tok.To)
		if p.Is(lexer.Illegal) {
			break
		}
	}
	visit(lexer.EOF, len(text), len(text))
	return p.SkippedComments(), nil
}
