package mysqlcluster

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func connectReader(t *testing.T, n *Node) (conn *mysqld.Conn) {
	testenv.Await(t, "the read port", func() bool {
		conn, _ = n.Dial(ReadPort)
		return conn != nil
	})
	t.Cleanup(func() { conn.Close() })
	return conn
}

func TestNamedLocksAreExclusiveOnAllPorts(t *testing.T) {
	c := startWithTarget(t, Options{})
	leader := c.Leader(0)
	follower := c.Others(leader)[0]
	writer, reader, near := leader.Connect(), connectReader(t, follower), connectReader(t, leader)
	expectText(t, reader, "BEGIN; SELECT COUNT(*) > 0 FROM mysql.user; SELECT GET_LOCK('job', 0), IS_USED_LOCK('job') = CONNECTION_ID(); COMMIT", "1\n1 1")
	for _, other := range []*mysqld.Conn{writer, near} {
		expectText(t, other, "SELECT GET_LOCK('job', 0), RELEASE_LOCK('job'), IS_FREE_LOCK('job'), IS_USED_LOCK('job')", "0 0 0 "+mustRun(t, reader, "SELECT CONNECTION_ID()"))
	}
	expectText(t, reader, "SELECT GET_LOCK('next', 0), IS_FREE_LOCK('job'), RELEASE_LOCK('next'), RELEASE_LOCK('next') IS NULL", "1 1 1 1")

	w := NewWorkload(t)
	var holders, turns atomic.Int64
	for i := range 6 {
		w.Go(c.Nodes[i%3], []int{Port, ReadPort}[i%2], 10*time.Millisecond, func(conn *mysqld.Conn) error {
			if got, err := Text(conn, "SELECT GET_LOCK('turn', 60)"); got != "1" {
				t.Errorf("GET_LOCK gives %q, %v", got, err)
				return err
			}
			if holders.Add(1) != 1 {
				t.Error("two clients hold the lock")
			}
			Rest(time.Millisecond)
			holders.Add(-1)
			turns.Add(int64(i % 2))
			return conn.Each("DO RELEASE_LOCK('turn')", nil)
		})
	}
	testenv.Await(t, "the read port's clients to get the lock", func() bool { return turns.Load() > 100 })
	w.Stop()

	leader.Must("CREATE DATABASE shop; CREATE TABLE shop.t (a INT)")
	expectText(t, reader, "USE shop; SELECT GET_LOCK('job', 0)", "1")
	wait := inBackground(t, leader, "spread", "shop")
	testenv.Await(t, "the copy", func() bool { return hasFile(leader, 1, "shop/t.frm") })
	if Rest(3 * time.Second); !strings.Contains(leader.Order("status"), "moving shop") {
		t.Error("the move has not waited for the lock")
	}
	expectText(t, reader, "SELECT RELEASE_LOCK('job')", "1")
	wait()

	expectText(t, reader, "USE mysql; SELECT GET_LOCK('job', 0)", "1")
	follower.Pause()
	expectText(t, writer, fmt.Sprintf("SELECT GET_LOCK('job', %d); DO RELEASE_LOCK('job')", int(Patience.Seconds()/2)), "1")
	follower.Resume()
	expectText(t, reader, "SELECT 1", "closed")

	c.AwaitSettled()
	leader = c.Leader(0)
	reader, idle := connectReader(t, c.Others(leader)[0]), connectReader(t, c.Others(leader)[0])
	expectText(t, reader, "SELECT GET_LOCK('job', 0)", "1")
	leader.Kill()
	expectText(t, idle, "SELECT GET_LOCK('job', 600)", "1")
	expectText(t, reader, "SELECT 1", "closed")
}

func TestNamedLockWaitEndsWithoutALeader(t *testing.T) {
	c := startWithTarget(t, Options{})
	survivor := c.Others(c.Leader(0))[0]
	reader, killer := connectReader(t, survivor), connectReader(t, survivor)
	id := mustRun(t, reader, "SELECT CONNECTION_ID()")
	for _, n := range c.Others(survivor) {
		n.Kill()
	}
	began := time.Now()
	expectText(t, reader, "SELECT GET_LOCK('job', 1), GET_LOCK('job', 0)", "0 0")
	t.Logf("GET_LOCK has timed out after %v", time.Since(began))
	for _, statement := range []string{"SELECT GET_LOCK('job', 100000)", "SELECT IS_FREE_LOCK('job')", "SELECT COUNT(*) FROM mysql.db"} {
		outcome := make(chan string, 1)
		go func() {
			got, err := Text(reader, statement)
			outcome <- fmt.Sprint(got, err)
		}()
		testenv.Await(t, "the end of the killed statement", func() bool {
			mustRun(t, killer, "KILL QUERY "+id)
			return len(outcome) > 0
		})
		if got := <-outcome; !strings.Contains(got, "1317") && !strings.HasPrefix(got, "NULL") {
			t.Errorf("%s: %s", statement, got)
		}
	}
}
