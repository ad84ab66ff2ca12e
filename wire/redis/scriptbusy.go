package redis

import (
	"runtime"
	"time"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Interrupts implements wire.Interrupting: while a script runs for too long, others are told so.
func (s *session) Interrupts() bool { return s.worker.server.busy.Load() != nil }

// feedBusy is Feed while this loop runs a script for too long. The worker's call and keys are the script's.
func (s *session) feedBusy(in []byte, out *wire.Out) (used int, next wire.Next) {
	c := &command.Call{Session: s, NowMS: out.NowMS}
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
	return used, s.rest(out)
}

// answerBusy does one request meanwhile.
func (s *session) answerBusy(c *command.Call, args [][]byte) {
	srv, text := s.worker.server, ""
	row, busy := srv.table.Find(args), srv.busy.Load()
	switch {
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
		text = s.forbidden(row, args, "toplevel")
	}
	if text != "" {
		c.Error(s.refused(row, text))
		return
	}
	if row.Name == "shutdown" && srv.mayControlNode() == nil {
		for _, w := range srv.workers {
			if r := w.running.Load(); r != nil {
				r.state.Or(runKilled)
			}
		}
	}
	c.Begin(row, args)
	row.Run(c)
}

// whileBusy: these do something about a script that runs for too long, or concern the client alone.
func whileBusy(r *command.Spec) bool {
	switch r.Name {
	case "script|kill", "function|kill", "function|stats", "shutdown", "auth", "hello", "quit", "multi", "discard", "unwatch":
		return true
	}
	return false
}

const (
	// scriptPatience is from when on others wait for a script whatever they want: it may take more keys.
	scriptPatience = 50 * time.Millisecond
	// lockSpins is how often somebody looks at once whether a lock is free, since most are soon.
	lockSpins = 200
	// lockYields is how often a loop then lets other goroutines run, before it sleeps.
	lockYields = 100
)

// awaitScript waits for another loop's script that lasts long, until it ends or all are told that it does not.
func (w *worker) awaitScript() (busy *scriptRun) {
	srv := w.server
	for r := srv.running.Load(); r != nil && r.w != w && r.lasts() >= scriptPatience && srv.busy.Load() == nil; r = srv.running.Load() {
		time.Sleep(time.Millisecond)
		w.advanceTime(sinceStart())
	}
	return srv.busy.Load()
}

// patience is the loop's slab.Handle.Patience: a script that never ends may have the lock. Then a request that waits
// gives up, if it may, and the loop's other clients are told.
func (w *worker) patience(times int) bool {
	if busy := w.server.busy.Load(); busy != nil {
		if w.mayGiveUp {
			w.gaveUp = busy
			return false
		}
		w.breathe()
	}
	switch {
	case times < lockSpins: // Gosched would take the scheduler's one lock
	case times < lockSpins+lockYields:
		runtime.Gosched()
	default:
		time.Sleep(min(time.Duration(times-lockSpins)*time.Microsecond, time.Millisecond))
		w.advanceTime(sinceStart())
	}
	return true
}

// breathe serves the loop's other clients in the middle of a turn that lasts.
func (w *worker) breathe() {
	fd := -1 // a tick's
	if w.current != nil {
		fd = w.current.peer.FD
	}
	w.server.env.Breathe(w.Index, fd)
}

// busyText is what others are told while a script runs for too long.
func (r *scriptRun) busyText() string {
	if r != nil && r.is(runsFunction) { // nil: it has just ended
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
