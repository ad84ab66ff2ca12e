package consensus

import (
	"slices"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// injectFault causes one fault, on the leader more often than elsewhere, and schedules the next.
func (s *simulation) injectFault() {
	if !s.faulty {
		return
	}
	s.after(s.upTo(2*s.faultGap), s.injectFault)
	n, leader := pick(s, s.nodes...), s.leader()
	if leader != nil && s.IntN(3) == 0 {
		n = leader
	}
	length := s.upTo(pick(s, 300*time.Millisecond, 3*time.Second, 8*time.Second))
	kind := pick(s, "crash", "crash", "crash all", "pause", "isolate", "cut", "cut", "delay", "transfer", "resign",
		"move", "lose", "disk error", "apply error", "bridge", "hold")
	s.logf("%s: node %d, %v", kind, n.id, length)
	switch kind {
	case "crash":
		n.crash(length)
	case "crash all":
		for _, n := range s.nodes {
			n.crash(s.upTo(time.Second))
		}
	case "pause":
		n.pausedUntil = max(n.pausedUntil, s.now+length)
	case "isolate":
		for _, other := range s.nodes {
			s.sever(s.cut, n, other, length, true)
		}
	case "cut":
		s.sever(s.cut, n, pick(s, s.nodes...), length, s.IntN(2) == 0)
	case "delay":
		for _, other := range s.nodes {
			s.sever(s.slow, other, n, length, s.IntN(2) == 0)
		}
	case "bridge":
		s.restartBridge(leader, n)
	case "transfer":
		if leader != nil {
			leader.after(0, func() { s.transfer(leader, length) })
		}
	case "hold": // the node receives its last responses long after the others have lost contact with it
		for _, other := range s.nodes {
			s.sever(s.slow, other, n, 2800*time.Millisecond, false)
			s.after(500*time.Millisecond, func() { s.sever(s.cut, n, other, 3*time.Second, true) })
		}
	case "resign":
		if n.core != nil {
			n.after(0, n.core.resign)
		}
	case "move":
		s.changeTarget()
	case "lose":
		s.loseReplica(n)
	case "disk error":
		call, fs := pick(s, "write", "sync"), n.fs
		fs.Before(func(e diotest.Event) error {
			if e.Call != call || !s.faulty {
				return nil
			}
			fs.Before(nil)
			n.syncFailed = n.syncFailed || call == "sync"
			return syscall.ENOSPC
		})
	case "apply error":
		n.machine.fullUntil = s.now + length
	}
}

func (s *simulation) sever(links [][]time.Duration, from, to *simNode, length time.Duration, bothWays bool) {
	if links[from.id-1][to.id-1] = s.now + length; bothWays {
		links[to.id-1][from.id-1] = s.now + length
	}
}

// transfer transfers leadership. It often delays the messages that tell the old leader about its successor.
func (s *simulation) transfer(leader *simNode, length time.Duration) {
	if leader.core.requestTransfer(0) != nil {
		return
	}
	if s.counts["transfers"]++; s.IntN(2) == 0 {
		s.sever(s.cut, s.nodes[leader.core.leading.successor.Node()-1], leader, length, false)
	}
}

// restartBridge partitions one follower from the leader, and briefly restarts the nodes that can still reach both.
func (s *simulation) restartBridge(leader, follower *simNode) {
	if leader == nil || leader == follower {
		return
	}
	s.sever(s.cut, leader, follower, 6*time.Second, true)
	s.quietUntil = s.now + 5*time.Second // so that the follower's log stays recent enough to win a vote
	s.after(3*time.Second+s.upTo(time.Second), func() {
		if s.IntN(2) == 0 && follower.core != nil {
			follower.core.campaignAt = follower.core.awake + 100*time.Millisecond // a campaign may legally start at any time
		}
		for _, n := range s.nodes {
			if n != leader && n != follower && s.faulty {
				s.sever(s.cut, leader, n, 2*time.Second, true)
				n.crash(10 * time.Millisecond)
			}
		}
	})
}

// changeTarget picks new nodes for the group. Each node learns of the change at a different time.
func (s *simulation) changeTarget() {
	s.target = nil
	for _, i := range s.Perm(len(s.nodes))[:pick(s, 3, 3, len(s.nodes))] {
		s.target = append(s.target, route.NodeID(i+1))
	}
	slices.Sort(s.target)
	for _, n := range s.nodes {
		s.after(s.upTo(2*time.Second), func() { n.target = s.target })
	}
}

// loseReplica destroys a node's log, its data, or both. A group survives one such loss at a time.
func (s *simulation) loseReplica(n *simNode) {
	if !s.intact() || n.core == nil {
		return
	}
	s.counts["wipes"]++
	switch pick(s, "data", "log", "disk", "disk") {
	case "data":
		n.machine.usable = false
		n.after(0, n.core.resign)
	case "log": // without the log, the remaining data cannot be trusted
		n.crash(s.upTo(time.Second))
		n.fs, n.machine.hash = diotest.New(), s.Uint64()
		n.machine.synced = n.machine.version
	case "disk":
		n.crash(s.upTo(time.Second))
		n.erase()
	}
}

// heal ends all faults. Crashed and paused nodes return by themselves.
func (s *simulation) heal() {
	s.logf("the faults end")
	s.faulty, s.writeGap = false, 500*time.Millisecond
}
