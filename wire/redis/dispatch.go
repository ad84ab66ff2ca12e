package redis

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/dump"
)

// The method `do` answers one request. It checks whether the request is allowed, and then calls worker.run to execute
// it.
func (s *session) do(args [][]byte) {
	w := s.worker
	row := w.row
	if w.row = nil; row == nil {
		if row = w.server.table.Find(args); row == nil && s.follows { // rename-command must not stop replication
			row = w.server.table.FindOriginal(args)
		}
	}
	if !command.Names(row, args) || row.Run == nil {
		s.doUnknown(row, args)
		return
	}
	if !row.ArityOK(len(args)) {
		s.refuse(row, "ERR wrong number of arguments for '"+row.Name+"' command")
		return
	}
	if (w.server.running.Load() != nil || w.server.busy.Load() != nil) && row.Flags&command.AllowBusy == 0 {
		if r := w.awaitScript(); r != nil {
			s.refuseAsBusy(row, args, r)
			return
		}
	}
	if limit := w.server.knobs.smallLimit.Load(); limit != nil {
		mark := len(w.call.Buf)
		w.holdLimit(limit)
		s.preceding = append(append(s.preceding, w.call.Buf[mark:]...), s.deferred...) // publish the events of evicted keys
		w.call.Buf, s.pushed, s.deferred = w.call.Buf[:mark], nil, nil
	}
	if w.oom = false; !s.isUnrestricted() || (row.Flags&command.DenyOOM != 0 || row.Scripts) && (!w.Handle.HasRoom() || s.request.IsLong()) {
		if text := s.refusalFor(row, args); text != "" {
			s.refuse(row, text)
			return
		}
		if w.server.replica.IsCatchingUp() && s.needsAllData(row) {
			s.retrySoon(args)
			return
		}
	}
	if w.server.tracking.Any() {
		w.limitTracking()
	}
	if w.server.pause.untilMS.Load() != 0 && w.server.holds(row, args, s.tx, w.SeenMS) && !s.isAcknowledgement(row) {
		s.postpone(args)
		return
	}
	if s.tx != nil && !endsTransaction(row) {
		s.tx.queue(w.server, row, args, s.forwardedUser)
		w.call.Simple("QUEUED")
		return
	}
	if w.Logs() || w.server.env.Tier != nil {
		if ok, text := s.ready(row, args); text != "" {
			s.refuse(row, text)
			return
		} else if !ok {
			s.postpone(args)
			return
		}
	}
	w.run(row, args)
}

// doUnknown answers a request that does not name a Redis command.
func (s *session) doUnknown(row *command.Spec, args [][]byte) {
	switch {
	case command.IsHTTP(args[0]):
		s.refuseHTTP()
	case s.trusted && len(args) > 3 && string(args[0]) == command.AsUser:
		s.doAsUser(args)
	default:
		s.refuse(nil, command.Unknown(row, args))
	}
}

// httpLogEveryMS is the minimum interval between warnings about HTTP requests, so that a web page cannot fill the log.
const httpLogEveryMS = 60_000

// refuseHTTP closes the connection of an HTTP client without a reply.
func (s *session) refuseHTTP() {
	s.closing = true
	srv, now := s.worker.server, s.worker.SeenMS
	if last := srv.httpLoggedMS.Load(); now-last >= httpLogEveryMS && srv.httpLoggedMS.CompareAndSwap(last, now) {
		srv.env.Logger.Warn("Possible SECURITY ATTACK: an HTTP request (POST or Host:) reached Redis's port, and its connection was closed", "client", s.address())
	}
}

// The method `refuse` answers a rejected request with an error.
func (s *session) refuse(row *command.Spec, text string) {
	s.writeRefusal(&s.worker.call, s.refused(row, text))
}

// writeRefusal writes the error for a rejected request. A replica would take the error for a part of its dump or
// stream, so it is disconnected instead.
func (s *session) writeRefusal(c *command.Call, text string) {
	if !s.syncing.Follows() {
		c.Error(text)
		return
	}
	s.closing = true
	s.worker.server.env.Logger.Warn("Replica closed: its request was refused", "id", s.id, "addr", s.address(), "error", text)
}

// isAcknowledgement reports whether a request is a replica's REPLCONF. A pause must not
// postpone it, because a session that waits sends no pings.
func (s *session) isAcknowledgement(row *command.Spec) bool {
	return row.Name == "replconf" && s.syncing.Follows()
}

// The method `refused` counts a rejected request and returns the error for the client. If the request was meant for a
// transaction, that transaction fails.
func (s *session) refused(row *command.Spec, text string) string {
	w := s.worker
	if s.refusal = ""; s.tx != nil {
		s.tx.failed = true
	}
	if row != nil {
		w.stats.Reject(row.ID)
		if row.Name == "exec" && s.tx != nil {
			s.tx = nil
			s.unwatch()
			text = "EXECABORT Transaction discarded because of: " + text
		}
	}
	if s.tx == nil {
		s.track.caching = 0 // CLIENT CACHING was meant for this request
	}
	w.server.errors.NoteText(text)
	return text
}

const (
	errNoAuth     = "NOAUTH Authentication required."
	errInMulti    = "ERR Command not allowed inside a transaction"
	errNoReplicas = "NOREPLICAS Not enough good replicas to write."
)

// isUnrestricted reports whether the client may run any command, provided that there is memory. This is the usual case.
func (s *session) isUnrestricted() bool {
	srv := s.worker.server
	return s.authenticated && !s.follows && s.refusal == "" && s.tx == nil && s.user.Free() && !s.subs.any() &&
		srv.knobs.smallLimit.Load() == nil && !srv.lacksReplicas() && !srv.saving.failed.Load() && srv.replica.IsSettledMaster()
}

// needsAllData reports whether a request must wait until a promoted replica has applied its former master's last
// changes. Those changes would otherwise overwrite newer writes.
func (s *session) needsAllData(row *command.Spec) bool {
	switch {
	case s.follows || s.trusted || row.Name == "ping" || changesRole(row):
		return false
	case s.tx != nil:
		return row.Name == "exec" && s.tx.lacks&command.Loading != 0
	}
	return row.Flags&(command.Loading|command.AllowBusy) == 0 // the changes may be waiting for SCRIPT KILL
}

// changesRole reports whether a command is REPLICAOF, which a replica runs in any state.
func changesRole(row *command.Spec) bool { return row.Name == "replicaof" || row.Name == "slaveof" }

// refusalFor returns the error if the client may not run a command now, or else "".
func (s *session) refusalFor(row *command.Spec, args [][]byte) string {
	srv, flags := s.worker.server, row.Flags
	if row.Name == "exec" && s.tx != nil {
		flags = (flags | s.tx.flags) &^ (s.tx.lacks & (command.Loading | command.Stale))
	}
	switch {
	case s.refusal != "":
		return s.refusal
	case s.halted != "":
		return s.halted
	case s.shown.follows.Load() && s.InCluster(): // the node was a replica when it joined
		return command.ErrReplicaInCluster
	case !s.authenticated && row.Flags&command.NoAuth == 0:
		return errNoAuth
	case s.tx != nil && row.Flags&command.NoMulti != 0:
		return errInMulti
	case !s.user.Free():
		if text := s.forbidden(row, args, "toplevel"); text != "" {
			return text
		}
	}
	if row.Scripts && (s.tx != nil || srv.saving.failed.Load() || srv.replica.Active()) { // otherwise the check in worker.refuses is sufficient
		flags = srv.requestFlags(row, args)
	}
	s.admit(row, flags, args)
	switch {
	case flags&command.DenyOOM != 0 && s.worker.oom:
		return command.ErrMemory
	case s.follows: // the master has already accepted the command
	case flags&command.Write != 0 && srv.lacksReplicas():
		return errNoReplicas
	case flags&command.Write != 0 && srv.saving.failed.Load():
		return dump.ErrUnsaved
	}
	if text := s.replicaRefuses(flags); text != "" && !changesRole(row) && !(row.Name == "flushall" && srv.replica.IsPartialMaster()) {
		return text
	}
	if !s.resp3 && s.subs.any() && !whileSubscribed(row) {
		return "ERR Can't execute '" + strings.ToLower(string(args[0])) + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
	}
	return ""
}

// The method `forbidden` returns the error if the user's ACL rules forbid a request, or else "".
func (s *session) forbidden(row *command.Spec, args [][]byte, context string) string {
	w := s.worker
	w.keys, _ = row.AppendKeys(w.keys[:0], args)
	why, object := s.user.Check(row, args, w.keys)
	if why == acl.Allowed {
		return ""
	}
	if s.tx != nil {
		context = "multi"
	}
	s.logRefusal(why, object, context)
	if w.call.Redis70 {
		return refusalText70(why, object)
	}
	return "NOPERM " + refusalText(s.user.Name, why, object)
}

// refusalText returns the error text for an ACL refusal.
func refusalText(user string, why acl.Reason, object string) string {
	switch why {
	case acl.ByKey:
		return "No permissions to access a key"
	case acl.ByChannel:
		return "No permissions to access a channel"
	}
	return "User " + user + " has no permissions to run the '" + object + "' command"
}

// refusalText70 is refusalText in the wording of Redis 7.0.
func refusalText70(why acl.Reason, object string) string {
	switch why {
	case acl.ByKey:
		return "NOPERM this user has no permissions to access one of the keys used as arguments"
	case acl.ByChannel:
		return "NOPERM this user has no permissions to access one of the channels used as arguments"
	}
	return "NOPERM this user has no permissions to run the '" + object + "' command"
}

// run runs a command with its keys locked, serves the clients that are blocked on those keys, and sends notifications.
func (w *worker) run(row *command.Spec, args [][]byte) {
	c := &w.call
	c.Begin(row, args)
	if w.locked {
		w.runWithin(row, args)
		return
	}
	srv, failed, session, from := w.server, c.Errors, w.current, w.clock
	w.mayGiveUp = true
	keyed := w.lock(row, args)
	w.mayGiveUp = false
	if busy := w.gaveUp; busy != nil {
		w.gaveUp = nil
		session.refuseAsBusy(row, args, busy)
		return
	}
	if row.Scripts && srv.monitors.any() {
		session.sendToMonitors(row, args) // before the commands that the script calls
	}
	if w.Observes {
		w.observe(row, args)
	}
	if row.ReadsFirst && keyed {
		w.countSources(args)
	}
	if !keyed || srv.env.Tier == nil {
		row.Run(c)
	} else if text := w.recallLocked(row, args); text == "" {
		row.Run(c)
	} else {
		c.Error(text)
	}
	if keyed && row.Flags&command.ReadOnly != 0 {
		w.countReads(row, args)
	} else if keyed {
		w.endCommand()
	}
	if c.Waits {
		session.wait(row, args)
	}
	if session.track.on { // the keys are still locked, so they cannot have changed
		w.noteRead(row, args)
	}
	if keyed {
		if row.Scripts {
			w.endScript()
		}
		w.unlock(c.Events)
	}
	if w.countsSubscribers {
		w.endCounting()
	}
	w.done(row, args, c.Errors != failed)
	if keyed && !row.Walks {
		w.Handle.NoteHold(w.clock - from)
	}
	if srv.monitors.any() {
		session.feedMonitors(row, args)
	}
	if len(w.stale) > 0 || w.emptied {
		w.sendInvalidations()
	}
	if srv.debug.passive.Load() {
		w.processEndedKeys()
	}
}

// runWithin is like the method `run`, for a command inside EXEC or a script, whose keys are already locked.
func (w *worker) runWithin(row *command.Spec, args [][]byte) {
	c, session := &w.call, w.current
	failed := c.Errors
	if w.Observes {
		w.keys, _ = row.AppendKeys(w.keys[:0], args)
		w.observe(row, args)
	}
	if row.Flags&command.DenyOOM != 0 {
		w.space.MakeRoomFor(args)
	}
	start, overflow := len(c.Buf), c.Overflow
	if row.ReadsFirst {
		w.keys, _ = row.AppendKeys(w.keys[:0], args)
		w.countSources(args)
	}
	row.Run(c)
	if c.Scripted && c.Overflow { // the script uses the reply, so it must be complete
		c.Buf, c.Overflow = c.Buf[:start], overflow
		c.Error("OOM the command was executed, but its reply is larger than the free memory")
	}
	if row.Flags&command.ReadOnly != 0 {
		w.keys, _ = row.AppendKeys(w.keys[:0], args)
		w.countReads(row, args)
	}
	w.endCommand()
	if w.server.tracking.Any() {
		w.noteRemainingChanges()
	}
	if session.track.on {
		w.noteRead(row, args)
	}
	w.keep(session.db, c.Events)
	w.done(row, args, c.Errors != failed)
	session.feedMonitors(row, args)
}

// endCommand stores the containers that the command has created. If that fails, the error replaces the reply.
func (w *worker) endCommand() {
	if err := w.space.End(); err != nil {
		c := &w.call
		c.Buf, c.Events = c.Buf[:c.Start], c.Events[:0]
		c.Fail(err)
	}
}

// lock locks the keys that a request needs, and reports whether it locked any. It may stop waiting for the locks and
// fail; see the method `patience`.
func (w *worker) lock(row *command.Spec, args [][]byte) bool {
	w.keys, _ = row.AppendKeys(w.keys[:0], args)
	switch {
	case len(w.keys) == 1 && w.keys[0].Access&command.NotKey == 0 && !row.Everything && !row.Scripts && !w.server.waiters.Move():
		name := args[w.keys[0].Arg]
		w.SampleName(w.current.db, name)
		if locked := w.space.Lock(name, w.call.NowMS); !locked || !w.server.waiters.Move() {
			return locked
		}
		w.space.Unlock() // a client has blocked in the meantime, perhaps on this key
	case row.Scripts:
		return w.lockScript(row, args)
	case len(w.keys) == 0 || w.keys[0].Access&command.NotKey != 0:
		return row.Walks && w.space.LockWidening(nil, w.call.NowMS)
	}
	w.names = w.names[:0]
	for _, k := range w.keys {
		w.SampleName(w.current.db, args[k.Arg])
		w.names = append(w.names, args[k.Arg])
	}
	if row.NeedsAllKeys(args) {
		return w.space.LockEvery(w.call.NowMS)
	}
	return w.lockNames()
}

// lockNames locks the keys in w.names. It also locks the keys that would change if the clients blocked on those keys
// were served. It cannot miss a client that blocks in the meantime, because that client must lock one of these keys.
func (w *worker) lockNames() bool {
	for range lockTries {
		if locked := w.space.LockAll(w.names, w.call.NowMS); !locked || !w.server.waiters.Move() {
			return locked
		}
		n := len(w.names)
		if w.names = w.server.waiters.AppendTargets(w.names); len(w.names) == n {
			return true
		}
		w.space.Unlock()
	}
	return w.space.LockEvery(w.call.NowMS)
}

// lockTries is how many times lockNames extends its set of keys for blocked clients before it locks all keys.
const lockTries = 8

// noteRemainingChanges collects invalidations for the changes made since the previous command under the same locks.
func (w *worker) noteRemainingChanges() {
	changes := w.space.Changes()
	w.noteChanges(changes[w.noted:])
	w.noted = len(changes)
}

// unlock finishes a command that has locked keys: it serves blocked clients, publishes events and releases the locks.
func (w *worker) unlock(events []command.Event) {
	srv := w.server
	if srv.waiters.Any() {
		w.serveWaiters()
	}
	w.space.End()
	if changes := w.space.Changes(); len(changes) > 0 {
		made := 0
		for i := range changes {
			made += max(changes[i].Elements, 1)
		}
		w.made.Add(int64(made))
		if srv.absences.Any() || srv.presences.Any() {
			srv.markWatched(changes[w.resolved:])
		}
		if srv.knobs.events.Load()&uint32(command.ClassNew) != 0 {
			w.noteNew(changes[w.resolved:], events)
		}
		if srv.tracking.Any() {
			w.noteRemainingChanges()
		}
	}
	w.noted, w.resolved = 0, 0
	if len(w.fresh) > 0 {
		events = withNewKeys(slices.Concat(events, w.events), w.fresh)
		w.fresh, w.events, w.heldBytes = w.fresh[:0], w.events[:0], 0
	}
	if srv.hub.Any() || len(w.events) > 0 {
		w.publishAll(events)
	}
	if len(w.served) > 0 {
		w.replyToServed()
	}
	w.space.Unlock()
}

// The method `done` counts a command that has run.
func (w *worker) done(row *command.Spec, args [][]byte, failed bool) {
	now := sinceStart()
	took := now - w.clock
	if w.clock = now; now >= w.staleAt {
		w.advanceTime(now)
	}
	if w.call.Waits {
		return // resumeWaiter counts a blocked command
	}
	w.stats.Note(row.ID, took, failed)
	if failed && !w.call.Counted {
		w.server.errors.NoteReply(w.call.Buf[w.call.Start:])
	}
	if int64(took) >= w.slowNS {
		w.noteSlow(row, args, took)
	}
}
