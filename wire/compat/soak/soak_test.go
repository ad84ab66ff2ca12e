package soak

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

var duration = flag.Duration("duration", 3*time.Minute, "how long the soak test runs")

// roundsMin lets even a short run do everything once in its warm-up, and sample long enough afterwards. A longer run
// has one round a minute.
const roundsMin = 12

func TestMain(m *testing.M) { mysqlcluster.Main(m) }

// Each fault begins and ends with a function. Node 1 is spared the faults that restart a node.
var faults = []struct {
	name       string
	restarts   bool
	begin, end func(*soak, *mysqlcluster.Node)
}{
	{"kill", true, onNode((*mysqlcluster.Node).Kill), onNode((*mysqlcluster.Node).Start)},
	{"isolate", false, (*soak).Isolate, func(s *soak, _ *mysqlcluster.Node) { s.Heal() }},
	{"stop", true, onNode((*mysqlcluster.Node).Stop), onNode((*mysqlcluster.Node).Start)},
	{"pause", false, onNode((*mysqlcluster.Node).Pause), onNode((*mysqlcluster.Node).Resume)},
}

func onNode(do func(*mysqlcluster.Node)) func(*soak, *mysqlcluster.Node) {
	return func(_ *soak, n *mysqlcluster.Node) { do(n) }
}

type soak struct {
	*mysqlcluster.Cluster
	t      *testing.T
	dir    string
	spare  *mysqlcluster.Node // serves restored backups, outside the cluster
	start  time.Time
	rounds int

	clients   []*client
	registers []*registers // by protocol
	stop      chan struct{}
	running   sync.WaitGroup

	levels  map[string]level
	logRead [3]int // how much of each node's log has been searched
}

func TestSoak(t *testing.T) {
	testenv.LongOnly(t)
	testenv.RequireTime(t, *duration)
	s := newSoak(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	stopClients := sync.OnceFunc(func() { close(s.stop); s.running.Wait() })
	defer stopClients()
	s.startClients()
	for round := range s.rounds {
		s.causeFault(round, random)
		s.awaitHealthy()
		s.awaitProgress()
		if round%4 == 1 {
			s.backUp(s.Nodes[round/4%3], round%16 == 1)
		} else if round%8 == 3 {
			s.compareReplicas()
		}
		mysqlcluster.Rest(*duration/time.Duration(s.rounds)*time.Duration(round+1) - time.Since(s.start))
		s.reviveNodes()
		for _, n := range s.Nodes {
			s.sample(n)
			s.searchLog(n)
		}
	}
	stopClients()
	s.awaitHealthy()
	for _, n := range s.Nodes {
		s.eachKey(n, func(conn store, protocol, i int) error { return s.registers[protocol].check(conn, i, s.report) })
	}
	s.compareReplicas()
}

func newSoak(t *testing.T) *soak {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("curl is not installed")
	}
	s := &soak{t: t, dir: t.TempDir(), rounds: max(roundsMin, int(*duration/time.Minute)), stop: make(chan struct{}), levels: map[string]level{}}
	for name, text := range map[string]string{"redis.conf": "protected-mode no\n", "my.cnf": "[mysqld]\ninnodb_buffer_pool_size=8M\n"} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := func(number int, more ...string) []string {
		return append(more, "--data", s.dataDir(number), "--listen", fmt.Sprint("0.0.0.0:", memcachePort), "--redis-listen", "*",
			"--memory", "128MB", "--evictions=false", "--set", "redis.config="+filepath.Join(s.dir, "redis.conf"),
			"--set", "mysql.config="+filepath.Join(s.dir, "my.cnf"))
	}
	s.Cluster = mysqlcluster.Start(t, mysqlcluster.Options{Args: func(number int) []string {
		return args(number, "--fsync", "always", "--set", "cluster.level=quorum", "--set", "persist.snapshot_after=32MB")
	}})
	s.spare = mysqlcluster.New(t, mysqlcluster.Options{Args: func(int) []string {
		return args(0, "--mysql-datadir", filepath.Join(s.dataDir(0), "mysql"))
	}}).Add()
	s.start = time.Now()
	s.awaitHealthy()
	return s
}

// dataDir returns the directory of a node's keys. The spare node has the number 0.
func (s *soak) dataDir(number int) string { return filepath.Join(s.dir, fmt.Sprint("data", number)) }

func (s *soak) stamp() string {
	return fmt.Sprint(time.Now().Format(time.TimeOnly), " +", time.Since(s.start).Round(time.Second))
}

func (s *soak) log(format string, args ...any) { s.t.Log(s.stamp(), fmt.Sprintf(format, args...)) }

func (s *soak) report(format string, args ...any) {
	s.t.Error(s.stamp(), "FINDING:", fmt.Sprintf(format, args...))
}

func (s *soak) causeFault(round int, random *rand.Rand) {
	fault, victims := faults[round%len(faults)], s.Nodes
	if fault.restarts {
		victims = victims[1:]
	}
	victim, length := victims[random.IntN(len(victims))], time.Duration(1+random.IntN(12))*time.Second
	s.log("%s node %d for %v", fault.name, victim.Number, length)
	fault.begin(s, victim)
	mysqlcluster.Rest(length)
	fault.end(s, victim)
}

// await repeats an attempt until it succeeds. Unlike testenv.Await, it lets the test go on after a timeout.
func (s *soak) await(what string, attempt func() error) {
	for start := time.Now(); ; mysqlcluster.Rest(2 * time.Second) {
		err := attempt()
		if err == nil {
			return
		}
		if time.Since(start) > mysqlcluster.Patience {
			s.report("timed out waiting for %s: %v", what, err)
			return
		}
	}
}

// reviveNodes starts the nodes that have ended by themselves, which has already failed the test.
func (s *soak) reviveNodes() {
	for _, n := range s.Nodes {
		if !n.Running() {
			s.report("node %d has ended", n.Number)
			s.searchLog(n)
			n.Start()
		}
	}
}

func (s *soak) awaitHealthy() {
	s.reviveNodes()
	for _, n := range s.Nodes {
		s.await("a healthy cluster", func() error {
			_, err := n.TryOrder("status")
			return err
		})
	}
}

// awaitProgress waits until every client has completed another step.
func (s *soak) awaitProgress() {
	var before []int64
	for _, c := range s.clients {
		before = append(before, c.done.Load())
	}
	var line strings.Builder
	for i, c := range s.clients {
		s.await("the client "+c.name, func() error {
			if c.done.Load() == before[i] {
				return fmt.Errorf("%d steps have failed", c.failed.Load())
			}
			return nil
		})
		fmt.Fprintf(&line, " %s=%d/%d", c.name, c.done.Load(), c.failed.Load())
	}
	s.log("healthy; steps done/failed:%s", &line)
}

func (s *soak) compareReplicas() {
	if out, err := s.Nodes[0].TryOrder("slots", "--check"); err != nil {
		s.report("%v", err)
	} else {
		s.log("compared the replicas: %s", strings.ReplaceAll(out, "\n", " "))
	}
}

var alarming = regexp.MustCompile(`(?m)^.*(BUG: |FATAL: |panic|fatal error|differ|halts).*$`)

// interruptedDDL is the reason for which a leader halts if a fault deposes it during DDL. The replica then fetches a
// copy, as the manual says.
var interruptedDDL = regexp.MustCompile(`while it was the leader, it changed .*, and the change was not committed`)

// searchLog reports the alarming lines that a node has logged since the last call. A halt after interrupted DDL
// is logged, but does not fail the test.
func (s *soak) searchLog(n *mysqlcluster.Node) {
	text, read := n.Log(), &s.logRead[n.Number-1]
	reports := 0
	for _, line := range alarming.FindAllString(text[*read:], -1) {
		if interruptedDDL.MatchString(line) {
			s.log("node %d has halted after interrupted DDL: %s", n.Number, line)
		} else if reports++; reports <= 20 {
			s.report("node %d has logged: %s", n.Number, line)
		}
	}
	*read = len(text)
}

// eachKey visits every register through a node.
func (s *soak) eachKey(n *mysqlcluster.Node, visit func(conn store, protocol, i int) error) {
	for protocol, p := range protocols {
		s.await("the values of the client "+p.name, func() error {
			conn, err := p.dial(n)
			if err != nil {
				return err
			}
			defer conn.Close()
			for i := 0; i < registerCount && err == nil; i++ {
				err = visit(conn, protocol, i)
			}
			return err
		})
	}
}
