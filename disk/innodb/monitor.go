package innodb

import "github.com/pandabeardb/panda/disk"

// Stats returns the engine's counters and gauges. It does not wait for a commit or a checkpoint.
func (e *Engine) Stats() disk.EngineStats {
	pool := e.pool.Stats()
	stats := disk.EngineStats{PoolPages: e.pool.Pages(), DataPages: pool.Cached, PoolMisses: pool.Misses, PagesRead: pool.PagesRead}
	if s := e.store; s != nil {
		stats.DirtyPages, stats.LSN = int(s.cleaner.pinned.Load()), s.publishedLSN.Load()
		s.AddStats(&stats)
		stats.HistoryLength += int(s.undoLogs.Load())
	}
	return stats
}

// LockWaits returns which connections wait for row locks of which others.
func (e *Engine) LockWaits() []disk.LockWait {
	if e.store == nil {
		return nil
	}
	return e.store.LockWaits()
}
