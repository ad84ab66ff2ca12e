package redis

import (
	"runtime"
	"time"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Interrupts implements wire.Interrupting. While a script runs for too long, other clients get BUSY errors.
func (s *session) Interrupts() bool { return s.worker.server.busy.Load() != nil }

// feedBusy replaces Feed while this loop runs a script for too long. It must not use the worker's call and keys, which
// belong to the script.
func (s *session) feedBusy(in []byte, out *wire.Out) (used int, next wire.Next) {
	nowMS := s.worker.server.env.UnixMS(out.NowMS)
	c := &command.Call{Session: s, NowMS: nowMS, StepMS: nowMS - out.NowMS}
	c.Buf, c.RESP3 = out.Buf, s.resp3
	defer func() { out.Buf = c.Buf }()
	if s.denied {
		c.Error(errProtected)
		return len(in), wire.Close
	}
	for used < len(in) && !s.waits() {
		n, whole, err := s.request.Parse(in[used:])
		used += n
		if err != nil {
			c.Error("ERR " + err.Error())
			return len(in), wire.Close
		}
		if !whole {
			break
		}
		if args := s.request.Args; len(args) > 0 {
			s.answerBusy(c, args)
		}
		if s.closing {
			return len(in), wire.Close
		}
	}
	s.left = s.left || s.waits() && used < len(in)
	return used, s.rest(out)
}

// answerBusy answers one request while a script is busy.
func (s *session) answerBusy(c *command.Call, args [][]byte) {
	srv, text := s.worker.server, ""
	row, busy := srv.table.Find(args), srv.busy.Load()
	switch {
	case s.follows:
		s.retrySoon(args)
		return
	case command.IsHTTP(args[0]):
		s.refuseHTTP()
		return
	case row == nil || row.Run == nil:
		text = command.Unknown(row, args)
	case !row.ArityOK(len(args)):
		text = "ERR wrong number of arguments for '" + row.Name + "' command"
	case !s.authenticated && row.Flags&command.NoAuth == 0:
		text = errNoAuth
	case !whileBusy(row):
		text = busy.busyText()
	case !s.user.Free() && row.Flags&command.NoAuth == 0:
		keys := s.worker.keys
		s.worker.keys = nil // the interrupted command still needs them
		text = s.forbidden(row, args, "toplevel")
		s.worker.keys = keys
	}
	if text != "" {
		s.writeRefusal(c, s.refused(row, text))
		return
	}
	c.Begin(row, args)
	row.Run(c)
}

// refuseAsBusy refuses a request because of a busy script. A master's command waits instead, or it would be lost.
func (s *session) refuseAsBusy(row *command.Spec, args [][]byte, script *scriptRun) {
	if s.follows {
		s.retrySoon(args)
	} else {
		s.refuse(row, script.busyText())
	}
}

// whileBusy reports whether a command may run while a script is busy. Such commands deal with the script or affect only
// their own client.
func whileBusy(r *command.Spec) bool {
	switch r.Name {
	case "script|kill", "function|kill", "function|stats", "shutdown", "auth", "hello", "quit", "multi", "discard", "unwatch", "replconf":
		return true
	}
	return false
}

const (
	// scriptPatience is how long a script may run before all other requests wait for it. They wait because the script
	// may lock more keys.
	scriptPatience = 50 * time.Millisecond
	// lockSpins is the number of times that a loop retries a lock without pausing. Most locks are released quickly.
	lockSpins = 200
	// lockYields is the number of times that a loop then lets other goroutines run, before it sleeps.
	lockYields = 100
)

// awaitScript waits for another loop's long-running script until the script ends or is declared busy.
func (w *worker) awaitScript() (busy *scriptRun) {
	srv := w.server
	for r := srv.running.Load(); r != nil && r.w != w && r.lasts() >= scriptPatience && srv.busy.Load() == nil; r = srv.running.Load() {
		time.Sleep(time.Millisecond)
		w.advanceTime(sinceStart())
	}
	return srv.busy.Load()
}

// patience implements slab.Handle.Patience for the loop: it backs off while the loop waits for a lock. The lock's
// holder may be a busy script that never ends. In that case the waiting request is refused if that is still possible.
// Otherwise the loop answers its other clients while it waits.
func (w *worker) patience(times int) bool {
	if busy := w.server.busy.Load(); busy != nil {
		if w.mayGiveUp {
			w.gaveUp = busy
			return false
		}
		w.serveOthers()
	}
	switch {
	case times < lockSpins: // spin without Gosched, which would take the scheduler's global lock
	case times < lockSpins+lockYields:
		runtime.Gosched()
	default:
		time.Sleep(min(time.Duration(times-lockSpins)*time.Microsecond, time.Millisecond))
		w.advanceTime(sinceStart())
	}
	return true
}

// serveOthers serves the loop's other clients in the middle of a long turn.
func (w *worker) serveOthers() {
	if w.current == nil { // a tick needs a session too, so that the clients get feedBusy
		w.current = &session{worker: w, peer: wire.Peer{FD: -1}}
		defer func() { w.current = nil }()
	}
	w.server.env.Breathe(w.Index, w.current.peer.FD)
}

// busyText returns the error that other clients get while a script runs for too long.
func (r *scriptRun) busyText() string {
	if r != nil && r.is(runsFunction) { // r is nil if the script has just ended
		return "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."
	}
	return "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
}

func killScript(c *command.Call, function bool) {
	srv := of(c).worker.server
	r := srv.busy.Load()
	if r == nil {
		r = srv.oldestScript()
	}
	switch {
	case r == nil || !r.is(runsScript|runsFunction):
		c.Error("NOTBUSY No scripts in execution right now.")
	case r.is(runsFunction) != function:
		c.Error(r.busyText())
	case !r.setUnless(runKilled, runWrote):
		c.Error("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	default:
		c.OK()
	}
}
