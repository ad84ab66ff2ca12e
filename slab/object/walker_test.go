package object_test

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// A loop's Patience changes the loop's state and may serve its clients, so another goroutine must not call it.
func TestWalkerWaitsForALockWithoutALoopsPatience(t *testing.T) {
	store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	called := false
	store.Handle(0).Patience = func(int) bool { called = true; return true }
	var held slab.Held
	store.Handle(1).LockEvery(&held)
	time.AfterFunc(50*time.Millisecond, held.Unlock) // stands for a script
	for w := object.NewWalker(store, object.NewShared()); !w.Next(0, 16, false, func(*object.View) bool { return true }); {
	}
	if called {
		t.Error("the walk has called the Patience of loop 0")
	}
}
