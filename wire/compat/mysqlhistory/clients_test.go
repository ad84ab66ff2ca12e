package mysqlhistory

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const clientCount = 5

// Errors after which the server has rolled back the transaction or the statement.
const (
	errDeadlock = 1213
	errTimeout  = 1205
)

// A site is a server under the load of concurrent clients, with its slave if it has a binary log.
type site struct {
	*mysqld.Server
	slave *mysqld.Server
	seed  uint64
}

// eachSite runs a test on panda without and with the binary log.
func eachSite(t *testing.T, test func(t *testing.T, s site)) {
	start := mysqld.StartPanda
	if *onMySQL {
		start = mysqld.Start
	}
	eachSiteOf(t, func(t *testing.T, options ...string) *mysqld.Server {
		return start(t, mysqld.NewDir(t), slices.Concat(quickly, options)...)
	}, test)
}

func eachSiteOf(t *testing.T, start func(t *testing.T, options ...string) *mysqld.Server, test func(t *testing.T, s site)) {
	seed := testenv.Seed(t)
	t.Run("plain", func(t *testing.T) { test(t, site{Server: start(t), seed: seed}) })
	t.Run("logged", func(t *testing.T) {
		port := ports.Free(t)
		listens := []string{"--skip-networking=0", "--bind-address=127.0.0.1", "--port=" + port, "--skip-name-resolve", "--skip-grant-tables"}
		s := site{start(t, slices.Concat(withBinaryLog, listens)...), start(t, "--server-id=2", "--relay-log=relay"), seed}
		s.slave.Must("change master to master_host = '127.0.0.1', master_port = %s, master_user = 'root'; start slave", port)
		test(t, s)
	})
}

// The method `must` runs statements in the server's own connection.
func (s site) must(t *testing.T, statements string) {
	t.Helper()
	if err := s.Each(statements, nil); err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
}

// text returns the rows of a query.
func (s site) text(t *testing.T, query string) string {
	t.Helper()
	rows, err := s.Rows(query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	return rowsText(rows)
}

// expectNoRows checks a query that finds violations.
func (s site) expectNoRows(t *testing.T, what, query string) {
	t.Helper()
	if found := s.text(t, query); found != "" {
		t.Errorf("%s: %.500s\n%s", what, found, query)
	}
}

// checkSlave waits for the slave, if there is one, and compares its rows with the master's. The binary log must order
// the transactions so that they produce the same rows, and its row images must match the slave's rows.
func (s site) checkSlave(t *testing.T, queries ...string) {
	t.Helper()
	if s.slave == nil {
		return
	}
	at := s.Query("show master status")[0]
	if waited := s.slave.Query(fmt.Sprintf("select master_pos_wait('%s', %s)", at[0], at[1])); waited[0][0] == nil {
		t.Fatalf("the slave has stopped: %s", s.slave.Query("show slave status"))
	}
	for _, query := range queries {
		if want, have := s.text(t, query), rowsText(s.slave.Query(query)); want != have {
			t.Errorf("%s\nmaster %.1000s\nslave  %.1000s", query, want, have)
		}
	}
}

// A client is one of several that run at once.
type client struct {
	*mysqld.Conn
	*generator
	t      *testing.T
	number int
}

// runClients calls `work` concurrently for each of clientCount clients, after it has applied the settings to the
// client's session.
func (s site) runClients(t *testing.T, settings string, work func(c *client)) {
	t.Helper()
	s.runClientsAs(t, "root", settings, work)
}

func (s site) runClientsAs(t *testing.T, user, settings string, work func(c *client)) {
	t.Helper()
	var clients []*client
	for i := range clientCount {
		conn, err := s.As(user)
		if err == nil {
			defer conn.Close()
			conn.Within(time.Duration(testenv.Scale(2, 20)) * hangLimit)
			err = conn.Each("use d; "+settings, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		clients = append(clients, &client{conn, newGenerator(s.seed, uint64(i)), t, i})
	}
	var group sync.WaitGroup
	for _, c := range clients {
		group.Go(func() { work(c) })
	}
	group.Wait()
}

// The method `try` runs statements, and reports whether they have succeeded. After a deadlock or one of the expected
// errors it rolls back; any other error fails the test.
func (c *client) try(statements string, expected ...int) (answer *mysqld.Answer, ok bool) {
	answer, err := ask(c.Conn, statements)
	if err == nil {
		return answer, true
	}
	if code := errorCode(err); code != errDeadlock && !slices.Contains(expected, code) {
		c.t.Errorf("%s: %v", statements, err)
	}
	if c.Each("rollback", nil) != nil { // the connection is lost
		runtime.Goexit()
	}
	return nil, false
}

func number(value []byte) int {
	n, _ := strconv.Atoi(string(value))
	return n
}
