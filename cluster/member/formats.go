package member

import (
	"errors"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

// keyspaceFormat is the highest level of keyspace records that this release can apply. Each node gossips its level.
// 1: hash fields that expire, and keys of more than 16,000 bytes.
// 2: popped members of sets and sorted sets, and packs of popped elements. A failover puts both back. Also
// changes that lengthen a string or write several parts of it.
const keyspaceFormat = 2

// HasOldPeers reports whether a member may be unable to apply some of this release's records. It ignores members that
// are down and have not been seen since this process started. If such a member runs an old release, it cannot catch up
// until it is upgraded.
func (n *Node) HasOldPeers() bool { return n.hasPeersBelow(1) }

// WatchOldPeers tells a function whether there are members below the levels 1 and 2 of keyspaceFormat, now and whenever
// that may have changed. The function must not block.
func (n *Node) WatchOldPeers(set func(below1, below2 bool)) {
	n.oldPeers.mu.Lock()
	n.oldPeers.set = set
	n.oldPeers.mu.Unlock()
	n.reportOldPeers()
}

type oldPeersWatch struct {
	mu  sync.Mutex // keeps an outdated result from overwriting a newer one
	set func(below1, below2 bool)
}

func (n *Node) reportOldPeers() {
	n.oldPeers.mu.Lock()
	defer n.oldPeers.mu.Unlock()
	if n.oldPeers.set != nil {
		n.oldPeers.set(n.HasOldPeers(), n.hasPeersBelow(2))
	}
}

// AllKeepMembers reports whether all nodes can restore popped set members and packs of popped elements. It ignores the
// same nodes as HasOldPeers.
func (n *Node) AllKeepMembers() bool { return !n.hasPeersBelow(2) }

func (n *Node) hasPeersBelow(format int) bool {
	g, s := n.gossip.Load(), n.State()
	if n.Self() == 0 {
		return false
	}
	if g == nil {
		return len(s.Members) > 1
	}
	peers := g.Peers()
	for _, m := range s.Members {
		p, seen := peers[int(m.ID)]
		if !seen && format == 1 && m.ID > n.Self() && n.initial.Load().Member(m.ID) == nil {
			continue // clients must not get refusals during each join, and the new member has no keys yet
		}
		if m.ID != n.Self() && p.State.Keyspace < format && (seen || !m.Down) {
			return true
		}
	}
	return false
}

// entryFormat is the highest level of MySQL shard entries that this release can apply. Each node gossips its level.
const entryFormat = formatVersions

const (
	formatResults  = 1 // entries with results
	formatVersions = 2 // topology.MySQL.Version, which an older voter would drop from the state
)

// AllReadResults reports whether every member is known to support MySQL shard entries that contain results.
func (n *Node) AllReadResults() bool { return n.allRead(formatResults) }

func (n *Node) allRead(format int) bool {
	peers := n.Peers()
	for _, m := range n.State().Members {
		if m.ID != n.Self() && peers[int(m.ID)].State.Entries < format {
			return false
		}
	}
	return true
}

// WatchResults sets the function that reports whether a shard on this node has entries with results. A nil function
// counts as false.
func (n *Node) WatchResults(has func() bool) { n.hasResults.Store(&has) }

// needsResults reports whether a new member must be able to apply entries with results. Gossip alone cannot tell,
// because a process that has restarted does not know the releases of members that are down.
func (n *Node) needsResults() bool {
	has := n.hasResults.Load()
	return n.State().MySQL != nil && (n.AllReadResults() || has != nil && *has != nil && (*has)())
}

// canServe reports whether a node with the given entryFormat may become a member.
func (n *Node) canServe(format int) bool {
	if m := n.State().MySQL; m != nil && m.Version != "" {
		return format >= formatVersions
	}
	return format >= formatResults || !n.needsResults()
}

// checkVersionSupport refuses to enable a MySQL version that some member may not know. Any member can become a voter.
func (n *Node) checkVersionSupport(e *topology.Enabling) error {
	if e == nil || e.Version == "" && (e.Former == nil || e.Former.Version == "") {
		return nil
	}
	const attempts, pause = 30, 100 * time.Millisecond // a new member's level takes a moment to arrive
	for range attempts {
		if n.allRead(formatVersions) {
			return nil
		}
		time.Sleep(pause)
	}
	return errors.New("a member is down, or runs a version of panda that serves only MySQL 5.5; start or upgrade all nodes first")
}
