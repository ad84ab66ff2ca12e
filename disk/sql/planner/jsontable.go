package planner

import (
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/functions"
)

// jsonTableRows is the assumed number of rows of a JSON_TABLE.
const jsonTableRows = 10

// planJSONTable plans JSON_TABLE. Its query is a SELECT of the document.
func (p *Planner) planJSONTable(r *ast.DerivedTable, outer *scope) (*Table, error) {
	q, err := p.planBuffered(r.Query, outer)
	if err != nil {
		return nil, err
	}
	document := q.Selects[0]
	if document.Grouped || document.Windows != nil {
		return nil, errno.New(errno.InvalidGroupFuncUse)
	}
	t, err := p.DefineTable(p.Session, r.Alias, appendJSONColumns(nil, r.JSON))
	if err != nil {
		return nil, err
	}
	if q.JSON, err = functions.NewJSONTable(p.Session, document.Items[0].Expr, r.JSON, t); err != nil {
		return nil, err
	}
	q.declareColumns(t)
	return p.newTable(&Table{Alias: r.Alias, Derived: q, Table: t, rowEstimate: jsonTableRows})
}

func appendJSONColumns(all []ast.ColumnDefinition, rows *ast.JSONRows) []ast.ColumnDefinition {
	for _, c := range rows.Columns {
		if c.Nested != nil {
			all = appendJSONColumns(all, c.Nested)
		} else {
			all = append(all, ast.ColumnDefinition{Name: c.Name, Type: c.Type})
		}
	}
	return all
}
