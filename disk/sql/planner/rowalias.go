package planner

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// AddRowAlias makes the row that an INSERT could not insert visible as a table, which has the given columns of the
// target. `names` is nil if they keep their names.
func (t *InsertTarget) AddRowAlias(alias string, names []string, columns []int) error {
	if alias == t.scope.tables[0].Alias {
		return errno.New(errno.NonuniqTable, alias)
	}
	if names != nil && len(names) != len(columns) {
		return errno.New(errno.ViewWrongList)
	}
	base, v := t.Values, &mergedView{first: t.Values.Number, denied: make([]error, len(columns))}
	v.tables.Add(base.Number)
	row := &Table{Alias: alias, HasAlias: true, Table: &disk.Table{}, Used: make([]bool, len(columns)), mergedView: v, planner: base.planner}
	for i, at := range columns {
		c := base.Table.Columns[at]
		if names != nil {
			c.Name = names[i]
		}
		if row.Table.Column(c.Name) >= 0 {
			return errno.New(errno.DupFieldname, c.Name)
		}
		row.Table.Columns, v.denied[i] = append(row.Table.Columns, c), base.CheckColumnPrivilege(at, Read)
		v.columns, v.reads = append(v.columns, eval.NewColumn(base.Number, at, &base.Table.Columns[at], base.form())), append(v.reads, v.tables)
	}
	t.scope.tables, t.scope.hiddenFromSubqueries = append(t.scope.tables, row), false
	return nil
}
