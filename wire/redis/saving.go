package redis

import (
	"net"
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/dump"
	"github.com/pandabeardb/panda/wire/redis/replication"
)

// saving is what was asked of dumps, and whether they fail.
type saving struct {
	asker  atomic.Pointer[session] // of the last SHUTDOWN
	anyway atomic.Bool             // it was SHUTDOWN FORCE
	atEnd  atomic.Int32
	failed atomic.Bool // the last one, and nobody may write until one is written
}

// Whether a dump is written when the server stops: SHUTDOWN says so, or the save points.
const (
	asConfigured int32 = iota
	saved
	unsaved
)

// openSaver tells the dumps what they are made of.
func (srv *Server) openSaver() {
	if s := srv.env.Saver; s != nil {
		s.Keyspace = srv.dumped()
	}
}

// dumped is what a dump of the server is made of.
func (srv *Server) dumped() rdb.Keyspace {
	return rdb.Keyspace{
		Store: srv.env.Store, Objects: srv.env.Objects,
		Plain:   func() bool { return !srv.conf.On("rdbcompression") },
		Valkey:  srv.dumpsAsValkey,
		Changes: srv.changes, Functions: srv.Functions,
		UsedBytes: func() int64 { // keys may be locked
			if t := srv.counts.store.Load(); t != nil {
				return t.Bytes
			}
			return 0
		},
	}
}

func (srv *Server) dumpsAsValkey() bool { return srv.conf.Text("panda-dump-format") == "valkey" }

// Saver is for package dump.
func (s *session) Saver() *rdb.Saver { return s.worker.server.env.Saver }

// Syncing is, too, and what follows.
func (s *session) Syncing() *dump.Syncing { return &s.syncing }

// Dumped returns the keyspace for a dump that this client is about to read.
func (s *session) Dumped() rdb.Keyspace {
	if w := s.worker; !slices.Contains(w.dumpReaders, s) {
		w.dumpReaders = append(w.dumpReaders, s)
	}
	return s.worker.server.dumped()
}

// closeStalledDumpReaders closes the clients that have not read their dump for repl-timeout. Writers keep old values for them.
func (w *worker) closeStalledDumpReaders() {
	w.dumpReaders = slices.DeleteFunc(w.dumpReaders, func(s *session) bool { return !s.syncing.Dumps() })
	for _, s := range slices.Clone(w.dumpReaders) {
		if s.syncing.IsStalled(w.SeenMS, 1000*s.Number("repl-timeout")) && !s.killed.Load() {
			w.server.env.Logger.Warn("Client closed: it has not read its dump for repl-timeout", "id", s.id, "addr", s.address())
			s.kill(nil)
		}
	}
}

// Follow makes the client a replica: it is told of what changes from now on. nil: nobody can.
func (s *session) Follow(address, port string) (c *replication.Replica, offset int64) {
	srv := s.worker.server
	if srv.env.Effects == nil {
		return nil, 0
	}
	c = &replication.Replica{ID: newRunID(), Address: s.replicaAddress(address), Port: port}
	c.SetWake(s.nudge)
	c.Feed = replication.NewFeed(srv.env.Effects, srv.env.Objects.Databases, srv.replicaOutputLimit(), c.Wake)
	c.Feed.OnDoubtfulFieldExpiry(func() {
		srv.env.Logger.Warn("A replica is sent expiry times of hash fields. If it is older than Redis 7.4 or Valkey 9, it keeps the fields without them, and cannot load the next dump",
			"replica", net.JoinHostPort(c.Address, c.Port))
	})
	s.shown.copy.Store(c)
	return c, srv.replica.Copies.Add(c)
}

// replicaAddress is what it says, or where it comes from.
func (s *session) replicaAddress(said string) string {
	if said != "" {
		return said
	}
	host, _, _ := net.SplitHostPort(s.peer.Remote)
	return host
}

// GoOn makes it the replica again that it was. nil: too much has happened since.
func (s *session) GoOn(id string, offset int64) (c *replication.Replica, rest []byte) {
	if c, rest = s.worker.server.replica.Copies.Return(id, offset); c != nil {
		c.SetWake(s.nudge)
		s.shown.copy.Store(c)
	}
	return c, rest
}

// Frees ends the connection that a replica had before, if nobody has noticed yet that it is broken. true: it did.
func (s *session) Frees(id string) bool { return id != "" && s.worker.server.endCopies(id) }

// Number is a parameter.
func (s *session) Number(name string) int64 { return s.worker.server.conf.Int(name) }

// tellReplica has a client that synchronizes told what there is. false: it has to begin anew.
func (s *session) tellReplica() bool {
	w := s.worker
	w.call.Space = w.space
	defer w.space.Select(s.db)
	return s.syncing.More(&w.call, w.server.oldestScript() != nil)
}

// unfollow is for a replica whose connection has ended: it may come back.
func (s *session) unfollow() {
	s.syncing.Close()
	s.worker.dumpReaders = slices.DeleteFunc(s.worker.dumpReaders, func(other *session) bool { return other == s })
	c := s.shown.copy.Load()
	switch copies := &s.worker.server.replica.Copies; {
	case c == nil:
	case s.syncing.Whole():
		copies.Leave(c, s.worker.SeenMS)
	default:
		copies.Remove(c)
		c.Feed.Close()
	}
}

// LastSave is for package dump.
func (s *session) LastSave() int64 { return s.worker.server.lastSave() }

// dumps is what is known of the dumps.
func (srv *Server) dumps() (s rdb.State) {
	if srv.env.Saver != nil {
		s = srv.env.Saver.State()
	}
	return s
}

// lastSave is when the data was last written to a file, in seconds.
func (srv *Server) lastSave() int64 {
	return max(srv.dumps().SavedMS, srv.env.StartedAtMS) / 1000
}

// retryMS is how long a dump waits after one that failed.
const retryMS = 5000

// saveIfDue begins a dump when the configuration's save points say so.
func (srv *Server) saveIfDue(nowMS int64) {
	d := srv.dumps()
	srv.saving.failed.Store(d.Err != nil && srv.conf.On("stop-writes-on-bgsave-error") && srv.savePoints() != "")
	if srv.env.Saver == nil || d.Running || d.Err != nil && nowMS-d.TriedMS < retryMS {
		return
	}
	changes, waited := srv.changes()-d.Changes, nowMS-max(d.SavedMS, srv.env.StartedAtMS)
	if dump.Due(srv.savePoints(), changes, waited) {
		_ = srv.env.Saver.Start(false) // another one is as good
	}
}

// SavesAtEnd reports whether a server that stops is to write a dump.
func (srv *Server) SavesAtEnd() bool {
	end := srv.saving.atEnd.Load()
	return srv.env.Saver != nil && (end == saved || end == asConfigured && srv.savePoints() != "")
}

// EndsAnyway reports whether the server is to end although its last dump cannot be written.
func (srv *Server) EndsAnyway() bool { return srv.saving.anyway.Load() }

// HoldWrites has clients' writes wait: the server is about to end.
func (srv *Server) HoldWrites() {
	srv.pause.writesOnly.Store(true)
	srv.pause.untilMS.Store(never)
}

// GoOn is for a server that could not end. Who asked for it is told.
func (srv *Server) GoOn() {
	srv.saving.atEnd.Store(asConfigured)
	srv.endPause()
	if s := srv.saving.asker.Swap(nil); s != nil {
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
	if d.TriedMS > 0 {
		took = int64(d.Took.Seconds())
	}
	if t := srv.counts.store.Load(); d.Running && t != nil {
		current, total = max(0, now-d.BeganMS)/1000, t.Items
	}
	aof := flag(srv.conf.Shown("appendonly") == "yes")
	i.lines("loading", 0, "async_loading", 0, "current_cow_peak", 0, "current_cow_size", 0, "current_cow_size_age", 0, "current_fork_perc", "0.00",
		"current_save_keys_processed", d.Keys, "current_save_keys_total", total, "rdb_changes_since_last_save", srv.changes()-d.Changes,
		"rdb_bgsave_in_progress", flag(d.Running), "rdb_last_save_time", srv.lastSave(), "rdb_last_bgsave_status", status, "rdb_last_bgsave_time_sec", took,
		"rdb_current_bgsave_time_sec", current, "rdb_saves", d.Count, "rdb_last_cow_size", 0, "rdb_last_load_keys_expired", 0, "rdb_last_load_keys_loaded", 0,
		"aof_enabled", aof)
	srv.rewrites.info(i, now)
	i.lines("aof_last_write_status", "ok", "aof_last_cow_size", 0,
		"module_fork_in_progress", 0, "module_fork_last_cow_size", 0)
}
