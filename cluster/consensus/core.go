package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/pandabeardb/panda/cluster/raftlog"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/dio"
)

const (
	tickInterval      = 100 * time.Millisecond
	heartbeatInterval = 300 * time.Millisecond

	// retryInterval is the pause after a failure of the log or the state machine.
	retryInterval = time.Second

	// inflightMessages and inflightBytes limit what a leader sends to a follower without an acknowledgement.
	// Heartbeats wait behind these bytes, and must return within leaseDuration: four followers share 100 Mbit/s in 0.7 s.
	inflightMessages = 256
	inflightBytes    = 2 << 20
)

// An environment holds a core's external dependencies.
type environment struct {
	node       route.NodeID
	group      GroupID
	fs         dio.FS
	logOptions raftlog.Options
	pieceSize  int
	hints      func() HintLimits
	now        func() time.Duration // monotonic
	random     func() uint64
	send       func(to route.NodeID, m *message) // must not block or retain m
	logger     *slog.Logger
}

// A core is one replica's logic. It starts no goroutines and never waits for the network or for a write. Its driver
// calls one method at a time, and runs the writes (storage.go) and tasks (task.go) requested by the core.
type core struct {
	environment
	log  *raftlog.Log
	raft *raft.RawNode
	id   ID

	state   state  // the latest state
	durable state  // the state as of the last finished write
	members []ID   // the members in state.config
	last    uint64 // index of the last entry, written or not

	dirty        bool // core.queued or core.state has unwritten changes
	queued       write
	writing      *write
	writingSince time.Duration
	stateBuffer  []byte
	outgoing     message

	// awake is a clock that stops while the process is paused. Timeouts use it, so that a replica does not mistake its
	// own pause for a failure of the other replicas. Leases and promises use the core.now clock.
	awake    time.Duration
	lastTick time.Duration

	leader  ID
	leading *leadership // nil unless Raft's role is leader
	lease   atomic.Pointer[lease]
	election
	reads   reads
	machine machineState

	target []route.NodeID

	halted   error // why the replica takes no part in the group; it restarts at haltedAt + retryInterval
	haltedAt time.Duration
	removed  bool
	stalled  error // why the state machine's disk is considered hung
}

// newCore opens a replica. `first` is the ID of the replica that bootstraps the group. If this replica has that ID and
// its log is unused, newCore bootstraps the group.
func newCore(e environment, first ID, machine StateMachine) (*core, error) {
	log, err := e.openLog(nil)
	if err != nil {
		return nil, err
	}
	if ID(log.Owner()) == first && len(log.State()) == 0 {
		if err := bootstrap(log); err != nil {
			return nil, errors.Join(err, log.Close())
		}
	}
	c := &core{environment: e, lastTick: e.now()}
	c.reads.start(e.random())
	c.machine.observe(positionOf(machine))
	c.start(log)
	return c, nil
}

// start begins participating in the group, with a log that openLog returned.
func (c *core) start(log *raftlog.Log) {
	defer c.catchFault()
	c.log, c.id, c.halted, c.queued, c.dirty = log, ID(log.Owner()), nil, write{}, false
	c.state, _ = readState(log) // openLog has checked it
	c.durable, c.members = c.state, c.state.members()
	_, c.last = log.Bounds()
	c.machine.scanned = c.machine.index
	c.raft, _ = raft.NewRawNode(&raft.Config{ // reports errors by panics only
		ID: uint64(c.id), Storage: storage{c}, Applied: c.state.applied, Logger: raftLogger{},
		// Raft's ticks only send heartbeats. The core times elections itself (election.go).
		HeartbeatTick: 1, ElectionTick: math.MaxInt32 / 2, PreVote: true,
		AsyncStorageWrites: true, DisableProposalForwarding: true, StepDownOnRemoval: true,
		MaxSizePerMsg: uint64(c.pieceSize), MaxCommittedSizePerReady: math.MaxInt32,
		MaxInflightMsgs: inflightMessages, MaxInflightBytes: inflightBytes,
	})
	c.startElectionTimer()
	c.advance()
}

// halt stops the replica from participating in the group, as a crash would.
func (c *core) halt(cause error) {
	if c.halted == nil && cause != errRecovering && cause != ErrClosed && !c.removed {
		c.logger.Error("the replica halts", "err", cause)
	}
	c.endLeadership()
	if c.halted == nil || cause == ErrClosed {
		c.leader, c.halted, c.haltedAt = 0, cause, c.awake
	}
}

// needsRestart reports whether the driver should call `reopen` and then `restart`.
func (c *core) needsRestart() bool {
	return c.halted != nil && c.halted != ErrClosed && c.halted != ErrForked && !c.removed && c.writing == nil &&
		(c.halted == errRecovering || c.awake-c.haltedAt >= retryInterval)
}

// reopen closes and reopens the log of a halted replica. `cause` is the reason for the halt. reopen needs no exclusive
// access to the core.
func (e *environment) reopen(old *raftlog.Log, cause error, machine StateMachine) (*raftlog.Log, error) {
	_ = old.Close() // the error is ignored, because the log is read again below
	var discard error
	if errors.Is(cause, raftlog.ErrDamaged) {
		discard = cause
	}
	log, err := e.openLog(discard)
	if err == nil && cause == errRecovering {
		index, _ := machine.Applied()
		if err = forceRecovery(log, index, e.random()); err != nil {
			return nil, errors.Join(err, log.Close())
		}
	}
	return log, err
}

// restart restarts the core with the result of reopen.
func (c *core) restart(log *raftlog.Log, err error) {
	if err != nil {
		c.halted, c.haltedAt = err, c.awake
		return
	}
	c.start(log)
}

// recover asks for a forced recovery, which reopen performs.
func (c *core) recover() error {
	switch {
	case c.removed || c.halted == ErrClosed:
		return ErrClosed
	case c.halted != nil:
		return c.halted
	case !c.machine.usable || c.machine.running == taskCopy || c.state.resetIndex > 0 && !c.hasData():
		return ErrUnusable
	}
	c.logger.Warn("forcing the recovery of the group; commits that only other replicas had are lost")
	c.halt(errRecovering)
	return nil
}

// tick is called every tickInterval.
func (c *core) tick() {
	now := c.now()
	elapsed := min(now-c.lastTick, 2*tickInterval)
	beat := now/heartbeatInterval != c.lastTick/heartbeatInterval // all groups of a host send heartbeats on the same tick
	c.awake, c.lastTick = c.awake+elapsed, now
	if c.halted != nil {
		return
	}
	defer c.catchFault()
	if c.leading != nil {
		c.tickLeader(elapsed, beat)
	} else {
		c.tickFollower(beat)
		c.log.Release(c.machine.scanned)
	}
	if beat {
		c.askReadIndex()
	}
	c.advance()
}

// receive handles a message from another replica.
func (c *core) receive(m *message) {
	if c.halted != nil || m.from == c.id || m.to != c.id && m.to != 0 || !c.sameLineage(m) {
		return
	}
	defer c.catchFault()
	if c.leading != nil {
		c.noteReport(m)
	}
	switch m.kind {
	case kindRaft:
		c.step(m)
	case kindHello:
		c.answerHello(m)
	case kindInvite:
		c.sendTo(m.from.Node(), message{kind: kindHello})
	case kindRemoved:
		if m.index >= c.state.configIndex && c.state.resetIndex > 0 {
			c.remove()
		}
	case kindRead:
		c.serveRead(m.from, m.ticket)
	case kindReadIndex:
		c.noteReadIndex(m.ticket, m.index)
	}
	if c.halted == nil {
		c.advance()
	}
}

// sameLineage reports whether a message's sender has been through the same forced recoveries as this replica.
func (c *core) sameLineage(m *message) bool {
	switch {
	case m.lineage == c.state.lineage:
		return true
	case m.lineage == 0:
		return m.kind == kindHello
	case c.state.lineage == 0:
		if m.kind == kindRaft {
			c.state.lineage, c.dirty = m.lineage, true
		}
		return m.kind == kindRaft || m.kind == kindInvite
	case m.lineage > c.state.lineage:
		c.remove()
	default:
		c.sendTo(m.from.Node(), message{kind: kindHello})
	}
	return false
}

func (c *core) remove() {
	c.logger.Info("the replica was removed from its group")
	c.removed = true
	c.halt(ErrClosed)
}

// step passes a message to Raft.
func (c *core) step(m *message) {
	r := m.raft
	switch r.GetType() {
	case pb.MsgVote, pb.MsgPreVote:
		if !c.mayVote(r) {
			return
		}
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		if r.GetTerm() < c.state.term {
			break
		}
		if r.GetType() == pb.MsgHeartbeat && r.GetCommit() > c.last {
			panic(fault{fmt.Errorf("%w: this replica has lost entries that it acknowledged earlier", raftlog.ErrDamaged)})
		}
		if r.GetType() == pb.MsgApp && c.contradictsCommitted(r) {
			panic(fault{ErrForked})
		}
		c.state.unneeded = m.unneeded
		c.hearLeader()
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		if c.leading != nil && r.GetTerm() == c.leading.term {
			c.noteResponse(m.from, r)
		}
	}
	_ = c.raft.Step(r) // fails for a response from a replica that is no longer a member
}

// contradictsCommitted reports whether a leader's entries differ from those that this replica knows to be committed.
// That can happen only if a voter has forgotten what it acknowledged, and Raft would not detect it.
func (c *core) contradictsCommitted(r *pb.Message) bool {
	known := c.knownCommitted()
	isCommitted := func(index uint64) bool { return c.state.resetIndex < index && index <= known }
	if isCommitted(r.GetIndex()) {
		if term, ok := c.log.Term(r.GetIndex()); ok && term != r.GetLogTerm() {
			return true
		}
	}
	for _, e := range r.GetEntries() {
		if !isCommitted(e.GetIndex()) {
			break
		}
		own, err := c.log.Entries(nil, e.GetIndex(), e.GetIndex()+1, math.MaxInt64) // the entry may have been trimmed
		if err == nil && len(own) == 1 && (own[0].Term != e.GetTerm() || !bytes.Equal(own[0].Data, fromRaftEntry(e).Data)) {
			return true
		}
	}
	return false
}

// knownCommitted returns the index up to which the log's entries are known to be committed. The stored commit index
// lags by one write, so after a restart the state machine's applied index may be higher. That index counts too, because
// only committed entries are applied. If the state machine's data was copied from another replica, its applied index
// proves nothing about this log, which may still have a former leader's uncommitted entries.
func (c *core) knownCommitted() uint64 {
	if m := &c.machine; c.state.seeded && m.index > m.copied {
		return max(c.state.applied, m.index)
	}
	return c.state.applied
}

// advance carries out everything that Raft has decided.
func (c *core) advance() {
	for again := true; again; again = c.raft.HasReady() {
		for c.raft.HasReady() {
			c.handleReady(c.raft.Ready())
		}
		if c.leading != nil {
			c.advanceLeader()
		}
	}
}

func (c *core) handleReady(rd raft.Ready) {
	leader := c.leader
	if rd.SoftState != nil {
		c.changeRole(rd.SoftState)
	}
	for _, m := range rd.Messages {
		switch m.GetType() {
		case pb.MsgStorageAppend:
			c.queueWrite(m)
		case pb.MsgStorageApply:
			for _, e := range m.GetEntries() {
				c.noteCommitted(e)
			}
			c.deliver(m.GetResponses())
		default:
			c.sendRaft(m)
		}
	}
	for _, s := range rd.ReadStates {
		c.finishRound(s.RequestCtx)
	}
	if c.leader != leader {
		c.askReadIndex()
	}
}

func (c *core) changeRole(s *raft.SoftState) {
	c.endLeadership()
	c.leader = ID(s.Lead)
	if s.RaftState == raft.StateLeader {
		c.beginLeadership(c.raft.BasicStatus().GetTerm())
	}
}

// noteCommitted handles an entry that is committed and in the local log.
func (c *core) noteCommitted(e *pb.Entry) {
	entry := fromRaftEntry(e)
	switch {
	case e.GetType() == pb.EntryConfChangeV2:
		change := &pb.ConfChangeV2{}
		if err := proto.Unmarshal(entry.Data, change); err != nil {
			panic(fault{err})
		}
		c.setConfig(c.raft.ApplyConfChange(change), entry.Index)
	case continues(entry):
		return
	case isPiece(entry):
		c.state.lastProposal = entry.Index
	}
	c.state.applied = entry.Index
	if l := c.leading; l != nil && entry.Term == l.term {
		l.noteCommitted(entry.Index)
	}
}

func (c *core) setConfig(config *pb.ConfState, index uint64) {
	c.state.config, c.state.configIndex, c.dirty = config, index, true
	c.members = c.state.members()
	if c.leading != nil {
		c.updatePeers()
		c.logger.Info("the group's members changed", "members", c.members, "voters", len(config.Voters), "joint", len(config.VotersOutgoing) > 0)
	}
}

func (c *core) setTarget(nodes []route.NodeID) {
	c.target = slices.Compact(slices.Sorted(slices.Values(nodes)))
}

func (c *core) sendRaft(r *pb.Message) {
	switch r.GetType() {
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		c.replicate(r)
		return
	case pb.MsgVoteResp:
		if !r.GetReject() {
			c.resetElectionTimer()
		}
	}
	c.transmit(r)
}

func (c *core) transmit(r *pb.Message) {
	to := ID(r.GetTo())
	c.sendTo(to.Node(), message{kind: kindRaft, to: to, raft: r})
}

func (c *core) sendTo(node route.NodeID, m message) {
	if node == c.node {
		return // the recipient is a former ID of this node
	}
	m.group, m.from, m.lineage = c.group, c.id, c.state.lineage
	m.report = report{applied: c.visible(), configIndex: c.durable.configIndex, unneeded: c.state.unneeded, usable: c.fit()}
	c.outgoing = m
	c.send(node, &c.outgoing)
	c.outgoing.raft = nil
}
