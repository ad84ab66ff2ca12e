package infoschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
)

// InnoDB holds the data for INNODB_TRX, the lock tables and SHOW ENGINE INNODB STATUS. The text and the tables have the
// forms of MySQL 5.5, which monitoring tools parse. A transaction's ID is that of its connection.
type InnoDB struct {
	Processes    []Process
	Transactions []Transaction
	Deadlock     *disk.Deadlock // the last one, or nil
	Stats        disk.EngineStats
	Started      time.Time // when the server started
}

// A Transaction describes an open transaction and its session.
type Transaction struct {
	disk.TransactionState
	ChecksForeignKey bool
}

// An innoDBServer is a Server with InnoDB.
type innoDBServer interface{ InnoDB() (*InnoDB, error) }

func fillWithInnoDB(fill func(*filler, *InnoDB) error) func(*filler) error {
	return func(w *filler) error {
		s, ok := w.server.(innoDBServer)
		if !ok {
			return nil
		}
		state, err := s.InnoDB()
		if err != nil {
			return err
		}
		return fill(w, state)
	}
}

func transactionID(connection uint64) string { return fmt.Sprintf("%X", connection) }

// lockID returns the ID of a requested lock, or of a granted lock that blocks the waiter.
func lockID(owner, waiter uint64) string { return transactionID(owner) + ":" + transactionID(waiter) }

var isolationNames = map[disk.Isolation]string{
	disk.ReadUncommitted: "READ UNCOMMITTED", disk.ReadCommitted: "READ COMMITTED", disk.RepeatableRead: "REPEATABLE READ", disk.Serializable: "SERIALIZABLE",
}

func orNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func fillTransactions(w *filler, s *InnoDB) error {
	for _, t := range s.Transactions {
		state, checks := "RUNNING", 0
		var lock, since any
		if t.Wait != nil {
			state, lock, since = "LOCK WAIT", lockID(t.Connection, t.Connection), t.Wait.Since.In(w.server.Zone())
		}
		if t.ChecksForeignKey {
			checks = 1
		}
		err := w.addRow(transactionID(t.Connection), state, t.Started.In(w.server.Zone()), lock, since, t.Changes+t.Locks, t.Connection, orNull(t.Statement), nil,
			0, t.Tables, t.Locks, t.LockBytes, t.Locks, t.Changes, 0, isolationNames[t.Isolation], 1, checks, nil, 0, 0)
		if err != nil {
			return err
		}
	}
	return nil
}

func quotedTable(l *disk.AwaitedLock) string {
	quote := strings.NewReplacer("`", "``").Replace
	return "`" + quote(l.Schema) + "`.`" + quote(l.Table) + "`"
}

func fillLocks(w *filler, s *InnoDB) (err error) {
	for _, t := range s.Transactions {
		if t.Wait == nil {
			continue
		}
		kind, index := "TABLE", any(nil)
		if t.Wait.Index != "" {
			kind, index = "RECORD", "`"+t.Wait.Index+"`"
		}
		for _, owner := range append([]disk.LockOwner{{Connection: t.Connection, Mode: t.Wait.Mode}}, t.Wait.Blockers...) {
			err = cmp.Or(err, w.addRow(lockID(owner.Connection, t.Connection), transactionID(owner.Connection), owner.Mode, kind, quotedTable(t.Wait), index, nil, nil, nil, orNull(t.Wait.Key)))
		}
	}
	return err
}

func fillLockWaits(w *filler, s *InnoDB) (err error) {
	for _, t := range s.Transactions {
		for i := 0; t.Wait != nil && i < len(t.Wait.Blockers); i++ {
			by := t.Wait.Blockers[i].Connection
			err = cmp.Or(err, w.addRow(transactionID(t.Connection), lockID(t.Connection, t.Connection), transactionID(by), lockID(by, t.Connection)))
		}
	}
	return err
}

const statusTime = "060102 15:04:05"

// Status returns the output of SHOW ENGINE INNODB STATUS.
func (s *InnoDB) Status() string {
	var b strings.Builder
	section := func(title string) { fmt.Fprintf(&b, "%[1]s\n%s\n%[1]s\n", strings.Repeat("-", len(title)), title) }
	now := time.Now()
	fmt.Fprintf(&b, "\n%[1]s\n%s INNODB MONITOR OUTPUT\n%[1]s\n", strings.Repeat("=", 37), now.Format(statusTime))
	fmt.Fprintf(&b, "Per second averages calculated from the last %d seconds\n", int(now.Sub(s.Started).Seconds()))
	if d := s.Deadlock; d != nil {
		section("LATEST DETECTED DEADLOCK")
		b.WriteString(d.At.Format(statusTime) + "\n")
		for i, t := range d.Transactions {
			fmt.Fprintf(&b, "*** (%d) TRANSACTION:\n", i+1)
			writeTransaction(&b, &t, d.At)
			fmt.Fprintf(&b, "*** (%d) WAITING FOR THIS LOCK TO BE GRANTED:\n", i+1)
			writeWait(&b, &t)
		}
		fmt.Fprintf(&b, "*** WE ROLL BACK TRANSACTION (%d)\n", d.Victim+1)
	}
	section("TRANSACTIONS")
	fmt.Fprintf(&b, "History list length %d\nLIST OF TRANSACTIONS FOR EACH SESSION:\n", s.Stats.HistoryLength)
	for _, p := range s.Processes {
		at := slices.IndexFunc(s.Transactions, func(t Transaction) bool { return t.Connection == p.ID })
		if at < 0 {
			b.WriteString("---TRANSACTION 0, not started\n")
			writeThread(&b, p.ID, p.Host, p.User, p.Info)
			continue
		}
		t := &s.Transactions[at].TransactionState
		b.WriteString("---")
		if writeTransaction(&b, t, now); t.Wait != nil {
			fmt.Fprintf(&b, "------- TRX HAS BEEN WAITING %d SEC FOR THIS LOCK TO BE GRANTED:\n", int(now.Sub(t.Wait.Since).Seconds()))
			writeWait(&b, t)
			b.WriteString("------------------\n")
		}
	}
	section("LOG")
	fmt.Fprintf(&b, "Log sequence number %d\n", s.Stats.LSN)
	fmt.Fprintf(&b, "Serial write time %.6f s\n", s.Stats.SerialTime.Seconds())
	section("BUFFER POOL AND MEMORY")
	fmt.Fprintf(&b, "Buffer pool size   %d\nFree buffers       %d\nDatabase pages     %d\nModified db pages  %d\n",
		s.Stats.PoolPages, max(0, s.Stats.PoolPages-s.Stats.DataPages), s.Stats.DataPages, s.Stats.DirtyPages)
	b.WriteString("----------------------------\nEND OF INNODB MONITOR OUTPUT\n============================\n")
	return b.String()
}

func writeTransaction(b *strings.Builder, t *disk.TransactionState, now time.Time) {
	fmt.Fprintf(b, "TRANSACTION %s, ACTIVE %d sec\n", transactionID(t.Connection), max(0, int(now.Sub(t.Started).Seconds())))
	if t.Wait != nil {
		b.WriteString("LOCK WAIT ")
	}
	fmt.Fprintf(b, "%d lock struct(s), heap size %d, %[1]d row lock(s), undo log entries %[3]d\n", t.Locks, t.LockBytes, t.Changes)
	writeThread(b, t.Connection, t.Host, t.User, t.Statement)
}

func writeThread(b *strings.Builder, id uint64, host, user, statement string) {
	fmt.Fprintf(b, "MySQL thread id %d, query id 0 %s %s\n", id, host, user)
	if statement != "" {
		b.WriteString(statement + "\n")
	}
}

var modeTexts = map[string]string{"X": "lock_mode X", "S": "lock mode S", "X,GAP": "lock_mode X locks gap before rec insert intention"}

func writeWait(b *strings.Builder, t *disk.TransactionState) {
	l := t.Wait
	if l.Index == "" {
		fmt.Fprintf(b, "TABLE LOCK table %s trx id %s lock mode %s waiting\n", quotedTable(l), transactionID(t.Connection), l.Mode)
		return
	}
	fmt.Fprintf(b, "RECORD LOCKS space id 0 page no 0 n bits 0 index `%s` of table %s trx id %s %s waiting\nRecord lock, key %s\n",
		l.Index, quotedTable(l), transactionID(t.Connection), modeTexts[l.Mode], l.Key)
}
