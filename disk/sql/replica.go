package sql

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/recorder"
)

const (
	// drainGrace is how long open transactions may go on before a planned change of leader.
	drainGrace = 2 * time.Second
	// sessionPollInterval is how often a replica polls the sessions that it waits for.
	sessionPollInterval = 5 * time.Millisecond
	// replicaRowEventBytes is the size of row events. It is larger than MySQL's default, because smaller events need
	// more headers.
	replicaRowEventBytes = 8 << 10

	// SharedStateFile is the shared file that stores the state passed to Replica.Share.
	SharedStateFile = "shared"
	sharedSlaveFile = "slave"
)

// replicaDefaults apply if the user has not configured a binary log. With them, stored functions are not refused, and
// the log does not fill the disk.
var replicaDefaults = map[string]string{"log_bin_trust_function_creators": "ON", "expire_logs_days": "10"}

// Consensus is the group of replicas, as one of them sees it.
type Consensus interface {
	replicated.Proposer
	// Leased reports, without waiting, whether this replica is certain to be the only leader. Confirm waits for that
	// certainty.
	Leased(term uint64) bool
	Confirm(ctx context.Context, term uint64) error
	// ReadIndex waits until this replica has applied all that was committed before the call.
	ReadIndex(ctx context.Context) error
	// Resign ends the leadership. It must not block.
	Resign()
	// HandOver requests a planned change of leader, if another replica is able to lead. It must not block.
	HandOver()
	// ReportDamage notes that a statement has failed on a damaged or missing file. It must not block.
	ReportDamage(err error)
	// HasLeader reports whether this replica knows of a leader.
	HasLeader() bool
	// IsLastUsable reports whether no other voter could lead.
	IsLastUsable() bool
	// AllReadResults reports whether every node runs a release that can apply entries with results.
	AllReadResults() bool
	// Followers returns the other replicas, for one statement.
	Followers() Followers
}

// ReplicaOptions configure a Replica.
type ReplicaOptions struct {
	Folder    dio.FS // of the server's directory
	Consensus Consensus
	// Adopt, if set, turns a standalone directory into the first replica. Its value is the base name of the binary log.
	Adopt string
	Warn  func(text string)
	// Altered is a test hook, called when a follower has copied the rows or built the indexes of ALTER TABLE. It may be
	// nil.
	Altered func(killed <-chan struct{})
}

// A Replica makes a Server the state machine of a consensus group. The group calls Apply, Lead, Drain and StepDown one
// at a time. An error that wraps replicated.ErrDiverged means that the directory must be replaced.
type Replica struct {
	server    *Server
	dir       *datadir.Dir
	folder    dio.FS
	log       *replicated.Log
	consensus Consensus
	warn      func(text string)
	altered   func(killed <-chan struct{})
	closing   context.Context
	close     context.CancelFunc

	leaderTerm atomic.Pointer[leaderTerm] // nil if this replica is not the leader
	doubtful   atomic.Bool                // the directory may have changes that the log lacks
	readers    atomic.Int64               // read-only sessions that are not closed yet
	follower   *follower                  // nil until the first entry after a start or a leader term

	merges        atomic.Bool // see MergeConflicts
	disputedTable string      // the table whose rows conflict with the entry being applied

	flowing atomic.Pointer[context.Context] // canceled while a slow entry delays the log
	holdUp  context.CancelFunc              // cancels the context in the field `flowing`

	// The field `captured` collects the statements with which the holder of programsLock changes the system tables.
	captured  atomic.Pointer[[][]byte]
	sums      tableSums
	receivers receivers

	preparations preparations
	sharedWork   atomic.Pointer[sharedWork] // nil until this leader asks followers for work
	copyCascades atomic.Uint64              // counts the statements that have cascaded to the copy of an ALTER TABLE
}

// A leaderTerm is one term of leadership. Every session that may write belongs to a leader term, and ends with it.
type leaderTerm struct {
	term     uint64
	ctx      context.Context
	cancel   context.CancelFunc
	over     atomic.Bool
	draining atomic.Bool
	sessions atomic.Int64   // those that are not closed yet
	stopping sync.WaitGroup // the event scheduler and the slave
}

// OpenReplica is called instead of OpenBinaryLog for a directory that was opened with datadir.Options.Replica.
func (s *Server) OpenReplica(o ReplicaOptions) (*Replica, error) {
	dir, _ := s.tables.Dir.(*datadir.Dir)
	commits, ok := s.tables.Dir.Commits().(disk.ReplicatedPipeline)
	if dir == nil || !ok {
		return nil, errors.New("a replica needs InnoDB's system tablespace")
	}
	r, g := &Replica{server: s, dir: dir, folder: o.Folder, consensus: o.Consensus, warn: o.Warn, altered: o.Altered}, s.variables
	options := replicated.Options{Folder: o.Folder, Commits: commits, Proposer: o.Consensus, Deposed: r.resign, AllReadResults: o.Consensus.AllReadResults,
		Personality: s.Personality(), History: &s.master.history, Version: s.logVersion(), Settings: s.binaryLogSettings, Warn: o.Warn}
	state, err := r.readState(options, o.Adopt)
	if err != nil {
		return nil, err
	}
	if state.FoldNames != s.options.FoldNames {
		return nil, errors.New("lower_case_table_names must have the same value as on the cluster's other nodes")
	}
	for name, value := range replicaDefaults {
		if !g.IsSet(name) {
			err = errors.Join(err, g.Configure(name, value))
		}
	}
	for name, value := range map[string]string{"server_id": strconv.Itoa(int(state.ServerID)), "sql_log_bin": "ON", "binlog_format": "ROW", "log_slave_updates": "ON"} {
		err = errors.Join(err, g.Configure(name, value))
	}
	err = errors.Join(err, s.describeBinaryLog(state.Base, state.Base+".index", replicaRowEventBytes))
	if err = errors.Join(err, g.Configure("server_uuid", state.ServerUUID), s.checkGTIDOptions(true)); err != nil {
		return nil, err
	}
	if r.log, err = replicated.Open(options, state); err != nil {
		return nil, err
	}
	r.closing, r.close = context.WithCancel(context.Background())
	r.doubtful.Store(len(state.Marks) > 0)
	r.resetFlow()
	s.master.Serve(r.log.Binlog())
	s.master.shared = &recorder.Server{Log: r.log.Binlog(), Variables: g, RowEventBytes: replicaRowEventBytes, Warn: o.Warn, Replicated: true}
	s.master.SemiSync.Warn, s.replica = o.Warn, r
	s.configureSemiSync()
	shared, err := r.log.ReadShared(SharedStateFile)
	if err == nil && shared != nil {
		err = r.applyShared(shared)
	}
	if err != nil {
		return r, err
	}
	moves, err := r.log.ReadShared(sharedMovesFile)
	if err == nil && moves != nil {
		err = s.moves.load(moves)
	}
	s.replicaOpen.Store(err == nil)
	return r, err
}

// ReplicaIsOpen reports whether OpenReplica has succeeded. Until then, other goroutines must not use the binary log.
func (s *Server) ReplicaIsOpen() bool { return s.replicaOpen.Load() }

func (r *Replica) readState(o replicated.Options, adopt string) (replicated.State, error) {
	state, err := replicated.ReadState(o.Folder)
	if adopt == "" || !errors.Is(err, replicated.ErrNoState) {
		return state, err
	}
	g := r.server.variables
	id := uint32(max(g.Number("server_id"), 1))
	if err := errors.Join(g.Configure("server_id", strconv.Itoa(int(id))), r.dir.SyncMyISAM()); err != nil {
		return state, err
	}
	state = replicated.State{Base: adopt, ServerID: id, FoldNames: r.server.options.FoldNames}
	if o.Personality.WritesNewerLog() { // a new UUID, because the directory may lack the last commits of a former cluster
		state.ServerUUID = gtid.NewUUID().String()
	}
	if err := replicated.Adopt(o, state); err != nil {
		return state, err
	}
	return replicated.ReadState(o.Folder)
}

// Log returns the replica's binary log, which tracks the applied log index and creates checkpoints and images.
func (r *Replica) Log() *replicated.Log { return r.log }

// Broken reports whether the directory must be closed and opened again, because a write has failed.
func (r *Replica) Broken() bool { return r.log.Broken() || r.dir.Failed() != nil }

// Term returns the term in which the replica serves as the leader, or 0.
func (r *Replica) Term() uint64 {
	if t := r.leaderTerm.Load(); t != nil && !t.over.Load() {
		return t.term
	}
	return 0
}

// missedEventsMax is how late a new leader still starts an execution that became due while the shard had no leader.
const missedEventsMax = 30 * time.Second

// Lead starts a leader term. All entries of earlier terms have been applied. After an error StepDown must follow.
func (r *Replica) Lead(term uint64) error {
	r.closeFollower()
	r.preparations.stop()
	r.log.SetTerm(term)
	err := r.settleMarks()
	if errors.Is(err, replicated.ErrDiverged) && r.consensus.IsLastUsable() {
		err = r.imposeMarks()
	}
	if err == nil {
		err = r.announce(&replicaNote{BeginsTerm: true}, nil)
	}
	s := r.server
	if err == nil {
		s.tables.EmptyMemoryTables()
		err = errors.Join(s.logEmptiedMemoryTables(nil), r.reloadCatalogs())
	}
	if err != nil {
		return err
	}
	s.events.Resume(time.Now().Add(-missedEventsMax))
	t := &leaderTerm{term: term}
	t.ctx, t.cancel = context.WithCancel(r.closing)
	r.leaderTerm.Store(t)
	s.RunEvents(r.warn)
	if s.slave == nil {
		return nil
	}
	stored, err := r.log.ReadShared(sharedSlaveFile)
	if err != nil {
		return err
	}
	return s.slave.Resume(stored, func(state []byte) error { return r.log.WriteShared(term, sharedSlaveFile, state) })
}

func (r *Replica) announce(note *replicaNote, then func()) error {
	text, err := json.Marshal(note)
	if err != nil {
		return err
	}
	return r.log.Announce(text, then)
}

// resign ends the leader term at once, so that no other statement can proceed after a failed commit releases its locks.
func (r *Replica) resign() {
	if t := r.leaderTerm.Load(); t != nil && !t.over.Swap(true) {
		t.cancel()
		for _, s := range r.sessionsOf(t) {
			s.Interrupt()
		}
	}
	r.consensus.Resign()
}

// sessionsOf returns the sessions of a leader term. If t is nil, it returns the read-only sessions.
func (r *Replica) sessionsOf(t *leaderTerm) (all []*Session) {
	s := r.server
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		if session.replica != nil && session.replica.leaderTerm == t {
			all = append(all, session)
		}
	}
	return all
}

func (r *Replica) isDraining() bool {
	t := r.leaderTerm.Load()
	return t != nil && t.draining.Load()
}

// Drain blocks new transactions and events, and waits a limited time for the open ones. StepDown must follow.
func (r *Replica) Drain() {
	t := r.leaderTerm.Load()
	if t == nil {
		return
	}
	t.draining.Store(true)
	slave := r.server.slave
	if slave != nil {
		t.stopping.Go(slave.Suspend)
	}
	for deadline := time.Now().Add(drainGrace); time.Now().Before(deadline) && !t.over.Load(); time.Sleep(sessionPollInterval) {
		busy := slave != nil && slave.Running().SQL || r.server.events.IsAnyRunning()
		for _, s := range r.sessionsOf(t) {
			busy = busy || s.replica.busy.Load() && s.processListEntry().Command != dumpCommand
		}
		if !busy {
			return
		}
	}
}

// StepDown ends the leader term. When it returns, the term's sessions are closed, and none of their transactions or
// locks remain.
func (r *Replica) StepDown() {
	t := r.leaderTerm.Load()
	if t != nil {
		t.over.Store(true) // first, so that a session whose commit the log refuses knows why
	}
	r.log.SetTerm(0)
	if t != nil {
		t.cancel()
		t.stopping.Go(r.server.events.Close)
		if slave := r.server.slave; slave != nil {
			t.stopping.Go(slave.Suspend)
		}
		r.endSessions(t, &t.sessions)
		t.stopping.Wait()
		r.leaderTerm.Store(nil)
	}
	r.server.tables.EmptyMemoryTables()
	r.preparations.refuse(nil)
	r.doubtful.Store(len(r.log.Marks()) > 0)
}

// endSessions disconnects the sessions of a leader term, or the read-only sessions if t is nil, and waits until `count`
// is 0.
func (r *Replica) endSessions(t *leaderTerm, count *atomic.Int64) {
	for disconnected := map[*Session]bool{}; count.Load() > 0; time.Sleep(sessionPollInterval) {
		for _, s := range r.sessionsOf(t) {
			if !disconnected[s] && s.disconnect != nil { // disconnect first, or the client could get the error of KILL QUERY
				disconnected[s] = true
				s.disconnect()
			}
			s.Interrupt()
		}
	}
}

// InterruptApply makes a running Apply fail, even in the middle of a long ALTER TABLE.
func (r *Replica) InterruptApply() {
	s := r.server
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		if session.client.follower {
			session.Interrupt()
		}
	}
}

// Close ends all sessions. The caller then closes the Server and the directory.
func (r *Replica) Close() {
	r.StepDown()
	r.close()
	r.preparations.stop()
	r.endSessions(nil, &r.readers)
	r.closeFollower()
	r.sums.running.Wait()
	if slave := r.server.slave; slave != nil {
		slave.Suspend()
	}
}

// Share replicates the shared state. Each replica passes it to Server.ApplyShared, now and whenever the replica is
// opened.
func (r *Replica) Share(term uint64, state []byte) error {
	err := r.log.WriteShared(term, SharedStateFile, state)
	switch {
	case errors.Is(err, disk.ErrCommitUnknown):
		return ErrOutcomeUnknown
	case errors.Is(err, replicated.ErrNotLeader):
		return ErrNotLeader
	case err != nil:
		return err
	}
	return r.applyShared(state)
}

func (r *Replica) applyShared(state []byte) error {
	if err := r.server.ApplyShared(state); err != nil {
		return fmt.Errorf("the cluster's accounts and variables cannot be applied: %w", err)
	}
	return nil
}

// binaryLogSettings returns the variables that control the binary log.
func (s *Server) binaryLogSettings() binlog.LogSettings {
	g := s.variables
	settings := binlog.LogSettings{ServerID: uint32(g.Number("server_id")), FileBytes: int64(g.Number("max_binlog_size")), SyncEvery: g.Number("sync_binlog"),
		Retention: g.BinlogRetention()}
	if s.Personality().WritesNewerLog() {
		settings.Checksum, settings.AssignsGTIDs = g.Number("binlog_checksum") != 0, s.gtidMode().AssignsIDs()
		settings.Source, _ = gtid.ParseUUID(g.Text("server_uuid")) // it was checked when it was read
	}
	return settings
}
