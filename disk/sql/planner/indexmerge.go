package planner

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

const (
	// mergeSetupCost is the fixed cost of an index merge.
	mergeSetupCost = 60.0
	// mergeChoicesMax limits how many branches of an OR have their index chosen by cost. Later branches use the first
	// index that fits.
	mergeChoicesMax = 32
)

// appendIndexMerges appends a path for each OR whose branches can all use an index, but not the same one.
func (r *relation) appendIndexMerges(paths []AccessPath, x *keyExtractor) []AccessPath {
	if r.isVirtual() || slices.ContainsFunc(paths, func(a AccessPath) bool { return a.cost < mergeSetupCost }) {
		return paths
	}
	readable := x.available.Union(r.baseTables())
	for _, c := range r.predicates {
		if or, ok := c.expr.(*expressions.Or); ok && c.stable && c.reads.SubsetOf(readable) && (len(or.Items) <= mergeChoicesMax || !r.fitsOneIndex(or, x)) {
			if a, ok := r.indexMerge(or, x); ok {
				paths = append(paths, a)
			}
		}
	}
	return paths
}

// fitsOneIndex reports whether all branches of an OR restrict the same index.
func (r *relation) fitsOneIndex(or *expressions.Or, x *keyExtractor) bool {
	conditions := x.appendConditions(nil, or)
	return len(conditions) > 0 && slices.ContainsFunc(r.Table.Table.Indexes, func(index disk.Index) bool {
		return r.canSearch(&index) && conditions[0].Restricts(index.Parts[0].Column)
	})
}

// indexMerge assigns each branch of an OR to an index, and reads each index once for all its branches.
func (r *relation) indexMerge(or *expressions.Or, x *keyExtractor) (merge AccessPath, ok bool) {
	byIndex := make([][]eval.Expression, len(r.Table.Table.Indexes))
	for n, branch := range or.Items {
		conditions := x.appendConditions(nil, branch)
		best := AccessPath{Index: -1}
		for i := range byIndex {
			a, ok := r.indexPath(i, conditions)
			if ok && n < mergeChoicesMax {
				r.costPath(&a)
			}
			if ok && (best.Index < 0 || a.cost < best.cost) {
				best = a
			}
		}
		if best.Index < 0 {
			return merge, false
		}
		byIndex[best.Index] = append(byIndex[best.Index], branch)
	}
	merge = AccessPath{Index: -1, cost: mergeSetupCost}
	for i, branches := range byIndex {
		if len(branches) == len(or.Items) {
			return merge, false
		}
		if branches == nil {
			continue
		}
		condition := expressions.NewOr(branches...)
		a, ok := r.indexPath(i, x.appendConditions(nil, condition))
		if !ok {
			return merge, false
		}
		r.costPath(&a)
		merge.IndexMerge = append(merge.IndexMerge, MergeBranch{a, condition})
		merge.Rows, merge.cost = merge.Rows+a.Rows, merge.cost+a.cost+a.Rows*pairCost
	}
	return merge, true
}
