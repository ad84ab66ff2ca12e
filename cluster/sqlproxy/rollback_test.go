package sqlproxy

import (
	"reflect"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A driver may ignore errors from its own housekeeping commands, so none of those commands may consume the error of a
// lost transaction.
func TestOnlyTheApplicationLearnsOfALostTransaction(t *testing.T) {
	c := startCluster(t, time.Minute)
	conn := c.connect(t, 3, "root", "")
	conn.expect("CREATE DATABASE shop; CREATE TABLE shop.t (v INT); CREATE FUNCTION shop.f() RETURNS INT BEGIN INSERT INTO t VALUES (2); RETURN 1; END; USE shop")
	turn := 0
	lose := func() {
		conn.expect("BEGIN; INSERT INTO t VALUES (1)")
		turn++
		c.elect(sql.HomeShard, nodes[turn%len(nodes)])
	}

	lose()
	p := conn.prepare("INSERT INTO t VALUES (?)")
	if err := conn.PingContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	conn.expect(`
		/* ping */ SELECT 1 FROM DUAL -> 1
		SELECT @@session.tx_isolation, DATABASE() -> REPEATABLE-READ,shop
		SET NAMES utf8, net_write_timeout = 600
		SHOW WARNINGS
		USE shop`)
	var status results.StatusFlags
	err := conn.Raw(func(driver any) error { // the driver keeps the flags of the last reply in a private field
		status = results.StatusFlags(reflect.ValueOf(driver).Elem().FieldByName("status").Uint())
		return nil
	})
	if err != nil || status&results.StatusInTransaction == 0 {
		t.Errorf("the status %#x shows no transaction, so a driver may skip COMMIT (%v)", status, err)
	}
	conn.expectPrepared(p, "error 1213", 2)
	lose()
	conn.expectPrepared(conn.prepare("ROLLBACK"), "")

	for _, text := range []string{"SET autocommit = 1", "SELECT f()", "SET @a = (SELECT f())", "DO 1; COMMIT", "SELECT v FROM t", "BEGIN"} {
		lose()
		conn.expect("DO 1\n" + text + " -> error 1213")
	}
	conn.expect("SELECT COUNT(*) FROM t -> 0")
}

// A pool reuses a connection whose COMMIT or ROLLBACK has failed. The next user's writes must not join the transaction.
func TestTransactionEndsWithoutALeader(t *testing.T) {
	c := startCluster(t, time.Minute)
	conn, observer := c.connect(t, 3, "root", ""), c.connect(t, 1, "root", "")
	conn.expect("CREATE DATABASE shop; CREATE TABLE shop.t (v INT); USE shop")
	prepared := conn.prepare("ROLLBACK")
	for _, test := range []struct {
		name      string
		end       func() string
		committed string
	}{
		{"ROLLBACK", func() string { return conn.query("ROLLBACK") }, "1"},
		{"COMMIT", func() string { return conn.query("COMMIT") }, "1"},
		{"a prepared ROLLBACK", func() string { return format(prepared.Query()) }, "1"},
		{"COMMIT AND CHAIN", func() string { return conn.query("COMMIT AND CHAIN") }, "0"},
		{"DELETE", func() string { return conn.query("DELETE FROM t") }, "0"},
	} {
		conn.expect("DELETE FROM t; BEGIN")
		c.elect(sql.HomeShard, 0)
		result := make(chan string, 1)
		go func() { result <- test.end() }()
		testenv.Await(t, "the end of the wait for a leader", func() bool {
			c.fronts[3].allSessions()[0].Interrupt()
			return len(result) > 0
		})
		c.elect(sql.HomeShard, 1)
		conn.expect("INSERT INTO t VALUES (1)")
		if got, count := <-result, observer.query("SELECT COUNT(*) FROM shop.t"); got != "error 1317" || count != test.committed {
			t.Errorf("%s returned %q, and the next INSERT committed %s rows", test.name, got, count)
		}
		conn.expect("ROLLBACK")
	}
}

func TestKillQueryDoesNotSkipRollback(t *testing.T) {
	c := startCluster(t, time.Minute)
	s := c.openSession(3, false)
	c.mustRun(s, "BEGIN")
	c.elect(sql.HomeShard, 2)
	c.onConnect.Store(new(func(uint64) { s.Interrupt() }))
	if c.mustRun(s, "ROLLBACK"); s.Settings().Status&results.StatusInTransaction != 0 {
		t.Error("the transaction is still open")
	}
}
