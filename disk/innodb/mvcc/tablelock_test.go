package mvcc

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk"
)

// lockTable starts a transaction's request, and returns when it has ended or waits.
func lockTable(s *Store, r *TableVersions, whole bool) (*Trx, chan error) {
	trx, done := new(s.NewTrx(disk.TransactionOptions{LockWait: time.Minute})), make(chan error, 1)
	go func() {
		trx.Guard.Enter()
		_, err := trx.AcquireTable(r, whole, true)
		trx.EndWait()
		trx.Guard.Leave()
		done <- err
	}()
	synctest.Wait()
	return trx, done
}

func unlockTable(t *testing.T, trx *Trx, granted chan error) {
	if err := <-granted; err != nil {
		t.Error(err)
	}
	trx.store.Latch.Lock()
	trx.MarkRolledBack()
	trx.store.Latch.Unlock()
	synctest.Wait()
}

// TestIntentionsYieldToTableLock checks that overlapping cascades do not starve a table lock, and that they do not wait
// forever for one that cannot be granted.
func TestIntentionsYieldToTableLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r := NewStore(), &TableVersions{}
		first, firstGranted := lockTable(s, r, false)
		ddl, ddlGranted := lockTable(s, r, true)
		hasty := s.NewTrx(disk.TransactionOptions{})
		hasty.NoWait = true
		hasty.Guard.Enter()
		if _, err := hasty.AcquireTable(r, false, false); err != ErrWouldWait {
			t.Errorf("with NoWait: got %v", err)
		}
		hasty.Guard.Leave()
		second, secondGranted := lockTable(s, r, false)
		<-time.After(2 * yieldMin) // the clock of synctest
		if len(secondGranted) == 0 {
			t.Error("the intention lock has not overtaken")
		}
		third, thirdGranted := lockTable(s, r, false)
		unlockTable(t, first, firstGranted)
		unlockTable(t, second, secondGranted)
		if len(ddlGranted) == 0 {
			t.Error("the table lock still waits")
		}
		unlockTable(t, ddl, ddlGranted)
		unlockTable(t, third, thirdGranted)
	})
}
