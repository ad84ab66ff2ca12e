package mysqlcluster

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestStatusWarnsOfDifferentTimeZones(t *testing.T) {
	n := Start(t, Dissimilar(t, "GMT-3", "")).Nodes[0]
	if text := n.Order("status"); !strings.Contains(text, "-03:30/-02:30 on node 2, +09:00 on node 3") {
		t.Error(text)
	}
	n.Must("SET GLOBAL time_zone = '+01:00'")
	Await(t, "the warning to end", func() bool { return !strings.Contains(n.Order("status"), "time zones") })
}

// Each node leads one shard. One that returns gets its shard back only when no rows are lost by that.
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
	Await(t, "a leader that should hand over", func() bool {
		return slices.ContainsFunc(c.AwaitSettled().MySQL.Shards, func(s Shard) bool { return s.Leader != s.Target[0] })
	})
	Rest(8 * time.Second)
	if got := inAll("SELECT COUNT(*) FROM %s.m"); got != "11111" {
		t.Errorf("the numbers of rows are %s", got)
	}
	inAll("DELETE FROM %s.m")
	absent.Order("slots", "--check")
	awaitBalance(t, c)
}
