package sql

import (
	"bytes"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// parse returns the AST of a prepared statement's text.
func (d dialect) parse(s *Session, text []byte) (ast.Statement, error) {
	options := programs.ParserOptions(d.mode, d.charset)
	options.Personality, options.FoldNames = s.evalSession.Personality, s.evalSession.FoldNames
	tree, _, err := parser.Parse(text, options)
	return tree, err
}

// followClientCharset converts the statement if SET NAMES has changed the meaning of its text's bytes. The planner and
// the binary log both take a statement to be in the client's current character set. If the conversion would change a
// value, the statement is refused.
func (p *Prepared) followClientCharset() error {
	from, to := p.dialect.charset, p.session.variables.Client
	if to == from || to == p.alsoValidIn {
		return nil
	}
	var plain, introduced bool
	ast.Inspect(p.tree, func(node any) bool {
		if l, ok := node.(*ast.Literal); ok && (l.Kind == ast.LiteralString || l.Kind == ast.LiteralNational) {
			converted, _ := values.ConvertCharset(nil, l.Text, from, to)
			changes := !bytes.Equal(converted, l.Text)
			plain, introduced = plain || changes && l.Charset == "", introduced || changes && l.Charset != ""
		}
		return true
	})
	text, exact := values.ConvertCharset(nil, p.text, from, to)
	convertible := exact && !introduced
	if plain && !convertible {
		return errno.New(errno.NeedReprepare)
	}
	if !convertible || bytes.Equal(text, p.text) { // names and separators need the conversion too, but are no reason to refuse
		p.alsoValidIn = to
		return nil
	}
	converted := dialect{p.dialect.mode, to}
	tree, err := converted.parse(p.session, text)
	if err == nil {
		p.tree, p.text, p.dialect, p.alsoValidIn = tree, text, converted, 0
	}
	return err
}
