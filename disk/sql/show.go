package sql

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/deparse"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// mayUseTables reports whether a condition has a subquery or calls a function that is not built in.
func mayUseTables(condition ast.Expr) (may bool) {
	ast.Walk(condition, func(e ast.Expr) bool {
		call, isCall := e.(*ast.Call)
		may = may || ast.SubqueryOf(e) != nil || isCall && (call.Schema != "" || !expressions.IsBuiltin(call.Name))
		return !may
	})
	return may
}

// execShow executes SHOW.
func (s showStatement) execShow(q *ast.Show, parameters []values.Value, out Output) error {
	if !mayUseTables(q.Where) { // reading a definition must not block DDL until the transaction ends
		defer s.locks.releaseSince(len(s.locks.owner.TransactionLocks))
	}
	if s.hasAddedColumns(q) {
		out = replicationOutput{out, q}
	}
	if handled, err := s.masterCommands().showMaster(q, parameters, out); handled {
		return err
	}
	switch q.What {
	case ast.ShowWarnings, ast.ShowErrors:
		return s.showWarnings(q, parameters, out)
	case ast.ShowCreateTable, ast.ShowCreateView:
		return s.showCreateTable(q, out)
	case ast.ShowDatabases:
		if r := s.securityContext(); r != nil && s.server.variables.Number("skip_show_database") != 0 {
			if err := r.RequireGlobal(accounts.ShowDatabases); err != nil {
				return err
			}
		}
	case ast.ShowCreateDatabase:
		return s.showCreateSchema(q, out)
	case ast.ShowCreateProcedure, ast.ShowCreateFunction:
		return s.showCreateRoutine(q, q.What == ast.ShowCreateFunction, out)
	case ast.ShowCreateEvent:
		return s.showCreateEvent(q, out)
	case ast.ShowCreateTrigger:
		return s.showCreateTrigger(q, out)
	case ast.ShowMasterLogs:
		return errno.New(errno.NoBinaryLogging)
	case ast.ShowRelaylogEvents:
		return s.slaveCommands().showRelayLogEvents(q, parameters, out)
	case ast.ShowSlaveStatus:
		return s.slaveCommands().showSlaveStatus(out, s.hasAddedColumns(q))
	case ast.ShowCreateUser:
		return s.showCreateUser(q, out)
	case ast.ShowGrants:
		return s.showGrants(q, out)
	case ast.ShowProfiles:
		return s.showProfiles(out)
	case ast.ShowEngineStatus, ast.ShowEngineMutex, ast.ShowEngineLogs:
		return s.showEngine(q, out)
	case ast.ShowPrivileges:
		return s.showPrivileges(out)
	case ast.ShowOpenTables:
		return s.showOpenTables(q, out)
	case ast.ShowProcedureCode, ast.ShowFunctionCode:
		return errno.New(errno.FeatureDisabled, "SHOW PROCEDURE|FUNCTION CODE", "--with-debug")
	}
	found, ok := infoschema.LookupShow(q)
	if !ok {
		return errno.New(errno.NotSupportedYet, "SHOW "+strings.ToUpper(q.What.String()))
	}
	return s.showFromInfoSchema(q, found, parameters, out)
}

// showFromInfoSchema answers a SHOW with a query on information_schema.
func (s showStatement) showFromInfoSchema(q *ast.Show, found infoschema.ShowQuery, parameters []values.Value, out Output) error {
	return s.asQuery(q, found, func(query *ast.Query) error { return s.execSelect(query, parameters, out) })
}

// showColumns returns the columns of a SHOW if they are known before it runs, and otherwise nil.
func (s showStatement) showColumns(q *ast.Show) (columns []Column, err error) {
	if q.What == ast.ShowSlaveStatus {
		return withAddedColumns(q, s.slaveCommands().slaveStatusColumns(s.hasAddedColumns(q))), nil
	}
	found, ok := infoschema.LookupShow(q)
	if !ok {
		return nil, nil
	}
	err = s.asQuery(q, found, func(query *ast.Query) error {
		plan, err := s.newPlanner(nil).PlanQuery(query)
		if err == nil {
			columns = results.ColumnsOf(plan)
		}
		return err
	})
	if s.hasAddedColumns(q) {
		columns = withAddedColumns(q, columns)
	}
	return columns, err
}

// asQuery calls the callback with the query that is equivalent to a SHOW.
func (s showStatement) asQuery(q *ast.Show, found infoschema.ShowQuery, use func(*ast.Query) error) error {
	schema := s.resolveSchema(q.Schema)
	if sameName(schema, infoschema.Schema) && s.evalSession.Personality.HasDictionaryCatalog() { // the catalog compares names exactly
		spelled := *q
		q, schema, spelled.Name = &spelled, infoschema.Schema, strings.ToUpper(q.Name)
	}
	if found.NeedsSchema() {
		if schema == "" {
			return errno.New(errno.NoDbError)
		}
		if exists, err := s.server.hasSchema(schema); err != nil || !exists && q.What != ast.ShowEvents {
			return firstError(err, errno.New(errno.BadDbError, schema))
		}
	}
	s.stmt.inShow = true // names are shown as written
	defer func() { s.stmt.inShow = false }()
	if found.NeedsTable() {
		source, err := s.Find(schema, q.Name)
		if err == nil && source.View != nil {
			_, err = s.describeView(source)
		}
		if err != nil {
			return err
		}
	}
	query, err := found.Build(q, schema, s.evalSession.Personality, s.evalSession.FoldNames)
	if err != nil {
		return err
	}
	return use(query)
}

var utf8ID = collation.ByName("utf8_general_ci")

func firstError(err, otherwise error) error {
	if err != nil {
		return err
	}
	return otherwise
}

// sendRows sends a result set whose rows are already computed.
func (s *Session) sendRows(out Output, columns []Column, rows ...[]values.Value) error {
	if err := out.Columns(columns); err != nil {
		return err
	}
	for _, row := range rows {
		if err := out.Row(row); err != nil {
			return err
		}
	}
	s.evalSession.RowCount = -1
	st := s.okStatus()
	st.EndsResultSet = true
	return out.End(st)
}

func stringValue(t string) values.Value { return values.OfString([]byte(t)) }

func (s showStatement) showWarnings(q *ast.Show, parameters []values.Value, out Output) error {
	var rows [][]values.Value
	for _, w := range s.stmt.warnings.Conditions {
		if q.What == ast.ShowErrors && w.Level != "Error" {
			continue
		}
		rows = append(rows, []values.Value{stringValue(w.Level), values.OfInt(int64(w.Code)), stringValue(w.Text)})
	}
	if q.Count {
		name := "@@session." + strings.TrimSuffix(q.What.String(), "s") + "_count"
		count := s.variables.WarningCount // includes the conditions beyond max_error_count
		if q.What == ast.ShowErrors {
			count = s.variables.ErrorCount
		}
		return s.sendRows(out, []Column{results.IntegerColumn(name, 21)}, []values.Value{values.OfInt(int64(count))})
	}
	rows, err := s.limitRows(rows, q.Limit, parameters)
	if err != nil {
		return err
	}
	code := results.IntegerColumn("Code", 4)
	code.Type.Column, code.Flags = disk.TypeLong, code.Flags|results.ColumnUnsigned
	return s.sendRows(out, []Column{results.StringColumn("Level", 7), code, results.StringColumn("Message", 512)}, rows...)
}

// limitRows applies a LIMIT clause, which may be nil.
func (s showStatement) limitRows(rows [][]values.Value, limit *ast.Limit, parameters []values.Value) ([][]values.Value, error) {
	if limit == nil {
		return rows, nil
	}
	if limit.Offset != nil {
		offset, _, err := s.evalExpr(limit.Offset, parameters)
		if err != nil {
			return nil, err
		}
		rows = rows[min(offset.Uint(), uint64(len(rows))):]
	}
	count, _, err := s.evalExpr(limit.Count, parameters)
	return rows[:min(count.Uint(), uint64(len(rows)))], err
}

func (s showStatement) showCreateTable(q *ast.Show, out Output) error {
	alias := q.Name
	if q.What == ast.ShowCreateView && s.isTemporary(s.resolveSchema(q.Schema), q.Name) { // a temporary table does not hide a view
		alias = ""
	}
	s.stmt.readsNoRows = true
	source, err := s.OpenTable(s.resolveSchema(q.Schema), q.Name, alias)
	s.stmt.readsNoRows = false
	if err != nil {
		return err
	}
	if source.View != nil {
		return s.showCreateView(source, out)
	}
	if q.What == ast.ShowCreateView {
		return errno.New(errno.WrongObject, source.Schema, source.Name, "VIEW")
	}
	var details *disk.Details
	if d, ok := source.Rows.(disk.Describer); ok {
		if details, err = d.Details(); err != nil {
			return err
		}
	}
	shown := frm.InZone(source.Table, s.evalSession.Zone)
	if source.Schema == infoschema.Schema {
		shown.Indexes = nil // these indexes only speed up lookups by name; MySQL shows none
		shown.Columns = slices.DeleteFunc(slices.Clone(shown.Columns), func(c disk.Column) bool { return c.Hidden })
	}
	created := frm.Format{Personality: s.evalSession.Personality}.AppendCreate(nil, shown, details)
	if source.Schema == infoschema.Schema || s.tempTables[tempKey(source.Schema, source.Name)] == source {
		created = append([]byte("CREATE TEMPORARY"), created[len("CREATE"):]...)
	}
	return s.sendRows(out, []Column{results.StringColumn("Table", 64), results.StringColumn("Create Table", 1024)}, []values.Value{stringValue(source.Name), values.OfString(deparse.Restyle(created, s.showCreateStyle()))})
}

// otherVendorModes are the modes that imitate other database systems, and so omit MySQL's own options.
const otherVendorModes = eval.ModePostgreSQL | eval.ModeOracle | eval.ModeMSSQL | eval.ModeDB2 | eval.ModeMaxDB | eval.ModeAnsi

func (s showStatement) showCreateStyle() deparse.Style {
	is := func(modes eval.Mode) bool { return s.evalSession.Mode&modes != 0 }
	return deparse.Style{DoubleQuotes: is(eval.ModeAnsiQuotes), NoTableOptions: is(otherVendorModes | eval.ModeNoTableOptions),
		NoKeyOptions: is(otherVendorModes | eval.ModeNoKeyOptions), NoFieldOptions: is(eval.ModeNoFieldOptions), OmitQuotes: !s.variables.QuoteShowCreate,
		MySQL40: is(eval.ModeMySQL323 | eval.ModeMySQL40), HeapName: is(eval.ModeMySQL323), NewerKeywords: s.evalSession.Personality.HasDictionaryCatalog()}
}

func (s showStatement) showCreateView(source *planner.Source, out Output) error {
	v := source.View.Definition
	created := frm.AppendCreateView(nil, v, source.Schema, source.Name)
	if source.Schema == s.schema {
		created = deparse.StripSchema(created, s.schema, source.View.Query)
	}
	created = deparse.Restyle(created, deparse.Style{DoubleQuotes: s.showCreateStyle().DoubleQuotes})
	columns := []Column{results.StringColumn("View", 64), results.StringColumn("Create View", 1024), results.StringColumn("character_set_client", 32), results.StringColumn("collation_connection", 32)}
	if _, err := s.describeView(source); err != nil {
		infoSchemaHost(s).WarnInvalidView(source)
	}
	definition := s.definitionValue(string(created), programs.ToClient(string(created), collation.DefaultOf(v.ClientCharset)))
	return s.sendRows(out, columns, []values.Value{stringValue(source.Name), definition, s.charsetValue(v.ClientCharset), s.charsetValue(v.ConnectionCollation)})
}

// definitionValue returns the CREATE statement of a view or stored program for SHOW CREATE. A session
// whose results are not converted receives it in the creator's character set, which is how mysqldump labels it.
func (s showStatement) definitionValue(inUTF8, inCreatorCharset string) values.Value {
	if to := s.variables.Results; to == 0 || to == collation.Binary {
		return stringValue(inCreatorCharset)
	}
	return stringValue(inUTF8)
}

func (s showStatement) showCreateSchema(q *ast.Show, out Output) error {
	if q.Name == "" {
		q.Name = q.Schema
	}
	if exists, err := s.server.hasSchema(q.Name); err != nil || !exists {
		return firstError(err, errno.New(errno.BadDbError, q.Name))
	}
	id, err := s.server.schemaCollation(q.Name, s.serverCollation())
	if err != nil {
		return err
	}
	info, _ := collation.Lookup(id)
	p, begin := s.evalSession.Personality, "CREATE DATABASE "
	if q.IfNotExists {
		begin += "/*!32312 IF NOT EXISTS*/ "
	}
	style := deparse.Style{DoubleQuotes: s.showCreateStyle().DoubleQuotes, OmitQuotes: !s.variables.QuoteShowCreate, NewerKeywords: p.HasDictionaryCatalog()}
	created := append(deparse.Restyle(frm.Identifier([]byte(begin), q.Name), style), " /*!40100 DEFAULT CHARACTER SET "+p.ShownCharset(info.Charset)...)
	if !info.Default || id != collation.DefaultFor(p, info.Charset) {
		created = append(created, " COLLATE "+p.ShownCharset(info.Name)...)
	}
	if p.HasDictionaryCatalog() {
		created = append(created, " */ /*!80016 DEFAULT ENCRYPTION='N'"...)
	}
	return s.sendRows(out, []Column{results.StringColumn("Database", 64), results.StringColumn("Create Database", 1024)},
		[]values.Value{stringValue(q.Name), values.OfString(append(created, " */"...))})
}

// describeAsShow returns the SHOW COLUMNS that is equivalent to a DESC.
func describeAsShow(q *ast.Describe) *ast.Show {
	return &ast.Show{What: ast.ShowColumns, Schema: q.Table.Schema, Name: q.Table.Name, Like: q.Like}
}

// showEngine executes SHOW ENGINE. Only InnoDB reports anything.
func (s showStatement) showEngine(q *ast.Show, out Output) error {
	columns := []Column{results.StringColumn("Type", 10), results.StringColumn("Name", 512), results.StringColumn("Status", 10)}
	switch known := ddl.CanonicalEngineName(q.Name); {
	case known == "" && !strings.EqualFold(q.Name, "all"):
		return errno.New(errno.UnknownStorageEngine, q.Name)
	case q.What != ast.ShowEngineStatus || known != "" && known != "InnoDB":
		return s.sendRows(out, columns)
	}
	state, err := infoSchemaHost(s).InnoDB()
	if err != nil {
		return err
	}
	return s.sendRows(out, columns, []values.Value{stringValue("InnoDB"), stringValue(""), stringValue(state.Status())})
}

func (s showStatement) showProfiles(out Output) error {
	var rows [][]values.Value
	for _, p := range s.profiles.List() {
		rows = append(rows, []values.Value{values.OfInt(int64(p.ID)), values.OfDouble(p.Duration().Seconds()), stringValue(p.Text)})
	}
	took := Column{Name: "Duration", Type: values.Type{Column: disk.TypeDouble, Length: 9, Decimals: 8, Collation: collation.Binary}}
	return s.sendRows(out, []Column{results.IntegerColumn("Query_ID", 10), took, results.StringColumn("Query", 300)}, rows...)
}

func (s showStatement) showPrivileges(out Output) error {
	var rows [][]values.Value
	for _, p := range infoschema.Privileges() {
		rows = append(rows, []values.Value{stringValue(p[0]), stringValue(p[1]), stringValue(p[2])})
	}
	return s.sendRows(out, []Column{results.StringColumn("Privilege", 10), results.StringColumn("Context", 15), results.StringColumn("Comment", 100)}, rows...)
}

func (s showStatement) showOpenTables(q *ast.Show, out Output) error {
	columns := []Column{results.StringColumn("Database", 64), results.StringColumn("Table", 64), results.IntegerColumn("In_use", 1), results.IntegerColumn("Name_locked", 4)}
	where := q.Where
	if q.Like != nil {
		where = &ast.Like{X: &ast.Column{Name: "Table"}, Pattern: &ast.Literal{Kind: ast.LiteralString, Text: q.Like}}
	}
	var rows [][]values.Value
	r := s.securityContext()
	for _, t := range s.server.tables.OpenTables() {
		if q.Schema != "" && t.Schema != q.Schema || r != nil && r.RequireAnyColumn(accounts.Select, t.Schema, t.Name) != nil {
			continue
		}
		rows = append(rows, []values.Value{stringValue(t.Schema), stringValue(t.Name), values.OfInt(int64(s.server.locks.CountOwners(t.Schema + "." + t.Name))), values.OfInt(0)})
	}
	if where == nil {
		return s.sendRows(out, columns, rows...)
	}
	var matching [][]values.Value
	err := atomicPart{s.Session}.run(func() error {
		for _, row := range rows {
			found, _, err := s.evalExpr(rowMatches(columns, row, where), nil)
			if err != nil {
				return err
			}
			if found.Int() != 0 {
				matching = append(matching, row)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.sendRows(out, columns, matching...)
}

// rowMatches returns an expression that applies a condition to one row of strings and integers.
func rowMatches(columns []Column, row []values.Value, where ast.Expr) ast.Expr {
	inner := &ast.Select{}
	for i := range row {
		l := &ast.Literal{Kind: ast.LiteralInteger, Text: row[i].Text(nil)}
		if row[i].Kind == values.String {
			l.Kind, l.Charset = ast.LiteralString, "utf8"
		}
		inner.Items = append(inner.Items, ast.SelectItem{Expr: l, Alias: columns[i].Name, HasAlias: true})
	}
	from := &ast.DerivedTable{Query: &ast.Query{Selects: []*ast.Select{inner}, All: []bool{false}}, Alias: "shown"}
	outer := &ast.Select{Items: []ast.SelectItem{{Expr: &ast.Star{}}}, From: from, Where: where}
	return &ast.Exists{Query: &ast.Query{Selects: []*ast.Select{outer}, All: []bool{false}}}
}

// charsetValue returns the cell for the name of a character set or a collation.
func (s showStatement) charsetValue(name string) values.Value {
	return stringValue(s.evalSession.Personality.ShownCharset(name))
}
