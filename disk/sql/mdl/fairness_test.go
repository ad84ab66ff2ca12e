package mdl

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// start runs a request until it ends or waits.
func start(request func() error) chan error {
	done := make(chan error, 1)
	go func() { done <- request() }()
	synctest.Wait()
	return done
}

func ask(l *Manager, h *Owner, key string, mode Mode) chan error {
	h.IsClient = true
	return start(func() error { return l.Acquire(h, key, mode, &h.TransactionLocks) })
}

func TestTransactionsQueueBehindDDL(t *testing.T) {
	for _, mode := range []Mode{SharedNoWrite, Exclusive} {
		synctest.Test(t, func(t *testing.T) {
			l, early, ddl, late := New(), holder(), holder(), holder()
			ask(l, early, "t", SharedWrite)
			ask(l, late, "other", SharedRead)
			altered := ask(l, ddl, "t", mode)
			<-time.After(5 * time.Second) // the clock of synctest
			began := time.Now()
			if err := <-ask(l, late, "t", SharedWrite); err != nil || time.Since(began) != 5*time.Second {
				t.Errorf("%v: the transaction went on after %v: %v", mode, time.Since(began), err)
			}
			l.Release(early, &early.TransactionLocks)
			l.Release(late, &late.TransactionLocks)
			if err := <-altered; err != nil {
				t.Error(err)
			}
		})
	}
}

func TestCopySurvivesDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, ddl, writer := New(), holder(), holder()
		ask(l, ddl, "t", SharedNoWrite)
		ask(l, writer, "t", SharedRead)
		written, altered := ask(l, writer, "t", SharedWrite), ask(l, ddl, "t", Exclusive)
		if len(written) == 0 || <-written == nil {
			t.Error("the writer is not the victim")
		}
		l.Release(writer, &writer.TransactionLocks)
		if err := <-altered; err != nil {
			t.Error(err)
		}
	})
}

// The ALTER TABLE statements of a parent and of its child each read the other's definition.
func TestDeadlockOfWaitsForHolders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, a, b := New(), holder(), holder()
		ask(l, a, "parent", Upgradable)
		ask(l, b, "child", Upgradable)
		ask(l, a, "child", SharedRead)
		ask(l, b, "parent", SharedRead)
		first := start(func() error { return l.WaitForHolders(a, "parent", Exclusive) })
		if second := start(func() error { return l.WaitForHolders(b, "child", Exclusive) }); len(second) == 0 || <-second == nil {
			t.Error("the deadlock was not found")
		}
		l.Release(b, &b.TransactionLocks)
		if err := <-first; err != nil {
			t.Error(err)
		}
	})
}

func TestLongestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, reader, alter, drop := New(), holder(), holder(), holder()
		ask(l, reader, "t", SharedRead)
		ask(l, reader, "u", SharedRead)
		ask(l, alter, "t", Upgradable)
		first := start(func() error { return l.WaitForHolders(alter, "t", Exclusive) })
		<-time.After(2 * time.Second) // the clock of synctest
		second := ask(l, drop, "u", Exclusive)
		if <-time.After(time.Second); l.LongestWait() != 3*time.Second {
			t.Errorf("got %v, want 3s", l.LongestWait())
		}
		l.Release(reader, &reader.TransactionLocks)
		if <-first != nil || <-second != nil || l.LongestWait() != 0 {
			t.Errorf("after the release: %v", l.LongestWait())
		}
	})
}

// TestOverlappingHoldersStarveNobody replaces the holder of a lock again and again. Each one asks before its predecessor
// releases, and has already locked something else.
func TestOverlappingHoldersStarveNobody(t *testing.T) {
	for name, c := range map[string]struct {
		key          string
		held, wanted Mode
	}{
		"DDL":              {"t", SharedRead, Exclusive},
		"copying DDL":      {"t", SharedWrite, SharedNoWrite},
		"global read lock": {GlobalKey, SharedWrite, ReadOnly},
		"writer":           {"t", ReadOnly, SharedWrite},
		"MyISAM writer":    {DataPrefix + "t", SharedRead, Exclusive},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := New()
			begin := func(mode Mode) (*Owner, chan error) {
				h := holder()
				h.IsClient = true
				first, list := "other", &h.TransactionLocks
				if h.Yields = c.key == DataPrefix+"t"; h.Yields {
					first, list = DataPrefix+"other", &h.DataLocks
				}
				return h, start(func() error {
					return errors.Join(l.Acquire(h, first, SharedRead, list), l.Acquire(h, c.key, mode, list))
				})
			}
			end := func(h *Owner, granted chan error) {
				if err := <-granted; err != nil {
					t.Errorf("%s: %v", name, err)
				}
				l.Release(h, &h.TransactionLocks)
				l.Release(h, &h.DataLocks)
				synctest.Wait()
			}
			last, granted := begin(c.held)
			waiter, served := begin(c.wanted)
			for i := 0; i < 20 && len(served) == 0; i++ {
				next, nextGranted := begin(c.held)
				<-time.After(100 * time.Millisecond) // the clock of synctest
				end(last, granted)
				last, granted = next, nextGranted
			}
			if len(served) == 0 {
				t.Errorf("%s: still waiting", name)
				end(last, granted)
				end(waiter, served)
				return
			}
			end(waiter, served)
			end(last, granted)
		})
	}
}

// The global read lock waits for DDL, and the DDL for a transaction that now wants to write.
func TestReaderOvertakesGlobalReadLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, reader, ddl, backup := New(), holder(), holder(), holder()
		ask(l, reader, "t", SharedRead)
		ask(l, ddl, GlobalKey, SharedWrite)
		altered, frozen := ask(l, ddl, "t", Exclusive), ask(l, backup, GlobalKey, ReadOnly)
		err := <-ask(l, reader, GlobalKey, SharedWrite)
		l.Release(reader, &reader.TransactionLocks)
		err = errors.Join(err, <-altered)
		l.Release(ddl, &ddl.TransactionLocks)
		if err = errors.Join(err, <-frozen); err != nil {
			t.Error(err)
		}
	})
}

// A dump that waits for an idle transaction does not stall the other writers.
func TestWritersPassWaitingReadLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, idle, dump, writer := New(), holder(), holder(), holder()
		ask(l, idle, "t", SharedWrite)
		locked := ask(l, dump, "t", ReadLocal)
		<-time.After(3 * patienceMin) // the clock of synctest
		written := ask(l, writer, "t", SharedWrite)
		if len(written) == 0 {
			t.Error("the writer waits")
		}
		l.Release(idle, &idle.TransactionLocks)
		if len(written) > 0 {
			l.Release(writer, &writer.TransactionLocks)
		}
		if err := <-locked; err != nil {
			t.Error(err)
		}
		l.Release(dump, &dump.TransactionLocks)
	})
}
