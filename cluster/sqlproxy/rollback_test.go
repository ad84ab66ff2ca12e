package sqlproxy

import (
	"reflect"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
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

	for _, text := range []string{"SET autocommit = 1", "SELECT f()", "SET @a = (SELECT f())", "DO 1; COMMIT", "SELECT v FROM t", "BEGIN"} {
		lose()
		conn.expect("DO 1\n" + text + " -> error 1213")
	}
	conn.expect("SELECT COUNT(*) FROM t -> 0")
}
