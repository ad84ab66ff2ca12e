package expressions

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// compileChain compiles a AND b AND …, or the same with OR, as one list. The parser builds such a chain as a left-deep
// tree.
func (c *compiler) compileChain(e *ast.Binary) (eval.Expression, error) {
	trees := []ast.Expr{e.Y}
	for inner, ok := e.X.(*ast.Binary); ok && inner.Op == e.Op; inner, ok = e.X.(*ast.Binary) {
		e, trees = inner, append(trees, inner.Y)
	}
	trees = append(trees, e.X)
	join := NewAnd
	if e.Op == ast.OpOr {
		join = NewOr
	}
	items, allConstant := make([]eval.Expression, 0, len(trees)), true
	for _, tree := range slices.Backward(trees) {
		x, err := c.compile(tree)
		if err != nil {
			return nil, err
		}
		if eval.ColumnCount(x) != 1 {
			return nil, errno.New(errno.OperandColumns, 1)
		}
		x = eval.Narrowed(x)
		switch constant := eval.IsConstant(x); {
		case !c.session.CachesConstants || constant == allConstant:
		case constant:
			x = c.cacheCondition(x)
		case len(items) > 0:
			items, allConstant = []eval.Expression{c.cacheCondition(join(items...))}, false
		default:
			allConstant = false
		}
		items = append(items, x)
	}
	return join(items...), nil
}

// cacheCondition prepares a constant operand of AND or OR. The operand is evaluated once per statement.
func (c *compiler) cacheCondition(e eval.Expression) eval.Expression {
	eval.CacheConstant(c.session, &e)
	return e
}

// hashedOrMin is the minimum number of branches for which an OR is indexed.
const hashedOrMin = 8

// An orIndex finds the branches of a long OR that can be true for a row. Most branches must compare the same column
// with a constant for equality, as in "id = 1 OR id = 2 AND v = 3 OR …".
type orIndex struct {
	column   *eval.Column
	hasher   eval.Hasher
	branches map[uint64][]int // by the hash of their constant
	others   []int            // branches without such an equality
}

// newOrIndex indexes an OR by the column that distinguishes its branches best. It returns nil if there is no suitable
// column.
func newOrIndex(ctx *eval.Context, o *Or) (best *orIndex) {
	if ctx.Session.Limits.Unoptimized || eval.IsVolatile(o) {
		return nil
	}
	const columnsTried = 4
	candidates := Conjuncts(o.Items[len(o.Items)/2])
	for _, e := range candidates[:min(len(candidates), columnsTried)] {
		c, ok := e.(*Comparison)
		if !ok {
			continue
		}
		column, _ := c.columnAndConstant()
		hasher, ok := c.Hasher()
		if column == nil || !ok {
			continue
		}
		x := &orIndex{column: column, hasher: hasher, branches: map[uint64][]int{}}
		for i, branch := range o.Items {
			if hash, ok := x.hashBranch(ctx, c, branch); ok {
				x.branches[hash] = append(x.branches[hash], i)
			} else {
				x.others = append(x.others, i)
			}
		}
		if best == nil || len(x.branches) > len(best.branches) {
			best = x
		}
	}
	return best
}

// hashBranch hashes the constant that a branch compares the column with. It uses the hash function of the comparison
// `model`.
func (x *orIndex) hashBranch(ctx *eval.Context, model *Comparison, branch eval.Expression) (hash uint64, ok bool) {
	for _, e := range Conjuncts(branch) {
		c, ok := e.(*Comparison)
		if !ok || c.comparator.Mode != model.comparator.Mode || c.comparator.Collation != model.comparator.Collation {
			continue
		}
		column, constant := c.columnAndConstant()
		if h, ok := c.Hasher(); ok && h.ReadsTimesLike(&x.hasher) && column != nil && column.Row == x.column.Row && column.Column == x.column.Column {
			hash, null := x.hasher.Hash(ctx, constant)
			return hash, !null
		}
	}
	return 0, false
}

// columnAndConstant returns the operands of an equality of a column with a literal or parameter, or nil.
func (c *Comparison) columnAndConstant() (*eval.Column, eval.Expression) {
	for _, sides := range [...][2]eval.Expression{{c.X, c.Y}, {c.Y, c.X}} {
		if column, ok := sides[0].(*eval.Column); ok && c.Op == ast.OpEqual && IsPlainConstant(sides[1]) {
			return column, sides[1]
		}
	}
	return nil, nil
}

// IsPlainConstant reports whether an expression is a literal or a parameter.
func IsPlainConstant(e eval.Expression) bool {
	switch e.(type) {
	case *eval.Literal, *eval.Parameter:
		return true
	}
	return false
}

// Conjuncts returns the operands of an AND, or else the condition itself.
func Conjuncts(e eval.Expression) []eval.Expression {
	if and, ok := e.(*And); ok {
		return and.Items
	}
	return []eval.Expression{e}
}

// evalIndexed evaluates only the branches that can be true. ok is false if all must be evaluated.
func (o *Or) evalIndexed(ctx *eval.Context) (v values.Value, ok bool) {
	x, known := ctx.State(o).(*orIndex)
	if !known {
		x = newOrIndex(ctx, o)
		ctx.SetState(o, x)
	}
	if x == nil {
		return v, false
	}
	var matching []int
	hash, unknown := x.hasher.Hash(ctx, x.column)
	switch {
	case !unknown:
		matching = x.branches[hash]
	case !o.topLevel: // each branch may be false or NULL
		return v, false
	}
	for _, branches := range [...][]int{matching, x.others} {
		for _, i := range branches {
			if v := o.Items[i].Eval(ctx); v.IsNull() {
				unknown = true
			} else if ctx.IsTrue(&v) {
				return values.OfBool(true), true
			}
		}
	}
	if unknown {
		return v, true
	}
	return values.OfBool(false), true
}
