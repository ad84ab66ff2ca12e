package topology

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/invariant"
)

// Raft's timeouts are long while there is a leader. If they were short and one of three voters were down, a one-second
// stall of a second voter would leave the cluster without a leader for seconds. A dead leader is instead detected by
// gossip or by a refused connection, and is replaced at once; see Campaign.
const (
	tickDefault     = 100 * time.Millisecond
	electionTicks   = 30
	leaderlessTicks = 3 // Raft ticks per timer tick while there is no leader
	heartbeatTicks  = 3

	messageBytesMax = 1 << 20
	inflightMax     = 64
	queueMax        = 1024                   // maximum number of calls that wait for the log's goroutine
	commitMax       = 500 * time.Millisecond // timeout of the first attempt; short, because the leader may be dead
)

// confirmEvery is how often a ReadIndex request is repeated, because it is dropped if there is no leader.
const confirmEvery = 250 * time.Millisecond

// votersMax limits the time for a change of voters. New voters may need to receive the whole state.
const votersMax = 10 * time.Second

// Config configures a Log.
type Config struct {
	ID    route.NodeID
	Path  string // path of the log file
	First *State // the state of a new cluster with this node as its only voter; nil if the cluster already exists

	// Send sends a message to another node and reports the outcome through the callback. It must not block.
	Send func(to route.NodeID, message []byte, sent func(ok bool))
	// Changed receives each new state and the leader's ID, or 0 if there is none. It must not block.
	Changed func(s *State, leader route.NodeID)

	Tick   time.Duration // 0: tickDefault
	NoSync bool          // do not sync the file; for tests
	Log    *slog.Logger
}

// A Log is a node's part of the Raft group.
type Log struct {
	config Config
	store  *store
	node   *raft.RawNode
	calls  chan func()
	stop   chan struct{}
	done   chan struct{} // closed when the log's goroutine has ended, after Close or a disk error
	state  atomic.Pointer[State]
	leader atomic.Uint32
	failed atomic.Pointer[error]

	// Owned by the log's goroutine.
	applied uint64
	conf    *pb.ConfState
	waiting map[uint64]chan error // keyed by the ID of a change or of a ReadBarrier call
	reads   []raft.ReadState      // ReadIndex results, kept until their index is applied
}

// Errors of a Log.
var (
	ErrNotVoter        = errors.New("topology: this node is not a voter")
	ErrClosed          = errors.New("topology: closed")
	errProposalTimeout = errors.New("topology: no majority of the voters agreed in time")
	errNoLeader        = errors.New("topology: the voters have no leader")
)

// Open opens a node's log and starts taking part in Raft.
func Open(c Config) (*Log, error) {
	if c.Tick == 0 {
		c.Tick = tickDefault
		if invariant.On { // the race detector slows everything down tenfold, except the clock
			c.Tick *= 5
		}
	}
	l := &Log{config: c, calls: make(chan func(), queueMax), stop: make(chan struct{}), done: make(chan struct{}), waiting: map[uint64]chan error{}, conf: &pb.ConfState{}}
	l.state.Store(&State{})
	var err error
	if l.store, err = openStore(c.Path, c.NoSync); err != nil {
		return nil, err
	}
	l.store.currentSnapshot = l.snapshot
	if err = l.load(); err != nil {
		return nil, errors.Join(err, l.store.db.Close())
	}
	l.node, err = raft.NewRawNode(&raft.Config{
		ID: uint64(c.ID), ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, Storage: l.store, Applied: l.applied,
		MaxSizePerMsg: messageBytesMax, MaxInflightMsgs: inflightMax, CheckQuorum: true, PreVote: true, Logger: logger{c.Log},
	})
	if err != nil {
		return nil, errors.Join(err, l.store.db.Close())
	}
	if voters := l.conf.GetVoters(); len(voters) == 1 && voters[0] == uint64(c.ID) { // a sole voter must elect itself to commit its log
		err = l.node.Campaign()
	}
	if err = errors.Join(err, l.advance()); err != nil { // apply the committed entries before returning
		return nil, errors.Join(err, l.store.db.Close())
	}
	go l.run()
	return l, nil
}

// load reads the file, or creates one with a snapshot of a new cluster's first state.
func (l *Log) load() error {
	snapshot, err := l.store.load()
	if err != nil {
		return err
	}
	if snapshot == nil && l.config.First != nil {
		first := l.config.First.Clone()
		first.Epoch, first.Voters = 1, []route.NodeID{l.config.ID}
		data, err := first.MarshalBinary()
		if err != nil {
			return err
		}
		one := uint64(1)
		snapshot = &pb.Snapshot{Data: data, Metadata: &pb.SnapshotMetadata{
			Index: &one, Term: &one, ConfState: &pb.ConfState{Voters: []uint64{uint64(l.config.ID)}},
		}}
		if err := l.store.save(&pb.HardState{Term: &one, Commit: &one}, nil, snapshot); err != nil {
			return err
		}
	}
	if snapshot == nil {
		return nil
	}
	return l.restore(snapshot)
}

// restore installs the state of a snapshot.
func (l *Log) restore(snapshot *pb.Snapshot) error {
	s := &State{}
	if err := s.UnmarshalBinary(snapshot.GetData()); err != nil {
		return err
	}
	l.applied, l.conf = snapshot.GetMetadata().GetIndex(), snapshot.GetMetadata().GetConfState()
	l.state.Store(s)
	return nil
}

// snapshot returns a Raft snapshot of the current state.
func (l *Log) snapshot() (*pb.Snapshot, error) {
	term, err := l.store.Term(l.applied)
	if err != nil {
		return nil, err
	}
	data, err := l.State().MarshalBinary()
	if err != nil {
		return nil, err
	}
	index := l.applied
	return &pb.Snapshot{Data: data, Metadata: &pb.SnapshotMetadata{Index: &index, Term: &term, ConfState: l.conf}}, nil
}

// State returns the last committed state that this node knows.
func (l *Log) State() *State { return l.state.Load() }

// Leader returns the Raft leader, or 0 if there is none or this node is not a voter.
func (l *Log) Leader() route.NodeID { return route.NodeID(l.leader.Load()) }

// IsLeader reports whether this node is the Raft leader.
func (l *Log) IsLeader() bool { return l.Leader() == l.config.ID }

// Err returns the disk error that stopped the log, if any.
func (l *Log) Err() error {
	if err := l.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// Close stops the log.
func (l *Log) Close() error {
	close(l.stop)
	<-l.done
	return l.store.close()
}

// whyDone returns the error for a call that the ended log has not executed. After a disk error it is ErrNotVoter, so
// that the caller asks another voter.
func (l *Log) whyDone() error {
	if err := l.Err(); err != nil {
		return fmt.Errorf("%w: %v", ErrNotVoter, err)
	}
	return ErrClosed
}

// do runs f on the log's goroutine.
func (l *Log) do(ctx context.Context, f func()) error {
	if l.Err() != nil { // the queue may still have room
		return l.whyDone()
	}
	select {
	case l.calls <- f:
		return nil
	case <-l.done:
		return l.whyDone()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Step receives a Raft message from another node. It drops the message if the queue is full.
func (l *Log) Step(message []byte) error {
	m := &pb.Message{}
	if err := proto.Unmarshal(message, m); err != nil {
		return err
	}
	if m.GetTo() != uint64(l.config.ID) {
		return errors.New("topology: received a message that is addressed to another node")
	}
	select {
	case l.calls <- func() { l.step(m) }:
	default:
	}
	return nil
}

// step passes a message to Raft. It exits the process if this node has lost entries that it acknowledged to the leader.
// In that case the rest of the node's directory is outdated too, and the node may have forgotten a vote.
func (l *Log) step(m *pb.Message) {
	if m.GetType() == pb.MsgHeartbeat && m.GetTerm() >= l.node.BasicStatus().GetTerm() && m.GetCommit() > 0 {
		if last, err := l.store.LastIndex(); err == nil && m.GetCommit() > last { // Raft acknowledges only what is stored
			panic(fmt.Sprintf("FATAL: %s lacks entries that this node has acknowledged: the file was deleted, or restored from an old copy. "+
				"Move the node's data directories aside, start the node without data, and join the cluster again with a new token", l.config.Path))
		}
	}
	_ = l.node.Step(m) // the sender repeats a rejected message
}

// Update changes the state. It calls the callback with a copy of the state, and repeats the call after each conflict
// with a concurrent change. It returns a state that includes the change.
func (l *Log) Update(ctx context.Context, update func(*State) error) (*State, error) {
	for most := commitMax; ; {
		s := l.State()
		if !slices.Contains(s.Voters, l.config.ID) {
			return s, ErrNotVoter
		}
		next := s.Clone()
		if err := update(next); err != nil {
			return s, err
		}
		c, err := s.deltaTo(next)
		if err != nil || c.empty() {
			return s, err
		}
		c.ID = rand.Uint64()
		data, err := json.Marshal(&c)
		if err != nil {
			return s, err
		}
		from := time.Now()
		err = l.propose(ctx, c.ID, most, func() error { return l.node.Propose(data) })
		if err == nil {
			return l.State(), nil
		}
		switch {
		case ctx.Err() != nil:
			return l.State(), errors.Join(err, ctx.Err())
		case errors.Is(err, errProposalTimeout): // the leader is dead or overloaded
			if time.Since(from) >= most {
				most = min(2*most, votersMax)
			}
		case !errors.Is(err, ErrConflict) && !errors.Is(err, errNoLeader):
			return l.State(), err
		}
	}
}

// propose calls f to make a proposal, and waits until this node has applied the entry with the given ID.
func (l *Log) propose(ctx context.Context, id uint64, most time.Duration, f func() error) error {
	result := make(chan error, 1)
	err := l.do(ctx, func() {
		if err := f(); err != nil { // there is no leader, but one may be elected soon
			result <- errNoLeader
			return
		}
		l.waiting[id] = result
	})
	if err != nil {
		return err
	}
	timeout := time.NewTimer(most)
	defer timeout.Stop()
	select {
	case err = <-result:
		if errors.Is(err, errNoLeader) {
			select {
			case <-time.After(l.config.Tick):
			case <-ctx.Done():
			}
		}
		return err
	case <-timeout.C:
		err = errProposalTimeout
	case <-ctx.Done():
		err = ctx.Err()
	case <-l.done: // the other voters may yet commit the entry, so the caller must not repeat it there
		return cmp.Or(l.Err(), ErrClosed)
	}
	_ = l.do(context.Background(), func() { delete(l.waiting, id) }) // fails only if the log has ended
	return err
}

// SetVoters adds and removes voters in one joint consensus change, so that the cluster never has exactly two voters.
// With two voters, the failure of either would block the other.
func (l *Log) SetVoters(ctx context.Context, add, remove []route.NodeID) error {
	cc := &pb.ConfChangeV2{}
	for kind, list := range map[pb.ConfChangeType][]route.NodeID{pb.ConfChangeAddNode: add, pb.ConfChangeRemoveNode: remove} {
		for _, id := range list {
			node := uint64(id)
			cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: &kind, NodeId: &node})
		}
	}
	number := rand.Uint64()
	cc.Context = binary.LittleEndian.AppendUint64(nil, number)
	return l.propose(ctx, number, votersMax, func() error { return l.node.ProposeConfChange(cc) })
}

// Campaign makes this voter start an election at once to replace a dead leader, without waiting for the election
// timeout.
func (l *Log) Campaign(ctx context.Context, gone route.NodeID) error {
	return l.do(ctx, func() {
		if l.Leader() == gone {
			from, to, term := uint64(gone), uint64(l.config.ID), l.node.BasicStatus().GetTerm()
			_ = l.node.Step(&pb.Message{Type: pb.MsgTimeoutNow.Enum(), From: &from, To: &to, Term: &term}) // Raft ignores it if this node cannot lead
		}
	})
}

// TransferLeadership asks another voter to lead. It does not wait for the transfer.
func (l *Log) TransferLeadership(ctx context.Context, to route.NodeID) error {
	return l.do(ctx, func() { l.node.TransferLeader(uint64(to)) })
}

// ReadBarrier returns once State includes everything committed before the call (Raft's ReadIndex). Without a
// majority it waits until the leader changes or the context ends.
func (l *Log) ReadBarrier(ctx context.Context) error {
	if !slices.Contains(l.State().Voters, l.config.ID) {
		return ErrNotVoter
	}
	number, result := rand.Uint64(), make(chan error, 1)
	ask := func() { // the answer to any of the requests counts, however late it is
		if len(result) == 0 {
			l.waiting[number] = result
			l.node.ReadIndex(binary.LittleEndian.AppendUint64(nil, number))
		}
	}
	defer func() { _ = l.do(context.Background(), func() { delete(l.waiting, number) }) }() // fails only if the log has ended
	for {
		if err := l.do(ctx, ask); err != nil {
			return err
		}
		select {
		case err := <-result:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-l.done:
			return l.whyDone()
		case <-time.After(confirmEvery):
		}
	}
}

// run is the log's goroutine.
func (l *Log) run() {
	defer close(l.done)
	ticker := time.NewTicker(l.config.Tick)
	defer ticker.Stop()
	for {
		select {
		case <-l.stop:
			return
		case <-ticker.C:
			l.tick()
		case f := <-l.calls:
			f()
			for n := 0; n < queueMax && len(l.calls) > 0; n++ { // queued calls share one transaction
				(<-l.calls)()
			}
		}
		if err := l.advance(); err != nil {
			l.failed.Store(&err)
			l.leader.Store(0) // from now on, this node polls the other nodes for new states
			l.config.Log.Error("cannot write the cluster's log; this node stops voting", "error", err)
			return
		}
	}
}

func (l *Log) tick() {
	ticks := 1
	if s := l.node.BasicStatus(); s.Lead == 0 || s.LeadTransferee != 0 {
		ticks = leaderlessTicks
	}
	for range ticks {
		l.node.Tick()
	}
}

// advance processes Raft's Ready batches: it persists, sends and applies.
func (l *Log) advance() error {
	before, leader := l.State(), l.Leader()
	for l.node.HasReady() {
		rd := l.node.Ready()
		if rd.SoftState != nil {
			l.leader.Store(uint32(rd.SoftState.Lead))
		}
		save := func() error { return l.store.save(rd.HardState, rd.Entries, rd.Snapshot) }
		if !rd.MustSync && raft.IsEmptySnap(rd.Snapshot) {
			save = func() error { return l.store.setCommit(rd.HardState) }
		}
		if err := save(); err != nil {
			return err
		}
		if !raft.IsEmptySnap(rd.Snapshot) {
			if err := l.restore(rd.Snapshot); err != nil {
				return err
			}
		}
		for _, m := range rd.Messages {
			l.send(m)
		}
		for _, e := range rd.CommittedEntries {
			l.apply(e)
		}
		l.reads = append(l.reads, rd.ReadStates...)
		l.node.Advance(rd)
	}
	if l.State() != before || l.Leader() != leader {
		l.config.Changed(l.State(), l.Leader())
	}
	if l.Leader() != leader && leader != 0 { // proposals sent to the old leader may be lost
		for id := range l.waiting {
			l.notify(id, errProposalTimeout)
		}
	}
	l.reads = slices.DeleteFunc(l.reads, func(r raft.ReadState) bool {
		if r.Index > l.applied {
			return false
		}
		l.notify(binary.LittleEndian.Uint64(r.RequestCtx), nil)
		return true
	})
	return l.store.compact(l.applied)
}

func (l *Log) send(m *pb.Message) {
	b, err := proto.Marshal(m)
	if err != nil {
		panic("BUG: cannot encode a Raft message: " + err.Error())
	}
	to, snapshot := m.GetTo(), m.GetType() == pb.MsgSnap
	l.config.Send(route.NodeID(to), b, func(ok bool) {
		if ok && !snapshot {
			return
		}
		select { // if the queue is full, Raft notices the failure by itself
		case l.calls <- func() {
			if !ok {
				l.node.ReportUnreachable(to)
			}
			if snapshot {
				l.node.ReportSnapshot(to, map[bool]raft.SnapshotStatus{true: raft.SnapshotFinish, false: raft.SnapshotFailure}[ok])
			}
		}:
		default:
		}
	})
}

// apply applies a committed entry.
func (l *Log) apply(e *pb.Entry) {
	l.applied = e.GetIndex()
	if e.GetType() != pb.EntryNormal {
		l.applyVoters(e)
		return
	}
	if len(e.GetData()) == 0 { // a new leader's first entry
		return
	}
	var c delta
	if err := json.Unmarshal(e.GetData(), &c); err != nil {
		l.config.Log.Error("skipping an unreadable entry of the cluster's log", "index", l.applied, "error", err)
		return
	}
	next, err := l.State().apply(&c)
	l.state.Store(next)
	l.notify(c.ID, err)
}

func (l *Log) applyVoters(e *pb.Entry) {
	cc := &pb.ConfChangeV2{}
	if err := proto.Unmarshal(e.GetData(), cc); err != nil {
		panic("BUG: cannot decode a change of voters: " + err.Error())
	}
	l.conf = l.node.ApplyConfChange(cc)
	next := l.State().Clone()
	next.Epoch++
	next.Voters = next.Voters[:0:0]
	for _, id := range l.conf.GetVoters() {
		next.Voters = append(next.Voters, route.NodeID(id))
	}
	slices.Sort(next.Voters)
	l.state.Store(next)
	if b := cc.GetContext(); len(b) == 8 { // the entry that ends a joint change comes from Raft and has no ID
		l.notify(binary.LittleEndian.Uint64(b), nil)
	}
}

// notify wakes the caller that waits for a proposal.
func (l *Log) notify(id uint64, err error) {
	if result := l.waiting[id]; result != nil {
		result <- err
		delete(l.waiting, id)
	}
}
