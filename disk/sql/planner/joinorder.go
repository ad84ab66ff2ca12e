package planner

import (
	"cmp"
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// searchStepsMax limits the number of table placements that the join order search evaluates. After that it completes
// the order greedily.
const searchStepsMax = 5000

// nestedSearchesMax bounds the searches within the outer joins of one statement.
const nestedSearchesMax = 20000

// A joinPlan is a left-deep join: an order of a nest's elements, with the way in which each is read.
type joinPlan struct {
	steps      []joinStep
	constCount int  // leading steps that find at most one row
	stopsEarly bool // a LIMIT may end the join
	rows, cost float64
}

// A joinMethod says how a step combines its table with the rows before it.
type joinMethod uint8

const (
	nestedLoop joinMethod = iota
	blockNestedLoop
	hashJoin
)

// A joinStep joins one element: a table, or the inner side of an outer join.
type joinStep struct {
	*joinElement
	method joinMethod
	access *AccessPath
	loose  *LooseScan
	inner  *joinPlan // of an outer join
	fanout float64   // output rows per input row
	cost   float64   // total for all input rows
}

// A joinSearch finds the cheapest join order by branch and bound.
type joinSearch struct {
	*joinNest
	fixed      TableSet // tables whose row is the same throughout one run of the join
	uncertain  bool     // some table is treated as const because of its row count, which may change before the plan runs
	detailed   bool     // estimates are needed even for a single table
	runs       float64  // how often the join runs
	straight   bool     // the tables are joined in the order written
	mayBlock   bool     // a block nested loop, which changes the order of rows, is allowed
	candidates []*joinElement
	current    joinPlan
	best       joinPlan
	cheapest   map[TableSet]float64 // the lowest cost at which a set of tables has been reached
	tries      int
}

// newSearch starts a search with the const tables, which have at most one row.
func (n *joinNest) newSearch(outside TableSet, runs float64, straight bool) *joinSearch {
	s := &joinSearch{joinNest: n, fixed: outside, runs: runs, straight: straight}
	for i := range n.elements {
		s.candidates = append(s.candidates, &n.elements[i])
	}
	for i := 0; i < len(s.candidates); i++ {
		e := s.candidates[i]
		if e.table == nil || !s.dependenciesMet(e, s.fixed) {
			continue
		}
		a := e.relation.cheapestPath(s.fixed)
		if rows := e.table.exactRows(); !a.UniqueLookup && (rows < 0 || rows > 1 || n.isOuterJoined && (rows == 1 || len(n.elements) > 1)) {
			continue
		}
		if !a.UniqueLookup && e.table.Materialized == nil {
			if len(n.elements) == 1 && !n.isOuterJoined {
				continue
			}
			s.uncertain = true
		}
		s.current.steps = append(s.current.steps, joinStep{joinElement: e, access: a, fanout: 1, cost: runs * a.cost})
		s.current.cost += runs * a.cost
		s.fixed, s.candidates, i = s.fixed.Union(e.tables), slices.Delete(s.candidates, i, i+1), -1
	}
	s.current.constCount, s.current.rows = len(s.current.steps), runs
	if !straight && len(s.candidates) > 1 {
		slices.SortStableFunc(s.candidates, func(a, b *joinElement) int { return cmp.Compare(a.size(s.fixed), b.size(s.fixed)) })
	}
	return s
}

// The method `size` gives the sort key of the elements. Among equally cheap join orders, the search prefers elements
// that sort earlier.
func (e *joinElement) size(fixed TableSet) float64 {
	if e.table == nil {
		return e.outerJoined.elements[0].size(fixed)
	}
	return min(e.relation.cheapestPath(fixed).Rows, e.relation.filteredRows())
}

// dependenciesMet reports whether all tables that an element depends on have been read.
func (n *joinNest) dependenciesMet(e *joinElement, available TableSet) bool {
	return e.dependsOn.Empty() || !e.dependsOn.Intersects(n.tables().Without(available))
}

// run returns the cheapest plan. If the element `first` is not nil, the plan begins with that element, after the const
// tables.
func (s *joinSearch) run(first *joinStep) *joinPlan {
	start, available := s.current, s.fixed
	s.best, s.tries, s.cheapest = joinPlan{}, 0, nil
	if len(s.candidates) > 2 {
		s.cheapest = map[TableSet]float64{}
	}
	if first != nil {
		s.current.add(first)
		available = available.Union(first.tables)
	}
	s.extend(available)
	s.current = start
	best := s.best
	return &best
}

func (p *joinPlan) add(step *joinStep) {
	p.steps, p.rows, p.cost = append(p.steps, *step), p.rows*step.fanout, p.cost+step.cost
}

// extend tries each remaining element as the next step.
func (s *joinSearch) extend(available TableSet) {
	if len(s.current.steps) == len(s.elements) {
		if s.best.steps == nil || s.current.cost < s.best.cost {
			s.best = s.current
			s.best.steps = slices.Clone(s.current.steps)
		}
		return
	}
	var next []joinStep
	for _, e := range s.candidates {
		if !e.tables.Intersects(available) && s.dependenciesMet(e, available) {
			s.tries++
			if next = append(next, s.costStep(e, available)); s.straight {
				break
			}
		}
	}
	before := s.current
	if len(s.elements) > 3 { // a good order found early prunes the most
		slices.SortStableFunc(next, func(a, b joinStep) int {
			return cmp.Compare(a.cost+before.rows*a.fanout*seekCost, b.cost+before.rows*b.fanout*seekCost)
		})
	}
	for i := range next {
		s.current.add(&next[i])
		if reached := available.Union(next[i].tables); s.best.steps == nil || s.current.cost < s.best.cost && s.improves(reached) {
			s.extend(reached)
		}
		if s.current = before; s.tries > searchStepsMax {
			return
		}
	}
}

// The method `improves` reports whether the current order is the cheapest so far for its set of tables.
func (s *joinSearch) improves(reached TableSet) bool {
	if s.cheapest == nil {
		return true
	}
	cost := s.current.cost + s.current.rows*seekCost
	if known, ok := s.cheapest[reached]; ok && known <= cost {
		return false
	}
	s.cheapest[reached] = cost
	return true
}

// costStep chooses how an element is joined to the current rows.
func (s *joinSearch) costStep(e *joinElement, available TableSet) joinStep {
	rows := max(s.current.rows, 1)
	if e.table == nil {
		return s.costOuterJoin(e, available, rows)
	}
	r := e.relation
	step := joinStep{joinElement: e, access: r.cheapestPath(available)}
	step.fanout, step.cost = step.access.Rows, rows*step.access.cost
	if len(s.elements) > 1 || s.runs > 1 || s.detailed {
		step.fanout = min(step.fanout, r.joinedRows(available))
	}
	if r.Refill == RefillPerScan {
		step.cost += rows * r.Derived.cost()
	}
	if rows > 1 || len(s.current.steps) > s.current.constCount {
		s.chooseMethod(&step, available, rows)
	}
	step.cost += rows * step.fanout * r.subqueryCost(available)
	return step
}

// subqueryCost returns the cost per row of the subqueries that are evaluated with the table's rows.
func (r *relation) subqueryCost(available TableSet) (cost float64) {
	for _, c := range r.predicates {
		if c.cost > 0 && c.reads.SubsetOf(available.Union(r.baseTables())) {
			cost += c.cost
		}
	}
	return cost
}

// costOuterJoin plans the inner side of an outer join. Nested outer joins multiply that work, so once the statement has
// used up nestedSearchesMax, the previous plan is reused.
func (s *joinSearch) costOuterJoin(e *joinElement, available TableSet, rows float64) joinStep {
	n := e.outerJoined
	if n.planner.nestedSearches++; n.lastPlan == nil || n.planner.nestedSearches <= nestedSearchesMax {
		n.lastPlan, n.lastRuns = n.newSearch(available, rows, s.straight).run(nil), rows
	}
	return joinStep{joinElement: e, inner: n.lastPlan, fanout: max(n.lastPlan.rows/n.lastRuns, 1), cost: n.lastPlan.cost * rows / n.lastRuns}
}

// chooseMethod replaces a nested loop by a block nested loop or a hash join if that is cheaper.
func (s *joinSearch) chooseMethod(step *joinStep, available TableSet, rows float64) {
	r, lookup := step.relation, step.access
	if r.planner.Session.Limits.Unoptimized || r.Refill != RefillNever { // a hash table outlives the run that built it
		return
	}
	if lookup.dependencies().Intersects(available.Without(s.fixed)) || lookup.Restricted() && len(s.current.steps) == s.current.constCount {
		if r.Lock != disk.LockNone || r.forcesIndex() || !s.isOuterJoined && len(s.current.steps) == s.current.constCount {
			return // the lookup locks fewer rows, and the number of runs of a subquery is only a guess
		}
	}
	if s.mayBlock && len(s.current.steps) > s.current.constCount && !lookup.UniqueLookup {
		a, perRun := r.cheapestPath(s.fixed), rows/s.runs
		if s.uncertain {
			a = r.cheapestPath(TableSet{})
		}
		cost := s.runs*math.Ceil(perRun/blockRows)*a.cost + rows*min(a.Rows, r.filteredRows())*pairCost
		if cost < step.cost || a == lookup {
			step.method, step.access, step.cost = blockNestedLoop, a, cost
		}
	}
	a, built := r.cheapestPath(TableSet{}), r.filteredRows()
	matches := built
	if len(r.hashKeys(available)) > 0 {
		matches = step.fanout
	}
	cost := hashSetupCost + a.cost + built*hashInsertCost + rows*(hashProbeCost+matches*pairCost)
	if cost < step.cost && !a.changesBetweenRuns() {
		step.method, step.access, step.cost = hashJoin, a, cost
	}
}

// changesBetweenRuns reports whether the path has a bound that reads no table but still differs from one run of a
// subquery to the next.
func (a *AccessPath) changesBetweenRuns() (changes bool) {
	check := func(c *keyrange.Condition) {
		changes = changes || c.Value != nil && !expressions.IsPlainConstant(c.Value) && !newPredicate(c.Value, TableSet{}).stable
	}
	for i := range a.Equal {
		check(&a.Equal[i])
	}
	if a.Range != nil {
		a.Range.Walk(check)
	}
	return changes
}

// equiJoin returns the two sides of an equality in which one side reads only this table and the other reads tables in
// the set `available`.
func (r *relation) equiJoin(c *predicate, available TableSet) (own, other eval.Expression) {
	equal, ok := c.expr.(*expressions.Comparison)
	if !ok || equal.Op != ast.OpEqual && equal.Op != ast.OpNullSafeEqual || !c.stable {
		return nil, nil
	}
	for _, sides := range [...][2]eval.Expression{{equal.X, equal.Y}, {equal.Y, equal.X}} {
		left, _ := tablesRead(sides[0])
		if right, _ := tablesRead(sides[1]); left == r.baseTables() && !right.Empty() && right.SubsetOf(available) {
			return sides[0], sides[1]
		}
	}
	return nil, nil
}

// hashKeys returns the equalities by which a hash join can find the table's rows.
func (r *relation) hashKeys(available TableSet) (keys []HashKey) {
	for _, c := range r.predicates {
		if own, other := r.equiJoin(c, available); own != nil && c.cost == 0 {
			equal := c.expr.(*expressions.Comparison)
			if hasher, ok := equal.Hasher(); ok {
				keys = append(keys, HashKey{own, other, hasher, equal.Op == ast.OpNullSafeEqual})
			}
		}
	}
	return keys
}

// joinedRows estimates how many rows of the table match one combination of rows from the tables in the set `available`.
func (r *relation) joinedRows(available TableSet) float64 {
	readable, total := available.Union(r.baseTables()), max(r.estimatedRows(), 1)
	equalities, others := 1.0, 1.0
	var counted []*eval.Column
	for _, c := range r.predicates {
		if c.reads == r.baseTables() || !c.reads.SubsetOf(readable) {
			continue
		}
		own, other := r.equiJoin(c, available)
		column, _ := own.(*eval.Column)
		switch {
		case own == nil:
			if r.estimatedRows() >= sampledRowsMin {
				others *= otherSelectivity
			}
		case column == nil:
			equalities /= total
		case !containsColumn(counted, column) && !r.isConstant(column):
			counted = append(counted, column)
			distinct := r.distinctValues(column.Column)
			if k, ok := other.(*eval.Column); ok && r.estimatedRows() >= sampledRowsMin {
				distinct = max(distinct, r.planner.byNumber[k.Row].distinctValues(k.Column))
			}
			equalities /= distinct
		}
	}
	if len(counted) > 1 { // the columns of a composite key are not independent
		equalities = max(equalities, 1/max(total, r.largestNeighbor(available)))
	}
	return r.filteredRows() * equalities * others
}

// isConstant reports whether a condition equates a column with a constant.
func (r *relation) isConstant(column *eval.Column) bool {
	_, constant := constantOf([]*eval.Column{column}, r.predicates)
	return constant != nil
}

// largestNeighbor returns the size of the largest table in the set `available` that is joined to this table by several
// columns.
func (r *relation) largestNeighbor(available TableSet) (rows float64) {
	var once TableSet
	for _, c := range r.predicates {
		_, other := r.equiJoin(c, available)
		if k, ok := other.(*eval.Column); ok && once.Has(k.Row) {
			rows = max(rows, r.planner.byNumber[k.Row].estimatedRows())
		} else if ok {
			once.Add(k.Row)
		}
	}
	return rows
}
