package recorder

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// WithoutLog is appended to an object's name to form the reason passed to Unlogged.Note.
const WithoutLog = " was changed without the binary log, as with sql_log_bin = 0"

// Unlogged tracks the changes that the log lacks: those made by sessions with sql_log_bin = 0, by repairs and by other
// programs. MySQL logs nothing for them, but a restore must not silently miss them. The first such change after a backup
// is therefore reported. A server without backups logs only what MySQL logs.
type Unlogged struct {
	mu     sync.Mutex
	report func(reason string) // nil: no backup was taken since the last report
	lastNS atomic.Int64
}

// ReportNext arranges for the callback to be called before the next unlogged change takes effect.
func (u *Unlogged) ReportNext(report func(reason string)) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.report = report
}

// Last returns the time of the latest unlogged change.
func (u *Unlogged) Last() time.Time { return time.Unix(0, u.lastNS.Load()) }

// Note is called before a change. `reason` describes the change.
func (u *Unlogged) Note(reason func() string) {
	u.lastNS.Store(time.Now().UnixNano())
	u.mu.Lock()
	defer u.mu.Unlock() // other sessions wait for the report too
	if u.report != nil {
		u.report(reason())
		u.report = nil
	}
}

// noteUnlogged is called when a session without logging writes to a table. Changes to InnoDB tables are recorded when
// they commit.
func (r *Recorder) noteUnlogged(source *planner.Source) {
	switch {
	case r.host.IsTemporary(source) || IsLogTable(source.Schema, source.Name):
	case source.Table.Transactional():
		r.pending.unlogged = source
	default:
		r.noteUnloggedTable(source)
	}
}

func (r *Recorder) noteUnloggedTable(source *planner.Source) {
	r.server.Unlogged.Note(func() string { return "the table " + source.Schema + "." + source.Name + WithoutLog })
}

// BeginIrreversible is called before a logged statement writes to a table. If a crash would keep the table's changes
// whether or not the log has them, BeginIrreversible counts the statement.
func (r *Recorder) BeginIrreversible(source *planner.Source) {
	if r.isCounted || r.server.CountStatements == nil || r.host.IsTemporary(source) || IsLogTable(source.Schema, source.Name) {
		return
	}
	switch source.Table.RowEngine() {
	case disk.MyISAM, disk.Merge, disk.CSV, disk.Archive:
		r.isCounted = true
		r.server.CountStatements(1)
	}
}

// endIrreversible is called after a statement. Its changes are then in the files, and in the log unless they wait in the
// transaction cache.
func (r *Recorder) endIrreversible() {
	if r.isCounted && r.pending.keep == 0 {
		r.isCounted = false
		r.server.CountStatements(-1)
	}
}
