package persist

import (
	"flag"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

var pairs = flag.Int("pairs", 30_000, "how many pairs of keys TestPairsStayTogether changes")

// A command that changes two keys is atomic, whichever group is the last to survive a crash.
func TestPairsStayTogether(t *testing.T) {
	for _, fsync := range []Fsync{FsyncEverySecond, FsyncAlways} {
		disk := diotest.New()
		c := testConfig(disk, ModeLog, fsync)
		c.SegmentBytes = 16 << 20
		r := open(t, c)
		for n := range *pairs {
			r.k.Loop(0).BeginTurn()
			r.changePair(n)
			r.k.Loop(0).EndTurn()
			r.k.Loop(0).EndBatch()
			r.hold(0)
		}
		r.close()
		groups, torn := tornPairs(t, disk)
		t.Logf("fsync %d: %d pairs, %d groups", fsync, *pairs, groups)
		if torn > 0 || groups < 2 {
			t.Errorf("fsync %d: %d of %d groups end with one key of a pair new and the other old", fsync, torn, groups)
		}
	}
}

var pairHeld slab.Held

// changePair changes two keys in one command, which names either both keys or one.
func (r *rig) changePair(n int) {
	h := r.store.Handle(0)
	var items [2]slab.Item
	var keys [2]slab.Key
	for i, name := range []string{"a", "b"} {
		keys[i] = h.Key(0, []byte(name))
		it, err := h.Reserve(&keys[i], slab.Spec{ValueLen: 8})
		if err != nil {
			r.t.Fatal(err)
		}
		it.WriteAt(fmt.Appendf(nil, "%08d", n), 0)
		items[i] = it
	}
	x := &pairHeld
	if n%4 == 0 {
		h.LockWidening(keys[:1], x)
		x.Lock(&keys[1])
	} else {
		h.LockAll(keys[:], x)
	}
	for i := range keys {
		l := h.Under(&keys[i])
		l.Put(items[i], testNowMS)
		l.Settle()
	}
	x.Unlock()
}

// tornPairs reads the log, and counts the groups after which the keys differ.
func tornPairs(t *testing.T, disk *diotest.FS) (groups, torn int) {
	last := map[string]string{}
	var open record.Group
	check := func() {
		groups++
		if last["a"] != last["b"] {
			torn++
		}
	}
	_, err := effectlog.Read(disk, ".", effectlog.ReadOptions{}, func(b *effectlog.Batch) error {
		if b.Group != open && open != 0 {
			check()
		}
		open = b.Group
		for at := 0; at < len(b.Records); {
			record, size, err := record.Parse(b.Records[at:])
			if err != nil {
				return err
			}
			last[string(record.Key)] = string(record.Value)
			at += size
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	check()
	return groups, torn
}
