package netio

import "github.com/pandabeardb/panda/netio/numa"

// A loop on the same NUMA node as the receive queue is preferred until its connection count exceeds that of the
// emptiest loop by the fraction 1/nearSurplus. Without the limit, a network card that has all its queues on one node
// would leave the other nodes idle.
const nearSurplus = 4

// chooseLoop returns the loop for a new connection, and counts the connection there.
func (l *loop) chooseLoop(a *accepted) *loop {
	node := -1
	if plan := l.server.config.Placement; plan != nil && plan.Reason == "" && a.from.network != "unix" {
		node = plan.NodeOfCPU(numa.IncomingCPU(a.fd))
	}
	to := l.emptiestNear(node)
	to.count.Add(1)
	return to
}

// emptiestNear returns the loop with the fewest connections on a NUMA node. If that loop has many more connections than
// the emptiest loop overall, or if node is -1, it returns the emptiest loop overall. Ties go to l.
func (l *loop) emptiestNear(node int) *loop {
	to, fewest := l, l.count.Load()
	var near *loop
	var fewestNear int64
	for _, other := range l.server.loops {
		n := other.count.Load()
		if n < fewest {
			to, fewest = other, n
		}
		if node >= 0 && l.server.config.Placement.LoopNodes[other.id] == node && (near == nil || n < fewestNear || n == fewestNear && other == l) {
			near, fewestNear = other, n
		}
	}
	if near != nil && fewestNear <= fewest+fewest/nearSurplus {
		return near
	}
	return to
}
