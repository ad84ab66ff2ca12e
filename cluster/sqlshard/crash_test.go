package sqlshard

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/testenv"
)

// failAt makes the n-th and all later changes to a node's directory fail. If `power` is true, the whole node
// crashes at that point; otherwise it keeps running with a failed disk.
func (c *cluster) failAt(victim *node, n int, power bool) (failed *atomic.Bool) {
	failed, left, log := new(atomic.Bool), new(atomic.Int64), victim.log
	left.Store(int64(n))
	victim.data.Before(func(e diotest.Event) error {
		if slices.Contains([]string{"write", "sync", "syncfolder", "rename", "remove", "truncate", "allocate"}, e.Call) && left.Add(-1) == 0 {
			if failed.Store(true); power {
				log.StopAt(1)
				c.isolate(victim, true)
			}
		}
		if failed.Load() && power {
			return diotest.ErrStopped
		} else if failed.Load() {
			return syscall.EIO
		}
		return nil
	})
	return failed
}

// An interruption is a statement to interrupt, a query that shows its effect, and statements that undo it.
type interruption struct{ statement, query, reset string }

const tablesOfD = "SELECT GROUP_CONCAT(table_name, '.', column_name ORDER BY 1) FROM information_schema.columns WHERE table_schema IN ('d', 'e')"

const twoTables = "DROP TABLE IF EXISTS d.a, d.b, d.c; CREATE TABLE d.a SELECT 1 a; CREATE TABLE d.b LIKE d.a"

const twoPartitions = "DROP TABLE IF EXISTS d.p; CREATE TABLE d.p PARTITION BY LIST (id) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2)) SELECT * FROM d.t"

var interruptions = []interruption{
	{"UPDATE d.t SET v = 1", "SELECT v FROM d.t", "UPDATE d.t SET v = 0"},
	{"ALTER TABLE d.t ADD w INT DEFAULT 4", "SELECT * FROM d.t", "DROP DATABASE d; " + accounts},
	{"ALTER TABLE d.t ADD KEY (v)", "SHOW CREATE TABLE d.t", "DROP DATABASE d; " + accounts},
	{"ALTER TABLE d.p DROP PARTITION a", "SELECT * FROM d.p", twoPartitions},
	{"ALTER TABLE d.p TRUNCATE PARTITION a, b", "SELECT * FROM d.p", twoPartitions},
	{"ALTER TABLE d.p ADD PARTITION (PARTITION c VALUES IN (3))", "SHOW CREATE TABLE d.p", twoPartitions},
	{"CREATE TABLE d.n SELECT * FROM d.t", tablesOfD, "DROP TABLE IF EXISTS d.n"},
	{"DROP TABLE d.a, d.b", tablesOfD, twoTables},
	{"RENAME TABLE d.a TO d.c, d.b TO d.a, d.c TO d.b", "SELECT * FROM d.a", twoTables},
	{"TRUNCATE d.a", "SELECT * FROM d.a", twoTables},
	{"DROP DATABASE e", tablesOfD, "DROP DATABASE IF EXISTS e; CREATE DATABASE e; CREATE TABLE e.t (a INT); CREATE PROCEDURE e.p() DO 1"},
	{"CREATE TRIGGER d.g BEFORE INSERT ON d.t FOR EACH ROW DO 1", "SELECT trigger_name FROM information_schema.triggers", "DROP TRIGGER IF EXISTS d.g"},
	{"GRANT SELECT ON d.t TO u, w", "SELECT user FROM mysql.tables_priv ORDER BY 1", "GRANT USAGE ON *.* TO u, w; DROP USER u, w"},
	{"INSERT INTO mysql.time_zone_name VALUES ('a', 1), ('b', 2)", "SELECT name FROM mysql.time_zone_name", "DELETE FROM mysql.time_zone_name"},
	{"FLUSH LOGS", "DO 1", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY"},
	{"PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY", "DO 1", "FLUSH LOGS"},
	{"RESET MASTER", "DO 1", "FLUSH LOGS"},
}

// A replica may crash at any write. In every case, a statement takes effect completely or not at all, and the replicas
// end up equal.
func TestCrashAtEveryWrite(t *testing.T) {
	random := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	for _, role := range []string{"leader", "follower", "only replica"} {
		t.Run(role, func(t *testing.T) {
			size, stride := 3, testenv.Scale(40, 1)
			if role == "only replica" {
				size = 1
			}
			simulate(t, size, func(c *cluster) {
				c.run(accounts)
				for _, i := range interruptions {
					for n := 1 + random.IntN(stride); c.interrupt(i, role, n, random); n += stride {
					}
				}
			})
		})
	}
}

// interrupt makes the statement's n-th change fail. It returns false if the statement makes fewer than n changes.
func (c *cluster) interrupt(i interruption, role string, n int, random *rand.Rand) bool {
	c.run(i.reset)
	c.run(i.statement)
	after := c.run(i.query)
	c.run(i.reset)
	before, victim := c.run(i.query), c.leader()
	if role == "follower" {
		victim = c.followers()[0]
	}
	c.read(victim, "DO 1")
	tears := diotest.Tears(random.Uint64())
	tear, power := tears[random.IntN(len(tears))], random.IntN(3) > 0
	k, failed := c.connect(c.leader(), false), c.failAt(victim, n, power)
	_, err := k.try(i.statement)
	k.close()
	if elapse(1500 * time.Millisecond); !failed.Load() {
		victim.data.Before(nil)
		return false
	}
	c.t.Logf("%s: change %d of node %d fails; power failure %t, %s; the client gets %v", i.statement, n, victim.id, power, tear.Name, err)
	if power && random.IntN(2) == 0 {
		c.t.Log("the node is killed first, and loses the power after its restart")
		c.kill(victim)
		c.start(victim)
		elapse(time.Duration(random.IntN(3000)) * time.Millisecond)
	}
	c.crash(tear, victim)
	c.start(victim)
	partial := len(c.nodes) == 1 && (strings.Contains(i.statement, "u, w") || strings.Contains(i.statement, "mysql.") || strings.HasPrefix(i.statement, "RENAME"))
	if partial { // as on a single server
		c.run(i.reset)
	} else if got := c.run(i.query); got != after && (err == nil || got != before) || got != before && err == sql.ErrNotLeader {
		c.t.Fatalf("got %q; it was %q before, and is %q after the statement", got, before, after)
	}
	if c.wantEqual(); c.t.Failed() {
		c.t.FailNow()
	}
	return true
}

// Clients transfer money and write a ledger, while nodes crash and are partitioned.
func TestBankUnderFaults(t *testing.T) {
	const holders, clients = 10, 4
	seed := testenv.Seed(t)
	simulate(t, 3, func(c *cluster) {
		c.run("CREATE DATABASE d; CREATE TABLE d.money (id INT PRIMARY KEY, v INT); CREATE TABLE d.ledger (id INT PRIMARY KEY)")
		for id := range holders {
			c.run(fmt.Sprintf("INSERT INTO d.money VALUES (%d, 100)", id))
		}
		var outcomes sync.Map // by transfer
		var done atomic.Bool
		var transfers atomic.Int64
		var running sync.WaitGroup
		for i := range clients {
			running.Go(func() {
				for random := rand.New(rand.NewPCG(seed, uint64(i))); !done.Load(); elapse(50 * time.Millisecond) {
					c.mu.Lock()
					s := c.nodes[random.IntN(len(c.nodes))].Shard
					c.mu.Unlock()
					if s == nil || s.Server() == nil {
						continue
					}
					k, err := c.tryConnect(s.Server(), i == 0)
					if err != nil {
						continue
					}
					if i == 0 {
						if got, err := k.try("SELECT SUM(v) FROM d.money"); err == nil && got != "1000" {
							c.t.Errorf("the total is %s", got)
						}
					} else {
						id := transfers.Add(1)
						_, err = k.try(fmt.Sprintf("BEGIN; UPDATE d.money SET v = v - 1 WHERE id = %d; UPDATE d.money SET v = v + 1 WHERE id = %d; INSERT INTO d.ledger VALUES (%d); COMMIT",
							random.IntN(holders), random.IntN(holders), id))
						outcomes.Store(fmt.Sprint(id), err)
					}
					k.close()
				}
			})
		}
		random, tears := rand.New(rand.NewPCG(seed, clients)), diotest.Tears(seed)
		for range testenv.Scale(6, 200) {
			elapse(time.Duration(random.IntN(2000)) * time.Millisecond)
			victims := [][]*node{{c.leader()}, c.nodes[:1], c.nodes[1:], c.nodes}[random.IntN(4)]
			cut := len(victims) == 1 && random.IntN(2) == 0
			if cut {
				c.isolate(victims[0], true)
			} else {
				c.crash(tears[random.IntN(len(tears))], victims...)
			}
			elapse(time.Duration(random.IntN(5000)) * time.Millisecond)
			for _, n := range victims {
				if c.isolate(n, false); !cut {
					c.start(n)
				}
			}
		}
		done.Store(true)
		running.Wait()
		ledger, committed := strings.Fields(c.run("SELECT id FROM d.ledger")), 0
		outcomes.Range(func(id, err any) bool {
			if present := slices.Contains(ledger, id.(string)); err != sql.ErrOutcomeUnknown && present != (err == nil) {
				c.t.Errorf("transfer %s got %v; present: %t", id, err, present)
			} else if present {
				committed++
			}
			return true
		})
		if c.wantEqual(); committed == 0 {
			c.t.Error("no transfer was committed")
		}
	})
}
