package mysqlimport

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// A schema is the definitions of a server's databases.
type schema struct {
	databases []database
	tables    []*table
	programs  []*program
	refusals  []Refusal // definitions that cannot be read, or that MySQL 5.5 cannot represent
}

type database struct{ name, collation string }

// An objectName identifies a definition.
type objectName struct {
	kind           string // as in SHOW CREATE: TABLE, VIEW, PROCEDURE, FUNCTION, TRIGGER or EVENT
	database, name string
}

func (n objectName) String() string { return strings.ToLower(n.kind) + " " + n.path() }
func (n objectName) path() string   { return n.database + "." + n.name }
func (n objectName) quoted() string { return quoteName(n.database) + "." + quoteName(n.name) }

type table struct {
	objectName
	create, engine   string
	columns          []column
	exactDefaults    map[string]string // literals by column, which replace those in create
	indexesStopwords bool              // its FULLTEXT indexes are built without stop words, whatever the target's default
	changesEngine    bool              // the target stores it in another engine
	rows, bytes      int64             // estimates
}

// hasRows reports whether the table stores rows. A MERGE table does not: its rows belong to other tables.
func (t *table) hasRows() bool { return !strings.EqualFold(t.engine, "MRG_MyISAM") }

func (t *table) isTransactional() bool { return strings.EqualFold(t.engine, "InnoDB") }

// A program is a view, routine, trigger or event, with the session settings under which it was created.
type program struct {
	objectName
	create                                 string // in clientCharset
	sqlMode, timeZone                      string
	clientCharset                          string
	connectionCollation, databaseCollation string
	timestamp                              string // "": the current time
}

// A selection says which databases, objects and accounts are imported.
type selection struct {
	database string // "": all
	skipped  []string
	used     map[string]bool // the skipped names that matched something
}

func newSelection(c *Config) *selection {
	return &selection{database: c.Source.Database, skipped: c.Skip, used: map[string]bool{}}
}

func (s *selection) skips(name string) bool {
	found := slices.Contains(s.skipped, name)
	if found {
		s.used[name] = true
	}
	return found
}

func (s *selection) includes(database string) bool {
	return (s.database == "" || s.database == database) && !s.skips(database)
}

// checkUsed returns an error if a name to skip matched nothing, which suggests a typo.
func (s *selection) checkUsed() error {
	for _, name := range s.skipped {
		if !s.used[name] {
			return fmt.Errorf("--skip %s: the source has no such DATABASE, DATABASE.NAME or USER@HOST", name)
		}
	}
	return nil
}

func (s *server) isSystemDatabase(name string) bool {
	return slices.Contains([]string{"mysql", "information_schema", "performance_schema", stateDatabase}, name) ||
		name == "sys" && s.isNewer() || name == "lost+found" || strings.HasPrefix(name, "#mysql50#lost+found") || strings.HasPrefix(name, "#mysql50#.")
}

// readSchema reads the selected definitions.
func (s *server) readSchema(selected *selection) (*schema, error) {
	list, err := s.records("SELECT SCHEMA_NAME AS name, DEFAULT_COLLATION_NAME AS c FROM information_schema.SCHEMATA")
	if err != nil {
		return nil, err
	}
	slices.SortFunc(list, func(a, b record) int { return cmp.Compare(a["name"], b["name"]) })
	sc := &schema{}
	for _, r := range list {
		name := r["name"]
		if s.isSystemDatabase(name) || !selected.includes(name) {
			continue
		}
		sc.databases = append(sc.databases, database{name, oldCharsetName(r["c"])})
		if err := s.readDatabase(sc, name, selected); err != nil {
			return nil, err
		}
	}
	if selected.database != "" && len(sc.databases) == 0 {
		return nil, fmt.Errorf("the %s has no database %s that can be imported", s.side, selected.database)
	}
	return sc, nil
}

func (s *server) readDatabase(sc *schema, name string, selected *selection) error {
	objects, err := s.listObjects(name, selected)
	if err != nil {
		return err
	}
	statuses, err := s.records("SHOW TABLE STATUS FROM " + quoteName(name))
	if err != nil {
		return err
	}
	status := map[string]record{}
	for _, r := range statuses {
		status[r["name"]] = r
	}
	for _, n := range objects {
		switch n.kind {
		case "TABLE":
			err = s.readTable(sc, n, status[n.name])
		case "VIEW", "PROCEDURE", "FUNCTION", "TRIGGER", "EVENT":
			err = s.readProgram(sc, n)
		default:
			sc.refuse(n, "MySQL 5.5 has no such kind of object")
		}
		if e, answered := errors.AsType[*client.Error](err); answered {
			sc.refuse(n, "its definition cannot be read: "+e.Error())
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (sc *schema) refuse(n objectName, reason string) {
	sc.refusals = append(sc.refusals, Refusal{n.String(), reason})
}

// listObjects lists the selected objects of a database, in a fixed order.
func (c *conn) listObjects(db string, selected *selection) (list []objectName, err error) {
	add := func(kind, name string) {
		if n := (objectName{kind, db, name}); !selected.skips(n.path()) {
			list = append(list, n)
		}
	}
	err = c.each([]byte("SHOW FULL TABLES FROM "+quoteName(db)), func(_ []client.Column, v [][]byte) error {
		add(strings.TrimPrefix(string(v[1]), "BASE "), string(v[0]))
		return nil
	})
	if err != nil {
		return nil, err
	}
	triggers, err := c.records("SHOW TRIGGERS FROM " + quoteName(db))
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(triggers, func(a, b record) int { return cmp.Compare(a["table"], b["table"]) })
	for _, r := range triggers {
		if !selected.skips(db + "." + r["table"]) {
			add("TRIGGER", r["trigger"])
		}
	}
	for _, query := range []string{"SELECT type, name" + c.storedRows("PROCEDURE", db), "SELECT 'EVENT' AS type, name" + c.storedRows("EVENT", db)} {
		stored, err := c.records(query)
		if err != nil && !hasCode(err, codeNoSuchTable) {
			return nil, err
		}
		for _, r := range stored {
			add(r["type"], r["name"])
		}
	}
	slices.SortStableFunc(list, func(a, b objectName) int {
		if a.kind == "TRIGGER" && b.kind == "TRIGGER" { // they fire in the order of their creation
			return 0
		}
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name))
	})
	return list, nil
}

func (s *server) readTable(sc *schema, n objectName, status record) error {
	r, err := s.record("SHOW CREATE TABLE " + n.quoted())
	if err != nil {
		return err
	}
	t := &table{objectName: n, create: r["create table"], engine: status["engine"]}
	t.rows, _ = strconv.ParseInt(status["rows"], 10, 64) // NULL: unknown
	t.bytes, _ = strconv.ParseInt(status["data_length"], 10, 64)
	if t.columns, err = s.readColumns(n); err != nil {
		return err
	}
	var reasons []string
	if s.forTarget8 {
		reasons = t.translateFor8(s.is8)
	} else if s.isNewer() {
		reasons = t.translate()
	}
	for _, reason := range reasons {
		sc.refuse(n, reason)
	}
	sc.tables = append(sc.tables, t)
	return nil
}

func (c *conn) readColumns(n objectName) (columns []column, err error) {
	list, err := c.records("SHOW FULL COLUMNS FROM " + n.quoted())
	for _, r := range list {
		columns = append(columns, column{
			name: r["field"], sqlType: strings.TrimSuffix(r["type"], " /* mariadb-5.3 */"), collation: oldCharsetName(r["collation"]),
			nullable: r["null"] == "YES", extra: strings.TrimSuffix(strings.ToLower(r["extra"]), "()"),
		})
	}
	return columns, err
}

func (s *server) readProgram(sc *schema, n objectName) error {
	// SHOW CREATE VIEW omits database names if the view's database is the current one.
	r, err := s.record("USE information_schema; SHOW CREATE " + n.kind + " " + n.quoted())
	if err != nil {
		return err
	}
	p := &program{
		objectName: n, create: cmp.Or(r["create "+strings.ToLower(n.kind)], r["sql original statement"]),
		sqlMode: r["sql_mode"], timeZone: cmp.Or(r["time_zone"], "+00:00"), clientCharset: oldCharsetName(r["character_set_client"]),
		connectionCollation: oldCharsetName(r["collation_connection"]), databaseCollation: oldCharsetName(r["database collation"]),
	}
	if s.forTarget8 && !s.is8 {
		p.sqlMode = modeFor8(p.sqlMode)
	}
	sc.programs = append(sc.programs, p)
	if n.kind == "EVENT" { // CREATE EVENT drops or disables an event whose time has passed, even if it has not run
		p.timestamp, err = s.value("UNIX_TIMESTAMP(created)" + s.storedRow(p) + " AND (execute_at IS NOT NULL OR ends < UTC_TIMESTAMP())")
		if err != nil {
			return err
		}
	}
	if err := s.unescapeComment(p); err != nil {
		return err
	}
	if s.isPanda { // it sends the header in the character set of the body
		return nil
	}
	return s.convertHeader(p)
}

var commentEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\x00", `\0`)

// unescapeComment removes the backslashes that SHOW CREATE adds to a routine's or event's comment, if the program's
// sql_mode would keep them.
func (c *conn) unescapeComment(p *program) error {
	if p.kind == "VIEW" || p.kind == "TRIGGER" || !strings.Contains(p.sqlMode, "NO_BACKSLASH_ESCAPES") {
		return nil
	}
	comment, err := c.value("comment" + c.storedRow(p))
	clause := " COMMENT '" + strings.ReplaceAll(comment, "'", "''") + "'"
	p.create = strings.Replace(p.create, commentEscaper.Replace(clause), clause, 1)
	return err
}

// storedRows returns the FROM and WHERE clauses that select a database's events, or else its routines. MySQL 8 shows an
// event's end in the event's time zone, which is at most 14 hours ahead of UTC.
func (c *conn) storedRows(kind, db string) string {
	from := "mysql.proc"
	switch {
	case c.is8 && kind == "EVENT":
		from = "(SELECT BINARY event_schema db, event_name name, event_comment comment, definer, created, execute_at, ends - INTERVAL 14 HOUR ends " +
			"FROM information_schema.events WHERE event_schema = " + quoteString(db) + ") e"
	case c.is8:
		from = "(SELECT BINARY routine_schema db, routine_name name, routine_comment comment, definer, routine_type type, dtd_identifier result " +
			"FROM information_schema.routines WHERE routine_schema = " + quoteString(db) + ") r"
	case kind == "EVENT":
		from = "mysql.event"
	}
	return " FROM " + from + " WHERE db = " + quoteString(db)
}

// storedRow is storedRows for one routine or event.
func (c *conn) storedRow(p *program) string {
	clauses := c.storedRows(p.kind, p.database) + " AND name = " + quoteString(p.name)
	if p.kind == "EVENT" {
		return clauses
	}
	return clauses + " AND type = " + quoteString(p.kind)
}

// convertHeader converts a routine's or event's header to the character set of its body. SHOW CREATE uses UTF-8 for
// an event's whole header, and for what follows a routine's parameters.
func (c *conn) convertHeader(p *program) error {
	if isASCII(p.create) || p.kind == "VIEW" || p.kind == "TRIGGER" || strings.HasPrefix(p.clientCharset, "utf8") || p.clientCharset == "binary" {
		return nil
	}
	r, err := c.record("SELECT *" + c.storedRow(p))
	if err != nil {
		return err
	}
	if c.is8 {
		return c.convertHeaderParts(p, r)
	}
	header, found := strings.CutSuffix(p.create, r["body"])
	if !found || r == nil {
		return fmt.Errorf("%s changed on the %s while it was read; run the import again", p, c.side)
	}
	start, parameters := 0, "("+r["param_list"]+")"
	if at := strings.Index(header, parameters); at >= 0 && p.kind != "EVENT" {
		start = at + len(parameters)
	}
	converted, err := c.value("CONVERT(" + quoteString(header[start:]) + " USING " + p.clientCharset + ")")
	if err == nil {
		p.create = header[:start] + converted + r["body"]
	}
	return err
}

var nonASCII = regexp.MustCompile(`[^\x00-\x7f]+`)

// convertHeaderParts is convertHeader for MySQL 8, which does not show where the body begins.
func (c *conn) convertHeaderParts(p *program, r record) error {
	parts, done, rest := r["result"]+" "+r["comment"], "", p.create
	if p.kind == "EVENT" {
		parts = r["definer"] + " " + p.name + parts
	}
	for _, text := range nonASCII.FindAllString(parts, -1) {
		converted, err := c.value("CONVERT(" + quoteString(text) + " USING " + p.clientCharset + ")")
		if err != nil {
			return err
		}
		if before, after, found := strings.Cut(rest, text); found {
			done, rest = done+before+converted, after
		}
	}
	p.create = done + rest
	return nil
}

var autoIncrementOption = regexp.MustCompile(` AUTO_INCREMENT=\d+`)

// definitions returns everything that DDL can change, by object.
func (sc *schema) definitions() map[string]string {
	all := map[string]string{}
	for _, d := range sc.databases {
		all["database "+d.name] = d.collation
	}
	for _, t := range sc.tables {
		all[t.String()] = replaceUnquoted(t.create, autoIncrementOption, "")
	}
	for _, p := range sc.programs {
		all[p.String()] = p.create
	}
	for _, r := range sc.refusals {
		all[r.Object] = r.Reason
	}
	return all
}

// firstChange names an object that differs between two readings of a schema, or returns "".
func (sc *schema) firstChange(later *schema) string {
	before, after := sc.definitions(), later.definitions()
	for _, all := range []map[string]string{before, after} {
		for name := range all {
			if before[name] != after[name] {
				return name
			}
		}
	}
	return ""
}
