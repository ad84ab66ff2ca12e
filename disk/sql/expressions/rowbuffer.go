package expressions

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// SpillSpace returns the memory budget and the directory for rows that spill to disk.
func SpillSpace(ctx *eval.Context) spill.Space {
	const withoutSettings = 16 << 20
	space := spill.NewSpace(ctx.Session.TempDir, cmp.Or(ctx.Session.Limits.SpillThreshold, withoutSettings))
	if ctx.Reads != nil {
		space.Files = &ctx.Reads.TableFiles
	}
	return space
}

// rowBuffer buffers the rows of a group for DISTINCT aggregates and GROUP_CONCAT. A row holds the values of the
// arguments, followed by the row number. All buffers of a statement share one memory budget and one file.
type rowBuffer struct {
	args        []eval.Expression
	comparators []eval.Comparator
	distinct    int // number of leading values that identify a row; 0: keep duplicates
	rows        [][]values.Value
	unique      int // number of rows after the last compaction
	number      int64

	bytes   int           // total size of the rows
	counted int           // the part of that size that is included in file.InMemory
	file    *spill.Chains // nil while the buffer is small
	spilled spill.Chunk
}

func newRowBuffer(args []eval.Expression, distinct int) *rowBuffer {
	k := &rowBuffer{args: args, distinct: distinct}
	for _, arg := range args {
		how := eval.ComparatorFor(arg.Type())
		if arg.Type().Column == disk.TypeBit {
			how = eval.Comparator{Mode: eval.AsInts}
		}
		k.comparators = append(k.comparators, how)
	}
	return k
}

const (
	compactMin         = 64
	bufferedValueBytes = 64   // size of a value, including its share of the row's overhead
	smallBufferBytes   = 1024 // a smaller buffer is not worth spilling
)

func rowBytes(row []values.Value) (n int) {
	for i := range row {
		n += bufferedValueBytes + len(row[i].Bytes())
	}
	return n
}

// evalRow evaluates the arguments for the current row. It returns nil if one of the first notNull values is NULL.
func (k *rowBuffer) evalRow(ctx *eval.Context, notNull int) []values.Value {
	row := make([]values.Value, len(k.args)+1)
	row[len(k.args)] = values.OfInt(k.number)
	k.number++
	for i, arg := range k.args {
		if at := slices.Index(k.args[:i], arg); at >= 0 { // ORDER BY 1
			row[i] = row[at]
			continue
		}
		v := arg.Eval(ctx)
		if i < notNull && v.IsNull() || !ctx.Reserve(bufferedValueBytes+len(v.Bytes()), "the values of an aggregate") {
			return nil
		}
		if i < k.distinct {
			v = ctx.RoundToScale(v, arg)
		}
		row[i] = v.Clone()
	}
	return row
}

// add buffers a row returned by evalRow.
func (k *rowBuffer) add(ctx *eval.Context, row []values.Value) {
	if k.distinct > 0 && k.unique > 0 && k.unique <= searchedRowsMax {
		if _, known := slices.BinarySearchFunc(k.rows[:k.unique], row, k.keyOrder(ctx)); known {
			return
		}
	}
	k.rows, k.bytes = append(k.rows, row), k.bytes+rowBytes(row)
	if k.distinct > 0 && len(k.rows) >= max(2*k.unique, compactMin) {
		k.compact(ctx)
	}
	if k.bytes-k.counted >= smallBufferBytes {
		k.count(ctx)
	}
}

// While there are at most searchedRowsMax distinct rows, a new row is looked up before it is added. With few
// distinct rows, most new rows are duplicates.
const searchedRowsMax = 4096

// count adds the buffer's growth to the statement's total, and spills the buffer if the total is too large.
func (k *rowBuffer) count(ctx *eval.Context) {
	if k.file == nil {
		k.file = aggregateFile(ctx)
	}
	if k.file.InMemory, k.counted = k.file.InMemory+k.bytes-k.counted, k.bytes; k.file.InMemory <= k.file.Space.Memory {
		return
	}
	var err error
	if k.spilled, err = k.file.Append(k.spilled, len(k.rows), func(i int) []values.Value { return k.rows[i] }); err != nil {
		ctx.Fail(err)
	}
	k.uncount()
	k.rows, k.unique, k.bytes = nil, 0, 0
}

func (k *rowBuffer) uncount() {
	if k.file != nil {
		k.file.InMemory, k.counted = k.file.InMemory-k.counted, 0
	}
}

// aggregateFile returns the file that the aggregates of a statement share.
func aggregateFile(ctx *eval.Context) *spill.Chains {
	for _, file := range ctx.Files {
		if chains, ok := file.(*spill.Chains); ok {
			return chains
		}
	}
	chains := &spill.Chains{Space: SpillSpace(ctx)}
	ctx.Files = append(ctx.Files, chains)
	return chains
}

// A rowOrder orders the rows of a rowBuffer.
type rowOrder func(a, b []values.Value) int

// keyOrder orders rows by the values that identify them.
func (k *rowBuffer) keyOrder(ctx *eval.Context) rowOrder {
	return func(a, b []values.Value) int {
		for i := range k.distinct {
			if c := k.compareValue(ctx, a, b, i); c != 0 {
				return c
			}
		}
		return 0
	}
}

// thenByNumber extends an order by breaking ties with the row number.
func thenByNumber(order rowOrder) rowOrder {
	return func(a, b []values.Value) int {
		if c := order(a, b); c != 0 {
			return c
		}
		return cmp.Compare(a[len(a)-1].Uint64(), b[len(b)-1].Uint64())
	}
}

// compareValue orders two rows by one of their values; NULL comes first.
func (k *rowBuffer) compareValue(ctx *eval.Context, a, b []values.Value, i int) int {
	x, y := &a[i], &b[i]
	switch {
	case x.Kind == values.Int && y.Kind == values.Int && k.comparators[i].Mode == eval.AsInts:
		return cmp.Compare(int64(x.Uint64()), int64(y.Uint64()))
	case x.IsNull() && y.IsNull():
		return 0
	case x.IsNull():
		return -1
	case y.IsNull():
		return 1
	case x.IsJSON() && y.IsJSON() && k.args[i].Type().Column == disk.TypeJSON && ctx.Session.Personality.ComparesJSONByValue():
		return jsondoc.Compare(x.JSON(), y.JSON())
	case x.IsEnum() && y.IsEnum() && k.args[i].Type().SortsByNumber(): // a subquery gives only the text of an ENUM or SET
		return cmp.Compare(x.Uint(), y.Uint())
	}
	mark, t := ctx.Mark(), k.args[i].Type()
	defer ctx.Release(mark)
	return k.comparators[i].CompareValues(ctx, x, y, t, t)
}

// compact sorts the rows in memory and removes duplicates, keeping the first of each.
func (k *rowBuffer) compact(ctx *eval.Context) {
	order := k.keyOrder(ctx)
	old, added := k.rows[:k.unique], k.rows[k.unique:]
	if len(added) == 0 {
		return
	}
	slices.SortFunc(added, thenByNumber(order))
	merged := make([][]values.Value, 0, len(k.rows))
	for _, row := range added {
		for len(old) > 0 && order(old[0], row) <= 0 {
			merged, old = append(merged, old[0]), old[1:]
		}
		if len(merged) > 0 && order(merged[len(merged)-1], row) == 0 {
			k.bytes -= rowBytes(row)
		} else {
			merged = append(merged, row)
		}
	}
	k.rows = append(merged, old...)
	k.unique = len(k.rows)
}

// The method `each` calls the callback for every row, skipping duplicates, until the callback returns false. The rows
// are in key order, unless another order is given. A row is valid only during the callback, which may modify it.
func (k *rowBuffer) each(ctx *eval.Context, order rowOrder, do func(row []values.Value) bool) {
	if k.uncount(); k.spilled != (spill.Chunk{}) {
		if err := k.eachSpilled(ctx, order, do); err != nil {
			ctx.Fail(err)
		}
		return
	}
	if k.distinct > 0 {
		k.compact(ctx)
	}
	if order != nil {
		slices.SortFunc(k.rows, thenByNumber(order))
		k.unique = 0
	}
	for i := 0; i < len(k.rows) && do(k.rows[i]); i++ {
	}
}

func (k *rowBuffer) eachSpilled(ctx *eval.Context, order rowOrder, do func(row []values.Value) bool) error {
	first := order
	if k.distinct > 0 {
		first = k.keyOrder(ctx)
	}
	sorted := spill.NewBuffer(k.file.Space, thenByNumber(first))
	defer sorted.Close()
	err := k.file.Read(k.spilled, len(k.args)+1, sorted.Add)
	for i := 0; i < len(k.rows) && err == nil; i++ {
		err = sorted.Add(k.rows[i])
	}
	switch {
	case err != nil:
		return err
	case k.distinct == 0:
		return readSorted(sorted, nil, do)
	case order == nil:
		return readSorted(sorted, first, do)
	}
	unique := spill.NewBuffer(k.file.Space, thenByNumber(order))
	defer unique.Close()
	failed := readSorted(sorted, first, func(row []values.Value) bool { err = unique.Add(row); return err == nil })
	if err = cmp.Or(err, failed); err != nil {
		return err
	}
	return readSorted(unique, nil, do)
}

// readSorted calls the callback for the rows of a buffer. If an order is given, it skips every row that equals the
// previous one.
func readSorted(rows *spill.Buffer, order rowOrder, do func(row []values.Value) bool) error {
	reader, err := rows.NewReader()
	if err != nil {
		return err
	}
	var previous []values.Value
	var memory []byte
	for {
		row, err := reader.Next()
		if err != nil || row == nil {
			return err
		}
		if order != nil {
			if previous != nil && order(previous, row) == 0 {
				continue
			}
			previous, memory = append(previous[:0], row...), memory[:0]
			for i := range previous {
				previous[i], memory = previous[i].Retain(memory)
			}
		}
		if !do(row) {
			return nil
		}
	}
}
