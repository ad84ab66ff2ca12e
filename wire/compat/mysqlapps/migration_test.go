package mysqlapps

import (
	"fmt"
	"regexp"
	"strings"
)

// An object is a view, a routine or a trigger.
type object struct {
	name       string // with its kind, as in "VIEW v3"
	definition *node
}

func (g *generator) define(name string, definition *node) {
	g.objects = append(g.objects, object{name, definition})
	g.run(0, definition)
}

// migrate emits the changes to stored objects that deploying a new application version would make.
func (g *generator) migrate() {
	if g.hidden != 0 { // a view cannot be created over a temporary table
		return
	}
	o := pick(g, g.objects...)
	kind, name, _ := strings.Cut(o.name, " ")
	switch p := g.IntN(100); {
	case p < 25:
		g.run(0, "DROP ", kind, pick(g, " ", " IF EXISTS "), name)
		g.run(0, o.definition)
	case p < 30:
		g.run(0, o.definition) // fails
	case p < 40:
		g.emit(&statement{node: seq("SHOW CREATE ", o.name), readOnly: true, advisory: true})
	case p < 47 && (kind == "FUNCTION" || kind == "PROCEDURE"):
		g.run(0, "ALTER ", o.name, pick(g, " COMMENT 'changed'", " SQL SECURITY INVOKER", " READS SQL DATA"))
		g.catalog("ROUTINES", "ROUTINE_SCHEMA", "ROUTINE_NAME, ROUTINE_TYPE, DATA_TYPE, SQL_DATA_ACCESS, SECURITY_TYPE, ROUTINE_COMMENT")
	case p < 52 && !g.mysql8 && (kind == "FUNCTION" || kind == "PROCEDURE"): // as after a restore of the database mysql
		g.run(0, "UPDATE mysql.proc SET comment = 'restored' WHERE db = DATABASE() AND name = '", name, "'")
		g.catalog("ROUTINES", "ROUTINE_SCHEMA", "ROUTINE_NAME, ROUTINE_TYPE, DATA_TYPE, IS_DETERMINISTIC, ROUTINE_COMMENT")
	case p < 55:
		g.catalog("PARAMETERS", "SPECIFIC_SCHEMA", "SPECIFIC_NAME, ORDINAL_POSITION, PARAMETER_MODE, PARAMETER_NAME, DATA_TYPE")
		g.catalog("TRIGGERS", "TRIGGER_SCHEMA", "TRIGGER_NAME, EVENT_MANIPULATION, EVENT_OBJECT_TABLE, ACTION_TIMING")
	case p < 60:
		g.run(0, pick(g, "SIGNAL SQLSTATE '45000'", "SIGNAL SQLSTATE '01000'", "SIGNAL SQLSTATE '00000'", "SIGNAL absent", "RESIGNAL"),
			g.maybe(70, " SET ", pick(g, "MESSAGE_TEXT = @s", "MESSAGE_TEXT = NULL", "MYSQL_ERRNO = @i", "MYSQL_ERRNO = 0", "TABLE_NAME = REPEAT('x', 70)", "MYSQL_ERRNO = 1, MYSQL_ERRNO = 2")))
	case p < 66:
		g.faultyProgram()
	case p < 84:
		g.misplaceStatement()
		g.misplaceStatement()
	default:
		g.manageEvent()
	}
}

// catalog reads the application's rows of a table of information_schema.
func (g *generator) catalog(table, schemaColumn, columns string) {
	g.emit(&statement{node: seq("SELECT ", columns, " FROM information_schema.", table, " WHERE ", schemaColumn, " = DATABASE()"), readOnly: true})
}

var validSchedule = regexp.MustCompile(`^(AT |EVERY [12] .* ENDS )'2037`)

// manageEvent creates, changes or drops an event. None of these events runs.
func (g *generator) manageEvent() {
	name := pick(g, "e1", "e1", "e2")
	schedule := pick(g,
		seq("AT '2037-01-01 00:00:00'", g.maybe(50, " + INTERVAL ", pick(g, "1 DAY", "90 MINUTE"))),
		seq("AT ", pick(g, "'2001-01-01 00:00:00'", "'2001-01-01 00:00:00'", "'soon'", "NULL")),
		seq("EVERY ", pick(g, "1 DAY", "2 WEEK", "1 MONTH", "'1:30' HOUR_MINUTE", "'1-2' YEAR_MONTH", "10 SECOND", "0 HOUR",
			"1 YEAR", "2 QUARTER", "'1 12' DAY_HOUR", "'1 2:30' DAY_MINUTE", "'1 2:3:4' DAY_SECOND", "'2:3:4' HOUR_SECOND", "'3:4' MINUTE_SECOND", "5 MICROSECOND"), " STARTS '2036-01-31 10:00:00'",
			" ENDS ", pick(g, "NULL", "'2037-01-01 00:00:00'", "'2037-06-01 00:00:00'", "'2035-01-01 00:00:00'")))
	options := seq(g.maybe(40, " ON COMPLETION ", pick(g, "", "NOT "), "PRESERVE"))
	status := seq(g.maybe(40, pick(g, " ENABLE", " DISABLE")), g.maybe(30, " COMMENT 'nightly'"))
	body := fmt.Sprint(" DO DELETE FROM ", pick(g, g.tables...).name, " WHERE id > 1000000")
	switch g.IntN(5) {
	case 0, 1, 2:
		exists := g.maybe(50, "IF NOT EXISTS ")
		if strings.Contains(schedule.String(), "2001") { // MySQL drops such an event before it looks at the name
			exists = seq("IF NOT EXISTS ")
		}
		if !strings.Contains(schedule.String(), "2001") && !validSchedule.MatchString(schedule.String()) { // panda looks at the name first
			exists = nil
		}
		g.emit(&statement{node: seq("CREATE EVENT ", exists, name, " ON SCHEDULE ", schedule, options, status, body), anyError: true})
		if g.chance(50) {
			g.run(0, "ALTER EVENT ", name, g.maybe(50, " ON SCHEDULE EVERY 3 HOUR STARTS '2036-02-01 00:00:00' ENDS '2036-03-01 00:00:00'"), g.maybe(30, " RENAME TO ", map[string]string{"e1": "e2", "e2": "e1"}[name]), " DISABLE", g.maybe(30, body))
		}
	case 3:
		g.emit(&statement{node: seq("ALTER EVENT ", name, " ON SCHEDULE ", schedule, options, status), anyError: true})
	default:
		g.run(0, "DROP EVENT ", g.maybe(50, "IF EXISTS "), name)
	}
	g.emit(&statement{node: seq("SHOW CREATE EVENT ", name), readOnly: true, advisory: true})
	g.catalog("EVENTS", "EVENT_SCHEMA", "EVENT_NAME, EVENT_TYPE, EXECUTE_AT, INTERVAL_VALUE, INTERVAL_FIELD, STARTS, ENDS, STATUS, ON_COMPLETION, EVENT_COMMENT")
}

// misplacedStatements are statements that at least one kind of stored program does not allow at its end.
var misplacedStatements = []string{"COMMIT", "SELECT 1", "RETURN 1", "LEAVE absent", "ITERATE absent", "OPEN absent", "FETCH absent INTO absent", "SET absent = 1", "SELECT 1 INTO absent",
	"SET NEW.id = 1", "SET OLD.id = 1", "SET @i = NEW.absent", "SET autocommit = 1", "SIGNAL absent", "LOCK TABLES t0 READ", "PREPARE s FROM 'DO 1'", "FLUSH TABLES", "USE mysql", "DROP PROCEDURE p0",
	"DECLARE late INT", "BEGIN DECLARE twice INT; DECLARE twice INT; END", "BEGIN DECLARE v CHAR(1); DO (SELECT 1 FROM t0 LIMIT v); END", "BEGIN DECLARE EXIT HANDLER FOR absent BEGIN END; END",
	"BEGIN DECLARE EXIT HANDLER FOR 1062, 1062 BEGIN END; END", "BEGIN DECLARE c CONDITION FOR 1062; SIGNAL c; END", "TRUNCATE t0", "SET NAMES latin1",
	"CREATE PROCEDURE inner_one() BEGIN END", "CREATE TRIGGER inner_one BEFORE INSERT ON t0 FOR EACH ROW BEGIN END", "ALTER FUNCTION f0 COMMENT ''", "CREATE EVENT e9 ON SCHEDULE EVERY 1 DAY DO DO 1",
	"BEGIN DECLARE v INT; CREATE VIEW inner_one AS SELECT v; END", "DO (SELECT 1 FROM t0 LIMIT absent)", "twice: BEGIN twice: BEGIN END; END", "BEGIN DECLARE password INT; SET password = 'a'; END",
	"BEGIN DECLARE c CONDITION FOR 1062; DECLARE c CONDITION FOR 1048; END", "BEGIN DECLARE c CURSOR FOR SELECT 1; DECLARE c CURSOR FOR SELECT 2; END", "SET @i = OLD.id", "SET @i = NEW.id"}

// failingFunction defines a function with a mistake that only a call reveals, and calls it with right and wrong arguments.
func (g *generator) failingFunction() {
	g.run(0, "CREATE FUNCTION failing(n INT) RETURNS INT ", pick(g, "", "NOT "), "DETERMINISTIC BEGIN ",
		"DECLARE message TEXT DEFAULT REPEAT('x', ", pick(g, "10", "300"), "); IF n = 1 THEN RETURN 1; END IF; ",
		pick(g, "", "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = message; ", "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = n; "), "END")
	g.emit(&statement{node: seq("SHOW CREATE FUNCTION failing"), readOnly: true, advisory: true})
	for range 3 {
		g.read("SELECT failing(", pick(g, "0", "0", "1", "5000", "", "1, 2", "(1, 2)"), ") AS n")
	}
	g.run(0, "DROP FUNCTION failing")
}

// faultyProgram defines a copy of an object with a mistake.
func (g *generator) faultyProgram() {
	o := pick(g, g.objects...)
	kind, name, _ := strings.Cut(o.name, " ")
	faulty := g.mistake(o.definition).String()
	g.emit(&statement{node: seq(strings.Replace(faulty, " "+name, " faulty", 1)), anyError: true})
	g.run(0, "DROP ", kind, " IF EXISTS faulty")
}

// misplaceStatement defines a program that has only a misplaced statement.
func (g *generator) misplaceStatement() {
	body := " BEGIN " + pick(g, misplacedStatements...) + "; "
	definer := pick(g, "", "", "DEFINER = root@localhost ")
	kind := pick(g, "PROCEDURE", "FUNCTION", "TRIGGER")
	switch kind {
	case "PROCEDURE":
		body = pick(g, "()", "()", "()", "(twice INT, twice INT)") + body
	case "FUNCTION":
		body = "() RETURNS INT" + body + pick(g, "RETURN 1; ", "RETURN 1; ", "")
	default:
		body = fmt.Sprint(pick(g, " BEFORE ", " AFTER "), pick(g, "INSERT", "UPDATE", "DELETE"), " ON digits FOR EACH ROW", strings.ReplaceAll(body, ".id", ".i1"))
	}
	g.emit(&statement{node: seq("CREATE ", definer, kind, " faulty", body, "END"), anyError: true})
	g.run(0, "DROP ", kind, " IF EXISTS faulty")
}

// mistake returns a copy of a statement with an error that a programmer might make. If it still runs, its result may be
// undefined.
func (g *generator) mistake(n *node) *node {
	n = n.copy(map[*node]*node{}, false)
	var expressions, parts []*node
	n.walk(func(n *node) bool {
		if n.class != none {
			expressions = append(expressions, n)
		}
		if n.tag != nil || n.optional {
			parts = append(parts, n)
		}
		return true
	})
	switch p := g.IntN(100); {
	case p < 25 && parts != nil:
		pick(g, parts...).removed = true
	case p < 50 && parts != nil:
		part := pick(g, parts...)
		copied := *part
		*part = *seq(&copied, map[bool]string{true: ", "}[part.tag != nil], &copied)
	case expressions != nil:
		*pick(g, expressions...) = node{text: pick(g, "absent", "absent.id", "a1.absent", "id", "a1.id", "SUM(COUNT(*))", "(1, 2)", "(SELECT 1, 2)", "absent(1)", "LEFT('a')", "(SELECT 1 FROM absent)")}
	}
	return seq(n.String())
}

// unknownName returns a copy of a write statement in which one column name is replaced with an unknown one. If the
// statement names no column, the copy is unchanged.
func (g *generator) unknownName(n *node) *node {
	n = n.copy(map[*node]*node{}, false)
	var columns []*node
	n.walk(func(n *node) bool {
		if n.column != nil {
			columns = append(columns, n)
		}
		return true
	})
	if columns != nil {
		pick(g, columns...).text += "x"
	}
	return n
}
