package mysqld

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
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
	// groupTriesMax limits the attempts that find a slave within a group. The group may never end, as when the master
	// has died, and the tables must be saved all the same.
	groupTriesMax = 6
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
	// PartlyApplied means that the tables may contain a part of the group that begins at Master.
	PartlyApplied bool `json:"partly_applied,omitempty"`
}

// HadRows implements sql.ReplayOptions.HadRows.
func (s *SnapshotState) HadRows(path string) bool {
	return !s.Settings.Complete || s.Replica || slices.Contains(s.MemoryTables, path)
}

// An obstacle is a reason why a snapshot must wait. Its text follows "waiting for".
type obstacle string

func (o obstacle) Error() string { return string(o) }

const (
	longWrite   obstacle = "a long write statement or LOCK TABLES to end"
	slaveGroup  obstacle = "the slave to finish a transaction that cannot be rolled back"
	replicaCopy obstacle = "the shard to be copied to another node, or checked"
)

// Snapshot takes a snapshot under the global read lock, and calls whileLocked at that moment. While it must wait,
// Snapshot calls the callback `waiting` repeatedly with the cause, and stops if the callback returns an error. A Server
// has only one directory, so the shard argument is ignored. With allowStale, a replica that cannot catch up is copied as
// it is.
func (m *Server) Snapshot(ctx context.Context, _ int, allowStale bool, whileLocked func(), waiting func(cause string) error) (*Snapshot, error) {
	ctx, hangUp := context.WithCancel(ctx) // a replica does not close until this session has ended
	defer hangUp()
	session, err := m.connectForBackup(hangUp)
	if err != nil {
		return nil, err
	}
	defer session.Close() // releases the lock
	for began, groupTries := time.Now(), 0; ; {
		s, err := m.trySnapshot(session, groupTries < groupTriesMax)
		if err == nil {
			whileLocked()
			return s, nil
		}
		if v := session.Variables(); allowStale && isNoMajority(err) {
			if v.StaleReads {
				return nil, errors.New("the replica has changes that a majority of its shard has not committed; use another node, or pass --only keys")
			}
			v.StaleReads = true
			continue
		}
		cause, canWait := err.(obstacle)
		switch {
		case !canWait:
			return nil, withoutStaleReadsAdvice(err)
		case cause == slaveGroup:
			groupTries++
		case time.Since(began) > lockWaitMax:
			return nil, fmt.Errorf("gave up after waiting %s for %s; see SHOW PROCESSLIST, or in a cluster panda cluster status", lockWaitMax, cause)
		}
		for paused := time.Now(); time.Since(paused) < lockRetryPause; time.Sleep(10 * time.Millisecond) {
			if err := cmp.Or(ctx.Err(), waiting(string(cause))); err != nil {
				return nil, err
			}
			if cause == replicaCopy && !m.dir.HasSnapshot() {
				break
			}
		}
	}
}

// trySnapshot makes one attempt. The session has the global read lock after a success, and does not have it after an
// obstacle.
func (m *Server) trySnapshot(session *sql.Session, awaitsGroup bool) (*Snapshot, error) {
	if m.dir.HasSnapshot() { // do not delay the writers in vain
		return nil, replicaCopy
	}
	applied, err := m.lockTables(session)
	if e, ok := errors.AsType[*errno.Error](err); ok && (e.Code == errno.LockWaitTimeout || e.Code == errno.LockDeadlock) {
		return nil, longWrite
	} else if err != nil {
		return nil, err
	}
	unlock := func(cause error) error { return cmp.Or(session.Run([]byte("UNLOCK TABLES"), nowhere{}), cause) }
	if applied.Mark != 0 && awaitsGroup && m.slave.Running().SQL {
		return nil, unlock(slaveGroup)
	}
	s := &Snapshot{server: m}
	if s.SnapshotState, err = m.readState(session); err != nil {
		return nil, err
	}
	if s.PartlyApplied = applied.Mark != 0; applied.File != "" {
		s.Master = new(Position(applied.LogPosition))
	}
	if s.Snapshot, err = m.dir.Snapshot(); errors.Is(err, datadir.ErrSnapshotOpen) {
		return nil, unlock(replicaCopy)
	} else if err != nil {
		return nil, err
	}
	s.Time, s.Stale = time.Now(), session.Variables().StaleReads
	m.dir.ExpectWhole(s.Snapshot)
	return s, nil
}

// lockTables tries once to take the global read lock, and returns slave.Slave.PositionOfTables. The lock alone could
// stop a slave between a change of a non-transactional table and the end of its group.
func (m *Server) lockTables(session *sql.Session) (applied disk.SourcePosition, err error) {
	if m.slave != nil {
		defer m.slave.Hold(time.Second)()
	}
	if err := session.Run([]byte("SET lock_wait_timeout = 1; FLUSH TABLES WITH READ LOCK"), nowhere{}); err != nil || m.slave == nil {
		return applied, err
	}
	return m.slave.PositionOfTables()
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

// HasUserTables reports whether there is a table or view outside of the server's own databases. A folder that
// cannot be listed may have one.
func (m *Server) HasUserTables() bool {
	schemas, err := m.dir.SchemaNames()
	for _, s := range schemas {
		if s.Schema == "mysql" || s.Schema == "performance_schema" {
			continue
		}
		if tables, err := m.dir.TablesOf(s); len(tables) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) { // the database may just have been dropped
			return true
		}
	}
	return err != nil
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
