package mysqlfaults

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// reportHang fails the test with the cluster's sessions, and makes the nodes log their goroutines and exit.
func (r *trial) reportHang(what string) {
	for _, query := range []string{"SHOW FULL PROCESSLIST", "SELECT * FROM information_schema.INNODB_TRX"} {
		var rows []string
		conn, err := r.c.Nodes[0].Dial(mysqlcluster.Port)
		if err == nil {
			conn.Within(10 * time.Second)
			err = conn.Each(query, func(row [][]byte) error {
				rows = append(rows, fmt.Sprintf("%s", row))
				return nil
			})
			conn.Close()
		}
		r.t.Errorf("%s; %s (error: %v):\n%s", what, query, err, strings.Join(rows, "\n"))
	}
	for _, n := range r.c.Nodes {
		syscall.Kill(n.Pid(), syscall.SIGQUIT)
	}
}

// pauseClients waits for the running transactions, and starts no others until `resume`.
func (r *trial) pauseClients() (resume func()) {
	defer time.AfterFunc(mysqlcluster.Patience/2, func() { r.reportHang("a transaction does not end") }).Stop()
	r.writing.Lock()
	return r.writing.Unlock
}

// requireNoLocks pauses the clients, and locks the tables that they use most.
func (r *trial) requireNoLocks(s *shop) {
	defer r.pauseClients()()
	r.persist("locking the tables", r.anyNode(), mysqlcluster.Port, func(conn *mysqld.Conn) error {
		const lock = "SET lock_wait_timeout = 80; LOCK TABLES %s.totals WRITE, %[1]s.accounts WRITE, %[1]s.journal WRITE, %[1]s.orders WRITE"
		err := conn.Each(fmt.Sprintf(lock, s.name), nil)
		if mysqlcluster.ErrorCode(err) == 1205 {
			r.reportHang("a session holds a lock although all clients are idle")
			r.t.FailNow()
		}
		return err
	})
}

// Steady load hides a lost wake-up, and a lock that a session keeps until its next statement or after its link has failed.
func TestPauses(t *testing.T) {
	r := startTrial(t, "")
	s := r.createShop("spread")
	r.move(s)
	r.open(s)
	r.withoutDDL.Store(true)
	cut := faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == "partition between two nodes" })]
	for range 12 {
		victim := r.victim(r.shardOf(s))
		r.hurry(2 * hurryDuration)
		mysqlcluster.Rest(hurryDuration)
		r.cause(cut, victim)
		r.awaitProgress()
		for range 5 {
			r.requireNoLocks(s)
			mysqlcluster.Rest(time.Duration(50+r.random.IntN(200)) * time.Millisecond)
		}
	}
	r.check()
}
