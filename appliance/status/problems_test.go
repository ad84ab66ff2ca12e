package status

import (
	"strings"
	"testing"
)

func TestProblems(t *testing.T) {
	slave := func(s Slave) Reading { s.Master = "m:1"; return Reading{MySQL: &MySQL{Slave: &s}} }
	redis := func(p Protocol) Reading { p.Name = "redis"; return Reading{Protocols: []Protocol{p}} }
	for _, c := range []struct {
		now  Reading
		want string // a critical problem ends with "!"
	}{
		{redis(Protocol{Requests: 1000, Errors: 10, Connections: 8, ConnectionLimit: 10}), ""},
		{redis(Protocol{Requests: 100, Errors: 10, Connections: 10, ConnectionLimit: 10}), "Redis has 10 of 10 connections! Redis answers 10 requests a second with an error."},
		{Reading{Protocols: []Protocol{{Name: "redis"}}, Redis: &Redis{OOMErrors: 1}}, "Writes are refused because memory is full!"},
		{Reading{Protocols: []Protocol{{Name: "memcache"}}, Items: Items{NoMemory: 1}}, "Writes are refused because memory is full!"},
		{Reading{Protocols: []Protocol{{Name: "memcache"}}, Items: Items{TooLarge: 1}}, ""},
		{Reading{Redis: &Redis{Master: "m:1"}}, "Redis has no link to its master m:1!"},
		{Reading{MySQL: &MySQL{LockWaits: 1, LockWaitSeconds: 9.9, DamageFoundMS: 1000 - damageShownMS}}, ""},
		{Reading{MySQL: &MySQL{LockWaits: 1, LockWaitSeconds: 12}}, "A MySQL connection has waited 12 s for a lock."},
		{Reading{MySQL: &MySQL{DamageFoundMS: 1}}, "A statement has found a damaged table!"},
		{Reading{Persist: &Persist{Snapshot: Snapshot{Failures: 1}}}, ""},
		{Reading{Persist: &Persist{Snapshot: Snapshot{Failing: true}}}, "The last snapshot of the keys failed!"},
		{Reading{Persist: &Persist{Fsync: "always", Snapshot: Snapshot{Failing: true}}}, "The last snapshot of the keys failed."},
		{Reading{Archive: []Archive{{Part: "keys", DiskLow: true}, {Part: "tables", DiskLow: true, Failure: "no space"}}},
			"Archiving of the tables is failing: no space! The archive's disk has only 0 B free."},
		{slave(Slave{IORunning: "Yes", SQLRunning: "Yes", LagSeconds: new(uint64(30))}), ""},
		{slave(Slave{IORunning: "Yes", SQLRunning: "Yes", LagSeconds: new(uint64(31))}), "The MySQL slave is 31 s behind its master."},
		{slave(Slave{IORunning: "Yes", SQLRunning: "No", SQLErrno: 1062}), "MySQL replication stopped with error 1062!"},
		{slave(Slave{IORunning: "Connecting", SQLRunning: "Yes", IOErrno: 2003}), "The MySQL slave cannot read from its master m:1 (error 2003)!"},
		{slave(Slave{IORunning: "No", SQLRunning: "No"}), "MySQL replication from m:1 is not running."},
		{Reading{Cluster: &Cluster{Copies: 2, Missing: 5, Waiting: 5, Nodes: []ClusterNode{{ID: 1, Alive: true}, {ID: 2, Address: "b:1"}}}}, "The cluster has no leader! Node 2 (b:1) is down."},
		{Reading{Cluster: &Cluster{Copies: 2, Missing: 5}}, "The cluster has no leader! 5 replicas of slots are missing until the cluster has a leader."},
		{Reading{Cluster: &Cluster{Leader: 1, Copies: 2, Missing: 5, Waiting: 5, Nodes: []ClusterNode{{ID: 1, Alive: true, Owned: 3}, {ID: 2, Address: "b:1", Owned: 5}}}},
			"Node 2 (b:1) is down, and the keys of its 5 slots are unavailable!"},
	} {
		c.now.TimeMS = 1000
		var got []string
		for _, p := range c.now.Since(&Reading{}).Problems {
			got = append(got, p.Text+map[bool]string{true: "!", false: "."}[p.Critical])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
