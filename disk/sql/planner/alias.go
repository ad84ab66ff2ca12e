package planner

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// resolveOuterAlias resolves a name inside a select-list subquery by searching the earlier items of that select list.
// It returns nil if no item has the name.
func (s *scope) resolveOuterAlias(c *ast.Column) (eval.Expression, error) {
	name := c.Name
	at := slices.IndexFunc(s.sel.Items, func(i Item) bool { return strings.EqualFold(i.Name, name) })
	if at < 0 {
		if slices.ContainsFunc(s.list, func(i ast.SelectItem) bool { return i.HasAlias && strings.EqualFold(i.Alias, name) }) {
			return nil, errno.New(errno.IllegalReference, name, "forward reference in item list")
		}
		return nil, nil
	}
	s.noteItemReference(c, at)
	item := &s.sel.Items[at]
	if err := s.checkWindowAlias(item, nil); err != nil {
		return nil, err
	}
	if hasAggregate(item.Expr) {
		return nil, errno.New(errno.IllegalReference, name, "reference to group function")
	}
	if !volatileOrAssigns(item.Expr) {
		return item.Expr, nil
	}
	saved, ok := item.Expr.(*savedItem)
	if !ok {
		saved = &savedItem{item.Expr, s.planner.groups}
		s.planner.groups++
		item.Expr = saved
	}
	return &savedValue{saved}, nil
}

// An itemReference is a name in a view's definition that refers to an item of a select list.
type itemReference struct {
	name       *ast.Column
	item       *ast.SelectItem
	inSubquery bool // the item belongs to a subquery
}

// noteItemReference records that a name refers to a select item, if a view is being defined.
func (s *scope) noteItemReference(c *ast.Column, item int) {
	if p := s.planner; p.QualifyNames && p.viewDepth == 0 && item < len(s.list) {
		p.itemReferences = append(p.itemReferences, itemReference{c, &s.list[item], s.outer != nil})
	}
}

// keepItemIdentity makes a key of a view's GROUP BY or ORDER BY refer to its select item by position, where necessary.
// The stored text replaces an alias by a copy of the item, which ROLLUP and ONLY_FULL_GROUP_BY may not recognize.
func (s *scope) keepItemIdentity(written *ast.OrderItem, key SortKey) {
	if p := s.planner; !p.QualifyNames || p.viewDepth > 0 || key.Item < 0 || s.sel == nil {
		return
	}
	if s.sel.RollupSlots != nil || s.hasWindowFunction(key.Expr) ||
		s.Session().Personality.KnowsFunctionalDependence() && contains[*expressions.SubqueryExpr](key.Expr) {
		written.Expr = &ast.Literal{Kind: ast.LiteralInteger, Text: []byte(strconv.Itoa(key.Item + 1))}
	}
}

// NameViewColumns renames the items of a planned view definition according to the view's column list, and makes the
// references to these items use the new names.
func (p *Planner) NameViewColumns(q *ast.Query, names []string) {
	items := q.FirstSelect().Items
	for i, name := range names {
		items[i].Alias, items[i].HasAlias = name, true
	}
	for _, r := range p.itemReferences {
		if _, isColumn := r.item.Expr.(*ast.Column); r.inSubquery && !isColumn && !r.item.HasAlias { // the view stores another text for the expression
			r.item.Alias, r.item.HasAlias = r.name.Name, true
		}
		if r.item.HasAlias {
			r.name.Name = r.item.Alias
		}
	}
}

// A savedItem is a volatile item of a select list that subqueries refer to by its alias. It stores its value in
// eval.Context.Aggregates, so that the subqueries do not evaluate it again.
type savedItem struct {
	eval.Expression
	slot int
}

func (s *savedItem) Operands() []eval.Expression {
	return []eval.Expression{s.Expression}
}
func (s *savedItem) Print(b *strings.Builder) { eval.PrintAll(b, "", s.Expression) }

func (s *savedItem) Eval(ctx *eval.Context) values.Value {
	v := s.Expression.Eval(ctx)
	ctx.Aggregates[s.slot] = v.Clone()
	return v
}

// A savedValue reads a savedItem. It does not change while the subquery runs.
type savedValue struct{ item *savedItem }

func (s *savedValue) Type() *values.Type                  { return s.item.Type() }
func (s *savedValue) Volatility() eval.Volatility         { return eval.Stable }
func (s *savedValue) Print(b *strings.Builder)            { s.item.Print(b) }
func (s *savedValue) Eval(ctx *eval.Context) values.Value { return ctx.Aggregates[s.item.slot] }

var (
	_ eval.Wrapper = (*savedItem)(nil)
	_ eval.Varying = (*savedValue)(nil)
)
