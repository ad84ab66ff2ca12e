package overload

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var loadMB = flag.Int("load-mb", 2048, "the size of the file that TestLargeTransactions loads")

const loadedRowBytes = 500

// writeRows writes a file of rows (id, k, amount, text) in which every amount is 100.
func writeRows(t *testing.T, rows int) (name string) {
	name = filepath.Join(t.TempDir(), "rows")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriter(f)
	for id := range rows {
		fmt.Fprintf(w, "%08d\t%08d\t100\t%0*d\n", id, id*7919%rows, loadedRowBytes-23, id)
	}
	if err = errors.Join(w.Flush(), f.Close()); err != nil {
		t.Fatal(err)
	}
	return name
}

// runRepeatedly runs statements on its own connection, with a pause between them, until the returned function is
// called. That function returns how many statements ran, and how long the slowest took.
func runRepeatedly(t *testing.T, s *mysqld.Server, pause time.Duration, statements func() string) (stop func() (count int, slowest time.Duration)) {
	c, err := s.As("root")
	if err != nil {
		t.Fatal(err)
	}
	var done atomic.Bool
	var running sync.WaitGroup
	count, slowest := 0, time.Duration(0)
	running.Go(func() {
		defer c.Close()
		for ; !done.Load(); <-time.After(pause) {
			c.Within(time.Minute)
			began := time.Now()
			if err := c.Each(statements(), nil); err != nil {
				t.Error(err)
				return
			}
			count, slowest = count+1, max(slowest, time.Since(began))
		}
	})
	return func() (int, time.Duration) {
		done.Store(true)
		running.Wait()
		return count, slowest
	}
}

// dumpBesideWriters reads the whole table from one snapshot, while 16 clients move amounts between its rows.
func dumpBesideWriters(t *testing.T, s *mysqld.Server, rows int) {
	s.Must("START TRANSACTION WITH CONSISTENT SNAPSHOT")
	var writers []func() (int, time.Duration)
	for n := range uint64(16) {
		r := rand.New(rand.NewPCG(1, n))
		writers = append(writers, runRepeatedly(t, s, time.Millisecond, func() string {
			from := r.IntN(rows - 20)
			return fmt.Sprintf("BEGIN; UPDATE d.t SET amount = amount - 1 WHERE id BETWEEN %d AND %d; UPDATE d.t SET amount = amount + 10, k = k + 1 WHERE id = %d; COMMIT", from, from+9, from+15)
		}))
	}
	count, changed, commits := 0, 0, 0
	err := s.Each("SELECT * FROM t", func(values [][]byte) error {
		if count++; string(values[2]) != "100" {
			changed++
		}
		return nil
	})
	for _, stop := range writers {
		n, _ := stop()
		commits += n
	}
	if t.Logf("%d commits beside the dump", commits); err != nil || count != rows || changed > 0 {
		t.Errorf("the dump has %d rows, %d of them changed: %v", count, changed, err)
	}
	s.Must("COMMIT")
}

// TestLargeTransactions loads, changes, indexes and dumps a table that is four times as large as the process's memory.
// Meanwhile, every INSERT into another table must take less than a second.
func TestLargeTransactions(t *testing.T) {
	testenv.BenchOnly(t)
	const capMB = 512
	capMemory(t, capMB)
	rows := *loadMB << 20 / loadedRowBytes
	file, s := writeRows(t, rows), mysqld.StartPanda(t, t.TempDir(), "--innodb-buffer-pool-size=128M")
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, k INT, amount INT, s VARCHAR(500)); CREATE TABLE other (id INT AUTO_INCREMENT PRIMARY KEY)")
	run := func(statements string) func() { return func() { s.Must("%s", statements) } }
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"load", run("BEGIN; LOAD DATA INFILE '" + file + "' INTO TABLE t; COMMIT")},
		{"update", run("BEGIN; UPDATE t SET amount = amount + 1")},
		{"rollback", run("ROLLBACK")},
		{"add index", run("ALTER TABLE t ADD INDEX (k)")},
		{"dump", func() { dumpBesideWriters(t, s, rows) }},
	} {
		s.Within(time.Hour)
		began, stop := time.Now(), runRepeatedly(t, s, 20*time.Millisecond, func() string { return "INSERT INTO d.other VALUES ()" })
		spent := mysqld.Spent(t, s.Pid(), step.do)
		_, slowest := stop()
		peak := peakMB(t, s.Pid())
		t.Logf("%-9s %5.1f s, %5.1f s of processor time, at most %d MB, slowest INSERT %v", step.name, time.Since(began).Seconds(), spent.Seconds(), peak, slowest.Round(time.Millisecond))
		if peak > capMB || slowest > time.Second {
			t.Errorf("%s takes too much memory, or holds up others", step.name)
		}
	}
	if sum := string(s.Query("SELECT SUM(amount) FROM t")[0][0]); sum != strconv.Itoa(100*rows) {
		t.Errorf("the amounts add up to %s", sum)
	}
}
