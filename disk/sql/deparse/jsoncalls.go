package deparse

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

func (w *deparser) writeMemberOf(c *ast.Call) {
	w.write("(")
	w.writeOperand(c.Args[0])
	w.write(" member of ")
	w.writeArguments(c.Args[1:])
	w.write(")")
}

func (w *deparser) writeJSONValue(c *ast.Call) {
	w.write("json_value(")
	w.writeList(c.Args[:ast.JSONValueReturning])
	if cast, ok := c.Args[ast.JSONValueReturning].(*ast.Cast); ok {
		name := w.castType(&cast.Type)
		if cast.Type.Collation != "" { // it follows from the absence of a character set
			name, _, _ = strings.Cut(name, " charset")
		}
		w.write(" returning ", name)
	}
	is := func(i int, kind ast.LiteralKind) bool {
		l, ok := c.Args[i].(*ast.Literal)
		return ok && l.Kind == kind
	}
	for _, at := range [...]int{ast.JSONValueOnEmpty, ast.JSONValueOnError} {
		switch {
		case is(at, ast.LiteralTrue):
			w.write(" error")
		case is(at+1, ast.LiteralNull):
			continue
		default:
			w.write(" default ")
			w.writeExpr(c.Args[at+1])
		}
		w.write(" on ", either(at == ast.JSONValueOnEmpty, "empty", "error"))
	}
	w.write(")")
}
