package mysqld

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

// listConversion returns the lists of a conversion, by title.
func listConversion(t *testing.T, dir string, apply bool) map[string]string {
	var out strings.Builder
	if err := Convert(dir, personality.MySQL84, apply, &out); err != nil {
		t.Fatal(err)
	}
	lists := map[string]string{}
	for list := range strings.SplitSeq(out.String(), "\n\n") {
		title, lines, _ := strings.Cut(list, ":\n")
		lists[title] = strings.Join(strings.Fields(lines), " ")
	}
	return lists
}

func TestConvertListsChangedObjects(t *testing.T) {
	s := start(t)
	dir := s.config.DataDir
	for _, statement := range []string{
		"CREATE TABLE t (n INT, dt DATETIME, b VARBINARY(4), at TIMESTAMP, g INT AS (n + 1)); CREATE TABLE runs (n INT); INSERT t (n, b) VALUES (1, '1')",
		"CREATE FUNCTION Uuid_To_Bin(s TEXT) RETURNS TEXT DETERMINISTIC RETURN 'own'",
		"CREATE FUNCTION lag(s TEXT) RETURNS TEXT DETERMINISTIC RETURN 'own'",                 // only a window function has this name
		"CREATE FUNCTION st_union(s TEXT) RETURNS TEXT DETERMINISTIC RETURN d.uuid_to_bin(s)", // panda lacks this built-in function
		"CREATE FUNCTION my_uuid_to_bin() RETURNS INT DETERMINISTIC BEGIN INSERT runs VALUES (1); RETURN 1; END",
		"CREATE VIEW calls AS SELECT LENGTH(uuid_to_bin('11111111222233334444555555555555')) n",
		"CREATE VIEW qualified AS SELECT d.uuid_to_bin('a') a, st_union('a') b, lag('a') c",
		"CREATE VIEW writes AS SELECT n FROM t JOIN (SELECT my_uuid_to_bin() m) x WHERE n = my_uuid_to_bin()",
		"CREATE PROCEDURE dynamic() PREPARE s FROM 'SELECT UUID_TO_BIN (1)'",
		"CREATE TRIGGER stamps BEFORE UPDATE ON t FOR EACH ROW SET NEW.b = `uuid_to_bin`('a')",
		"CREATE TRIGGER audits AFTER UPDATE ON t FOR EACH ROW DO 1",
		"CREATE EVENT due ON SCHEDULE EVERY 1 SECOND DO INSERT runs VALUES (uuid_to_bin('a'))",
		"CREATE VIEW zero AS SELECT n FROM t WHERE dt = '0000-00-00 00:00:00'",
		"CREATE VIEW zero_above AS SELECT n FROM zero",
		"CREATE TABLE gone (n INT); CREATE VIEW broken AS SELECT n FROM gone; DROP TABLE gone",
		"CREATE VIEW bits AS SELECT b | b x, n + 1 y, CONCAT(n) z, dt FROM t",
		"CREATE VIEW checked AS SELECT n FROM t WHERE n > 0 WITH CHECK OPTION; CREATE VIEW unchecked AS SELECT n FROM checked",
		"CREATE PROCEDURE handles() BEGIN DECLARE EXIT HANDLER FOR 1062 DO 1; BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION DO 2; END; END",
		"CREATE PROCEDURE lenient() DELETE FROM t WHERE dt = '0000-00-00'",
		"SET sql_mode = TRADITIONAL; CREATE PROCEDURE strict() DELETE FROM t WHERE dt = '0000-00-00'",
		`SET sql_mode = ANSI; CREATE PROCEDURE grants() GRANT SELECT ON "t" TO u IDENTIFIED BY 'p'`,
	} {
		s.expect("root", "USE d; SET sql_mode = ''; "+statement, "")
	}
	const state = "SELECT COUNT(*) FROM d.runs; SELECT COUNT(*) FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'mysql'; SELECT n FROM d.calls"
	s.expect("root", "DELETE FROM d.runs", "")
	before := s.ask("root", state)
	s.close()

	const zeroDate = "Incorrect DATETIME value: '0000-00-00 00:00:00'"
	lists := listConversion(t, dir, false)
	for title, want := range map[string]string{
		"will hide": "function d.Uuid_To_Bin called by event d.due called by procedure d.dynamic called by trigger d.stamps called by view d.calls",
		"These will fail": "procedure d.grants: You have an error in your SQL syntax; check the manual that corresponds to your MySQL server version for the right syntax " +
			"to use near 'IDENTIFIED BY 'p'' at line 2 view d.zero: " + zeroDate + " view d.zero_above: " + zeroDate,
		"another type":     "d.bits.x: an integer becomes a binary string",
		"CHECK OPTION":     "d.unchecked",
		"several handlers": "procedure d.handles",
		"NO_ZERO_DATE":     "procedure d.strict",
		"ON DUPLICATE KEY": "d.audits",
		"ON UPDATE":        "d.stamps",
		"generated":        "d.t.g",
	} {
		var got string
		for whole, list := range lists {
			if strings.Contains(whole, title) {
				got += list
			}
		}
		if got != want {
			t.Errorf("%s:\n got %s\nwant %s", title, got, want)
		}
	}
	s = startWith(t, "--no-defaults", "--datadir="+dir)
	s.expect("root", state, before)
	s.close()

	listConversion(t, dir, true)
	s = startWith(t, "--no-defaults", "--datadir="+dir, "--event-scheduler=OFF")
	s.expect("root", "SELECT n FROM d.calls; SELECT * FROM d.qualified", "16 own own own")
	s.expect("root", "SELECT n FROM d.zero_above", "E1525")
	s.expect("root", "CALL d.strict()", "E1292")
	s.expect("root", "CALL d.lenient()", "")
	s.expect("root", "INSERT d.unchecked VALUES (0)", "E1369")
}
