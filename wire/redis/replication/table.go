package replication

import (
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Rows lists the replication commands.
var Rows = []command.Spec{
	{Name: "failover", Run: failover},
	{Name: "replicaof", Run: replicaOf},
	{Name: "role", Run: role},
	{Name: "slaveof", Run: replicaOf},
	{Name: "wait", Run: wait},
}

func state(c *command.Call) *State { return c.Session.(interface{ Replica() *State }).Replica() }

func role(c *command.Call) {
	s := state(c)
	host, port, now, ok := s.shownMaster(c.Session.(interface{ Relay() *Relay }).Relay())
	if !ok {
		c.Array(3)
		c.BulkString("master")
		list := s.shownReplicas(nil, c.LoopMS())
		c.Int(s.Replicas.Offset())
		c.Array(len(list))
		for _, r := range list {
			c.Array(3)
			c.BulkString(r.host)
			c.BulkString(r.port)
			c.BulkInt(r.offset)
		}
		return
	}
	link := "connect"
	switch {
	case now.Up:
		link = "connected"
	case now.Syncing:
		link = "sync"
	}
	c.Array(5)
	c.BulkString("slave")
	c.BulkString(host)
	c.Int(int64(port))
	c.BulkString(link)
	if !now.Up {
		now.Offset = -1
	}
	c.Int(now.Offset)
}

func replicaOf(c *command.Call) {
	s := state(c)
	if c.Is(1, "no") && c.Is(2, "one") {
		s.End()
		c.OK()
		return
	}
	port, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok || port < 0 || port > 65535:
		c.Error("ERR Invalid master port")
	case s.follower == nil:
		c.Error("ERR this server cannot be a replica")
	case s.InCluster != nil && s.InCluster():
		c.Error(command.ErrReplicaInCluster)
	case s.Follow(string(c.Args[1]), int(port)):
		c.OK()
	default:
		c.Simple("OK Already connected to specified master")
	}
}

func failover(c *command.Call) {
	switch {
	case len(c.Args) == 2 && c.Is(1, "abort"):
		c.Error("ERR No failover in progress.")
	case len(c.Args) > 1 && !c.Is(1, "to") && !c.Is(1, "timeout"):
		c.Syntax()
	case state(c).Active():
		c.Error("ERR FAILOVER is not valid when server is a replica.")
	case len(state(c).Replicas.All()) > 0:
		c.Error("ERR FAILOVER is not supported by this server: use CLIENT PAUSE WRITE, WAIT and REPLICAOF")
	default:
		c.Error("ERR FAILOVER requires connected replicas.")
	}
}

func wait(c *command.Call) {
	if state(c).Active() {
		c.Error("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
		return
	}
	want, ok := c.IntArg(1)
	if !ok {
		return
	}
	ms, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		c.Error("ERR timeout is not an integer or out of range")
	case ms < 0:
		c.Error("ERR timeout is negative")
	default:
		s := c.Session.(interface {
			RequestAcks()
			CountCopies() (replicas, synced int64, isLogSynced bool)
		})
		if s.RequestAcks(); want <= 0 || !c.Wait(ms) {
			replicas, _, _ := s.CountCopies()
			c.Int(replicas)
		}
	}
}
