package innodb

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
)

// Stats returns the engine's counters and gauges. It does not wait for a commit or a checkpoint.
func (e *Engine) Stats() disk.EngineStats {
	pool := e.pool.Stats()
	stats := disk.EngineStats{PoolPages: e.pool.Pages(), DataPages: pool.Cached, PoolRequests: pool.Requests, PoolMisses: pool.Misses, PagesRead: pool.PagesRead,
		Unwritable: e.hasIbuf}
	if s := e.store; s != nil {
		stats.DirtyPages, stats.LSN = int(s.cleaner.pinned.Load()), s.log.LSN()
		stats.LogWrites, stats.LogBytes, stats.LogSyncs = s.log.Writes.Load(), s.log.Bytes.Load(), s.log.Syncs.Load()
		stats.PagesWritten, stats.PageBatches = e.system.Files.BatchPages.Load(), e.system.Files.Batches.Load()
		stats.SerialTime = s.writing.Held() + s.sharing.held() + s.SerialTime()
		s.AddStats(&stats)
		stats.HistoryLength += int(s.undoLogs.Load())
	}
	return stats
}

// LockWaits returns the current waits for row locks, each with its waiting and its blocking connection.
func (e *Engine) LockWaits() []disk.LockWait {
	if e.store == nil {
		return nil
	}
	return e.store.LockWaits()
}

// TransactionStates describes the transactions that have not ended, all at one moment.
func (e *Engine) TransactionStates(all []*Transaction) []disk.TransactionState {
	if e.store == nil {
		return nil
	}
	list := make([]*mvcc.Trx, len(all))
	for i, t := range all {
		list[i] = &t.Trx
	}
	return e.store.States(list)
}

// LongestLockWait returns for how long the oldest request for a row lock has been waiting.
func (e *Engine) LongestLockWait() time.Duration {
	if e.store == nil {
		return 0
	}
	return e.store.LongestLockWait()
}

// Deadlocks returns the latest deadlocks, oldest first.
func (e *Engine) Deadlocks() []*disk.Deadlock {
	if e.store == nil {
		return nil
	}
	return e.store.Deadlocks()
}

// keyBytesShown bounds each field of a described key.
const keyBytesShown = 256

// DescribeLock implements mvcc.Describer. It names the table and, unless `order` is -1, one of its indexes and a key in
// that index.
func (ts *tableState) DescribeLock(order int, key [][]byte) (lock disk.AwaitedLock) {
	if lock.Schema, lock.Table = ts.table.Schema, ts.table.Name; order < 0 {
		return lock
	}
	x := ts.indexStates[order]
	texts := make([]string, min(len(key), len(x.fields)))
	for i := range texts {
		v, at := key[i][:min(len(key[i]), keyBytesShown)], x.fields[i].column
		switch {
		case key[i] == nil:
			texts[i] = "NULL"
		case at < 0 || at >= len(ts.table.Columns):
			texts[i] = fmt.Sprintf("0x%X", v)
		case ts.table.Columns[at].Type.IsInteger() && ts.table.Columns[at].Unsigned():
			texts[i] = strconv.FormatUint(disk.FormIndex.Uint(v), 10)
		case ts.table.Columns[at].Type.IsInteger():
			texts[i] = strconv.FormatInt(disk.FormIndex.Int(v), 10)
		case ts.table.Columns[at].IsText():
			texts[i] = "'" + strings.ReplaceAll(string(collation.CharsetOf(ts.table.Columns[at].Collation).AppendUTF8(nil, v)), "'", "''") + "'"
		default:
			texts[i] = fmt.Sprintf("0x%X", v)
		}
	}
	lock.Index, lock.Key = x.name, strings.Join(texts, ", ")
	return lock
}
