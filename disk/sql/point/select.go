package point

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Select is a compiled point select. It belongs to one session.
type Select struct {
	Columns []results.Column

	parts  []keyPart
	limit  int // the parameter of LIMIT; -1: none
	reader datadir.KeyReader
	items  []*eval.Column
	f      eval.Context
	key    [][]byte
	row    []values.Value
}

// A keyPart is a column of the primary key, and the parameter that it equals.
type keyPart struct {
	column    *disk.Column
	parameter int
	memory    [8]byte
}

// Compile returns the Select for a planned query of one table, or nil if the query is not a point select.
func Compile(q *ast.Query, plan *planner.Query, source *planner.Source, session *eval.Session) *Select {
	tree, table := q.Selects[0], source.Table
	if len(q.Selects) > 1 || q.Limit != nil || q.Order != nil || !hasOnlyWhere(tree) || source.View != nil || table == nil || len(results.ConvertedColumns(plan)) > 0 {
		return nil
	}
	s := &Select{limit: -1, f: eval.Context{Session: session, Rows: make([]*disk.Row, 1)}}
	if !s.bindKey(table, tree.Where) || !s.bindLimit(tree.Limit) {
		return nil
	}
	used := make([]bool, len(table.Columns))
	for i := range plan.Columns {
		c := &plan.Columns[i]
		if c.Table == nil || c.Table.Source != source {
			return nil
		}
		used[c.Column] = true
		s.items = append(s.items, eval.NewColumn(0, c.Column, &table.Columns[c.Column], source.Rows.Form()))
	}
	var ok bool
	if s.reader, ok = datadir.NewKeyReader(source.Rows, used, session.ConnectionID); !ok {
		return nil
	}
	s.Columns, s.key, s.row = results.ColumnsOf(plan), make([][]byte, len(s.parts)), make([]values.Value, len(s.items))
	return s
}

// hasOnlyWhere reports whether a SELECT reads columns of one table, and has no clause but WHERE and LIMIT.
func hasOnlyWhere(s *ast.Select) bool {
	table, ok := s.From.(*ast.TableName)
	return ok && table.Hints == nil && table.Partitions == nil && s.Group == nil && s.Having == nil && s.Windows == nil && s.Order == nil && s.Procedure == nil && s.Into == nil &&
		!s.Distinct && !s.BufferResult && !s.CalcFoundRows && !s.ForUpdate && !s.ShareMode &&
		!slices.ContainsFunc(s.Items, func(item ast.SelectItem) bool {
			_, column := item.Expr.(*ast.Column)
			_, star := item.Expr.(*ast.Star)
			return !column && !star
		})
}

// bindKey reports whether a condition equates each primary key column with one parameter, and contains nothing else.
func (s *Select) bindKey(table *disk.Table, where ast.Expr) bool {
	at := table.Index("PRIMARY")
	if at < 0 {
		return false
	}
	key := table.Indexes[at].Parts
	s.parts = make([]keyPart, len(key))
	open := []ast.Expr{where}
	for len(open) > 0 {
		b, ok := open[len(open)-1].(*ast.Binary)
		if open = open[:len(open)-1]; ok && b.Op == ast.OpAnd {
			open = append(open, b.X, b.Y)
			continue
		}
		if !ok || b.Op != ast.OpEqual {
			return false
		}
		name, named := b.X.(*ast.Column)
		parameter, given := b.Y.(*ast.Parameter)
		n := slices.IndexFunc(key, func(p disk.KeyPart) bool { return named && p.Column == table.Column(name.Name) })
		if !given || n < 0 || key[n].Prefix || s.parts[n].column != nil {
			return false
		}
		s.parts[n] = keyPart{column: &table.Columns[key[n].Column], parameter: parameter.Index}
	}
	return !slices.ContainsFunc(s.parts, func(p keyPart) bool { return p.column == nil || !isInteger(p.column) && !extendsASCII(p.column) })
}

func isInteger(c *disk.Column) bool { return c.Type.IsInteger() && c.Type != disk.TypeYear }

// extendsASCII reports whether a column's stored strings can be compared with an ASCII parameter without conversion.
func extendsASCII(c *disk.Column) bool {
	info, _ := collation.Lookup(c.Collation)
	return (c.Type == disk.TypeVarChar || c.Type == disk.TypeString) && info != nil &&
		(info.Charset == "latin1" || info.Charset == "ascii" || info.Charset == "binary" || strings.HasPrefix(info.Charset, "utf8"))
}

// bindLimit reports whether LIMIT, if there is one, can allow the row to be returned.
func (s *Select) bindLimit(l *ast.Limit) bool {
	if l == nil {
		return true
	}
	switch count := l.Count.(type) {
	case *ast.Parameter:
		s.limit = count.Index
	case *ast.Literal:
		return l.Offset == nil && strings.Trim(string(count.Text), "0") != ""
	}
	return l.Offset == nil && s.limit >= 0
}

// Run returns the row that a transaction sees, or the latest committed row if t is nil. The result is nil if there is
// no row, and is valid until the next call. If ok is false, the caller must execute the query in the normal way.
func (s *Select) Run(t disk.Transaction, parameters []values.Value) (row []values.Value, ok bool) {
	if s.limit >= 0 && (parameters[s.limit].Kind != values.Int || parameters[s.limit].Int() <= 0) {
		return nil, false
	}
	defer clear(s.key) // it may point into the statement's packet
	for i := range s.parts {
		if s.key[i] = s.parts[i].encode(&parameters[s.parts[i].parameter], s.f.Session); s.key[i] == nil {
			return nil, false
		}
	}
	if s.f.Rows[0], ok = s.reader.Read(t, s.key); !ok || s.f.Rows[0] == nil {
		return nil, ok
	}
	s.f.Release(eval.Mark{})
	for i, item := range s.items {
		s.row[i] = item.Eval(&s.f)
	}
	return s.row, true
}

// encode returns the stored form of a parameter, or nil if that would need a conversion.
func (p *keyPart) encode(v *values.Value, session *eval.Session) []byte {
	if !isInteger(p.column) {
		if info, _ := collation.Lookup(session.Collation); !v.IsASCII() || v.IsBinary() || info.CharMin != 1 || info.ID == collation.Binary || info.Charset == "swe7" {
			return nil
		}
		if p.column.Type == disk.TypeString && collation.IsNoPad(p.column.Collation) && bytes.HasSuffix(v.Bytes(), []byte{' '}) {
			return nil // the index would ignore the space
		}
		return v.Bytes()
	}
	bits, ok := values.ParseCanonicalInteger(v)
	if v.Kind == values.Int || v.Kind == values.Uint {
		bits, ok = v.Uint64(), true
	}
	n, width, signed := int64(bits), p.column.ValueBytes(), !p.column.Unsigned()
	unused := 64 - 8*width
	if !ok || n < 0 && (v.Kind != values.Int || !signed) || signed && n<<unused>>unused != n || !signed && bits<<unused>>unused != bits {
		return nil
	}
	return disk.FormIndex.AppendInt(p.memory[:0], n, width, signed)
}
