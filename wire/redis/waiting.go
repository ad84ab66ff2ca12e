package redis

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A blocking command that finds nothing waits for its keys. The loop that changes one of them runs the
// command again for the blocked client, before it unlocks the key. No other command can come in
// between, and blocked clients are served in their order of arrival.

// A waiter is a blocked command.
type waiter struct {
	session *session
	row     *command.Spec
	args    [][]byte
	db      uint16
	resp3   bool
	untilMS int64 // 0: no timeout
	sinceMS int64
	keys    []waitKey
	targets []string // other keys that it changes

	ackRequest uint64       // the acknowledgement that WAIT has requested from the replicas
	confirmed  atomic.Int64 // how many of the cluster's replicas have the changes made before WAIT

	mayBeLost atomic.Bool // a failover may have lost changes made before WAIT

	tracked bool          // the client may cache the reply
	silent  bool          // the client wants no reply
	took    time.Duration // the time spent serving it; written before the field `done` is set
	claimed atomic.Bool   // a loop is serving it, or it has timed out
	gone    atomic.Bool   // the client has disconnected
	over    atomic.Bool   // CLIENT UNBLOCK has ended it as if it had timed out
	done    atomic.Bool   // its reply is in the client's mail
	synced  atomic.Bool   // of WAITAOF: the log has been synced
	failed  atomic.Bool   // the reply is an error

	// The mutex `serving` is held while a loop has claimed the waiter and may still release that claim. A loop that has
	// changed another of the command's keys must wait for the outcome, or the command would miss that change. The mutex's
	// holder never waits for a key lock.
	serving sync.Mutex
	newUser atomic.Pointer[acl.User] // the client's rules, if they have changed since the command blocked

	inBackground bool // it waits for session.background, not for keys
}

// wait blocks the command that has just run, until one of its keys changes. Those keys are locked.
func (s *session) wait(row *command.Spec, args [][]byte) {
	w := s.worker
	t := &waiter{session: s, row: row, args: resp.CloneArgs(args), db: s.db, resp3: s.resp3, untilMS: w.call.UntilMS, sinceMS: w.call.NowMS,
		silent: s.replies != repliesOn, ackRequest: s.ackRequest, tracked: s.track.on && s.track.records(row)}
	for _, k := range w.keys {
		name := string(args[k.Arg])
		if k.Access&command.Inserts != 0 && k.Access&command.Deletes == 0 {
			t.targets = append(t.targets, name)
		} else {
			t.keys = append(t.keys, waitKey{DB: s.db, Name: name})
		}
	}
	if s.waiter = t; row.Name != "wait" && row.Name != "waitaof" {
		s.lastWrite = writePending
	}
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
		w.server.waitForReplicas(t)
	case "waitaof":
		w.server.waitForReplicas(t)
		w.server.startSync(t)
	}
}

// dropWaiter cancels the blocked command of a client that has disconnected.
func (s *session) dropWaiter() {
	if t := s.waiter; t != nil {
		t.gone.Store(true)
		t.leave()
	}
	s.waiter = nil
}

// release drops the claim on a command that stays blocked.
func (t *waiter) release() {
	t.claimed.Store(false)
	t.leave()
}

// The method `leave` ends a command whose client has disconnected. If a loop is serving the command, waiter.release
// ends it instead.
func (t *waiter) leave() {
	if t.gone.Load() && t.claimed.CompareAndSwap(false, true) {
		t.session.worker.server.waiters.Remove(t, t.keys, t.targets)
	}
}

// serveWaiters serves the clients that are blocked on the keys that the command has changed. Serving them may change
// further keys. The clients that are blocked on those keys are then served too.
func (w *worker) serveWaiters() {
	w.space.End()
	for i := 0; i < len(w.space.Changes()); i++ {
		change := w.space.Changes()[i]
		w.serveKey(w.server.clientDB(change.DB), change.Name, change.Type == object.TypeStream)
	}
	w.space.Select(w.current.db)
}

// serveKey serves a key's waiters in order, as long as the key may have data for them. If the key was a stream, it
// tries all waiters, because the readers of a stream's groups get an error when the stream is deleted.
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

// serve runs a blocked command again, and reports whether it has finished.
func (w *worker) serve(t *waiter, ready []byte) bool {
	if !w.wants(t, ready) {
		return false
	}
	for _, name := range t.targets { // a script has not locked these keys in advance
		locked := w.space.Widen([]byte(name))
		invariant.That(locked, "a command that waited changes a key that is not locked")
	}
	t.serving.Lock()
	defer t.serving.Unlock()
	if t.over.Load() || t.session.killed.Load() || !t.claimed.CompareAndSwap(false, true) {
		return false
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
	if text := w.server.waiterRefusal(t); text != "" {
		c.Error(text)
	} else {
		t.row.Run(c)
	}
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

const errDemoted = "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"

// waiterRefusal returns the error if a command has lost the right to run while it was blocked, or else "".
func (srv *Server) waiterRefusal(t *waiter) string {
	if srv.replica.Active() && t.row.Flags&command.Write != 0 && srv.knobs.readOnly.Load() { // the command blocked during REPLICAOF
		return errDemoted
	}
	if u := t.newUser.Load(); u != nil {
		keys, _ := t.row.AppendKeys(nil, t.args)
		if why, name := u.Check(t.row, t.args, keys); why != acl.Allowed {
			return "NOPERM " + refusalText(u.Name, why, name)
		}
	}
	return ""
}

// A servedWaiter holds a served waiter and the offsets of its reply in worker.late.
type servedWaiter struct {
	*waiter
	start, end int
}

// replyToServed replies to the served clients. It must run after the serving command has sent its messages. Otherwise a
// served client could publish something that overtakes those messages or that command's reply.
func (w *worker) replyToServed() {
	c := &w.late
	for _, x := range w.served {
		for i := 0; x.tracked && i < len(x.keys); i++ { // the change that served it has ended the tracking of the key
			w.server.tracking.Read(x.keys[i].Name, x.session.id)
		}
		x.reply(c.Buf[x.start:x.end])
	}
	clear(w.served)
	if w.served, c.Buf = w.served[:0], c.Buf[:0]; cap(c.Buf) > lateKept {
		w.served, c.Buf = nil, nil
	}
}

// lateKept limits the buffer of worker.late that is kept for reuse.
const lateKept = 64 << 10

// The method `wants` reports whether a key has the type that a blocked command needs. A key of another type leaves the
// command blocked, except for XREADGROUP, which then fails.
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

// end unregisters a waiter and sends its reply. The caller has claimed t.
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

// resumeWaiter ends a blocked command if its reply has arrived or its timeout has passed.
func (s *session) resumeWaiter() {
	t, w := s.waiter, s.worker
	if t == nil {
		return
	}
	switch {
	case t.done.Load():
		s.takeMail() // the reply may have arrived since the last takeMail
		s.waiter = nil
		w.stats.Note(t.row.ID, t.took, t.failed.Load())
		if int64(t.took) >= w.slowNS {
			w.noteSlow(t.row, t.args, t.took)
		}
	case (t.over.Load() || t.untilMS > 0 && w.call.LoopMS() >= t.untilMS) && s.GiveUp():
		w.stats.Note(t.row.ID, 0, false)
		if !t.silent {
			s.timeOut(t)
		}
	}
}

// GiveUp cancels a blocked command without a reply. It reports false if the command has been served.
func (s *session) GiveUp() bool {
	t := s.waiter
	if t == nil {
		return false
	}
	t.serving.Lock() // a loop that only tries the command has not served it
	defer t.serving.Unlock()
	if !t.claimed.CompareAndSwap(false, true) {
		return false
	}
	s.worker.server.waiters.Remove(t, t.keys, t.targets)
	s.waiter = nil
	return true
}

// timeOut writes the reply of a command that has timed out.
func (s *session) timeOut(t *waiter) {
	if t.row.Name == "waitaof" {
		writeSynced(&s.worker.call.Writer, t.synced.Load(), s.worker.server.syncedReplicas(t))
		return
	}
	if t.row.Name == "wait" {
		s.worker.call.Int(s.worker.server.replica.Replicas.Have(t.ackRequest) + t.confirmed.Load())
	} else {
		s.worker.call.NullArray()
	}
}

// unblock implements CLIENT UNBLOCK. It reports whether the client was blocked.
func (s *session) unblock(withError bool) bool {
	t := s.shown.waiter.Load()
	if withError {
		return t != nil && t.interrupt("UNBLOCKED client unblocked via CLIENT UNBLOCK")
	}
	return t != nil && t.interrupt("")
}

// interrupt ends a blocked command with an error or, if the text is empty, as if it had timed out. It returns false if
// the command has already ended.
func (t *waiter) interrupt(text string) bool {
	t.serving.Lock()
	defer t.serving.Unlock()
	if t.over.Load() || !t.claimed.CompareAndSwap(false, true) {
		return false
	}
	if text != "" {
		t.end([]byte("-" + text + "\r\n"))
		return true
	}
	t.over.Store(true)
	t.release()
	t.session.nudge()
	return true
}

// unblockDemoted ends the blocked commands of a server that now follows a new master, so that their clients look for
// that master.
func (srv *Server) unblockDemoted() {
	for _, s := range srv.clients.all() {
		if t := s.shown.waiter.Load(); t != nil && !t.inBackground {
			t.interrupt(errDemoted)
		}
	}
}

// postpone saves a request that arrives while clients are paused.
func (s *session) postpone(args [][]byte) {
	s.postponed = resp.CloneArgs(args)
	s.worker.server.postponed.Add(1)
}

// retrySoonMS is the interval at which a request is tried after retrySoon.
const retrySoonMS = 5

// retrySoon postpones a request that waits for something that does not resume the session.
func (s *session) retrySoon(args [][]byte) {
	s.postpone(args)
	s.retries = true
}

// forgetPostponed removes and returns the postponed request, or returns nil.
func (s *session) forgetPostponed() (args [][]byte) {
	if args = s.postponed; args != nil {
		s.postponed, s.needsFlash, s.retries = nil, false, false
		s.worker.server.postponed.Add(-1)
	}
	return args
}

// resumePostponed runs the postponed request if the pause is over.
func (s *session) resumePostponed() {
	w := s.worker
	if s.postponed == nil || s.needsFlash && s.fetches.Awaits() {
		return
	}
	if s.needsFlash = false; w.server.pause.active(w.SeenMS) {
		return
	}
	s.answer(s.forgetPostponed())
}

// clientDB returns the number by which clients select one of the store's databases.
func (srv *Server) clientDB(stored uint16) uint16 {
	if list := srv.env.Objects.Databases(); list != nil {
		if i := slices.Index(list, stored); i >= 0 {
			return uint16(i)
		}
	}
	return stored
}

// serveDatabases serves the clients that are blocked in databases that have been swapped or flushed. All keys are
// locked. Within a transaction or script, it leaves that work to serveReplaced.
func (w *worker) serveDatabases(databases ...uint16) {
	if w.locked {
		w.replaced = append(w.replaced, databases...)
		slices.Sort(w.replaced)
		w.replaced = slices.Compact(w.replaced)
		return
	}
	for _, k := range w.server.waiters.All() {
		if slices.Contains(databases, k.DB) {
			w.serveKey(k.DB, []byte(k.Name), true)
		}
	}
	w.space.Select(w.current.db)
}

// serveReplaced calls serveDatabases at the end of a transaction or script.
func (w *worker) serveReplaced() {
	if w.replaced != nil {
		w.serveDatabases(w.replaced...)
		w.replaced = nil
	}
}
