package recorder

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A TableKind says how a table takes part in replication.
type TableKind uint8

const (
	Permanent TableKind = iota
	Temporary
	Local    // a log table or the keyspace; each server has its own
	Metadata // information_schema
)

// A Catalog resolves the names in a statement.
type Catalog interface {
	// Table locks and returns a table or view, or nil if it is missing or damaged. Mode 0 takes no lock. A table name in a
	// view's query never refers to a temporary table.
	Table(schema, name string, mode mdl.Mode, inView bool) (*planner.Source, TableKind, error)
	// Triggers calls the callback with the event and the body of every trigger of a table.
	Triggers(source *planner.Source, each func(event string, body ast.Statement)) error
	// Routine returns the body of a stored function or procedure, or nil. If `lock` is set, the routine cannot change
	// until the transaction ends.
	Routine(schema, name string, function, lock bool) (ast.Statement, error)
}

// An access is a kind of table and what a statement does with it.
type access uint8

const (
	readsTransactional access = 1 << iota
	readsNonTransactional
	readsTemporaryTransactional
	readsTemporaryNonTransactional
	writesTransactional
	writesNonTransactional
	writesTemporaryTransactional
	writesTemporaryNonTransactional
)

// A table describes a table that a statement can reach.
type table struct {
	source  *planner.Source
	kind    TableKind
	changes changes
}

// A footprint is everything that a statement can read and change, including through views, triggers and routines.
type footprint struct {
	traits        traits
	access        access
	tables        []table // without views
	variables     []string
	updatedTables uint64 // of a multi-table UPDATE, by position

	catalog   Catalog
	summaries *summaries
	lock      bool
	pending   []pendingSummary
	visited   map[visit]bool
}

// A pendingSummary is an AST whose names are still to be resolved.
type pendingSummary struct {
	*summary
	schema    string
	inProgram bool
}

// A visit identifies something already visited: a program's body, or a view's query together with the changes made
// through the view.
type visit struct {
	tree    any
	changes changes
}

// summaries caches the summaries of ASTs that are reused.
type summaries map[ast.Statement]*summary

const summariesMax = 256 // per session

func (all *summaries) of(tree ast.Statement, withNames bool) *summary {
	if s := (*all)[tree]; s != nil && (s.names != nil || !withNames) {
		return s
	}
	if *all == nil || len(*all) >= summariesMax {
		*all = summaries{}
	}
	s := &summary{}
	if withNames {
		s.names = map[*ast.Column]bool{}
	}
	s.addStatement(tree)
	(*all)[tree] = s
	return s
}

func (f *footprint) reset() {
	clear(f.tables)
	clear(f.variables)
	clear(f.pending[:cap(f.pending)])
	*f = footprint{catalog: f.catalog, summaries: f.summaries, tables: f.tables[:0], variables: f.variables[:0], pending: f.pending[:0]}
}

// build resolves a summary and everything that it refers to. If `lock` is set, it takes their metadata locks.
func (f *footprint) build(root *summary, schema string, lock bool) error {
	f.reset()
	f.lock, f.pending = lock, append(f.pending, pendingSummary{root, schema, false})
	for i := 0; i < len(f.pending); i++ {
		if err := f.resolve(f.pending[i]); err != nil {
			return err
		}
	}
	return nil
}

func (f *footprint) firstVisit(tree any, c changes) bool {
	if f.visited[visit{tree, c}] {
		return false
	}
	if f.visited == nil {
		f.visited = map[visit]bool{}
	}
	f.visited[visit{tree, c}] = true
	return true
}

func (f *footprint) addProgram(body ast.Statement, schema string) {
	if body != nil && f.firstVisit(body, 0) {
		f.traits |= usesZone // the program's variables may be TIMESTAMPs
		f.pending = append(f.pending, pendingSummary{f.summaries.of(body, false), schema, true})
	}
}

func (f *footprint) resolve(s pendingSummary) error {
	f.traits |= s.traits
	f.variables = append(f.variables, s.variables...)
	for i := range s.tables {
		if err := f.resolveTable(s.tables[i], &s); err != nil {
			return err
		}
	}
	for _, r := range s.routines {
		schema := cmp.Or(r.schema, s.schema)
		body, err := f.catalog.Routine(schema, r.name, r.function, f.lock)
		if err != nil {
			return err
		}
		f.addProgram(body, schema)
	}
	return nil
}

func (f *footprint) open(use *tableUse, schema string) (*planner.Source, TableKind, error) {
	var mode mdl.Mode
	switch {
	case !f.lock:
	case use.changes == inserts:
		mode = mdl.SharedInsert
	case use.changes != 0:
		mode = mdl.SharedWrite
	case use.forUpdate:
		mode = mdl.SharedForUpdate
	default:
		mode = mdl.SharedRead
	}
	return f.catalog.Table(cmp.Or(use.name.Schema, schema), use.name.Name, mode, use.inView)
}

func (f *footprint) resolveTable(use tableUse, in *pendingSummary) error {
	source, kind, err := f.open(&use, in.schema)
	if source != nil && source.View == nil && use.changes == 0 && slices.ContainsFunc(use.ifColumns, func(c string) bool { return source.Table.Column(c) >= 0 }) {
		use.changes = updates
		source, kind, err = f.open(&use, in.schema)
	}
	if use.changes != 0 {
		f.traits |= writes
	}
	if use.position > 0 && !in.inProgram && (use.changes != 0 || source != nil && source.View != nil && use.ifColumns != nil) {
		f.updatedTables |= 1 << (use.position - 1)
	}
	f.traits |= [...]traits{Temporary: usesThread, Local: unsafeSystemTable | unrepeatable, Metadata: needsRows | unrepeatable}[kind]
	switch {
	case source == nil:
		return err
	case source.View != nil:
		f.addView(source.View, use, in.inProgram)
		return nil
	}
	f.addTable(source, kind, &use, in.inProgram)
	if use.changes != 0 && kind == Permanent {
		return f.catalog.Triggers(source, func(event string, body ast.Statement) {
			if triggerEvents[event]&use.changes != 0 {
				f.addProgram(body, source.Schema)
			}
		})
	}
	return nil
}

// addView adds the tables in a view's FROM clause, with the same use as the view.
func (f *footprint) addView(v *planner.View, use tableUse, inProgram bool) {
	if use.ifColumns != nil && v.Definition.Updatable {
		use.changes = updates
	}
	if !f.firstVisit(v.Query, use.changes) {
		return
	}
	s := &summary{}
	s.addQueryWith(v.Query, func(t *ast.TableName) tableUse {
		return tableUse{name: t, changes: use.changes, fromSelect: use.fromSelect, upserts: use.upserts, forUpdate: use.forUpdate}
	})
	for i := range s.tables {
		s.tables[i].inView = true
	}
	f.pending = append(f.pending, pendingSummary{s, v.Schema, inProgram})
}

func (f *footprint) addTable(source *planner.Source, kind TableKind, use *tableUse, inProgram bool) {
	t := source.Table
	a := readsTransactional
	if !t.Transactional() {
		a <<= 1
	}
	if kind == Temporary {
		a <<= 2
	}
	if use.changes != 0 {
		a <<= 4
	}
	f.access |= a
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Type.IsTimestamp() || c.DefaultsToNow() || c.UpdatesToNow() {
			f.traits |= usesZone
		}
		if c.Type.IsFractional() {
			f.traits |= usesMicroseconds | usesZone // a TIME is converted with today's date
		}
		if c.Check == disk.CheckAutoIncrement && use.changes != 0 && inProgram { // only the first generated value is logged
			f.traits |= unsafeAutoIncrement
		}
		if c.Check == disk.CheckAutoIncrement && use.fromSelect {
			f.traits |= needsRows
		}
	}
	if use.changes != 0 && t.HasExpressions() {
		f.traits |= traitsOfExpressions(source)
	}
	if use.upserts && countUniqueKeys(t) > 1 { // different servers may find different conflicts first
		f.traits |= needsRows
	}
	if i := slices.IndexFunc(f.tables, func(known table) bool { return known.source == source }); i >= 0 {
		f.tables[i].changes |= use.changes
	} else {
		f.tables = append(f.tables, table{source, kind, use.changes})
	}
}

// traitsOfExpressions returns the traits that a table's definition adds to the statements that change it.
func traitsOfExpressions(source *planner.Source) traits {
	found := usesZone | usesMicroseconds
	for i := range source.Table.Columns {
		if c := &source.Table.Columns[i]; c.Generation == disk.GeneratedDefault && !source.Expressions.IsRepeatable(c.Expression) {
			found |= unsafeSystemFunction | unrepeatable | usesRand | usesThread
		}
	}
	return found
}

func countUniqueKeys(t *disk.Table) (n int) {
	for i := range t.Indexes {
		if t.Indexes[i].Unique {
			n++
		}
	}
	return n
}

// A transactionState holds the facts that decide whether a statement may mix engines.
type transactionState struct {
	direct      bool // binlog_direct_non_transactional_updates
	hasEvents   bool // the transaction cache is not empty
	weakerLevel bool // below REPEATABLE READ
}

// mixesEngines reports whether a statement of a multi-statement transaction has no correct position in the log. That
// happens when its non-transactional changes take effect now, and its other changes only at the commit.
func (a access) mixesEngines(t transactionState) bool {
	both := func(x, y access) bool { return a&x != 0 && a&y != 0 }
	const (
		nonTransactional          = readsNonTransactional | writesNonTransactional
		temporaryNonTransactional = readsTemporaryNonTransactional | writesTemporaryNonTransactional
		writesEitherTransactional = writesTransactional | writesTemporaryTransactional
		readsEitherTransactional  = readsTransactional | readsTemporaryTransactional
	)
	switch {
	case both(writesEitherTransactional, nonTransactional),
		t.direct && both(writesEitherTransactional, temporaryNonTransactional),
		t.weakerLevel && both(writesNonTransactional, readsTransactional):
		return true
	case !t.hasEvents:
		return false
	case both(writesNonTransactional, readsEitherTransactional):
		return true
	case t.direct:
		return both(writesTemporaryNonTransactional, readsEitherTransactional)
	}
	return both(writesTemporaryNonTransactional, readsNonTransactional) || both(writesNonTransactional, temporaryNonTransactional)
}
