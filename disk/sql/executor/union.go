package executor

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// runUnion executes a set operation. It converts rows to the common column types and removes duplicates, except where
// ALL keeps them.
func runUnion(ctx *eval.Context, q *planner.Query, each func([]values.Value) bool) {
	limit := newLimiter(ctx, q.Limit, q.Selects[0].CalcFoundRows)
	var sort *sorter
	if len(q.Order) > 0 {
		sort = newSorter(ctx, q.Order, limit.rowsNeeded())
	}
	types := make([]*values.Type, len(q.Columns))
	for i := range q.Columns {
		types[i] = q.Columns[i].Type
	}
	last, seen := lastDistinctSelect(q), newDistinctSet(ctx, types)
	out := func(row []values.Value) bool { return limit.emit(row, each) }
	common := make([]values.Value, len(types))
	more := true
	keys := func() []values.Value {
		if sort == nil {
			return nil
		}
		return sort.evalKeys(ctx, common)
	}
	pass := func(row, keys []values.Value) bool {
		if sort != nil {
			more = sort.addWithKeys(ctx, keys[:len(keys):len(keys)], row)
		} else {
			more = out(row)
		}
		return more
	}
	var counted *setOperation
	if q.Operator != ast.Union {
		counted = newSetOperation(ctx, q, &seen.key)
		defer counted.rows.Close()
	}
	for i := 0; i < len(q.Selects) && more && ctx.Err == nil; i++ {
		columns, wholes := unionBranchColumns(q.Selects[i]), bitwiseCopiedItems(q.Selects[i], q.Union)
		checked := checkedItems(ctx, q, q.Selects[i])
		runSelect(ctx, q.Selects[i], q.IsSubquery, nil, func(row []values.Value) bool {
			if q.Selects[i].Distinct || q.Selects[i].UsesTempTable {
				padDecimals(row, columns)
			}
			for _, n := range wholes {
				row[n] = reinterpretSigned(row[n], &q.Union.Columns[n])
			}
			for _, n := range checked {
				if err := checkCharacters(ctx.Session, &row[n], q.Selects[i].Items[n].Expr, types[n]); err != nil {
					ctx.Fail(err)
					return false
				}
			}
			if err := convertUnionRow(ctx, q, row, columns, common); err != nil {
				ctx.Fail(err)
				return false
			}
			if counted != nil {
				return counted.add(ctx, i, common, keys())
			}
			if i <= last && last > 0 && !seen.add(ctx, common, keys) {
				return ctx.Err == nil
			}
			return pass(common, keys())
		})
		if i == last {
			seen.eachSpilled(ctx, pass)
		}
	}
	if counted != nil && ctx.Err == nil {
		counted.finish(ctx, pass)
	}
	if sort != nil && ctx.Err == nil {
		sort.each(ctx, out)
		limit.seen = int64(sort.rowsAdded)
	}
	ctx.SkippedRows = min(limit.seen, limit.offset)
	if q.Selects[0].CalcFoundRows {
		ctx.Session.FoundRows = limit.seen
	}
}

// lastDistinctSelect returns the last SELECT whose rows are deduplicated; UNION without ALL applies to all SELECTs
// before it.
func lastDistinctSelect(q *planner.Query) (last int) {
	for i := range q.Selects {
		if i > 0 && !q.All[i] {
			last = i
		}
	}
	return last
}

// convertUnionRow converts a row as if it were stored in the UNION's temporary table.
func convertUnionRow(ctx *eval.Context, q *planner.Query, row []values.Value, columns []planner.Column, common []values.Value) error {
	stored, err := EncodeTempRow(ctx, q.Union, row, columns)
	if err != nil {
		return err
	}
	ctx.Rows[q.Number] = &disk.Row{Form: disk.FormIndex, Values: stored}
	for n := range stored {
		common[n] = values.Value{}
		if stored[n] == nil {
			continue
		}
		common[n] = ctx.Session.FromColumn(&q.Union.Columns[n], disk.FormIndex, stored[n])
		if c := &q.Union.Columns[n]; c.Type == disk.TypeString && c.Collation == collation.Binary { // shorter values are padded with zero bytes
			common[n] = values.OfString(append(slices.Clone(stored[n]), make([]byte, max(c.Length-len(stored[n]), 0))...))
		}
	}
	return nil
}

// checkedItems lists the items of a SELECT whose characters must not become '?' in the UNION's columns.
func checkedItems(ctx *eval.Context, q *planner.Query, s *planner.Select) (items []int) {
	for i := range q.Columns {
		if ctx.Session.Personality.ConvertsComparedRows() && eval.IsCheckedInUnion(s.Items[i].Expr, q.Columns[i].Type) {
			items = append(items, i)
		}
	}
	return items
}

// checkCharacters returns an error if the value of an item has a character that the UNION's column lacks.
func checkCharacters(session *eval.Session, v *values.Value, item eval.Expression, column *values.Type) error {
	if _, exact := values.ConvertCharset(nil, v.Bytes(), item.Type().Collation, column.Collation); exact {
		return nil
	}
	united := eval.Expression(eval.NewLiteral(values.Value{}, *column))
	return eval.IllegalMixError(session, "UNION", []*eval.Expression{&united, &item})
}

// padDecimals gives DECIMAL values the full scale of their type, as a temporary table column would.
func padDecimals(row []values.Value, columns []planner.Column) {
	for n := range row {
		if row[n].Kind == values.DecimalKind {
			d := row[n].Decimal()
			d = d.Round(int(columns[n].Type.Decimals))
			d.Pad(int(columns[n].Type.Decimals))
			row[n] = values.OfDecimal(&d)
		}
	}
}

// bitwiseCopiedItems returns the unsigned integer columns whose UNION column has the same width but is signed. MySQL
// copies their bytes.
func bitwiseCopiedItems(s *planner.Select, union *disk.Table) (items []int) {
	for i := range s.Items {
		c, ok := s.Items[i].Expr.(*eval.Column)
		if to := &union.Columns[i]; ok && !s.Distinct && !s.UsesTempTable && c.Definition.Type == to.Type && to.Type.IsInteger() && c.Definition.Unsigned() && !to.Unsigned() {
			items = append(items, i)
		} else if t := s.Items[i].Expr.Type(); s.UsesTempTable && !eval.IsConstant(s.Items[i].Expr) && t.Column == disk.TypeLongLong && t.Unsigned && to.Type == t.Column && !to.Unsigned() {
			items = append(items, i)
		}
	}
	return items
}

// reinterpretSigned reads the bits of an unsigned integer as a signed value of the column's width.
func reinterpretSigned(v values.Value, to *disk.Column) values.Value {
	if v.IsNull() {
		return v
	}
	unused := 64 - 8*to.ValueBytes()
	return values.OfInt(int64(v.Uint64()<<unused) >> unused)
}

// unionBranchColumns returns the types of one SELECT's items, which may differ from those of the UNION.
func unionBranchColumns(s *planner.Select) []planner.Column {
	columns := make([]planner.Column, len(s.Items))
	for i := range s.Items {
		columns[i].Type = s.Items[i].Expr.Type()
		if s.Distinct && columns[i].Type.Merged { // DISTINCT has already stored the value in a temporary column
			t := *columns[i].Type
			t.Merged, t.Textual, columns[i].Type = false, false, &t
		} else if (s.Distinct || s.UsesTempTable) && columns[i].Type.Column == disk.TypeTime {
			t := *columns[i].Type
			t.Textual, columns[i].Type = true, &t
		}
	}
	return columns
}
