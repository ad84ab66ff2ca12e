package mdl

import (
	"runtime"
	"testing"
	"time"
)

func holder() *Owner {
	return &Owner{WaitLimit: func() (time.Duration, <-chan struct{}) { return time.Minute, nil }}
}

// TestFirstComeFirstServed checks that exclusive locks are granted in the order in which they were requested.
func TestFirstComeFirstServed(t *testing.T) {
	const waiting = 5
	for range 50 {
		l, first, got := New(), holder(), make(chan int, waiting)
		if err := l.Acquire(first, "t", Exclusive, &first.TransactionLocks); err != nil {
			t.Fatal(err)
		}
		for i := range waiting {
			h := holder()
			go func() {
				if err := l.Acquire(h, "t", Exclusive, &h.TransactionLocks); err != nil {
					t.Error(err)
				}
				got <- i
				l.Release(h, &h.TransactionLocks)
			}()
			for l.WaitState(h) == "" {
				runtime.Gosched()
			}
		}
		l.Release(first, &first.TransactionLocks)
		for i := range waiting {
			if n := <-got; n != i {
				t.Fatalf("owner %d got the lock, but owner %d requested it earlier", n, i)
			}
		}
	}
}

// TestCancelledWaitUnblocksOthers checks that a cancelled wait unblocks the compatible requests queued after it.
func TestCancelledWaitUnblocksOthers(t *testing.T) {
	l, first, second, third := New(), holder(), holder(), holder()
	if err := l.Acquire(first, "t", Exclusive, &first.TransactionLocks); err != nil {
		t.Fatal(err)
	}
	killed, done := make(chan struct{}), make(chan error, 2)
	second.WaitLimit = func() (time.Duration, <-chan struct{}) { return time.Minute, killed }
	for _, h := range []*Owner{second, third} {
		go func() { done <- l.Acquire(h, "t", Exclusive, &h.TransactionLocks) }()
		for l.WaitState(h) == "" {
			runtime.Gosched()
		}
	}
	close(killed)
	if err := <-done; err == nil {
		t.Error("the killed owner got the lock")
	}
	l.Release(first, &first.TransactionLocks)
	if err := <-done; err != nil {
		t.Error(err)
	}
	if len(l.pendingExclusive) > 0 {
		t.Errorf("keys without a request remain: %v", l.pendingExclusive)
	}
}

// TestWritersQueueBehindGlobalRead checks that a waiting global read lock stops only the writers that nobody waits for.
func TestWritersQueueBehindGlobalRead(t *testing.T) {
	l, running, backup, done := New(), holder(), holder(), make(chan error)
	if err := l.AcquireGlobalIntention(running); err != nil {
		t.Fatal(err)
	}
	go func() { done <- l.Acquire(backup, GlobalKey, ReadOnly, &backup.StatementLocks) }()
	for l.WaitState(backup) == "" {
		runtime.Gosched()
	}
	for _, c := range []struct{ isClient, inTransaction, waits bool }{{true, false, true}, {true, true, false}, {false, false, false}} {
		h := &Owner{IsClient: c.isClient, WaitLimit: func() (time.Duration, <-chan struct{}) { return 0, nil }}
		if l.Register(h); c.inTransaction {
			if err := l.Acquire(h, "t", SharedWrite, &h.TransactionLocks); err != nil {
				t.Fatal(err)
			}
		}
		if err := l.AcquireGlobalIntention(h); (err != nil) != c.waits {
			t.Errorf("%+v: got %v", c, err)
		}
		l.Release(h, &h.StatementLocks)
	}
	l.Release(running, &running.StatementLocks)
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// A transaction that has locked another table must not slip in between UNLOCK TABLES and a waiting RENAME TABLE.
func TestWriterDoesNotOvertakeExclusive(t *testing.T) {
	l, locker, renamer, writer := New(), holder(), holder(), holder()
	l.Acquire(writer, "other", SharedWrite, &writer.TransactionLocks)
	l.Acquire(locker, "t", Exclusive, &locker.TransactionLocks)
	renamed := false
	go func() {
		renamed = l.Acquire(renamer, "t", Exclusive, &renamer.TransactionLocks) == nil
		l.Release(renamer, &renamer.TransactionLocks)
	}()
	for l.WaitState(renamer) == "" {
		runtime.Gosched()
	}
	l.Release(locker, &locker.TransactionLocks)
	if err := l.Acquire(writer, "t", SharedWrite, &writer.TransactionLocks); err != nil || !renamed {
		t.Fatal("the writer went first", err)
	}
}
