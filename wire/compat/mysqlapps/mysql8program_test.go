package mysqlapps

import "fmt"

// The steps in this file use stored programs of MySQL 8 that live for a few statements.

// failures raise an error, a warning or nothing in the procedure of reportConditions.
var failures = []string{"INSERT INTO side VALUES (p, 1)", "INSERT IGNORE INTO side VALUES (p, 1), (p + 1, 300)", "UPDATE side SET n = n + 100 * p ORDER BY id", "INSERT INTO side VALUES (NULL, p)",
	"SELECT n INTO v FROM side WHERE id >= p ORDER BY id", "SET v = p * 100", "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'refused', TABLE_NAME = 'orders'",
	"SIGNAL SQLSTATE '01000' SET MYSQL_ERRNO = 1000", "SIGNAL SQLSTATE '02000'", "CASE p WHEN 1 THEN DO 1; END CASE", "RESIGNAL"}

// reportConditions calls a procedure whose nested handlers read a condition, and may pass it on. It never misuses
// GET DIAGNOSTICS, because MySQL then skips the handlers, or raises the handled condition again.
func (g *generator) reportConditions() {
	g.run(0, "CREATE TABLE side (id INT PRIMARY KEY, n TINYINT) SELECT 1 AS id, 1 AS n")
	handler := func(variable string) *node {
		area := pick(g, "", "CURRENT ", "STACKED ")
		return opt("DECLARE ", pick(g, "CONTINUE", "EXIT"), " HANDLER FOR ", pick(g, "SQLEXCEPTION", "SQLEXCEPTION, SQLWARNING, NOT FOUND", "SQLWARNING, 1062"), " BEGIN GET ", area, "DIAGNOSTICS total = NUMBER; GET ", area,
			"DIAGNOSTICS CONDITION ", pick(g, "1", "total"), " item = ", pick(g, "MYSQL_ERRNO", "MESSAGE_TEXT", "RETURNED_SQLSTATE", "CLASS_ORIGIN", "SUBCLASS_ORIGIN", "TABLE_NAME"),
			"; SET ", variable, " = CONCAT_WS(' ', total, item); ", g.maybe(50, "RESIGNAL", g.maybe(30, " SQLSTATE '45001'"), g.maybe(50, " SET ", pick(g, "MESSAGE_TEXT = 'passed on'", "MYSQL_ERRNO = 5000")), "; "), "END; ")
	}
	for range 3 {
		g.run(0, "CREATE PROCEDURE failing(p INT) BEGIN DECLARE v, total TINYINT; DECLARE item TEXT; ", handler("@other"), "BEGIN ", handler("@result"), pick(g, failures...), "; END; ",
			g.maybe(50, "DELETE FROM side WHERE id > p; GET DIAGNOSTICS @out_i = ROW_COUNT; "), "END")
		for range 2 {
			g.emit(&statement{node: seq("CALL failing(", 1+g.IntN(3), ")"), changesSide: true, writes: g.tables[0].bit})
		}
		g.run(0, "DROP PROCEDURE failing")
	}
	g.run(0, "DROP TABLE side")
}

// runEvent lets the scheduler run an event, which must use the settings of the session that created it.
func (g *generator) runEvent() {
	c := &column{columnType: pick(g, columnTypes...)}
	g.run(0, "CREATE TABLE side (c ", c.sql, " NULL, note TEXT)")
	g.run(0, "CREATE EVENT side_job ON SCHEDULE AT NOW() + INTERVAL 1 SECOND", g.maybe(50, " ON COMPLETION PRESERVE"), " DISABLE DO BEGIN ", // the session's clock is in the past
		"DECLARE EXIT HANDLER FOR SQLEXCEPTION INSERT INTO side (note) VALUES ('refused'); INSERT INTO side VALUES (", pick(g, append([]string{g.valueOf(c)}, sloppyValues[c.class]...)...),
		", CONCAT_WS(' ', @@sql_mode, FROM_UNIXTIME(86400), COLLATION('a'), @s IS NULL)); END")
	g.run(0, "CREATE PROCEDURE side_wait() BEGIN DECLARE tries INT DEFAULT 0; ALTER EVENT side_job ENABLE; SET GLOBAL event_scheduler = ON; ",
		"REPEAT COMMIT; SET tries = tries + 1 + SLEEP(0.01); UNTIL tries = 1000 OR EXISTS (SELECT 1 FROM side) END REPEAT; SET GLOBAL event_scheduler = OFF; END")
	g.onSide("CALL side_wait()")
	g.run(0, "DROP PROCEDURE side_wait")
	g.run(0, "DROP EVENT IF EXISTS side_job")
	g.run(0, "DROP TABLE side")
}

// callPrepared binds strings to the parameters of routines.
func (g *generator) callPrepared() {
	c := new(column)
	c.columnType, _ = pickIf(g, columnTypes, func(t columnType) bool { return !t.bits })
	g.run(0, "CREATE FUNCTION carried(p ", c.sql, ") RETURNS ", c.sql, " DETERMINISTIC RETURN p")
	g.run(0, "CREATE PROCEDURE narrow(", pick(g, "IN", "OUT", "INOUT"), " p ", c.sql, ") SET p = COALESCE(carried(p), ", g.valueOf(c), ")")
	for _, text := range []string{"SELECT carried(?) AS x", "CALL narrow(?)"} {
		g.run(0, "PREPARE bound FROM '", text, "'")
		g.run(0, "SET @result = CONCAT(", g.storedValue(c), ")")
		g.run(g.tables[0].bit, "EXECUTE bound USING @result")
	}
	g.run(0, "DROP PROCEDURE narrow")
	g.run(0, "DROP FUNCTION carried")
}

// dropDependency uses a view and a trigger before and after a migration removes something that they need.
func (g *generator) dropDependency() {
	g.run(0, "CREATE TABLE side (id INT PRIMARY KEY, n INT, note INT) SELECT 1 AS id")
	g.run(0, "CREATE TABLE other (n INT)")
	g.run(0, "CREATE FUNCTION carried(p INT) RETURNS INT READS SQL DATA RETURN p + (SELECT COUNT(n) FROM other)")
	g.run(0, "CREATE VIEW flags AS SELECT id, n FROM side WHERE carried(id) > 0", g.maybe(30, " WITH CHECK OPTION"))
	g.run(0, "CREATE TRIGGER side_add ", pick(g, "BEFORE", "BEFORE", "AFTER"), pick(g, " INSERT", " UPDATE"), " ON side FOR EACH ROW SET NEW.note = ", pick(g, "(SELECT NEW.id)", "OLD.id"))
	for i := range 6 {
		if i == 2 {
			g.run(0, pick(g, "DROP TABLE other", "DROP FUNCTION carried", "ALTER TABLE other RENAME COLUMN n TO m", "ALTER TABLE side DROP note"))
		}
		g.emit(&statement{node: seq(pick(g, "SELECT * FROM flags", fmt.Sprint("INSERT INTO flags VALUES (", i+2, ", 0)"), "UPDATE flags SET n = id")), changesSide: true})
	}
	g.run(0, "DROP VIEW flags")
	g.run(0, "DROP FUNCTION IF EXISTS carried")
	g.run(0, "DROP TABLE IF EXISTS side, other")
}
