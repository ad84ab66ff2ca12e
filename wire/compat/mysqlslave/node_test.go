package mysqlslave

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// hangLimit is a timeout whose only purpose is to catch hangs.
const hangLimit = 3 * time.Minute

// A program is a function that starts one kind of server.
type program func(t testing.TB, dir string, options ...string) *mysqld.Server

var programs = map[string]program{"panda": mysqld.StartPanda, "mysql": mysqld.Start}

// A node is a server that listens on a port, and keeps that port when it is restarted.
type node struct {
	*mysqld.Server
	t       *testing.T
	program program
	port    string
	options []string
	killed  atomic.Bool
}

func start(t *testing.T, p program, id int, options ...string) *node {
	t.Helper()
	return startIn(t, p, mysqld.NewDir(t), id, options...)
}

func startIn(t *testing.T, p program, dir string, id int, options ...string) *node {
	t.Helper()
	n := &node{t: t, program: p, port: ports.Free(t)}
	n.options = append([]string{"--skip-networking=0", "--bind-address=127.0.0.1", "--port=" + n.port, fmt.Sprint("--server-id=", id),
		"--report-port=" + n.port, "--skip-name-resolve", "--skip-grant-tables", "--relay-log=relay", "--innodb-flush-log-at-trx-commit=2"}, options...)
	n.Server = p(t, dir, n.options...)
	return n
}

// Kill kills the server, and records that its clients may lose their connections.
func (n *node) Kill() {
	n.killed.Store(true)
	n.Server.Kill()
}

// resume starts the server again after Stop or Kill.
func (n *node) resume() {
	n.t.Helper()
	n.killed.Store(false)
	n.Server = n.program(n.t, n.Dir, n.options...)
}

func (n *node) follow(master *node, settings string) {
	n.t.Helper()
	n.Must("CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT=%s, MASTER_USER='root', MASTER_CONNECT_RETRY=1 %s; START SLAVE", master.port, settings)
}

// text returns a result with spaces between values and a line per row.
func (n *node) text(statement string) string {
	n.t.Helper()
	return strings.Join(n.lines(statement, "%s"), "\n")
}

func (n *node) lines(statement, verb string) (lines []string) {
	n.t.Helper()
	for _, row := range n.Query(statement) {
		cells := make([]string, len(row))
		for i, value := range row {
			if cells[i] = "NULL"; value != nil {
				cells[i] = fmt.Sprintf(verb, value)
			}
		}
		lines = append(lines, strings.Join(cells, " "))
	}
	return lines
}

func (n *node) expect(statement, want string) {
	n.t.Helper()
	if got := n.text(statement); got != want {
		n.t.Fatalf("%s:\n%s\nwant:\n%s", statement, got, want)
	}
}

// status returns SHOW SLAVE STATUS by column.
func (n *node) status() map[string]string {
	n.t.Helper()
	answer, err := n.Ask("SHOW SLAVE STATUS")
	if err != nil || len(answer.Rows) != 1 {
		n.t.Fatalf("SHOW SLAVE STATUS: %d rows, %v", len(answer.Rows), err)
	}
	status := map[string]string{}
	for i, c := range answer.Columns {
		status[c.Name] = string(answer.Rows[0][i])
	}
	return status
}

func (n *node) await(what string, holds func() bool) {
	n.t.Helper()
	testenv.Await(n.t, what, holds, n.Log)
}

// awaitStatus waits until a column of SHOW SLAVE STATUS has the given value, and returns all columns.
func (n *node) awaitStatus(column, value string) map[string]string {
	n.t.Helper()
	n.await(column+" = "+value, func() bool { return n.status()[column] == value })
	return n.status()
}

// end returns the end of the node's binary log.
func (n *node) end() (file, offset string) {
	n.t.Helper()
	statement := "SHOW MASTER STATUS"
	if n.text("SELECT 0 /*!80400 + 1 */") == "1" { // reading @@version would switch a MIXED log to rows
		statement = "SHOW BINARY LOG STATUS"
	}
	row := n.Query(statement)[0]
	return string(row[0]), string(row[1])
}

func (n *node) catchUp(master *node) {
	n.t.Helper()
	file, offset := master.end()
	n.await("the master's position", func() bool {
		result := n.text(fmt.Sprintf("SELECT MASTER_POS_WAIT('%s', %s, 1)", file, offset))
		if result != "NULL" && result != "-1" {
			return true
		}
		// A stopped slave without an error may be about to start, because a server starts its slave after it has begun
		// to listen.
		if s := n.status(); s["Last_SQL_Errno"] != "0" || s["Slave_IO_Running"] == "No" && s["Last_IO_Errno"] != "0" {
			n.t.Fatalf("the slave has stopped: %v\n%s", s, n.Log())
		}
		return false
	})
}

// compare checks that the slave has the same tables and rows in a database as the master.
func (n *node) compare(master *node, schema string) {
	n.t.Helper()
	tables := master.text("SHOW TABLES FROM " + schema)
	n.expect("SHOW TABLES FROM "+schema, tables)
	rows := 0
	for _, table := range strings.Fields(tables) {
		want, got := master.lines("SELECT * FROM "+schema+"."+table, "%q"), n.lines("SELECT * FROM "+schema+"."+table, "%q")
		slices.Sort(want)
		slices.Sort(got)
		for i := range min(len(want), len(got)) {
			if want[i] != got[i] {
				n.t.Fatalf("%s differs (%d rows, master %d):\nmaster %.1500s\nslave  %.1500s", table, len(got), len(want), want[i], got[i])
			}
		}
		if len(want) != len(got) {
			n.t.Fatalf("%s has %d rows, on the master %d", table, len(got), len(want))
		}
		rows += len(want)
	}
	if rows == 0 {
		n.t.Fatal("there are no rows to compare")
	}
}
