package consensus

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	faultyPeriod = 25 * time.Second // in virtual time
	healDeadline = 60 * time.Second
)

// TestSimulation runs groups of cores under faults, and checks every step against the history of all commits.
func TestSimulation(t *testing.T) {
	first, seeds := testenv.Seed(t), testenv.Scale(100, 10_000)
	total := map[string]int{}
	for seed := first; seed < first+uint64(seeds); seed++ {
		s := newSimulation(seed)
		if seed == first && testing.Verbose() && seeds == 1 {
			s.trace = t.Output()
		}
		if err := s.run(); err != nil {
			t.Fatalf("seed %d, at %v: %v\nreplay: PANDA_TEST_SEED=%d PANDA_TEST_SCALE=0.001 go test -v -run 'TestSimulation$' ./cluster/consensus", seed, s.now, err, seed)
		}
		for name, n := range s.counts {
			total[name] += n
		}
	}
	t.Logf("%d seeds: %v", seeds, total)
	for _, name := range []string{"commits", "refusals", "unknown outcomes", "reads", "copies", "trims", "transfers", "removals", "torn writes", "wipes"} {
		if total[name] == 0 && seeds >= 100 {
			t.Errorf("no run had any %s", name)
		}
	}
}

func TestSimulationIsDeterministic(t *testing.T) {
	for seed := range uint64(3) {
		a, b := newSimulation(seed), newSimulation(seed)
		if errA, errB := a.run(), b.run(); errA != nil || errB != nil || a.sequence != b.sequence || a.newest != b.newest {
			t.Errorf("seed %d: %d events up to %v (%v), then %d up to %v (%v)", seed, a.sequence, a.newest, errA, b.sequence, b.newest, errB)
		}
	}
}

// A simulation is one group on several nodes, with its clients, its network and the operator.
type simulation struct {
	*rand.Rand
	now      time.Duration
	events   eventQueue
	sequence int
	trace    interface{ Write([]byte) (int, error) }
	counts   map[string]int

	nodes  []*simNode
	first  ID
	target []route.NodeID
	hints  HintLimits
	faulty bool

	// The random parameters of this run.
	writeGap, faultGap time.Duration
	quietUntil         time.Duration // clients do not write until this time
	lossRate, lateRate float64
	cut                [][]time.Duration // for each pair of nodes, the time until which messages are lost
	slow               [][]time.Duration // for each pair of nodes, the time until which messages are delayed

	// The global history.
	history     map[uint64]uint64 // the hash of the data at each index
	newest      version           // the newest version that has been visible on any replica
	observed    uint64            // the highest index that a client has seen
	refused     map[uint64]bool
	acked       []version
	config      state // the newest committed configuration
	highestTerm uint64
}

type event struct {
	at       time.Duration
	sequence int
	do       func()
}

type eventQueue []*event

func (q eventQueue) Len() int      { return len(q) }
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(e any)   { *q = append(*q, e.(*event)) }
func (q eventQueue) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].sequence < q[j].sequence
}

func (q *eventQueue) Pop() any {
	e := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return e
}

// A violation is the panic value with which a failed check ends a run.
type violation string

func violate(format string, args ...any) { panic(violation(fmt.Sprintf(format, args...))) }

func pick[T any](s *simulation, choices ...T) T { return choices[s.IntN(len(choices))] }

func newSimulation(seed uint64) *simulation {
	s := &simulation{
		Rand: rand.New(rand.NewPCG(seed, 0)), counts: map[string]int{}, faulty: true,
		history: map[uint64]uint64{}, refused: map[uint64]bool{},
	}
	s.writeGap = pick(s, 100*time.Millisecond, 400*time.Millisecond, 5*time.Second)
	s.faultGap = pick(s, 600*time.Millisecond, 2*time.Second, 5*time.Second)
	s.lossRate, s.lateRate = pick(s, 0, 0, 0.02, 0.15), pick(s, 0, 0.01, 0.1)
	s.hints = pick(s, defaultHints(), HintLimits{}, HintLimits{Window: time.Hour, Bytes: 4096, BytesPerSecond: 2000})
	count := pick(s, 3, 3, 4, 5)
	for i := range count {
		s.nodes = append(s.nodes, newSimNode(s, route.NodeID(i+1)))
		s.cut, s.slow = append(s.cut, make([]time.Duration, count)), append(s.slow, make([]time.Duration, count))
	}
	s.target = []route.NodeID{1, 2, 3}
	return s
}

func (s *simulation) after(delay time.Duration, do func()) {
	s.sequence++
	heap.Push(&s.events, &event{s.now + delay, s.sequence, do})
}

// upTo returns a random duration below limit.
func (s *simulation) upTo(limit time.Duration) time.Duration {
	return time.Duration(s.Int64N(int64(limit)))
}

// latency returns a random delay, usually below the given typical delay. While faults are being injected, the delay
// occasionally reaches seconds.
func (s *simulation) latency(typical time.Duration) time.Duration {
	if s.faulty && s.Float64() < s.lateRate {
		return s.upTo(pick(s, 100*time.Millisecond, 500*time.Millisecond, 3*time.Second))
	}
	return s.upTo(typical)
}

func (s *simulation) logf(format string, args ...any) {
	if s.trace != nil {
		fmt.Fprintf(s.trace, "%10.4f "+format+"\n", append([]any{s.now.Seconds()}, args...)...)
	}
}

func (s *simulation) run() (err error) {
	defer func() {
		if r := recover(); r != nil {
			if err = fmt.Errorf("%v", r); !isViolation(r) {
				err = fmt.Errorf("%v\n%s", r, debug.Stack())
			}
		}
	}()
	s.first = s.nodes[0].found()
	for _, n := range s.nodes {
		n.target = s.target
		n.boot()
	}
	s.after(s.upTo(3*time.Second), s.injectFault)
	s.after(faultyPeriod, s.heal)
	for healed := len(s.acked); s.faulty || len(s.acked) == healed || !s.converged(); {
		if s.faulty {
			healed = len(s.acked)
		} else if s.now > faultyPeriod+healDeadline {
			violate("the group has not recovered; target %v%s", s.target, s.describe())
		}
		e := heap.Pop(&s.events).(*event)
		s.now = e.at
		e.do()
	}
	s.checkNothingLost()
	return nil
}

func isViolation(r any) bool {
	_, ok := r.(violation)
	return ok
}

func (s *simulation) describe() (text string) {
	for _, n := range s.nodes {
		if n.core != nil {
			text += fmt.Sprintf("\n%+v", n.core.status())
		}
	}
	return text
}

// leader returns a node whose state machine serves, or nil.
func (s *simulation) leader() *simNode {
	for _, n := range s.nodes {
		if n.core != nil && n.core.servingTerm() == s.highestTerm && s.highestTerm > 0 {
			return n
		}
	}
	return nil
}

// intact reports whether each target node holds a voter with data.
func (s *simulation) intact() bool {
	leader := s.leader()
	if leader == nil || !slices.Equal(leader.core.target, s.target) || !leader.core.settled() {
		return false
	}
	return !slices.ContainsFunc(leader.core.members, func(id ID) bool {
		n := s.nodes[id.Node()-1]
		return n.core == nil || n.core.id != id || !n.core.fit() || !n.machine.usable || n.core.durable.configIndex != s.config.configIndex || !n.core.durable.seeded
	})
}

// converged reports whether the target nodes hold equal replicas, and the other nodes hold none.
func (s *simulation) converged() bool {
	return s.intact() && !slices.ContainsFunc(s.nodes, func(n *simNode) bool {
		if slices.Contains(s.target, n.id) {
			return n.machine.version != s.newest
		}
		return n.core != nil
	})
}

// send encodes a message and puts it on the network.
func (s *simulation) send(from, to route.NodeID, m *message) {
	frame := appendMessage(make([]byte, 0, 96), m)
	if s.faulty && (s.now < s.cut[from-1][to-1] || s.Float64() < s.lossRate) {
		return
	}
	for range 1 + boolNumber(s.faulty && s.IntN(50) == 0) {
		delay := s.latency(2 * time.Millisecond)
		if s.faulty && s.now < s.slow[from-1][to-1] {
			delay = s.slow[from-1][to-1] - s.now + s.upTo(10*time.Millisecond)
		}
		s.after(delay, func() { s.nodes[to-1].receive(frame) })
	}
}

// record checks a replica's new version against all others.
func (s *simulation) record(node route.NodeID, v version) {
	if hash, known := s.history[v.index]; known && hash != v.hash || !known && v.index < s.newest.index {
		violate("diverging replicas: node %d differs at index %d", node, v.index)
	}
	if s.history[v.index] = v.hash; v.index > s.newest.index {
		s.newest = v
	}
}

// checkLeases fails if any replica that holds a lease, even a paused replica, could answer a read with stale data.
func (s *simulation) checkLeases() {
	for _, n := range s.nodes {
		if n.leased() && (n.machine.index < s.newest.index || n.machine.term < s.highestTerm) {
			violate("stale read: node %d holds a lease for term %d at index %d, but term %d has index %d",
				n.id, n.machine.term, n.machine.index, s.highestTerm, s.newest.index)
		}
	}
}

// checkNothingLost checks that no commit was lost. It relies on the hash chain: each version was built on the previous
// one.
func (s *simulation) checkNothingLost() {
	for _, v := range s.acked {
		if v.index > s.newest.index || s.history[v.index] != v.hash {
			violate("lost commit at index %d", v.index)
		}
	}
}
