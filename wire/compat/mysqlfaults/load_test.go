package mysqlfaults

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	// A client waits up to thinkMax after each call, so most faults occur in the middle of a transaction. The wait also
	// throttles the client.
	thinkMax = 30 * time.Millisecond
	// rareInterval is the time between two of the rareForms.
	rareInterval = 3 * time.Second
)

// expectedErrors lists lock errors, the errors of a stopping server, and the errors that the manual documents for
// faults and moves. The code 0 means a broken connection.
var expectedErrors = []int{0, 1053, 1205, 1213, 1297, 1317, 1412}

// A load consists of one client for each driver, and a reader at each port. The clients and readers use all nodes, and
// the shops that are open.
type load struct {
	t       *testing.T
	c       *cluster
	drivers []driver
	readers *mysqlcluster.Workload
	stopped chan struct{}
	clients sync.WaitGroup

	writing sync.RWMutex // clients hold it for each transaction

	hurryUntil atomic.Int64 // in nanoseconds; until then clients do not pause, so that faults also hit commits
	withoutDDL atomic.Bool
	avoided    atomic.Int64 // the number of a faulty node that clients avoid; there is no load balancer, so all clients would otherwise soon wait for it

	mu       sync.Mutex
	shops    []*shop // the first is never moved or dropped
	lastRare time.Time
	outcomes map[string]map[outcome]int // by driver
	forms    map[string]int             // counts acknowledged uses of each form
	errors   map[int]int
	audits   map[string]int // by address
}

func startLoad(t *testing.T, c *cluster, drivers []driver, seed uint64, first *shop) *load {
	l := &load{t: t, c: c, drivers: drivers, shops: []*shop{first}, readers: mysqlcluster.NewWorkload(t), stopped: make(chan struct{}),
		outcomes: map[string]map[outcome]int{}, forms: map[string]int{}, errors: map[int]int{}, audits: map[string]int{}}
	for _, d := range drivers {
		l.outcomes[d.name] = map[outcome]int{}
	}
	for i, d := range drivers {
		l.clients.Go(func() { l.runClient(d, rand.New(rand.NewPCG(seed, uint64(i+1)))) })
	}
	for _, n := range c.Nodes {
		for port, rest := range map[int]time.Duration{mysqlcluster.Port: time.Second, mysqlcluster.ReadPort: 400 * time.Millisecond} {
			l.readers.Go(n, port, rest, func(conn *mysqld.Conn) error { return l.audit(n.Address(port), conn) })
		}
	}
	t.Cleanup(func() {
		close(l.stopped)
		mysqlcluster.Kill(c.Nodes...) // this ends the calls that are waiting
		l.clients.Wait()
		t.Log(l.report())
	})
	return l
}

func (l *load) runClient(d driver, random *rand.Rand) {
	hurries := false
	pause := func(atMost time.Duration) time.Duration {
		if time.Now().UnixNano() >= l.hurryUntil.Load() {
			hurries = random.IntN(3) > 0
		} else if hurries {
			return 0
		}
		return time.Duration(random.Int64N(int64(atMost)))
	}
	think := func() { mysqlcluster.Rest(pause(thinkMax)) }
	for {
		select {
		case <-l.stopped:
			return
		case <-time.After(pause(6 * thinkMax)):
		}
		l.writing.RLock()
		s, rare := l.choose(random)
		var x *transaction
		if rare != nil {
			x = s.alone(s.newStep(random, rare))
		} else {
			x = s.newTransaction(random)
		}
		database := s.name
		if random.IntN(2) == 0 && !x.pins { // the session finds its shard by the qualified names
			database = ""
		}
		host := 1 + random.IntN(len(l.c.Nodes))
		if int64(host) == l.avoided.Load() && random.IntN(10) > 0 {
			host = 1 + host%len(l.c.Nodes)
		}
		x.run(d, l.c.IP(host), database, think)
		s.record(x)
		l.count(x)
		l.writing.RUnlock()
	}
}

// choose returns a shop. If a rare form is due, it also returns the rare form that has been acknowledged least often.
func (l *load) choose(random *rand.Rand) (s *shop, rare *form) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.shops) == 1 || random.IntN(20) == 0 { // the first shop gets few transactions, because every round reads it
		return l.shops[0], nil
	}
	if time.Since(l.lastRare) > rareInterval && !l.withoutDDL.Load() {
		l.lastRare, rare = time.Now(), slices.MinFunc(rareForms, func(a, b *form) int { return l.forms[a.name] - l.forms[b.name] })
	}
	return l.shops[1+random.IntN(len(l.shops)-1)], rare
}

func (l *load) count(x *transaction) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.outcomes[x.driver][x.outcome]++; x.outcome == acknowledged {
		for _, s := range x.steps {
			l.forms[s.name]++
		}
	}
	if x.failure != nil {
		l.countError(x.failure.code, x)
	}
}

func (l *load) countError(code int, what any) {
	if l.errors[code]++; !slices.Contains(expectedErrors, code) && l.errors[code] <= 3 {
		l.t.Errorf("an unexpected error: %v", what)
	} else if code == 1205 { // it may be the first sign of a lock that is never released
		l.t.Logf("a lock wait timed out: %v", what)
	}
}

func (l *load) audit(address string, conn *mysqld.Conn) error {
	l.writing.RLock()
	defer l.writing.RUnlock()
	l.mu.Lock()
	s := l.shops[max(0, len(l.shops)-1-rand.IntN(2))]
	l.mu.Unlock()
	finding, err := s.audit(conn)
	if finding != "" {
		l.t.Error(time.Now().Format(time.TimeOnly), finding)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.countError(mysqlcluster.ErrorCode(err), fmt.Sprintf("a reader of %s at %s: %v", s.name, time.Now().Format(time.TimeOnly), err))
	} else {
		l.audits[address]++
	}
	return err
}

// hurry makes most clients write as fast as they can for a while.
func (l *load) hurry(d time.Duration) { l.hurryUntil.Store(time.Now().Add(d).UnixNano()) }

// open adds a shop.
func (l *load) open(s *shop) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shops = append(l.shops, s)
}

// awaitProgress waits until every driver has had another transaction acknowledged.
func (l *load) awaitProgress() {
	l.t.Helper()
	count := func(d driver) int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.outcomes[d.name][acknowledged]
	}
	before := map[string]int{}
	for _, d := range l.drivers {
		before[d.name] = count(d)
	}
	for _, d := range l.drivers {
		testenv.Await(l.t, "a transaction of "+d.name, func() bool { return count(d) > before[d.name] })
	}
}

// awaitReaders waits until each reader has had another result.
func (l *load) awaitReaders() {
	l.t.Helper()
	l.mu.Lock()
	before := maps.Clone(l.audits)
	l.mu.Unlock()
	testenv.Await(l.t, "a result at every port", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		advanced := 0
		for address, count := range l.audits {
			advanced += min(1, count-before[address])
		}
		return advanced == 2*len(l.c.Nodes)
	})
}

// requireAllForms fails the test unless each form has been acknowledged.
func (l *load) requireAllForms() {
	l.t.Helper()
	for _, f := range slices.Concat(rowForms, rareForms) {
		testenv.Await(l.t, "the form "+f.name, func() bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			return l.forms[f.name] > 0
		})
	}
}

func (l *load) report() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(l.outcomes)) {
		lines = append(lines, fmt.Sprintf("%-28s %v", name, l.outcomes[name]))
	}
	return fmt.Sprintf("transactions:\n%s\nacknowledged forms: %v\nerrors: %v\nreads: %v", strings.Join(lines, "\n"), l.forms, l.errors, l.audits)
}
