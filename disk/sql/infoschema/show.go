package infoschema

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

// A ShowQuery is the query on information_schema that answers a SHOW. Its aliases name the result columns.
type ShowQuery struct {
	query      string
	likeColumn string // the column that LIKE filters
}

const whereSchema = " WHERE TABLE_SCHEMA = ?schema"

// showQueries maps SHOW statements to their queries. ?schema and ?name are replaced with the statement's names, and
// ?title with the column title.
var showQueries = map[string]ShowQuery{
	"databases":   {"SELECT SCHEMA_NAME AS ?title FROM information_schema.SCHEMATA", "SCHEMA_NAME"},
	"tables":      {"SELECT TABLE_NAME AS ?title FROM information_schema.TABLES" + whereSchema, "TABLE_NAME"},
	"full tables": {"SELECT TABLE_NAME AS ?title, TABLE_TYPE AS Table_type FROM information_schema.TABLES" + whereSchema, "TABLE_NAME"},
	"columns": {"SELECT COLUMN_NAME AS Field, COLUMN_TYPE AS Type, IS_NULLABLE AS `Null`, COLUMN_KEY AS `Key`, COLUMN_DEFAULT AS `Default`, EXTRA AS Extra" +
		" FROM information_schema.COLUMNS" + whereSchema + " AND TABLE_NAME = ?name", "COLUMN_NAME"},
	"full columns": {"SELECT COLUMN_NAME AS Field, COLUMN_TYPE AS Type, COLLATION_NAME AS Collation, IS_NULLABLE AS `Null`, COLUMN_KEY AS `Key`," +
		" COLUMN_DEFAULT AS `Default`, EXTRA AS Extra, PRIVILEGES AS Privileges, COLUMN_COMMENT AS Comment" +
		" FROM information_schema.COLUMNS" + whereSchema + " AND TABLE_NAME = ?name", "COLUMN_NAME"},
	"keys": {"SELECT TABLE_NAME AS `Table`, NON_UNIQUE AS Non_unique, INDEX_NAME AS Key_name, SEQ_IN_INDEX AS Seq_in_index, COLUMN_NAME AS Column_name," +
		" COLLATION AS Collation, CARDINALITY AS Cardinality, SUB_PART AS Sub_part, PACKED AS Packed, NULLABLE AS `Null`, INDEX_TYPE AS Index_type," +
		" COMMENT AS Comment, INDEX_COMMENT AS Index_comment FROM information_schema.STATISTICS" + whereSchema + " AND TABLE_NAME = ?name", "INDEX_NAME"},
	"table status": {"SELECT TABLE_NAME AS Name, ENGINE AS Engine, VERSION AS Version, ROW_FORMAT AS Row_format, TABLE_ROWS AS `Rows`," +
		" AVG_ROW_LENGTH AS Avg_row_length, DATA_LENGTH AS Data_length, MAX_DATA_LENGTH AS Max_data_length, INDEX_LENGTH AS Index_length," +
		" DATA_FREE AS Data_free, AUTO_INCREMENT AS Auto_increment, CREATE_TIME AS Create_time, UPDATE_TIME AS Update_time, CHECK_TIME AS Check_time," +
		" TABLE_COLLATION AS Collation, CHECKSUM AS Checksum, CREATE_OPTIONS AS Create_options, TABLE_COMMENT AS Comment" +
		" FROM information_schema.TABLES" + whereSchema, "TABLE_NAME"},
	"engines": {"SELECT ENGINE AS Engine, SUPPORT AS Support, COMMENT AS Comment, TRANSACTIONS AS Transactions, XA, SAVEPOINTS AS Savepoints" +
		" FROM information_schema.ENGINES", ""},
	"charset": {"SELECT CHARACTER_SET_NAME AS Charset, DESCRIPTION AS Description, DEFAULT_COLLATE_NAME AS `Default collation`, MAXLEN AS Maxlen" +
		" FROM information_schema.CHARACTER_SETS", "CHARACTER_SET_NAME"},
	"collation": {"SELECT COLLATION_NAME AS Collation, CHARACTER_SET_NAME AS Charset, ID AS Id, IS_DEFAULT AS `Default`, IS_COMPILED AS Compiled," +
		" SORTLEN AS Sortlen FROM information_schema.COLLATIONS", "COLLATION_NAME"},
	"variables":        {"SELECT VARIABLE_NAME AS Variable_name, VARIABLE_VALUE AS Value FROM information_schema.SESSION_VARIABLES", "VARIABLE_NAME"},
	"global variables": {"SELECT VARIABLE_NAME AS Variable_name, VARIABLE_VALUE AS Value FROM information_schema.GLOBAL_VARIABLES", "VARIABLE_NAME"},
	"status":           {"SELECT VARIABLE_NAME AS Variable_name, VARIABLE_VALUE AS Value FROM information_schema.SESSION_STATUS", "VARIABLE_NAME"},
	"global status":    {"SELECT VARIABLE_NAME AS Variable_name, VARIABLE_VALUE AS Value FROM information_schema.GLOBAL_STATUS", "VARIABLE_NAME"},
	"processlist": {"SELECT ID AS Id, USER AS User, HOST AS Host, DB AS db, COMMAND AS Command, TIME AS Time, STATE AS State, LEFT(INFO, 100) AS Info" +
		" FROM information_schema.PROCESSLIST", ""},
	"full processlist": {"SELECT ID AS Id, USER AS User, HOST AS Host, DB AS db, COMMAND AS Command, TIME AS Time, STATE AS State, INFO AS Info" +
		" FROM information_schema.PROCESSLIST", ""},
	"plugins": {"SELECT PLUGIN_NAME AS Name, PLUGIN_STATUS AS Status, PLUGIN_TYPE AS Type, PLUGIN_LIBRARY AS Library, PLUGIN_LICENSE AS License" +
		" FROM information_schema.PLUGINS", ""},
	"triggers": {"SELECT TRIGGER_NAME AS `Trigger`, EVENT_MANIPULATION AS Event, EVENT_OBJECT_TABLE AS `Table`, ACTION_STATEMENT AS Statement," +
		" ACTION_TIMING AS Timing, CREATED AS Created, SQL_MODE AS sql_mode, DEFINER AS Definer, CHARACTER_SET_CLIENT AS character_set_client," +
		" COLLATION_CONNECTION AS collation_connection, DATABASE_COLLATION AS `Database Collation`" +
		" FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = ?schema", "EVENT_OBJECT_TABLE"},
	"events": {"SELECT EVENT_SCHEMA AS Db, EVENT_NAME AS Name, DEFINER AS Definer, TIME_ZONE AS `Time zone`, EVENT_TYPE AS Type, EXECUTE_AT AS `Execute at`," +
		" INTERVAL_VALUE AS `Interval value`, INTERVAL_FIELD AS `Interval field`, STARTS AS Starts, ENDS AS Ends, STATUS AS Status, ORIGINATOR AS Originator," +
		" CHARACTER_SET_CLIENT AS character_set_client, COLLATION_CONNECTION AS collation_connection, DATABASE_COLLATION AS `Database Collation`" +
		" FROM information_schema.EVENTS WHERE EVENT_SCHEMA = ?schema", "EVENT_NAME"},
	// The following statements return no rows when there is no binary log, replication or profiling.
	"master status": {"SELECT '' AS File, 0 AS Position, '' AS Binlog_Do_DB, '' AS Binlog_Ignore_DB" + fromNoRows, ""},
	"slave hosts":   {"SELECT 0 AS Server_id, '' AS Host, 0 AS Port, 0 AS Master_id" + fromNoRows, ""},
	"binlog events": {"SELECT '' AS Log_name, 0 AS Pos, '' AS Event_type, 0 AS Server_id, 0 AS End_log_pos, '' AS Info" + fromNoRows, ""},
	"profiles":      {"SELECT 0 AS Query_ID, 0e0 AS Duration, '' AS Query" + fromNoRows, ""},

	"procedure status": {routineStatus + "'PROCEDURE'", "ROUTINE_NAME"},
	"function status":  {routineStatus + "'FUNCTION'", "ROUTINE_NAME"},
}

const routineStatus = "SELECT ROUTINE_SCHEMA AS Db, ROUTINE_NAME AS Name, ROUTINE_TYPE AS Type, DEFINER AS Definer, LAST_ALTERED AS Modified," +
	" CREATED AS Created, SECURITY_TYPE AS Security_type, ROUTINE_COMMENT AS Comment, CHARACTER_SET_CLIENT AS character_set_client," +
	" COLLATION_CONNECTION AS collation_connection, DATABASE_COLLATION AS `Database Collation` FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = "

const fromNoRows = " FROM information_schema.ENGINES WHERE FALSE"

// profileColumns lists the columns that each type of SHOW PROFILE adds.
var profileColumns = []struct{ name, columns string }{
	{"cpu", ", CPU_USER AS CPU_user, CPU_SYSTEM AS CPU_system"},
	{"context switches", ", CONTEXT_VOLUNTARY AS Context_voluntary, CONTEXT_INVOLUNTARY AS Context_involuntary"},
	{"block io", ", BLOCK_OPS_IN AS Block_ops_in, BLOCK_OPS_OUT AS Block_ops_out"},
	{"ipc", ", MESSAGES_SENT AS Messages_sent, MESSAGES_RECEIVED AS Messages_received"},
	{"page faults", ", PAGE_FAULTS_MAJOR AS Page_faults_major, PAGE_FAULTS_MINOR AS Page_faults_minor"},
	{"swaps", ", SWAPS AS Swaps"},
	{"source", ", SOURCE_FUNCTION AS Source_function, SOURCE_FILE AS Source_file, SOURCE_LINE AS Source_line"},
}

// showProfileQuery returns the query for SHOW PROFILE of a given statement, or of the last one.
func showProfileQuery(q *ast.Show) ShowQuery {
	columns, id := "", "(SELECT MAX(QUERY_ID) FROM information_schema.PROFILING)"
	for _, c := range profileColumns {
		if slices.Contains(q.Types, c.name) || slices.Contains(q.Types, "all") {
			columns += c.columns
		}
	}
	if q.Query > 0 {
		id = strconv.Itoa(q.Query)
	}
	return ShowQuery{"SELECT STATE AS Status, DURATION AS Duration" + columns + " FROM information_schema.PROFILING WHERE QUERY_ID = " + id + " ORDER BY SEQ", ""}
}

// LookupShow returns the query that answers a SHOW; ok is false if there is none.
func LookupShow(q *ast.Show) (found ShowQuery, ok bool) {
	what := q.What.String()
	if q.What == ast.ShowProfile {
		return showProfileQuery(q), true
	}
	if q.Full {
		what = "full " + what
	}
	if q.Scope == ast.ScopeGlobal {
		what = "global " + what
	}
	if found, ok = showQueries[what]; !ok {
		found, ok = showQueries[q.What.String()]
	}
	return found, ok
}

// NeedsSchema reports whether the statement is about one database.
func (s ShowQuery) NeedsSchema() bool { return strings.Contains(s.query, "?schema") }

// NeedsTable reports whether the statement is about one table.
func (s ShowQuery) NeedsTable() bool { return strings.Contains(s.query, "?name") }

// Build returns the AST of the query, with the statement's LIKE and WHERE applied.
func (s ShowQuery) Build(q *ast.Show, schema string, p personality.Personality, foldNames bool) (*ast.Query, error) {
	if p.HasDictionaryCatalog() {
		s.query = dictionaryShows.Replace(s.query)
	} else if q.What == ast.ShowEvents && !foldNames { // the column's collation ignores case
		s.query += " AND BINARY EVENT_SCHEMA = ?schema"
	}
	title := "Tables_in_" + schema
	if q.What == ast.ShowDatabases {
		title = "Database"
	}
	if q.Like != nil {
		title += " (" + string(q.Like) + ")"
	}
	text := strings.NewReplacer("?schema", quoteString(schema), "?name", quoteString(q.Name), "?title", frm.QuoteIdentifier(title)).Replace(s.query)
	statement, _, err := parser.Parse([]byte(text), &parser.Options{Charset: collation.ByName("utf8_general_ci")})
	if err != nil {
		return nil, err
	}
	query := statement.(*ast.SelectStatement).Query
	query.Selects[0].Limit = q.Limit
	if q.Like != nil && s.likeColumn != "" {
		var by ast.Expr = &ast.Column{Name: s.likeColumn}
		if !foldNames && (s.likeColumn == "TABLE_NAME" || s.likeColumn == "SCHEMA_NAME") { // these are file names, so case matters
			by = &ast.Collate{X: by, Name: "utf8_bin"}
		}
		like := &ast.Like{X: by, Pattern: &ast.Literal{Kind: ast.LiteralString, Text: q.Like}}
		like.Escape = &ast.Literal{Kind: ast.LiteralString, Text: []byte{'\\'}} // even with NO_BACKSLASH_ESCAPES
		sel := query.Selects[0]
		if sel.Where == nil {
			sel.Where = like
		} else {
			sel.Where = &ast.Binary{Op: ast.OpAnd, X: sel.Where, Y: like}
		}
	}
	if q.Where == nil {
		return query, nil
	}
	star := []ast.SelectItem{{Expr: &ast.Star{}}}
	return &ast.Query{Selects: []*ast.Select{{Items: star, From: &ast.DerivedTable{Query: query, Alias: "shown"}, Where: q.Where}}, All: []bool{false}}, nil
}

// quoteString returns a string literal that is independent of the connection's character set.
func quoteString(text string) string {
	return "_utf8'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}
