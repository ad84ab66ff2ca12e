package recorder

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// traits are the properties of a statement that decide how it is logged.
type traits uint32

const (
	// These traits are the reasons why a statement is unsafe, in the order of their warnings.
	unsafeLimit traits = 1 << iota
	unsafeSystemTable
	unsafeAutoIncrement
	unsafeSystemVariable
	unsafeSystemFunction
	unsafeAfterTransactional
	unsafeMixedEngines
	unsafeSkipLocked
	unsafeNoWait

	needsRows // MIXED logs rows, although MySQL 5.5 has no warning for it
	usesRand
	usesLastInsertID
	usesThread // CONNECTION_ID() or a temporary table
	usesZone
	usesMicroseconds // of its start time
	definesTemporary
	writes
	usesGroupConcat
	usesDivision
	usesWeek
	usesPassword
	usesSysdate
	usesStopwords // it may create a FULLTEXT index
	unrepeatable  // it reads something that is neither in the log nor in the tables

	unsafe = needsRows - 1
)

var unsafeReasons = [...]errno.Code{errno.BinlogUnsafeLimit, errno.BinlogUnsafeSystemTable, errno.BinlogUnsafeAutoincColumns,
	errno.BinlogUnsafeSystemVariable, errno.BinlogUnsafeSystemFunction, errno.BinlogUnsafeNontransAfterTrans, errno.BinlogUnsafeMixedStatement,
	errno.BinlogUnsafeSkipLocked, errno.BinlogUnsafeNowait}

var functionTraits = func() map[string]traits {
	all := map[string]traits{"rand": usesRand, "connection_id": usesThread, "last_insert_id": usesLastInsertID, "week": usesWeek, "password": usesPassword,
		"extract": usesWeek, "random_bytes": unrepeatable | unsafeSystemFunction, "source_pos_wait": unrepeatable | unsafeSystemFunction, "sysdate": usesSysdate,
		"wait_for_executed_gtid_set": unrepeatable | unsafeSystemFunction}
	for _, name := range strings.Fields(`current_role release_all_locks
		current_user found_rows get_lock is_free_lock is_used_lock load_file master_pos_wait release_lock row_count
		session_user system_user user uuid uuid_short`) {
		all[name] |= unrepeatable
	}
	for _, name := range strings.Fields(`current_role release_all_locks
		current_user found_rows get_lock is_free_lock is_used_lock load_file master_pos_wait rand release_lock
		row_count session_user sleep sysdate system_user user uuid uuid_short version`) {
		all[name] |= unsafeSystemFunction
	}
	for _, name := range strings.Fields(`curdate current_date current_time current_timestamp curtime from_unixtime localtime localtimestamp now
		sysdate unix_timestamp`) {
		all[name] |= usesZone
	}
	for _, name := range strings.Fields(`current_time current_timestamp curtime localtime localtimestamp now sysdate utc_time utc_timestamp`) {
		all[name] |= usesMicroseconds
	}
	return all
}()

// replicatedVariables are the session variables that a statement's event carries.
var replicatedVariables = map[string]traits{
	"auto_increment_increment": 0, "auto_increment_offset": 0, "character_set_client": 0, "character_set_connection": 0,
	"character_set_database": 0, "character_set_server": 0, "collation_connection": 0, "collation_database": 0, "collation_server": 0,
	"foreign_key_checks": 0, "identity": usesLastInsertID, "last_insert_id": usesLastInsertID, "lc_time_names": 0,
	"pseudo_thread_id": usesThread, "sql_auto_is_null": 0, "sql_mode": 0, "time_zone": usesZone, "timestamp": 0, "unique_checks": 0,
}

// changes are the kinds of row changes, each of which fires its own triggers.
type changes uint8

const (
	inserts changes = 1 << iota
	updates
	deletes
)

var triggerEvents = map[string]changes{"INSERT": inserts, "UPDATE": updates, "DELETE": deletes}

// A tableUse is a table that an AST names.
type tableUse struct {
	name       *ast.TableName
	changes    changes  // 0: it is read
	ifColumns  []string // a multi-table UPDATE changes the table if the table has one of these columns
	position   int      // position in the FROM clause of a multi-table UPDATE, starting at 1
	fromSelect bool     // a query supplies its new rows
	upserts    bool     // ON DUPLICATE KEY UPDATE
	inView     bool
	forUpdate  bool // it is read with FOR UPDATE
}

// A routineUse is a call of a stored function or procedure.
type routineUse struct {
	schema, name string
	function     bool
}

// A summary holds the facts about one AST that logging needs. Its names are unresolved.
type summary struct {
	traits    traits
	tables    []tableUse
	routines  []routineUse
	variables []string             // user variables that it reads, in lower case
	names     map[*ast.Column]bool // names that may be a program's variables, mapped to true by markNumbers; nil if not collected
}

func (s *summary) reset() {
	clear(s.tables)
	clear(s.routines)
	clear(s.variables)
	*s = summary{tables: s.tables[:0], routines: s.routines[:0], variables: s.variables[:0]}
}

func (s *summary) addStatements(list []ast.Statement) {
	for _, statement := range list {
		s.addStatement(statement)
	}
}

func (s *summary) addStatement(statement ast.Statement) {
	switch q := statement.(type) {
	case *ast.SelectStatement:
		s.addQuery(q.Query)
	case *ast.Insert:
		s.addInsert(q)
	case *ast.Update:
		s.addUpdate(q)
	case *ast.Delete:
		s.addDelete(q)
	case *ast.LoadData:
		s.traits |= needsRows
		s.tables = append(s.tables, tableUse{name: q.Table, changes: insertChanges(q.Replace, false)})
		s.addLoadSets(q)
	case *ast.CreateTable:
		s.addCreateTable(q)
	case *ast.DropTable:
		s.traits |= definesTemporary | usesThread | writes
	case *ast.Do:
		s.addExprs(q.Exprs...)
	case *ast.SetStatement:
		for i := range q.Items {
			s.addExprs(q.Items[i].Value)
		}
	case *ast.CallProcedure:
		s.routines = append(s.routines, routineUse{q.Schema, q.Name, false})
		s.addExprs(q.Args...)
	default:
		s.addProgramStatement(statement)
	}
}

func (s *summary) addProgramStatement(statement ast.Statement) {
	addBranches := func(branches []ast.Branch) {
		for _, b := range branches {
			s.addExprs(b.When)
			s.addStatements(b.Then)
		}
	}
	switch q := statement.(type) {
	case *ast.Block:
		s.addStatements(q.Declarations)
		s.addStatements(q.Body)
	case *ast.Declare:
		s.addExprs(q.Default)
	case *ast.DeclareCursor:
		s.addQuery(q.Query)
	case *ast.DeclareHandler:
		s.addStatement(q.Body)
	case *ast.If:
		addBranches(q.Branches)
		s.addStatements(q.Else)
	case *ast.CaseStatement:
		s.addExprs(q.Operand)
		addBranches(q.Branches)
		s.addStatements(q.Else)
	case *ast.Loop:
		s.addExprs(q.While, q.Until)
		s.addStatements(q.Body)
	case *ast.Return:
		s.addExprs(q.Value)
	case *ast.GetDiagnostics:
		s.addExprs(q.Condition, &ast.Call{Name: "row_count"}) // a slave may have other diagnostics
	case *ast.Signal:
		for _, e := range q.Items {
			s.addExprs(e)
		}
	}
}

func insertChanges(replace, upsert bool) changes {
	switch {
	case replace:
		return inserts | deletes
	case upsert:
		return inserts | updates
	}
	return inserts
}

func (s *summary) addInsert(q *ast.Insert) {
	upsert := len(q.Update) > 0
	s.tables = append(s.tables, tableUse{name: q.Table, changes: insertChanges(q.Replace, upsert), fromSelect: q.Query != nil, upserts: upsert})
	if q.Delayed || q.Query != nil && (q.Ignore || q.Replace || upsert) && mayReturnSeveralRows(q.Query) {
		s.traits |= needsRows
	}
	for _, row := range q.Rows {
		s.addExprs(row...)
	}
	s.addQuery(q.Query)
	s.addSets(q.Update)
}

func mayReturnSeveralRows(q *ast.Query) bool { return len(q.Selects) > 1 || q.Selects[0].From != nil }

func (s *summary) addCreateTable(q *ast.CreateTable) {
	if s.traits |= writes; q.Temporary {
		s.traits |= definesTemporary | usesThread
	}
	ordered := q.Ignore || q.Replace
	for i := range q.Columns {
		c := &q.Columns[i]
		if ordered = ordered || c.AutoIncrement; c.Type.Name == "timestamp" || c.Type.Name == "datetime" && isCall(c.Default) {
			s.traits |= usesZone
		}
		if c.DefaultExpr != nil && q.Query != nil {
			s.addExprs(c.DefaultExpr)
		}
		if c.DefaultFraction > 0 || c.Type.Name == "timestamp" && c.Type.Length > 0 {
			s.traits |= usesMicroseconds
		}
	}
	if ordered && q.Query != nil && mayReturnSeveralRows(q.Query) {
		s.traits |= needsRows
	}
	if q.Like != nil {
		s.tables = append(s.tables, tableUse{name: q.Like})
	}
	s.addQuery(q.Query)
}

func (s *summary) addUpdate(q *ast.Update) {
	if q.Ignore {
		s.traits |= needsRows
	}
	_, single := q.From.(*ast.TableName)
	for i := 0; i < len(q.Set) && !single; i++ { // of several matching rows, the first one supplies the value
		target := q.Set[i].Column
		if readsColumn(q.Set[i].Value, func(c *ast.Column) bool {
			return c.Table != target.Table || c.Table == "" && !strings.EqualFold(c.Name, target.Name)
		}) {
			s.traits |= needsRows
		}
	}
	s.addFrom(q.From, func(t *ast.TableName) tableUse {
		if single {
			return tableUse{name: t, changes: updates}
		}
		use := tableUse{name: t}
		use.position, _ = countUpTo(q.From, t)
		for _, set := range q.Set {
			if set.Column.Table == "" {
				use.ifColumns = append(use.ifColumns, set.Column.Name)
			} else if isCalled(t, set.Column.Table) {
				use.changes = updates
			}
		}
		return use
	})
	s.addSets(q.Set)
	s.addClauses(q.Where, q.Order, q.Limit)
}

// countUpTo counts the tables of a FROM clause in their written order, up to and including t. Derived tables count too.
func countUpTo(from ast.TableRef, t *ast.TableName) (n int, found bool) {
	join, ok := from.(*ast.Join)
	if !ok {
		return 1, from == ast.TableRef(t)
	}
	first, second := writtenOrder(join)
	if n, found = countUpTo(first, t); found {
		return n, true
	}
	more, found := countUpTo(second, t)
	return n + more, found
}

func writtenOrder(j *ast.Join) (first, second ast.TableRef) {
	if j.Swapped {
		return j.Right, j.Left
	}
	return j.Left, j.Right
}

// isCalled reports whether a statement refers to a table by this name.
func isCalled(t *ast.TableName, name string) bool {
	return strings.EqualFold(t.Alias, name) || t.Alias == "" && strings.EqualFold(t.Name, name)
}

func (s *summary) addDelete(q *ast.Delete) {
	if q.From == nil {
		s.tables = append(s.tables, tableUse{name: q.Tables[0], changes: deletes})
	}
	s.addFrom(q.From, func(t *ast.TableName) tableUse {
		if !q.MultiTable || slices.ContainsFunc(q.Tables, func(target *ast.TableName) bool { return isCalled(t, target.Name) }) {
			return tableUse{name: t, changes: deletes}
		}
		return tableUse{name: t}
	})
	s.addClauses(q.Where, q.Order, q.Limit)
}

func (s *summary) addSets(sets []ast.Set) {
	for i := range sets {
		s.addExprs(sets[i].Value)
	}
}

func readUse(t *ast.TableName) tableUse { return tableUse{name: t, forUpdate: t.ForUpdate} }

// addFrom adds the tables of a FROM clause, in the order in which they are written.
func (s *summary) addFrom(from ast.TableRef, use func(*ast.TableName) tableUse) {
	switch t := from.(type) {
	case *ast.TableName:
		s.tables = append(s.tables, use(t))
	case *ast.DerivedTable:
		s.addQuery(t.Query)
	case *ast.RecursiveTable: // the log does not carry cte_max_recursion_depth
		s.traits |= needsRows
	case *ast.Join:
		first, second := writtenOrder(t)
		s.addFrom(first, use)
		s.addFrom(second, use)
		s.addExprs(t.On)
	}
}

func (s *summary) addQuery(q *ast.Query) { s.addQueryWith(q, readUse) }

// addQueryWith adds a query. The callback `use` decides how the tables of its own FROM clauses are used.
func (s *summary) addQueryWith(q *ast.Query, use func(*ast.TableName) tableUse) {
	if q == nil {
		return
	}
	for _, part := range q.Selects {
		for i := range part.Items {
			s.addExprs(part.Items[i].Expr)
		}
		for _, c := range part.Locking {
			if c.SkipLocked {
				s.traits |= unsafeSkipLocked | unrepeatable
			} else if c.NoWait {
				s.traits |= unsafeNoWait
			}
		}
		if selectsUngroupedColumn(part) {
			s.traits |= needsRows
		}
		s.addFrom(part.From, use)
		s.addClauses(part.Where, part.Group, nil)
		s.addClauses(part.Having, part.Order, part.Limit)
		for _, w := range part.Windows {
			s.addExprs(w)
		}
	}
	s.addClauses(nil, q.Order, q.Limit)
}

// selectsUngroupedColumn reports whether a query with GROUP BY takes a value from an arbitrary row of a group.
func selectsUngroupedColumn(q *ast.Select) bool {
	for i := 0; i < len(q.Items) && len(q.Group) > 0; i++ {
		if _, all := q.Items[i].Expr.(*ast.Star); all || readsColumn(q.Items[i].Expr, func(c *ast.Column) bool {
			return !slices.ContainsFunc(q.Group, func(g ast.OrderItem) bool {
				grouped, ok := g.Expr.(*ast.Column)
				return ok && strings.EqualFold(grouped.Name, c.Name)
			})
		}) {
			return true
		}
	}
	return false
}

// readsColumn reports whether an expression reads a matching column outside its aggregates.
func readsColumn(e ast.Expr, matches func(*ast.Column) bool) (found bool) {
	ast.Walk(e, func(e ast.Expr) bool {
		if c, ok := e.(*ast.Column); ok && matches(c) {
			found = true
		}
		_, aggregate := e.(*ast.Aggregate)
		return !aggregate
	})
	return found
}

func (s *summary) addClauses(condition ast.Expr, order []ast.OrderItem, limit *ast.Limit) {
	s.addExprs(condition)
	for i := range order {
		s.addExprs(order[i].Expr)
	}
	if limit == nil {
		return
	}
	s.traits |= unsafeLimit
	s.markNumbers(limit.Offset, limit.Count)
}

// markNumbers notes the places where the grammar takes a variable or a plain number, but no expression.
func (s *summary) markNumbers(all ...ast.Expr) {
	for _, e := range all {
		if c, ok := e.(*ast.Column); ok && s.names != nil {
			s.names[c] = true
		}
	}
}

func (s *summary) addExprs(all ...ast.Expr) {
	for _, e := range all {
		switch e.(type) {
		case nil, *ast.Literal, *ast.Parameter:
		default:
			ast.Walk(e, s.addNode)
		}
	}
}

func (s *summary) addNode(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Column:
		if s.names != nil && e.Table == "" {
			takesNumber := s.names[e] // a window call has marked it
			s.names[e] = takesNumber
		}
	case *ast.UserVariable:
		s.variables = append(s.variables, strings.ToLower(e.Name))
	case *ast.Assign, *ast.Match: // depends on the row order, or on the server's full-text settings
		s.traits |= needsRows
	case *ast.SystemVariable:
		more, replicated := replicatedVariables[strings.ToLower(e.Name)]
		if s.traits |= more; !replicated || e.Scope == ast.ScopeGlobal {
			s.traits |= unsafeSystemVariable | unrepeatable
		}
	case *ast.Call:
		s.addCall(e)
	case *ast.WindowCall: // depends on the order of peers
		s.traits |= needsRows | usesDivision
		if e.Name == "ntile" {
			s.markNumbers(e.Args...)
		} else if (e.Name == "lead" || e.Name == "lag") && len(e.Args) > 1 {
			s.markNumbers(e.Args[1])
		}
	case *ast.Aggregate:
		if e.Name == "group_concat" { // depends on the row order and on group_concat_max_len
			s.traits |= needsRows | usesGroupConcat
		}
		if strings.HasPrefix(e.Name, "json_") { // depends on the row order
			s.traits |= needsRows
		}
		s.traits |= usesDivision // AVG and similar aggregates
		s.addClauses(nil, e.Order, nil)
	case *ast.Binary:
		if e.Op == ast.OpDivide {
			s.traits |= usesDivision
		}
	case *ast.Cast:
		if e.Type.Length > 0 && (e.Type.Name == "time" || e.Type.Name == "datetime") { // a TIME(n) is converted with today's date
			s.traits |= usesZone
		}
	case *ast.Subquery:
		s.addQuery(e.Query)
	case *ast.Exists:
		s.addQuery(e.Query)
	case *ast.Quantified:
		s.addQuery(e.Query)
	case *ast.In:
		s.addQuery(e.Query)
	}
	return true
}

func (s *summary) addCall(c *ast.Call) {
	if c.Schema != "" || !expressions.IsBuiltin(c.Name) {
		s.routines = append(s.routines, routineUse{c.Schema, c.Name, true})
	}
	if c.Schema != "" {
		return
	}
	more := functionTraits[c.Name]
	if c.Name == "encrypt" && len(c.Args) == 1 { // it uses a random salt
		more |= unrepeatable | needsRows
	}
	if len(c.Args) > 0 {
		more &^= usesRand | usesLastInsertID
	} else {
		more &^= usesMicroseconds
	}
	s.traits |= more
}

func isCall(e ast.Expr) bool {
	_, ok := e.(*ast.Call)
	return ok
}

// addLoadSets adds the SET clause of LOAD DATA, but omits the user variables that each line of the file assigns. Their
// earlier values do not matter, and a MySQL 8.0 slave would read the fields in the character set of such a value.
func (s *summary) addLoadSets(q *ast.LoadData) {
	s.addSets(q.Set)
	for _, field := range q.Fields {
		if v, ok := field.(*ast.UserVariable); ok {
			s.variables = slices.DeleteFunc(s.variables, func(name string) bool { return name == strings.ToLower(v.Name) })
		}
	}
}
