package sqlshard

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// One follower applies the same backlogs as the other, but with workers and with power failures.
func TestFollowerWithWorkers(t *testing.T) {
	testenv.LongOnly(t)
	seed := testenv.Seed(t)
	random, tears, digit := rand.New(rand.NewPCG(seed, 0)), diotest.Tears(seed), regexp.MustCompile("#")
	statements := []string{"REPLACE p VALUES (##, 'a#', #), (##, 'A## ', #), (##, NULL, #)", "UPDATE IGNORE p SET id = id + # WHERE n = #", "UPDATE p SET n = # WHERE n = #",
		"INSERT c (p) SELECT id FROM p WHERE n = #", "DELETE FROM p WHERE id = ##", "UPDATE IGNORE p SET u = 'a#' WHERE n = #", "INSERT heap SELECT id FROM p WHERE id = ##"}
	simulate(t, 3, func(c *cluster) {
		const reference = "p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE ON UPDATE CASCADE)"
		k, parallel, serial, copies := c.connect(c.leader(), false), c.followers()[0], c.followers()[1], c.copies()
		defer k.close()
		k.run("CREATE DATABASE d; USE d; CREATE TABLE p (id INT PRIMARY KEY, u VARCHAR(9) UNIQUE, n INT); CREATE TABLE c (id SERIAL, " + reference + "; CREATE TABLE heap (" + reference)
		c.check(serial.Server().Variables().Configure("slave_parallel_workers", "0"))
		copies -= parallel.Group().Status().Copies // a restart resets the number
		for round := range 16 {
			c.failAt(parallel, round, true)
			for range 150 {
				k.run(digit.ReplaceAllStringFunc(statements[random.IntN(len(statements))], func(string) string { return fmt.Sprint(random.IntN(10)) }))
			}
			if elapse(time.Second); round == 0 { // no batch was repeated
				const counter = "SHOW GLOBAL STATUS LIKE 'Innodb_rows_updated'"
				if got, want := c.read(parallel, counter), c.read(serial, counter); got != want {
					t.Errorf("%s, want %s", got, want)
				}
			}
			c.crash(tears[round], parallel)
			c.start(parallel)
			if c.wantEqual(); c.copies() != copies {
				c.t.Fatalf("a follower was replaced: %s", c.haltReasons())
			}
		}
	})
}

// Each entry changes one row on a page that is not in memory. Without workers, the follower reads ahead.
func TestFollowerReadsColdPagesInParallel(t *testing.T) {
	testenv.LongOnly(t)
	const rows, entries, patience = 4096, 200, 20000
	simulate(t, 3, func(c *cluster) {
		c.run("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, n INT, pad CHAR(255), more CHAR(255)); INSERT d.t VALUES (0, 0, '', '')")
		for size := 1; size < rows; size *= 2 {
			c.run(fmt.Sprintf("INSERT d.t SELECT id + %d, 0, '', '' FROM d.t", size))
		}
		for _, workers := range []string{"0", "4"} {
			n := c.followers()[0]
			c.read(n, "DO 1")
			c.stop(n)
			c.start(n)
			c.read(n, "DO 1")
			c.check(n.Server().Variables().Configure("slave_parallel_workers", workers))
			c.isolate(n, true)
			for i := range entries {
				c.run(fmt.Sprint("UPDATE d.t SET n = n + 1 WHERE id = ", i*1021%rows))
			}
			var reads, alone atomic.Int64
			n.data.Before(func(e diotest.Event) error {
				if e.Call != "read" || e.Name != "d/t.ibd" {
					return nil
				}
				for own, turn := reads.Add(1), 0; reads.Load() == own; turn++ { // virtual time stands still while a page is awaited
					if runtime.Gosched(); turn == patience {
						alone.Add(1)
						break
					}
				}
				return nil
			})
			c.isolate(n, false)
			c.read(n, "DO 1")
			n.data.Before(nil)
			if t.Logf("%s workers: %d of %d reads met no later one", workers, alone.Load(), reads.Load()); reads.Load() < entries/4 || 2*alone.Load() > reads.Load() {
				t.Error("too few reads overlap")
			}
			c.wantEqual()
		}
	})
}
