package redis

import (
	"cmp"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/dump"
	"github.com/pandabeardb/panda/wire/redis/replication"
)

// The type `saving` holds the options of a pending shutdown, and whether dumps are failing.
type saving struct {
	requester atomic.Pointer[session] // the client that sent the last SHUTDOWN
	force     atomic.Bool             // SHUTDOWN FORCE
	atEnd     atomic.Int32
	required  atomic.Int64 // the count of dumps at which requireDump is satisfied
	failed    atomic.Bool  // the last dump failed, so writes are refused until one succeeds
}

// These values of saving.atEnd select whether the server writes a dump when it stops. By default the save points
// decide; SHUTDOWN can override them.
const (
	asConfigured int32 = iota
	saved
	unsaved
	savedIfBehind // only if the dump, which replaces the log, lacks changes
)

// noSave returns the meaning of NOSAVE. Redis completes its log in spite of that option, so a dump that replaces
// the log is completed too, unless it would contain half of a script's writes.
func (srv *Server) noSave() int32 {
	if srv.dumpsForLog() && srv.oldestScript() == nil {
		return savedIfBehind
	}
	return unsaved
}

// requireDump starts a dump of the current state, even without changes, if dumps replace the log. That corresponds
// to the rewrite with which Redis begins a log. saveIfDue tries again until such a dump is complete.
func (srv *Server) requireDump() {
	if !srv.dumpsForLog() {
		return
	}
	d := srv.dumps()
	if d.Running { // it has an earlier state
		d.Count++
	}
	srv.saving.required.Store(d.Count + 1)
	_ = srv.env.Saver.Start(false) // an error means that a dump is running
}

func (srv *Server) isDumpRequired(d rdb.State) bool {
	return d.Count < srv.saving.required.Load() && srv.dumpsForLog()
}

// openSaver connects the Saver to this server's keyspace.
func (srv *Server) openSaver() {
	if s := srv.env.Saver; s != nil {
		s.Keyspace, s.IsPartial = srv.dumped(), srv.HasPartialData
	}
}

// The method `dumped` returns the keyspace from which dumps are written.
func (srv *Server) dumped() rdb.Keyspace {
	return rdb.Keyspace{
		Store: srv.env.Store, Objects: srv.env.Objects,
		Plain:   func() bool { return !srv.conf.On("rdbcompression") },
		Valkey:  srv.dumpsAsValkey,
		Changes: srv.changes, Functions: srv.Functions,
		UsedBytes: func() int64 { // must not take locks, because the caller may hold keys
			if t := srv.counts.store.Load(); t != nil {
				return t.Bytes
			}
			return 0
		},
	}
}

func (srv *Server) dumpsAsValkey() bool { return srv.conf.Text("panda-dump-format") == "valkey" }

// Saver returns the writer of dump files. Package dump calls this method and the exported methods that follow.
func (s *session) Saver() *rdb.Saver { return s.worker.server.env.Saver }

// Syncing returns the state of the client's synchronization as a replica.
func (s *session) Syncing() *dump.Syncing { return &s.syncing }

// Dumped returns the keyspace for a dump that this client is about to read.
func (s *session) Dumped() rdb.Keyspace {
	s.watchForStall()
	return s.worker.server.dumped()
}

func (s *session) watchForStall() {
	if w := s.worker; !slices.Contains(w.syncingClients, s) {
		w.syncingClients = append(w.syncingClients, s)
	}
}

// closeStalledReplicas closes the replicas and other readers of dumps that have stalled for repl-timeout. Writers must
// preserve old values for an open dump, and queue their changes for a replica.
func (w *worker) closeStalledReplicas() {
	w.syncingClients = slices.DeleteFunc(w.syncingClients, func(s *session) bool { return !s.syncing.Follows() })
	sinceMS := w.SeenMS - w.stallCheckMS
	w.stallCheckMS = w.SeenMS
	for _, s := range slices.Clone(w.syncingClients) {
		timeoutMS := 1000 * s.Number("repl-timeout")
		if sinceMS > timeoutMS { // the loop itself was blocked, as by a script, and has yet to read its sockets
			return
		}
		if s.syncing.IsStalled(w.SeenMS, timeoutMS) && !s.waits() && !s.killed.Load() {
			w.server.env.Logger.Warn("Client closed: it stopped reading its dump or acknowledging changes for longer than repl-timeout", "id", s.id, "addr", s.address())
			s.kill(nil)
		}
	}
}

// Follow registers the client as a replica, which receives all changes from now on. It returns nil if the server has no
// stream of changes.
func (s *session) Follow(address, port string) (c *replication.Replica, offset int64) {
	srv := s.worker.server
	if srv.env.Effects == nil {
		return nil, 0
	}
	srv.checkReplicatedSlots() // earlier moves do not concern this replica
	c = &replication.Replica{ID: newRunID(), Address: s.replicaAddress(address), Port: port}
	c.SetWake(s.nudge)
	c.Feed = replication.NewFeed(srv.env.Effects, srv.env.Objects.Databases, srv.replicaOutputLimit(), c.Wake)
	c.Feed.OnDoubtfulFieldExpiry(func() {
		srv.env.Logger.Warn("Sending hash field expiry times to a replica. If the replica is older than Redis 7.4 or Valkey 9, it will keep the fields without expiry times, and will fail to load the next dump",
			"replica", net.JoinHostPort(c.Address, c.Port))
	})
	s.shown.copy.Store(c)
	return c, srv.replica.Replicas.Add(c)
}

// replicaAddress returns the address that the replica has announced, or else the address of its connection.
func (s *session) replicaAddress(said string) string {
	if said != "" {
		return said
	}
	host, _, _ := net.SplitHostPort(s.peer.Remote)
	return host
}

// ResumeReplica resumes the client's earlier replication stream. It returns nil if the changes since offset are no longer
// available.
func (s *session) ResumeReplica(id string, offset int64) (c *replication.Replica, rest []byte) {
	if c, rest = s.worker.server.replica.Replicas.Return(id, offset); c != nil {
		c.SetWake(s.nudge)
		s.shown.copy.Store(c)
		s.watchForStall()
	}
	return c, rest
}

// CloseStaleReplica closes a replica's previous connection, which may have broken without this server noticing. It
// reports whether there was one.
func (s *session) CloseStaleReplica(id string) bool {
	return id != "" && s.worker.server.closeReplicas(id)
}

// RetrySoon postpones the current request, and runs the given one in its place.
func (s *session) RetrySoon(args [][]byte) { s.retrySoon(args) }

// Number returns the value of an integer parameter.
func (s *session) Number(name string) int64 { return s.worker.server.conf.Int(name) }

// feedReplica writes the next part of the dump or of the changes to a replica. It returns false if the replica must
// start over.
func (s *session) feedReplica() bool {
	w := s.worker
	w.call.Space = w.space
	defer w.space.Select(s.db)
	return s.syncing.More(&w.call, w.server.hasSlowScript())
}

// unfollow cleans up after a replica's connection has ended. A fully synchronized replica may resume later.
func (s *session) unfollow() {
	s.syncing.Close()
	s.worker.syncingClients = slices.DeleteFunc(s.worker.syncingClients, func(other *session) bool { return other == s })
	c := s.shown.copy.Load()
	switch copies := &s.worker.server.replica.Replicas; {
	case c == nil:
	case s.syncing.Whole():
		copies.Leave(c, s.worker.SeenMS)
	default:
		copies.Remove(c)
		c.Feed.Close()
	}
}

// LastSave returns the time of the last dump in Unix seconds.
func (s *session) LastSave() int64 { return s.worker.server.lastSave() }

// The method `dumps` returns the Saver's state.
func (srv *Server) dumps() (s rdb.State) {
	if srv.env.Saver != nil {
		s = srv.env.Saver.State()
	}
	return s
}

// lastSave returns the time of the last dump, or else of the server's start, in Unix seconds.
func (srv *Server) lastSave() int64 {
	return cmp.Or(srv.dumps().SavedMS, srv.env.StartedAtMS) / 1000
}

// dumpRetry is the delay before a failed dump is retried.
const dumpRetry = 5 * time.Second

// saveIfDue starts a dump if a save point has been reached.
func (srv *Server) saveIfDue(nowMS int64) {
	d := srv.dumps()
	srv.saving.failed.Store(d.Err != nil && srv.conf.On("stop-writes-on-bgsave-error") && srv.savePoints() != "")
	if srv.env.Saver == nil || d.Running || srv.HasPartialData() || d.Err != nil && time.Since(d.Tried) < dumpRetry {
		return
	}
	changes, waited := srv.changes()-d.Changes, nowMS-srv.env.StartedAtMS
	if d.Count > 0 {
		waited = time.Since(d.Saved).Milliseconds()
	}
	if srv.isDumpRequired(d) || dump.Due(srv.savePoints(), changes, waited) {
		_ = srv.env.Saver.Start(false) // an error means that a dump is already running, which is sufficient
	}
}

// UnsavedChanges returns the number of changes that the last dump lacks. It is at least 1 if a dump is required.
func (srv *Server) UnsavedChanges() int64 {
	d := srv.dumps()
	if srv.isDumpRequired(d) {
		return max(1, srv.changes()-d.Changes)
	}
	return srv.changes() - d.Changes
}

// InheritChanges counts the UnsavedChanges of the previous process toward the save points.
func (srv *Server) InheritChanges(n int64) { srv.keylessChanges.Add(n) }

// SavesAtEnd reports whether the server should write a dump when it stops.
func (srv *Server) SavesAtEnd() bool {
	if srv.HasPartialData() { // the last dump is complete, unlike the data
		return false
	}
	end := srv.saving.atEnd.Load()
	if end == savedIfBehind {
		d := srv.dumps()
		return srv.isDumpRequired(d) || srv.changes() != d.Changes
	}
	return srv.env.Saver != nil && (end == saved || end == asConfigured && srv.savePoints() != "")
}

// EndsAnyway reports whether the server should stop even if its final dump fails.
func (srv *Server) EndsAnyway() bool {
	return srv.saving.force.Load() || srv.saving.atEnd.Load() == savedIfBehind
}

// HoldWrites pauses the writes of clients, because the server is about to stop.
func (srv *Server) HoldWrites() {
	srv.pause.writesOnly.Store(true)
	srv.pause.untilMS.Store(never)
}

// GoOn resumes service after a failed shutdown, and sends an error to the client that requested it.
func (srv *Server) GoOn() {
	srv.saving.atEnd.Store(asConfigured)
	srv.endPause()
	if s := srv.saving.requester.Swap(nil); s != nil {
		s.send(nil, []byte("-ERR Errors trying to SHUTDOWN. Check logs.\r\n"))
	}
}

func infoPersistence(w *worker, i *infoWriter) {
	srv := w.server
	d, now := srv.dumps(), w.call.NowMS
	flag := func(on bool) int {
		if on {
			return 1
		}
		return 0
	}
	status, took, current, total := "ok", int64(-1), int64(-1), int64(0)
	if d.Err != nil {
		status = "err"
	}
	if !d.Tried.IsZero() {
		took = int64(d.Took.Seconds())
	}
	if t := srv.counts.store.Load(); d.Running && t != nil {
		current, total = max(0, now-d.BeganMS)/1000, t.Items
	}
	aof := flag(srv.conf.Shown("appendonly") == "yes")
	i.lines("loading", flag(srv.HasPartialData()), "async_loading", 0, "current_cow_peak", 0, "current_cow_size", 0, "current_cow_size_age", 0, "current_fork_perc", "0.00",
		"current_save_keys_processed", d.Keys, "current_save_keys_total", total, "rdb_changes_since_last_save", srv.changes()-d.Changes,
		"rdb_bgsave_in_progress", flag(d.Running), "rdb_last_save_time", srv.lastSave(), "rdb_last_bgsave_status", status, "rdb_last_bgsave_time_sec", took,
		"rdb_current_bgsave_time_sec", current, "rdb_saves", d.Count, "rdb_last_cow_size", 0, "rdb_last_load_keys_expired", 0, "rdb_last_load_keys_loaded", 0,
		"aof_enabled", aof)
	srv.rewrites.info(i, w.SeenMS, srv.isDumpRequired(d), d.Err != nil)
	i.lines("aof_last_write_status", "ok", "aof_last_cow_size", 0,
		"module_fork_in_progress", 0, "module_fork_last_cow_size", 0)
}
