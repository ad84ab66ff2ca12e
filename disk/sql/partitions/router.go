package partitions

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Router finds the partition of each row of a table. It is safe for concurrent use.
type Router struct {
	table     *disk.Table
	form      disk.Form
	session   *eval.Session
	planner   *planner.Planner
	target    *planner.InsertTarget
	main, sub *scheme // sub is nil without subpartitions
	contexts  sync.Pool
}

// formOnlyTable is a stub table. It has no rows and reports only a storage format.
type formOnlyTable struct {
	disk.OpenTable
	form disk.Form
}

func (s formOnlyTable) Form() disk.Form { return s.form }

// A scheme is one level of partitioning: HASH, KEY, RANGE or LIST.
type scheme struct {
	*ast.Partitioning
	parts    int
	function eval.Expression // nil if the columns are used directly
	columns  []int
	bounds   []bound // one per partition for RANGE, one per value for LIST
	prunable bool    // set by newPruner
	// hashesPrefix is set if KEY() takes its columns from a key that has a prefix column. MySQL leaves such a column
	// out of the hash.
	hashesPrefix bool
	// reordered is set if KEY lists its columns in a different order from the table. MySQL and the Router hash them in
	// the table's order, but release 1.0.0-rc1 used the order of the list.
	reordered bool
}

// A bound is an upper limit of a RANGE partition or a value of a LIST partition.
type bound struct {
	part       int
	values     []values.Value // one per column, or one for the function
	isMaxValue []bool         // MAXVALUE
	written    []ast.Expr
}

// NewRouter compiles a definition for a table whose rows have the given form. Expressions are evaluated in `session`.
func NewRouter(d *Definition, t *disk.Table, form disk.Form, session *eval.Session) (*Router, error) {
	p := &Router{table: t, form: form, session: session, planner: &planner.Planner{Session: session, NewSubquery: executor.NewSubquery}}
	var err error
	if p.target, err = p.planner.NewInsertTarget(&planner.Source{Schema: t.Schema, Name: t.Name, Table: t, Rows: formOnlyTable{form: form}}, &ast.TableName{Name: t.Name}); err != nil {
		return nil, err
	}
	p.contexts.New = func() any {
		routing := *session
		routing.RoundsQuotients = true
		ctx := &eval.Context{Session: &routing}
		executor.Prepare(ctx, p.planner)
		return ctx
	}
	if p.main, err = p.compileScheme(d.Partitioning, d.count()); err == nil && d.Sub != nil {
		p.sub, err = p.compileScheme(d.Sub, d.subpartitionCount())
	}
	if err != nil {
		return nil, err
	}
	return p, p.evalBounds()
}

func (p *Router) compileScheme(by *ast.Partitioning, parts int) (*scheme, error) {
	r := &scheme{Partitioning: by, parts: parts}
	names := by.Columns
	if by.Kind == ast.ByKey && len(names) == 0 { // the primary key, or a unique one
		at := slices.IndexFunc(p.table.Indexes, func(x disk.Index) bool { return x.Unique })
		if at < 0 {
			return nil, errno.New(errno.FieldNotFoundPartError)
		}
		for _, part := range p.table.Indexes[at].Parts {
			r.columns, r.hashesPrefix = append(r.columns, part.Column), r.hashesPrefix || part.Prefix
		}
	}
	for _, name := range names {
		at := p.table.Column(name)
		if at < 0 {
			return nil, errno.New(errno.FieldNotFoundPartError)
		}
		r.columns = append(r.columns, at)
	}
	if by.Kind == ast.ByKey {
		r.reordered = !slices.IsSorted(r.columns)
		slices.Sort(r.columns)
	}
	if by.Expr == nil {
		return r, p.checkColumnTypes(r)
	}
	var err error
	if r.function, err = p.target.CompileValue(by.Expr); err != nil {
		if e, ok := err.(*errno.Error); ok && e.Code == errno.BadFieldError {
			name := ""
			ast.Walk(by.Expr, func(e ast.Expr) bool {
				if c, ok := e.(*ast.Column); ok && p.table.Column(c.Name) < 0 {
					name = c.Name
				}
				return true
			})
			err = errno.New(errno.BadFieldError, name, "partition function")
		}
		return nil, err
	}
	eval.Walk(r.function, func(e eval.Expression) bool {
		if c, ok := e.(*eval.Column); ok {
			r.columns = append(r.columns, p.table.Column(c.Definition.Name))
		}
		return true
	})
	if len(r.columns) == 0 {
		return nil, errno.New(errno.WrongExprInPartitionFuncError)
	}
	if r.function.Type().Class() != values.ClassInt {
		if c, ok := r.function.(*eval.Column); ok {
			return nil, errno.New(errno.FieldTypeNotAllowedAsPartitionField, c.Definition.Name)
		}
		return nil, errno.New(errno.PartitionFuncNotAllowedError, "PARTITION")
	}
	return r, nil
}

// checkColumnTypes rejects columns whose values cannot be used for partitioning.
func (p *Router) checkColumnTypes(r *scheme) error {
	for _, at := range r.columns {
		c := &p.table.Columns[at]
		hash := collation.NewHash()
		switch {
		case c.Type.IsBlob():
			return errno.New(errno.BlobFieldInPartFuncError)
		case r.Kind == ast.ByKey && c.IsText() && !hash.Text(c.Collation, nil):
			return errno.New(errno.NotSupportedYet, "PARTITION BY KEY on strings with this collation")
		}
	}
	return nil
}

// evalBounds evaluates the VALUES clauses of RANGE and LIST partitions.
func (p *Router) evalBounds() error {
	for i := range p.main.Partitions {
		part := &p.main.Partitions[i]
		rows := part.In
		if part.LessThan != nil {
			rows = [][]ast.Expr{part.LessThan}
		}
		for _, row := range rows {
			b, err := p.evalBound(i, part.Name, row)
			if err != nil {
				return err
			}
			p.main.bounds = append(p.main.bounds, b)
		}
	}
	return nil
}

// evalBound evaluates one bound.
func (p *Router) evalBound(part int, name string, row []ast.Expr) (bound, error) {
	ctx := p.acquireContext()
	defer p.contexts.Put(ctx)
	b := bound{part: part, written: row}
	for i, e := range row {
		v, err := p.evalConstant(ctx, name, i, e)
		if err != nil {
			return b, err
		}
		l, ok := e.(*ast.Literal)
		if p.main.Kind == ast.ByRange && v.IsNull() && !(ok && l.Kind == ast.LiteralDefault) {
			return b, errno.New(errno.NullInValuesLessThan)
		}
		b.values, b.isMaxValue = append(b.values, v), append(b.isMaxValue, ok && l.Kind == ast.LiteralDefault)
	}
	return b, nil
}

// evalConstant evaluates a value of LESS THAN or IN, converted to the type of the column that it is compared with.
func (p *Router) evalConstant(ctx *eval.Context, part string, i int, e ast.Expr) (v values.Value, err error) {
	if l, ok := e.(*ast.Literal); ok && l.Kind == ast.LiteralDefault {
		return v, nil
	}
	compiled, err := p.target.CompileValue(e)
	if err != nil {
		return v, err
	}
	v = compiled.Eval(ctx)
	v = v.Clone()
	if ctx.Err != nil || v.IsNull() {
		return v, ctx.Err
	}
	if p.main.function != nil {
		if v.Kind != values.Int && v.Kind != values.Uint {
			return v, errno.New(errno.ValuesIsNotIntTypeError, part)
		}
		if v.Kind == values.Int && v.Int() < 0 && p.main.function.Type().Unsigned {
			return v, errno.New(errno.PartitionConstDomainError)
		}
		return v, nil
	}
	c := &p.table.Columns[p.main.columns[i]]
	if c.Type.IsInteger() != (v.Kind == values.Int || v.Kind == values.Uint) {
		return v, errno.New(errno.WrongTypeColumnValueError)
	}
	stored, problem, err := values.Store(nil, &v, compiled.Type(), c, disk.FormIndex, values.StoreOptions{Zone: p.session.Zone})
	if err == nil && problem.Code != 0 {
		err = errno.New(errno.WrongTypeColumnValueError)
	}
	v = values.FromColumn(c, disk.FormIndex, stored, p.session.Zone)
	return v.Clone(), err
}

func (p *Router) acquireContext() *eval.Context {
	ctx := p.contexts.Get().(*eval.Context)
	ctx.Err = nil
	return ctx
}

// columns returns the columns that determine a row's partition.
func (p *Router) columns() []int {
	if p.sub == nil {
		return p.main.columns
	}
	return append(slices.Clone(p.main.columns), p.sub.columns...)
}

// Partition returns the number of a row's partition, ignoring subpartitions.
func (p *Router) Partition(row [][]byte) (int, error) {
	n, err := p.Locate(row)
	if p.sub != nil {
		n /= p.sub.parts
	}
	return n, err
}

// Locate returns the number of a row's partition or subpartition among all files.
func (p *Router) Locate(row [][]byte) (int, error) {
	ctx := p.acquireContext()
	defer p.contexts.Put(ctx)
	p.setRow(ctx, row)
	part, err := p.locateIn(ctx, p.main, row)
	if err != nil || p.sub == nil {
		return part, err
	}
	sub, err := p.locateIn(ctx, p.sub, row)
	return part*p.sub.parts + sub, err
}

// setRow sets the row that the partitioning functions read.
func (p *Router) setRow(ctx *eval.Context, row [][]byte) {
	ctx.Rows[p.target.Table.Number] = &disk.Row{Form: p.form, Values: row}
}

func (p *Router) locateIn(ctx *eval.Context, r *scheme, row [][]byte) (int, error) {
	if r.Kind == ast.ByKey {
		return r.partitionOfHash(int64(p.keyHash(r, row))), nil
	}
	var have []values.Value
	if r.function != nil {
		have = append(have, r.function.Eval(ctx))
	} else {
		for _, at := range r.columns {
			have = append(have, values.FromColumn(&p.table.Columns[at], p.form, row[at], p.session.Zone))
		}
	}
	switch {
	case ctx.Err != nil:
		return 0, ctx.Err
	case r.Kind == ast.ByHash && have[0].IsNull():
		return r.partitionOfHash(math.MinInt64), nil
	case r.Kind == ast.ByHash:
		return r.partitionOfHash(have[0].Int()), nil
	}
	for i := range r.bounds {
		n := p.compare(r, have, &r.bounds[i])
		if r.Kind == ast.ByRange && n < 0 || r.Kind == ast.ByList && n == 0 {
			return r.bounds[i].part, nil
		}
	}
	text := "from column_list"
	if r.function != nil {
		if text = "NULL"; !have[0].IsNull() {
			text = string(have[0].Text(nil))
		}
	}
	return 0, errno.New(errno.NoPartitionForGivenValue, text)
}

// compare orders values relative to a bound. NULL sorts first.
func (p *Router) compare(r *scheme, have []values.Value, b *bound) int {
	for i := range have {
		want := &b.values[i]
		switch {
		case b.isMaxValue[i]:
			return -1
		case have[i].IsNull() && want.IsNull():
			continue
		case have[i].IsNull():
			return -1
		case want.IsNull():
			return 1
		}
		if n := values.Compare(&have[i], want, p.collationOf(r, i)); n != 0 {
			return n
		}
	}
	return 0
}

// collationOf returns the string comparison for a scheme's column or function.
func (p *Router) collationOf(r *scheme, i int) func(a, b []byte) int {
	if r.function != nil {
		return collation.Comparer(collation.Binary)
	}
	return collation.Comparer(max(p.table.Columns[r.columns[i]].Collation, 1))
}

// partitionOfHash maps a HASH or KEY value to a partition.
func (r *scheme) partitionOfHash(n int64) int {
	if r.Linear {
		mask := int64(1)
		for mask < int64(r.parts) {
			mask <<= 1
		}
		if part := n & (mask - 1); part < int64(r.parts) {
			return int(part)
		}
		return int(n & (mask/2 - 1))
	}
	part := n % int64(r.parts)
	return int(max(part, -part))
}

// checkBounds verifies that RANGE bounds increase and that LIST values are distinct.
func (p *Router) checkBounds() error {
	r := p.main
	bounds := r.bounds
	if r.Kind == ast.ByList {
		bounds = slices.Clone(bounds)
		slices.SortFunc(bounds, func(a, b bound) int { return p.compareBounds(&a, &b) })
	}
	for i := 1; i < len(bounds); i++ {
		switch n := p.compareBounds(&bounds[i-1], &bounds[i]); {
		case r.Kind == ast.ByRange && r.function != nil && bounds[i-1].isMaxValue[0]:
			return errno.New(errno.PartitionMaxvalueError)
		case r.Kind == ast.ByRange && n >= 0:
			return errno.New(errno.RangeNotIncreasingError)
		case r.Kind == ast.ByList && n == 0:
			return errno.New(errno.MultipleDefConstInListPartError)
		}
	}
	return nil
}

func (p *Router) compareBounds(a, b *bound) int {
	for i := range a.values {
		x, y := &a.values[i], &b.values[i]
		switch {
		case a.isMaxValue[i] && b.isMaxValue[i]: // the following columns are ignored
			return 0
		case x.IsNull() && y.IsNull() && !a.isMaxValue[i] && !b.isMaxValue[i]:
			continue
		case a.isMaxValue[i], y.IsNull() && !b.isMaxValue[i]:
			return 1
		case b.isMaxValue[i], x.IsNull():
			return -1
		}
		if n := values.Compare(x, y, p.collationOf(p.main, i)); n != 0 {
			return n
		}
	}
	return 0
}

var plainTime = regexp.MustCompile(`^[-0-9 :./T]+$`)

// formatValues formats a partition's VALUES clause for the table definition. Dates and times may keep their spelling.
func (p *Router) formatValues(part int, keepsSpelling bool) string {
	var rows []string
	most := false
	for i := range p.main.bounds {
		b := &p.main.bounds[i]
		if b.part != part {
			continue
		}
		cells := make([]string, len(b.values))
		for j := range b.values {
			most = b.isMaxValue[j]
			cells[j] = either(most, "MAXVALUE", p.formatLiteral(j, &b.values[j]))
			if l, ok := b.written[j].(*ast.Literal); ok && keepsSpelling && b.values[j].IsTemporal() && plainTime.Match(l.Text) && l.Kind == ast.LiteralString {
				cells[j] = "'" + string(l.Text) + "'"
			}
		}
		row := strings.Join(cells, ",")
		if len(cells) > 1 && p.main.Kind == ast.ByList {
			row = "(" + row + ")"
		}
		if row == "NULL" && p.main.function != nil { // NULL is listed first
			rows = append([]string{row}, rows...)
		} else {
			rows = append(rows, row)
		}
	}
	switch {
	case len(rows) == 0:
		return ""
	case p.main.Kind == ast.ByList:
		return " VALUES IN (" + strings.Join(rows, ",") + ")"
	case most && p.main.function != nil:
		return " VALUES LESS THAN MAXVALUE"
	}
	return " VALUES LESS THAN (" + rows[0] + ")"
}

// formatLiteral formats a constant. A string is written in hexadecimal, with its character set.
func (p *Router) formatLiteral(column int, v *values.Value) string {
	if v.IsNull() {
		return "NULL"
	}
	text := v.Text(nil)
	if p.main.function != nil || p.table.Columns[p.main.columns[column]].Type.IsInteger() {
		return string(text)
	}
	if len(text) == 0 {
		return "''"
	}
	charset := "latin1"
	if c := &p.table.Columns[p.main.columns[column]]; c.Type.IsString() {
		info, _ := collation.Lookup(c.Collation)
		charset = info.Charset
	}
	return "_" + charset + " 0x" + hexadecimal(text)
}

func hexadecimal(text []byte) string {
	const digits = "0123456789ABCDEF"
	var b strings.Builder
	for _, c := range text {
		b.WriteByte(digits[c>>4])
		b.WriteByte(digits[c&15])
	}
	return b.String()
}
