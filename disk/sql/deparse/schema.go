package deparse

import (
	"bytes"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// StripSchema removes a view's database from the table and column names in its CREATE VIEW statement. If the view's
// query q also reads another database, only the view's own name is shortened, because the other names could become
// ambiguous.
func StripSchema(text []byte, schema string, q *ast.Query) (short []byte) {
	prefix := append(frm.Identifier(nil, schema), '.')
	readsOther, aliased := false, map[string]bool{} // `aliased` holds the columns of a table whose alias equals the database's name
	ast.Inspect(q, func(node any) bool {
		switch n := node.(type) {
		case *ast.TableName:
			readsOther = readsOther || n.Schema != "" && n.Schema != schema
		case *ast.CommonTable: // it would hide an unqualified table of the same name
			aliased[frm.QuoteIdentifier(n.Name)] = true
		case *ast.Column:
			if n.Schema == "" && n.Table == schema {
				aliased[frm.QuoteIdentifier(n.Name)] = true
			}
		}
		return true
	})
	for isViewName := true; len(text) > 0; {
		n := tokenLen(text)
		token, isCall := text[:n], n < len(text) && text[n] == '('
		if name, ok := bytes.CutPrefix(token, prefix); ok && (isViewName || !readsOther && !isCall && !aliased[string(name)]) {
			token, isViewName = name, false
		}
		short, text = append(short, token...), text[n:]
	}
	return short
}

// tokenLen returns the length of a string, or of a quoted name with all its parts. It returns 1 for anything else.
func tokenLen(text []byte) int {
	if text[0] != '`' && text[0] != '\'' {
		return 1
	}
	n := quotedLen(text)
	for bytes.HasPrefix(text[n:], []byte(".`")) {
		n += 1 + quotedLen(text[n+1:])
	}
	return n
}
