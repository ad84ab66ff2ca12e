package point

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/txn"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Select is a compiled point select. It belongs to one session.
type Select struct {
	Columns   []results.Column
	ForUpdate bool // the row is locked

	key   *Key
	items []*eval.Column
	f     eval.Context
	row   []values.Value
}

// Compile returns the Select for a planned query of one table, or nil if the query is not a point select.
func Compile(q *ast.Query, plan *planner.Query, source *planner.Source, session *eval.Session) *Select {
	tree, table := q.Selects[0], source.Table
	if len(q.Selects) > 1 || q.Limit != nil || q.Order != nil || !hasOnlyWhere(tree) || source.View != nil || table == nil || len(results.ConvertedColumns(plan)) > 0 {
		return nil
	}
	s := &Select{ForUpdate: tree.ForUpdate, f: eval.Context{Session: session, Rows: make([]*disk.Row, 1)}}
	used := make([]bool, len(table.Columns))
	for i := range plan.Columns {
		c := &plan.Columns[i]
		if c.Table == nil || c.Table.Source != source {
			return nil
		}
		used[c.Column] = true
		s.items = append(s.items, eval.NewColumn(0, c.Column, &table.Columns[c.Column], source.Rows.Form()))
	}
	if s.ForUpdate {
		if used = nil; !readsPrimaryKey(plan.Selects[0], source) {
			return nil
		}
	}
	if s.key = newKey(source, tree.Where, tree.Limit, used, session); s.key == nil {
		return nil
	}
	s.Columns, s.row = results.ColumnsOf(plan), make([]values.Value, len(s.items))
	return s
}

// hasOnlyWhere reports whether a SELECT reads columns of one table, and has no clause but WHERE, LIMIT and FOR UPDATE.
func hasOnlyWhere(s *ast.Select) bool {
	return isPlainName(s.From) && s.Group == nil && s.Having == nil && s.Windows == nil && s.Order == nil && s.Procedure == nil && s.Into == nil &&
		!s.Distinct && !s.BufferResult && !s.CalcFoundRows && s.Locking == nil && !s.ShareMode &&
		!slices.ContainsFunc(s.Items, func(item ast.SelectItem) bool {
			_, column := item.Expr.(*ast.Column)
			_, star := item.Expr.(*ast.Star)
			return !column && !star
		})
}

// Run returns the row that a transaction sees, or the latest committed row if t is nil. The result is nil if there is
// no row, and is valid until the next call. If ok is false, the caller must execute the query in the normal way.
func (s *Select) Run(t disk.Transaction, parameters []values.Value) (row []values.Value, ok bool) {
	defer clear(s.key.encoded)
	if !s.key.encode(parameters) {
		return nil, false
	}
	if s.f.Rows[0], ok = s.key.reader.Read(t, s.key.encoded); !ok || s.f.Rows[0] == nil {
		return nil, ok
	}
	return s.evalItems(), true
}

// Lock is Run for a Select with ForUpdate. If the result is nil, the caller must execute the query in the normal way.
func (s *Select) Lock(t *txn.Txn, parameters []values.Value) (row []values.Value, err error) {
	if s.f.Rows[0], err = s.key.Lock(t, parameters); s.f.Rows[0] == nil || err != nil {
		return nil, err
	}
	return s.evalItems(), nil
}

func (s *Select) evalItems() []values.Value {
	s.f.Release(eval.Mark{})
	for i, item := range s.items {
		s.row[i] = item.Eval(&s.f)
	}
	return s.row
}
