package mysqlfaults

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestMain(m *testing.M) {
	mysqlcluster.FetchReleases()
	mysqlcluster.Main(m)
}

const (
	faultsPerRound = 4
	// roundsMax stays below a cluster's limit of 100 patterns, since each move adds a pattern.
	roundsMax = 95
	// calmDuration is how long the load runs undisturbed before each fault.
	calmDuration = 4 * time.Second
	// hurryDuration is how long the load runs at full speed, before a fault or from the start of a move.
	hurryDuration = 250 * time.Millisecond
	// findingsShownMax bounds the findings that one check prints.
	findingsShownMax = 20
)

// A trial is a cluster under load.
type trial struct {
	*load
	random *rand.Rand

	rounds, moves      int
	interrupted        int // log lines about replicas that were copied after interrupted DDL
	plain, amidMoves   deck
	caused, interfered map[string]int // faults by name: all, and those that began during a move
}

// TestHistories runs rounds of faults and moves for an hour.
func TestHistories(t *testing.T) {
	testenv.LongOnly(t)
	length := time.Duration(testenv.Scale(1, 3600)) * time.Second
	testenv.RequireTime(t, length+2*mysqlcluster.Patience) // for the last round, and the margin that Disk.Hang requires
	r := startTrial(t, "")
	for began := time.Now(); time.Since(began) < length || len(r.caused) < len(faults); {
		r.runRound()
		mysqlcluster.Rest(length*time.Duration(r.rounds)/roundsMax - time.Since(began))
	}
	if r.requireAllForms(); len(r.interfered) == 0 || r.rounds >= 2*len(faults) && 2*len(r.interfered) < len(faults) {
		t.Errorf("only these faults began during a move: %v", r.interfered)
	}
	r.check()
}

// TestUpgrade replaces 1.0.0-rc1 node by node under the same load, and then runs rounds on the files that the old
// release wrote.
func TestUpgrade(t *testing.T) {
	testenv.LongOnly(t)
	r := startTrial(t, mysqlcluster.BuildRelease(t, "1.0.0-rc1"))
	r.c.Nodes[0].Order("spread", "spread", "--shards", "2")
	r.open(r.createShop("spread"))
	r.open(r.createShop("old"))
	r.requireAllForms()
	r.check()
	for _, i := range r.random.Perm(len(r.c.Nodes)) {
		n := r.c.Nodes[i]
		r.logf("upgrading node %d; node %d leads the home shard", n.Number, r.c.Leader(0).Number)
		r.hurry(4 * hurryDuration)
		n.Stop()
		n.Binary = testenv.Binary(t)
		n.Start()
		r.c.AwaitSettled()
		r.mu.Lock()
		clear(r.forms) // each mixture of versions must run all forms
		r.mu.Unlock()
		r.requireAllForms()
		r.awaitProgress()
		r.check()
	}
	r.move(r.shops[2])
	for range testenv.Scale(1, 2) {
		r.runRound()
	}
}

func startTrial(t *testing.T, binary string) *trial {
	testenv.LongOnly(t)
	o := mysqlcluster.Dissimilar(t, "UTC", "")
	o.Binary, o.Disks, o.Args = binary, true, nil // a leader's options affect the results of its statements
	c, seed := mysqlcluster.Start(t, o), testenv.Seed(t)
	t.Cleanup(func() { keepFailure(t, c) })
	r := &trial{load: &load{t: t, c: c}, random: rand.New(rand.NewPCG(seed, 0)), caused: map[string]int{}, interfered: map[string]int{}}
	r.load = startLoad(t, c, startDrivers(t), seed, r.createShop("home"))
	t.Cleanup(func() {
		t.Logf("%d rounds, %d moves, %d log lines about interrupted DDL\nfaults: %v\nof those, during a move: %v", r.rounds, r.moves, r.interrupted, r.caused, r.interfered)
	})
	return r
}

// keepFailure copies the logs and files of the nodes if the test has failed.
func keepFailure(t *testing.T, c *cluster) {
	if !t.Failed() {
		return
	}
	mysqlcluster.Kill(c.Nodes...)
	folder, err := os.MkdirTemp("", "mysqlfaults-")
	for i := 0; i < len(c.Nodes) && err == nil; i++ {
		const script = `mkdir "$2" && cp -r --sparse=always "$1/log" "$1/cluster" "$2"`
		err = exec.Command("sh", "-c", script, "sh", c.Nodes[i].Dir, filepath.Join(folder, strconv.Itoa(i+1))).Run()
	}
	t.Logf("the nodes' logs and files are in %s (error: %v)", folder, err)
}

func (r *trial) logf(format string, args ...any) {
	r.t.Helper()
	r.t.Logf("%s %s", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// The helper `persist` retries some work on new connections until the work succeeds. A leader may change at any time.
func (r *trial) persist(what string, n *node, port int, work func(*mysqld.Conn) error) {
	r.t.Helper()
	testenv.Await(r.t, what, func() bool {
		conn, err := n.Dial(port)
		if err == nil {
			defer conn.Close()
			conn.Within(mysqlcluster.Patience)
			err = work(conn)
		}
		if !slices.Contains(expectedErrors, mysqlcluster.ErrorCode(err)) {
			r.t.Fatalf("%s at node %d: %v", what, n.Number, err)
		} else if err != nil {
			r.logf("%s at node %d: %v", what, n.Number, err)
		}
		return err == nil
	})
}

func (r *trial) anyNode() *node { return r.c.Nodes[r.random.IntN(len(r.c.Nodes))] }

func (r *trial) createShop(name string) *shop {
	s := newShop(r.t, name)
	r.persist("creating "+name, r.anyNode(), mysqlcluster.Port, s.create)
	return s
}

func (r *trial) runRound() {
	r.rounds++
	s := r.createShop(fmt.Sprint("shop", r.rounds))
	r.open(s)
	moveAt := 1 + r.random.IntN(faultsPerRound-1)
	for i := range faultsPerRound {
		if mysqlcluster.Rest(calmDuration); i == moveAt {
			r.moveDuringFault(s)
		} else {
			victim := r.victim(r.shardOf(r.shops[1+r.random.IntN(len(r.shops)-1)]))
			r.hurry(2 * hurryDuration)
			mysqlcluster.Rest(hurryDuration)
			r.cause(r.plain.draw(r.random), victim)
		}
		r.awaitProgress()
		r.logf("all drivers write")
		r.c.AwaitSettled()
	}
	old := slices.Clone(r.shops[1 : len(r.shops)-1]) // dropping them keeps the checks short
	r.check(old...)
	for _, s := range old {
		r.persist("dropping "+s.name, r.anyNode(), mysqlcluster.Port, func(conn *mysqld.Conn) error { return conn.Each("DROP DATABASE IF EXISTS "+s.name, nil) })
	}
}

func (r *trial) shardOf(s *shop) (shard int) {
	testenv.Await(r.t, "the shard of "+s.name, func() bool {
		text, err := r.anyNode().TryOrder("locate", s.name)
		shard, _ = strconv.Atoi(text)
		return err == nil
	})
	return shard
}

// victim returns the leader of a shard, and sometimes any node.
func (r *trial) victim(shard int) *node {
	if r.random.IntN(4) == 0 {
		return r.anyNode()
	}
	return r.c.Leader(shard)
}

func (r *trial) cause(f fault, victim *node) {
	r.logf("%s: node %d", f.name, victim.Number)
	r.avoided.Store(int64(victim.Number))
	f.cause(r.c, victim)
	r.c.Heal()
	r.avoided.Store(0)
	r.logf("the fault has ended")
	r.caused[f.name]++
}

// moveDuringFault causes a fault while a shop is being copied, or as soon as the shop has been switched to its new
// shard.
func (r *trial) moveDuringFault(s *shop) {
	f, home, through := r.amidMoves.draw(r.random), r.c.Leader(0), r.anyNode()
	victim := []*node{home, r.anyNode()}[r.random.IntN(2)]
	ended := make(chan error, 1)
	go func() {
		_, err := through.TryOrder("spread", s.name, "--shards", "2") // the fault may abort the command
		ended <- err
	}()
	awaitChange := func(from string, limit time.Duration) {
		for began := time.Now(); moveState(home, s) == from && len(ended) == 0 && time.Since(began) < limit; {
			mysqlcluster.Rest(2 * time.Millisecond)
		}
	}
	awaitChange("", mysqlcluster.Patience)
	r.hurry(4 * hurryDuration)
	awaitChange("waiting", time.Duration(r.random.IntN(1500))*time.Millisecond)
	state := moveState(home, s)
	if r.logf("the move of %s is %q", s.name, state); state == "waiting" || state == "switched" {
		r.interfered[f.name]++
	}
	if r.cause(f, victim); <-ended != nil {
		r.move(s)
	} else {
		r.requireMoved(s)
	}
}

// moveState reads the state of a shop's move from a node's replica of the home shard.
func moveState(n *node, s *shop) string {
	files, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "shard-0-*", "data", "panda-replica.moves"))
	for _, file := range files {
		moves, _ := os.ReadFile(file)
		if _, rest, ok := strings.Cut(string(moves), `"`+s.name+`":"`); ok {
			state, _, _ := strings.Cut(rest, `"`)
			return state
		}
	}
	return ""
}

// The method `move` repeats the move command as an operator would, since faults can make it fail. DDL makes the move
// start copying again, so after a failure the clients stop sending DDL.
func (r *trial) move(s *shop) {
	defer r.withoutDDL.Store(false)
	testenv.Await(r.t, "the move of "+s.name, func() bool {
		_, err := r.anyNode().TryOrder("spread", s.name, "--shards", "2")
		if err != nil {
			r.logf("%v", err)
			r.withoutDDL.Store(true)
		}
		return err == nil
	})
	r.requireMoved(s)
}

func (r *trial) requireMoved(s *shop) {
	testenv.Await(r.t, s.name+" to be in its shard", func() bool { return r.shardOf(s) != 0 })
	r.moves++
}

var (
	divergence     = regexp.MustCompile(`.*(a table differs|differed from the leader's|differs from the original|cannot read a table|does not match the cluster's log|the replica halts|cannot be used|panic).*`)
	interruptedDDL = regexp.MustCompile(`and the change was not committed|a crash interrupted a statement on|has kept the changes of an interrupted statement`)
)

// findDivergence returns a log's lines about replicas that were damaged or differed from the others, and about moved
// tables whose copy differed from the source. The server copies such data again, so a later check would not detect the
// fault. The manual allows such damage only after interrupted DDL; the result `excused` counts those lines.
func findDivergence(log string) (lines []string, excused int) {
	all := divergence.FindAllString(log, -1)
	lines = slices.DeleteFunc(all, interruptedDDL.MatchString)
	return lines, len(all) - len(lines)
}

// The method `check` stops the clients, and compares each replica with the history and with the other replicas. The
// clients then continue, but no longer use the shops that are being closed. If the test has failed, this method ends
// the test.
func (r *trial) check(closing ...*shop) {
	r.t.Helper()
	shards := len(r.c.AwaitSettled().MySQL.Shards)
	r.awaitReaders()
	r.checkShops(closing)
	testenv.Await(r.t, "a comparison of the replicas", func() bool {
		text, err := r.anyNode().TryOrder("slots", "--check")
		if err != nil {
			r.logf("%v", err)
		}
		return err == nil && strings.Count(text, " 0 differences") >= shards
	})
	r.interrupted = 0
	for _, n := range r.c.Nodes {
		lines, excused := findDivergence(n.Log())
		r.interrupted += excused
		for _, line := range lines[:min(len(lines), findingsShownMax)] {
			r.t.Errorf("node %d: %s", n.Number, line)
		}
	}
	if r.t.Failed() {
		r.t.FailNow()
	}
}

func (r *trial) checkShops(closing []*shop) {
	defer r.pauseClients()()
	for _, s := range r.shops {
		for _, n := range r.c.Nodes {
			var contents facts
			r.persist("reading "+s.name, n, mysqlcluster.ReadPort, func(conn *mysqld.Conn) (err error) {
				contents, err = s.read(conn)
				return err
			})
			if findings := s.check(contents); len(findings) > 0 {
				r.t.Errorf("%s at node %d has %d findings:\n%s", s.name, n.Number, len(findings), strings.Join(findings[:min(len(findings), findingsShownMax)], "\n"))
			}
		}
		outcomes := map[outcome]int{}
		for _, x := range s.history {
			outcomes[x.outcome]++
		}
		r.logf("checked %s: %v", s.name, outcomes)
	}
	r.shops = slices.DeleteFunc(r.shops, func(s *shop) bool { return slices.Contains(closing, s) })
}
