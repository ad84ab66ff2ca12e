package mysqlsql

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// startWithUser starts panda with the database d, and an account named app that has all privileges but SUPER.
func startWithUser(t *testing.T) (server *mysqld.Server, app *mysqld.Conn) {
	server = mysqld.StartPanda(t, mysqld.NewDir(t), "--innodb-flush-log-at-trx-commit=0")
	server.Must("CREATE DATABASE d; USE d; CREATE TABLE t (a INT); GRANT ALL ON *.* TO app@localhost WITH GRANT OPTION; REVOKE SUPER ON *.* FROM app@localhost")
	app, err := server.As("app")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { app.Close() })
	app.Within(2 * time.Minute)
	wantAnswer(t, app, "USE d", "")
	return server, app
}

// codeOrRows is an error's code, or else the rows.
func codeOrRows(rows [][][]byte, err error) string {
	var refused *mysqld.Error
	switch {
	case errors.As(err, &refused):
		return fmt.Sprint("error ", refused.Code)
	case err != nil:
		return err.Error()
	}
	return strings.Trim(fmt.Sprintf("%s", rows), "[]")
}

func wantAnswer(t *testing.T, c *mysqld.Conn, statements, want string) {
	t.Helper()
	if got := codeOrRows(c.Rows(statements)); got != want {
		t.Errorf("%s: %q, want %q", statements, got, want)
	}
}

func TestReadOnly(t *testing.T) {
	server, app := startWithUser(t)
	server.Must("CREATE PROCEDURE old() SQL SECURITY INVOKER INSERT INTO t VALUES (1); CREATE EVENT old ON SCHEDULE EVERY 1 DAY DO DO 1; CREATE USER w@localhost")
	server.Must("CREATE FUNCTION writes() RETURNS INT SQL SECURITY INVOKER BEGIN DELETE FROM t; RETURN 1; END")
	wantAnswer(t, app, "BEGIN; INSERT INTO t VALUES (1)", "")
	server.Must("SET GLOBAL read_only = 1")
	for _, statement := range []string{
		"COMMIT", "INSERT INTO t VALUES (1)", "UPDATE t SET a = 2", "DELETE x FROM t x", "TRUNCATE t", "SELECT writes()", "CALL old()",
		"LOCK TABLES t WRITE", "OPTIMIZE TABLE t", "CREATE TABLE u (a INT)", "DROP DATABASE d",
		"CREATE PROCEDURE p() DO 1", "ALTER PROCEDURE old COMMENT 'x'", "DROP PROCEDURE old",
		"CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1", "ALTER EVENT old DISABLE", "DROP EVENT old",
		"CREATE USER x", "DROP USER w@localhost", "GRANT SELECT ON d.* TO w@localhost", "SET PASSWORD = PASSWORD('x')",
	} {
		wantAnswer(t, app, statement, "error 1290")
	}
	wantAnswer(t, app, "CREATE TEMPORARY TABLE own (b INT); INSERT INTO own VALUES (1); UPDATE own, t SET b = a; DELETE x FROM own x; DROP TABLE own", "")
	wantAnswer(t, app, "LOCK TABLES t READ; SELECT COUNT(*) FROM t; UNLOCK TABLES", "0")
	server.Must("INSERT INTO t VALUES (1)")
}

// A failed COM_CHANGE_USER resets the session, and the client keeps its account and its database.
func TestFailedChangeUser(t *testing.T) {
	_, app := startWithUser(t)
	type request struct{ token, database string }
	change := func(r request) string {
		err := app.Send([]byte("\x11root\x00\x00" + r.database + "\x00"))
		if err == nil {
			_, err = app.Receive() // a new scramble
		}
		if err == nil {
			err = app.Reply([]byte(r.token))
		}
		if err != nil {
			t.Fatal(err)
		}
		_, err = app.Receive()
		return codeOrRows(nil, err)
	}
	wrongPassword := request{token: strings.Repeat("x", 20)}
	for request, want := range map[request]string{wrongPassword: "error 1045", {database: "missing"}: "error 1049"} {
		wantAnswer(t, app, "SET @v = 1; BEGIN; INSERT INTO t VALUES (1)", "")
		if got := change(request); got != want {
			t.Errorf("%q: %s, want %s", request, got, want)
		}
		wantAnswer(t, app, "SELECT ISNULL(@v), DATABASE(), CURRENT_USER(), COUNT(*) FROM t", "1 d app@localhost 0")
	}
	change(wrongPassword)
	change(wrongPassword)
	if _, err := app.Receive(); err != io.EOF {
		t.Errorf("after four failures: %v, want the connection closed", err)
	}
}

func TestFailedChangeUserClosesTheConnectionUnder84(t *testing.T) {
	c, err := mysqld.StartPanda(t, t.TempDir(), "--panda-mysql-version=8.4").As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.Within(time.Minute)
	err = c.Send([]byte("\x11root\x00\x00missing\x00"))
	for err == nil {
		if _, err = c.Receive(); err == nil { // a new scramble
			err = c.Reply(nil)
		}
	}
	if _, next := c.Receive(); codeOrRows(nil, err) != "error 1049" || next != io.EOF {
		t.Errorf("%v, and then %v", err, next)
	}
}

// A program that sleeps while it holds a named lock must release the lock when it dies.
func TestSleepEndsWithItsClient(t *testing.T) {
	server, app := startWithUser(t)
	wantAnswer(t, app, "SELECT GET_LOCK('leader', 0), SLEEP(1.1)", "1 0")
	if err := app.Send([]byte("\x03SELECT SLEEP(600)")); err != nil {
		t.Fatal(err)
	}
	app.Close()
	if rows := server.Query("SELECT GET_LOCK('leader', 60)"); string(rows[0][0]) != "1" {
		t.Error("the lock is still held")
	}
}

func TestMoreResultsAreAnnouncedBeforeTheRows(t *testing.T) {
	server, _ := startWithUser(t)
	server.Must("CREATE PROCEDURE p() SHOW CREATE DATABASE d")
	for statements, want := range map[string]bool{"SELECT 1": false, "SELECT 1; SELECT 2": true, "CALL d.p()": true} {
		c, err := server.As("root")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.Within(2 * time.Minute)
		err = c.Send([]byte("\x03" + statements))
		for ends := 0; ends < 2 && err == nil; {
			var p []byte
			if p, err = c.Receive(); err == nil && p[0] == 0xfe {
				if ends++; p[3]&8 != 0 != want {
					t.Errorf("%s: EOF packet %d has the status %#x", statements, ends, p[3])
				}
			}
		}
		if err != nil {
			t.Error(err)
		}
	}
}

// TRUNCATE of a child table does not wait for a transaction that has cascaded into that table. The transaction's commit
// must then not restore any row.
func TestTruncateBesideCascade(t *testing.T) {
	server, app := startWithUser(t)
	server.Must(`CREATE TABLE parent (id INT PRIMARY KEY);
		CREATE TABLE child (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE);
		CREATE TABLE leaf (child INT, FOREIGN KEY (child) REFERENCES child (id) ON DELETE SET NULL);
		INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1, 1); INSERT INTO leaf VALUES (1);
		BEGIN; DELETE FROM parent`)
	wantAnswer(t, app, "TRUNCATE leaf; INSERT INTO leaf VALUES (NULL), (NULL)", "")
	server.Must("COMMIT")
	wantAnswer(t, app, "SELECT COUNT(*), COUNT(child) FROM leaf", "2 0")
	wantAnswer(t, app, "SELECT COUNT(*) FROM child", "0")
}

func TestGoDriverPreparesAndLoads(t *testing.T) {
	server, _ := startWithUser(t)
	server.Must("CREATE PROCEDURE twice(n INT, OUT half INT) BEGIN SELECT 2 * n; SET half = n / 2; END")
	db, err := sql.Open("mysql", "root@unix("+server.Socket()+")/d")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var n int
	if err := db.QueryRow("CALL twice(?, ?)", 21, nil).Scan(&n); err != nil || n != 42 {
		t.Errorf("CALL gives %d, %v", n, err)
	}

	driver.RegisterReaderHandler("rows", func() io.Reader { return strings.NewReader(strings.Repeat("1\n", 50_000)) })
	defer driver.DeregisterReaderHandler("rows")
	db.SetMaxOpenConns(1)
	server.Must("CREATE TABLE broken (a INT); CREATE TRIGGER fails BEFORE INSERT ON broken FOR EACH ROW DELETE FROM missing")
	if _, err := db.Exec("LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE broken"); err == nil || !strings.Contains(err.Error(), "1146") {
		t.Errorf("an error in the first row gives %v", err)
	}
	if _, err := db.Exec("LOAD DATA LOCAL INFILE 'Reader::rows' INTO TABLE t IGNORE 49990 LINES"); err != nil {
		t.Error(err)
	}
	wantAnswer(t, server.Conn, "SELECT SUM(a) FROM t", "10")
}
