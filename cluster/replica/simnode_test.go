package replica

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/persist"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
)

// This file has the hosts, processes and network of a simulation (sim_test.go).

var errUnreachable = errors.New("the node is unreachable")

// A period is a condition that ends by itself.
type period struct{ end atomic.Int64 }

func (p *period) begin(d time.Duration) { p.end.Store(time.Now().Add(d).UnixNano()) }
func (p *period) lasts() bool           { return time.Now().UnixNano() < p.end.Load() }

// A host is the part of a node that outlives its processes.
type host struct {
	id      route.NodeID
	process atomic.Pointer[process] // the latest one, which may be dead
	disk    *diotest.FS
	stored  *topology.State // the state with which the next process starts
	heardAt time.Time       // when the voters last reached a process

	off      period               // no process starts
	isolated period               // the host is cut off from the voters and all nodes
	paused   period               // clients wait, and so does the sender when it adopts a state
	lagging  period               // no new state arrives
	cutFrom  [hostsMax + 1]period // the host is cut off from one node
}

// A process is one run of a node, with a real store and log.
type process struct {
	*node
	sim      *simulation
	host     *host
	space    *object.Space
	keyspace *persist.Keyspace

	state     *topology.State
	lease     period
	unnoticed period // the voters do not know yet that the process has started or died
	stopping  bool
	patience  period       // how long a stopping process waits for its handovers
	cuts      atomic.Int64 // calls of Env.Cut
	receipts  sync.Map     // the clients that have their reply
}

// sleep waits for d, and reports whether the process is still alive.
func (p *process) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-p.life.Done():
	}
	return p.isAlive()
}

func (sim *simulation) start(h *host, generation int64) {
	store, err := slab.New(slab.Config{LimitBytes: 64 << 20, Shards: 4, Loops: 1, StartMS: nowMS})
	sim.must(err)
	shared, stream := object.NewShared(), effects.New(store, effects.Config{Loops: 1, Memory: persist.Memory})
	store.UseObjects(object.NewKeeper(store, shared, 1))
	p := &process{node: &node{store: store}, sim: sim, host: h, space: object.NewSpace(store, store.Handle(0), shared)}
	p.life, p.end = context.WithCancel(context.Background())
	env := p.newEnv(stream, generation)
	var started atomic.Bool
	if sim.logs { // FsyncAlways would wait in real time. Replies wait for the write instead, and the disk keeps all writes.
		p.keyspace, err = persist.Open(persist.Config{
			Disk: h.disk, Mode: persist.ModeLog, Fsync: persist.FsyncNo, Loops: 1, Effects: stream, SegmentBytes: 256 << 10, SnapshotBytes: 512 << 10,
			Passed: func() {
				if started.Load() {
					p.Passed()
				}
			},
		}, store)
		if err != nil {
			sim.t.Fatalf("node %d does not start: %v", h.id, err)
		}
		env.HasLog, env.Logged = true, p.keyspace.Released()
	}
	stream.TrackSlots()
	if p.Replicator = New(env); sim.logs {
		p.keyspace.SetJournal(p)
	}
	store.FlushOwn(func(slot uint16) bool { return slot == slotOf(simCache) }, p.FlushTo)
	started.Store(true)
	p.server = link.Server{
		Secrets: func() [][]byte { return [][]byte{make([]byte, link.SecretLen)} }, Log: env.Log,
		Open: []func(int, wire.Peer) wire.Session{Protocol: p.Open},
	}
	if sim.logs && sim.state().Table.Has(slotOf(simCache), h.id) {
		sim.checkCache(p)
	}
	p.unnoticed.begin(sim.duration(time.Second))
	p.follow(h.stored)
	h.process.Store(p)
}

func (p *process) newEnv(stream *effects.Stream, generation int64) Env {
	return Env{
		Store: p.store, Stream: stream, Loops: 1, Router: new(route.Router), Self: func() route.NodeID { return p.host.id }, Generation: generation,
		Dial: p.dial, WaitTurns: p.waitTurns, WaitWoken: func() {}, Wake: func() {}, WakeLoop: func(int) {}, DatabasesChanged: func() {},
		Leased: p.lease.lasts, Confirmed: new(atomic.Uint64), OnConfirmed: func() {}, Cut: func() { p.cuts.Add(1) },
		Redeliver: p.redeliver, Receipt: p.receipt, Hints: diotest.New(), HintsMaxBytes: 1 << 20, HintsMaxAge: time.Hour,
		ReportSynced: p.reporter("synced", (*topology.State).AddReplicas), ReportStale: p.reporter("stale", (*topology.State).RemoveStaleReplicas),
		Log: slog.New(p.sim.log.Handler()).With("on", p.host.id),
	}
}

func (p *process) kill() {
	p.stopLoop()
	p.host.disk = p.host.disk.Crash(diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return true }, Sizes: true, Names: 1})
	p.unnoticed.begin(p.sim.duration(2 * time.Second))
	p.sim.closing.Go(func() {
		p.serving.Wait() // a parked session may still resume once
		p.Close()
		if p.keyspace != nil {
			p.keyspace.Close()
		}
		p.store.Close()
	})
}

func (p *process) follow(s *topology.State) {
	published := p.Follow(s)
	p.env.Router.Store(s.Table)
	published()
	p.state = s
}

func (p *process) waitTurns() {
	for p.sleep(p.sim.duration(50*time.Millisecond)) && p.host.paused.lasts() {
	}
	p.loop.Lock()
	defer p.loop.Unlock()
}

// reporter returns a function that delivers a report to the voters. Like member.Node.ReportStale, that function returns
// when the process uses the resulting table.
func (p *process) reporter(what string, apply func(*topology.State, *topology.Copy)) func(context.Context, *topology.Copy) error {
	return func(ctx context.Context, c *topology.Copy) error {
		if _, ok := ctx.Deadline(); !ok && p.isAlive() { // only the reports of anti-entropy have no deadline
			p.sim.checkDifference(c)
		}
		if !p.isAlive() || p.host.isolated.lasts() {
			return errUnreachable
		}
		<-time.After(p.sim.duration(300 * time.Millisecond)) // virtual time
		p.env.Log.Info("reports "+what, "node", c.To, "slots", len(c.Slots))
		s := p.sim.update(func(s *topology.State) { apply(s, c) })
		for !p.knowsEpoch(s.Table.Epoch) {
			if !p.sleep(simTick) || ctx.Err() != nil {
				return errUnreachable
			}
		}
		return nil
	}
}

func (h *host) reaches(other *host) bool {
	return h == other || !h.isolated.lasts() && !other.isolated.lasts() && !h.cutFrom[other.id].lasts() && !other.cutFrom[h.id].lasts()
}

func (p *process) dial(ctx context.Context, id route.NodeID) (net.Conn, error) {
	h := p.sim.hosts[id-1]
	for p.sleep(simTick) && !p.host.reaches(h) {
		if ctx.Err() != nil {
			return nil, errUnreachable
		}
	}
	if !p.isAlive() {
		return nil, errUnreachable
	}
	to := h.process.Load()
	return to.accept(func(c net.Conn) net.Conn { return &slowConn{c, p, to} })
}

// A slowConn is the receiving end of a link. A partition delays the link's bytes, so they may arrive after their sender
// has given up or died.
type slowConn struct {
	net.Conn
	from, to *process
}

func (c *slowConn) travel() bool {
	for d := c.to.sim.duration(2 * simTick); c.to.sleep(d); d = c.to.sim.duration(time.Second) {
		if c.from.host.reaches(c.to.host) {
			return true
		}
	}
	return false
}

func (c *slowConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if !c.from.isAlive() || !c.travel() {
		return 0, errUnreachable
	}
	return n, err
}

func (c *slowConn) Write(b []byte) (int, error) {
	if len(b) == 0 && c.to.isAlive() {
		return 0, nil
	}
	if !c.travel() {
		return 0, errUnreachable
	}
	return c.Conn.Write(b)
}
