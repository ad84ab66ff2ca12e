package mysqlcluster

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	faultInterval = 10 * time.Second
	faultDuration = 5 * time.Second
)

// Each function in `faults` applies a fault to a victim node, and returns when the fault is over.
var faults = []struct {
	name  string
	cause func(c *Cluster, victim *Node)
}{
	{"kill", func(_ *Cluster, victim *Node) {
		victim.Kill()
		Rest(faultDuration)
		victim.Start()
	}},
	{"pause", func(_ *Cluster, victim *Node) {
		victim.Pause()
		Rest(faultDuration)
		victim.Resume()
	}},
	{"isolate", func(c *Cluster, victim *Node) {
		c.Isolate(victim)
		Rest(faultDuration)
	}},
	{"drop its packets to one node", func(c *Cluster, victim *Node) {
		c.Drop(victim.Number, c.Others(victim)[0].Number)
		Rest(faultDuration)
	}},
	{"block incoming connections", func(c *Cluster, victim *Node) {
		for _, other := range c.Others(victim) {
			c.Block(other.Number, victim.Number)
		}
		Rest(faultDuration)
	}},
	{"kill all", func(c *Cluster, _ *Node) {
		Kill(c.Nodes...)
		for _, n := range c.Nodes {
			n.Start()
		}
	}},
}

// TestBankUnderFaults runs three workloads (the bank, the registers and DDL) through all nodes, with a fault every ten
// seconds for ten minutes.
func TestBankUnderFaults(t *testing.T) {
	c := Start(t, Options{})
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	bank, registers := NewBank(t, c.Nodes[0], "bank"), newRegisters(t, c.Nodes[0])
	for i := range 16 {
		bank.AddTeller(c.Nodes[i%3], 50*time.Millisecond)
	}
	for _, n := range c.Nodes {
		for _, port := range []int{Port, ReadPort} {
			bank.AddAuditor(n, port, 100*time.Millisecond)
			registers.Go(n, port, 20*time.Millisecond, registers.read)
		}
		registers.Go(n, Port, 50*time.Millisecond, registers.write)
	}
	changes := changeSchema(bank, c.Nodes[1])
	var order []int
	for range testenv.Scale(6, 60) {
		if len(order) == 0 {
			order = random.Perm(len(faults))
		}
		start, fault, victim, role := time.Now(), faults[order[0]], c.Leader(0), "leader"
		if order = order[1:]; random.IntN(3) == 0 {
			victim, role = c.Others(victim)[random.IntN(2)], "follower"
		}
		t.Logf("%s, after %d transfers: %s, node %d (%s)", start.Format(time.TimeOnly), bank.Transfers(), fault.name, victim.Number, role)
		fault.cause(c, victim)
		c.Heal()
		before := bank.Transfers()
		testenv.Await(t, "a transfer after the fault", func() bool { return bank.Transfers() > before })
		Rest(faultInterval - time.Since(start))
	}
	registers.Stop()
	bank.Stop()
	c.AwaitSettled()
	report := bank.Check(c.Nodes...)
	t.Logf("%+v; %d changes of the schema", report, *changes)
	for code := range report.Errors {
		if !slices.Contains([]int{0, 1213, 1297}, code) {
			t.Errorf("clients got error %d", code)
		}
	}
	registers.check(t)
	checkReplicasEqual(t, c, "SHOW CREATE TABLE bank.ledger; SHOW TABLES FROM bank; SELECT * FROM registers.r")
}

// changeSchema adds a client that keeps altering the bank's database, and returns its count of successes.
func changeSchema(bank *Bank, n *Node) *int {
	statements := []string{
		"ALTER TABLE bank.ledger ADD INDEX (source)", "CREATE TABLE bank.closing SELECT * FROM bank.accounts",
		"ALTER TABLE bank.ledger ADD note INT", "DROP INDEX source ON bank.ledger", "DROP TABLE bank.closing",
		"ALTER TABLE bank.ledger DROP note",
	}
	var next, done int
	bank.Go(n, Port, 2*time.Second, func(conn *mysqld.Conn) error {
		err := conn.Each(statements[next%len(statements)], nil) // after a fault, the statement that undoes this one may fail too
		if next++; err == nil {
			done++
		}
		return err
	})
	return &done
}

// checkReplicasEqual runs statements on each node's replica, and makes the cluster compare its replicas.
func checkReplicasEqual(t *testing.T, c *Cluster, statements string) {
	t.Helper()
	var answers []string
	for _, n := range c.Nodes {
		conn, err := n.Dial(ReadPort)
		if err != nil {
			t.Fatal(err)
		}
		conn.Within(Patience)
		text, err := Text(conn, statements)
		if conn.Close(); err != nil {
			t.Fatalf("node %d: %v", n.Number, err)
		}
		answers = append(answers, text)
	}
	if len(slices.Compact(slices.Clone(answers))) > 1 {
		t.Errorf("the replicas differ: %q", answers)
	}
	c.Nodes[0].Order("slots", "--check")
}

const registerCount = 3

// registers are rows that clients overwrite and read, with a history for porcupine.
type registers struct {
	*Workload
	start time.Time

	mu      sync.Mutex
	history [registerCount][]porcupine.Operation
	written int
}

func newRegisters(t *testing.T, n *Node) *registers {
	n.Must("CREATE DATABASE registers; CREATE TABLE registers.r (k INT PRIMARY KEY, v INT); INSERT registers.r VALUES (0, 0), (1, 0), (2, 0)")
	return &registers{Workload: NewWorkload(t), start: time.Now()}
}

func (r *registers) now() int64 { return int64(time.Since(r.start)) }

func (r *registers) add(key int, o porcupine.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history[key] = append(r.history[key], o)
}

func (r *registers) write(conn *mysqld.Conn) error {
	r.mu.Lock()
	r.written++
	key, value := rand.IntN(registerCount), strconv.Itoa(r.written)
	r.mu.Unlock()
	called := r.now()
	err := conn.Each(fmt.Sprintf("UPDATE registers.r SET v = %s WHERE k = %d", value, key), nil)
	if err == nil {
		r.add(key, porcupine.Operation{Input: value, Call: called, Return: r.now()})
	} else if ErrorCode(err) == 0 { // an error from the server guarantees that nothing was written
		r.add(key, porcupine.Operation{Input: value, Call: called, Return: math.MaxInt64})
	}
	return err
}

func (r *registers) read(conn *mysqld.Conn) error {
	key, called := rand.IntN(registerCount), r.now()
	value, err := Text(conn, fmt.Sprint("SELECT v FROM registers.r WHERE k = ", key))
	if err == nil {
		r.add(key, porcupine.Operation{Output: value, Call: called, Return: r.now()})
	}
	return err
}

func (r *registers) check(t *testing.T) {
	model := porcupine.Model{
		Init: func() any { return "0" },
		Step: func(state, input, output any) (bool, any) {
			if input != nil {
				return true, input
			}
			return output == state, state
		},
	}
	for key, history := range r.history {
		// Drop each write whose outcome is unknown, unless a client has read its value. A dropped write counts as not having
		// happened. Keeping it would double the checker's search space.
		seen := map[any]bool{}
		for _, o := range history {
			seen[o.Output] = true
		}
		history = slices.DeleteFunc(history, func(o porcupine.Operation) bool { return o.Return == math.MaxInt64 && !seen[o.Input] })
		result := porcupine.CheckOperationsTimeout(model, history, Patience)
		if t.Logf("register %d: %d operations, %s", key, len(history), result); result != porcupine.Ok || len(seen) < 3 {
			t.Errorf("register %d could not be shown to be linearizable", key)
		}
	}
}

func TestWritesResumeAfterTheLeadersDeath(t *testing.T) {
	c := Start(t, Options{})
	c.Nodes[0].Must("CREATE DATABASE d; CREATE TABLE d.t (n INT PRIMARY KEY)")
	rounds := testenv.Scale(2, 10)
	for round := range rounds {
		leader := c.Leader(0)
		conn := c.Others(leader)[round%2].Connect()
		conn.Within(Patience)
		insert := fmt.Sprintf("INSERT IGNORE d.t VALUES (%d)", round)
		start, what := time.Now(), "writing after a kill"
		if round%2 == 1 { // a host that has lost its power closes no connection
			c.Isolate(leader)
			start, what = time.Now(), "writing after a power failure"
		}
		leader.Kill()
		for conn.Each(insert, nil) != nil {
			conn = c.Others(leader)[round%2].Connect()
			if conn.Within(Patience); time.Since(start) > Patience {
				t.Fatal("writes do not resume")
			}
		}
		testenv.Within(t, what, time.Since(start), 5*time.Second)
		c.Heal()
		leader.Start()
		c.AwaitSettled()
	}
	if got := c.Nodes[0].Query("SELECT COUNT(*) FROM d.t"); got != strconv.Itoa(rounds) {
		t.Errorf("%s of %d rows", got, rounds)
	}
}

func TestNodeWithoutMajorityAcknowledgesNothing(t *testing.T) {
	c := Start(t, Options{})
	leader := c.Leader(0)
	leader.Must("CREATE DATABASE d; CREATE TABLE d.t (n INT); INSERT d.t VALUES (1)")
	writer, reader := leader.Connect(), leader.Connect()
	nearest, err := leader.Dial(ReadPort)
	if err != nil {
		t.Fatal(err)
	}
	defer nearest.Close()
	c.Isolate(leader)
	var waiting sync.WaitGroup
	refuse := func(conn *mysqld.Conn, statement string) {
		waiting.Go(func() {
			conn.Within(Patience)
			if text, err := Text(conn, statement); err == nil {
				t.Errorf("%s succeeded without a majority: %q", statement, text)
			} else {
				t.Logf("%s: %v", statement, err)
			}
		})
	}
	refuse(writer, "INSERT d.t VALUES (2)")
	other := c.Others(leader)[0]
	testenv.Await(t, "a write by the majority", func() bool { return other.Connect().Each("UPDATE d.t SET n = 3", nil) == nil })
	refuse(reader, "SELECT * FROM d.t")
	refuse(nearest, "SELECT n FROM d.t")
	waiting.Wait()
	c.Heal()
	if got := leader.Query("SELECT * FROM d.t"); got != "3" {
		t.Errorf("the table holds %q", got)
	}
}
