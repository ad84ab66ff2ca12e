package redis

import (
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
	"github.com/pandabeardb/panda/wire/redis/script"
	"github.com/pandabeardb/panda/wire/redis/stats"
	base "github.com/pandabeardb/panda/wire/worker"
)

// worker is what the sessions of one loop share: what any protocol's do, its way to the keys, the
// command that runs, and its statistics.
type worker struct {
	base.Loop
	server *Server
	space  *object.Space

	current           *session                  // whose turn it is
	call              command.Call              // that runs
	late              command.Call              // of a client that waited, and is served by the one that runs
	served            []servedWaiter            // whose replies are in late.Buf
	keys              []command.KeyRef          // of the command that runs
	names             [][]byte                  // likewise
	ahead             resp.Batch                // the requests that come next
	query             int                       // bytes of input from the command that runs on
	mayGiveUp         bool                      // its request may be refused yet
	gaveUp            *scriptRun                // the script that a request's locks were given up for, see patience
	heldBytes         int                       // of the messages among events
	ordersMessages    bool                      // it has Server.messageOrder
	countsSubscribers bool                      // it is counted in Server.subscriptions
	oom               bool                      // there was no memory when the request began, see admit
	locked            bool                      // keys are locked by who runs this command: EXEC, or a script
	timeUS            int64                     // what TIME has answered in that EXEC or script; 0: it was not called
	stale             []stale                   // copies that clients are to be told of
	noted             int                       // how many of the changes were looked at for that
	resolved          int                       // and how many for WATCH and the event "new": see resolveChanges
	emptied           bool                      // it removed all keys of a database
	events            []command.Event           // of commands that ran within another, or for a client that waited
	machine           *script.Machine           // nil: no script has run yet
	script            *scriptRun                // likewise
	running           atomic.Pointer[scriptRun] // script, while it runs
	confined          confinedCode              // what it runs, if it is confined to its declared keys
	scripts           script.Cache
	due               []slab.DueKey   // hashes whose expired fields are being removed
	peeked            object.Peeked   // of the GET that runs
	rewriteSkips      int             // see runInPlace
	heapBytes         atomic.Int64    // of machine, at the last tick
	fresh             []command.Event // of keys that were not there before
	made              atomic.Int64    // changes of keys, ever
	told              int64           // of them, to replicas
	slowNS            int64           // from which duration a command is kept in the slow log

	foreseen [resp.BatchMax]int           // the numbers of the first keys of ahead, see object.Space.Expect
	rows     [resp.BatchMax]*command.Spec // its commands
	row      *command.Spec                // of the request that do is to answer; nil: it is to be found

	dumpReaders []*session // its clients that have asked for a dump

	forwardedUsers map[string]*acl.User // by their rules, see doAsUser

	clock   time.Duration // since the server's start, when the last command ended
	staleAt time.Duration // when call.NowMS is a millisecond old
	stats   stats.CommandStats

	_ [64]byte // no line of two workers
}

func newWorker(s *Server, loop int) *worker {
	w := &worker{Loop: s.env.Loop(loop), server: s}
	w.space = object.NewSpace(s.env.Store, w.Handle, s.env.Objects)
	w.space.AllowOverdraft()
	w.stats.Open(len(s.table.Rows()))
	w.call.Space = w.space
	w.Handle.Patience = w.patience
	return w
}

func (w *worker) beginTurn(s *session, out *wire.Out) {
	w.Begin(out, &s.fetches)
	w.current = s
	c := &w.call
	c.Session, c.NowMS, c.Buf, c.RESP3, c.MayWait = s, w.NowMS, out.Buf, s.resp3, true
	c.Tracked = s.deliveries != nil
	w.space.SetLate(s.follows) // a key was there when the master changed it, whatever the time is here
	w.space.SetNoTouch(s.noTouch)
	w.space.Select(s.db)
	c.Redis70 = w.server.knobs.redis70.Load()
	w.clock = sinceStart()
	w.staleAt = w.clock + time.Millisecond
	c.Max, c.Overflow = len(c.Buf)+int(max(w.server.output.Limit.Load(), replyMemoryMin)), false
	w.loadSlowThreshold()
	s.seenMS.Store(w.SeenMS)
	if s.newUser.Load() != nil {
		s.takeUser()
	}
}

// advanceTime lets the commands' time follow the clock within a turn. It stands still in a transaction or script.
func (w *worker) advanceTime(now time.Duration) {
	if w.locked || w.current == nil || w.server.clockStands || now < w.staleAt {
		return
	}
	passed := (now-w.staleAt)/time.Millisecond + 1
	w.call.NowMS, w.staleAt = w.call.NowMS+int64(passed), w.staleAt+passed*time.Millisecond
	w.space.SetTime(w.call.NowMS)
}

func (w *worker) loadSlowThreshold() {
	k := &w.server.knobs
	w.slowNS = min(k.slowNS.Load(), k.latencyNS.Load())
}

func (w *worker) endTurn(out *wire.Out) {
	w.current.sendDeferred()
	out.Buf = w.call.Buf
	w.current.show(w.call.Row)
	if w.current.postponed == nil {
		w.Drop(&w.current.fetches)
	}
	w.space.SetLate(false)
	w.call.Buf, w.call.Session, w.current = nil, nil, nil
	w.stats.Publish()
	w.ahead.Drop()
	w.space.Forget()
	w.End()
	if made := w.made.Load(); len(w.server.replica.Copies.All()) > 0 && w.told != made && w.server.env.Effects.FlushSoon() {
		w.told = made // else the next turn or tick does it
	}
}

var processStart = time.Now()

// sinceStart is a clock that never runs backwards.
func sinceStart() time.Duration { return time.Since(processStart) }
