package forward

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// Redis's clients see every node as a master without replicas, since only a slot's owner executes requests.

// readsSlot reports whether a CLUSTER subcommand reads keys. Such a subcommand runs in the local session.
func readsSlot(row *command.Spec) bool {
	return row.Name == "cluster|countkeysinslot" || row.Name == "cluster|getkeysinslot" || row.Name == "cluster|help"
}

// clusterCommand answers the CLUSTER subcommands that clients use to discover the nodes.
func (s *redisSession) clusterCommand(args [][]byte, out *wire.Out) {
	name, nodes := s.env.Nodes()
	is := func(sub string, words int) bool { return len(args) == words && command.Equal(args[1], sub) }
	switch {
	case is("slots", 2):
		out.Buf = appendSlots(out.Buf, s.ranges(), name, nodes)
	case is("shards", 2):
		out.Buf = s.appendShards(out.Buf, name, nodes)
	case is("myshardid", 2):
		out.Buf = appendBulk(out.Buf, []byte(redisName(name+" shard", s.cluster.env.Self())))
	case is("nodes", 2):
		out.Buf = appendBulk(out.Buf, s.nodesText(name, nodes))
	case is("myid", 2):
		out.Buf = appendBulk(out.Buf, []byte(redisName(name, s.cluster.env.Self())))
	case is("keyslot", 3):
		out.Buf = fmt.Appendf(out.Buf, ":%d\r\n", route.Slot(args[2]))
	case is("info", 2):
		table, epoch := s.cluster.env.Router.Load(), uint64(0)
		if table != nil {
			epoch = table.Epoch
		}
		out.Buf = appendBulk(out.Buf, fmt.Appendf(nil, "cluster_state:ok\r\ncluster_slots_assigned:%d\r\ncluster_slots_ok:%d\r\ncluster_slots_pfail:0\r\n"+
			"cluster_slots_fail:0\r\ncluster_known_nodes:%d\r\ncluster_size:%d\r\ncluster_current_epoch:%d\r\ncluster_my_epoch:%d\r\n",
			route.Slots, route.Slots, len(nodes), len(nodes), epoch, epoch))
	default:
		out.Buf = append(out.Buf, "-ERR Unknown subcommand or wrong number of arguments. `panda cluster` changes the cluster.\r\n"...)
	}
}

func appendBulk(b, text []byte) []byte {
	return append(append(fmt.Appendf(b, "$%d\r\n", len(text)), text...), '\r', '\n')
}

// A slotRange is a run of consecutive slots with one owner.
type slotRange struct {
	from, to uint16
	owner    route.NodeID
}

func (s *redisSession) ranges() (list []slotRange) {
	table := s.cluster.env.Router.Load()
	for slot := uint16(0); table != nil && slot < route.Slots; slot++ {
		owner := table.Owner(slot)
		if n := len(list); n > 0 && list[n-1].owner == owner {
			list[n-1].to = slot
		} else {
			list = append(list, slotRange{slot, slot, owner})
		}
	}
	return list
}

// redisName returns a node's ID in Redis Cluster's format of 40 hex digits.
func redisName(cluster string, id route.NodeID) string {
	sum := sha1.Sum(fmt.Appendf(nil, "%s %d", cluster, id))
	return hex.EncodeToString(sum[:])
}

func appendSlots(b []byte, ranges []slotRange, cluster string, nodes []RedisNode) []byte {
	texts := map[route.NodeID][]byte{}
	for _, n := range nodes {
		host, port, err := net.SplitHostPort(n.Address)
		if err == nil {
			texts[n.ID] = fmt.Appendf(nil, "*4\r\n$%d\r\n%s\r\n:%s\r\n$40\r\n%s\r\n*0\r\n", len(host), host, port, redisName(cluster, n.ID))
		}
	}
	count := 0
	for _, r := range ranges {
		if texts[r.owner] != nil {
			count++
		}
	}
	b = fmt.Appendf(b, "*%d\r\n", count)
	for _, r := range ranges {
		if text := texts[r.owner]; text != nil {
			b = append(fmt.Appendf(b, "*3\r\n:%d\r\n:%d\r\n", r.from, r.to), text...)
		}
	}
	return b
}

// nodesText returns the reply to CLUSTER NODES.
func (s *redisSession) nodesText(cluster string, nodes []RedisNode) (b []byte) {
	ranges := s.ranges()
	for _, n := range nodes {
		if n.Address == "" { // the node does not serve Redis
			continue
		}
		flags, state := "master", "connected"
		if n.ID == s.cluster.env.Self() {
			flags = "myself,master"
		}
		if !n.Alive {
			flags, state = flags+",fail", "disconnected"
		}
		_, port, _ := net.SplitHostPort(n.Address)
		b = fmt.Appendf(b, "%s %s@%s %s - 0 0 %d %s", redisName(cluster, n.ID), n.Address, port, flags, n.ID, state)
		for _, r := range ranges {
			if r.owner != n.ID {
				continue
			}
			b = strconv.AppendUint(append(b, ' '), uint64(r.from), 10)
			if r.to != r.from {
				b = strconv.AppendUint(append(b, '-'), uint64(r.to), 10)
			}
		}
		b = append(b, '\n')
	}
	return b
}

// appendShards appends the reply to CLUSTER SHARDS.
func (s *redisSession) appendShards(b []byte, cluster string, nodes []RedisNode) []byte {
	w, ranges := resp.Writer{Buf: b, RESP3: s.localSession.Modern()}, s.ranges()
	nodes = slices.DeleteFunc(nodes, func(n RedisNode) bool { return n.Address == "" })
	w.Array(len(nodes))
	for _, n := range nodes {
		w.Map(2)
		w.BulkString("slots")
		mark, count := w.Mark(), 0
		for _, r := range ranges {
			if r.owner == n.ID {
				w.Int(int64(r.from))
				w.Int(int64(r.to))
				count += 2
			}
		}
		w.InsertArray(mark, count)
		host, port, _ := net.SplitHostPort(n.Address)
		number, _ := strconv.ParseInt(port, 10, 64)
		health := "online"
		if !n.Alive {
			health = "fail"
		}
		w.BulkString("nodes")
		w.Array(1)
		w.Map(7)
		for _, text := range []string{"id", redisName(cluster, n.ID), "port"} {
			w.BulkString(text)
		}
		w.Int(number)
		for _, text := range []string{"ip", host, "endpoint", host, "role", "master", "replication-offset"} {
			w.BulkString(text)
		}
		w.Int(0)
		w.BulkString("health")
		w.BulkString(health)
	}
	return w.Buf
}
