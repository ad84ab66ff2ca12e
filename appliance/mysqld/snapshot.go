package mysqld

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Writers queue behind a waiting global read lock. A snapshot therefore waits only a second for it, and tries again later.
const (
	lockRetryPause = 4 * time.Second
	lockWaitMax    = 10 * time.Minute
)

// A Position is a place in a binary log.
type Position struct {
	File   string `json:"file"`
	Offset uint64 `json:"offset"`
}

func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Offset) }

// A Snapshot is the server's files at one moment. The caller closes it.
type Snapshot struct {
	*datadir.Snapshot
	SnapshotState
	server *Server
}

// Check fails if the directory has been closed since the snapshot was taken. Data read from the snapshot's files is then
// invalid.
func (s *Snapshot) Check() error {
	if s.server.closed.Load() {
		return errors.New("the data directory was closed or replaced during the backup; try again")
	}
	return nil
}

// SnapshotState is what a backup records beside the files.
type SnapshotState struct {
	Binlog     *Position          `json:"binlog,omitempty"` // nil: there is no binary log
	BinlogDir  string             `json:"binlog_dir,omitempty"`
	BinlogMark string             `json:"binlog_mark,omitempty"` // see MarkOfLog
	Master     *Position          `json:"master,omitempty"`      // how far a slave had applied its master's log; nil if the server is not a slave
	GTIDs      gtid.Set           `json:"gtid_executed,omitzero"`
	Settings   sql.ReplaySettings `json:"settings"`

	// The following fields are set only if Settings.Complete is true.
	Time time.Time `json:"time,omitzero"`
	// MemoryTables has the paths of the MEMORY tables that have rows. It is not available on a replica.
	MemoryTables    []string             `json:"memory_tables,omitempty"`
	Replica         bool                 `json:"replica,omitempty"`
	TemporaryTables []sql.TemporaryTable `json:"temporary_tables,omitempty"`
	// UnloggedSlave means that the server is a slave, and does not log the changes that it receives from its master.
	UnloggedSlave bool `json:"unlogged_slave,omitempty"`
	// Stale means that the replica could not catch up with a majority of its shard, so it may lack commits.
	Stale bool `json:"stale,omitempty"`
}

// HadRows implements sql.ReplayOptions.HadRows.
func (s *SnapshotState) HadRows(path string) bool {
	return !s.Settings.Complete || s.Replica || slices.Contains(s.MemoryTables, path)
}

// Snapshot takes a snapshot under the global read lock, and calls whileLocked at that moment. While a running statement
// blocks the lock, Snapshot calls the callback `waiting` repeatedly, and stops if the callback returns an error. A Server
// has only one directory, so the shard argument is ignored. With allowStale, a replica that cannot catch up is copied as
// it is.
func (m *Server) Snapshot(ctx context.Context, _ int, allowStale bool, whileLocked func(), waiting func() error) (*Snapshot, error) {
	ctx, hangUp := context.WithCancel(ctx) // a replica does not close until this session has ended
	defer hangUp()
	session, err := m.connectForBackup(hangUp)
	if err != nil {
		return nil, err
	}
	defer session.Close() // releases the lock
	var applied disk.SourcePosition
	for began := time.Now(); ; {
		applied, err = m.lockTables(session)
		if v := session.Variables(); allowStale && isNoMajority(err) {
			if v.StaleReads {
				return nil, errors.New("the replica has changes that a majority of its shard has not committed; use another node, or pass --only keys")
			}
			v.StaleReads = true
			continue
		}
		if err == nil {
			break
		}
		if !isLockBusy(err) {
			return nil, withoutStaleReadsAdvice(err)
		}
		if time.Since(began) > lockWaitMax {
			return nil, fmt.Errorf("a write statement, a replicated transaction or LOCK TABLES was continuously active for %s; see SHOW PROCESSLIST", lockWaitMax)
		}
		for paused := time.Now(); time.Since(paused) < lockRetryPause; time.Sleep(10 * time.Millisecond) {
			if err := cmp.Or(ctx.Err(), waiting()); err != nil {
				return nil, err
			}
		}
	}
	s := &Snapshot{server: m}
	if s.SnapshotState, err = m.readState(session); err != nil {
		return nil, err
	}
	if applied.File != "" {
		s.Master = new(Position(applied.LogPosition))
	}
	if s.Snapshot, err = m.dir.Snapshot(); err != nil {
		return nil, err
	}
	s.Time, s.Stale = time.Now(), session.Variables().StaleReads
	m.dir.ExpectWhole(s.Snapshot)
	whileLocked()
	return s, nil
}

var errSlaveInGroup = errors.New("the slave has applied a part of a transaction that cannot be rolled back")

// lockTables tries once to take the global read lock, and returns slave.Slave.PositionOfTables. The lock alone could
// stop a slave between a change of a non-transactional table and the end of its group.
func (m *Server) lockTables(session *sql.Session) (applied disk.SourcePosition, err error) {
	if m.slave != nil {
		defer m.slave.Hold(time.Second)()
	}
	if err := session.Run([]byte("SET lock_wait_timeout = 1; FLUSH TABLES WITH READ LOCK"), nowhere{}); err != nil || m.slave == nil {
		return applied, err
	}
	if applied, err = m.slave.PositionOfTables(); err == nil && applied.Mark != 0 {
		err = cmp.Or(session.Run([]byte("UNLOCK TABLES"), nowhere{}), errSlaveInGroup)
	}
	return applied, err
}

// isLockBusy reports whether lockTables may succeed later.
func isLockBusy(err error) bool {
	e, ok := errors.AsType[*errno.Error](err)
	return err == errSlaveInGroup || ok && (e.Code == errno.LockWaitTimeout || e.Code == errno.LockDeadlock)
}

// connectForBackup opens a session whose statements see every acknowledged commit, whatever the global variables say.
func (m *Server) connectForBackup(hangUp func()) (*sql.Session, error) {
	session, err := m.engine.Server.Connect(&sql.Client{User: "backup", Host: "localhost", AccountUser: "root", AccountHost: "localhost",
		MultiStatements: true, AllPrivileges: true, ReadOnly: m.sharers.Load() > 0}, hangUp)
	if err == nil {
		session.Variables().StaleReads = false
	}
	return session, err
}

func isNoMajority(err error) bool {
	e, ok := errors.AsType[*errno.Error](err)
	return ok && e.Error() == sql.ErrNoMajority.Error()
}

// withoutStaleReadsAdvice rewords sql.ErrNoMajority, whose advice does not apply to a backup.
func withoutStaleReadsAdvice(err error) error {
	if isNoMajority(err) {
		return errors.New("the replica cannot catch up with a majority of its shard, so it may lack commits; see panda cluster status")
	}
	return err
}

func (m *Server) readState(session *sql.Session) (s SnapshotState, err error) {
	m.dir.Inventory().Check() // the backup contains any changes that Check finds, so they must be noted before the backup's log position
	var master, slave statusRow
	temporary := m.engine.TemporaryTables() // the global lock does not prevent creating or dropping temporary tables
	err = errors.Join(session.Run([]byte("SHOW MASTER STATUS"), &master), session.Run([]byte("SHOW SLAVE STATUS"), &slave))
	s.Binlog, s.Master = master.position("File", "Position"), slave.position("Relay_Master_Log_File", "Exec_Master_Log_Pos")
	s.Settings, s.MemoryTables, s.Replica = m.engine.ReplaySettings(), m.engine.FilledMemoryTables(), m.sharers.Load() > 0
	if s.Binlog == nil {
		s.GTIDs = m.engine.ExecutedGTIDs()
	} else {
		err = errors.Join(err, s.GTIDs.UnmarshalText([]byte(master.values["Executed_Gtid_Set"])))
	}
	s.UnloggedSlave = s.Master != nil && !s.Replica && !s.Settings.SlaveUpdates
	if err != nil || s.Binlog == nil {
		return s, err
	}
	s.TemporaryTables = m.engine.TemporaryTables()
	for _, t := range temporary {
		if !slices.Contains(s.TemporaryTables, t) {
			s.TemporaryTables = append(s.TemporaryTables, t)
		}
	}
	if !s.Replica { // a replica refuses sql_log_bin = 0
		m.engine.NoteNextUnloggedChange()
		if err := m.dir.Inventory().Start(); err != nil {
			return s, err
		}
	}
	s.BinlogDir = m.binlogDir()
	if s.BinlogMark, err = MarkOfLog(filepath.Join(s.BinlogDir, s.Binlog.File), s.Binlog.Offset); err != nil {
		return s, fmt.Errorf("%w%s", err, damagedLogAdvice)
	}
	return s, nil
}

// binlogDir returns the absolute path of the directory with the binary log.
func (m *Server) binlogDir() string {
	if dir := filepath.Dir(m.binlogBase); filepath.IsAbs(dir) {
		return dir
	}
	return filepath.Join(m.DataDir(), filepath.Dir(m.binlogBase))
}

// DataDir returns the absolute path of the data directory.
func (m *Server) DataDir() string {
	dir, _ := filepath.Abs(m.dir.Path()) // cannot fail: opening the directory needed a working directory too
	return dir
}

// HasUserTables reports whether there is a table or view outside of the server's own databases.
func (m *Server) HasUserTables() bool {
	schemas, _ := m.dir.SchemaNames() // a failed listing counts as empty
	for _, s := range schemas {
		if tables, _ := m.dir.TablesOf(s); len(tables) > 0 && s.Schema != "mysql" && s.Schema != "performance_schema" {
			return true
		}
	}
	return false
}

// statusRow is an Output that keeps the first row of a result as text.
type statusRow struct {
	nowhere
	names  []string
	values map[string]string
}

func (r *statusRow) Columns(columns []results.Column) error {
	for _, c := range columns {
		r.names = append(r.names, c.Name)
	}
	return nil
}

func (r *statusRow) Row(row []values.Value) error {
	if r.values == nil {
		r.values = map[string]string{}
		for i, name := range r.names {
			r.values[name] = string(row[i].Text(nil))
		}
	}
	return nil
}

func (r *statusRow) position(file, offset string) *Position {
	n, err := strconv.ParseUint(r.values[offset], 10, 64)
	if err != nil || r.values[file] == "" {
		return nil
	}
	return &Position{r.values[file], n}
}
