package planner

import "github.com/pandabeardb/panda/disk/sql/eval"

// An Operator is a node of a plan. The operators from Scan to TableCount produce joined rows, which they make current
// in eval.Context.Rows. Group produces groups in the same place. The others produce rows of values.
type Operator interface {
	// Inputs returns the operators below it.
	Inputs() []Operator
	// EstimatedRows returns the rows expected from one run.
	EstimatedRows() float64
}

// estimate is embedded in every operator.
type estimate struct{ rows float64 }

func (e estimate) EstimatedRows() float64 { return e.rows }

// unary is embedded in the operators with one input.
type unary struct {
	estimate
	Input Operator
}

func (u *unary) Inputs() []Operator { return []Operator{u.Input} }

func over(input Operator, rows float64) unary { return unary{estimate{rows}, input} }

// SingleRow produces the one row of a SELECT without tables.
type SingleRow struct{ estimate }

func (*SingleRow) Inputs() []Operator { return nil }

// A Scan reads a table through an access path and returns the rows that satisfy Filter. A derived table is
// materialized first.
type Scan struct {
	estimate
	Table      *Table
	Access     AccessPath
	Pruning    *Pruning // nil: all partitions are read
	Filter     []eval.Expression
	Const      bool // it finds at most one row, before any other table is read
	Sole       bool // its rows are not joined, so an UPDATE may use semi-consistent reads
	StopsEarly bool // a LIMIT may end it
	// KeepsLock keeps the row of a const table locked even if Filter rejects it, as MySQL does at every isolation level.
	// An application may act on the empty result of `WHERE id = 1 AND paid FOR UPDATE`.
	KeepsLock bool
	// ConstParts is not 0 if KeepsLock also applies to a run whose only range is one value of this many key parts, as in
	// `id BETWEEN 1 AND 1`.
	ConstParts uint8
	// Extreme is the argument of a MIN or MAX. The scan is ordered by this column, and ends after the first row in
	// which the column is not NULL.
	Extreme *eval.Column
	Loose   *LooseScan
	// Kept lists the const tables, if this scan reads the last of them. In an aggregate query without GROUP BY, their
	// columns keep their values even if the rest of the join finds no row.
	Kept []*Table
}

func (*Scan) Inputs() []Operator { return nil }

// A LooseScan makes a Scan skip through its index. From each group of entries it returns only the first row that
// satisfies the filter, the last such row, or both.
type LooseScan struct {
	Parts       int // the leading key parts that form a group
	First, Last bool
	Argument    *eval.Column // the argument of MIN and MAX; rows in which it is NULL are skipped. nil: any row will do
}

// A Filter returns the rows that satisfy Conditions. If Before is set, the conditions do not depend on the input, and
// the input runs only if they hold.
type Filter struct {
	unary
	Conditions []eval.Expression
	Before     bool
	Top        bool // it guards a whole SELECT
}

// A NestedLoop runs Inner for each row of Outer. It keeps the order of Outer.
type NestedLoop struct {
	estimate
	Outer, Inner Operator
	// NullTables, if set, makes the join a left outer join. These tables are NULL-complemented if Inner has no row.
	NullTables []*Table
}

func (j *NestedLoop) Inputs() []Operator { return []Operator{j.Outer, j.Inner} }

// A BlockJoin is a block nested-loop join. It buffers rows of Outer and runs Inner once for each full buffer.
type BlockJoin struct {
	estimate
	Outer       Operator
	OuterTables []*Table
	Inner       *Scan
	Conditions  []eval.Expression
}

func (j *BlockJoin) Inputs() []Operator { return []Operator{j.Outer, j.Inner} }

// A HashLookup is the inner side of a hash join. It stores the rows of Build in a hash table once, and each run
// returns those that match the current outer rows.
type HashLookup struct {
	estimate
	Build      *Scan
	Keys       []HashKey
	Conditions []eval.Expression // they include the equalities of Keys
	// Patience is the number of rows that are read by rerunning Build before the hash table is built. This avoids
	// building the table for a subquery that runs only once.
	Patience float64
}

func (h *HashLookup) Inputs() []Operator { return []Operator{h.Build} }

// A HashKey is an equality between a value from the build side and a value from the outer rows.
type HashKey struct {
	Build, Probe eval.Expression
	Hasher       eval.Hasher
	NullSafe     bool // NULL equals NULL, as with <=>
}

// SortRows sorts joined rows before the select list is evaluated, and before further tables are joined.
type SortRows struct {
	unary
	Tables []*Table
	Keys   []SortKey
	Top    bool // only the rows that LIMIT needs are kept
}

// An Append returns the rows of several scans in turn.
type Append struct {
	estimate
	Scans []*Scan
}

func (a *Append) Inputs() (inputs []Operator) {
	for _, s := range a.Scans {
		inputs = append(inputs, s)
	}
	return inputs
}

// TableCount is the input of a Group whose aggregates are all COUNT(*). It takes the engines' row counts.
type TableCount struct {
	estimate
	Tables []*Table
}

func (*TableCount) Inputs() []Operator { return nil }

// A Group computes the aggregates of a SELECT, by hashing or, if Streaming, from rows that arrive in group order.
type Group struct {
	unary
	Streaming bool
}

// A Window evaluates HAVING, and computes the window functions over the remaining rows or groups.
type Window struct{ unary }

// A Project evaluates HAVING, unless a Window has done so, and the select list.
type Project struct{ unary }

// A Distinct removes duplicate rows.
type Distinct struct{ unary }

// A Sort orders result rows. Under a LimitRows it keeps only the top rows.
type Sort struct {
	unary
	Keys []SortKey
}

// LimitRows applies LIMIT and OFFSET.
type LimitRows struct {
	unary
	Limit *Limit
}

// WalkOperators calls visit for an operator and all below it, inputs first.
func WalkOperators(op Operator, visit func(Operator)) {
	for _, input := range op.Inputs() {
		WalkOperators(input, visit)
	}
	visit(op)
}

// ConditionsOf returns the conditions that an operator evaluates.
func ConditionsOf(op Operator) []eval.Expression {
	switch op := op.(type) {
	case *Scan:
		return op.Filter
	case *Filter:
		return op.Conditions
	case *BlockJoin:
		return op.Conditions
	case *HashLookup:
		return op.Conditions
	}
	return nil
}
