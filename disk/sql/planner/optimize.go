package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// optimize is the optimizer's entry point for one SELECT, UPDATE or DELETE. It chooses the join order, the access
// paths and the method of ordering the rows. buildOperators turns those choices into a tree.
func (p *Planner) optimize(s *Select, correlated bool) {
	n, off := s.nest, p.Session.Limits.Unoptimized
	if !off {
		n.simplifyOuterJoins()
	}
	for _, c := range n.conditions {
		if len(n.elements) == 0 || c.reads.Empty() && !eval.IsVolatile(c.expr) {
			s.Conditions = append(s.Conditions, c.expr)
		}
	}
	if len(n.elements) == 0 {
		return
	}
	n.analyze(p)
	runs := 1.0
	if n.startWithWorkingTable() {
		runs, s.straight = subqueryRuns, false
	} else if correlated {
		runs = subqueryRuns
	}
	search := n.newSearch(n.tables().Complement(), runs, s.straight || off)
	search.mayBlock, search.detailed = !s.keepsOuterOrder, p.Explain || p.Analyze || s.nested
	if s.join = search.run(nil); !off {
		s.planOrder(search)
	}
	s.join.cost, s.join.rows = s.join.cost/runs, s.join.rows/runs
	p.adopt(s, s.join, n, n.tables().Complement())
	p.ranges.Trim()
}

// adopt records the chosen access paths in the tables.
func (p *Planner) adopt(s *Select, j *joinPlan, n *joinNest, available TableSet) {
	restricted := 0 // tables that can start the join with a range
	for i := range j.steps {
		step := &j.steps[i]
		if t := step.table; t == nil {
			p.adopt(s, step.inner, step.outerJoined, available)
		} else {
			t.Access = *step.access
			t.notConst = t.exactRows() >= 0 && i >= j.constCount && (len(j.steps) > 1 || n.isOuterJoined)
			if t.Access.IndexMerge != nil {
				for _, c := range t.PrimaryKeyColumns() { // the rows are sorted by these columns
					t.Used[c] = true
				}
			}
			paths := step.relation.accessPaths(available)
			if len(paths) > 1 && !t.Access.UniqueLookup && (len(paths) > 2 || !t.Access.Restricted()) && !(s.isRankedByPaths() && t.narrowsAll(paths)) {
				p.dependOnValues()
			}
			if p.Explain {
				paths = step.relation.accessPaths(TableSet{}.Complement())
			}
			t.Access.PossibleKeys = possibleKeys(paths)
			if len(j.steps) > 1 && len(step.relation.accessPaths(TableSet{})) > 1 {
				restricted++
			}
		}
		available = available.Union(step.tables)
	}
	if restricted > 1 && j.constCount < len(j.steps)-1 {
		p.dependOnValues()
	}
}

// isRankedByPaths reports whether a plan is better the fewer rows its access path finds. That is not so in a join, or if
// another index could end the read early by its order. In a locking read, the index also decides what is locked.
func (s *Select) isRankedByPaths() bool {
	t := s.Tables[0]
	return len(s.Tables) == 1 && t.Lock == disk.LockNone && !t.planner.Serializable && !s.Grouped && !s.Distinct &&
		(s.Limit == nil && s.rowGoal == 0 || len(s.Order) == 0 || s.OrderedByIndex)
}

// narrowsAll reports whether the chosen lookup has the equalities of every path, and no path has a range. Whatever the
// values are, no other path then reads fewer rows.
func (t *Table) narrowsAll(paths []AccessPath) bool {
	isOmitted := func(c keyrange.Condition) bool {
		for i, own := range t.Access.Equal {
			if own.Column == c.Column && own.Value == c.Value && t.Access.Parts[i].Prefix == 0 {
				return false
			}
		}
		return true
	}
	return !slices.ContainsFunc(paths, func(a AccessPath) bool {
		return a.Range != nil || a.IndexMerge != nil || a.Search != nil || slices.ContainsFunc(a.Equal, isOmitted)
	})
}

// dependOnValues keeps the plan out of the plan cache, because other parameters may make another plan much better.
func (p *Planner) dependOnValues() {
	if len(p.Parameters)+len(p.VariableValues) > 0 {
		p.Session.PlanTimeValues++
	}
}

func possibleKeys(paths []AccessPath) (indexes []int) {
	for _, a := range paths[1:] {
		if a.Index >= 0 {
			indexes = append(indexes, a.Index)
		}
		for i := range a.IndexMerge {
			indexes = append(indexes, a.IndexMerge[i].Index)
		}
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// limitRows returns how many rows LIMIT needs, including its offset. 0 means all, or unknown.
func (s *Select) limitRows() (rows float64) {
	if s.Limit == nil || s.CalcFoundRows {
		return s.rowGoal
	}
	p := s.Tables[0].planner
	for _, e := range []eval.Expression{s.Limit.Offset, s.Limit.Count} {
		if e != nil && !p.isKnown(e) {
			return 0
		} else if e != nil {
			v := e.Eval(p.estimationContext())
			rows += float64(v.Uint())
		}
	}
	return max(rows, 1)
}

// anyCondition reports whether the callback returns true for a condition of the nest or of a nest inside it.
func (n *joinNest) anyCondition(test func(eval.Expression) bool) bool {
	return slices.ContainsFunc(n.conditions, func(c conjunct) bool { return test(c.expr) }) ||
		slices.ContainsFunc(n.elements, func(e joinElement) bool { return e.outerJoined != nil && e.outerJoined.anyCondition(test) })
}

func (n *joinNest) hasConditions() bool {
	return n.anyCondition(func(eval.Expression) bool { return true })
}
