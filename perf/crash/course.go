package crash

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/perf/dialogue"
	"github.com/pandabeardb/panda/perf/peer"
	"github.com/pandabeardb/panda/perf/verdict"
)

// A course runs the rounds of one check.
type course struct {
	*Options
	folder      string
	keys, depth int
	start       time.Time
	random      *rand.Rand

	server  *peer.Server
	clients []*client
	gate    sync.RWMutex // held exclusively during a flush_all
	dying   atomic.Bool  // the server is being killed
	flushes []flush      // the flush_all requests of this round
	took    time.Duration

	sums struct {
		crashes, stops, recoveries, flushes, snapshots, asked int64
		requests, changes, unacknowledged                     int64
		missing, recovery                                     time.Duration // the highest values so far
	}
	snapshot string // the name of the most recently seen snapshot
}

// A flush records one flush_all and its request number in each client's history.
type flush struct{ numbers []int }

func newCourse(o *Options, folder string) *course {
	c := &course{
		Options: o, folder: folder, keys: keysOf, depth: depthOf, start: time.Now(),
		random: rand.New(rand.NewPCG(o.Seed, 0)),
	}
	for i := range clientsOf {
		c.clients = append(c.clients, newClient(c, i))
	}
	return c
}

func (c *course) now() time.Duration { return time.Since(c.start) }

func (c *course) spec() peer.Spec {
	s := peer.Spec{
		Kind: peer.Panda, Binary: c.Panda, Threads: threads, MemoryMB: memoryMB, StartLimit: dialogue.Stall,
		Persist: &peer.Persist{Mode: "log", Fsync: c.Fsync, Folder: c.folder, SnapshotAfter: snapshotAfter},
		Extra:   []string{"--evictions=false"},
	}
	if c.Flash { // flash requires evictions to be enabled; everything fits, so none occur
		s.Persist.FlashMB, s.Extra = flashMB, nil
	}
	return s
}

// One in every stopEvery rounds ends with SIGTERM. After such a round, every acknowledged change must be present,
// whatever the fsync setting.
const stopEvery = 10

func (c *course) run(ctx context.Context) (err error) {
	defer func() {
		if c.server != nil {
			c.server.Kill()
		}
		for _, l := range c.clients {
			l.Hang()
		}
	}()
	if err := c.launch(); err != nil {
		return err
	}
	for round := 1; round <= c.Rounds && ctx.Err() == nil; round++ {
		stops := round%stopEvery == 0
		killed, err := c.load(ctx, stops)
		if err != nil {
			return fmt.Errorf("round %d: %w", round, err)
		}
		if err := c.recover(); err != nil {
			return fmt.Errorf("round %d: %w", round, err)
		}
		if err := c.verify(round, killed, stops); err != nil {
			return err
		}
		c.logf("round %d: %d requests, recovery %v", round, c.sums.requests, c.took.Round(time.Millisecond))
	}
	server := c.server
	c.server = nil
	return errors.Join(server.Stop(), context.Cause(ctx))
}

// launch starts the server and waits until it answers requests.
func (c *course) launch() (err error) {
	from := time.Now()
	if c.server, err = peer.Start(c.spec()); err != nil {
		return fmt.Errorf("%w: %w", ErrServer, err)
	}
	c.took = time.Since(from)
	c.sums.recovery = max(c.sums.recovery, c.took)
	return nil
}

// load runs all clients for a while and stops or kills the server while they are running.
func (c *course) load(ctx context.Context, stops bool) (killed time.Duration, err error) {
	c.dying.Store(false)
	c.flushes = c.flushes[:0]
	for _, l := range c.clients {
		if err := l.dial(); err != nil {
			return 0, err
		}
	}
	flusher := newClient(c, -1)
	if err := flusher.dial(); err != nil {
		return 0, err
	}
	defer flusher.Hang()
	errs := make(chan error, len(c.clients)+1)
	var all sync.WaitGroup
	for _, l := range c.clients {
		all.Go(func() { errs <- l.talk() })
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	all.Go(func() { errs <- c.flushNowAndThen(ctx, flusher) })
	server := c.server
	all.Go(func() { c.askSnapshot(ctx, server) })
	select {
	case <-time.After(c.between(loadLeast, c.LoadMost)):
	case err = <-errs: // a client failed before the kill
	}
	killed = c.now()
	err = errors.Join(err, c.end(stops && err == nil))
	cancel()
	all.Wait()
	close(errs)
	for e := range errs {
		err = errors.Join(err, e)
	}
	if err != nil {
		err = fmt.Errorf("%w: %w; server output: %s", ErrServer, err, server.Said())
	}
	return killed, err
}

// end ends the server with SIGKILL or a clean shutdown.
func (c *course) end(stops bool) error {
	c.dying.Store(true)
	server := c.server
	c.server = nil
	if stops {
		c.sums.stops++
		return server.Stop()
	}
	server.Kill()
	c.sums.crashes++
	return nil
}

func (c *course) between(low, high time.Duration) time.Duration {
	return low + time.Duration(c.random.Int64N(int64(max(high-low, 1))))
}

// flushEvery is the longest pause between two flush_alls.
const flushEvery = 1500 * time.Millisecond

// flushNowAndThen sends an occasional flush_all while the clients are paused.
func (c *course) flushNowAndThen(ctx context.Context, l *client) error {
	for random := rand.New(rand.NewPCG(c.Seed, uint64(c.sums.requests))); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Duration(random.Int64N(int64(flushEvery)))):
		}
		if err := c.flush(l); err != nil {
			if c.dying.Load() && !isWrong(err) {
				return nil
			}
			return fmt.Errorf("flush_all: %w", err)
		}
	}
}

// flush sends a flush_all.
func (c *course) flush(l *client) error {
	c.gate.Lock()
	defer c.gate.Unlock()
	var f flush
	for _, o := range c.clients {
		n := o.next()
		for _, e := range o.entries {
			e.become(n, &state{})
		}
		o.history.send(c.now())
		f.numbers = append(f.numbers, n)
	}
	c.flushes = append(c.flushes, f)
	l.out, l.batch = append(l.out[:0], "flush_all\r\n"...), append(l.batch[:0], request{"flush_all", -1, l.expect("OK")})
	if err := l.speak(); err != nil {
		return err
	}
	for i, o := range c.clients {
		o.history.answers = append(o.history.answers, answer{f.numbers[i], c.now()})
	}
	c.sums.flushes++
	return nil
}

// askSnapshot requests a snapshot at a random time, as an operator would.
func (c *course) askSnapshot(ctx context.Context, server *peer.Server) {
	select {
	case <-ctx.Done():
		return
	case <-time.After(time.Duration(rand.Int64N(int64(c.LoadMost)))):
	}
	if server.Snapshot(ctx) == nil { // fails if the server has been killed or is already taking a snapshot
		c.sums.asked++
	}
}

// recover restarts the server. Sometimes it first kills the server once or twice during recovery.
func (c *course) recover() error {
	for range c.random.IntN(3) {
		server, err := peer.Launch(c.spec())
		if err != nil {
			return err
		}
		time.Sleep(c.between(0, c.took*5/4)) // during startup, or shortly after it
		server.Kill()
		c.sums.recoveries++
	}
	if err := c.launch(); err != nil {
		return err
	}
	c.countSnapshots()
	return nil
}

// countSnapshots checks whether a new snapshot has appeared.
func (c *course) countSnapshots() {
	names, _ := filepath.Glob(filepath.Join(c.folder, "*.snapshot"))
	if len(names) > 0 && names[len(names)-1] != c.snapshot {
		c.snapshot = names[len(names)-1]
		c.sums.snapshots++
	}
}

// report summarizes the check.
func (c *course) report() *verdict.Report {
	r, s := &verdict.Report{}, &c.sums
	r.Say("fsync=%s: %d crashes, %d crashes during recovery, %d clean shutdowns; %d clients with %d keys each", c.Fsync, s.crashes, s.recoveries, s.stops, len(c.clients), c.keys)
	r.Say("%d requests, including %d changes; %d flush_all; snapshots in at least %d rounds, %d requested; slowest start %v",
		s.requests, s.changes, s.flushes, s.snapshots, s.asked, s.recovery.Round(time.Millisecond))
	r.Say("%d unacknowledged changes were recovered", s.unacknowledged)
	if c.Fsync != "always" {
		r.Say("the oldest lost change was acknowledged %v before its crash", s.missing.Round(time.Millisecond))
	}
	return r
}
