package redis

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/dump"
	"github.com/pandabeardb/panda/wire/redis/resp"
	"github.com/pandabeardb/panda/wire/redis/script"
)

// scriptRun describes the script that a worker runs, and implements script.Host. The worker reuses the struct for the
// next script, so other loops read only the fields `w` and `state`. Once the struct is stored in Server.busy it is
// never reused, and other loops may read all its fields.
type scriptRun struct {
	w            *worker
	state        atomic.Int64 // the start time (sinceStart), shifted left by runFlagBits, and the flags below
	name         string       // the function's name or the script's SHA
	readOnly     bool
	allowOOM     bool
	allowStale   bool
	args         [][]byte
	locked       [][]byte // some of the keys that the script has locked
	servesOthers bool     // the loop serves other clients during the script, so args is a copy
}

// The flags of scriptRun.state. If neither of the first two is set, the script has its locks but has not begun.
const (
	runsScript = 1 << iota
	runsFunction
	runWrote
	runKilled
	runFlagBits = iota
)

func (r *scriptRun) is(flag int64) bool { return r.state.Load()&flag != 0 }

func (r *scriptRun) lasts() time.Duration {
	return sinceStart() - time.Duration(r.state.Load()>>runFlagBits)
}

// setUnless sets a flag unless another is set, and reports whether it did. This ensures that a script is never killed
// after it has written data, and that a killed script never writes.
func (r *scriptRun) setUnless(flag, other int64) bool {
	for {
		old := r.state.Load()
		if old&other != 0 {
			return false
		}
		if r.state.CompareAndSwap(old, old|flag) {
			return true
		}
	}
}

// Run implements script.Host.
func (r *scriptRun) Run(c *command.Call, args [][]byte) (text string) {
	w := r.w
	row := w.server.table.Find(args)
	if text = r.refusalFor(row, args); text != "" {
		w.server.errors.NoteText(text)
		if row != nil {
			w.stats.Reject(row.ID)
		}
		return text
	}
	if row.Flags&command.Write != 0 && !r.is(runWrote) && !r.setUnless(runWrote, runKilled) {
		return "ERR " + errKilled.Error()
	}
	c.OnlyPops = c.OnlyPops && !changesMore(row)
	if row.NeedsAllKeys(args) {
		w.space.WidenToAll()
	} else {
		w.keys, _ = row.AppendKeys(w.keys[:0], args)
		for _, k := range w.keys {
			if k.Access&command.NotKey == 0 && !r.hasLocked(args[k.Arg]) && !w.space.Widen(args[k.Arg]) {
				return "ERR internal error: the script used an undeclared key, although it was classified as using only declared keys"
			}
		}
	}
	w.run(row, args)
	return ""
}

// maxComparedKeys limits the linear search for a name among a script's keys. With more keys, hashing the name is
// faster.
const maxComparedKeys = 8

// hasLocked reports whether a key is known to be locked because the script has declared it.
func (r *scriptRun) hasLocked(name []byte) bool {
	for _, key := range r.locked {
		if string(key) == string(name) {
			return true
		}
	}
	return false
}

// refusalFor returns the error if a script may not run a command, or else "".
func (r *scriptRun) refusalFor(row *command.Spec, args [][]byte) string {
	srv := r.w.server
	switch {
	case row == nil || row.Run == nil && row.Flags&command.NoScript == 0 && len(args) > 1:
		return "ERR Unknown Redis command called from script"
	case !row.ArityOK(len(args)):
		return "ERR Wrong number of args calling Redis command from script"
	case (row.Flags&command.NoScript != 0 || r.w.call.Redis70 && row.IsScriptableSince72()) && (row.Run == nil || !srv.debug.scripts.Load()):
		return "ERR This Redis command is not allowed from script"
	}
	if text := r.forbidden(row, args); text != "" {
		return text
	}
	if text := r.w.current.clusterRefusesScript(r.args, row, args); text != "" {
		return text
	}
	switch {
	case r.readOnly && srv.writes(row, args):
		return "ERR Write commands are not allowed from read-only scripts."
	case row.Flags&command.Write != 0 && !r.is(runWrote) && srv.lacksReplicas() && !r.w.current.follows:
		return errNoReplicas
	case row.Flags&command.Write != 0 && !r.is(runWrote) && srv.saving.failed.Load() && !r.w.current.follows:
		return dump.ErrUnsaved
	case row.Flags&command.Write != 0 && r.w.current.replicaRefuses(row.Flags) != "":
		return r.w.current.replicaRefuses(row.Flags)
	case r.allowStale && r.w.current.replicaRefuses(row.Flags|command.Loading) != "":
		return "ERR Can not execute the command on a stale replica"
	case row.Flags&command.DenyOOM != 0 && !r.allowOOM && !r.is(runWrote) && r.w.oom, row.Flags&command.Write != 0 && r.w.refusesWrites:
		return command.ErrMemory
	}
	return ""
}

func (r *scriptRun) forbidden(row *command.Spec, args [][]byte) string {
	s := r.w.current
	if s.user.Free() {
		return ""
	}
	r.w.keys, _ = row.AppendKeys(r.w.keys[:0], args)
	why, object := s.user.Check(row, args, r.w.keys)
	if why == acl.Allowed {
		return ""
	}
	s.logRefusal(why, object, "lua")
	if !r.w.call.Redis70 {
		return "ERR ACL failure in script: " + refusalText(s.user.Name, why, object)
	}
	text := "can't run this command or subcommand"
	switch why {
	case acl.ByKey:
		text = "can't access at least one of the keys mentioned in the command arguments"
	case acl.ByChannel:
		text = "can't publish to the channel mentioned in the command"
	}
	return "ERR The user executing the script " + text
}

// Borrows implements script.Host. Changes and events refer to their key names until the locks are released.
func (r *scriptRun) Borrows() bool { return len(r.w.space.Changes())+len(r.w.events) > 0 }

// MemoryLimit implements script.Host.
func (r *scriptRun) MemoryLimit() int { return int(r.w.scriptMemoryLimit()) }

// MayRun implements script.Host.
func (r *scriptRun) MayRun(args [][]byte) (may, known bool) {
	row, s := r.w.server.table.Find(args), r.w.current
	if row == nil || !row.ArityOK(len(args)) {
		return false, false
	}
	if s.user.Free() {
		return true, true
	}
	keys, _ := row.AppendKeys(nil, args)
	why, _ := s.user.Check(row, args, keys)
	return why == acl.Allowed, true
}

// levels maps the levels of redis.log to those of slog.
var levels = [...]slog.Level{script.LogDebug: slog.LevelDebug, script.LogVerbose: slog.LevelDebug, script.LogNotice: slog.LevelInfo, script.LogWarning: slog.LevelWarn}

// Log implements script.Host.
func (r *scriptRun) Log(level int, text string) {
	r.w.server.env.Logger.Log(context.Background(), levels[level], text, "from", "script")
}

// scriptEnd is the reason for ending a script, in Redis's words.
type scriptEnd string

func (e scriptEnd) Error() string { return string(e) }

const errKilled = scriptEnd("Script killed by user with SCRIPT KILL...")

// Poll implements script.Host.
func (r *scriptRun) Poll() error {
	srv := r.w.server
	if overdue := r.lasts() > time.Duration(srv.knobs.scriptBusyNS.Load()); overdue || srv.busy.Load() != nil {
		if !r.servesOthers { // the loop is about to reuse its input
			r.args, r.locked, r.servesOthers = resp.CloneArgs(r.args), nil, true
		}
		if overdue {
			srv.busy.CompareAndSwap(nil, r)
			r.abandonIfAsked()
		}
		r.w.serveOthers()
	}
	if r.is(runKilled) || srv.ending.Load() && r.lasts() > scriptGrace && !r.is(runWrote) {
		return errKilled
	}
	return nil
}

// abandonIfAsked never returns after SHUTDOWN NOSAVE if the script has changed data. The script keeps its locks and its
// group open, so that no log, replica or client gets half of its changes.
func (r *scriptRun) abandonIfAsked() {
	srv := r.w.server
	if srv.saving.atEnd.Load() != unsaved || !r.is(runWrote) {
		return
	}
	select {
	case srv.abandoned <- struct{}{}:
	default: // another script was first
	}
	select {}
}

// Abandoned receives a value if a shutdown has left a script unfinished. Its loop never ends then, and the process must
// exit without closing the keyspace.
func (srv *Server) Abandoned() <-chan struct{} { return srv.abandoned }

// scriptGrace is how long a script may keep running while the server stops. If a script has changed data, it runs to
// completion, because its changes cannot be undone; but see abandonIfAsked.
const scriptGrace = time.Second

// EndScripts makes running scripts end soon, because the server is stopping.
func (srv *Server) EndScripts() { srv.ending.Store(true) }
