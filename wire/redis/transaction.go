package redis

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A transaction holds the commands that a client has queued since MULTI.
type transaction struct {
	commands   []queued
	failed     bool          // a request was refused, so EXEC fails
	flags      command.Flags // the union of the commands' flags
	lacks      command.Flags // the flags that at least one command lacks
	scripts    bool          // a command is a script
	libraries  bool          // a command changes function libraries
	subscribes bool          // a command changes subscriptions
	bytes      int           // see storedBytes
	writes     bool          // a command may change data, and so be sent to replicas
	storesLate bool          // a script without flags follows a write, so it may need memory after the first change

	// Buffers for the arguments of the first commands. They never grow.
	words [][]byte
	text  []byte
}

// A worker reuses its transactions, so that one with a few short commands allocates nothing.
const (
	transactionWords     = 32
	transactionTextBytes = 512
	spareTransactionsMax = 64
)

func (w *worker) newTransaction() *transaction {
	last := len(w.spareTransactions) - 1
	if last < 0 {
		return &transaction{words: make([][]byte, 0, transactionWords), text: make([]byte, 0, transactionTextBytes)}
	}
	t := w.spareTransactions[last]
	w.spareTransactions = slices.Delete(w.spareTransactions, last, last+1)
	return t
}

// releaseTransaction keeps t for reuse. The bytes of its arguments stay valid until the running request ends.
func (w *worker) releaseTransaction(t *transaction) {
	if len(w.spareTransactions) < spareTransactionsMax && len(t.commands) <= transactionWords {
		clear(t.commands)
		*t = transaction{commands: t.commands[:0], words: t.words[:0], text: t.text[:0]}
		w.spareTransactions = append(w.spareTransactions, t)
	}
}

// cloneArgs copies a request, into the transaction's buffers if it fits.
func (t *transaction) cloneArgs(args [][]byte) [][]byte {
	words, text := t.words, t.text
	for _, arg := range args {
		if len(words) == cap(words) || len(arg) > cap(text)-len(text) {
			return resp.CloneArgs(args)
		}
		text = append(text, arg...)
		words = append(words, slices.Clip(text[len(text)-len(arg):]))
	}
	t.words, t.text = words, text
	return slices.Clip(words[len(words)-len(args):])
}

type queued struct {
	row  *command.Spec
	args [][]byte
	user *acl.User // the user of a forwarded request; nil: the session's user
}

// A watchedKey is the state of a key when WATCH named it.
type watchedKey struct {
	db      uint16
	name    []byte
	version uint64
	swaps   int // how often its database had been swapped
	mark    *watchMark
}

// queue keeps a request until EXEC.
func (t *transaction) queue(srv *Server, row *command.Spec, args [][]byte, user *acl.User) {
	flags := srv.requestFlags(row, args)
	writes := srv.writes(row, args)
	t.storesLate = t.storesLate || t.writes && writes && row.Scripts && flags&command.Write == 0
	t.writes = t.writes || writes
	t.commands = append(t.commands, queued{row, t.cloneArgs(args), user})
	if row.Flags&command.DenyOOM != 0 || row.Scripts {
		t.bytes += storedBytes(args)
	}
	t.scripts = t.scripts || row.Scripts
	t.libraries = t.libraries || row.Flags&command.Write != 0 && strings.HasPrefix(row.Name, "function|")
	t.subscribes = t.subscribes || row.Subscribes
	if changesRole(row) { // Sentinel sends it in a transaction
		flags |= command.Loading
	}
	t.flags |= flags
	t.lacks |= ^flags
}

// onlyPops reports whether the transaction changes nothing except by pops and scripts.
func (t *transaction) onlyPops() bool {
	return !slices.ContainsFunc(t.commands, func(q queued) bool { return !q.row.Scripts && changesMore(q.row) })
}

func multi(c *command.Call) {
	s := of(c)
	if s.tx != nil {
		c.Error("ERR MULTI calls can not be nested")
		return
	}
	s.tx = s.worker.newTransaction()
	c.OK()
}

func discard(c *command.Call) {
	s := of(c)
	if s.tx == nil {
		c.Error("ERR DISCARD without MULTI")
		return
	}
	s.tx = nil
	s.unwatch()
	c.OK()
}

// DiscardTransaction ends the client's transaction without a reply.
func (s *session) DiscardTransaction() {
	s.tx, s.track.caching = nil, 0
	s.unwatch()
	s.show(nil)
}

func unwatch(c *command.Call) {
	of(c).unwatch()
	c.OK()
}

// watch records the versions of the command's keys. Those keys are locked.
func watch(c *command.Call) {
	s := of(c)
	if s.tx != nil {
		c.Error("ERR WATCH inside MULTI is not allowed")
		return
	}
	for _, name := range c.Args[1:] {
		if !s.watches(name) {
			k := watchedKey{db: s.db, name: slices.Clone(name), version: c.Space.Version(name), swaps: s.worker.server.swaps[s.db]}
			k.mark = s.worker.server.newWatchMark(s.db, name, k.version != 0)
			s.addWatched(k)
		}
	}
	c.OK()
}

// exec runs the queued commands while all their keys are locked.
func exec(c *command.Call) {
	s := of(c)
	w, t, watched := s.worker, s.tx, s.watched
	if t == nil {
		c.Error("ERR EXEC without MULTI")
		return
	}
	s.tx, s.watched, s.watchedIndex = nil, nil, nil
	defer w.server.forgetWatched(watched)
	defer w.releaseTransaction(t)
	if t.failed {
		c.Error("EXECABORT Transaction discarded because of previous errors.")
		return
	}
	if w.lockTransaction(t, watched); t.subscribes {
		defer w.unlockMessages(w.lockMessages())
		w.server.hub.Hold(true)
		defer w.server.hub.Hold(false)
	}
	if !w.unchanged(watched) {
		c.NullArray()
		w.unlock(nil)
		return
	}
	if text := w.recallQueued(t); text != "" {
		c.Error("EXECABORT Transaction discarded because of: " + text)
		w.unlock(nil)
		return
	}
	if stream := w.server.env.Effects; t.libraries && stream != nil {
		stream.HoldGroup(w.Handle.Number())
	}
	row, args, errors := c.Row, c.Args, c.Errors
	start, wait := c.Start, c.MayWait
	c.Array(len(t.commands))
	w.locked, w.timeUS, c.MayWait, c.OnlyPops = true, 0, false, c.Tracked && t.onlyPops()
	made := w.made.Load()
	w.refusesWrites = w.oom && t.storesLate && !w.server.isNearLimit()
	for _, q := range t.commands {
		// A script without flags may run although memory is full, and fails only when it tries to store something. The
		// transaction follows the same rule as such a script. After the transaction's first change, all later changes are
		// admitted.
		// If a write is refused before the first change, all later writes are refused too.
		if w.oom && (len(w.space.Changes()) > 0 || w.made.Load() != made) {
			w.oom = false
		}
		if w.refusesWrites && q.row.Flags&command.Write != 0 {
			c.Error(command.ErrMemory)
			w.server.errors.NoteText(command.ErrMemory)
			continue
		}
		if !s.user.Free() {
			if text := s.forbidden(q.row, q.args, "multi"); text != "" {
				_, why, _ := strings.Cut(text, " ")
				text = "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
					"This command is no longer allowed for the following reason: " + why
				c.Error(text)
				w.server.errors.NoteText(text)
				continue
			}
		}
		if q.user == nil {
			w.run(q.row, q.args)
		} else {
			own := s.user
			s.user = q.user
			w.run(q.row, q.args)
			s.user = own
		}
		w.refusesWrites = w.refusesWrites || w.oom && q.row.Scripts && len(w.space.Changes()) == 0 && bytes.HasPrefix(c.Buf[c.Start:], []byte("-OOM"))
	}
	s.deliveries.releaseHeld(c)
	w.locked, w.refusesWrites = false, false
	w.serveReplaced()
	w.unlock(nil)
	c.Begin(row, args)
	c.Start, c.MayWait, c.Errors = start, wait, errors // the commands' errors do not count as EXEC's
}

// lockTransaction locks the keys of all queued commands, and the watched keys.
func (w *worker) lockTransaction(t *transaction, watched []watchedKey) {
	w.names = w.names[:0]
	for _, k := range watched {
		w.names = append(w.names, k.name)
	}
	widens, countsSubscribers := t.libraries, false
	for _, q := range t.commands {
		if q.row.NeedsAllKeys(q.args) || q.row.Subscribes {
			w.space.LockEvery(w.call.NowMS)
			return
		}
		widens = widens || q.row.Scripts || q.row.Walks
		countsSubscribers = countsSubscribers || q.row.CountsSubscribers
		w.keys, _ = q.row.AppendKeys(w.keys[:0], q.args)
		for _, k := range w.keys {
			w.names = append(w.names, q.args[k.Arg])
		}
	}
	switch {
	case !widens && !countsSubscribers:
		w.lockNames()
	case widens || !w.lockConfined():
		w.space.LockWidening(w.names, w.call.NowMS)
	}
}

// The method `unchanged` reports whether no watched key has changed.
func (w *worker) unchanged(watched []watchedKey) bool {
	defer w.space.Select(w.current.db)
	for _, k := range watched {
		w.space.Select(k.db)
		swapped := k.version != 0 && w.server.swaps[k.db] != k.swaps
		if swapped || w.space.Version(k.name) != k.version || k.mark.changed.Load() {
			return false
		}
	}
	return true
}
