package innodb

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A tableModel is the expected contents of a rig's table. It maps each row's id to the value of its column k.
type tableModel map[int]int

func paddedValue(id int) string { return fmt.Sprintf("%090d", id) }

// scramble makes random changes, some of them to runs of rows that fill whole leaves.
func (m tableModel) scramble(p *player, random *rand.Rand, ids, changes int) {
	for range changes {
		first, deletes := random.IntN(ids), random.IntN(2) == 0
		for id := first; id <= first+random.IntN(8)/7*300 && id < ids; id++ {
			k := random.IntN(ids)
			switch _, exists := m[id]; {
			case !exists:
				p.insert(id, k, paddedValue(id))
				m[id] = k
			case deletes:
				p.must(p.change(id, -1, ""))
				delete(m, id)
			default:
				p.must(p.change(id, k, paddedValue(id)))
				m[id] = k
			}
		}
	}
}

// The method `between` returns the rows that lie within the given bounds in an index, as pairs of id and k.
func (m tableModel) between(index, low, high int) (rows [][2]int) {
	for id, k := range m {
		if row := [2]int{id, k}; low <= row[index] && row[index] <= high {
			rows = append(rows, row)
		}
	}
	slices.SortFunc(rows, func(a, b [2]int) int { return (a[index]-b[index])<<20 + a[0] - b[0] })
	return rows
}

// readMixed reads a cursor with a random mix of Next, NextBatch and Split. It occasionally calls the callback
// `between`.
func readMixed(p *player, c disk.Cursor, random *rand.Rand, between func()) (rows [][2]int, batches, splits int) {
	number := func(value []byte) int { return int(disk.FormIndex.Int(value)) }
	var later []disk.Cursor
	for {
		switch turn := random.IntN(40); {
		case turn == 0:
			between()
		case turn < 3:
			rest, err := c.(disk.Splitter).Split(1 + random.IntN(4))
			if p.must(err); rest != nil {
				later, splits = append(later, rest), splits+1
			}
		case turn < 20:
			b, err := c.(disk.BatchCursor).NextBatch()
			for i := 0; b != nil && i < b.Rows; i++ {
				rows = append(rows, [2]int{number(b.Columns[0].Value(b.Data, uint8(i))), number(b.Columns[1].Value(b.Data, uint8(i)))})
				batches++
			}
			p.must(err)
		default:
			row, err := c.Next()
			if p.must(err); row != nil {
				rows = append(rows, [2]int{number(row.Values[0]), number(row.Values[1])})
				continue
			}
			if c.Close(); len(later) == 0 {
				return rows, batches, splits
			}
			c, later = later[len(later)-1], later[:len(later)-1]
		}
	}
}

// TestBatchesKeepTheSnapshot checks that batches, split scans, repeated seeks and key reads return a transaction's
// snapshot while other transactions commit.
func TestBatchesKeepTheSnapshot(t *testing.T) {
	const ids = 3000
	g, random := newRig(t), rand.New(rand.NewPCG(testenv.Seed(t), 2))
	latest := tableModel{10: 100, 20: 200, 30: 300}
	commit := func(changes int) {
		writer := g.begin(disk.ReadCommitted)
		latest.scramble(writer, random, ids, changes)
		writer.commit()
	}
	commit(100)
	keys := NewKeyReader(g.r, []bool{false, true, false}, 1)
	batched, splits, keyReads := 0, 0, 0
	for round := range testenv.Scale(40, 1000) {
		logs := round/8%2 == 1 // commits leave old versions in undo records, not in memory
		g.e.store.Latch.Lock()
		if g.e.store.HistoryBytes = 1 << 20; logs {
			g.e.store.HistoryBytes = 0
		}
		g.e.store.Latch.Unlock()
		reader, snapshot, commits := g.begin(disk.RepeatableRead), maps.Clone(latest), round%4
		index, low := round/4%2, random.IntN(ids/2)
		high := low + random.IntN(ids)
		scan := &disk.Scan{Index: index, Columns: []bool{true, true, round%3 == 0}, Low: [][]byte{integer(low)}, High: [][]byte{integer(high)}}
		c, err := reader.Scan(g.r, scan, disk.LockNone)
		reader.must(err)
		have, b, s := readMixed(reader, c, random, func() {
			if commits--; commits >= 0 {
				commit(4)
			}
		})
		if batched, splits = batched+b, splits+s; !slices.Equal(have, snapshot.between(index, low, high)) {
			t.Fatalf("round %d: %d rows, want %d", round, len(have), len(snapshot.between(index, low, high)))
		}
		c, err = reader.Scan(g.r, &disk.Scan{Index: 0, Low: scan.Low, High: scan.Low}, disk.LockNone)
		reader.must(err)
		for id := low; id < low+400; id += 1 + random.IntN(3) {
			if id%128 == 0 {
				commit(1)
			}
			key := [][]byte{integer(id)}
			_, err = c.(disk.Seeker).Seek(key, key)
			reader.must(err)
			row, err := c.Next()
			reader.must(err)
			snapshot.check(t, id, row)
			if row, ok := keys.Read(reader.Transaction, key); ok {
				snapshot.check(t, id, row)
				keyReads++
			}
			g.e.store.writing.Lock() // a read gives up while the purge publishes pages
			row, _ = keys.Read(nil, key)
			g.e.store.writing.Unlock()
			latest.check(t, id, row)
		}
		c.Close()
		reader.commit()
	}
	if batched == 0 || splits == 0 || keyReads == 0 {
		t.Errorf("%d rows in batches, %d splits, %d key reads", batched, splits, keyReads)
	}
}

// A cursor that is to continue after the first row of a leaf may still be in the previous leaf. A split must not begin
// at that row.
func TestSplitStaysAheadOfTheScan(t *testing.T) {
	const first, end = 100, 600
	g := newRig(t)
	x := g.begin(disk.RepeatableRead)
	for id := first; id < end; id++ {
		x.insert(id, id, paddedValue(id))
	}
	x.commit()
	x = g.begin(disk.RepeatableRead)
	for id := first; id < end; id++ {
		for _, isOpen := range []bool{true, false} {
			c, err := x.Scan(g.r, &disk.Scan{Index: 0, Low: [][]byte{integer(id)}, LowOpen: isOpen}, disk.LockNone)
			x.must(err)
			scan := c.(*mvccScan)
			if !isOpen { // the row is read, and then a purge makes the cursor seek again
				_, err = c.Next()
				scan.index.state.NotePagesChanged()
				x.must(errors.Join(err, scan.refresh()))
			}
			rest, err := scan.Split(1)
			if x.must(err); rest != nil {
				row, err := rest.Next()
				if x.must(err); int(disk.FormIndex.Int(row.Values[0])) <= id {
					t.Errorf("a split after row %d returns that row (open bound: %v)", id, isOpen)
				}
				rest.Close()
			}
			c.Close()
		}
	}
	x.commit()
}

func (m tableModel) check(t *testing.T, id int, row *disk.Row) {
	t.Helper()
	if k, exists := m[id]; exists != (row != nil) || exists && int(disk.FormIndex.Int(row.Values[1])) != k {
		t.Fatalf("row %d is %v, want %d (exists: %v)", id, row, k, exists)
	}
}

// TestKeyReaderDuringCommits checks that an unchanged row is found while commits split and free the leaves around it.
func TestKeyReaderDuringCommits(t *testing.T) {
	g := newRig(t)
	var readers sync.WaitGroup
	defer readers.Wait()
	done := make(chan struct{})
	defer close(done)
	readers.Go(func() {
		keys, key := NewKeyReader(g.r, nil, 1), [][]byte{integer(30)}
		for {
			if row, ok := keys.Read(nil, key); ok && (row == nil || string(row.Values[2]) != "v30") {
				t.Errorf("the row is %v", row)
				return
			}
			select {
			case <-done:
				return
			default:
			}
		}
	})
	for round := range testenv.Scale(20, 500) {
		p := g.begin(disk.ReadCommitted)
		for id := -1; id > -400; id-- {
			if round%2 == 0 {
				p.insert(id, 0, strings.Repeat("x", 80)+fmt.Sprint(id))
			} else {
				p.must(p.change(id, -1, ""))
			}
		}
		p.commit()
	}
}
