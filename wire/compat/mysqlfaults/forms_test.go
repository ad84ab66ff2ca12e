package mysqlfaults

import (
	"hash/crc32"
	"strconv"
	"strings"
)

// A form is one way to write to the database. Its statements and its effect have these variables:
//
//	{s}       the step: a number that is unique to this use of the form
//	{o}       the step that created the object that this form consumes
//	{m}       an amount
//	{a}, {b}  two accounts
//
// A statement that begins with "!" is sent as text, and any other one is prepared. "@@" is the database.
type form struct {
	name       string
	statements []string
	effect     func(v variables) []change

	// The field `commits` says which statement commits the form under autocommit, counting from 1. The value 0 means that
	// the form needs a transaction.
	commits int
	// The field `alone` means that the form cannot be part of a transaction.
	alone bool
	// The fields `makes` and `takes` name the kind of object that the form creates or consumes. An object is consumed
	// once, and only after its creation was acknowledged.
	makes, takes string
	// The field `fails` is the error that the first statement must get. The transaction continues.
	fails int
	// cleanup is the statement that releases the session's locks or temporary table after an error. A form with a cleanup
	// statement pins its session to a shard.
	cleanup string
}

type variables struct{ s, o, m, a, b int }

// A fact names the rows of a table that share a key.
type fact struct {
	table string
	key   int
}

// An amount is the number of a fact's rows, and the sum of their values.
type amount struct{ rows, sum int }

type change struct {
	fact
	amount
}

func adds(table string, key, rows, sum int) change {
	return change{fact{table, key}, amount{rows, sum}}
}

const accountCount = 20

// factQueries return the key and the value of each row.
var factQueries = map[string]string{
	"accounts": "SELECT id, n FROM @@.accounts WHERE n <> 0",
	"orders":   "SELECT id, n FROM @@.orders",
	"items":    "SELECT order_id, n FROM @@.items",
	"notes":    "SELECT step, IFNULL(order_id, 0) FROM @@.notes",
	"journal":  "SELECT step, n FROM @@.journal",
	"audit":    "SELECT step, n FROM @@.audit",
	"totals":   "SELECT step, n FROM @@.totals",
	"tags":     "SELECT step, n FROM @@.tags",
	"payments": "SELECT step, n FROM @@.payments",
	"tickets":  "SELECT step, 0 FROM @@.tickets",
	"stubs":    "SELECT s.step, IF(t.step = s.step, s.n, 0) FROM @@.stubs s LEFT JOIN @@.tickets t ON t.id = s.ticket",
	"files":    "SELECT step, CRC32(data) FROM @@.files",
	"parts":    "SELECT step, n FROM @@.parts",
	"columns":  "SELECT SUBSTR(column_name, 2), 0 FROM information_schema.columns WHERE table_schema = '@@' AND column_name RLIKE '^c[0-9]'",
	"indexes":  "SELECT SUBSTR(index_name, 2), 0 FROM information_schema.statistics WHERE table_schema = '@@' AND index_name RLIKE '^i[0-9]'",
	"routines": "SELECT SUBSTR(routine_name, 2), 0 FROM information_schema.routines WHERE routine_schema = '@@' AND routine_name RLIKE '^r[0-9]'",
	"users":    "SELECT SUBSTR(user, 2), 0 FROM mysql.user WHERE host = '@@'",
	"tables":   "SELECT SUBSTR(table_name, 2), 0 FROM information_schema.tables WHERE table_schema = '@@' AND table_name RLIKE '^t[0-9]'",
}

func placed(v variables) []change {
	return []change{adds("orders", v.s, 1, 10), adds("items", v.s, 2, 3), adds("notes", v.s, 1, v.s)}
}

func journaled(v variables) []change { return []change{adds("journal", v.s, 1, v.m)} }
func recorded(v variables) []change  { return append(journaled(v), adds("audit", v.s, 1, v.m)) }
func raised(v variables) []change    { return []change{adds("orders", v.o, 0, v.m)} }

func transferred(v variables) []change {
	return []change{adds("accounts", v.a, 0, -v.m), adds("accounts", v.b, 0, v.m)}
}

func sumOfRepeated(number, count int) int {
	return int(crc32.ChecksumIEEE([]byte(strings.Repeat(strconv.Itoa(number), count))))
}

const insertJournal = "INSERT @@.journal (step, n, token) VALUES ({s}, {m}, UUID())"

// transfer surrounds the other forms of a transaction. Its first statement runs before them, and its other statements
// run after them.
var transfer = &form{name: "transfer", statements: []string{
	"UPDATE @@.accounts SET n = n - {m} WHERE id = {a}", "UPDATE @@.accounts SET n = n + {m} WHERE id = {b}", insertJournal},
	effect: func(v variables) []change { return append(transferred(v), journaled(v)...) }}

var rowForms = []*form{
	{name: "INSERT", commits: 1, statements: []string{insertJournal}, effect: journaled},
	{name: "parent and children", makes: "order", effect: placed, statements: []string{
		"INSERT @@.orders (id, n) VALUES ({s}, 10)", "INSERT @@.items (order_id, n) VALUES ({s}, 1), ({s}, 2)", "INSERT @@.notes (step, order_id) VALUES ({s}, {s})"}},
	{name: "INSERT IGNORE", commits: 1, statements: []string{"INSERT IGNORE @@.totals (step, n) VALUES ({s}, {m}), ({s}, 0)"},
		effect: func(v variables) []change { return []change{adds("totals", v.s, 1, v.m)} }},
	{name: "upsert of a new row", commits: 1,
		statements: []string{"INSERT @@.totals (step, n) VALUES ({s}, {m}), ({s}, 1) ON DUPLICATE KEY UPDATE n = n + VALUES(n)"},
		effect:     func(v variables) []change { return []change{adds("totals", v.s, 1, v.m+1)} }},
	{name: "upsert of an old row", commits: 1, takes: "order", effect: raised,
		statements: []string{"INSERT @@.orders (id, n) VALUES ({o}, {m}) ON DUPLICATE KEY UPDATE n = n + VALUES(n)"}},
	{name: "REPLACE with cascades", commits: 1, takes: "order", statements: []string{"REPLACE @@.orders (id, n) VALUES ({o}, {m})"},
		effect: func(v variables) []change {
			return []change{adds("orders", v.o, 0, v.m-10), adds("items", v.o, -2, -3), adds("notes", v.o, 0, -v.o)}
		}},
	{name: "REPLACE with a trigger", commits: 1, statements: []string{"REPLACE @@.tags (step, n) VALUES ({s}, 1), ({s}, {m})"},
		effect: func(v variables) []change { return []change{adds("tags", v.s, 1, v.m), adds("audit", v.s, 1, 1)} }},
	{name: "INSERT SELECT", commits: 1, takes: "order",
		statements: []string{"INSERT @@.journal (step, n) SELECT {s}, n + {m} FROM @@.items WHERE order_id = {o}"},
		effect:     func(v variables) []change { return []change{adds("journal", v.s, 2, 3+2*v.m)} }},
	{name: "joined UPDATE", commits: 1, takes: "order",
		statements: []string{"UPDATE @@.orders o JOIN @@.items i ON i.order_id = o.id SET o.n = o.n + {m}, i.n = i.n + {m} WHERE o.id = {o}"},
		effect:     func(v variables) []change { return append(raised(v), adds("items", v.o, 0, 2*v.m)) }},
	{name: "joined DELETE", commits: 1, takes: "order",
		statements: []string{"DELETE @@.items, @@.notes FROM @@.items JOIN @@.notes USING (order_id) WHERE order_id = {o}"},
		effect:     func(v variables) []change { return []change{adds("items", v.o, -2, -3), adds("notes", v.o, -1, -v.o)} }},
	{name: "UPDATE with cascades", commits: 1, takes: "order", statements: []string{"UPDATE @@.orders SET id = {s} WHERE id = {o}"},
		effect: func(v variables) []change {
			return []change{adds("orders", v.o, -1, -10), adds("orders", v.s, 1, 10), adds("items", v.o, -2, -3), adds("items", v.s, 2, 3), adds("notes", v.o, 0, v.s-v.o)}
		}},
	{name: "DELETE with cascades", commits: 1, takes: "order", statements: []string{"DELETE FROM @@.orders WHERE id = {o}"},
		effect: func(v variables) []change {
			return []change{adds("orders", v.o, -1, -10), adds("items", v.o, -2, -3), adds("notes", v.o, 0, -v.o)}
		}},
	{name: "UPDATE with LIMIT", commits: 1, takes: "order", statements: []string{"UPDATE @@.items SET n = n + {m} WHERE order_id = {o} LIMIT 1"},
		effect: func(v variables) []change { return []change{adds("items", v.o, 0, v.m)} }},
	{name: "UPDATE of a view", commits: 1, takes: "order", statements: []string{"UPDATE @@.open_orders SET n = n + {m} WHERE id = {o}"}, effect: raised},
	{name: "trigger", commits: 1, statements: []string{"INSERT @@.payments (step, source, target, n) VALUES ({s}, {a}, {b}, {m})"},
		effect: func(v variables) []change { return append(transferred(v), adds("payments", v.s, 1, v.m)) }},
	{name: "function in SELECT", commits: 1, statements: []string{"SELECT @@.record({s}, {m})"}, effect: recorded},
	{name: "function in SET", commits: 1, statements: []string{"SET @r = @@.record({s}, {m})"}, effect: recorded},
	{name: "procedure", makes: "order", statements: []string{"CALL @@.place({s})"}, effect: placed},
	{name: "procedure that commits", commits: 1, alone: true, makes: "order", statements: []string{"CALL @@.place_and_commit({s})"}, effect: placed},
	{name: "LAST_INSERT_ID", statements: []string{
		"INSERT @@.tickets (step) VALUES ({s})", "INSERT @@.stubs (ticket, step, n) VALUES (LAST_INSERT_ID(), {s}, {m})"},
		effect: func(v variables) []change { return []change{adds("tickets", v.s, 1, 0), adds("stubs", v.s, 1, v.m)} }},
	{name: "savepoint", effect: journaled, statements: []string{
		insertJournal, "!SAVEPOINT p", "CALL @@.place({s})", "!ROLLBACK TO SAVEPOINT p"}},
	{name: "failed statement", fails: 1062, effect: journaled, statements: []string{
		"INSERT @@.totals (step, n) VALUES ({s}, 1), ({s}, 2)", insertJournal}},
	{name: "BLOB", commits: 1, statements: []string{"INSERT @@.files (step, data) VALUES ({s}, REPEAT({s}, 40 * {m}))"},
		effect: func(v variables) []change { return []change{adds("files", v.s, 1, sumOfRepeated(v.s, 40*v.m))} }},
	{name: "partitions", statements: []string{"INSERT @@.parts (step, n) VALUES ({s}, 1), ({s}, 2)", "UPDATE @@.parts SET n = n + {m} WHERE step = {s}"},
		effect: func(v variables) []change { return []change{adds("parts", v.s, 2, 3+2*v.m)} }},
	{name: "LOAD DATA", commits: 1, statements: []string{"!LOAD DATA INFILE '{file}' INTO TABLE @@.journal (n) SET step = {s}"},
		effect: func(v variables) []change { return []change{adds("journal", v.s, 3, 6)} }},
	{name: "LOAD DATA LOCAL", commits: 1, statements: []string{"!LOAD DATA LOCAL INFILE '{file}' INTO TABLE @@.journal (n) SET step = {s}"},
		effect: func(v variables) []change { return []change{adds("journal", v.s, 3, 6)} }},
	{name: "two statements in one text", statements: []string{"!" + insertJournal + "; INSERT @@.audit (step, n) VALUES ({s}, {m})"}, effect: recorded},
	{name: "PREPARE and user variables", commits: 3, effect: journaled, statements: []string{
		"SET @s = {s}, @m = {m}", "!PREPARE p FROM 'INSERT @@.journal (step, n) VALUES (@s, @m)'", "!EXECUTE p"}},
	{name: "temporary table", commits: 2, cleanup: "!DROP TEMPORARY TABLE IF EXISTS @@.scratch", effect: journaled, statements: []string{
		"!CREATE TEMPORARY TABLE @@.scratch SELECT {s} step, {m} n", "!INSERT @@.journal (step, n) SELECT * FROM @@.scratch", "!DROP TEMPORARY TABLE @@.scratch"}},
	{name: "LOCK TABLES", commits: 2, alone: true, cleanup: "!UNLOCK TABLES", statements: []string{
		"!LOCK TABLES @@.totals WRITE", "INSERT @@.totals (step, n) VALUES ({s}, {m})", "!UNLOCK TABLES"},
		effect: func(v variables) []change { return []change{adds("totals", v.s, 1, v.m)} }},
}

// loadedFile is the input of LOAD DATA.
const loadedFile = "1\n2\n3\n"

func definition(name, statement, makes, takes string, effect func(v variables) []change) *form {
	return &form{name: name, statements: []string{"!" + statement}, commits: 1, alone: true, makes: makes, takes: takes, effect: effect}
}

func created(kind string) func(variables) []change {
	return func(v variables) []change { return []change{adds(kind, v.s, 1, 0)} }
}

func dropped(kind string) func(variables) []change {
	return func(v variables) []change { return []change{adds(kind, v.o, -1, 0)} }
}

// rareForms are expensive. In the facts named "tables", each table's value is its row count.
var rareForms = []*form{
	definition("ALTER TABLE of a parent", "ALTER TABLE @@.orders ADD c{s} INT DEFAULT {m} AFTER id", "column of orders", "", created("columns")),
	definition("DROP COLUMN of a parent", "ALTER TABLE @@.orders DROP c{o}", "", "column of orders", dropped("columns")),
	definition("ALTER TABLE without a key", "ALTER TABLE @@.journal ADD c{s} CHAR(3) FIRST", "column of journal", "", created("columns")),
	definition("DROP COLUMN without a key", "ALTER TABLE @@.journal DROP c{o}", "", "column of journal", dropped("columns")),
	definition("CREATE INDEX", "CREATE INDEX i{s} ON @@.items (n)", "index", "", created("indexes")),
	definition("DROP INDEX", "DROP INDEX i{o} ON @@.items", "", "index", dropped("indexes")),
	definition("CREATE SELECT", "CREATE TABLE @@.t{s} SELECT * FROM @@.accounts", "table", "",
		func(v variables) []change { return []change{adds("tables", v.s, 1, accountCount)} }),
	definition("TRUNCATE", "TRUNCATE TABLE @@.t{o}", "", "table", func(v variables) []change { return []change{adds("tables", v.o, 0, -accountCount)} }),
	definition("DROP TABLE", "DROP TABLE @@.t{o}", "", "table", func(v variables) []change { return []change{adds("tables", v.o, -1, -accountCount)} }),
	definition("RENAME TABLE", "RENAME TABLE @@.t{o} TO @@.t{s}", "", "table",
		func(v variables) []change {
			return []change{adds("tables", v.o, -1, -accountCount), adds("tables", v.s, 1, accountCount)}
		}),
	definition("CREATE PROCEDURE", "CREATE PROCEDURE @@.r{s}() DO 1", "routine", "", created("routines")),
	definition("DROP PROCEDURE", "DROP PROCEDURE @@.r{o}", "", "routine", dropped("routines")),
	definition("CREATE USER", "CREATE USER u{s}@'@@' IDENTIFIED BY 'secret'", "user", "", created("users")),
	definition("DROP USER", "DROP USER u{o}@'@@'", "", "user", dropped("users")),
	definition("transaction of 5 MB", "INSERT @@.files (step, data) SELECT {s}, REPEAT({m} + 100, 85000) FROM @@.accounts", "", "",
		func(v variables) []change {
			return []change{adds("files", v.s, accountCount, accountCount*sumOfRepeated(v.m+100, 85000))}
		}),
}
