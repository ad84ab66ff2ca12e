package innodb

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Several transactions prepare their drafts, and then commit one by one or in one batch. The earlier ones change, split
// and free the leaves of the later ones, while the table grows and shrinks.
func TestStalePreparations(t *testing.T) {
	const first, ids, writers, rounds = 100, 3000, 4, 240
	g, random := newRig(t), rand.New(rand.NewPCG(testenv.Seed(t), 0))
	s, stored, prepared := g.e.store, map[int]string{}, 0
	for round := range rounds {
		var batch []*commitRequest
		for writer := range writers {
			x, from := g.begin(disk.ReadCommitted), first+random.IntN(ids/writers)*writers+writer
			for id, n := from, 1<<random.IntN(7); n > 0; id, n = id+writers, n-1 {
				k, v := random.IntN(50), fmt.Sprintf("%05d%*s.", id, 60+random.IntN(30), "")
				switch shrinks := round/60%2 == 1; {
				case shrinks && stored[id] != "":
					x.must(x.change(id, -1, ""))
					delete(stored, id)
					continue
				case shrinks && n > 1:
					continue
				case stored[id] != "":
					x.must(x.change(id, k, v))
				default:
					x.insert(id, k, v)
				}
				stored[id] = fmt.Sprintf("%d:%d:%s", id, k, v)
			}
			for _, o := range g.e.stateOf(g.r.(*openTable)).indexStates {
				o.contended.Store(0)
			}
			if batch = append(batch, x.newRequest(nil, nil)); batch[writer].prepared != nil {
				prepared += len(batch[writer].prepared.indexes)
			}
		}
		for part := range slices.Chunk(batch, 1+random.IntN(writers)) {
			s.writing.Lock()
			s.writeBatch(part)
			s.writing.Unlock()
		}
		for _, c := range batch {
			if s.syncQueue.await(c) && c.err == nil {
				s.leadSync()
			}
			if s.dropPreparation(c); c.err != nil {
				t.Fatalf("round %d: %v", round, c.err)
			}
		}
		if round%20 == 19 {
			g.checkIndexes(first, slices.Sorted(maps.Values(stored)))
		}
	}
	if prepared < rounds*writers {
		t.Errorf("only %d indexes were prepared", prepared)
	}
}

// checkIndexes compares the rows from an ID on with the sorted list `want`, through each index.
func (g *rig) checkIndexes(from int, want []string) {
	g.t.Helper()
	for index := range g.r.Table().Indexes {
		c, err := g.r.Scan(&disk.Scan{Index: index})
		var have []string
		for row := (*disk.Row)(nil); err == nil; {
			if row, err = c.Next(); row == nil {
				c.Close()
				break
			}
			if id := disk.FormIndex.Int(row.Values[0]); id >= int64(from) {
				have = append(have, fmt.Sprintf("%d:%d:%s", id, disk.FormIndex.Int(row.Values[1]), row.Values[2]))
			}
		}
		if slices.Sort(have); err != nil || !slices.Equal(have, want) {
			g.t.Fatalf("index %d differs: %d rows (%v), want %d", index, len(have), err, len(want))
		}
	}
}
