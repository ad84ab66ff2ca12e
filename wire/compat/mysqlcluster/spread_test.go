package mysqlcluster

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// inRacks assigns the nodes to racks: the ith letter of its argument names the rack of node i.
func inRacks(nodes int, racks string) Options {
	return Options{Nodes: nodes, Args: func(number int) []string { return []string{"--set", "cluster.rack=" + racks[number-1:number]} }}
}

// awaitBalance waits until every shard has settled and is led by the first node in its Target list. It returns how many
// replicas each node has, and how many shards it leads, by id.
func awaitBalance(t *testing.T, c *Cluster) (s Status, replicas, leaders map[int]int) {
	t.Helper()
	testenv.Await(t, "the leaders to spread", func() bool {
		s = c.AwaitSettled()
		return !slices.ContainsFunc(s.MySQL.Shards, func(sh Shard) bool { return sh.Leader != sh.Target[0] })
	})
	replicas, leaders = map[int]int{}, map[int]int{}
	for _, sh := range s.MySQL.Shards {
		leaders[sh.Leader]++
		for _, id := range sh.Voters {
			replicas[id]++
		}
	}
	return s, replicas, leaders
}

// The function `persist` retries an idempotent statement until it succeeds.
func persist(t *testing.T, n *Node, statement string) {
	var conn *mysqld.Conn
	for start := time.Now(); ; Rest(50 * time.Millisecond) {
		var err error
		if conn, err = n.Dial(Port); err == nil {
			conn.Within(Patience)
			err = conn.Each(statement, nil)
			conn.Close()
		}
		if err == nil {
			return
		} else if time.Since(start) > Patience {
			t.Errorf("%s: %v", statement, err)
			return
		}
	}
}

// eachTenant runs a statement for each of the given databases, from several clients at once. %[1]d is the database's
// number.
func eachTenant(t *testing.T, through []*Node, tenants, clients int, format string) {
	var running sync.WaitGroup
	for client := range clients {
		running.Go(func() {
			for i := client; i < tenants; i += clients {
				persist(t, through[i%len(through)], fmt.Sprintf(format, i))
			}
		})
	}
	running.Wait()
}

const createTenant = "CREATE DATABASE IF NOT EXISTS tenant_%[1]d; CREATE TABLE IF NOT EXISTS tenant_%[1]d.t (id INT PRIMARY KEY); REPLACE tenant_%[1]d.t VALUES (1)"

func isNear(n int, even float64) bool {
	return float64(n) >= 0.75*even-0.5 && float64(n) <= 1.25*even+0.5
}

func TestSpreadDatabasesSurviveARack(t *testing.T) {
	const racks = "aabbc"
	c := Start(t, inRacks(5, racks))
	tenants := max(60, testenv.Scale(200, 200)) // enough shards for each node to lead some
	c.Nodes[0].Order("spread", `tenant\_%`, "--shards", strconv.Itoa(min(32, tenants/6)))
	eachTenant(t, c.Nodes, tenants, 2, createTenant)

	s, replicas, leaders := awaitBalance(t, c)
	shards := float64(len(s.MySQL.Shards))
	t.Logf("%v shards; replicas %v, leaders %v", shards, replicas, leaders)
	rackOf := func(id int) string { return string(racks[c.Node(s, id).Number-1]) }
	for _, m := range s.Nodes {
		if !isNear(replicas[m.ID], shards/float64(strings.Count(racks, rackOf(m.ID)))) || !isNear(leaders[m.ID], shards/5) {
			t.Errorf("node %d has %d replicas and leads %d", m.ID, replicas[m.ID], leaders[m.ID])
		}
	}
	for _, sh := range s.MySQL.Shards {
		if a, b, c := rackOf(sh.Voters[0]), rackOf(sh.Voters[1]), rackOf(sh.Voters[2]); a == b || a == c || b == c {
			t.Errorf("shard %d is in the racks %s, %s and %s", sh.Shard, a, b, c)
		}
	}

	Kill(c.Nodes[0], c.Nodes[1])
	start := time.Now()
	eachTenant(t, c.Nodes[2:], tenants, 50, "REPLACE tenant_%[1]d.t VALUES (2)")
	testenv.Within(t, "writing to all databases after the loss of a rack", time.Since(start), 5*time.Second)
	conn := c.Nodes[2].Connect()
	for i := range tenants {
		if got, err := Text(conn, fmt.Sprintf("SELECT SUM(id) FROM tenant_%d.t", i)); got != "3" {
			t.Fatalf("tenant_%d: %q, %v", i, got, err)
		}
	}
}

func TestJoinAndLeaveUnderLoad(t *testing.T) {
	c := Start(t, inRacks(5, "aabbcc"))
	databases := testenv.Scale(20, 20)
	c.Nodes[0].Order("spread", "bank%")
	var banks []*Bank
	for i := range databases {
		banks = append(banks, NewBank(t, c.Nodes[0], fmt.Sprint("bank", i)))
	}
	before, _, _ := awaitBalance(t, c)
	leaving, staying := c.Nodes[1], c.Others(c.Nodes[1])
	for i, b := range banks {
		b.AddTeller(staying[i%len(staying)], 50*time.Millisecond)
	}

	sixth := c.Add()
	sixth.Start()
	c.Join(sixth)
	joined, replicas, _ := awaitBalance(t, c)
	moved, share := 0, replicas[joined.Nodes[5].ID]
	for i, sh := range joined.MySQL.Shards {
		for _, id := range sh.Voters {
			if !slices.Contains(before.MySQL.Shards[i].Voters, id) {
				moved++
			}
		}
	}
	t.Logf("the join moved %d replicas; now the nodes have %v", moved, replicas)
	if !isNear(share, float64(3*len(joined.MySQL.Shards))/6) || float64(moved) > 1.3*float64(share) {
		t.Errorf("the join moved %d replicas, and the new node has %d", moved, share)
	}

	leaving.Order("leave", "--wait")
	testenv.Await(t, "the node to have left", func() bool { return strings.Contains(leaving.Order("status"), "in no cluster") })
	if left, _ := os.ReadDir(leaving.ShardsDir()); slices.ContainsFunc(left, os.DirEntry.IsDir) {
		t.Errorf("the node has left with %v", left)
	}
	testenv.Await(t, "the node to refuse clients", func() bool {
		_, err := leaving.Dial(Port)
		return err != nil && strings.Contains(err.Error(), "left its cluster")
	})
	awaitBalance(t, c)

	longest, transfers := time.Duration(0), 0
	for _, b := range banks {
		b.Stop()
	}
	for i, b := range banks {
		report := b.Check(staying[0], sixth)
		longest, transfers = max(longest, report.LongestPause), transfers+report.Transfers
		if len(report.Errors) > 0 && testenv.Bench() { // on a busy machine, elections happen by chance
			t.Errorf("bank%d saw errors: %v", i, report.Errors)
		} else if len(report.Errors) > 0 {
			t.Logf("bank%d saw errors: %v", i, report.Errors)
		}
	}
	testenv.Within(t, fmt.Sprintf("the longest pause in %d transfers", transfers), longest, 3*time.Second)
}

func residentMB(t *testing.T, pid int) int {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmRSS:")
	var kb int
	if _, missing := fmt.Sscan(rest, &kb); err != nil || missing != nil {
		t.Fatal(err, missing)
	}
	return kb >> 10
}

// The cost of the shards is measured as the increase over an idle cluster member without shards.
func TestIdleShardsAreCheap(t *testing.T) {
	c := New(t, Options{})
	for range 3 {
		c.Add().Start()
	}
	first, n := c.Nodes[0], c.Nodes[1]
	first.Must("GRANT ALL ON *.* TO root@'%%'")
	first.Order("init")
	for _, other := range c.Nodes[1:] {
		other.Order("join", "--wait", first.Address(clusterPort), first.Order("token"))
	}
	const period = 8 * time.Second
	idle := func() time.Duration {
		Rest(period / 2)
		return mysqld.Spent(t, n.Pid(), func() { Rest(period) })
	}
	without := idle()
	for _, each := range c.Nodes {
		each.Order("enable-mysql", "--trust", "2,3")
	}
	first.Order("spread", `tenant\_%`)
	eachTenant(t, c.Nodes, 200, 4, "CREATE DATABASE IF NOT EXISTS tenant_%d")
	if s, _, _ := awaitBalance(t, c); len(s.MySQL.Shards) != 33 {
		t.Fatalf("%d shards", len(s.MySQL.Shards))
	}
	testenv.Within(t, fmt.Sprintf("over %v (less the node's baseline of %v), 33 idle shards", period, without), idle()-without, period/50)
	if mb := residentMB(t, n.Pid()); mb >= 300 {
		t.Errorf("the node has %d MB", mb)
	} else {
		t.Logf("the node has %d MB", mb)
	}
}
