package mysqlfiles

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const speedRounds = 5

// TestSpeed measures the CPU time of scans and lookups on panda and on MySQL, alternating between the two. Both have
// the table in memory.
func TestSpeed(t *testing.T) {
	testenv.BenchOnly(t)
	megabytes := testenv.Scale(1, 60)
	dir := mysqld.NewDir(t)
	options := []string{"--innodb-file-per-table", "--innodb-flush-log-at-trx-commit=0", fmt.Sprintf("--innodb-buffer-pool-size=%dM", 2*megabytes+64)}
	s := mysqld.Start(t, dir, options...)
	s.Must("create database speed; use speed; create table s (id int primary key, k int not null, n decimal(9,2), d datetime, v varchar(40), w char(100)) engine=innodb")
	s.Must("insert into s values (1, 1, 1.5, '2001-02-03', 'some text', 'padded')")
	rows := 1
	for ; rows*210 < megabytes<<20; rows *= 2 {
		s.Must("insert into s select id + %d, id * 7, id / 3, d, concat('text ', id + %d), w from s", rows, rows)
	}
	s.Stop()
	copied := t.TempDir() // the running server has locked the original files
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	s = mysqld.Start(t, dir, options...)
	d, err := datadir.Open(copied, datadir.Options{PoolBytes: int64(2*megabytes+64) << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	name, err := d.Find("speed", "s")
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(name)
	if err != nil {
		t.Fatal(err)
	}
	r, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	scanColumns := make([]bool, len(table.Columns))
	scanColumns[table.Column("v")], scanColumns[table.Column("k")] = true, true
	ours := func() {
		if n := scanFor(t, r, scanColumns, []byte("text 77")); n != 1 {
			t.Fatalf("%d rows are found", n)
		}
	}
	theirs := func() { s.Query("select k from speed.s where v = 'text 77'") }
	ours()
	theirs()
	var mine, server time.Duration
	for range speedRounds {
		mine += mysqld.Spent(t, os.Getpid(), ours)
		server += mysqld.Spent(t, s.Pid(), theirs)
	}
	perSecond := func(d time.Duration) float64 { return float64(rows*speedRounds) / d.Seconds() / 1e6 }
	t.Logf("scan of %d rows: %.1f million per CPU second, MySQL %.1f: ratio %.2f", rows, perSecond(mine), perSecond(server), server.Seconds()/mine.Seconds())
	measureLookups(t, r, rows)
	coldScan(t, copied, r.Bytes())
}

// measureLookups looks up random rows by their primary key. Most of the time is spent on memory accesses, which other
// processes can slow down. The median of several rounds is therefore more reliable than their sum.
func measureLookups(t *testing.T, r disk.OpenTable, rows int) {
	const rounds, lookups = 21, 20000
	random := rand.New(rand.NewPCG(1, 1))
	key := make([]byte, 0, 4)
	took := make([]time.Duration, rounds)
	for i := range took {
		took[i] = mysqld.Spent(t, os.Getpid(), func() {
			for range lookups {
				id := 1 + random.IntN(rows)
				key = disk.FormIndex.AppendInt(key[:0], int64(id), 4, true)
				c, err := r.Scan(&disk.Scan{Index: 0, Low: [][]byte{key}, High: [][]byte{key}})
				if err != nil {
					t.Fatal(err)
				}
				if row, err := c.Next(); err != nil || row == nil || !bytes.Equal(row.Values[0], key) {
					t.Fatalf("row %d: %v", id, err)
				}
				c.Close()
			}
		}) / lookups
	}
	slices.Sort(took)
	t.Logf("a lookup takes %v; from %v to %v", took[rounds/2], took[0], took[rounds-1])
}

func scanFor(t *testing.T, r disk.OpenTable, columns []bool, wanted []byte) (found int) {
	c, err := r.Scan(&disk.Scan{Index: -1, Columns: columns})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	column := r.Table().Column("v")
	for {
		row, err := c.Next()
		if err != nil {
			t.Fatal(err)
		}
		if row == nil {
			return found
		}
		if bytes.Equal(row.Values[column], wanted) {
			found++
		}
	}
}

// coldScan alternately scans the table from disk and reads its file directly. The buffer pool is empty and smaller than
// the table, as it is for tables that take long to read.
func coldScan(t *testing.T, dir string, size int64) {
	var ours, alone []time.Duration
	for range 3 * speedRounds {
		alone = append(alone, readAlone(t, filepath.Join(dir, "speed", "s.ibd"), size))
		ours = append(ours, readCold(t, dir))
	}
	speed := func(all []time.Duration, i int) float64 {
		slices.Sort(all)
		return float64(size) / all[i].Seconds() / 1e6
	}
	middle := len(ours) / 2
	t.Logf("a cold scan reads %.0f MB/s, the file alone %.0f MB/s; at best %.0f and %.0f", speed(ours, middle), speed(alone, middle), speed(ours, 0), speed(alone, 0))
}

func readCold(t *testing.T, dir string) time.Duration {
	d, err := datadir.Open(dir, datadir.Options{PoolBytes: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	name, err := d.Find("speed", "s")
	if err != nil {
		t.Fatal(err)
	}
	table, err := d.Definition(name)
	if err != nil {
		t.Fatal(err)
	}
	r, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	started := time.Now()
	scanFor(t, r, nil, nil)
	return time.Since(started)
}

func readAlone(t *testing.T, path string, size int64) time.Duration {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECT, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	buffer := dio.Aligned(1 << 20)
	started := time.Now()
	for read := int64(0); read < size; {
		n, err := f.Read(buffer)
		if err != nil {
			t.Fatal(err)
		}
		read += int64(n)
	}
	return time.Since(started)
}
