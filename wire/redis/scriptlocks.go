package redis

import (
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/script"
)

// A script cannot be undone, so two scripts that lock keys on demand could deadlock. Only one such script runs at a
// time. A script is confined if its code shows that it uses only its declared keys (script.KeyUse). A confined script
// locks those keys first, and runs in parallel with other confined scripts.

// confinedCode is the confined script or function for which the worker has locked keys.
type confinedCode struct {
	script   *script.Script
	function *script.Function
}

// findConfined returns the script or function that a request is about to run, if it is confined. A script is not
// confined in its first EVAL.
func (w *worker) findConfined(row *command.Spec, args [][]byte) (code confinedCode) {
	srv := w.server
	switch row.Name {
	case "fcall", "fcall_ro":
		if f := srv.libraries.Find(args[1]); f != nil && f.KeyUse.IsConfined(srv.table) {
			code.function = f
		}
		return code
	case "eval", "eval_ro":
		code.script = w.scripts.FindText(&srv.scripts, args[1])
	default:
		code.script = w.scripts.Find(&srv.scripts, args[1])
	}
	if code.script == nil || !code.script.KeyUse.IsConfined(srv.table) {
		return confinedCode{}
	}
	return code
}

// lockScript locks the declared keys of a script, which are w.keys, and announces the script.
func (w *worker) lockScript(row *command.Spec, args [][]byte) bool {
	w.names = w.names[:0]
	for _, k := range w.keys {
		w.names = append(w.names, args[k.Arg])
	}
	if code := w.findConfined(row, args); code != (confinedCode{}) {
		if w.lockConfined() {
			w.confined = code
			w.announceScript()
			return true
		}
		if w.gaveUp != nil {
			return false
		}
	}
	if !w.space.LockWidening(w.names, w.call.NowMS) {
		return false
	}
	w.announceScript()
	return true
}

// lockConfined locks w.names for a confined script. It fails if serving a blocked client may change other keys.
func (w *worker) lockConfined() bool {
	if w.server.waiters.Move() || !w.space.LockConfined(w.names, w.call.NowMS) {
		return false
	}
	if w.server.waiters.Move() {
		w.space.Unlock()
		return false
	}
	return true
}

// announceScript tells the other loops that this loop is about to run a script.
func (w *worker) announceScript() {
	if w.script == nil {
		w.script = &scriptRun{w: w}
	}
	w.script.state.Store(int64(sinceStart()) << runFlagBits)
	w.running.Store(w.script)
	if w.confined == (confinedCode{}) {
		w.server.running.Store(w.script)
	}
}

// endScript undoes announceScript. A second call does nothing.
func (w *worker) endScript() {
	if w.running.Load() == nil {
		return
	}
	if w.running.Store(nil); w.confined == (confinedCode{}) {
		w.server.running.Store(nil)
	}
	w.confined = confinedCode{}
}

// oldestScript returns the script that has run longest, or nil if none runs.
func (srv *Server) oldestScript() (oldest *scriptRun) {
	for _, w := range srv.workers {
		if r := w.running.Load(); r != nil && (oldest == nil || r.state.Load() < oldest.state.Load()) {
			oldest = r
		}
	}
	return oldest
}

// hasSlowScript reports whether a script has run so long that background work must not wait for its locks. Such work
// cannot wait for a moment without any script, because a busy server with many loops has none.
func (srv *Server) hasSlowScript() bool {
	r := srv.oldestScript()
	return r != nil && (r.lasts() >= scriptPatience || srv.busy.Load() != nil)
}
