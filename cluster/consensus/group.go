package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/dio"
)

// Config describes a replica of a group.
type Config struct {
	Group GroupID
	FS    dio.FS // a folder that holds only the Raft log

	// First is the ID of the replica that bootstraps the group, as returned by Identify. That replica bootstraps the group
	// only if its log is unused, and its state machine must then be usable at index 0. Every other replica waits to be
	// added.
	First ID

	Machine StateMachine
	Hints   func() HintLimits // returns the hint limits, and is called often; if nil, the limits are three hours and 1 GB
	Changed func()            // called when Status changes, except for its counters and indexes; must not block or call the Group
	Log     *slog.Logger      // nil: the host's logger
}

// A Group is the local replica of a Raft group. It drives a core with its own goroutines and with the host's clock and
// transport.
// Its methods are safe for concurrent use.
type Group struct {
	host    *Host
	machine StateMachine
	changed func()

	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	writes  chan struct{}
	tasks   chan struct{}

	leaseUsed atomic.Bool // Leased saw a lease that needs renewal
	summary   atomic.Pointer[summary]
	delay     atomic.Int64

	mu       sync.Mutex
	core     *core
	progress progress
	waiters  chan struct{} // closed when summary or progress changes; nil if there are no waiters
	recovery error         // result of the last restart
}

// summary holds part of a core's state. Any change to it triggers Config.Changed.
type summary struct {
	leader                   ID
	term, serving, config    uint64
	usable, copying, removed bool
	halted, failed           bool
}

// progress is the remaining state that a caller can wait for.
type progress struct {
	lease     *lease
	readsDone uint64
}

// Identify returns the id of the replica whose log is in a folder, and creates an empty log if there is none. The
// replica must not be open.
func Identify(fs dio.FS, node route.NodeID) (ID, error) {
	e := environment{node: node, fs: fs, random: rand.Uint64, logger: slog.Default()}
	log, err := e.openLog(nil)
	if err != nil {
		return 0, err
	}
	return ID(log.Owner()), log.Close()
}

// Open starts the local replica of a group.
func (h *Host) Open(c Config) (*Group, error) {
	e := environment{
		node: h.config.Self, group: c.Group, fs: c.FS, pieceSize: defaultPieceSize, hints: c.Hints,
		now: h.now, random: rand.Uint64, send: h.send, logger: c.Log,
	}
	if e.hints == nil {
		e.hints = defaultHints
	}
	if e.logger == nil {
		e.logger = h.config.Log.With("group", c.Group)
	}
	if h.group(c.Group) != nil {
		return nil, fmt.Errorf("group %d is already open", c.Group)
	}
	core, err := newCore(e, c.First, c.Machine)
	if err != nil {
		return nil, fmt.Errorf("opening the Raft log: %w", err)
	}
	g := &Group{host: h, machine: c.Machine, changed: c.Changed, core: core, writes: make(chan struct{}, 1), tasks: make(chan struct{}, 1)}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.summary.Store(&summary{})
	h.register(c.Group, g)
	g.running.Go(g.runWrites)
	g.running.Go(g.runTasks)
	return g, nil
}

// Close stops the replica. If the state machine leads, it steps down first.
func (g *Group) Close() error {
	g.mu.Lock()
	if g.ctx.Err() != nil {
		g.mu.Unlock()
		return nil
	}
	g.core.halt(ErrClosed)
	g.cancel()
	g.unlock()
	g.running.Wait()
	g.host.register(g.core.group, nil)
	return g.core.log.Close()
}

// unlock ends a call into the core, and sends the messages that the call produced.
func (g *Group) unlock() {
	g.settle()
	g.mu.Unlock()
	g.host.flush()
}

// settle wakes the goroutines that the preceding calls into the core have affected. The caller holds mu.
func (g *Group) settle() {
	c := g.core
	if c.hasWrite() || c.needsRestart() {
		signal(g.writes)
	}
	if c.nextTask() != taskNone {
		signal(g.tasks)
	}
	s := summary{
		leader: c.leader, term: c.state.term, serving: c.servingTerm(), config: c.state.configIndex,
		usable: c.hasData(), copying: c.machine.running == taskCopy, removed: c.removed,
		halted: c.halted != nil, failed: c.machine.failure != nil,
	}
	changed := s != *g.summary.Load()
	if changed {
		if g.summary.Store(new(s)); g.changed != nil {
			g.changed()
		}
	}
	if p := (progress{c.lease.Load(), c.readsDone()}); changed || p != g.progress {
		g.progress = p
		g.wakeWaiters()
	}
}

func (g *Group) wakeWaiters() {
	if g.waiters != nil {
		close(g.waiters)
		g.waiters = nil
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// await calls `check` after each change, with mu held, until `check` reports that it is done.
func (g *Group) await(ctx context.Context, check func(*core) (done bool, err error)) error {
	for {
		g.mu.Lock()
		if g.waiters == nil {
			g.waiters = make(chan struct{})
		}
		changed := g.waiters
		done, err := check(g.core)
		g.unlock()
		if done || err != nil {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		case <-g.ctx.Done():
			return ErrClosed
		}
	}
}

func (g *Group) runWrites() {
	for {
		g.mu.Lock()
		if g.core.needsRestart() {
			g.restart()
		}
		g.writeAndUnlock()
		select {
		case <-g.writes:
		case <-g.ctx.Done():
			return
		}
	}
}

// writeAndUnlock performs the core's next write, if it has one. It sends the messages first, so that the followers
// write in parallel.
func (g *Group) writeAndUnlock() {
	if w := g.core.takeWrite(); w != nil {
		g.running.Add(1) // the core is not halted, so Close is not waiting yet
		defer g.running.Done()
		g.unlock()
		err := w.run()
		g.mu.Lock()
		g.core.finishWrite(err)
	}
	g.unlock()
}

// restart opens the log of a halted core again. The caller holds mu.
func (g *Group) restart() {
	c := g.core
	old, cause := c.log, c.halted
	g.mu.Unlock()
	log, err := c.reopen(old, cause, g.machine)
	g.mu.Lock()
	g.recovery = err
	if c.restart(log, err); g.ctx.Err() != nil {
		c.halt(ErrClosed)
	}
	g.wakeWaiters()
}

func (g *Group) runTasks() {
	g.mu.Lock()
	for {
		t, closed := g.core.takeTask(), g.ctx.Err() != nil
		g.unlock()
		if t != nil {
			t.run(g.ctx, g.machine, g.fetchCopy)
			g.mu.Lock()
			g.core.finishTask(t)
			continue
		}
		if closed {
			return
		}
		select {
		case <-g.tasks:
		case <-g.ctx.Done():
		}
		g.mu.Lock()
	}
}

// tick and receive leave their messages for the host to flush.
func (g *Group) tick() {
	g.mu.Lock()
	defer g.mu.Unlock()
	c := g.core
	if c.tick(); g.leaseUsed.Swap(false) {
		c.renewLease()
	}
	if c.leading != nil {
		g.delay.Store(int64(c.leading.delay))
	}
	g.settle()
}

func (g *Group) receive(m *message) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.core.receive(m)
	g.settle()
}

// Propose replicates data, and returns its index once the entry is durable on a majority of replicas, including this
// one. The caller then applies the entry to the state machine, in index order, and calls Published.
//
// There is no timeout, because timing out would leave the outcome unknown. The errors are ErrNotLeader and ErrUnknown;
// after either, the group calls StepDown. If the proposal commits after ErrUnknown, it is delivered through Apply.
func (g *Group) Propose(term uint64, data []byte) (index uint64, err error) {
	if delay := g.delay.Load(); delay > 0 {
		time.Sleep(time.Duration(delay))
	}
	pieces := splitProposal(data, defaultPieceSize)
	g.mu.Lock()
	p := g.core.propose(term, pieces)
	if p == nil {
		g.mu.Unlock()
		return 0, ErrNotLeader
	}
	g.writeAndUnlock()
	if <-p.done; p.err != nil {
		return 0, p.err
	}
	return p.index, nil
}

// Published reports that the proposals up to `index` are visible to the leader's readers. Only then do the followers
// learn that those proposals are committed.
func (g *Group) Published(index uint64) {
	g.mu.Lock()
	defer g.unlock()
	g.core.publish(index)
}

// Leased reports whether this replica is certain to be the leader of a term right now. It neither blocks nor
// allocates, and keeps the lease renewed for as long as the calls continue.
func (g *Group) Leased(term uint64) bool {
	remaining := g.core.lease.Load().remaining(term, g.host.now())
	if remaining < renewalMargin && !g.leaseUsed.Load() {
		g.leaseUsed.Store(true)
	}
	return remaining > 0
}

// Confirm returns nil once Leased is true. An idle group holds no lease, and needs one round trip to get one.
func (g *Group) Confirm(ctx context.Context, term uint64) error {
	if g.Leased(term) {
		return nil
	}
	err := g.await(ctx, func(c *core) (bool, error) {
		if l := c.leading; l == nil || l.term != term || l.leaving {
			return false, ErrNotLeader
		}
		c.renewLease()
		return g.Leased(term), nil
	})
	if errors.Is(err, ErrClosed) {
		return ErrNotLeader
	}
	return err
}

// ReadIndex returns once the local state machine reflects every proposal that was visible on any replica before the
// call. It works on any replica, and keeps waiting during elections.
func (g *Group) ReadIndex(ctx context.Context) error {
	if term := g.summary.Load().serving; term != 0 && g.Leased(term) {
		return nil
	}
	var ticket uint64
	return g.await(ctx, func(c *core) (bool, error) {
		switch {
		case c.removed:
			return false, ErrClosed
		case !c.hasData():
			return false, ErrUnusable
		case ticket == 0:
			ticket = c.requestRead()
		}
		return c.readsDone() >= ticket, nil
	})
}

// Resign makes the state machine step down if it leads, and makes the group call Applied again. It does not wait for
// either step.
func (g *Group) Resign() {
	g.mu.Lock()
	defer g.unlock()
	g.core.resign()
}

// SetStalled records that the state machine's disk is hung. A nil cause clears that state. While stalled, the replica
// does not campaign, and it yields leadership to any other replica that could lead.
func (g *Group) SetStalled(cause error) {
	g.mu.Lock()
	defer g.unlock()
	g.core.stalled = cause
}

// SetTarget names the nodes that should hold the voters. It must be called on every replica: the leader changes the
// membership to match, and a new replica asks these nodes to add it.
func (g *Group) SetTarget(nodes []route.NodeID) {
	g.mu.Lock()
	defer g.unlock()
	g.core.setTarget(nodes)
}

// Transfer transfers leadership to a node, or to the best successor if the node is 0. It fails at once, with no effect,
// unless the successor is a live voter that has caught up.
func (g *Group) Transfer(ctx context.Context, to route.NodeID) error {
	var term uint64
	return g.await(ctx, func(c *core) (bool, error) {
		switch {
		case term == 0 && c.leading != nil && to == c.node:
			return true, nil
		case term == 0:
			term = c.state.term
			return false, c.requestTransfer(to)
		case c.state.term == term || c.leader == 0:
			return false, nil
		case c.leader == c.id || to != 0 && c.leader.Node() != to:
			return false, fmt.Errorf("node %d was elected instead", c.leader.Node())
		}
		return true, nil
	})
}

// Recover makes this replica the only voter of a group that has permanently lost its majority. Commits that this
// replica lacks are lost. The group then grows to its target, and former members that contact it become Removed. Call
// Recover on one replica only.
func (g *Group) Recover() error {
	started := false
	return g.await(context.Background(), func(c *core) (bool, error) {
		if !started {
			started = true
			return false, c.recover()
		}
		if c.halted == errRecovering {
			return false, nil
		}
		return true, g.recovery
	})
}

// Leader returns the leader's node, or 0 if this replica knows of no leader. It also returns the replica's term.
func (g *Group) Leader() (node route.NodeID, term uint64) {
	s := g.summary.Load()
	return s.leader.Node(), s.term
}

// Status describes the replica.
func (g *Group) Status() Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.core.status()
}
