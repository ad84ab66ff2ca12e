package hint

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab/effects/record"
)

func hint(i, size int) []byte {
	return record.Append(nil, &record.Record{Kind: record.KindSet, Stamp: uint64(i) << 14, Key: fmt.Append(nil, i), Value: make([]byte, size)})
}

// A rig holds a Log, and tracks the records that were added but not yet taken.
type rig struct {
	t *testing.T
	*Log
	woken chan struct{}
	disk  *diotest.FS
	added int
	came  int
}

func open(t *testing.T, most int64) *rig {
	r := &rig{t: t, disk: diotest.New(), woken: make(chan struct{}, 1)}
	var err error
	r.Log, err = Open(r.disk, "7", most, func() {
		select {
		case r.woken <- struct{}{}:
		default:
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rig) add(n, size int) {
	for range n {
		r.added++
		r.Add(hint(r.added, size))
	}
}

// take takes batches until it has n records or the log is empty. It puts every third batch back once.
func (r *rig) take(n int) {
	r.t.Helper()
	for turn := 1; r.came < n; turn++ {
		b, drained := r.Next()
		if drained {
			return
		}
		if b == nil {
			<-r.woken
			continue
		}
		if turn%3 == 0 {
			count := 0
			for at := 0; at < len(b); count++ {
				_, _, n := record.Peek(b[at:])
				at += n
			}
			r.PutBack(b, count)
			continue
		}
		for at := 0; at < len(b); {
			_, stamp, n := record.Peek(b[at:])
			if r.came++; stamp>>14 != uint64(r.came) {
				r.t.Fatalf("got record %d at position %d", stamp>>14, r.came)
			}
			at += n
		}
	}
}

// TestOrder checks that each record is returned once and in order, from memory or from disk, while more records are
// being added.
func TestOrder(t *testing.T) {
	r := open(t, 1<<30)
	r.add(10, 100)
	r.take(1 << 30)
	r.add(300, 100_000) // 30 MB: two segments
	r.take(100)
	r.add(1, 9<<20) // longer than a frame
	r.add(100, 100_000)
	r.take(320)
	r.add(5, 10)
	r.take(1 << 30)
	if r.came != r.added || r.Bytes() != 0 || r.Err() != nil {
		t.Errorf("received %d of %d records, and %d bytes are left: %v", r.came, r.added, r.Bytes(), r.Err())
	}
	r.Close()
	<-r.Ended()
	if list, _ := r.disk.List("."); len(list) > 0 {
		t.Errorf("%v is left on the disk", list)
	}
}

// TestOverflowDropsAllRecords checks that a log drops all records and reports the reason when it exceeds its limit, or
// when its disk is full.
func TestOverflowDropsAllRecords(t *testing.T) {
	r := open(t, 1<<20)
	r.add(20, 100_000)
	if b, drained := r.Next(); !errors.Is(r.Err(), ErrFull) || !drained || !bytes.Equal(b, nil) {
		t.Errorf("%d bytes, %v", len(b), r.Err())
	}
	full := open(t, 1<<30)
	full.disk.SetSpace(1 << 20)
	full.add(100, 100_000)
	select { // reading before the spill would empty the log, so that nothing is written
	case <-full.woken:
	case <-time.After(time.Minute):
	}
	if b, drained := full.Next(); full.Err() == nil || !drained || b != nil {
		t.Errorf("on a full disk: %d bytes, %v", len(b), full.Err())
	}
	for _, l := range []*rig{r, full} {
		l.Close()
		<-l.Ended()
	}
}
