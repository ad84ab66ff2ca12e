package replica

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
)

const (
	// flushEvery is the longest time that a change waits to be sent. After an idle period, the limit is idleEvery.
	flushEvery = 2 * time.Millisecond
	idleEvery  = 50 * time.Millisecond
	aloneEvery = time.Minute // interval when there are no replicas; nudges suffice then

	queueMax     = 64 << 20 // limit on the bytes of changes queued for sender.run; beyond it, followers need a full copy
	voterTimeout = 5 * time.Second

	// longGroupMax is the size of one group that may be queued on top of queueMax. It covers Redis's longest value, and
	// a frame with the whole group stays below link.LengthMax.
	longGroupMax = 768 << 20

	// silentMax is how long a new owner waits for a silent old owner. It is longer than the old owner's lease. If the
	// old owner is alive, the new owner waits for livingMax instead, because a timeout loses the old owner's last
	// changes.
	silentMax = 2 * time.Second
	livingMax = 15 * time.Second

	// restartMax is how long a restarted process waits for the voters to record that it has lost its memory. After that
	// it serves the data that it has, except at level quorum or with Env.IsIncomplete.
	restartMax = 15 * time.Second

	// sequencesAhead is an upper bound on the number of changes that a dead owner may have made to one slot without
	// replicating them.
	sequencesAhead = 1 << 20

	flushTimeout        = time.Second // needed because a log on a full disk never closes a group
	handoverPriorityMax = 50 * time.Millisecond

	slotMask = route.Slots - 1
	slotBits = 14
)

// Env holds the node's services that a Replicator uses.
type Env struct {
	Store      *slab.Store
	Stream     *effects.Stream
	Loops      int
	Router     *route.Router
	Self       func() route.NodeID
	Generation int64 // generation of this process, as in topology.Member
	HasLog     bool  // the stream has a log; that log also stores replicated changes
	Dial       func(ctx context.Context, id route.NodeID) (net.Conn, error)

	WaitTurns func() // returns when each loop has ended its current turn
	WaitWoken func() // returns when each loop has handled its wake-ups
	Wake      func() // resumes the sessions that wait for a slot

	WakeLoop func(loop int) // resumes a loop's sessions that wait for the log

	DatabasesChanged func() // called when Store.Databases has changed

	// Redeliver puts back elements that have the same database, key and source; if Redeliver fails, it is called again.
	Redeliver func([]Delivery) error
	// Receipt returns the receipt for one of this node's tunnels. AllKeepMembers reports whether all nodes support
	// sources beyond lastListSource.
	Receipt        func(tunnel uint64) link.Receipt
	AllKeepMembers func() bool

	// Logged is the last group that the log has on disk. It is nil if no reply waits for the disk. Full tells a loop
	// whether the log is out of room, as in worker.Log. It is nil if there is no log.
	Logged *atomic.Uint64
	Full   func(loop int) (barrier uint64, full bool)

	// Leased reports whether this node holds its lease, which guarantees that its view of its slots is current. It is
	// nil if no lease is needed.
	Leased func() bool

	// IsIncomplete reports whether this process has started without some of its stored keys. It is asked only before the
	// registration, and its answer must not change. It may be nil.
	IsIncomplete func() bool

	// Confirmed is the barrier for replies that wait for all replicas. It is nil if no reply waits. OnConfirmed is
	// called when the barrier advances. Cut closes the connections with waiting replies after other nodes have taken
	// over the changed slots.
	Confirmed   *atomic.Uint64
	OnConfirmed func()
	Cut         func()

	// RefuseWrites is called when one of this node's slots drops below MinCopies copies, and again when all slots have
	// recovered. With NeedsCluster, writes are also refused while the node is in no cluster.
	MinCopies    int
	NeedsCluster bool
	RefuseWrites func(bool)

	// Hints stores changes for absent nodes, up to HintsMaxBytes per node and for HintsMaxAge. If nil, a returning node
	// gets a full copy.
	Hints         dio.FS
	HintsMaxBytes int64
	HintsMaxAge   time.Duration

	// ReadFlash performs reads and waits for them. FlashEvictions counts the values that flash has dropped for lack of
	// space. Both are nil if the store has no tier.
	ReadFlash      func([]FlashRead)
	FlashEvictions func() int64

	ReportSynced func(context.Context, *topology.Copy) error // reports replicas that are in sync
	ReportStale  func(context.Context, *topology.Copy) error // reports replicas that are no longer in sync
	Yield        func(context.Context) error                 // passes a single owner's slots on to another replica; errors.ErrUnsupported if the voters cannot
	Log          *slog.Logger
}

// Replicator is a node's part in replication: it tracks which slots the node serves, sends their changes, and applies
// those of other owners.
type Replicator struct {
	env     Env
	queue   *effects.Queue
	nudged  chan struct{}
	stop    chan struct{}
	running sync.WaitGroup
	loops   []loop

	ownership ownership
	sender    sender
	receiverState

	last         sequences
	stale        atomicSlotSet             // see stale.go
	partial      atomicSlotSet             // slots that were purged or reset, and have not been in sync since; hints cannot complete them
	startedEmpty bool                      // the store had no keys when the process started
	rounds       atomic.Uint32             // number of rounds begun by this node
	attached     atomic.Bool               // changes are being replicated
	lost         atomic.Int64              // changes received from nodes that no longer owned their slots
	applying     atomic.Bool               // see beginWhole
	torn         atomic.Pointer[tornFrame] // nil unless this node has failed to apply a single owner's frame
	deliveries   deliveries
	evictions    ownEvictions
	clocks       ownerClocks
	lacksCopies  atomic.Bool
	removed      bool         // see Removed; guarded by ownership.mu
	exiting      bool         // between Removed and the state without a table
	failedOver   atomic.Int64 // see LastFailover
	deposed      atomic.Int64
	suspectSlots chan slotSet // slots that anti-entropy should compare soon

	// uncopied holds, for each slot, the last item that a full copy omitted. While that item is on flash, another copy
	// would probably not make the replica equal.
	uncopied [route.Slots]atomic.Pointer[omission]
}

// New returns a Replicator. It is idle until Follow is called.
func New(env Env) *Replicator {
	r := newReplicator(env)
	r.countCopies(&topology.State{})
	r.startedEmpty = env.Store.Stats().Items == 0
	env.Stream.Own(func(slot uint16) bool { return env.Router.Load() == nil || r.ownership.executes(slot) })
	env.Store.UseOwnerClocks(r.ownerMS)
	if env.Hints != nil {
		if err := clearHints(env.Hints); err != nil {
			env.Log.Warn("hints of an earlier process could not be removed", "error", err)
		}
	}
	r.queue = effects.NewQueue(queueMax, r.nudge)
	r.queue.AllowLongGroup(longGroupMax)
	r.running.Go(r.sender.run)
	r.running.Go(r.runAntiEntropy)
	return r
}

// newReplicator connects a Replicator's parts without starting its goroutines.
func newReplicator(env Env) *Replicator {
	r := &Replicator{env: env, nudged: make(chan struct{}, 1), stop: make(chan struct{}), loops: make([]loop, env.Loops), suspectSlots: make(chan slotSet, 1)}
	o, snd := &r.ownership, &r.sender
	o.env, o.last, o.hintBackups = &r.env, &r.last, map[backupID]*hintSet{}
	o.startReconcile = func() { r.running.Go(r.reconcileAll) }
	snd.r, snd.env, snd.ownership, snd.state = r, &r.env, o, &topology.State{}
	snd.followers, snd.syncs = map[route.NodeID]*follower{}, map[route.NodeID]*syncJob{}
	return r
}

// Close stops replication and closes the connections and hint logs.
func (r *Replicator) Close() {
	close(r.stop)
	r.running.Wait()
	r.settleAtClose()
	r.env.Stream.Detach(r.queue)
	for _, f := range r.sender.followers {
		f.client.Close()
	}
	for _, h := range slices.AppendSeq(r.sender.hints, maps.Values(r.ownership.hintBackups)) {
		h.log.Close()
		<-h.log.Ended()
	}
}

func (r *Replicator) nudge() {
	select {
	case r.nudged <- struct{}{}:
	default:
	}
}

// wakeAll wakes the sender and the sessions that wait for a slot or a table.
func (r *Replicator) wakeAll() {
	r.nudge()
	r.env.Wake()
}

// Wake implements link.Waker: a follower has answered.
func (r *Replicator) Wake(int) { r.nudge() }

// Ready reports whether this node may execute requests for a slot that it owns.
func (r *Replicator) Ready(slot uint16) bool {
	return r.HasKeys(slot) && (r.env.Leased == nil || r.env.Leased())
}

// HasKeys is like Ready, but needs no lease: the slot is complete, though another node may have taken it over.
func (r *Replicator) HasKeys(slot uint16) bool {
	return r.ownership.isOpen(slot) && (!r.OneOwner() || r.servesWhole())
}

// Owns reports whether this node executes requests for a slot. `epoch` is the epoch of the sending node's table.
func (r *Replicator) Owns(epoch uint32, slot uint16) bool {
	t := r.env.Router.Load()
	return t != nil && t.Owner(slot) == r.env.Self() && epoch <= uint32(t.Epoch) && r.Ready(slot)
}

// knowsEpoch reports whether this node's table has at least the given epoch.
func (r *Replicator) knowsEpoch(epoch uint64) bool {
	t := r.env.Router.Load()
	return epoch == 0 || t != nil && t.Epoch >= epoch
}

// ServesAll reports whether this node executes the requests of all slots that it owns in the table of an epoch.
func (r *Replicator) ServesAll(epoch uint32) bool {
	t := r.env.Router.Load()
	return t != nil && uint32(t.Epoch) == epoch && r.ownership.closedCount.Load() == 0
}

// Follow receives a new state before its table takes effect. The caller must call the returned function once the table
// is in effect.
func (r *Replicator) Follow(s *topology.State) (published func()) {
	if s.Table == nil { // the node may join another cluster, whose epochs may be lower
		r.resetRounds()
		r.deliveries.forget()
	}
	o := &r.ownership
	o.mu.Lock()
	defer o.mu.Unlock()
	old := o.latest
	o.latest = s
	o.whole.Store(s.OneOwner)
	r.noteFailovers(old, s)
	r.countCopies(s)
	r.clocks.follow(s, r.env.Self())
	published = func() { r.publish(s) }
	if s.Table == nil {
		r.emptyStale()
		o.pendingStates, o.standalone = nil, s
		o.resetReleases()
		return published
	}
	r.markStale(old, s)
	attaches := !r.attached.Load() && r.hasRecipients(old, s)
	if attaches {
		r.env.Stream.FollowGone(r.queue)
		r.attached.Store(true)
	}
	if n := len(o.pendingStates); n == 0 || o.pendingStates[n-1].Table != s.Table {
		o.pendingStates = append(o.pendingStates, s)
	}
	if o.acquireSlots(old, s); old == nil && !o.restarted { // the log's deliveries are from another cluster
		r.deliveries.forget()
	}
	o.advanceToStore(r.unrecordedSlots(old, attaches))
	return published
}

// unrecordedSlots returns the slots for which the store may hold changes that never reached sender.run. Those are the
// slots that had no owner in the old state. If the queue has just been attached, they also include the slots that this
// node owned.
func (r *Replicator) unrecordedSlots(old *topology.State, attaches bool) *slotSet {
	slots, self := new(slotSet), r.env.Self()
	for slot := range uint16(route.Slots) {
		if old == nil || old.Table == nil || old.Table.Owner(slot) == 0 || attaches && old.Table.Owner(slot) == self {
			slots.add(slot)
		}
	}
	return slots
}

// publish records that the loops use the table of s.
func (r *Replicator) publish(s *topology.State) {
	r.ownership.mu.Lock()
	r.ownership.published = s
	r.ownership.openLostSlots()
	r.ownership.mu.Unlock()
	r.wakeAll()
}

// hasRecipients reports whether other nodes must receive this node's changes. That includes the dead owner of a slot
// that this node takes over. That owner receives the changes as hints.
func (r *Replicator) hasRecipients(old, s *topology.State) bool {
	self, others := r.env.Self(), false
	s.EachMissing(self, func(uint16, route.NodeID) { others = true })
	for slot := uint16(0); slot < route.Slots && !others; slot++ {
		if s.Table.Owner(slot) != self {
			continue
		}
		others = len(s.Table.Replicas(slot)) > 1
		if !others && old != nil && old.Table != nil && old.Table.Owner(slot) != self {
			before := s.Member(old.Table.Owner(slot))
			others = before != nil && before.Down
		}
	}
	return others
}

// LongestPause returns the longest time that a slot's requests waited during a handover from a live node.
func (r *Replicator) LongestPause() time.Duration { return time.Duration(r.ownership.pause.Load()) }

// Lost returns the number of changes rejected because their sender no longer owned the slot.
func (r *Replicator) Lost() int64 { return r.lost.Load() }

// Copied returns the number of bytes that this node has sent in completed full syncs.
func (r *Replicator) Copied() int64 { return r.sender.copied.Load() }
