package consensus

import (
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

const (
	// promiseDuration is how long a replica refuses to vote after it has heard from a leader. It exceeds
	// leaseDuration by a quarter, which is the tolerated difference between the rates of two clocks.
	promiseDuration = leaseDuration * 5 / 4

	// A follower campaigns after a random delay of one to two electionTimeouts without a leader.
	electionTimeout = 1500 * time.Millisecond

	// A candidate campaigns again after a random delay of one to two times its retry interval. The interval grows by
	// campaignRetry with each attempt, up to electionTimeout, so that slow disks have time to store the votes.
	campaignRetry = 300 * time.Millisecond

	// transferContext marks the vote requests that follow a transfer of leadership, in etcd's Raft.
	transferContext = "CampaignTransfer"
)

// election holds a follower's timers. etcd's own timers count ticks and use a global random source, so they cannot
// bound a lease in real time or be replayed in a simulation.
type election struct {
	promisedUntil time.Duration // measured by the clock c.now
	campaignAt    time.Duration // measured by the clock c.awake, like helloAt
	helloAt       time.Duration
	campaigns     int // since the last contact with a leader
}

// startElectionTimer is called when the replica starts. Just before it stopped, the replica may have promised not to
// vote.
func (c *core) startElectionTimer() {
	c.promisedUntil = c.now() + promiseDuration
	c.helloAt = c.awake
	c.resetElectionTimer()
	if len(c.members) == 1 && c.members[0] == c.id && c.last == c.state.applied {
		_ = c.raft.Campaign() // no other replica can hold a lease
	}
}

func (c *core) hearLeader() {
	c.promisedUntil, c.helloAt, c.campaigns = c.now()+promiseDuration, c.awake+leaseDuration, 0
	c.resetElectionTimer()
}

func (c *core) resetElectionTimer() {
	c.campaignAt = c.awake + c.jitter(electionTimeout)
	if !c.fit() {
		c.campaignAt += electionTimeout // campaign later, so that the winner is a replica that can serve
	}
}

// jitter returns a duration from d up to twice d.
func (c *core) jitter(d time.Duration) time.Duration { return d + time.Duration(c.random()%uint64(d)) }

// mayVote reports whether a vote request may be passed to Raft. A leadership transfer overrides the promise, because
// the leader has already given up its lease.
func (c *core) mayVote(request *pb.Message) bool {
	return string(request.GetContext()) == transferContext || c.leading == nil && c.now() >= c.promisedUntil
}

func (c *core) tickFollower(beat bool) {
	if c.awake >= c.helloAt && (beat || c.state.resetIndex == 0) {
		c.sayHello()
	}
	if c.awake < c.campaignAt || c.now() < c.promisedUntil {
		return
	}
	c.campaigns++
	c.campaignAt = c.awake + c.jitter(min(time.Duration(c.campaigns)*campaignRetry, electionTimeout))
	if c.state.isVoter(c.id) && c.stalled == nil {
		_ = c.raft.Campaign() // neither Campaign nor ForgetLeader can fail
	} else {
		_ = c.raft.ForgetLeader()
	}
}

// sayHello asks the leader, whichever node that is, to add this replica or to confirm that the replica was removed.
func (c *core) sayHello() {
	nodes := slices.Clone(c.target)
	for _, id := range c.members {
		nodes = append(nodes, id.Node())
	}
	slices.Sort(nodes)
	for _, node := range slices.Compact(nodes) {
		c.sendTo(node, message{kind: kindHello})
	}
}
