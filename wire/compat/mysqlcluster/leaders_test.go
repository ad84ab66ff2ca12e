package mysqlcluster

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestStatusWarnsOfDifferentTimeZones(t *testing.T) {
	n := Start(t, Dissimilar(t, "GMT-3", "")).Nodes[0]
	if text := n.Order("status"); !strings.Contains(text, "-03:30/-02:30 on node 2, +09:00 on node 3") {
		t.Error(text)
	}
	n.Must("SET GLOBAL time_zone = '+01:00'")
	testenv.Await(t, "the warning to end", func() bool { return !strings.Contains(n.Order("status"), "time zones") })
}

// Each node leads one shard. A node that rejoins leads its shard again only when the change of leader would lose no
// rows.
func TestBalanceWaitsForMemoryTables(t *testing.T) {
	c := Start(t, Options{})
	c.Nodes[0].Order("spread", "t%", "--shards", "2")
	inAll := func(statement string) (text string) {
		for _, name := range []string{"home", "t1", "t2", "t3", "t4"} {
			text += c.Running()[0].Query(statement, name)
		}
		return text
	}
	inAll("CREATE DATABASE %s; CREATE TABLE %[1]s.m (a INT) ENGINE=MEMORY")
	awaitBalance(t, c)
	absent := c.Leader(1)
	absent.Stop()
	inAll("INSERT %s.m VALUES (1)")
	absent.Start()
	testenv.Await(t, "a leader that should hand over", func() bool {
		return slices.ContainsFunc(c.AwaitSettled().MySQL.Shards, func(s Shard) bool { return s.Leader != s.Target[0] })
	})
	Rest(8 * time.Second)
	if got := inAll("SELECT COUNT(*) FROM %s.m"); got != "11111" {
		t.Errorf("the numbers of rows are %s", got)
	}
	if text := absent.Order("status"); !strings.Contains(text, "a change of leader would empty the shard's MEMORY tables") {
		t.Error(text)
	}
	inAll("DELETE FROM %s.m")
	absent.Order("slots", "--check")
	awaitBalance(t, c)
}

func TestBalanceSkipsADamagedReplica(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{})
	c.Nodes[0].Order("spread", "t%", "--shards", "2")
	databases := []string{"home", "t1", "t2", "t3", "t4"}
	for _, name := range databases {
		c.Nodes[0].Must("CREATE DATABASE %s; CREATE TABLE %[1]s.t SELECT CONCAT('nee', 'dle') v", name)
	}
	awaitBalance(t, c)
	n := c.Leader(0)
	n.Order("slots", "--check") // waits until the node has applied everything
	n.Stop()
	for _, name := range databases {
		file := only(t, n, "shard-*/data/"+name+"/t.ibd")
		data, err := os.ReadFile(file)
		if err = errors.Join(err, os.WriteFile(file, bytes.ReplaceAll(data, []byte("needle"), []byte("oeedle")), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	n.Start()
	readAll := func() (failed int) {
		for _, name := range databases {
			conn := n.Connect()
			if _, err := Text(conn, "SELECT * FROM "+name+".t"); err != nil {
				failed++
			}
			conn.Close() // a failed handover is retried after 30 s; by then, unclosed connections would exceed max_connections
		}
		return failed
	}
	hasHandedOver := func() bool {
		return slices.ContainsFunc(c.Status().MySQL.Shards, func(s Shard) bool {
			return strings.Contains(s.State, "damaged") && s.Leader != 0 && s.Leader != s.Target[0]
		})
	}
	testenv.Await(t, "the damaged leader to hand over", func() bool { return readAll() == 0 && hasHandedOver() })
	for range 15 { // the balancer retries every 3 s
		if Rest(time.Second); readAll() > 0 || !hasHandedOver() {
			t.Fatal("a damaged replica leads again")
		}
	}
	n.TryOrder("slots", "--check") // the command fails if it had to repair something
	awaitBalance(t, c)
	if readAll() > 0 {
		t.Error("the repaired replica is damaged")
	}
}
