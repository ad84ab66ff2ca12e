package innodb

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	// stressReaders exceeds the cores of a small machine, so that the kernel also suspends readers in the middle of Read.
	stressReaders = 4
	// The permanent rows have the ids 0, stressGap, 2*stressGap and so on. Other rows come and go between them.
	stressGap = 16
	// Only the first stressHot permanent rows change. The others fill the pool, five to a page.
	stressHot      = 8
	stressRowBytes = 3000
	// rolledBack is the version of changes that never commit.
	rolledBack = 1 << 30
)

// A keyStress is one writer and several KeyReaders. Each commit gives all hot rows the next version, in the column k.
type keyStress struct {
	*rig
	rows      int
	committed atomic.Int64 // the latest version whose commit has returned
	served    atomic.Bool
}

func stressValue(id, version int) string {
	return strings.Repeat(string(append(integer(id), integer(version)...)), stressRowBytes/8)
}

// TestKeyReaderUnderStress checks that Read finds every permanent row, whole and in the version that its transaction must
// see. The writer splits and merges the leaves, spills and rolls back, and the readers evict each other's pages.
func TestKeyReaderUnderStress(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(stressReaders + 1))
	pool, seed := buffer.New(0), testenv.Seed(t)
	x := newKeyStress(t, pool)
	var done atomic.Bool
	var readers sync.WaitGroup
	defer readers.Wait()
	defer done.Store(true)
	misses := pool.Stats().Misses
	for number := range uint64(stressReaders) {
		readers.Go(func() { x.read(number, rand.New(rand.NewPCG(seed, number)), &done) })
	}
	for version := 1; version <= testenv.Scale(300, 30_000) && !t.Failed(); version++ {
		x.write(version)
	}
	testenv.Await(t, "a row, and a read from disk", func() bool { return x.served.Load() && pool.Stats().Misses > misses || t.Failed() })
}

func newKeyStress(t *testing.T, pool *buffer.Pool) *keyStress {
	x := &keyStress{rig: newRigWith(t, pool, Options{Write: true}), rows: pool.Pages() * 6}
	narrow := x.r.(*openTable).table
	table := &disk.Table{Schema: "d", Name: "wide", Path: "d/wide", Engine: "InnoDB", Collation: 8, Columns: slices.Clone(narrow.Columns),
		Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Parts: []disk.KeyPart{{Column: 0}}}}}
	table.Columns[2].Length = stressRowBytes
	err := errors.Join(frm.Layout(table, nil), x.e.Create(table, nil))
	if err == nil {
		x.r, err = x.e.Open(table)
	}
	if err != nil {
		t.Fatal(err)
	}
	x.e.store.SpillBytes = 100 * stressRowBytes
	for first := 0; first < x.rows; first += 50 {
		p := x.begin(disk.ReadCommitted)
		for row := first; row < min(first+50, x.rows); row++ {
			p.insert(row*stressGap, 0, stressValue(row*stressGap, 0))
		}
		p.commit()
	}
	return x
}

// write commits a version. Most commits change their pages in place. Every fourth one also inserts the rows between two
// hot rows, or deletes those that were inserted last.
func (x *keyStress) write(version int) {
	setHot := func(p *player, version int) {
		for row := range stressHot {
			p.must(p.change(row*stressGap, version, stressValue(row*stressGap, version)))
		}
	}
	p := x.begin(disk.ReadCommitted)
	setHot(p, version)
	for i := 1; i < stressGap && version%4 == 0; i++ {
		if id := (version-4)/8%stressHot*stressGap + i; version%8 == 4 {
			p.insert(id, 0, stressValue(id, 0))
		} else {
			p.must(p.change(id, -1, ""))
		}
	}
	p.commit()
	x.committed.Store(int64(version))
	if version%50 == 0 { // large enough to write its changes to the pages
		p = x.begin(disk.ReadCommitted)
		setHot(p, rolledBack)
		for id := -1; id > -150; id-- {
			p.insert(id, 0, stressValue(id, 0))
		}
		p.must(p.Rollback())
	}
}

// read runs one reader. Reader 0 reads snapshots, reader 1 reads the whole table, and the others read the hot rows.
func (x *keyStress) read(number uint64, random *rand.Rand, done *atomic.Bool) {
	keys := NewKeyReader(x.r, nil, number)
	for !done.Load() && !x.t.Failed() {
		switch oldest := int(x.committed.Load()); number {
		case 0:
			p, newest := x.begin(disk.RepeatableRead), rolledBack-1
			for range 200 {
				if version, ok := x.check(keys, p.Transaction, random.IntN(stressHot), oldest, newest); ok {
					oldest, newest = version, version
				}
			}
			p.commit()
		case 1:
			x.check(keys, nil, stressHot+random.IntN(x.rows-stressHot), 0, 0)
		default:
			x.check(keys, nil, random.IntN(stressHot), oldest, rolledBack-1)
		}
	}
}

// check reads a permanent row, and returns its version unless the reader declines.
func (x *keyStress) check(keys *KeyReader, trx *Transaction, number, oldest, newest int) (version int, ok bool) {
	id := number * stressGap
	row, ok := keys.Read(trx, [][]byte{integer(id)})
	if !ok {
		return 0, false
	}
	if row == nil {
		x.t.Errorf("row %d is missing", id)
		return 0, false
	}
	version = int(disk.FormIndex.Int(row.Values[1]))
	word := append(integer(id), integer(version)...)
	if v := row.Values[2]; version < oldest || version > newest || len(v) != stressRowBytes || !bytes.HasPrefix(v, word) || !bytes.Equal(v[8:], v[:len(v)-8]) {
		x.t.Errorf("row %d has version %d, want %d to %d; its value is %.24x", id, version, oldest, newest, v)
	}
	if !x.served.Load() {
		x.served.Store(true)
	}
	return version, true
}
