package dashboard_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/disk"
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
	two.want("{}", "cancel", nil)
	if reply := <-done; !strings.Contains(reply, "ERROR 1317") && !strings.Contains(reply, `"affected":0`) { // an interrupted SLEEP returns 1
		t.Errorf("the cancelled statement: %s", reply)
	}
	two.want("{}", "cancel", nil) // nothing runs

	ctx, leave := context.WithCancel(t.Context())
	go two.send(ctx, "sql", deletion, nil)
	testenv.Await(t, "the statement", sleeps)
	leave()
	two.want(`[["2"]]`, "sql", box("SELECT COUNT(*) FROM kept"))
}

// A quietServer has had no deadlocks.
type quietServer struct{ dashboard.SQLServer }

func (quietServer) Exclude(uint64) func()       { return func() {} }
func (quietServer) Deadlocks() []*disk.Deadlock { return nil }

// testOldLogins runs a console in the test's process, where its logins can be aged.
func testOldLogins(t *testing.T, d *demotest.Demo) {
	console := dashboard.New(nil, dashboard.Servers{
		MySQL: func(ctx context.Context) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", d.Addresses["mysql"])
		},
		SQL: func() dashboard.SQLServer { return quietServer{} },
	}, dashboard.Gate{Operator: func(*http.Request) error { return nil }})
	defer console.Close()
	server := httptest.NewServer(console)
	defer server.Close()
	const accounts = "mon@localhost, mon@'127.0.0.1'"
	d.SQL(t, "GRANT PROCESS ON *.* TO mon@localhost IDENTIFIED BY 'pw', mon@'127.0.0.1' IDENTIFIED BY 'pw'")
	mon := login(t, &demotest.Demo{Admin: server.Listener.Addr().String()}, "mysql", "mon", "pw")
	after := func(change, want string) {
		t.Helper()
		d.SQL(t, change)
		console.AgeLogins()
		mon.want(want, "deadlocks", object{})
	}
	after("DO 0", `"deadlocks":[]`)
	after("GRANT USAGE ON *.* TO "+accounts+" WITH MAX_USER_CONNECTIONS 1", `"deadlocks":[]`)
	after("GRANT USAGE ON *.* TO "+accounts+" WITH MAX_USER_CONNECTIONS 0; REVOKE PROCESS ON *.* FROM "+accounts, "ERROR 1227")
	inBox := object{"statement": "DO 0", "box": true}
	mon.want(`"results"`, "sql", inBox)
	after("DROP USER "+accounts, `"logged_in":false`)
	mon.want("The session has ended", "sql", inBox)
}
