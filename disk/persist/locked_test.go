package persist

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab"
)

// A loop's Patience changes the loop's state and may serve its clients, so the snapshot's goroutine must not call it.
func TestSnapshotWaitsForALockWithoutALoopsPatience(t *testing.T) {
	r := open(t, testConfig(diotest.New(), ModeSnapshot, FsyncAlways))
	defer r.close()
	r.set(0, "key", []byte("value"), slab.Spec{})
	called := make(chan struct{}, 1)
	r.store.Handle(0).Patience = func(int) bool {
		select {
		case called <- struct{}{}:
		default:
		}
		return true
	}
	// The shard is locked repeatedly, so that the snapshot meets the lock and still ends.
	h, ended := r.store.Handle(1), make(chan error, 1)
	key := h.Key(0, []byte("key"))
	go func() { ended <- r.k.Snapshot() }()
	for {
		locked := h.Lock(&key)
		<-time.After(time.Millisecond) // stands for a script
		locked.Unlock()
		select {
		case <-called:
			t.Fatal("the snapshot has called the Patience of loop 0")
		case err := <-ended:
			if err != nil {
				t.Fatal(err)
			}
			return
		default:
		}
	}
}
