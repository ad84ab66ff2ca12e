package redis

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A client whose command found nothing waits for its keys. Whoever changes one of them runs the
// command again, in the waiting client's place, before the key is unlocked: so nobody comes in
// between, and clients are served in the order in which they came.

// waiter is a command that waits.
type waiter struct {
	session *session
	row     *command.Spec
	args    [][]byte
	db      uint16
	resp3   bool
	untilMS int64 // 0: for ever
	sinceMS int64
	keys    []waitKey
	targets []string // keys that it changes besides

	question  uint64       // to the replicas, of WAIT
	confirmed atomic.Int64 // replicas in the cluster, likewise

	hopeless atomic.Bool // a failover may have lost what WAIT asks about

	silent  bool          // the client wants no reply
	took    time.Duration // to be served, before done
	claimed atomic.Bool   // somebody serves it, or its time is over
	gone    atomic.Bool   // the client has gone: it is nobody's any more
	over    atomic.Bool   // CLIENT UNBLOCK: as if its time were
	done    atomic.Bool   // its reply is in the client's mail
	synced  atomic.Bool   // of WAITAOF: the log has been synced
	failed  atomic.Bool   // and is an error

	inBackground bool // it waits for session.background, not for keys
}

// wait has the command that has just run wait for its keys, which are locked.
func (s *session) wait(row *command.Spec, args [][]byte) {
	w := s.worker
	t := &waiter{session: s, row: row, args: resp.CloneArgs(args), db: s.db, resp3: s.resp3, untilMS: w.call.UntilMS, sinceMS: w.call.NowMS,
		silent: s.replies != repliesOn, question: s.question}
	for _, k := range w.keys {
		name := string(args[k.Arg])
		if k.Access&command.Inserts != 0 && k.Access&command.Deletes == 0 {
			t.targets = append(t.targets, name)
		} else {
			t.keys = append(t.keys, waitKey{DB: s.db, Name: name})
		}
	}
	s.waiter = t
	w.server.waiters.Add(t, t.keys, t.targets)
	if rest := s.background; rest != nil {
		s.background, t.inBackground = nil, true
		go func() {
			if reply := rest(t); t.claimed.CompareAndSwap(false, true) {
				t.end(reply)
			}
		}()
		return
	}
	switch row.Name {
	case "xreadgroup":
		w.server.watchEnds()
	case "wait":
		w.server.waitForCopies(t)
	case "waitaof":
		w.server.waitForCopies(t)
		w.server.startSync(t)
	}
}

// dropWaiter is for a client that has gone.
func (s *session) dropWaiter() {
	if t := s.waiter; t != nil {
		t.gone.Store(true)
		t.leave()
	}
	s.waiter = nil
}

// release is for who has claimed a command, and it goes on waiting.
func (t *waiter) release() {
	t.claimed.Store(false)
	t.leave()
}

// leave ends a command whose client has gone, unless somebody serves it just now: then release does.
func (t *waiter) leave() {
	if t.gone.Load() && t.claimed.CompareAndSwap(false, true) {
		t.session.worker.server.waiters.Remove(t, t.keys, t.targets)
	}
}

// serveWaiters serves those who wait for what the command has changed, and for what changes
// with that.
func (w *worker) serveWaiters() {
	w.space.End()
	for i := 0; i < len(w.space.Changes()); i++ {
		change := w.space.Changes()[i]
		w.serveKey(w.server.clientDB(change.DB), change.Name, change.Type == object.TypeStream)
	}
	w.space.Select(w.current.db)
}

// serveKey serves those who wait for a key, in order, as long as they may find something. If it was a stream, all
// are asked: readers of its groups end when it is gone.
func (w *worker) serveKey(db uint16, name []byte, wasStream bool) {
	for _, t := range w.server.waiters.Of(db, name) {
		if w.serve(t, name) || wasStream || t.row.Name == "xreadgroup" {
			continue
		}
		if w.space.Select(db); !w.space.Exists(name) {
			return
		}
	}
}

// serve runs a command that waits again, and reports whether that was its end.
func (w *worker) serve(t *waiter, ready []byte) bool {
	if !w.wants(t, ready) || !t.claimed.CompareAndSwap(false, true) {
		return false
	}
	for _, name := range t.targets { // a script has not locked them before
		locked := w.space.Widen([]byte(name))
		invariant.That(locked, "a command that waited changes a key that is not locked")
	}
	c := &w.late
	c.Begin(t.row, t.args)
	c.Space, c.NowMS, c.RESP3, c.MayWait, c.Session = w.space, w.call.NowMS, t.resp3, true, t.session
	c.Tracked = t.session.deliveries != nil && !t.silent
	c.Redis70 = w.server.knobs.redis70.Load()
	start := c.Start
	c.Ready = ready
	w.space.Select(t.db)
	began := sinceStart()
	t.row.Run(c)
	w.space.End()
	if c.Waits {
		c.Buf = c.Buf[:start]
		t.release()
		return false
	}
	w.keep(t.db, c.Events)
	t.took = sinceStart() - began
	w.server.waiters.Remove(t, t.keys, t.targets)
	w.served = append(w.served, servedWaiter{t, start, len(c.Buf)})
	if len(c.Buf) > heldBytesMax {
		w.replyToServed()
	}
	return true
}

// A servedWaiter has its reply at these offsets of worker.late.
type servedWaiter struct {
	*waiter
	start, end int
}

// replyToServed follows the messages of the command that has served the clients. Otherwise such a client could publish
// something that overtakes those messages, or the reply of that command.
func (w *worker) replyToServed() {
	c := &w.late
	for _, x := range w.served {
		x.reply(c.Buf[x.start:x.end])
	}
	clear(w.served)
	if w.served, c.Buf = w.served[:0], c.Buf[:0]; cap(c.Buf) > lateKept {
		w.served, c.Buf = nil, nil
	}
}

// lateKept is how much memory for a late reply stays for the next one.
const lateKept = 64 << 10

// wants reports whether a key has a value that a waiting command is for. Others leave it waiting,
// but one for a stream's group, which ends.
func (w *worker) wants(t *waiter, ready []byte) bool {
	if t.row.Name == "xreadgroup" {
		return true
	}
	w.space.Select(t.db)
	kind, ok := w.space.Type(ready)
	if !ok {
		return false
	}
	switch {
	case t.row.Categories&command.CatList != 0:
		return kind == object.TypeList
	case t.row.Categories&command.CatSortedSet != 0:
		return kind == object.TypeSortedSet
	}
	return kind == object.TypeStream
}

// end gives a waiting client its reply. t is claimed.
func (t *waiter) end(reply []byte) {
	t.session.worker.server.waiters.Remove(t, t.keys, t.targets)
	t.reply(reply)
}

func (t *waiter) reply(reply []byte) {
	s := t.session
	if len(reply) > 0 && reply[0] == '-' {
		s.worker.server.errors.NoteReply(reply)
		t.failed.Store(true)
	}
	s.mailing.Lock()
	if !t.silent {
		s.mail = append(s.mail, reply...)
	}
	s.hasMail.Store(true)
	t.done.Store(true)
	s.mailing.Unlock()
	s.nudge()
}

// resumeWaiter ends a command that waited, if its reply was in the mail, or its time is over.
func (s *session) resumeWaiter() {
	t, w := s.waiter, s.worker
	if t == nil {
		return
	}
	switch {
	case t.done.Load():
		s.takeMail() // it may have come since
		s.waiter = nil
		w.stats.Note(t.row.ID, t.took, t.failed.Load())
		if int64(t.took) >= w.slowNS {
			w.noteSlow(t.row, t.args, t.took)
		}
	case (t.over.Load() || t.untilMS > 0 && w.call.NowMS >= t.untilMS) && s.GiveUp():
		w.stats.Note(t.row.ID, 0, false)
		if !t.silent {
			s.timeOut(t)
		}
	}
}

// GiveUp ends a command that waits, as if it had never come. It reports false if somebody has served it.
func (s *session) GiveUp() bool {
	t := s.waiter
	if t == nil || !t.claimed.CompareAndSwap(false, true) {
		return false
	}
	s.worker.server.waiters.Remove(t, t.keys, t.targets)
	s.waiter = nil
	return true
}

// timeOut is the reply of a command for which nothing came.
func (s *session) timeOut(t *waiter) {
	if t.row.Name == "waitaof" {
		writeSynced(&s.worker.call.Writer, t.synced.Load(), s.worker.server.syncedReplicas(t))
		return
	}
	if t.row.Name == "wait" {
		s.worker.call.Int(s.worker.server.replica.Copies.Have(t.question) + t.confirmed.Load())
	} else {
		s.worker.call.NullArray()
	}
}

// unblock is CLIENT UNBLOCK. It reports whether the client waited.
func (s *session) unblock(withError bool) bool {
	t := s.shown.waiter.Load()
	if t == nil || !t.claimed.CompareAndSwap(false, true) {
		return false
	}
	if withError {
		t.end([]byte("-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n"))
		return true
	}
	t.over.Store(true)
	t.release()
	s.nudge()
	return true
}

// postpone keeps a request that comes while clients are paused.
func (s *session) postpone(args [][]byte) {
	s.postponed = resp.CloneArgs(args)
	s.worker.server.postponed.Add(1)
}

// forgetPostponed returns the request that was kept; nil: there is none.
func (s *session) forgetPostponed() (args [][]byte) {
	if args = s.postponed; args != nil {
		s.postponed = nil
		s.worker.server.postponed.Add(-1)
	}
	return args
}

// resumePostponed runs it when the pause is over.
func (s *session) resumePostponed() {
	w := s.worker
	if s.postponed == nil || w.server.pause.active(w.SeenMS) {
		return
	}
	s.answer(s.forgetPostponed())
}

// clientDB is the database of clients that one of the store's is.
func (srv *Server) clientDB(stored uint16) uint16 {
	if list := srv.env.Objects.Databases(); list != nil {
		if i := slices.Index(list, stored); i >= 0 {
			return uint16(i)
		}
	}
	return stored
}

// serveDatabases serves those who wait for keys of databases that have changed places.
func (w *worker) serveDatabases(databases ...uint16) {
	for _, k := range w.server.waiters.All() {
		if slices.Contains(databases, k.DB) {
			w.serveKey(k.DB, []byte(k.Name), true)
		}
	}
	w.space.Select(w.current.db)
}

// timedWaiters is how many wait for a time that ends.
func (srv *Server) timedWaiters() (n int) {
	for _, s := range srv.clients.all() {
		if t := s.shown.waiter.Load(); t != nil && t.untilMS > 0 {
			n++
		}
	}
	return n
}
