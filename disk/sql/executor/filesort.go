package executor

import (
	"cmp"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A rowComparator orders rows by their leading values.
type rowComparator struct {
	collations    []collation.Compare
	sortsAsString []bool // strings that carry a number, such as day and month names, sort as strings
	types         []*values.Type
	descending    []bool
}

func newRowComparator(orders []planner.SortKey) rowComparator {
	var k rowComparator
	for _, o := range orders {
		k.collations = append(k.collations, collation.Comparer(o.Expr.Type().Collation))
		k.sortsAsString = append(k.sortsAsString, !o.Expr.Type().SortsByNumber())
		k.types = append(k.types, o.Expr.Type())
		k.descending = append(k.descending, o.Descending)
	}
	return k
}

// compare orders two rows. NULL sorts first.
func (k *rowComparator) compare(a, b []values.Value) int {
	for i := range k.collations {
		var c int
		if a[i].Kind == values.Int && b[i].Kind == values.Int {
			c = cmp.Compare(int64(a[i].Uint64()), int64(b[i].Uint64()))
		} else if a[i].IsJSON() && b[i].IsJSON() && k.isJSON(i) {
			c = jsondoc.Compare(a[i].JSON(), b[i].JSON())
		} else if a[i].Kind == values.String && b[i].Kind == values.String && !a[i].IsEnum() {
			c = k.collations[i](a[i].Bytes(), b[i].Bytes())
		} else if i < len(k.sortsAsString) && k.sortsAsString[i] && a[i].Kind == values.String && a[i].IsEnum() && b[i].IsEnum() {
			c = k.collations[i](a[i].Bytes(), b[i].Bytes())
		} else if i < len(k.types) && a[i].IsTemporal() && b[i].IsTemporal() {
			c = k.compareTemporal(i, &a[i], &b[i])
		} else {
			c = compareValues(&a[i], &b[i], k.collations[i])
		}
		if c == 0 {
			continue
		}
		if k.descending[i] {
			return -c
		}
		return c
	}
	return 0
}

// isJSON reports whether a key is sorted by JSON's rules. A key that is JSON in only some rows sorts as a string.
func (k *rowComparator) isJSON(i int) bool {
	return i < len(k.types) && k.types[i].Column == disk.TypeJSON
}

// compareTemporal compares dates and times, as strings if the key has a string type. Times that are sorted as dates
// are unsigned, so negative ones come last.
func (k *rowComparator) compareTemporal(i int, a, b *values.Value) int {
	t := k.types[i]
	if !t.IsTemporal() || t.VariableScale {
		return k.collations[i](a.Text(nil), b.Text(nil))
	}
	if t.Column == disk.TypeTimestamp {
		if c := values.ComparePasses(a, b); c != 0 {
			return c
		}
	}
	if m, n := a.AsTemporal(), b.AsTemporal(); t.HasDate() && a.Kind == values.Time && b.Kind == values.Time && m.Negative != n.Negative {
		if m.Negative {
			return 1
		}
		return -1
	}
	return compareValues(a, b, k.collations[i])
}

func compareValues(a, b *values.Value, texts collation.Compare) int {
	switch {
	case a.Kind == values.String && b.Kind == values.String && !a.IsEnum():
		return texts(a.Bytes(), b.Bytes())
	case a.IsNull() && b.IsNull():
		return 0
	case a.IsNull():
		return -1
	case b.IsNull():
		return 1
	}
	if a.IsEnum() && b.IsEnum() { // ENUM and SET values are ordered by their numbers
		return cmp.Compare(a.Uint64(), b.Uint64())
	}
	if a.IsTemporal() && b.Kind == values.String || b.IsTemporal() && a.Kind == values.String { // the string may be a date
		return texts(a.Text(nil), b.Text(nil))
	}
	if a.Kind == values.DateTime && b.Kind == values.DateTime { // microseconds do not count
		x, y := truncateToSeconds(*a), truncateToSeconds(*b)
		return values.Compare(&x, &y, texts)
	}
	return values.Compare(a, b, texts)
}

// A sorter implements ORDER BY (filesort). It buffers each row, prefixed with its sort keys, until the input ends.
type sorter struct {
	orders    []planner.SortKey
	rowsAdded int
	rows      *spill.Buffer
	scratch   []values.Value
}

func newSorter(ctx *eval.Context, orders []planner.SortKey, enough int) *sorter {
	return &sorter{orders: orders, rows: newSortBuffer(ctx, orders).KeepTop(enough)}
}

// newSortBuffer returns a buffer for rows that begin with their sort keys.
func newSortBuffer(ctx *eval.Context, orders []planner.SortKey) *spill.Buffer {
	k := newRowComparator(orders)
	for i := range orders {
		if c, ok := orders[i].Expr.(*eval.Column); ok && c.Type().Column.IsBlob() {
			k.collations[i] = emptyFirst(k.collations[i])
		}
	}
	space := spillSpace(ctx)
	space.Files = &ctx.Reads.SortFiles
	rows := spill.NewBuffer(space, k.compare)
	if ctx.Depth == 1 { // the value of a subquery outlives its run
		rows.UseBlock()
	}
	return rows
}

func spillSpace(ctx *eval.Context) spill.Space { return expressions.SpillSpace(ctx) }

// BufferRows executes a query and buffers all its rows.
func BufferRows(ctx *eval.Context, q *planner.Query) *spill.Buffer {
	return bufferRows(ctx, q, nil, false)
}

// bufferRows is BufferRows with the options of OpenCursor.
func bufferRows(ctx *eval.Context, q *planner.Query, assign Assigner, singleRow bool) *spill.Buffer {
	rows := spill.NewBuffer(spillSpace(ctx), nil)
	add := func(row []values.Value) bool {
		err := rows.Add(row)
		if err != nil {
			ctx.Fail(err)
		}
		return err == nil && (!singleRow || rows.Len() < 2)
	}
	if assign != nil {
		RunAssigning(ctx, q, assign, add)
	} else {
		Run(ctx, q, add)
	}
	return rows
}

// asSortKey removes the hidden decimals of a value of e, so that the next key orders quotients that look equal.
func asSortKey(ctx *eval.Context, v values.Value, e eval.Expression) values.Value {
	if v.Kind != values.DecimalKind || !ctx.Session.Personality.RoundsGroupedQuotients() {
		return v
	}
	if d, scale := v.Decimal(), e.Type().Decimals; d.Scale > scale {
		return ctx.NewDecimal(d.Round(int(scale)))
	}
	return v
}

// evalKeys returns the sort keys of a row in the current context.
func (s *sorter) evalKeys(ctx *eval.Context, row []values.Value) []values.Value {
	s.scratch = s.scratch[:0]
	for i := range s.orders {
		if o := &s.orders[i]; o.Item >= 0 {
			s.scratch = append(s.scratch, asSortKey(ctx, row[o.Item], o.Expr))
		} else {
			s.scratch = append(s.scratch, asSortKey(ctx, o.Expr.Eval(ctx), o.Expr))
		}
	}
	return s.scratch
}

// add evaluates a row's sort keys and stores the row.
func (s *sorter) add(ctx *eval.Context, row []values.Value) bool {
	return s.addWithKeys(ctx, s.evalKeys(ctx, row), row)
}

func (s *sorter) addWithKeys(ctx *eval.Context, keys, row []values.Value) bool {
	if s.rowsAdded++; s.rows.Rejects(keys) {
		return ctx.Err == nil
	}
	s.scratch = append(keys, row...)
	if err := s.rows.Add(s.scratch); err != nil {
		ctx.Fail(err)
	}
	return ctx.Err == nil
}

func (s *sorter) each(ctx *eval.Context, each func([]values.Value) bool) {
	defer s.rows.Close()
	ctx.Reads.Sorts++
	ctx.Reads.SortRows += uint32(s.rows.Len())
	readBuffered(ctx, s.rows, func(row []values.Value) bool { return each(row[len(s.orders):]) })
}

// readBuffered passes the rows of a spill buffer to the callback.
func readBuffered(ctx *eval.Context, rows *spill.Buffer, each func([]values.Value) bool) {
	reader, err := rows.NewReader()
	for n := 1; err == nil; n++ {
		var row []values.Value
		if row, err = reader.Next(); err != nil || row == nil || !each(row) {
			break
		}
		if n%killCheckRows == 0 && checkKilled(ctx) {
			return
		}
	}
	if err != nil {
		ctx.Fail(err)
	}
}

// emptyFirst sorts the empty string before all others, as MySQL does for a TEXT column. Trailing spaces are ignored only
// when two non-empty strings are compared.
func emptyFirst(texts collation.Compare) collation.Compare {
	return func(a, b []byte) int {
		if len(a) == 0 || len(b) == 0 {
			return cmp.Compare(len(a), len(b))
		}
		return texts(a, b)
	}
}
