package forward

import "github.com/pandabeardb/panda/cluster/route"

// IsMisdirected reports whether the first request in the input would change keys that this node does not serve. Requests
// that arrive by UDP are not forwarded, and such a write must be refused. The owner would never see it, and it would
// advance this replica's sequence, so that the owner's next changes would be discarded as duplicates.
func (c *Cluster) IsMisdirected(loop int, in []byte, isBinary bool) bool {
	table := c.env.Router.Load()
	if table == nil || c.env.Self() == 0 {
		return false
	}
	var r request
	s := session{loop: c.loops[loop]}
	if isBinary {
		r, _ = parseBinary(&s, in)
	} else {
		r, _ = parseText(&s, in)
	}
	if r.reads || r.action == runOnAll && s.loop.servesAll(table) {
		return false
	}
	s.routeRequest(table, &r)
	return r.action != runLocal && r.action != runLocalOrdered || r.badKey
}

// servesAll reports whether this node executes the requests of every slot. Its flush then reaches the other nodes by
// replication.
func (l *loop) servesAll(table *route.Table) bool {
	for slot := range uint16(route.Slots) {
		if env := &l.cluster.env; table.Owner(slot) != env.Self() || !env.Ready(slot) {
			return false
		}
	}
	return true
}
