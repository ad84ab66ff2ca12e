package functions

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

func TestUUIDShortBeginsWithServerID(t *testing.T) {
	v := uuidShort(nil, &eval.Context{Session: &eval.Session{ServerID: 200}})
	if got := v.Uint() >> 56; got != 200 {
		t.Errorf("the top byte is %d, want 200", got)
	}
}

func TestUUIDShortDiffersBetweenNodes(t *testing.T) {
	var counters [3]atomic.Uint64
	now, seen, last := time.Unix(1750000000, 0), map[uint64]bool{}, uint64(0)
	for i := range uint32(200) {
		if last = nextOfNode(&counters[i%2], i%2+1, now); seen[last] {
			t.Fatalf("%d is repeated", last)
		}
		seen[last] = true
	}
	if next := nextOfNode(&counters[2], 3, now.Add(time.Millisecond)); next <= last {
		t.Errorf("the next leader returns %d after %d", next, last)
	}
}
