package planner

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// itemName names an item that has no alias, and was resolved to e.
func (s *scope) itemName(item *ast.SelectItem, e eval.Expression) string {
	_, isName := item.Expr.(*ast.Column)
	if c, ok := e.(*eval.Column); ok && isName && !c.OfView {
		for _, t := range s.tables {
			if t.Number == c.Row && t.Source != nil && t.Source.NamesResults {
				return c.Definition.Name
			}
		}
	}
	name := defaultItemName(item)
	if len(name) == nameMax && s.Session().Personality.HasRevisedColumnNames() && eval.CollationInfo(s.Session().Charset).Charset != "utf8" { // a converted name is shorter
		return strings.ToValidUTF8(name[:nameMax-1], "")
	}
	return name
}
