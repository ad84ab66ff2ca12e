package planner

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Recursion is the plan of a recursive common table expression. The anchor runs once. The steps then run in rounds,
// on the rows that the previous round added.
type Recursion struct {
	Anchor    *Query
	Steps     []*Query
	Working   []*Table // the recursive reference of each step
	Distinct  bool
	RoundsMax eval.Expression // cte_max_recursion_depth
}

// workingRows is the assumed number of rows that a round adds.
const workingRows = 10

// parameterBytes is the length of a column whose anchor is a string parameter. It must not depend on the bound value.
const parameterBytes = 65532

func (p *Planner) planRecursion(r *ast.DerivedTable, outer *scope) (_ *Table, err error) {
	q, anchors := r.Query, r.Common.Anchors
	recursion := &Recursion{Distinct: !q.All[len(q.All)-1]}
	plan := &Query{All: q.All, Recursion: recursion}
	defer p.leaveQuery(p.enterQuery(q, plan, outer))
	if recursion.Anchor, err = p.planMembers(plan, q, 0, anchors); err != nil {
		return nil, err
	}
	if err := cmp.Or(p.checkCollationsDecided(recursion.Anchor), p.nameDerivedColumns(r, recursion.Anchor.Columns)); err != nil {
		return nil, err
	}
	plan.declareColumns(recursiveTableDefinition(recursion.Anchor, r.Alias))
	for i, c := range recursion.Anchor.Columns { // a literal still yields to a column's collation
		if t := plan.Columns[i].Type; c.Type.Class() == values.ClassString && c.Type.Coercibility < values.CoercibilityNumeric && t.Collation == c.Type.Collation {
			t.Coercibility = c.Type.Coercibility
		}
	}
	defer func(before *Query) { p.recursive = before }(p.recursive)
	p.recursive = plan
	for i := anchors; i < len(q.Selects); i++ {
		step, err := p.planMembers(plan, q, i, i+1)
		switch {
		case err != nil:
			return nil, err
		case len(step.Columns) != len(plan.Columns):
			return nil, errno.New(errno.WrongNumberOfColumnsInSelect)
		case step.Selects[0].Grouped || step.Selects[0].Windows != nil:
			return nil, errno.New(errno.RecursionForbidsAggregation, r.Common.Name)
		}
		recursion.Steps = append(recursion.Steps, step)
	}
	if q.Limit != nil {
		if plan.Limit, err = (&scope{planner: p}).compileLimit(q.Limit); err != nil {
			return nil, err
		}
	}
	if recursion.RoundsMax, err = p.SystemVariable(&ast.SystemVariable{Name: "cte_max_recursion_depth"}); err != nil {
		return nil, err
	}
	return p.newTable(&Table{Alias: r.Alias, Derived: plan, Table: plan.Union})
}

// planMembers plans some SELECTs of a recursive UNION as a query of their own.
func (p *Planner) planMembers(whole *Query, q *ast.Query, from, to int) (*Query, error) {
	part, err := p.planBuffered(&ast.Query{Selects: q.Selects[from:to], All: q.All[from:to], Standard: true}, p.site.outer)
	if err != nil {
		return nil, err
	}
	whole.Selects, whole.OuterTables = append(whole.Selects, part.Selects...), whole.OuterTables.Union(part.OuterTables)
	whole.HasOuterAggregates = whole.HasOuterAggregates || part.HasOuterAggregates
	whole.readsVolatileItem = whole.readsVolatileItem || part.readsVolatileItem
	return part, nil
}

// recursiveTableDefinition derives the column types from the anchor alone. All columns are nullable.
func recursiveTableDefinition(anchor *Query, name string) *disk.Table {
	t := anchor.tempTableDefinition(name)
	for i := range t.Columns {
		c := &t.Columns[i]
		plain := *anchor.Columns[i].Type
		if stored := values.TypeOf(c); stored.Zerofill && !plain.Zerofill { // MIN or MAX of a column
			plain = stored
		}
		if plain.Values != nil || plain.Zerofill && plain.Column != disk.TypeYear { // as in any UNION
			keepMemberText(&plain)
			plain.Zerofill = false
			*c = ColumnForType(c.Name, &plain)
		}
		if signed := values.TypeOf(c); signed.Unsigned && (c.Type == disk.TypeDecimal || signed.Class() == values.ClassDouble) {
			digits := signed.Precision()
			if signed.Unsigned = false; c.Type == disk.TypeDecimal {
				signed.SetPrecision(digits, signed.Decimals)
			}
			*c = ColumnForType(c.Name, &signed)
		}
		if c.Flags |= disk.FlagNullable; c.Type == disk.TypeLong && anchor.Columns[i].Type.Column == disk.TypeLongLong {
			c.Type = disk.TypeLongLong
		}
		if c.Type == disk.TypeTiny { // a driver would return a TINYINT(1) as a boolean
			c.Length = max(c.Length, len("-128"))
		}
		if _, bound := anchor.Selects[0].Items[i].Expr.(*eval.Parameter); bound && c.Type == disk.TypeVarChar {
			c.Length = parameterBytes
		} else if c.Type == disk.TypeDecimal && bound { // the first value must not limit later ones
			wide := eval.NumberType(disk.TypeDecimal, 0, 0, true)
			wide.SetPrecision(values.PrecisionMax, values.ScaleMax)
			*c = ColumnForType(c.Name, &wide)
		}
		if c.Type == disk.TypeLongLong && anchor.Columns[i].Table == nil {
			c.Length = eval.IntDigits - 1 // later rows may have more digits
		}
	}
	return t
}

// resolveRecursive adds the working table of the recursion that is being planned to a nest.
func (s *scope) resolveRecursive(r *ast.RecursiveTable, in *joinNest) (fromNames, error) {
	whole := s.planner.recursive
	rows := &Query{Columns: whole.Columns, Union: whole.Union, Selects: whole.Recursion.Anchor.Selects}
	t, err := s.planner.newTable(&Table{Alias: r.Alias, Derived: rows, Table: whole.Union, Refill: RefillPerRound, rowEstimate: workingRows})
	if err != nil {
		return fromNames{}, err
	}
	whole.Recursion.Working = append(whole.Recursion.Working, t)
	return s.addTable(t, in)
}

// startWithWorkingTable makes a step of a recursion read its working table first, since that table has no index and
// cannot be hashed. It reports whether the nest has such a table.
func (n *joinNest) startWithWorkingTable() bool {
	at := slices.IndexFunc(n.elements, func(e joinElement) bool { return e.table != nil && e.table.Refill == RefillPerRound })
	for i := range n.elements {
		if at >= 0 && i != at {
			n.elements[i].dependsOn = n.elements[i].dependsOn.Union(n.elements[at].tables)
		}
	}
	return at >= 0
}
