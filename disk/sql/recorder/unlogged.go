package recorder

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/sql/planner"
)

// Unlogged tracks the changes of sessions with sql_log_bin = 0. MySQL logs nothing for them, but a restore must not
// silently miss them. The first such change after a backup is therefore reported. A server without backups logs only
// what MySQL logs.
type Unlogged struct {
	mu     sync.Mutex
	report func(what string) // nil: no backup was taken since the last report
	lastNS atomic.Int64
}

// ReportNext arranges for report to be called before the next unlogged change takes effect.
func (u *Unlogged) ReportNext(report func(what string)) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.report = report
}

// Last returns the time of the latest unlogged change.
func (u *Unlogged) Last() time.Time { return time.Unix(0, u.lastNS.Load()) }

// Note is called before a change. what names the object.
func (u *Unlogged) Note(what func() string) {
	u.lastNS.Store(time.Now().UnixNano())
	u.mu.Lock()
	defer u.mu.Unlock() // other sessions wait for the report too
	if u.report != nil {
		u.report(what())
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
	r.server.Unlogged.Note(func() string { return "the table " + source.Schema + "." + source.Name })
}
