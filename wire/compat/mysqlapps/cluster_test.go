package mysqlapps

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

// TestReplicasStayEqual runs applications in a cluster whose nodes have different time zones and options.
func TestReplicasStayEqual(t *testing.T) {
	options := mysqlcluster.Dissimilar(t, "Europe/Berlin", "")
	options.Loopback = true
	c := mysqlcluster.Start(t, options)
	settled, first := c.Status(), testenv.Seed(t)
	var succeeded, all int
	for seed := first; seed < first+uint64(testenv.Scale(1, 200)); seed++ {
		conn, database := c.Follower().Connect(), fmt.Sprint("app", seed)
		conn.Within(mysqlcluster.Patience)
		if err := conn.Each(fmt.Sprintf("CREATE DATABASE %s CHARSET utf8; USE %[1]s; %s", database, sessionStart), nil); err != nil {
			t.Fatal(err)
		}
		l := locator{home: database}
		for _, s := range generate(seed, true).script {
			if s.readOnly {
				continue
			}
			conn.Within(mysqlcluster.Patience)
			_, err := mysqlcluster.Text(conn, l.follow(s.String()))
			if all++; err == nil {
				succeeded++
			} else if mysqlcluster.ErrorCode(err) == 0 {
				t.Fatalf("seed %d: %s: %v", seed, s, err)
			}
		}
		if err := c.CheckReplicas(settled); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		// Files from INTO OUTFILE make DROP DATABASE fail, but only after it has dropped the tables.
		for _, name := range []string{database, l.database(true)} {
			conn.Within(mysqlcluster.Patience)
			if err := conn.Each("SET foreign_key_checks = 0; DROP DATABASE IF EXISTS "+name, nil); err != nil && mysqlcluster.ErrorCode(err) != 1010 {
				t.Fatalf("seed %d: dropping %s: %v", seed, name, err)
			}
		}
		conn.Close()
	}
	if t.Logf("%d of %d changes succeeded", succeeded, all); 2*succeeded < all {
		t.Error("too many have failed")
	}
}
