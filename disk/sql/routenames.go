package sql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
)

// statementNames holds the facts from a statement's AST that determine its shard.
type statementNames struct {
	databases  []string   // of its tables, routines and so on; "" is the current one
	conditions []ast.Expr // the values that it compares with the database column of a catalog table
	needsHome  bool       // it changes state shared by all shards, or concerns the slave threads
	writes     bool       // it may change or lock rows
	affinity   affinity   // used only if it names no database
	hints      []ast.Expr // like the conditions field, but for a catalog table that any shard can serve
}

// An affinity says whether a statement must run in the shard of the current database.
type affinity uint8

const (
	anyShard affinity = iota
	prefersDefault
	needsDefault
)

const namesCacheMax = 256 // statements per session

// namesOf returns the names in a statement.
func (r *Route) namesOf(statement ast.Statement) *statementNames {
	if names := r.names[statement]; names != nil {
		return names
	}
	c := &nameCollector{current: r.session.schema}
	c.visit(statement)
	c.dependsOnCurrent = c.dependsOnCurrent && len(c.conditions) > 0
	c.finish(statement)
	if _, reads := statement.(*ast.SelectStatement); (r.session.stmt.astReusable || r.inProgram()) && (reads || c.writes) && !c.dependsOnCurrent {
		if r.names == nil || len(r.names) >= namesCacheMax {
			r.names = map[ast.Statement]*statementNames{}
		}
		r.names[statement] = &c.statementNames
	}
	return &c.statementNames
}

// A nameCollector collects the names of a statement with ast.Inspect.
type nameCollector struct {
	statementNames
	current       string // the session's database
	qualifiedOnly int    // if above 0, unqualified tables do not belong to the current database
	programDepth  int    // if above 0, the walk is inside a stored program
	tables        int
	readsCatalog  bool
	usesPrograms  bool // it names mysql.proc or mysql.event
	// dependsOnCurrent means that the result might differ in another database.
	dependsOnCurrent bool
}

func (c *nameCollector) visit(root any) { ast.Inspect(root, c.node) }

func (c *nameCollector) visitQualified(node any) {
	c.qualifiedOnly++
	c.visit(node)
	c.qualifiedOnly--
}

// visitBody walks a stored program, whose unqualified names belong to its own database.
func (c *nameCollector) visitBody(body ast.Statement) {
	c.programDepth++
	c.visitQualified(body)
	c.programDepth--
}

func (c *nameCollector) add(database string) {
	if (database != "" || c.qualifiedOnly == 0) && !slices.Contains(c.databases, database) {
		c.databases = append(c.databases, database)
	}
}

// node records the names in one node, and reports whether its children remain to be visited.
func (c *nameCollector) node(node any) bool {
	switch n := node.(type) {
	case *ast.Literal, *ast.Column, *ast.Parameter:
		return false
	case *ast.TableName:
		c.table(n)
		return false
	case *ast.ForeignKey:
		c.visitQualified(n.Table)
		return false
	case *ast.CreateTable:
		if n.Like != nil { // the source table may be in any shard
			c.table(n.Table)
			return false
		}
	case *ast.Call:
		c.call(n)
	case *ast.Binary:
		if n.Op == ast.OpEqual || n.Op == ast.OpNullSafeEqual {
			c.comparison(n.X, n.Y)
			c.comparison(n.Y, n.X)
		}
	case *ast.Like:
		if !n.Not && c.comparesDatabase(n.X, n.Pattern) {
			c.conditions = append(c.conditions, n)
		}
	case *ast.In:
		for i := 0; i < len(n.List) && !n.Not; i++ {
			c.comparison(n.X, n.List[i])
		}
	case *ast.Select:
		c.writes = c.writes || n.ForUpdate || n.ShareMode
	case *ast.Delete:
		c.writes = true
		if n.From != nil && n.MultiTable { // its targets may be aliases
			c.visit([]any{n.From, n.Where})
			return false
		}
	case *ast.Insert, *ast.Update, *ast.LoadData:
		c.writes = true
	default:
		return c.definition(node)
	}
	return true
}

// definition is like the method `node`, for statements that name a database but no table.
func (c *nameCollector) definition(node any) bool {
	switch n := node.(type) {
	case *ast.CallProcedure:
		c.writes = true
		c.add(n.Schema)
	case *ast.Use:
		c.add(n.Schema)
	case *ast.CreateSchema:
		c.add(n.Name)
	case *ast.AlterSchema:
		c.add(n.Name)
	case *ast.DropSchema:
		c.add(n.Name)
	case *ast.AlterRoutine:
		c.add(n.Schema)
	case *ast.DropRoutine:
		c.add(n.Schema)
	case *ast.DropTrigger:
		c.add(n.Schema)
	case *ast.DropEvent:
		c.add(n.Schema)
	case *ast.CreateRoutine:
		c.add(n.Schema)
		c.visitBody(n.Body)
		return false
	case *ast.CreateTrigger:
		c.add(n.Schema)
		c.visitQualified(n.Table)
		c.visitBody(n.Body)
		return false
	case *ast.CreateEvent:
		c.add(n.Schema)
		c.visit([]any{n.RenameTo, n.At, n.Every, n.Starts, n.Ends})
		c.visitBody(n.Body)
		return false
	case *ast.Show:
		c.show(n)
	case *ast.SetStatement:
		c.needsHome = c.needsHome || slices.ContainsFunc(n.Items, isServerAssignment)
	case *ast.Grant, *ast.CreateUser, *ast.DropUser, *ast.RenameUser, *ast.Replication, *ast.Plugin, *ast.Server, *ast.Help:
		c.needsHome = true
	case *ast.Flush:
		c.needsHome = c.needsHome || slices.Contains(n.What, ast.FlushPrivileges) || slices.Contains(n.What, ast.FlushHosts) || slices.Contains(n.What, ast.FlushRelayLogs)
		c.affinity = needsDefault
	case *ast.Reset:
		c.needsHome = c.needsHome || slices.Contains(n.What, ast.ResetSlave) || slices.Contains(n.What, ast.ResetSlaveAll)
		c.affinity = needsDefault
	case *ast.Purge, *ast.Binlog:
		c.affinity = needsDefault
	case *ast.Begin:
		if n.Snapshot {
			c.affinity = max(c.affinity, prefersDefault)
		}
	case *ast.Savepoint, *ast.XA:
		c.affinity = max(c.affinity, prefersDefault)
	case *ast.Handler: // only OPEN names a table; the other forms use an alias, and the open HANDLER pins the session
		return n.Open
	}
	return true
}

func (c *nameCollector) table(t *ast.TableName) {
	c.tables++
	c.usesPrograms = c.usesPrograms || holdsPrograms(cmp.Or(t.Schema, c.current), t.Name)
	c.dependsOnCurrent = c.dependsOnCurrent || t.Schema == "" && holdsPrograms(mysqlSchema, t.Name)
	if strings.EqualFold(t.Schema, infoschema.Schema) || t.Schema == "" && strings.EqualFold(c.current, infoschema.Schema) {
		if !strings.HasSuffix(strings.ToUpper(t.Name), "_PRIVILEGES") { // all shards have the same accounts
			c.readsCatalog, c.affinity = true, max(c.affinity, prefersDefault)
		}
		if t.Schema != "" {
			return
		}
	}
	c.add(t.Schema)
}

func (c *nameCollector) call(f *ast.Call) {
	switch {
	case f.Schema != "":
		c.add(f.Schema)
	case f.Name == "get_lock", f.Name == "release_lock", f.Name == "release_all_locks", f.Name == "is_free_lock", f.Name == "is_used_lock":
		c.affinity = needsDefault
	case f.Name == "master_pos_wait":
		c.needsHome = true
	case !expressions.IsBuiltin(f.Name):
		c.affinity = max(c.affinity, prefersDefault)
	}
}

// comparison records the condition `column = value` if catalog tables use that column for a database name.
func (c *nameCollector) comparison(column, value ast.Expr) {
	if c.comparesDatabase(column, value) {
		c.conditions = append(c.conditions, value)
	}
}

// comparesDatabase reports whether the column holds a database name, and Route.databaseIn can compute the value.
func (c *nameCollector) comparesDatabase(column, value ast.Expr) bool {
	x, ok := column.(*ast.Column)
	if !ok || c.programDepth > 0 {
		return false
	}
	if name := strings.ToLower(x.Name); name != "db" && name != "schema_name" && !strings.HasSuffix(name, "_schema") {
		return false
	}
	switch v := value.(type) {
	case *ast.Literal, *ast.Parameter, *ast.UserVariable:
		return true
	case *ast.Call:
		return v.Name == "database" || v.Name == "schema"
	}
	return false
}

func (c *nameCollector) show(q *ast.Show) {
	switch q.What {
	case ast.ShowTables, ast.ShowTriggers, ast.ShowEvents, ast.ShowTableStatus, ast.ShowColumns, ast.ShowKeys, ast.ShowCreateTable, ast.ShowCreateView, ast.ShowCreateProcedure,
		ast.ShowCreateFunction, ast.ShowCreateTrigger, ast.ShowCreateEvent, ast.ShowCreateDatabase, ast.ShowProcedureCode, ast.ShowFunctionCode:
		c.add(q.Schema)
	case ast.ShowOpenTables:
		if c.affinity = max(c.affinity, prefersDefault); q.Schema != "" {
			c.add(q.Schema)
		}
	case ast.ShowProcedureStatus, ast.ShowFunctionStatus:
		c.readsCatalog, c.affinity = true, max(c.affinity, prefersDefault)
	case ast.ShowSlaveStatus, ast.ShowRelaylogEvents:
		c.needsHome = true
	case ast.ShowMasterStatus, ast.ShowMasterLogs, ast.ShowBinlogEvents, ast.ShowSlaveHosts:
		c.affinity = needsDefault
	case ast.ShowStatus, ast.ShowEngineStatus, ast.ShowEngineMutex, ast.ShowEngineLogs:
		c.affinity = max(c.affinity, prefersDefault)
	}
}

// finish drops the conditions that do not choose a shard.
func (c *nameCollector) finish(statement ast.Statement) {
	only := onlyTable(statement)
	if c.tables > 1 { // a subquery reads further tables
		only = nil
	}
	switch {
	case locksOnlyPrograms(statement): // mysqldump takes this lock while it reads the routines of the current database
		c.databases, c.affinity = nil, needsDefault
	case only != nil && c.usesPrograms && len(c.conditions) > 0:
		c.databases = slices.DeleteFunc(c.databases, func(name string) bool { return cmp.Or(name, c.current) == mysqlSchema }) // routines are stored in their database's shard
	case c.usesPrograms && c.writes: // the conditions stay, so that a change is refused if its rows are in another shard
	case only != nil && c.readsCatalog && (strings.EqualFold(only.Name, "schemata") || strings.EqualFold(only.Name, "processlist")):
		c.conditions, c.affinity = nil, anyShard // these tables cover all shards
	case c.readsCatalog:
		c.conditions, c.hints = nil, c.conditions
	default:
		c.conditions = nil
	}
}

func holdsPrograms(schema, table string) bool {
	return schema == mysqlSchema && (table == "proc" || table == "event")
}

func locksOnlyPrograms(statement ast.Statement) bool {
	q, ok := statement.(*ast.LockTables)
	return ok && !slices.ContainsFunc(q.Tables, func(t ast.LockedTable) bool { return t.Write || !holdsPrograms(t.Table.Schema, t.Table.Name) })
}

// onlyTable returns the table of a query that reads only one, or nil.
func onlyTable(statement ast.Statement) *ast.TableName {
	if q, ok := statement.(*ast.SelectStatement); ok && len(q.Query.Selects) == 1 {
		t, _ := q.Query.Selects[0].From.(*ast.TableName)
		return t
	}
	return nil
}
