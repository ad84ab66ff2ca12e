package mysqld

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// generalChanges describes what a conversion does to every directory.
const generalChanges = `Rows, indexes and table definitions are not rewritten. These things change:
  MySQL 5.5 and earlier releases of panda refuse the directory. The way back is a dump.
  An earlier backup restores as 5.5. Take a new one, and do not replay later binary logs onto an earlier one.
  Fractions of seconds are rounded, REGEXP uses ICU's patterns, and the last of two equal JSON keys wins.
  Some functions and operators have other result types, or other results for invalid or extreme arguments.
  The next start gives the grant tables the layout of 8.4. GRANT no longer creates accounts.
  FOR UPDATE needs UPDATE, DELETE or LOCK TABLES, and a new foreign key needs REFERENCES.
  GET_LOCK no longer releases the session's other lock.
  NULL in a TIMESTAMP NOT NULL column is an error, and no longer means the current time.
  New CHECK constraints are enforced. Those written earlier were not stored.
  panda mysqld writes a binary log unless it has skip-log-bin. New log files have 8.4's format, which slaves of 5.5 cannot read.
  Versioned comments up to 8.4 are executed. information_schema and SHOW have the columns of 8.4.
`

// storedCode is a derived table of all views and stored programs.
const storedCode = `(SELECT *, CONCAT(kind, ' ', db, '.', object) name FROM (
	SELECT LOWER(ROUTINE_TYPE) kind, ROUTINE_SCHEMA db, ROUTINE_NAME object, SQL_MODE mode, ROUTINE_DEFINITION body FROM ROUTINES
	UNION ALL SELECT 'trigger', TRIGGER_SCHEMA, TRIGGER_NAME, SQL_MODE, ACTION_STATEMENT FROM TRIGGERS
	UNION ALL SELECT 'event', EVENT_SCHEMA, EVENT_NAME, SQL_MODE, EVENT_DEFINITION FROM EVENTS
	UNION ALL SELECT 'view', TABLE_SCHEMA, TABLE_NAME, '', VIEW_DEFINITION FROM VIEWS) parts) code`

const userColumns = ` FROM COLUMNS WHERE TABLE_SCHEMA NOT IN ('mysql', 'information_schema', 'performance_schema') AND `

// affectedObjects are queries that name the objects that a conversion affects.
var affectedObjects = []struct{ title, query string }{
	{"These columns default to a zero date, which the new sql_mode refuses",
		`SELECT CONCAT_WS('.', TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME)` + userColumns + `DATA_TYPE IN ('date', 'datetime', 'timestamp') AND COLUMN_DEFAULT LIKE '%-00%'`},
	{"These columns are of the type YEAR(2), which 8.4 lacks; a dump does not load until ALTER TABLE has made them YEAR",
		`SELECT CONCAT_WS('.', TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME)` + userColumns + `COLUMN_TYPE = 'year(2)'`},
	{"These accounts have a password hash from before MySQL 4.1, which current clients cannot use; set their passwords again",
		`SELECT CONCAT(User, '@', Host) FROM mysql.user WHERE LENGTH(Password) = 16`},
	{"These tables keep their utf8mb4 collations; comparing them with columns of the new default needs COLLATE",
		`SELECT DISTINCT CONCAT_WS('.', TABLE_SCHEMA, TABLE_NAME)` + userColumns + `COLLATION_NAME LIKE 'utf8mb4%ci'`},
	{"These events will run, unless event_scheduler is set to OFF",
		`SELECT CONCAT_WS('.', EVENT_SCHEMA, EVENT_NAME) FROM EVENTS WHERE STATUS = 'ENABLED'`},
	{"These views group rows, and must satisfy ONLY_FULL_GROUP_BY",
		`SELECT CONCAT_WS('.', TABLE_SCHEMA, TABLE_NAME) FROM VIEWS WHERE VIEW_DEFINITION LIKE '% group by %'`},
	{"Writes through these views must satisfy the CHECK OPTION of a view that they read",
		`SELECT DISTINCT CONCAT_WS('.', v.TABLE_SCHEMA, v.TABLE_NAME) FROM VIEWS below JOIN VIEWS v ON below.CHECK_OPTION <> 'NONE' AND v.CHECK_OPTION <> 'CASCADED' ` +
			"AND LOCATE(CONCAT('`', below.TABLE_SCHEMA, '`.`', below.TABLE_NAME, '`'), v.VIEW_DEFINITION)"},
	{"These generated columns keep their stored values and index entries, but new ones follow the functions of 8.4",
		`SELECT CONCAT_WS('.', TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME)` + userColumns + `EXTRA REGEXP '(VIRTUAL|STORED) GENERATED'`},
	{"These triggers will also fire if ON DUPLICATE KEY UPDATE changes nothing",
		`SELECT CONCAT_WS('.', TRIGGER_SCHEMA, TRIGGER_NAME) FROM TRIGGERS WHERE ACTION_TIMING = 'AFTER' AND EVENT_MANIPULATION = 'UPDATE'`},
	{"These triggers will see, and may replace, the new value of ON UPDATE CURRENT_TIMESTAMP",
		`SELECT CONCAT_WS('.', TRIGGER_SCHEMA, TRIGGER_NAME) FROM TRIGGERS WHERE ACTION_TIMING = 'BEFORE' AND EVENT_MANIPULATION = 'UPDATE' ` +
			`AND (EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE) IN (SELECT TABLE_SCHEMA, TABLE_NAME` + userColumns + `EXTRA LIKE '%on update%')`},
	{"These have several handlers; that of the innermost block will win, even over a more specific one",
		`SELECT name FROM ` + storedCode + ` WHERE body REGEXP 'handler[[:space:]]+for.*handler[[:space:]]+for'`},
	{"These keep the sql_mode NO_ZERO_DATE, under which a comparison with their zero date will fail",
		`SELECT name FROM ` + storedCode + ` WHERE mode LIKE '%NO_ZERO_DATE%' AND body LIKE '%0000-00-00%'`},
	{"These use patterns, named locks or utf8mb4, whose default collation changes",
		`SELECT name FROM ` + storedCode + ` WHERE body REGEXP 'regexp|rlike|get_lock|utf8mb4' UNION SELECT ` +
			`CONCAT(LOWER(ROUTINE_TYPE), ' ', SPECIFIC_SCHEMA, '.', SPECIFIC_NAME) FROM PARAMETERS WHERE COLLATION_NAME = 'utf8mb4_general_ci'`},
	{"These may use password syntax or functions that 8.4 lacks",
		`SELECT name FROM ` + storedCode + ` WHERE body REGEXP 'identified|set[[:space:]]+password|[[:<:]]((old_)?password|(des_)?(en|de)crypt|encode|decode)[(]'`},
	{"These keep an sql_mode that 8.4 lacks; a dump of them does not load until they are created again",
		`SELECT name FROM ` + storedCode + ` WHERE mode REGEXP '` + strings.ReplaceAll(variables.FormatMode(variables.LegacyModes), ",", "|") + `'`},
}

// Convert lists what changes if a stopped server's directory gets another personality. With `apply`, it then converts
// the directory.
func Convert(path string, to personality.Personality, apply bool, out io.Writer) (err error) {
	info, err := os.Stat(filepath.Join(path, "ibdata1"))
	if err != nil { // opening would initialize the directory
		return fmt.Errorf("%s is not a MySQL data directory: %w", path, err)
	}
	if owner := info.Sys().(*syscall.Stat_t).Uid; int(owner) != os.Geteuid() { // the server could not read the new files
		return fmt.Errorf("run this command as the owner of the data files, with sudo -u '#%d'", owner)
	}
	dir, err := datadir.Open(path, datadir.Options{Write: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	switch from := dir.Personality(); {
	case from == to:
		_, err = fmt.Fprintf(out, "%s is already for MySQL %s.\n", path, to)
		return err
	case from.IsRecorded():
		return fmt.Errorf("a directory for MySQL %s cannot be converted; move the data to a new directory with a dump", from)
	}
	if err := dir.CheckNonePrepared(); err != nil { // their events have the format of the old binary log
		return err
	}
	fmt.Fprint(out, generalChanges)
	printList(out, "These defaults change, unless an option sets them", changedDefaults(dir.Personality(), to))
	if err := errors.Join(listSchemasWithoutCollation(dir, out), listAffectedObjects(dir, out), listTrial(dir, to, out)); err != nil {
		return err
	}
	if !apply {
		_, err = fmt.Fprintln(out, "\nNothing was converted. Repeat the command with --apply to convert the directory.")
	} else if err = dir.Convert(to); err == nil {
		_, err = fmt.Fprintf(out, "\n%s is now for MySQL %s.\n", path, to)
	}
	return err
}

func printList(out io.Writer, title string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintf(out, "\n%s:\n  %s\n", title, strings.Join(lines, "\n  "))
	}
}

// changedDefaults describes the variables that have an effect, and whose defaults differ.
func changedDefaults(from, to personality.Personality) (lines []string) {
	before := variables.NewGlobalFor(from, nil)
	variables.NewGlobalFor(to, nil).NewSession(0).Each(ast.ScopeGlobal, func(name, value string) {
		hasEffect := variables.IsOption(name) && variables.HasEffect(name)
		if old := before.Text(name); old != value && hasEffect && olderName(name) == name && !strings.HasPrefix(name, "panda_") {
			lines = append(lines, fmt.Sprintf("%s: %q becomes %q", name, old, value))
		}
	})
	return lines
}

func listSchemasWithoutCollation(dir *datadir.Dir, out io.Writer) error {
	schemas, err := dir.SchemaNames()
	var names []string
	for _, s := range schemas {
		id, failed := dir.SchemaCollation(datadir.Name{Path: datadir.PathOf(s.Schema, "db")})
		if err = errors.Join(err, failed); id == 0 {
			names = append(names, s.Schema)
		}
	}
	printList(out, "These databases have no character set of their own, so their new tables get the server's", names)
	return err
}

func listAffectedObjects(dir *datadir.Dir, out io.Writer) error {
	return withCatalog(dir, func(server *sql.Server) error { return openAccounts(dir, server) }, func(s *sql.Session) error {
		for _, objects := range affectedObjects {
			rows, err := queryTexts(s, objects.query)
			if err != nil {
				return err
			}
			printList(out, objects.title, slices.Concat(rows...))
		}
		return nil
	})
}

// withCatalog opens a server, calls `setUp` unless it is nil, and calls `do` with a session in information_schema.
func withCatalog(dir tablecache.Directory, setUp func(*sql.Server) error, do func(*sql.Session) error) (err error) {
	server, err := sql.Open(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	if setUp != nil {
		if err := setUp(server); err != nil {
			return err
		}
	}
	session, err := server.Connect(&sql.Client{ID: server.NextID(), Schema: "information_schema", Collation: collation.DefaultOf("utf8"), AllPrivileges: true}, nil)
	if err != nil {
		return err
	}
	defer session.Close()
	return do(session)
}

func queryTexts(s *sql.Session, query string) (rows [][]string, err error) {
	var found results.Collector
	err = s.Run([]byte(query), &found)
	for _, row := range found.Rows {
		texts := make([]string, len(row))
		for i := range row {
			texts[i] = string(row[i].Text(nil))
		}
		rows = append(rows, texts)
	}
	return rows, err
}
