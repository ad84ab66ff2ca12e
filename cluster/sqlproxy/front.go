package sqlproxy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Service is the name of the streams that Front.Serve handles.
const Service = "mysql"

const (
	// leaderWait is how long a command waits for a leader. It covers three elections.
	leaderWait = 10 * time.Second
	// callTimeout bounds one attempt to reach a node.
	callTimeout = 3 * time.Second
	// detourAfter is how long a request waits for its preferred shard if any other shard could also serve it.
	detourAfter = time.Second
	// staleAfter is how long a login on the read port waits for a majority before it falls back to the replica's own
	// accounts.
	staleAfter = 4 * time.Second
	// retryMin and retryMax bound the pause between two rounds of attempts.
	retryMin, retryMax = 10 * time.Millisecond, 200 * time.Millisecond
)

// Config holds the node's settings and callbacks for a Front.
type Config struct {
	Self      route.NodeID
	Directory Directory
	Log       *slog.Logger
	Dial      func(ctx context.Context, to route.NodeID, service string) (net.Conn, error)
	Stop      func()       // called for COM_SHUTDOWN
	MayStop   func() error // called before Stop; if nil, the SHUTDOWN privilege is enough

	leaderWait time.Duration // 0: use the constant leaderWait
}

// A Front serves the MySQL clients of one node, and the sessions that other nodes open on its replicas.
type Front struct {
	config Config
	ctx    context.Context // ends with Close
	cancel func()
	work   sync.WaitGroup
	peers  peers
	panics sql.Server // used only to log panics

	stopping   atomic.Bool
	lastID     atomic.Uint64
	lastSerial atomic.Uint64
	changed    chan struct{}

	mu       sync.Mutex
	sessions map[uint64]*session
	hosted   map[hostedKey]*hosted
	links    map[*stream]serial // streams on which other nodes send to this node's receivers
	wake     chan struct{}      // closed and replaced when the Directory has changed
	copies   map[int]*sharedCopy
}

// New returns a Front, which must be closed.
func New(c Config) *Front {
	if c.leaderWait == 0 {
		c.leaderWait = leaderWait
	}
	f := &Front{config: c, changed: make(chan struct{}, 1), wake: make(chan struct{}),
		sessions: map[uint64]*session{}, hosted: map[hostedKey]*hosted{}, copies: map[int]*sharedCopy{}, links: map[*stream]serial{}}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	f.peers.init(c.Dial)
	f.lastID.Store(rand.Uint64N(sql.InternalIDMax))   // a leader may still have sessions of the node's previous process
	f.lastSerial.Store(uint64(time.Now().UnixNano())) // above the serials of that process
	f.panics.LogPanics(func(cause, stack string) {
		c.Log.Error("[mysql] panic in a statement; its connection is closed", "cause", cause, "stack", stack)
	})
	f.work.Go(f.watch)
	return f
}

// Changed tells the Front that a leader, a local replica or the topology has changed. It never blocks.
func (f *Front) Changed() {
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

// Interrupt ends the running commands of the node's clients, for shutdown.
func (f *Front) Interrupt() {
	f.stopping.Store(true)
	for _, s := range f.allSessions() {
		if a := s.link.Load(); a != nil && s.busy.Load() && !a.interrupted.Swap(a.node != f.config.Self) {
			go func() {
				if a.interrupt() != nil {
					a.sever()
				}
			}()
		}
	}
}

// InterruptDumps ends the connections of the node's clients that read the binary log, because those connections never
// become idle.
func (f *Front) InterruptDumps() {
	for _, s := range f.allSessions() {
		if s.dumping.Load() {
			s.hangUp()
		}
	}
}

// Close ends the sessions that other nodes have opened on this node. The caller must disconnect the node's own clients
// first.
func (f *Front) Close() {
	f.mu.Lock()
	f.cancel()
	f.mu.Unlock()
	f.peers.closeAll()
	for _, h := range f.allHosted() {
		h.hangUp()
	}
	f.work.Wait()
}

// background runs a function in a goroutine, and Close waits for that goroutine. If the Front is already closed, this
// method does nothing.
func (f *Front) background(do func()) {
	if f.enterWork() {
		go func() {
			defer f.work.Done()
			do()
		}()
	}
}

func (f *Front) enterWork() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ctx.Err() != nil {
		return false
	}
	f.work.Add(1)
	return true
}

func (f *Front) allSessions() []*session {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Values(f.sessions))
}

func (f *Front) allHosted() []*hosted {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Values(f.hosted))
}

// errUnavailable means that a node cannot serve a shard now. Another node, or a later attempt, may succeed.
var errUnavailable = errors.New("the shard is not available on this node")

// An access selects which replicas of a shard may serve a request.
type access uint8

const (
	onLeader access = iota
	onCurrentReplica
	onAnyReplica
)

// A search describes the replica that a request needs.
type search struct {
	shard    int
	access   access
	avoid    route.NodeID // a replica to try last, after the leader and the others
	anyShard bool         // another shard may be used if this one is down
	deadline time.Time    // if zero, the deadline is leaderWait from now
	stop     *atomic.Bool // ends the search with error 1317; may be nil
}

// reach calls the callback for each candidate node in turn, until the callback succeeds or returns a MySQL error, or
// until the deadline passes.
func (f *Front) reach(want search, try func(ctx context.Context, node route.NodeID, shard int, a access) error) error {
	began, pause := time.Now(), retryMin
	if want.deadline.IsZero() {
		want.deadline = began.Add(f.config.leaderWait)
	}
	attempt := func(node route.NodeID, shard int) (done bool, err error) {
		a := want.access
		if a == onCurrentReplica && time.Since(began) > min(staleAfter, f.config.leaderWait/2) {
			a = onAnyReplica
		}
		ctx, cancel := context.WithTimeout(f.ctx, callTimeout)
		defer cancel()
		err = try(ctx, node, shard, a)
		_, refused := err.(*errno.Error)
		return err == nil || refused, err
	}
	for {
		wake := f.wakeUp()
		for _, node := range f.candidates(want.shard, want) {
			if done, err := attempt(node, want.shard); done {
				return err
			}
		}
		if want.anyShard && time.Since(began) > min(detourAfter, f.config.leaderWait/2) {
			for _, shard := range f.config.Directory.Shards() {
				if nodes := f.candidates(shard, want); shard != want.shard && len(nodes) > 0 && time.Now().Before(want.deadline) {
					if done, err := attempt(nodes[0], shard); done {
						return err
					}
				}
			}
		}
		switch {
		case f.stopping.Load(), f.ctx.Err() != nil, want.stop != nil && want.stop.Load():
			return errno.New(errno.QueryInterrupted)
		case time.Now().After(want.deadline):
			return f.noLeader(want.shard)
		}
		f.pause(wake, pause)
		pause = min(2*pause, retryMax)
	}
}

// candidates returns the nodes to try for a shard, the most promising first.
func (f *Front) candidates(shard int, want search) []route.NodeID {
	nodes := f.config.Directory.Replicas(shard)
	if leader, _ := f.config.Directory.Leader(shard); leader != 0 && (want.access == onLeader || want.avoid != 0) {
		nodes = append([]route.NodeID{leader}, slices.DeleteFunc(slices.Clone(nodes), func(n route.NodeID) bool { return n == leader })...)
	}
	if i := slices.Index(nodes, want.avoid); i >= 0 {
		nodes = append(slices.Concat(nodes[:i], nodes[i+1:]), want.avoid)
	}
	return nodes
}

func (f *Front) wakeUp() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.wake
}

func (f *Front) pause(wake <-chan struct{}, most time.Duration) {
	timer := time.NewTimer(most)
	defer timer.Stop()
	select {
	case <-wake:
	case <-timer.C:
	case <-f.ctx.Done():
	}
}

func (f *Front) noLeader(shard int) *errno.Error {
	text := fmt.Sprintf("Shard %d has no leader that this node can reach", shard)
	if missing := f.config.Directory.Missing(shard); len(missing) > 0 {
		text += "; missing nodes: " + strings.Join(missing, ", ")
	}
	return temporaryError(text)
}

func temporaryError(text string) *errno.Error {
	return &errno.Error{Code: errno.GetTemporaryErrmsg, State: errno.State(errno.GetTemporaryErrmsg), Text: text}
}

// ask sends a call to any replica that satisfies the search.
func (f *Front) ask(want search, q call) (a *answer, err error) {
	err = f.reach(want, func(ctx context.Context, node route.NodeID, shard int, access access) (err error) {
		q.Shard, q.Access = shard, access
		a, err = f.call(ctx, node, &q)
		return err
	})
	return a, err
}

// A local is a replica on this node that may serve a request.
type local struct {
	Replica
	engine Engine
	term   uint64 // 0 unless the request needs the leader
}

// enter returns this node's replica of a shard, if that replica allows the requested access.
func (f *Front) enter(ctx context.Context, shard int, a access) (l local, err error) {
	if l, err = f.confirm(ctx, shard, a); err != nil || shard == sql.HomeShard {
		return l, err
	}
	if a == onLeader {
		f.fetchSharedOnce(ctx, shard, l)
	}
	if l.engine.SQL().Shared() == nil { // the replica's own grant tables have a root account without a password
		return l, errUnavailable
	}
	return l, nil
}

func (f *Front) confirm(ctx context.Context, shard int, a access) (l local, err error) {
	if l.Replica = f.config.Directory.Local(shard); l.Replica == nil {
		return l, errUnavailable
	}
	switch a {
	case onLeader:
		l.term, err = l.Confirm(ctx)
	case onCurrentReplica:
		err = l.ReadBarrier(ctx)
	}
	if l.engine = l.Engine(); err != nil || l.engine == nil {
		return l, errUnavailable
	}
	return l, nil
}
