package sql_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/compat/sqlscript"
)

const kindsFile = "testdata/kinds.txt"

const kindsFixture = `CREATE DATABASE k; CREATE DATABASE k2; USE k;
	CREATE TABLE marker (a INT) ENGINE=InnoDB; CREATE TABLE fires (a INT) ENGINE=MyISAM;
	CREATE TABLE t (a INT, KEY i (a)) ENGINE=MyISAM; CREATE TABLE u (a INT) ENGINE=MyISAM; INSERT INTO u VALUES (1);
	CREATE VIEW v AS SELECT 1; CREATE PROCEDURE p() DO 1; CREATE FUNCTION f() RETURNS INT RETURN 1;
	CREATE TRIGGER g BEFORE DELETE ON t FOR EACH ROW DO 1; CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1;
	CREATE USER someone; GRANT ALL ON *.* TO plain@localhost WITH GRANT OPTION; REVOKE SUPER ON *.* FROM plain@localhost`

// A kindExample is a line of kindsFile.
type kindExample struct{ outcomes, statement, before, undo string }

// A situation runs an example on a new connection, and returns the outcome.
type situation struct {
	name, user  string
	enter, exit string // run by root on another connection
	run         func(c *mysqld.Conn, e *kindExample) string
}

var situations = []situation{
	{"transaction", "root", "DO 0", "DELETE FROM marker", func(c *mysqld.Conn, e *kindExample) string {
		outcome := e.runAfter(c, "BEGIN; INSERT INTO marker VALUES (1)")
		c.Each("ROLLBACK; UNLOCK TABLES", nil)
		if answer, err := c.Ask("SELECT * FROM k.marker"); err != nil || len(answer.Rows) > 0 {
			outcome += "+commit"
		}
		return outcome
	}},
	{"PREPARE", "root", "DO 0", "DO 0", func(c *mysqld.Conn, e *kindExample) string {
		return outcomeOf(c, "PREPARE s FROM "+strconv.Quote(e.statement))
	}},
	{"LOCK TABLES", "root", "DO 0", "DO 0", func(c *mysqld.Conn, e *kindExample) string {
		return e.runAfter(c, "LOCK TABLES t WRITE, u WRITE")
	}},
	{"read lock", "root", "DO 0", "DO 0", func(c *mysqld.Conn, e *kindExample) string {
		return e.runAfter(c, "FLUSH TABLES WITH READ LOCK")
	}},
	{"trigger", "root", "DO 0", "DROP TRIGGER IF EXISTS x", func(c *mysqld.Conn, e *kindExample) string {
		return outcomeOf(c, "CREATE TRIGGER x BEFORE INSERT ON fires FOR EACH ROW BEGIN "+e.statement+"; END")
	}},
	{"read_only", "plain", "SET GLOBAL read_only = 1", "SET GLOBAL read_only = 0", func(c *mysqld.Conn, e *kindExample) string {
		return e.runAfter(c, "DO 0")
	}},
	{"warning", "root", "DO 0", "DO 0", func(c *mysqld.Conn, e *kindExample) string {
		c.Each(e.before, nil)
		c.Each("DO CAST('x' AS SIGNED)", nil)
		outcome := outcomeOf(c, e.statement)
		if answer, err := c.Ask("SHOW WARNINGS"); err != nil || len(answer.Rows) > 0 && string(answer.Rows[0][1]) == "1292" {
			outcome += "+kept"
		}
		return outcome
	}},
}

func (e *kindExample) runAfter(c *mysqld.Conn, setup string) string {
	if outcome := outcomeOf(c, setup); outcome != "ok" {
		return "setup:" + outcome
	}
	c.Each(e.before, nil) // the statement may be refused in this situation
	return outcomeOf(c, e.statement)
}

func outcomeOf(c *mysqld.Conn, statements string) string {
	var refused *mysqld.Error
	if err := c.Each(statements, nil); errors.As(err, &refused) {
		return fmt.Sprint(refused.Code)
	} else if err != nil {
		return err.Error()
	}
	return "ok"
}

// kindDifferences lists where panda differs on purpose. The patterns match "statement, in situation: panda's outcome".
var kindDifferences = []struct{ pattern, reason string }{
	{`^(\w+ SERVER|DROP TABLESPACE|CREATE FUNCTION .* SONAME|(UN)?INSTALL PLUGIN) .*: 1235`, "no such engines or libraries can be loaded"},
	{`^(ALTER DATABASE k2 CHARACTER|\w+ SERVER|SHOW PROFILES).*, in trigger`, "it would commit or send rows in the middle of a statement"},
	{`^(ALTER DATABASE|DROP TRIGGER|REPAIR TABLE) .*, in read_only: 1290`, "it changes files, which 5.5.9 overlooks"},
	{`^ALTER DATABASE k2 UPGRADE .*: (1192|1223)`, "both servers refuse it, but they run their checks in a different order"},
	{`^(\w+ USER|GRANT|REVOKE|SET PASSWORD|FLUSH PRIVILEGES).*, in LOCK TABLES: ok`, "the grant tables need not be among the locked ones"},
	{`^DROP TABLE w, in read lock: ok`, "the table is temporary"},
	{`^RESIGNAL, in warning: 1645`, "the error replaces the earlier warnings, like any other"},
}

var quotedXID = regexp.MustCompile(`^XA \w+ ('\w+')`)

func isKindDifference(found string) bool {
	return slices.ContainsFunc(kindDifferences, func(d struct{ pattern, reason string }) bool { return regexp.MustCompile(d.pattern).MatchString(found) })
}

// TestStatementKinds runs a statement of every kind in each situation, and compares the outcomes with those recorded
// from MySQL 5.5.9.
func TestStatementKinds(t *testing.T) {
	text, err := os.ReadFile(kindsFile)
	if err != nil {
		t.Fatal(err)
	}
	socket := sqlscript.StartServer(t)
	connect := func(user, setup string) *mysqld.Conn {
		c, err := mysqld.Dial(socket, user)
		if err == nil {
			c.Within(5 * time.Minute)
			err = c.Each(setup, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	root := connect("root", kindsFixture)
	defer root.Close()
	untried := slices.Clone(ast.AllProperties)
	lines := strings.Split(string(text), "\n")
	for n, line := range lines {
		if line == "" || line[0] == '#' {
			continue
		}
		fields := append(strings.Split(line, "| "), "", "")
		e := &kindExample{fields[0], strings.TrimSpace(fields[1]), fields[2], fields[3]}
		kind := kindOf(t, e.statement)
		untried = slices.DeleteFunc(untried, func(p *ast.Properties) bool { return p == kind })
		recorded, outcomes := append(strings.Fields(e.outcomes), make([]string, len(situations))...), ""
		for i, s := range situations {
			root.Each(s.enter, nil)
			c := connect(s.user, "USE k")
			outcome := s.run(c, e)
			if xid := quotedXID.FindStringSubmatch(e.statement); xid != nil { // the server would free the name only some time after Close
				c.Each("XA END "+xid[1], nil)
				c.Each("XA ROLLBACK "+xid[1], nil)
			}
			c.Close()
			root.Each(s.exit, nil)
			root.Each(e.undo, nil) // the undo fails if the statement itself failed
			outcomes += fmt.Sprintf("%-*s ", max(len(s.name), 7), outcome)
			found := fmt.Sprintf("%s, in %s: %s", e.statement, s.name, outcome)
			if outcome != recorded[i] && !*sqlscript.Rewrite && !isKindDifference(found) {
				t.Errorf("%s:%d: %s; MySQL: %s", kindsFile, n+1, found, recorded[i])
			}
		}
		lines[n] = fmt.Sprintf("%-68s%s", outcomes, line[len(e.outcomes):])
	}
	for _, kind := range untried {
		t.Errorf("%s has no example of %s (kind %d)", kindsFile, kind.Name, kind.Number)
	}
	if *sqlscript.Rewrite {
		if err := os.WriteFile(kindsFile, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func kindOf(t *testing.T, text string) *ast.Properties {
	statement, _, err := parser.Parse([]byte(text), &parser.Options{})
	if err != nil {
		statement, _, err = parser.Parse([]byte(text), &parser.Options{Program: true})
	}
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return ast.PropertiesOf(statement)
}
