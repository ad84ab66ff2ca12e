package replica

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	hostsMax  = 4
	simTick   = 10 * time.Millisecond
	simFaults = 20

	// These two constants have the same values as in cluster/member.
	simLease     = 1500 * time.Millisecond
	simDeadAfter = 2500 * time.Millisecond
)

// A simulation is a cluster at level quorum, in virtual time. The replicators, links, stores, logs and the rules of
// the topology are real. The simulation takes the place of the voters, the failure detector and the event loops.
type simulation struct {
	t              *testing.T
	oneOwner, logs bool
	hosts          []*host
	log            *slog.Logger
	failed         atomic.Bool
	closing        sync.WaitGroup

	mu     sync.Mutex // guards the next two fields
	rng    *rand.Rand
	states []*topology.State // by epoch

	serial       int
	answered     int
	replies      []*heldReply
	acknowledged map[string][]int // the longest version of each list that a client has seen
	jobs         []int            // the jobs whose push was acknowledged
	taken        map[int]bool
	cache        []*cacheKey
	flushes      int
}

// TestRandomFaults injects faults that overlap with each other, and with the syncs and failovers that they cause. No
// acknowledged write and no job may be lost, and no removed key may return. The replicas that count as in sync must
// equal their owner. The seed does not determine the order of goroutines, so a failure may take several runs to
// reproduce.
func TestRandomFaults(t *testing.T) {
	testenv.LongOnly(t)
	first := testenv.Seed(t)
	for i := range uint64(testenv.Scale(1, 100)) {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			simulate(t, first+i, func(sim *simulation) {
				for range simFaults {
					sim.awaitMoment()
					sim.injectFault(sim.chooseHost())
				}
			})
		})
	}
}

// Whichever node dies last must have the popped job in its log, so that it can put the job back.
func TestPoppedJobSurvivesTheLossOfAllProcesses(t *testing.T) {
	testenv.LongOnly(t)
	for last := range 2 {
		simulate(t, withOneOwner|withLogs, func(sim *simulation) {
			row := sim.inSync(simQueue)
			sim.replies = append(sim.replies, sim.pushJob(row[0], -1))
			if sim.popJob(row[0], link.ClientID(uint16(row[0].host.id), 0)) == nil { // the reply never arrives
				sim.fail("no job was popped")
			}
			sim.run(200 * time.Millisecond)
			row[last].host.lagging.begin(3 * time.Second) // so that the node puts nothing back before it dies
			sim.kill(row[1-last].host, 4*time.Second)
			sim.runUntil(3*time.Second, func() bool { return sim.state().Member(row[1-last].host.id).Down })
			sim.kill(row[last].host, 0)
		})
	}
}

// The low bits of a seed choose the kind of cluster.
const (
	withOneOwner = 1 << iota
	withLogs
	withThreeCopies
	withFourHosts
)

// simulate runs faults on a new cluster, lets it recover, and checks its data.
func simulate(t *testing.T, seed uint64, faults func(*simulation)) {
	var trace bytes.Buffer
	defer func() {
		if t.Failed() {
			t.Log(&trace)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		sim := &simulation{
			t: t, oneOwner: seed&withOneOwner != 0, logs: seed&withLogs != 0, rng: rand.New(rand.NewPCG(seed, 0)),
			log: slog.New(slog.NewTextHandler(&trace, nil)), acknowledged: map[string][]int{}, taken: map[int]bool{},
		}
		sim.open(3+int(seed/withFourHosts%2), 2+int(seed/withThreeCopies%2))
		defer sim.close()
		sim.runUntil(time.Minute, sim.isWhole)
		sim.run(time.Second)
		faults(sim)
		sim.recover()
	})
	if bytes.Contains(trace.Bytes(), []byte("damaged")) {
		t.Error("a change did not fit a replica's list")
	}
}

func (sim *simulation) open(hosts, copies int) {
	sim.log.Info("cluster", "hosts", hosts, "copies", copies, "one_owner", sim.oneOwner, "logs", sim.logs)
	sim.states = []*topology.State{{Copies: copies, OneOwner: sim.oneOwner}}
	first := sim.update(func(s *topology.State) {
		for id := route.NodeID(1); int(id) <= hosts; id++ {
			s.Members = append(s.Members, topology.Member{ID: id, Host: fmt.Sprint(id), Capacity: 1 << 30, Phase: topology.Serving, Generation: 1, Keeps: sim.logs})
			s.Rebalance()
		}
	})
	for _, m := range first.Members {
		sim.hosts = append(sim.hosts, &host{id: m.ID, disk: diotest.New(), stored: first, heardAt: time.Now()})
	}
	for _, h := range sim.hosts {
		sim.start(h, 1)
	}
}

func (sim *simulation) close() {
	for _, h := range sim.hosts {
		if p := h.process.Load(); p.isAlive() {
			p.kill()
		}
	}
	sim.closing.Wait()
	<-time.After(time.Minute) // virtual time; lets the last reports finish
}

func (sim *simulation) fail(format string, args ...any) {
	if !sim.failed.Swap(true) {
		sim.log.Error("the test fails here")
		sim.t.Errorf(format, args...)
	}
}

func (sim *simulation) must(err error) {
	if err != nil {
		panic(err)
	}
}

func (sim *simulation) intN(n int) int {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	return sim.rng.IntN(n)
}

// duration returns a random time below a limit. Short times are more likely than long ones.
func (sim *simulation) duration(most time.Duration) time.Duration {
	return time.Duration(1+sim.intN(int(most/time.Microsecond))) * time.Microsecond >> (2 * sim.intN(3))
}

func (sim *simulation) history() []*topology.State {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	return sim.states
}

func (sim *simulation) state() *topology.State {
	states := sim.history()
	return states[len(states)-1]
}

// update commits a change, as the voters would.
func (sim *simulation) update(change func(*topology.State)) *topology.State {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	old := sim.states[len(sim.states)-1]
	s := old.Clone()
	change(s)
	delta, err := old.EncodeDelta(s)
	sim.must(err)
	s, err = old.ApplyDelta(delta)
	sim.must(err)
	sim.states = append(sim.states, s)
	rows := fmt.Sprint(simQueue, s.Table.Replicas(slotOf(simQueue)))
	for _, key := range append([]string{simCache}, simLists...) {
		rows += fmt.Sprint(" ", key, s.Table.Replicas(slotOf(key)))
	}
	sim.log.Info("state", "epoch", s.Epoch, "rows", rows)
	return s
}

// inSync returns the live processes that the voters list for a key. It returns none while the key waits for a dead
// owner.
func (sim *simulation) inSync(key string) (list []*process) {
	s := sim.state()
	row := s.Table.Replicas(slotOf(key))
	for _, id := range row {
		if p := sim.hosts[id-1].process.Load(); p.isAlive() && p.env.Generation == s.Member(id).Generation && !s.Member(row[0]).Down {
			list = append(list, p)
		}
	}
	return list
}

func (sim *simulation) run(d time.Duration) { sim.runUntil(d, func() bool { return false }) }

// runUntil runs the cluster under load, and reports whether a condition came true in time.
func (sim *simulation) runUntil(most time.Duration, done func() bool) bool {
	for end := time.Now().Add(most); time.Now().Before(end) && !sim.failed.Load(); {
		sim.step()
		for _, h := range sim.hosts {
			if sim.intN(3) == 0 {
				sim.request(h.process.Load())
			}
		}
		if done() {
			return true
		}
	}
	return false
}

func (sim *simulation) step() {
	<-time.After(simTick) // virtual time
	synctest.Wait()
	sim.deliverReplies()
	for _, h := range sim.hosts {
		switch p := h.process.Load(); {
		case !p.isAlive() && !h.off.lasts():
			sim.log.Info("starts", "node", h.id)
			sim.start(h, p.env.Generation+1)
		case !p.isAlive():
		case p.stopping && (p.state.Member(h.id).Resigned && p.Resigned() || !p.patience.lasts()):
			sim.kill(h, sim.duration(4*time.Second))
		case !h.isolated.lasts() && !h.lagging.lasts() && sim.intN(2) == 0:
			sim.inform(p)
		}
		sim.detect(h)
	}
}

// inform gives a process the next state or the newest one, or else renews its lease.
func (sim *simulation) inform(p *process) {
	p.host.stored = p.state
	newer := sim.history()[p.state.Epoch+1:]
	if len(newer) == 0 {
		p.lease.begin(simLease)
		return
	}
	s := newer[sim.intN(2)*(len(newer)-1)]
	p.env.Log.Info("follows", "epoch", s.Epoch)
	p.follow(s)
}

// detect records that a node has died, restarted or returned, as cluster/member does.
func (sim *simulation) detect(h *host) {
	p, m := h.process.Load(), sim.state().Member(h.id)
	if p.isAlive() && !h.isolated.lasts() {
		h.heardAt = time.Now()
	}
	record := func(what string, change func(*topology.State)) {
		sim.log.Info(what, "node", h.id)
		sim.update(change)
	}
	switch {
	case !m.Down && time.Since(h.heardAt) > simDeadAfter:
		record("is silent", func(s *topology.State) { s.MarkDown(append(sim.vanished(s), h.id)...) })
	case h.isolated.lasts() || p.unnoticed.lasts():
	case !p.isAlive() && !m.Refuses:
		record("refuses", func(s *topology.State) {
			s.MarkDown(sim.vanished(s)...)
			s.Member(h.id).Resigned, s.Member(h.id).Refuses = false, true
		})
	case p.isAlive() && p.env.Generation != m.Generation:
		record("registers", func(s *topology.State) {
			vanished := sim.vanished(s)
			if s.MarkUp(h.id, p.env.Generation, sim.logs, vanished...); !sim.logs {
				s.PreferSurvivor(h.id, vanished)
			}
		})
	case p.isAlive() && m.Down && !m.Resigned:
		record("returns", func(s *topology.State) { s.MarkUp(h.id, m.Generation, true) })
	}
}

// vanished returns the members for which the voters know that the registered process is gone.
func (sim *simulation) vanished(s *topology.State) (list []route.NodeID) {
	for _, h := range sim.hosts {
		p, m := h.process.Load(), s.Member(h.id)
		if m.Refuses || !h.isolated.lasts() && !p.unnoticed.lasts() && (!p.isAlive() || p.env.Generation != m.Generation) {
			list = append(list, h.id)
		}
	}
	return list
}

// awaitMoment runs until the next fault is due. That is often just after a new state, when a sync or failover begins.
func (sim *simulation) awaitMoment() {
	epoch := sim.state().Epoch + uint64(sim.intN(4))
	sim.runUntil(4*time.Second, func() bool { return sim.state().Epoch >= epoch })
	sim.run(sim.duration(600 * time.Millisecond))
}

// chooseHost prefers the owner of the queue.
func (sim *simulation) chooseHost() *host {
	if sim.intN(3) == 0 {
		return sim.hosts[sim.state().Table.Owner(slotOf(simQueue))-1]
	}
	return sim.hosts[sim.intN(len(sim.hosts))]
}

func (sim *simulation) injectFault(h *host) {
	if sim.failed.Load() {
		return
	}
	p, lasts := h.process.Load(), sim.duration(16*time.Second)
	note := func(what string) { sim.log.Info("FAULT: "+what, "node", h.id, "for", lasts) }
	switch sim.intN(12) {
	case 0, 1, 2:
		sim.kill(h, lasts/4)
	case 3:
		for _, h := range sim.hosts {
			sim.kill(h, sim.duration(2*time.Second))
		}
	case 4:
		if p.isAlive() && p.env.Generation == sim.state().Member(h.id).Generation && sim.mayDie(h) && !h.isolated.lasts() {
			note("stop")
			p.stopping = true
			p.patience.begin(30 * time.Second)
			sim.update(func(s *topology.State) { s.Resign(h.id) })
		}
	case 5:
		note("pause")
		h.paused.begin(lasts)
		h.isolated.begin(lasts)
	case 6:
		lasts += simDeadAfter
		note("partition")
		h.isolated.begin(lasts)
	case 7:
		other := sim.chooseHost()
		note(fmt.Sprint("disconnected from node ", other.id))
		h.cutFrom[other.id].begin(lasts)
	case 8:
		note("late states")
		h.lagging.begin(lasts)
	case 9:
		note("slow sender")
		h.paused.begin(lasts)
	default:
		note("drain or resume")
		sim.toggleDrain(h)
	}
}

// toggleDrain resumes the drained node, or drains h if no node is drained. Without logs it does nothing while a death is
// unnoticed, because the keys could move from their last live node to a dead one.
func (sim *simulation) toggleDrain(h *host) {
	for _, m := range sim.state().Members {
		_, listed := sim.state().Table.Count(m.ID)
		if p := sim.hosts[m.ID-1].process.Load(); !sim.logs && listed > 0 && (!p.isAlive() || p.env.Generation != m.Generation) {
			return
		}
	}
	sim.update(func(s *topology.State) {
		if i := slices.IndexFunc(s.Members, func(m topology.Member) bool { return m.Phase == topology.Draining }); i >= 0 {
			s.Members[i].Phase = topology.Serving
		} else {
			s.Member(h.id).Phase = topology.Draining
		}
		s.Rebalance()
	})
}

// mayDie reports whether the manual promises that no data is lost if a host's process dies. Without logs, each key needs
// another replica that is in sync. If the key is moving away from that replica, the replica would not count as an older
// copy. The replica must then be reachable, and one of the key's next nodes must also be alive.
func (sim *simulation) mayDie(h *host) bool {
	s := sim.state()
	survives := func(id route.NodeID) bool {
		p := sim.hosts[id-1].process.Load()
		return id != h.id && !p.stopping && p.isAlive() && p.env.Generation == s.Member(id).Generation
	}
	return sim.logs || !slices.ContainsFunc(append(slices.Clone(simLists), simQueue, simCache), func(key string) bool {
		next := s.Target.Replicas(slotOf(key))
		return !slices.ContainsFunc(sim.inSync(key), func(p *process) bool {
			return survives(p.host.id) && (slices.Contains(next, p.host.id) || !p.host.isolated.lasts() && slices.ContainsFunc(next, survives))
		})
	})
}

func (sim *simulation) kill(h *host, off time.Duration) {
	if p := h.process.Load(); p.isAlive() && (p.stopping || sim.mayDie(h)) {
		sim.log.Info("FAULT: kill", "node", h.id, "for", off)
		h.off.begin(off)
		p.kill()
	}
}

// isWhole reports whether all faults have ended, and all slots are served and have their replicas.
func (sim *simulation) isWhole() bool {
	s := sim.state()
	for _, h := range sim.hosts {
		p, m := h.process.Load(), s.Member(h.id)
		if !p.isAlive() || m.Down || m.Generation != p.env.Generation || p.sender.adopted.Load() != s.Epoch || !p.ServesAll(uint32(s.Table.Epoch)) ||
			h.paused.lasts() || h.lagging.lasts() || slices.ContainsFunc(sim.hosts, func(other *host) bool { return !h.reaches(other) }) {
			return false
		}
	}
	return s.Target.Moved(s.Table) == 0
}

// recover waits until the cluster is whole and has answered all requests, and then checks it.
func (sim *simulation) recover() {
	sim.runUntil(time.Minute, sim.isWhole)
	sim.run(time.Second)
	for end, calm := time.Now().Add(time.Minute), 0; calm < 5 && !sim.failed.Load(); calm++ {
		for range 20 {
			sim.step()
		}
		if len(sim.replies) > 0 || !sim.isWhole() {
			calm = 0
		}
		if time.Now().After(end) {
			sim.fail("the cluster does not recover; %d replies wait", len(sim.replies))
		}
	}
	if !sim.failed.Load() {
		sim.checkAtRest()
	}
	sim.t.Logf("%d replies, %d states", sim.answered, sim.state().Epoch)
}
