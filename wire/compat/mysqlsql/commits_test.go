package mysqlsql

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestCommits compares the speed of panda and MySQL when both sync every commit. It measures single-row commits from
// one client and from 16 clients, and the loading of a table.
func TestCommits(t *testing.T) {
	testenv.BenchOnly(t)
	commits := testenv.Scale(0, 2000)
	servers := [2]*mysqld.Server{mysqld.Start(t, mysqld.NewDir(t)), mysqld.StartPanda(t, mysqld.NewDir(t))}
	for _, s := range servers {
		s.Must("create database w; use w; create table t (id int primary key auto_increment, k int, v varchar(100), key (k)) engine=innodb")
	}
	const rounds = 3
	var one, many, load [2]figure
	for round := range rounds {
		for i, s := range servers {
			one[i].add(t, s, func() { write(t, s, 1, commits) })
			many[i].add(t, s, func() { write(t, s, 16, commits/4) })
			load[i].add(t, s, func() { fill(t, s, round, 20*commits) })
		}
	}
	for name, f := range map[string][2]figure{"a commit of one row": one, "16 clients": many, "loading": load} {
		t.Logf("%s: %.2f of MySQL's processor time, %.2f of its speed (panda %+v, MySQL %+v)", name, f[1].used.Seconds()/f[0].used.Seconds(), f[0].took.Seconds()/f[1].took.Seconds(), f[1], f[0])
	}
}

// TestProcessors checks that panda mysqld runs as many goroutines at a time as there are processors.
func TestProcessors(t *testing.T) {
	mysqld.StartPanda(t, mysqld.NewDir(t)).Kill() // build the binary before the environment is changed
	t.Setenv("GODEBUG", "schedtrace=20")
	s := mysqld.StartPanda(t, mysqld.NewDir(t))
	s.Must("select sleep(0.1)")
	log := s.Log()
	log = log[:strings.LastIndex(log, "\n")+1] // the runtime writes each line in many pieces
	last := log[max(strings.LastIndex(log, "gomaxprocs="), 0):]
	if want := fmt.Sprintf("gomaxprocs=%d ", runtime.GOMAXPROCS(0)); !strings.HasPrefix(last, want) {
		t.Errorf("have %.20s, want %s", last, want)
	}
}

// A figure is the elapsed time of an operation, and its CPU time.
type figure struct{ took, used time.Duration }

func (f *figure) add(t *testing.T, s *mysqld.Server, do func()) {
	used, began := processorTime(t, s.Pid()), time.Now()
	do()
	f.took += time.Since(began)
	f.used += processorTime(t, s.Pid()) - used
}

// processorTime returns the CPU time of a process, including its threads that have ended.
func processorTime(t *testing.T, pid int) time.Duration {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), ") ")
	fields := strings.Fields(rest)
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}

func write(t *testing.T, s *mysqld.Server, clients, commits int) {
	var group sync.WaitGroup
	for id := range clients {
		c, err := s.As("root")
		if err != nil {
			t.Fatal(err)
		}
		group.Go(func() {
			defer c.Close()
			for i := range commits {
				if err := c.Each(fmt.Sprintf("insert into w.t (k, v) values (%d, 'a row of client %d')", i*7%1000, id), nil); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	group.Wait()
}

// fill creates a table with many rows, and inserts a thousand rows per statement.
func fill(t *testing.T, s *mysqld.Server, round, rows int) {
	s.Must("create table w.load%d (id int primary key, k int, v varchar(200), key (k)) engine=innodb", round)
	var text strings.Builder
	for from := 0; from < rows; from += 1000 {
		text.Reset()
		fmt.Fprintf(&text, "insert into w.load%d values ", round)
		for i := from; i < from+1000; i++ {
			fmt.Fprintf(&text, "(%d,%d,'%0120d'),", i, i*7919%100003, i)
		}
		if err := s.Each(strings.TrimSuffix(text.String(), ","), nil); err != nil {
			t.Fatal(err)
		}
	}
}
