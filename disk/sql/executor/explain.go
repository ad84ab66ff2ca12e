package executor

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An explainRow is one row of EXPLAIN output.
type explainRow struct {
	id                            int
	selectType, table, accessType string
	possibleKeys, key, ref        string
	partitions                    string // names of the table's partitions
	keyLength                     string
	emptyRef                      bool           // ref is the empty string, not NULL
	rows                          int64          // -1 if unknown
	filtered                      float64        // the percentage of rows that pass the conditions
	scanned                       *planner.Table // may be nil
	extra                         []string
}

// ExplainOptions select the columns and values of EXPLAIN.
type ExplainOptions struct {
	Filtered   bool                       // adds the column "filtered"
	Estimates  bool                       // as in MySQL 8, "filtered" is an estimate rather than 100, and an empty "Extra" is NULL
	SkipsLocks bool                       // const tables are read without the locks of a locking clause
	Partitions func(*planner.Scan) string // if set, adds the column "partitions" with its results
	Change     Change
}

// A Change describes the UPDATE or DELETE whose search is explained. It is zero for a query.
type Change struct {
	Verb   string
	Tables []*planner.Table
}

// Explain returns the rows of EXPLAIN for a plan. ctx is used to read const tables; if it is nil, nothing is evaluated.
func Explain(ctx *eval.Context, plan *planner.Query, o ExplainOptions) (rows [][]values.Value) {
	e := &explainer{frame: ctx, skipsLocks: o.SkipsLocks, partitionNames: o.Partitions, explained: map[*planner.Query]bool{}}
	e.explainQuery(plan, "SIMPLE", "PRIMARY")
	if len(e.rows) > 1 && e.nested {
		for i := range e.rows {
			if e.rows[i].selectType == "SIMPLE" {
				e.rows[i].selectType = "PRIMARY"
			}
		}
	}
	slices.SortStableFunc(e.rows, func(a, b explainRow) int { return explainOrder(a.id) - explainOrder(b.id) })
	for i := range e.rows {
		row := e.rows[i].toValues(&o)
		if o.Partitions != nil {
			row = slices.Insert(row, 3, stringOrNull(e.rows[i].partitions))
		}
		rows = append(rows, row)
	}
	return rows
}

// explainOrder returns the sort key for an id. The UNION RESULT row, whose id is 0, sorts last.
func explainOrder(id int) int {
	if id == 0 {
		return 1 << 30
	}
	return id
}

func stringValue(t string) values.Value { return values.OfString([]byte(t)) }

func stringOrNull(t string) values.Value {
	if t == "" {
		return values.Value{}
	}
	return stringValue(t)
}

func (l *explainRow) toValues(o *ExplainOptions) []values.Value {
	if slices.Contains(o.Change.Tables, l.scanned) {
		l.selectType = strings.ToUpper(o.Change.Verb)
	}
	id, rows := values.OfInt(int64(l.id)), values.OfInt(l.rows)
	if l.id == 0 {
		id = values.Value{}
	}
	if l.rows < 0 {
		rows = values.Value{}
	}
	row := []values.Value{id, stringValue(l.selectType), stringOrNull(l.table), stringOrNull(l.accessType), stringOrNull(l.possibleKeys), stringOrNull(l.key), stringOrNull(l.keyLength), stringOrNull(l.ref), rows}
	if l.emptyRef {
		row[7] = values.OfString([]byte{})
	}
	if o.Filtered {
		filtered := values.OfDouble(100)
		if l.rows < 0 {
			filtered = values.Value{}
		} else if o.Estimates {
			filtered = values.OfDouble(l.filtered)
		}
		row = append(row, filtered)
	}
	if o.Estimates && l.extra == nil {
		return append(row, values.Value{})
	}
	return append(row, stringValue(strings.Join(l.extra, "; ")))
}

// An explainer collects the EXPLAIN rows of a query and its subqueries.
type explainer struct {
	frame          *eval.Context
	skipsLocks     bool
	partitionNames func(*planner.Scan) string
	rows           []explainRow
	nested         bool
	explained      map[*planner.Query]bool
}

func (e *explainer) explainQuery(q *planner.Query, alone, first string) {
	var ids []string
	operator := strings.ToUpper(q.Operator.String())
	for i, sel := range q.Selects {
		kind := alone
		switch {
		case i > 0 && strings.HasPrefix(alone, "DEPENDENT"):
			kind = "DEPENDENT " + operator
		case i > 0:
			kind = operator
		case len(q.Selects) > 1 && alone == "SIMPLE":
			kind = first
		}
		ids = append(ids, fmt.Sprint(sel.Number))
		e.explainSelect(sel, kind, q.OuterTables.Empty())
	}
	if q.Union != nil && q.JSON == nil {
		l := explainRow{selectType: operator + " RESULT", table: "<" + q.Operator.String() + strings.Join(ids, ",") + ">", accessType: "ALL", rows: -1}
		if len(q.Order) > 0 {
			l.extra = []string{"Using filesort"}
		}
		e.rows = append(e.rows, l)
	}
}

// explainSelect adds a row for each table of a SELECT, in join order. The parameter `alone` is true if the SELECT is
// uncorrelated.
func (e *explainer) explainSelect(s *planner.Select, kind string, alone bool) {
	if why := e.impossibleReason(s, alone); why != "" {
		e.rows = append(e.rows, explainRow{id: s.Number, selectType: kind, rows: -1, extra: []string{why}})
		return
	}
	if len(s.Tables) == 0 {
		e.rows = append(e.rows, explainRow{id: s.Number, selectType: kind, rows: -1, extra: []string{"No tables used"}})
	} else if s.OptimizedAway {
		e.rows = append(e.rows, explainRow{id: s.Number, selectType: kind, rows: -1, extra: []string{"Select tables optimized away"}})
	} else {
		e.explainOperators(s, kind)
	}
	planner.WalkOperators(s.Root, func(op planner.Operator) {
		if scan, ok := op.(*planner.Scan); ok && scan.Table.Derived != nil && scan.Table.Refill != planner.RefillPerRound {
			e.explainNested(scan.Table.Derived, "DERIVED")
		}
		e.explainSubqueries(planner.ConditionsOf(op))
	})
	e.explainSubqueries(s.OutputExpressions())
}

// impossibleReason returns the message for a SELECT that is known to be empty before its non-const tables are read. It returns "" for
// any other SELECT.
func (e *explainer) impossibleReason(s *planner.Select, alone bool) string {
	const late = "Impossible WHERE noticed after reading const tables"
	switch {
	case len(s.Tables) == 0 || s.OptimizedAway:
		return ""
	case s.ImpossibleWhere && s.HasContradiction():
		return "Impossible WHERE"
	case s.ImpossibleWhere, alone && e.constTablesAreEmpty(s):
		return late
	}
	return ""
}

// constTablesAreEmpty reads the const tables of a SELECT, and reports whether their conditions leave no row.
func (e *explainer) constTablesAreEmpty(s *planner.Select) bool {
	var scans []*planner.Scan
	planner.WalkOperators(s.Root, func(op planner.Operator) {
		if scan, ok := op.(*planner.Scan); ok && scan.Const {
			scans = append(scans, scan)
		}
	})
	if e.frame == nil || !slices.ContainsFunc(scans, func(s *planner.Scan) bool { return len(s.Filter) > 0 || s.Access.Restricted() }) {
		return false
	}
	var p pipeline
	p.begin(e.frame)
	defer p.end()
	run := func() bool { return false }
	for _, scan := range slices.Backward(scans) {
		if t := scan.Table; e.skipsLocks {
			defer func(lock disk.LockMode) { t.Lock = lock }(t.Lock)
			t.Lock = disk.LockNone
		}
		run = p.compile(scan, run)
	}
	return run()
}

// explainOperators adds a row for each table that a SELECT reads.
func (e *explainer) explainOperators(s *planner.Select, kind string) {
	first, temporary, sorts := len(e.rows), false, false
	note := func(text string) {
		if l := &e.rows[len(e.rows)-1]; text == usingWhere && l.accessType != "index_merge" && !slices.Contains(l.extra, text) {
			l.extra = slices.Insert(l.extra, 0, text)
		} else if !slices.Contains(l.extra, text) {
			l.extra = append(l.extra, text)
		}
	}
	planner.WalkOperators(s.Root, func(op planner.Operator) {
		conditions := planner.ConditionsOf(op)
		switch op := op.(type) {
		case *planner.Scan:
			l := explainTable(op)
			if l.id, l.selectType = s.Number, kind; e.partitionNames != nil && op.Table.Derived == nil {
				l.partitions = e.partitionNames(op)
			}
			if e.rows = append(e.rows, l); l.accessType == "system" || !slices.ContainsFunc(conditions, func(c eval.Expression) bool { return !guaranteedByKey(op, c) }) {
				return
			}
		case *planner.Filter:
			if op.Before {
				return
			}
		case *planner.BlockJoin:
			note("Using join buffer")
		case *planner.HashLookup:
			note("Using hash join")
		case *planner.Group:
			hashes := !op.Streaming && len(s.Group) > 0
			temporary, sorts = temporary || hashes, sorts || hashes && !s.GroupsInArrivalOrder
		case *planner.Window:
			sorts = sorts || s.SortsForWindows()
		case *planner.Distinct:
			temporary = temporary || s.UsesTempTable
		case *planner.Sort:
			temporary, sorts = temporary || s.UsesTempTable, true
		case *planner.SortRows:
			sorts = true
		}
		if len(conditions) > 0 {
			note(usingWhere)
		}
	})
	if l := &e.rows[first]; l.accessType != "system" || len(e.rows) > first+1 { // a single row needs no sort
		if temporary {
			l.extra = append(l.extra, "Using temporary")
		}
		if sorts {
			l.extra = append(l.extra, "Using filesort")
		}
	}
}

const usingWhere = "Using where"

// guaranteedByKey reports whether a condition is an equality that the index lookup already guarantees. Strings are
// compared again because of trailing spaces.
func guaranteedByKey(op *planner.Scan, c eval.Expression) bool {
	e, ok := c.(*expressions.Comparison)
	if !ok || e.Op != ast.OpEqual {
		return false
	}
	for i, k := range op.Access.Equal {
		part, whole := &op.Access.Parts[i], op.Access.UniqueLookup && eval.IsConstant(k.Value)
		d := part.Definition
		if part.Prefix > 0 || d.Nullable() && !whole {
			continue
		}
		for _, sides := range [][2]eval.Expression{{e.X, e.Y}, {e.Y, e.X}} {
			own, ok := sides[0].(*eval.Column)
			if !ok || own.Row != op.Table.Number || own.Column != k.Column || sides[1] != k.Value {
				continue
			}
			if other, ok := k.Value.(*eval.Column); ok {
				return other.Definition.Type == d.Type && other.Definition.Length == d.Length && other.Definition.Collation == d.Collation
			}
			return whole || eval.IsConstant(k.Value) && !d.Type.IsString() && d.Type != disk.TypeFloat
		}
	}
	return false
}

// isSystemTable reports whether a table has an exact row count of at most one. Such a table is read first.
func isSystemTable(t *planner.Table) bool {
	if t.Source == nil || t.Source.Rows == nil || t.Source.View != nil {
		return false
	}
	_, guesses := t.Source.Rows.(disk.RowEstimator)
	_, virtual := t.Source.Rows.(disk.VirtualTable)
	return !guesses && !virtual && t.Source.Rows.Count() <= 1
}

// explainSubqueries adds the rows for the subqueries of expressions.
func (e *explainer) explainSubqueries(all []eval.Expression) {
	for _, x := range all {
		walkSubqueries(x, func(x *expressions.SubqueryExpr, q *planner.Query) {
			switch {
			case q.Probe != nil && !e.explained[q]:
				e.explained[q], e.nested = true, true
				e.explainSelect(q.Probe.Select, "DEPENDENT SUBQUERY", false)
			case !q.OuterTables.Empty():
				e.explainNested(q, "DEPENDENT SUBQUERY")
			default:
				e.explainNested(q, "SUBQUERY")
			}
		})
	}
}

// explainNested adds the rows of a subquery or derived table, once.
func (e *explainer) explainNested(q *planner.Query, kind string) {
	if !e.explained[q] {
		e.explained[q], e.nested = true, true
		e.explainQuery(q, kind, kind)
	}
}

// explainTable describes the access path of one scan.
func explainTable(op *planner.Scan) explainRow {
	t, a := op.Table, &op.Access
	l := explainRow{table: t.Alias, accessType: "ALL", rows: int64(math.Round(a.Rows)), scanned: t, filtered: 100}
	if a.Rows > max(op.EstimatedRows(), 1) && len(op.Filter) > 0 {
		l.filtered *= op.EstimatedRows() / a.Rows
	}
	if t.Derived != nil {
		l.table = fmt.Sprintf("<derived%d>", t.Derived.Selects[0].Number)
		return l
	}
	var possible []string
	for _, i := range t.Access.PossibleKeys {
		possible = append(possible, t.Table.Indexes[i].Name)
	}
	l.possibleKeys = strings.Join(possible, ",")
	at := a.Index
	switch {
	case isSystemTable(t):
		if l.accessType, l.rows = "system", t.Source.Rows.Count(); l.rows == 0 {
			l.extra = []string{"const row not found"}
		}
		return l
	case a.Search != nil:
		l.accessType, l.key, l.keyLength = "fulltext", t.Table.Indexes[t.FulltextIndex(a.Search.Columns)].Name, "0"
		l.possibleKeys, l.emptyRef = strings.Join(append(possible, l.key), ","), true
		return l
	case a.IndexMerge != nil:
		return explainIndexMerge(l, op)
	case at < 0 && t.Table.Kind() == disk.InnoDB: // the table's rows are stored in the primary key
		at = slices.IndexFunc(t.Table.Indexes, func(x disk.Index) bool { return x.Primary() && t.IsCoveringIndex(&x) })
	}
	if at < 0 {
		return l
	}
	x, used := &t.Table.Indexes[at], a.UsedParts
	l.key = x.Name
	refs, constant := refNames(op)
	switch {
	case op.Loose != nil:
		l.accessType, used, l.rows = "range", max(used, op.Loose.Parts), int64(op.EstimatedRows())
	case a.Range != nil:
		l.accessType = "range"
	case a.UniqueLookup && constant:
		l.accessType, l.ref = "const", refs
	case a.UniqueLookup:
		l.accessType, l.ref = "eq_ref", refs
	case len(a.Equal) > 0:
		l.accessType, l.ref = "ref", refs
	default:
		l.accessType, used = "index", len(x.Parts)
	}
	l.keyLength = fmt.Sprint(explainKeyLength(t.Table, x, used))
	if op.Loose != nil {
		l.extra = []string{"Using index for group-by"}
	} else if t.IsCoveringIndex(x) && l.accessType != "const" {
		l.extra = []string{"Using index"}
	}
	return l
}

// refNames returns the "ref" column of a lookup, and whether all its values are constants.
func refNames(op *planner.Scan) (names string, constant bool) {
	var refs []string
	constant = true
	for _, k := range op.Access.Equal {
		ref := "const"
		if c, ok := k.Value.(*eval.Column); ok {
			other := op.Table.TableByNumber(c.Row)
			if ref, constant = other.Alias+"."+c.Definition.Name, false; other.Source != nil { // a derived table is in no database
				ref = other.Source.Schema + "." + ref
			}
		} else if !eval.IsConstant(k.Value) {
			ref, constant = "func", false
		}
		refs = append(refs, ref)
	}
	return strings.Join(refs, ","), constant
}

// explainIndexMerge describes an index merge.
func explainIndexMerge(l explainRow, op *planner.Scan) explainRow {
	var names, lengths []string
	how := "Using union("
	for _, a := range op.Access.IndexMerge {
		x := &op.Table.Table.Indexes[a.Index]
		if !x.Primary() && len(a.Equal) < len(x.Parts) { // this branch's rows are not in table order
			how = "Using sort_union("
		}
		names, lengths = append(names, x.Name), append(lengths, fmt.Sprint(explainKeyLength(op.Table.Table, x, a.UsedParts)))
	}
	l.accessType, l.key, l.keyLength = "index_merge", strings.Join(names, ","), strings.Join(lengths, ",")
	l.extra = []string{how + l.key + ")"}
	return l
}

// explainKeyLength returns key_len for the leading parts of an index, including one byte for NULL and two for a
// variable length.
func explainKeyLength(t *disk.Table, x *disk.Index, parts int) (n int) {
	for _, p := range x.Parts[:min(parts, len(x.Parts))] {
		c := &t.Columns[p.Column]
		n += p.Length
		if c.Nullable() {
			n++
		}
		if c.Type == disk.TypeVarChar || c.Type.IsBlob() {
			n += 2
		}
	}
	return n
}
