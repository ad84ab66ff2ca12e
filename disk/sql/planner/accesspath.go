package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// An AccessPath describes which rows of a table are read, and through which index.
type AccessPath struct {
	Index int // -1 for a table scan
	keyrange.Key
	Reverse      bool               // the index is read from its end
	UniqueLookup bool               // Equal identifies at most one row
	IndexMerge   []MergeBranch      // branches that together find all rows; Index is then -1
	Search       *expressions.Match // a FULLTEXT search finds the rows; Index is then -1
	Turns        []int              // see disk.Scan
	UsedParts    int                // number of index parts that the longest range uses
	PossibleKeys []int              // indexes that the conditions could use
	Rows         float64            // estimated rows read in one run
	cost         float64            // of one run
}

// A MergeBranch is the access path for some branches of an OR in an index merge.
type MergeBranch struct {
	AccessPath
	Condition eval.Expression // the OR of those branches
}

// Restricted reports whether conditions limit the rows that are read.
func (a *AccessPath) Restricted() bool {
	return len(a.Equal) > 0 || a.Range != nil || a.IndexMerge != nil || a.Search != nil
}

// dependencies returns the tables that the path's bounds depend on.
func (a *AccessPath) dependencies() (tables TableSet) {
	add := func(c *keyrange.Condition) {
		if c.Value != nil && !expressions.IsPlainConstant(c.Value) {
			reads, _ := tablesRead(c.Value)
			tables = tables.Union(reads)
		}
	}
	for i := range a.Equal {
		add(&a.Equal[i])
	}
	if a.Range != nil {
		a.Range.Walk(add)
	}
	for i := range a.IndexMerge {
		tables = tables.Union(a.IndexMerge[i].dependencies())
	}
	return tables
}

// A relation is a table together with what the optimizer knows about it within one nest.
type relation struct {
	*Table
	predicates []*predicate // the predicates that read the table
	neighbors  TableSet     // the other tables that those predicates read
	paths      map[TableSet][]AccessPath
	filtered   float64 // cached by filteredRows
}

func newRelation(t *Table, all []*predicate) *relation {
	r := &relation{Table: t, paths: map[TableSet][]AccessPath{}}
	for _, c := range all {
		if c.reads.Has(t.Number) {
			r.predicates, r.neighbors = append(r.predicates, c), r.neighbors.Union(c.reads)
		}
	}
	r.neighbors = r.neighbors.Without(t.baseTables())
	t.partitions = t.knownPartitions(r.pruning(&AccessPath{}, TableSet{}))
	return r
}

// accessPaths returns the ways to read the table once the tables in the set `available` have been read. The first path
// is the full scan.
func (r *relation) accessPaths(available TableSet) []AccessPath {
	available = available.Intersection(r.neighbors)
	paths, ok := r.paths[available]
	if ok {
		return paths
	}
	paths = []AccessPath{r.fullScan()}
	if r.isStored() && !r.planner.Session.Limits.Unoptimized {
		x := keyExtractor{table: r.Table, available: available}
		if paths = r.appendIndexPaths(paths, r.keyConditions(&x)); x.sawSubquery {
			paths = r.appendSubqueryPaths(paths, x)
		}
		r.preferClusteredPaths(paths)
		paths = r.appendSearch(r.appendIndexMerges(paths, &x))
	}
	r.paths[available] = paths
	return paths
}

func (r *relation) keyConditions(x *keyExtractor) (conditions []keyrange.Condition) {
	for _, c := range r.predicates {
		if !c.volatile {
			conditions = x.appendConditions(conditions, c.expr)
		}
	}
	return conditions
}

// appendSubqueryPaths appends the paths whose ranges are the values of a subquery.
func (r *relation) appendSubqueryPaths(paths []AccessPath, x keyExtractor) []AccessPath {
	x.usesSubqueries = true
	for _, a := range r.appendIndexPaths(nil, r.keyConditions(&x)) {
		runsSubquery := false
		if a.Range != nil {
			a.Range.Walk(func(c *keyrange.Condition) {
				if c.Op == keyrange.InSubquery {
					runsSubquery, a.cost = true, a.cost+planOf(c.Subquery).keysCost()
				}
			})
		}
		if runsSubquery {
			paths = append(paths, a)
		}
	}
	perRow := r.subqueryCost(TableSet{}.Complement()) // the other paths also evaluate the subquery for the rows that the subquery rejects
	for i := range paths {
		paths[i].cost += paths[i].Rows * perRow * otherSelectivity
	}
	return paths
}

// cheapestPath returns the best of accessPaths. A unique lookup wins over all others.
func (r *relation) cheapestPath(available TableSet) *AccessPath {
	paths := r.accessPaths(available)
	best := &paths[0]
	for i := range paths[1:] {
		if a := &paths[1+i]; a.UniqueLookup && !best.UniqueLookup || a.UniqueLookup == best.UniqueLookup && a.cost < best.cost {
			best = a
		}
	}
	return best
}

// fullScan returns the path that reads all rows.
func (t *Table) fullScan() AccessPath {
	a := AccessPath{Index: -1, Rows: t.scannedRows()}
	if !t.planner.Session.Limits.Unoptimized {
		a.Index = t.shortestCoveringIndex()
	}
	if a.cost = openScanCost + a.Rows*t.rowCost(a.Index); t.forcesIndex() {
		a.cost += forcedScanCost
	}
	return a
}

// rowCost returns the cost of reading one row through an index, or from the table if index is -1.
func (t *Table) rowCost(index int) (cost float64) {
	if t.Lock != disk.LockNone && t.isClustered() {
		cost = lockRowCost
	}
	switch {
	case index < 0 || index == t.clusteredIndex():
		return cost + scanRowCost
	case t.IsCoveringIndex(&t.Table.Indexes[index]) && !t.locksRedundantIndex(index):
		return cost + indexRowCost
	}
	return cost + indexRowCost + fetchRowCost
}

// appendIndexPaths appends a path for each index whose first part is restricted by the conditions.
func (t *Table) appendIndexPaths(paths []AccessPath, conditions []keyrange.Condition) []AccessPath {
	from := len(paths)
	for i := range t.Table.Indexes {
		if a, ok := t.indexPath(i, conditions); ok {
			paths = append(paths, a)
		}
	}
	unique := slices.ContainsFunc(paths[from:], func(a AccessPath) bool { return a.UniqueLookup })
	for i := range paths[from:] {
		if a := &paths[from+i]; unique && !a.UniqueLookup { // this path cannot beat the unique lookup, so skip the engine's estimate
			a.Rows, a.cost = t.estimatedRows(), forcedScanCost
		} else {
			t.costPath(a)
		}
	}
	return paths
}

// costPath estimates the rows and the cost of an index path.
func (t *Table) costPath(a *AccessPath) {
	ranges := t.estimateKey(a)
	a.cost = ranges*t.seekCost(a) + a.Rows*t.rowCost(a.Index)
	if total := t.scannedRows(); total > smallTableRows && ranges <= divesMax && a.Rows <= indexShareMax*total {
		a.cost = min(a.cost, total*t.rowCost(-1)*(1-indexShareMax+a.Rows/total)) // less than a scan
	}
}

// indexPath matches conditions with the parts of an index, and reports whether they restrict it.
func (t *Table) indexPath(index int, conditions []keyrange.Condition) (a AccessPath, ok bool) {
	x := &t.Table.Indexes[index]
	if !t.canSearch(x) || !slices.ContainsFunc(conditions, func(c keyrange.Condition) bool { return c.Restricts(x.Parts[0].Column) }) {
		return a, false
	}
	a.Index, a.Parts, a.UniqueLookup = index, t.keyParts(x), x.Unique
	for _, p := range a.Parts {
		c := bestEquality(conditions, p.Column)
		if c == nil {
			break
		}
		a.Equal = append(a.Equal, *c)
		a.UniqueLookup = a.UniqueLookup && p.Prefix == 0 && c.Op == keyrange.Equal
	}
	a.UniqueLookup = a.UniqueLookup && len(a.Equal) == len(x.Parts)
	if t.isVirtual() && index > 0 && !t.needsSecondLookup(&a, conditions) {
		return a, false
	}
	if t.isVirtual() { // a virtual table may return rows outside a range, so only lists of complete first-part values are safe
		a.Parts, a.Points = a.Parts[:max(len(a.Equal), 1)], 1
	} else if t.isHashIndex(x) {
		a.Points = len(x.Parts)
	}
	a.Range = rangeCondition(a.Parts[len(a.Equal):], conditions)
	if a.Points > len(a.Equal) && !fixesParts(a.Range, a.Parts[len(a.Equal):a.Points]) {
		return a, false
	}
	return a, a.Restricted()
}

// needsSecondLookup reports whether a virtual table may use a path on its second index. As in MySQL, that index finds one
// constant name by its exact spelling, and not for an outer join. It serves only if the first index cannot.
func (t *Table) needsSecondLookup(a *AccessPath, conditions []keyrange.Condition) bool {
	_, hasFirst := t.indexPath(0, conditions)
	return !hasFirst && !t.OuterJoined && len(a.Equal) == 1 && eval.IsInvariant(a.Equal[0].Value)
}

// bestEquality returns a condition that equates a column with one value, preferably a constant. It returns nil if
// there is none.
func bestEquality(conditions []keyrange.Condition, column int) (best *keyrange.Condition) {
	for i := range conditions {
		c := &conditions[i]
		if c.Column != column || c.Op != keyrange.Equal && c.Op != keyrange.NullSafeEqual {
			continue
		}
		if best == nil || best.Op != keyrange.Equal && c.Op == keyrange.Equal || !eval.IsInvariant(best.Value) && eval.IsInvariant(c.Value) {
			best = c
		}
	}
	return best
}

// rangeCondition returns the AND of the conditions on the given key parts, or nil if they do not restrict the first
// part.
func rangeCondition(parts []keyrange.Part, conditions []keyrange.Condition) *keyrange.Condition {
	var relevant []keyrange.Condition
	for i := range conditions {
		if slices.ContainsFunc(parts, func(p keyrange.Part) bool { return conditions[i].Restricts(p.Column) }) {
			relevant = append(relevant, conditions[i])
		}
	}
	if relevant == nil {
		return nil
	}
	if all := allOf(relevant); all.Restricts(parts[0].Column) {
		return &all
	}
	return nil
}

// fixesParts reports whether a condition consists of equalities that together restrict all the given key parts.
func fixesParts(c *keyrange.Condition, parts []keyrange.Part) bool {
	if c == nil {
		return false
	}
	fixes := !slices.ContainsFunc(parts, func(p keyrange.Part) bool { return !c.Restricts(p.Column) })
	c.Walk(func(c *keyrange.Condition) {
		fixes = fixes && (c.Op <= keyrange.NullSafeEqual || c.Op == keyrange.InSubquery)
	})
	return fixes
}

// The method `guarantees` reports whether every row that the path returns satisfies e. That is the case if e is an
// integer equality that the path looks up.
func (a *AccessPath) guarantees(t *Table, e eval.Expression) bool {
	c, ok := e.(*expressions.Comparison)
	if !ok || c.Op != ast.OpEqual || a.Points > 0 {
		return false
	}
	for i := range a.Equal {
		k := &a.Equal[i]
		if !isIntegerColumn(a.Parts[i].Definition) { // the lookup may not be able to use this part or later ones
			return false
		}
		for _, sides := range [...][2]eval.Expression{{c.X, c.Y}, {c.Y, c.X}} {
			own, ok := sides[0].(*eval.Column)
			if !ok || own.Row != t.Number || own.Column != k.Column || sides[1] != k.Value || k.Op != keyrange.Equal {
				continue
			}
			other, ok := k.Value.(*eval.Column)
			return ok && isIntegerColumn(other.Definition)
		}
	}
	return false
}

func isIntegerColumn(c *disk.Column) bool { return c.Type.IsInteger() && c.Type != disk.TypeYear }

// filteredRows estimates the rows that satisfy the conditions on the table alone.
func (r *relation) filteredRows() float64 {
	if r.filtered > 0 {
		return r.filtered
	}
	var local []*predicate
	for _, c := range r.predicates {
		if _, implied := c.expr.(*subqueryKeys); !implied && c.reads == r.baseTables() {
			local = append(local, c)
		}
	}
	indexed := r.estimatedRows()
	for _, a := range r.accessPaths(TableSet{}) {
		indexed = min(indexed, a.Rows)
	}
	if r.filtered = indexed; indexed > 1 && (len(local) > 1 || indexed == r.scannedRows()) {
		r.filtered = min(indexed, r.estimatedRows()*r.selectivity(local))
	}
	r.filtered = max(r.filtered, 1)
	return r.filtered
}
