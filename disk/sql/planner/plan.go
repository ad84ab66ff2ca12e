package planner

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/planner/statistics"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/window"
	"github.com/pandabeardb/panda/internal/syncmap"
)

// A Source is a table or a view, as returned by a Catalog.
type Source struct {
	Schema, Name string // spelled as in the catalog
	Table        *disk.Table
	Rows         disk.OpenTable
	View         *View                       // nil for a table; a view has no Rows
	Members      []string                    // of a MERGE table: the qualified names of its underlying tables
	NamesResults bool                        // result columns are spelled as in Table, not as in the query
	Coercibility map[int]values.Coercibility // of the columns that MySQL computes in a view of its dictionary
	Statistics   statistics.Table
	DisabledKeys []string       // the names of the indexes that cannot be scanned; see disk.KeyDisabler
	Partitioner  Partitioner    // nil unless scans can skip partitions
	Triggers     atomic.Value   // cache owned by the code that fires triggers
	Expressions  computed.Trees // of the definition
	wordIndexes  syncmap.Map    // see scope.WordIndex, by the number of the FULLTEXT index

	// PartitionColumns are the columns that decide the partition or subpartition of a row.
	PartitionColumns []int
	// HashesUnlikeMySQL says whether the partitions, and the subpartitions, may have other rows in MySQL 8.4.
	HashesUnlikeMySQL [2]bool
}

// SharesRows reports whether two tables are the same, or overlap because one is a MERGE table. Either may be nil.
func (s *Source) SharesRows(other *Source) bool {
	return s == other || s != nil && other != nil && (s.includesRowsOf(other) || other.includesRowsOf(s))
}

func (s *Source) includesRowsOf(other *Source) bool {
	return slices.ContainsFunc(s.Members, func(name string) bool {
		return name == other.Schema+"."+other.Name || slices.Contains(other.Members, name)
	})
}

// IsDisabled reports whether an index is among DisabledKeys. s may be nil.
func (s *Source) IsDisabled(x *disk.Index) bool {
	return s != nil && slices.Contains(s.DisabledKeys, x.Name)
}

// A View is a named query.
type View struct {
	Query   *ast.Query
	Columns []string
	Schema  string // default database for the names in the view's query
	Check   string // WITH CHECK OPTION: CASCADED, LOCAL

	Definition *frm.View
}

// A Catalog finds tables and views. An empty schema name means the current database.
type Catalog interface {
	// OpenTable finds a table or view that a statement refers to by the given alias. The alias is empty if the reference
	// is inside a view.
	OpenTable(schema, name, alias string) (*Source, error)
}

// A LockingCatalog is a Catalog that locks the tables of FOR UPDATE as tables that will be changed.
type LockingCatalog interface {
	// OpenForUpdate is like Catalog.OpenTable.
	OpenForUpdate(schema, name, alias string) (*Source, error)
}

// A Query is the plan of a query expression.
type Query struct {
	Columns  []Column
	Selects  []*Select
	All      []bool // ALL before Selects[i]
	Operator ast.SetOperator
	Standard bool // see ast.Query.Standard
	// Recursion or JSON, if set, computes the rows of a derived table in place of Selects.
	Recursion *Recursion
	JSON      *functions.JSONTable
	// Dependents are the derived tables defined in this query that read an enclosing one. Each run fills them again.
	Dependents []*Table
	// Union defines the temporary table for the rows of a UNION. Order reads its rows at index Number of
	// eval.Context.Rows.
	Union  *disk.Table
	Number int
	Order  []SortKey
	Limit  *Limit
	// OuterTables are the tables of enclosing queries that the query reads.
	OuterTables        TableSet
	SubqueryIndex      int    // index in eval.Context.SubqueryRows
	IsSubquery         bool   // part of an expression
	Volatile           bool   // must be executed on every evaluation, unless RunsOnce
	WrapsCall          bool   // (SELECT f()) in a select list or an assignment, which is executed as often as f() would be
	readsVolatileItem  bool   // the query reads a volatile item of an outer query
	HasOuterAggregates bool   // contains aggregates of enclosing queries
	hasSoleOperand     bool   // (query) ORDER BY …: Union holds the rows of one query, whose columns keep their types
	onlyForKeys        bool   // see subqueryKeys
	Probe              *Probe // for the subquery of an IN predicate; may be nil
}

// A Column is a column of a query's result.
type Column struct {
	Name   string
	Type   *values.Type
	Table  *Table // for a plain column reference; nil if computed
	Column int

	widened bool // see widenQuotients
}

// A Select is one SELECT, or the search of an UPDATE or DELETE: its resolved clauses, and the operators that execute
// them.
type Select struct {
	Number   int // position among the statement's SELECTs, from 1
	Root     Operator
	Compiled any // the executor's reusable form of Root

	Tables        []*Table
	Conditions    []eval.Expression // conditions that read no table
	Items         []Item
	Carried       []*Table // their rows follow the items in each result row; see Query.CarryRowsFor
	Distinct      bool
	Order         []SortKey
	Limit         *Limit
	CalcFoundRows bool           // SQL_CALC_FOUND_ROWS
	ExistsOnly    bool           // under EXISTS: the select list is not evaluated
	Windows       []*window.Pass // computed after HAVING; nil without window functions
	Grouping
	Evaluation
	choices

	nest             *joinNest
	straight         bool            // STRAIGHT_JOIN
	nested           bool            // a subquery or a derived table
	fixedGroupKeys   bool            // the GROUP BY keys are the same in all rows
	modifies         bool            // the search of an UPDATE or DELETE
	joinSyntax       bool            // a DELETE in the multi-table form, even if it has one table
	keepsOuterOrder  bool            // the join must not reorder the rows of its first table
	rowGoal          float64         // rows that the consumer needs without a LIMIT; 0: all
	namedTables      []*Table        // the tables of FROM, with merged views in place of their base tables
	coalescedColumns []visibleColumn // the visible columns if USING or NATURAL merges columns
}

// Grouping holds the GROUP BY, the aggregates and the HAVING of a SELECT.
type Grouping struct {
	Grouped              bool
	Group                []SortKey
	Rollup               bool
	GroupsInArrivalOrder bool // groups are returned in the order of their first rows, because they are sorted later or not at all
	Aggregates           []Aggregate
	Having               []eval.Expression
	HavingItems          []HavingItem // items that HAVING refers to
	// RollupSlots are the elements of eval.Context.Aggregates that receive each key of a group, and then the number of keys
	// that the group does not summarize. It is nil unless the keys are substituted; see rollup.go.
	RollupSlots []int
}

// Evaluation says when the select list is evaluated and how its values are stored, where results depend on that.
type Evaluation struct {
	ItemsFirst    bool           // the select list is volatile: all of it is evaluated before HAVING, and only once
	surplus       bool           // see Query.ComputesSurplus
	Reassigns     []int          // items that assign a variable, and are computed before the row is sent
	LateCalls     []int          // items that are evaluated only for the rows of the result; see routinecalls.go
	DefersCalls   bool           // the consumer evaluates LateCalls
	EarlyItems    []EarlyItem    // items of a group that are evaluated when a row arrives
	EarlyPerRow   bool           // EarlyItems are evaluated for every row, not only for a group's first
	Usage         eval.PlanUsage // what one run adds to SHOW STATUS
	UsesTempTable bool           // MySQL 5.5 would pass the rows through a temporary table, which has its own column types
	TempColumns   []*disk.Column // temporary table columns of the items that may be truncated there; nil if there are none
}

// choices holds the optimizer's decisions, from which the operators are built.
type choices struct {
	join              *joinPlan // nil without tables
	extremes          []extreme // if set, these paths replace the join for MIN and MAX
	StreamsGroups     bool      // rows arrive in group order, so a group is complete when the next begins
	OrderedByIndex    bool      // rows already arrive in ORDER BY order
	SortsDrivingTable bool      // the driving table is sorted by ORDER BY before the join
	OptimizedAway     bool      // the result comes from row counts, or from the first or last entries of indexes
	ImpossibleWhere   bool      // the conditions reject every possible row, so none is read
	finalized         bool      // ImpossibleWhere has been computed
	hasWhere          bool      // the statement has a WHERE clause
	knownEmpty        bool      // see Query.ForMetadata
}

// An EarlyItem is evaluated when a row arrives. Key is its index among the GROUP BY keys, or -1.
type EarlyItem struct{ Item, Key int }

// An Aggregate is an aggregate function of a SELECT. Number is the index of its result in eval.Context.Aggregates.
type Aggregate struct {
	Number int
	expressions.Aggregate
	args []eval.Expression
}

// A HavingItem is a select item whose value is stored in eval.Context.Aggregates while HAVING is evaluated.
type HavingItem struct{ Item, Number int }

// An Item is an entry of the select list.
type Item struct {
	Expr eval.Expression
	Name string
}

// A SortKey is a key of ORDER BY or GROUP BY.
type SortKey struct {
	Item       int // index in the select list, or -1 if only Expr applies
	Expr       eval.Expression
	Descending bool
}

// A Limit's expressions are constants or parameters; Offset may be nil.
type Limit struct{ Offset, Count eval.Expression }

// A Table is one reference to a table in a query.
type Table struct {
	Number          int // index in eval.Context.Rows
	Alias           string
	HasAlias        bool // the statement gives it an alias
	Source          *Source
	Table           *disk.Table
	Derived         *Query         // the query of a derived table
	Materialized    disk.OpenTable // the rows of Derived, if it has been executed
	Refill          Refill
	SharesRowsOf    *Table // an earlier reference to the same common table expression, or nil
	Used            []bool // columns that are read
	Access          AccessPath
	Lock            disk.LockMode
	Wait            disk.WaitPolicy
	MaybeNull       bool              // its row may be NULL-complemented
	OuterJoined     bool              // written on the inner side of an outer join, even if that join was simplified
	deferred        *deferral         // set until completeDerived has run
	enforced        []eval.Expression // conditions on a derived table that its query applies, too
	hints           []ast.IndexHint
	planner         *Planner
	sampled         *statistics.Sample
	rowEstimate     float64           // cached by estimatedRows
	partitions      []int             // partitions left after pruning by known values; nil: all
	NamedParts      []int             // of a PARTITION clause; nil: all
	scansRows       bool              // a full scan reads the rows even if an index covers them
	notConst        bool              // it has an exact row count but is not read as a const table
	mergedView      *mergedView       // set for a view whose tables are read in its place
	mergedColumns   []eval.Expression // not nil for a derived table whose tables are read in its place
	widenedColumns  []widenedColumn
	nullableColumns map[int]eval.Expression // see asNullable
	view            *viewReference          // the view through which the statement names the table, or nil
	inMergedView    bool                    // a base table of a merged view
	checker         PrivilegeChecker        // nil allows everything
	tablePrivileges Privilege               // privileges that apply to all its columns
}

// TableByNumber returns another table of the same statement.
func (t *Table) TableByNumber(number int) *Table { return t.planner.byNumber[number] }

// Matches reports whether the current row of the only table satisfies the conditions.
func (s *Select) Matches(ctx *eval.Context) bool {
	return !s.nest.anyCondition(func(c eval.Expression) bool {
		v := c.Eval(ctx)
		return !eval.IsTrue(&v)
	})
}

// OutputExpressions returns the expressions that a SELECT evaluates above its joined rows.
func (s *Select) OutputExpressions() []eval.Expression {
	all := slices.Clone(s.Having)
	for i := range s.Items {
		all = append(all, s.Items[i].Expr)
	}
	for _, k := range slices.Concat(s.Group, s.Order) {
		all = append(all, k.Expr)
	}
	for _, a := range s.Aggregates {
		all = append(all, a.args...)
	}
	return all
}
