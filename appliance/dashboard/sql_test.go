package dashboard_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

func testUse(t *testing.T, d *demotest.Demo) {
	root := login(t, d, "mysql", "root", "")
	for _, statement := range []string{"use mysql", "DO 1; /* x */ USE`mysql`; typo", "-- x\nUSE mysql"} {
		root.want(`"schema":"mysql"`, "sql", box(statement))
		root.want(`[["shop"]]`, "sql", box("SELECT DATABASE()"))
	}
	root.want("ERROR 1064", "sql", object{"statement": "typo", "schema": "mysql", "box": true})
	root.want(`[["shop"]]`, "sql", box("SELECT DATABASE()"))
	root.want(`"warnings":1`, "sql", box("SELECT 'no use' + 1"))
	root.want("1292", "sql", box("SHOW WARNINGS"))
	root.want(`"rows":[]`, "sql", box("SELECT 1 FROM products t1 USE INDEX ()\nUSE KEY FOR ORDER BY () LIMIT 0"))
	root.want(`[["0"]]`, "sql", box("SELECT FOUND_ROWS()"))

	inGone := func(statement string) object { return object{"statement": statement, "schema": "gone", "box": true} }
	root.want("ERROR 1049", "sql", inGone("DO 'not in shop'"))
	root.want(`"results"`, "sql", box("CREATE DATABASE gone; USE gone; DROP DATABASE gone"))
	root.want(`"results"`, "sql", inGone("CREATE DATABASE gone"))
	root.want(`[["gone"]]`, "sql", inGone("SELECT DATABASE(); DROP DATABASE gone"))
}

// testGlobalLimits checks that the pages do not inherit the limits that are meant for applications.
func testGlobalLimits(t *testing.T, d *demotest.Demo) {
	d.SQL(t, "SET GLOBAL sql_select_limit = 1, GLOBAL max_join_size = 1, GLOBAL wait_timeout = 600")
	defer d.SQL(t, "SET GLOBAL sql_select_limit = DEFAULT, GLOBAL max_join_size = DEFAULT, GLOBAL wait_timeout = DEFAULT")
	root := login(t, d, "mysql", "root", "")
	root.want(`[["1"],["2"]]`, "sql", object{"statement": "SELECT 1 UNION SELECT 2"})
	root.want(`"results"`, "sql", object{"statement": "SELECT * FROM shop.products LIMIT 0, 2"})
	root.want(`[["1"]]`, "sql", object{"statement": "SELECT @@wait_timeout > 600"})
}

// testCancel uses an account that cannot open a third connection for the KILL.
func testCancel(t *testing.T, d *demotest.Demo) {
	d.SQL(t, "CREATE TABLE shop.kept (n INT) ENGINE=InnoDB; INSERT INTO shop.kept VALUES (1), (2);"+
		"GRANT ALL ON shop.kept TO two@localhost, two@'127.0.0.1' WITH MAX_USER_CONNECTIONS 2")
	two := login(t, d, "mysql", "two", "")
	sleeps := func() bool { return strings.Contains(d.SQL(t, "SHOW PROCESSLIST"), "SLEEP") }
	deletion := box("DELETE FROM kept WHERE SLEEP(20) = 0")

	done := make(chan string)
	go func() { done <- two.want("", "sql", deletion) }()
	testenv.Await(t, "the statement", sleeps)
	two.want(`"running":true`, "cancel", nil)
	if reply := <-done; !strings.Contains(reply, "ERROR 1317") && !strings.Contains(reply, `"affected":0`) { // an interrupted SLEEP returns 1
		t.Errorf("the cancelled statement: %s", reply)
	}
	two.want(`"running":false`, "cancel", nil)

	ctx, leave := context.WithCancel(t.Context())
	go two.send(ctx, "sql", deletion, nil)
	testenv.Await(t, "the statement", sleeps)
	leave()
	two.want(`[["2"]]`, "sql", box("SELECT COUNT(*) FROM kept"))
}

// testChangedAccounts uses an account that can log in only for its pages and its SQL box.
func testChangedAccounts(t *testing.T, d *demotest.Demo) {
	d.SQL(t, "CREATE TABLE shop.pending (n INT) ENGINE=InnoDB")
	for i, change := range []string{"REVOKE PROCESS ON *.* FROM %s", "GRANT USAGE ON *.* TO %s IDENTIFIED BY 'other'", "DROP USER %s"} {
		user := fmt.Sprint("mon", i)
		alter := func(format string) {
			d.SQL(t, fmt.Sprintf(format+";"+format, user+"@localhost", user+"@'127.0.0.1'"))
		}
		alter("GRANT PROCESS, INSERT ON *.* TO %s IDENTIFIED BY 'pw' WITH MAX_CONNECTIONS_PER_HOUR 2")
		mon := login(t, d, "mysql", user, "pw")
		mon.want(`"affected":1`, "sql", box("BEGIN; INSERT INTO pending VALUES (1)"))
		alter("GRANT SELECT ON shop.pending TO %s")
		mon.want(`"deadlocks":`, "deadlocks", object{})
		alter(change)
		mon.want("The account has changed", "sql", box("COMMIT"))
		mon.want("The session has ended", "deadlocks", object{})
	}
	login(t, d, "mysql", "root", "").want(`[["0"]]`, "sql", box("SELECT COUNT(*) FROM pending FOR UPDATE"))
}

// A cutConn fails at the query for the current database.
type cutConn struct{ net.Conn }

func (c cutConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("SELECT DATABASE() AS name")) {
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Write(p)
}

// A quietServer has accounts that never change.
type quietServer struct{ dashboard.SQLServer }

func (quietServer) Exclude(uint64) func()            { return func() {} }
func (quietServer) WatchAccounts() func(string) bool { return func(string) bool { return false } }

func testLossAfterUse(t *testing.T, d *demotest.Demo) {
	console := dashboard.New(nil, dashboard.Servers{
		MySQL: func(ctx context.Context) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", d.Addresses["mysql"])
			return cutConn{conn}, err
		},
		SQL: func() dashboard.SQLServer { return quietServer{} },
	}, dashboard.Gate{Operator: func(*http.Request) error { return nil }})
	defer console.Close()
	server := httptest.NewServer(console)
	defer server.Close()
	root := login(t, &demotest.Demo{Admin: server.Listener.Addr().String()}, "mysql", "root", "")
	root.want("the connection was lost", "sql", box("SET @old = 1; USE mysql"))
	root.want(`[["shop",null]]`, "sql", box("SELECT DATABASE(), @old"))
}
