package sql

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/point"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A planCache maps the ASTs of a session's repeated statements to their plans.
type planCache struct {
	entries          map[any]*cachedPlan
	tempTableVersion int               // counts temporary tables created and dropped
	openedTables     []*planner.Source // tables opened for the plan being built
	uncacheableCount int               // calls of markUncacheable
}

// markUncacheable prevents caching of the plan that is being built. Such a plan contains, for example, a variable's
// value or a stored function that may be redefined.
func (c *planCache) markUncacheable() { c.uncacheableCount++ }

func (c *planCache) add(tree any, k *cachedPlan, parameters []values.Value) {
	if len(c.entries) >= cachedPlansMax || c.entries == nil {
		c.entries = map[any]*cachedPlan{}
	}
	for i := range parameters {
		k.parameterKinds = append(k.parameterKinds, parameterKindOf(&parameters[i]))
	}
	if old := c.entries[tree]; old != nil && old.planDependencies == k.planDependencies && old.isPointWrite() && k.isPointWrite() {
		k.variants, old.variants = append([]*cachedPlan{old}, old.variants[:min(len(old.variants), planVariantsMax-1)]...), nil
	}
	c.entries[tree], k.isCached = k, true
}

// planVariantsMax limits cachedPlan.variants. Amounts with different numbers of digits need different plans.
const planVariantsMax = 3

func (k *cachedPlan) isPointWrite() bool { return k.key != nil || k.insertion != nil }

// validVariant returns the plan or one of its variants, or nil if none is valid.
func (k *cachedPlan) validVariant(current planDependencies, parameters []values.Value, now time.Time) *cachedPlan {
	if k.isValid(current, parameters, now) {
		return k
	}
	for _, other := range k.variants {
		if other.isValid(current, parameters, now) {
			return other
		}
	}
	return nil
}

// writtenTable returns the table of a cached INSERT or point write, or nil if its name may mean another table now.
func (c *planCache) writtenTable(tree any, definitionVersion uint64, schema string) *planner.Source {
	k := c.entries[tree]
	if k == nil || !k.isPointWrite() || k.definitionVersion != definitionVersion || k.tempTableVersion != c.tempTableVersion || k.schema != schema {
		return nil
	}
	return k.sources[0]
}

// A cachedPlan is the plan of a SELECT, INSERT, UPDATE or DELETE that runs repeatedly: as a prepared statement, in a
// stored program, or through the parse cache. It is valid while its dependencies are unchanged.
type cachedPlan struct {
	planDependencies
	plan           *planner.Query
	point          *pointPlan          // set in addition to the field `plan` for a point select
	insertion      *dml.Insert         // set instead of `plan` for INSERT
	change         *planner.ModifyPlan // set instead of `plan` for UPDATE and DELETE
	key            *point.Key          // set in addition to the field `change` for a point write
	planner        *planner.Planner
	sources        []*planner.Source
	parameterKinds []parameterKind
	variants       []*cachedPlan // earlier plans of a point write, for other kinds of parameters
	created        time.Time
	isCached       bool // false: the plan serves only one execution
}

// planDependencies is everything that a plan depends on, apart from its parameters.
type planDependencies struct {
	definitionVersion uint64 // of all table definitions
	tempTableVersion  int    // counts the temporary tables that the session has created and dropped
	mode              eval.Mode
	collations        [3]uint16
	schema            string
	accounts          *accounts.Accounts // the grant tables that the plan was authorized against
	definer           frm.Account
	limits            eval.Limits
	zone              *time.Location
	timeNames         string // lc_time_names, which determines the length of day names
	readLocks         readLocks
	keepsBoundTypes   bool // see eval.Expectation
}

func (s *Session) planDependencies() planDependencies {
	return planDependencies{s.server.tables.Version.Load(), s.plans.tempTableVersion, s.evalSession.Mode, [3]uint16{s.evalSession.Charset, s.evalSession.Collation, s.evalSession.ParsedCollation}, s.schema,
		s.server.accounts.Load(), s.calls.definer, s.evalSession.Limits, s.evalSession.Zone, s.evalSession.TimeNames, s.readLocks(), s.evalSession.KeepsBoundTypes}
}

// planTTL is how long a plan stays cached. Tables grow and shrink, so another plan may become better.
const planTTL = time.Second

// A parameterKind is the property of a parameter that a plan depends on.
type parameterKind struct {
	kind                   values.Kind
	integer, binary, ascii bool  // for a string: whether it spells an integer, has no character set, and is ASCII
	utf8mb4                bool  // see Value.IsUTF8MB4
	digits, scale          uint8 // of a decimal; a time has only a scale
}

func parameterKindOf(v *values.Value) parameterKind {
	_, integer := values.ParseCanonicalInteger(v)
	kind := parameterKind{kind: v.Kind, integer: integer, binary: v.IsBinary(), ascii: v.IsASCII(), utf8mb4: v.IsUTF8MB4(), scale: v.Fraction()}
	if v.Kind == values.DecimalKind {
		d := v.Decimal()
		kind.digits, kind.scale = d.IntDigits, d.Scale
	}
	return kind
}

const cachedPlansMax = 256 // per session

// isValid reports whether the plan would be built the same way now.
func (k *cachedPlan) isValid(current planDependencies, parameters []values.Value, now time.Time) bool {
	if k.planDependencies != current || len(k.parameterKinds) != len(parameters) || k.point == nil && !k.isPointWrite() && now.Sub(k.created) > planTTL {
		return false
	}
	for i := range parameters {
		if parameterKindOf(&parameters[i]) != k.parameterKinds[i] {
			return false
		}
	}
	return true
}

// canCachePlan reports whether a statement may use the plan cache. Its AST must be reusable. LOCK TABLES must not be in
// effect, because the session may then see a different state of the tables. Functions and triggers cache only queries.
func (s *Session) canCachePlan(tree any) bool {
	_, query := tree.(*ast.Query)
	return s.stmt.astReusable && s.locks.lockedTables == nil && (query || !s.calls.inSubStatement()) &&
		s.variables.BigSelects && !(s.variables.AutoIsNull && s.generatedInsertID)
}

// lookupPlan returns the valid cached plan of a statement, with its tables locked, or nil. It returns errors only for
// queries.
func (s *Session) lookupPlan(tree any, parameters []values.Value) (*cachedPlan, error) {
	k := s.plans.entries[tree]
	if k == nil || !s.canCachePlan(tree) {
		return nil, nil
	}
	if k = k.validVariant(s.planDependencies(), parameters, s.stmt.startTime); k == nil {
		return nil, nil
	}
	if k.plan == nil { // lockWriteTargets has already locked the statement's only table
		s.stmt.tables.add(k.sources[0], s.calls.subStatementDepth)
		return k, nil
	}
	if err := s.lockPlanTables(k); err != nil || len(k.sources) > 0 && k.planDependencies != s.planDependencies() { // DDL may have run during the wait
		return nil, err
	}
	return k, nil
}

// A planStart records the session's state before a statement is planned.
type planStart struct {
	planDependencies
	cacheable bool
	obstacles [3]int
}

// planObstacles returns the counters of events that make a plan uncacheable if they occur during planning.
func (s *Session) planObstacles() [3]int {
	return [3]int{s.plans.uncacheableCount, s.dmlState.WarningCount, s.evalSession.PlanTimeValues}
}

func (s *Session) startPlan(tree any) planStart {
	s.plans.openedTables = s.plans.openedTables[:0]
	return planStart{s.planDependencies(), s.canCachePlan(tree), s.planObstacles()}
}

// mayCache reports whether the plan that was built since the snapshot `start` may be cached.
func (s *Session) mayCache(start planStart) bool {
	return start.cacheable && start.obstacles == s.planObstacles()
}

// isPlainTable reports whether a table is neither temporary nor a MERGE table. A plan that changes a table is cached
// only if the table is plain.
func (s *Session) isPlainTable(t *planner.Source) bool {
	return !s.isTemporary(t.Schema, t.Name) && !isMergeTable(t.Table)
}

// planSelect returns the cached plan of a query, or builds a new plan.
func (s *Session) planSelect(q *ast.Query, parameters []values.Value) (*planner.Query, *planner.Planner, error) {
	if k, err := s.lookupPlan(q, parameters); err != nil {
		return nil, nil, err
	} else if k != nil {
		return k.plan, k.planner, nil
	}
	start, p := s.startPlan(q), s.newPlanner(parameters)
	plan, err := p.PlanQuery(q)
	s.stmt.usedTable = s.stmt.usedTable || err == nil && len(plan.Selects[0].Tables) > 0
	if err == nil && s.mayCache(start) && plan.Cacheable() {
		k := &cachedPlan{planDependencies: start.planDependencies, created: s.stmt.startTime, plan: plan, planner: p, sources: slices.Clone(s.plans.openedTables)}
		k.point = s.newPointPlan(q, k)
		s.plans.add(q, k, parameters)
	}
	return plan, p, err
}

// planUpdateOrDelete returns the cached plan of an UPDATE or DELETE, or builds a new plan. The statement's tables are
// already locked.
func (s *Session) planUpdateOrDelete(tree ast.Statement, parameters []values.Value, build func(p *planner.Planner) (*planner.ModifyPlan, error)) (*cachedPlan, error) {
	if k, _ := s.lookupPlan(tree, parameters); k != nil {
		return k, nil
	}
	start, p := s.startPlan(tree), s.newPlanner(parameters)
	if err := s.materializeDerived(p, tree, parameters); err != nil {
		p.Close()
		return nil, err
	}
	plan, err := build(p)
	if err != nil {
		p.Close()
		return nil, err
	}
	k := &cachedPlan{planDependencies: start.planDependencies, created: s.stmt.startTime, change: plan, planner: p}
	if tables := s.plans.openedTables; s.mayCache(start) && len(tables) == 1 && plan.Cacheable() && s.isPlainTable(tables[0]) {
		if k.sources = slices.Clone(tables); !s.evalSession.Limits.Unoptimized && s.calls.locals == nil {
			k.key = point.CompileWrite(tree, plan, tables[0], &s.evalSession)
		}
		s.plans.add(tree, k, parameters)
	}
	return k, nil
}

// lockPlanTables locks the tables of a cached plan.
func (s *Session) lockPlanTables(k *cachedPlan) error {
	s.stmt.usedTable = s.stmt.usedTable || len(k.sources) > 0
	for _, source := range k.sources {
		s.stmt.tables.add(source, s.calls.subStatementDepth)
		if s.tempTables[tempKey(source.Schema, source.Name)] == source {
			continue
		}
		mode := mdl.SharedRead
		if k.planner.HasOpenedForUpdate(source) {
			mode = tableOpener{s}.forUpdateMode()
		}
		if err := s.acquireMDL(source.Schema, source.Name, source.Name, mode); err != nil {
			return err
		}
		if err := s.lockMergeChildren(source, mode); err != nil {
			return err
		}
		if err := s.lockDataOf(source); err != nil {
			return err
		}
	}
	return nil
}
