package consensus

import (
	"math"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/route"
)

const (
	// activeTimeout is how long a peer counts as alive after its last message.
	activeTimeout = time.Second

	// quorumTimeout is how long a leader continues without responses from a majority.
	quorumTimeout = 2 * electionTimeout

	// A leader steps down if a write takes longer than stallTimeout plus the time to write its bytes at
	// stallBytesPerSecond.
	stallTimeout        = 10 * time.Second
	stallBytesPerSecond = 10 << 20

	// backlogTimeout is how long a new leader may spend applying the log before it transfers leadership to a follower that
	// has already applied the log.
	backlogTimeout = time.Second

	// transferTimeout is how long a leader waits for its successor's election.
	transferTimeout = electionTimeout
)

// leadership is a replica's state during one term as Raft's leader. The state machine acts as leader for only part of
// that term.
type leadership struct {
	term        uint64
	established bool // an entry of this term is committed
	peers       []*peer
	sightings   map[route.NodeID]sighting

	accepting   bool        // proposals are allowed
	proposals   []*proposal // in flight
	unpublished []uint64    // indexes of the proposals that the state machine has not yet made visible

	pendingConfig uint64 // index of the last proposed change of members
	reconciled    bool   // nothing has changed since the last call of reconcile
	samples       []sample
	delay         time.Duration // added to each proposal while all followers lag

	rounds

	successor  ID   // the replica that takes over; set when a transfer starts
	leaving    bool // the leader has given up its lease for the rest of the term
	leavingAt  time.Duration
	handedOver bool
}

// A peer is the leader's view of another member.
type peer struct {
	id ID
	report
	heardAt    time.Duration // time of the last response; initially the start of the term
	heard      bool
	progressAt time.Duration // when its applied index last increased
	match      uint64
	sentCommit uint64 // the highest commit index sent to the peer
	wanted     uint64 // the commit index that readers on the peer wait for
	probing    bool   // its last response may require an empty append
	pacer
}

func (c *core) beginLeadership(term uint64) {
	c.logger.Info("this replica was elected leader", "term", term)
	c.leading = &leadership{term: term, sightings: map[route.NodeID]sighting{}}
	c.updatePeers()
}

// endLeadership revokes the lease and fails the proposals in flight. A later leader may still commit their entries.
func (c *core) endLeadership() {
	l := c.leading
	if l == nil {
		return
	}
	c.lease.Store(nil)
	c.leading, c.campaigns = nil, 0
	for _, p := range l.proposals {
		p.finish(ErrUnknown)
	}
	c.resetElectionTimer()
}

// abdicate ends this replica's term as leader. etcd's Raft has no call for stepping down, so abdicate passes it a
// message with a higher term, which turns any leader into a follower.
func (c *core) abdicate(reason string) {
	c.logger.Warn("this replica stops leading", "term", c.leading.term, "reason", reason)
	term := c.leading.term
	c.endLeadership()
	_ = c.raft.Step(&pb.Message{Type: pb.MsgAppResp.Enum(), From: new(uint64(c.id)), Term: new(term + 1)}) // cannot fail, because the leader is a member
}

func (c *core) updatePeers() {
	l := c.leading
	l.peers = slices.DeleteFunc(l.peers, func(p *peer) bool { return !slices.Contains(c.members, p.id) })
	for _, id := range c.members {
		if id != c.id && l.peer(id) == nil {
			l.peers = append(l.peers, &peer{id: id, heardAt: c.awake})
		}
	}
	l.reconciled = false
}

func (l *leadership) peer(id ID) *peer {
	for _, p := range l.peers {
		if p.id == id {
			return p
		}
	}
	return nil
}

func (c *core) isActive(p *peer) bool { return p.heard && c.awake-p.heardAt < activeTimeout }

// isMajority reports whether this replica and the peers that satisfy the predicate together form a majority of voters.
func (c *core) isMajority(voters []uint64, test func(*peer) bool) bool {
	count := 0
	for _, id := range voters {
		if p := c.leading.peer(ID(id)); ID(id) == c.id || p != nil && test(p) {
			count++
		}
	}
	return count > len(voters)/2 || len(voters) == 0
}

// isQuorum is like isMajority, but checks both halves of a joint configuration.
func (c *core) isQuorum(test func(*peer) bool) bool {
	return c.isMajority(c.state.config.Voters, test) && c.isMajority(c.state.config.VotersOutgoing, test)
}

func (c *core) noteReport(m *message) {
	l := c.leading
	l.sightings[m.from.Node()] = sighting{m.from, c.awake}
	if p := l.peer(m.from); p != nil {
		if m.applied > p.applied {
			p.progressAt = c.awake
		}
		p.report = m.report
	}
}

func (c *core) noteResponse(from ID, r *pb.Message) {
	p := c.leading.peer(from)
	if p == nil {
		return
	}
	p.heard, p.heardAt = true, c.awake
	if p.probing = r.GetReject() || r.GetType() == pb.MsgHeartbeatResp; !p.probing {
		p.match = max(p.match, r.GetIndex())
	}
}

// publishedLimit is the highest commit index that followers may learn. If a follower applied a proposal before the
// leader's state machine did, a reader could see data on the follower and then miss it on the leader.
func (c *core) publishedLimit() uint64 {
	if l := c.leading; l != nil && len(l.unpublished) > 0 {
		return l.unpublished[0] - 1
	}
	return math.MaxUint64
}

// replicate sends a leader's message to a follower.
func (c *core) replicate(r *pb.Message) {
	if c.leading == nil {
		return
	}
	p := c.leading.peer(ID(r.GetTo()))
	if p == nil {
		return
	}
	if limit := c.publishedLimit(); r.GetCommit() > limit {
		r.Commit = new(limit)
	}
	switch {
	case r.GetType() == pb.MsgSnap:
		c.transmit(r)
		c.raft.ReportSnapshot(r.GetTo(), raft.SnapshotFinish) // if the snapshot is lost, the follower rejects the next append
	case r.GetType() == pb.MsgHeartbeat:
		p.sentCommit = max(p.sentCommit, r.GetCommit())
		c.transmit(r)
	case len(r.GetEntries()) > 0 || p.probing:
		c.sendAppend(p, r)
	}
	// Any other append only announces a commit, and is dropped. The next proposal or tick announces the commit instead,
	// which halves the number of messages.
}

// announceCommit sends the commit index to a follower, unless the follower already has it.
func (c *core) announceCommit(p *peer) {
	if commit := min(p.match, c.state.commit, c.publishedLimit()); commit > p.sentCommit {
		c.replicate(&pb.Message{Type: pb.MsgHeartbeat.Enum(), To: new(uint64(p.id)), Term: new(c.leading.term), Commit: &commit})
	}
}

func (c *core) tickLeader(elapsed time.Duration, beat bool) {
	l := c.leading
	switch {
	case !c.isQuorum(func(p *peer) bool { return c.awake-p.heardAt < quorumTimeout }):
		c.abdicate("no majority answers")
		return
	case c.writing != nil && c.awake-c.writingSince > stallTimeout+time.Duration(c.writing.bytes/stallBytesPerSecond)*time.Second:
		c.abdicate("the disk does not answer")
		return
	case c.stalled != nil && c.hasFitVoter(): // a transfer would wait for the state machine
		c.abdicate(c.stalled.Error())
		return
	case l.leaving && c.awake-l.leavingAt > transferTimeout:
		c.abdicate("the transfer of leadership timed out")
		return
	}
	if beat {
		c.raft.Tick()
		c.invite()
	}
	unneeded, cached := c.state.applied, c.state.applied
	for _, p := range l.peers {
		if unneeded = min(unneeded, p.match); c.isActive(p) {
			cached = min(cached, p.match)
		}
		if !beat {
			c.announceCommit(p)
		}
	}
	c.state.unneeded = max(c.state.unneeded, unneeded)
	c.log.Release(cached)
	c.refillPacers(elapsed)
	c.sampleLag()
	l.reconciled = false
	if behind := c.machine.ledTerm != l.term && c.awake-l.samples[0].at > backlogTimeout; behind || !c.fit() {
		_ = c.transfer(0) // without a successor the leader keeps replicating, so that a follower can catch up
	}
}

// hasFitVoter reports whether another voter could lead.
func (c *core) hasFitVoter() bool {
	return slices.ContainsFunc(c.leading.peers, func(p *peer) bool { return c.state.isVoter(p.id) && c.isActive(p) && p.usable })
}

// advanceLeader performs the leader's actions that the last event has made possible.
func (c *core) advanceLeader() {
	l := c.leading
	for _, p := range l.peers {
		p.probing = false
		c.releaseAppends(p)
		if p.wanted > p.sentCommit {
			c.announceCommit(p)
		}
	}
	c.answerReads()
	if l.successor != 0 && !l.accepting && !l.leaving {
		c.leave()
	}
	if l.leaving && !l.handedOver && len(l.proposals) == 0 {
		l.handedOver = true
		c.raft.TransferLeader(uint64(l.successor))
	}
	if !l.reconciled {
		l.reconciled = true
		c.reconcile()
	}
}

// transfer starts to hand leadership to a node, or to the best successor if node is 0. Once the transfer has started,
// this replica's term as leader ends even if the transfer fails.
func (c *core) transfer(node route.NodeID) error {
	l := c.leading
	switch {
	case l == nil:
		return ErrNotLeader
	case l.successor != 0:
		return errTransferring
	}
	var best *peer
	for _, p := range l.peers {
		eligible := slices.Contains(c.state.config.Voters, uint64(p.id)) && c.isCaughtUp(p) && (node == 0 || p.id.Node() == node)
		if eligible && (best == nil || c.isBetterSuccessor(p, best)) {
			best = p
		}
	}
	if best == nil {
		return errNoSuccessor
	}
	c.logger.Info("transferring leadership", "to", best.id.Node())
	l.successor = best.id
	return nil
}

func (c *core) isBetterSuccessor(p, other *peer) bool {
	if stays := slices.Contains(c.target, p.id.Node()); stays != slices.Contains(c.target, other.id.Node()) {
		return stays
	}
	return p.applied > other.applied
}

// leave gives up the lease permanently, because the successor's vote request overrides the followers' promises and can
// arrive at any later time.
func (c *core) leave() {
	l := c.leading
	l.leaving, l.leavingAt = true, c.awake
	c.lease.Store(nil)
}

// requestTransfer is the driver's entry point to `transfer`.
func (c *core) requestTransfer(node route.NodeID) error {
	if err := c.transfer(node); err != nil {
		return err
	}
	defer c.catchFault()
	c.advance()
	return nil
}

// resign ends the state machine's leadership at once, and schedules a new call of Applied.
func (c *core) resign() {
	c.machine.stale = true
	l := c.leading
	if l == nil || !l.accepting {
		return
	}
	defer c.catchFault()
	l.accepting = false
	if l.successor == 0 && c.transfer(0) != nil {
		c.abdicate("the state machine resigned")
	}
	c.advance()
}
