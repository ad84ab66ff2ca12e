package forward

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A request that concerns all keys, such as a flush, goes to every owner. It covers each slot once only if all owners
// execute it under the same table, with all their slots open. An owner refuses it otherwise (link.Target.AllSlots). If
// the table has changed by the time of the retry, the request starts over. It is therefore alone in its turn.

// keyspaceCommands maps the Redis commands that concern all keys to how their replies are merged.
var keyspaceCommands = map[string]mergeKind{
	"flushall": mergeSame, "flushdb": mergeSame, "dbsize": mergeSum, "keys": mergeKeys, "randomkey": mergeRandom, "scan": mergeScan,
}

// An owner is a node that owns slots.
type owner struct {
	node route.NodeID
	slot uint16 // one of its slots
}

// ownerList caches the owners of one table.
type ownerList struct {
	table *route.Table
	list  []owner
}

// The method `of` returns a table's owners, ordered by node ID.
func (x *ownerList) of(table *route.Table) []owner {
	if x.table == table {
		return x.list
	}
	x.table, x.list = table, nil
	for slot := range uint16(route.Slots) {
		node := table.Owner(slot)
		if i, found := findOwner(x.list, node); !found && node != 0 {
			x.list = slices.Insert(x.list, i, owner{node, slot})
		}
	}
	return x.list
}

func findOwner(owners []owner, node route.NodeID) (i int, found bool) {
	return slices.BinarySearchFunc(owners, node, func(o owner, node route.NodeID) int { return cmp.Compare(o.node, node) })
}

// beginKeyspaceTurn begins a turn whose parts are added and sent by `send`.
func (s *session) beginKeyspaceTurn(table *route.Table, out *wire.Out, send func(*route.Table)) {
	t := s.begin(out)
	t.table, t.resend = table, send
	send(table)
}

// sendFlush sends memcache's flush_all. Nodes without slots get it too, because it may have a delay. The client gets
// the reply of this node.
func (s *session) sendFlush(table *route.Table, r request, text []byte, out *wire.Out) {
	text = slices.Clone(text)
	s.beginKeyspaceTurn(table, out, func(table *route.Table) {
		env, owners := &s.loop.cluster.env, s.loop.owners.of(table)
		self := env.Self()
		for _, node := range append(env.Others(), self) {
			p := s.newPart(table, &r)
			p.mute, p.list, p.text = node != self, node != self, append(p.text, text...)
			if i, owns := findOwner(owners, node); owns {
				p.target.Slot, p.target.AllSlots = owners[i].slot, true
			} else {
				p.target.Anywhere = true
			}
			s.sendPart(p, node)
		}
	})
}

// relayKeyspace sends one of keyspaceCommands to the owners. It returns false if the local session must answer.
func (s *redisSession) relayKeyspace(table *route.Table, row *command.Spec, how mergeKind, args [][]byte, out *wire.Out) bool {
	if len(s.relay.loop.owners.of(table)) == 0 {
		return false
	}
	var cursor uint64
	if how == mergeScan {
		var ok bool
		if cursor, ok = resp.ParseCursor(args[1]); !ok {
			return false
		}
	}
	args, silent := cloneArgs(args), s.silent
	s.relay.beginKeyspaceTurn(table, out, func(table *route.Table) {
		owners, scan := s.relay.loop.owners.of(table), scanPosition{}
		if onlyReads(row) {
			owners = s.withoutLostOwners(table, owners)
		}
		if how == mergeScan {
			var at int
			var local uint64
			at, local, scan = s.locateScan(table, owners, cursor)
			owners, args[1] = owners[at:at+1], []byte(resp.FormatCursor(local))
		}
		for i, o := range owners {
			p := s.newRelayPart(table, row, o.slot)
			p.target.AllSlots, p.quiet, p.node, p.table, p.scan = true, silent, o.node, table, scan
			if i == 0 {
				p.merge, p.partCount = how, len(owners)
			}
			s.setNodeRequest(p, row, args)
			s.relay.sendPart(p, o.node)
		}
	})
	return true
}

// withoutLostOwners omits the dead owners that had their keys only in memory, unless no other owner is left. A cache
// would otherwise be unable to list its keys until the node returns or is removed.
func (s *redisSession) withoutLostOwners(table *route.Table, owners []owner) []owner {
	_, nodes := s.env.Nodes()
	left := slices.DeleteFunc(slices.Clone(owners), func(o owner) bool {
		return slices.ContainsFunc(nodes, func(n RedisNode) bool { return n.ID == o.node && n.LostIn != nil && n.LostIn.Epoch == table.Epoch })
	})
	if len(left) == 0 {
		return owners
	}
	return left
}

// A cluster-wide SCAN cursor consists of a node's ID, a stamp, and that node's own cursor. The stamp stands for the
// table and the nodes' processes. If it has changed, keys may have moved behind the cursor, so the scan starts again:
// SCAN may repeat keys, but must not omit any. A cursor of 1.0.0-rc1 has the stamp 0.
const (
	scanNodeShift  = 48
	scanStampShift = 36   // a node's own cursor has 14 bits for the shard and 22 for the hash
	scanStamps     = 4093 // the largest prime of 12 bits
)

// A scanPosition holds the high bits of the cursor that a SCAN returns.
type scanPosition struct {
	same uint64 // if the node has more keys
	next uint64 // otherwise; 0 after the last node
}

// locateScan returns the index of the owner on which a scan continues, and that node's own cursor.
func (s *redisSession) locateScan(table *route.Table, owners []owner, cursor uint64) (at int, local uint64, p scanPosition) {
	_, nodes := s.env.Nodes()
	stamp := table.Epoch
	for _, n := range nodes {
		stamp += uint64(n.Generation) % scanStamps
	}
	stamp = stamp%scanStamps + 1
	at, found := findOwner(owners, route.NodeID(cursor>>scanNodeShift))
	local = cursor & (1<<scanStampShift - 1)
	if given := cursor & (1<<scanNodeShift - 1) >> scanStampShift; !found || given != stamp && given != 0 {
		at, local = 0, 0
	}
	p.same = uint64(owners[at].node)<<scanNodeShift | stamp<<scanStampShift
	if at+1 < len(owners) {
		p.next = uint64(owners[at+1].node)<<scanNodeShift | stamp<<scanStampShift
	}
	return at, local, p
}
