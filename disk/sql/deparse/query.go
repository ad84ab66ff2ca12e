package deparse

import (
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// AppendQuery appends a query whose columns are resolved: each column is qualified with its table, and no star
// is left.
func AppendQuery(dst []byte, q *ast.Query, f *Options) []byte {
	w := deparser{text: dst, f: f, usesJSON: f.ReadsJSON}
	if w.writeQuery(q); w.usesJSON && !f.ReadsJSON { // a TRUE before the first JSON function was written as 1
		w.text = dst
		w.writeQuery(q)
	}
	return w.text
}

func (w *deparser) writeSubquery(q *ast.Query) {
	where := w.inCondition
	w.inCondition = false
	w.depth++
	w.write("(")
	w.writeQuery(q)
	w.write(")")
	w.depth--
	w.inCondition = where
}

func (w *deparser) writeQuery(q *ast.Query) {
	w.writeWith(q)
	distinct := 0 // position of the last UNION without ALL; all earlier UNIONs are written without ALL too
	for i := range q.Selects {
		if i > 0 && !q.All[i] && q.Operator == ast.Union {
			distinct = i
		}
	}
	for i, s := range q.Selects {
		if i > 0 {
			w.write(" ", q.Operator.String(), either(i > distinct && q.All[i], " all ", " "))
		}
		if nested := s.Operand(); nested != nil {
			w.write("(")
			w.writeQuery(nested)
			w.write(")")
			continue
		}
		braced := s.Parenthesized && (w.depth == 0 || q.Standard || i > 0 || len(q.Selects) == 1 && (q.Order != nil || q.Limit != nil))
		if q.Standard && w.depth == 0 && len(q.Selects) == 1 && q.Order == nil && q.Limit == nil {
			braced = false
		}
		w.write(either(braced, "(", ""))
		w.writeSelect(s)
		w.write(either(braced, ")", ""))
	}
	w.writeOrder(" order by ", q.Order, nil)
	w.writeLimit(q.Limit)
}

func (w *deparser) writeSelect(s *ast.Select) {
	w.write("select ")
	for _, option := range []struct {
		given bool
		text  string
	}{
		{s.StraightJoin, "straight_join "}, {s.HighPriority, "high_priority "}, {s.Distinct, "distinct "},
		{s.SmallResult, "sql_small_result "}, {s.BigResult, "sql_big_result "}, {s.BufferResult, "sql_buffer_result "},
		{s.CalcFoundRows, "sql_calc_found_rows "}, {s.NoCache, "sql_no_cache "}, {s.Cache, "sql_cache "},
	} {
		w.write(either(option.given, option.text, ""))
	}
	names := ColumnNames(s.Items)
	for i, item := range s.Items {
		if i > 0 {
			w.write(",")
		}
		w.writeExpr(item.Expr)
		if w.depth == 0 || item.HasAlias {
			w.write(" AS ")
			w.writeIdentifier(names[i])
		}
	}
	if s.From != nil {
		w.write(" from ")
		w.writeTableRef(s.From)
	} else if s.Where != nil { // the grammar has no WHERE without FROM
		w.write(" from DUAL ")
	}
	w.writeCondition(" where ", s.Where)
	w.writeOrder(" group by ", s.Group, s.Items)
	w.write(either(s.Rollup, " with rollup", ""))
	w.writeCondition(" having ", s.Having)
	w.writeWindowClause(s.Windows)
	w.writeOrder(" order by ", s.Order, s.Items)
	w.writeLimit(s.Limit)
}

// nameMax is how many characters a column's name may have.
const nameMax = 64

// ColumnNames returns the column names of a view. Generated names that are invalid or duplicated are replaced as in
// MySQL.
func ColumnNames(items []ast.SelectItem) []string {
	names := make([]string, len(items))
	seen := map[string]bool{}
	for i, item := range items {
		names[i] = item.Text
		if item.HasAlias {
			names[i] = item.Alias
		}
		if _, column := item.Expr.(*ast.Column); column || item.HasAlias { // the caller reports duplicate names
			seen[strings.ToLower(names[i])] = true
		}
	}
	for i, item := range items {
		if _, column := item.Expr.(*ast.Column); column || item.HasAlias {
			continue
		}
		name := names[i]
		if name == "" || utf8.RuneCountInString(name) > nameMax || strings.HasSuffix(name, " ") {
			name = "Name_exp_" + number(i+1)
		}
		for n := 0; seen[strings.ToLower(name)]; n++ {
			name = "My_exp_" + either(n > 0, number(n)+"_", "") + names[i]
		}
		seen[strings.ToLower(name)] = true
		names[i] = name
	}
	return names
}

func (w *deparser) writeCondition(before string, x ast.Expr) {
	if x == nil {
		return
	}
	w.write(before)
	w.inCondition = true
	w.writeTruthValue(x)
	w.inCondition = false
}

func (w *deparser) writeTruthValue(x ast.Expr) {
	if w.f.Revised {
		x = asCondition(x)
	}
	w.writeExpr(x)
}

// writeOrder writes ORDER BY or GROUP BY, replacing aliases with their expressions.
func (w *deparser) writeOrder(before string, list []ast.OrderItem, items []ast.SelectItem) {
	for i, o := range list {
		w.write(either(i == 0, before, ","))
		w.writeKey(resolveAlias(o.Expr, items), w.f.Revised)
		w.write(either(o.Descending, " desc", ""))
	}
}

// writeKey writes a key of ORDER BY, GROUP BY or PARTITION BY. Without `keepsBooleans`, TRUE is the position 1, as in
// MySQL 5.5.
func (w *deparser) writeKey(e ast.Expr, keepsBooleans bool) {
	if l, ok := e.(*ast.Literal); ok && keepsBooleans && (l.Kind == ast.LiteralTrue || l.Kind == ast.LiteralFalse) {
		w.write(either(l.Kind == ast.LiteralTrue, "true", "false")) // a number would be a column position
		return
	}
	w.writeExpr(e)
}

// resolveAlias returns the expression that an alias refers to. The alias of an integer or boolean literal is kept,
// because a bare integer would be read as a column position.
func resolveAlias(e ast.Expr, items []ast.SelectItem) ast.Expr {
	if c, ok := e.(*ast.Column); ok && c.Table == "" {
		for _, item := range items {
			if !item.HasAlias || !strings.EqualFold(item.Alias, c.Name) {
				continue
			}
			if l, ok := item.Expr.(*ast.Literal); ok && (l.Kind == ast.LiteralInteger || l.Kind == ast.LiteralTrue || l.Kind == ast.LiteralFalse) {
				break
			}
			return item.Expr
		}
	}
	return e
}

func (w *deparser) writeLimit(l *ast.Limit) {
	if l == nil {
		return
	}
	w.write(" limit ")
	if l.Offset != nil {
		w.writeExpr(l.Offset)
		w.write(",")
	}
	w.writeExpr(l.Count)
}

func (w *deparser) writeTableRef(t ast.TableRef) {
	switch t := t.(type) {
	case *ast.TableName:
		if t.Schema != "" {
			w.writeIdentifier(t.Schema)
			w.write(".")
		}
		w.writeAliased(t.Name, t.Alias, t.Partitions...)
		for _, h := range t.Hints {
			w.writeIndexHint(&h)
		}
	case *ast.DerivedTable:
		w.writeDerived(t)
	case *ast.RecursiveTable:
		w.writeAliased(t.Name, t.Alias)
	case *ast.Join:
		w.write("(")
		w.writeTableRef(t.Left)
		w.write(either(t.Straight, " straight_join ", either(t.Outer, " left join ", " join ")))
		w.writeTableRef(t.Right)
		if t.On != nil {
			w.write(" on(")
			w.writeTruthValue(t.On)
			w.write(")")
		}
		w.write(")")
	}
}

func (w *deparser) writeIndexHint(h *ast.IndexHint) {
	w.write(either(h.Use, " USE", either(h.Force, " FORCE", " IGNORE")), " INDEX (")
	for i, name := range h.Names {
		w.write(either(i > 0, ",", ""))
		w.writeIdentifier(name)
	}
	w.write(")")
}
