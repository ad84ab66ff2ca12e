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

// A worker holds the state that the sessions of one event loop share: the protocol-independent state of the loop, its
// access to the keys, the running command, and its statistics.
type worker struct {
	base.Loop
	server *Server
	space  *object.Space

	current           *session                  // the session whose turn it is
	call              command.Call              // the running command
	late              command.Call              // a blocked client's command, which the running command serves
	served            []servedWaiter            // the waiters whose replies are in late.Buf
	keys              []command.KeyRef          // the keys of the running command
	names             [][]byte                  // the names of the keys to lock
	ahead             resp.Batch                // the requests that come next
	query             int                       // bytes of input, starting at the running command
	mayGiveUp         bool                      // the request can still be refused
	gaveUp            *scriptRun                // the busy script that made a request stop waiting for locks; see the method `patience`
	heldBytes         int                       // the size of the messages in events
	ordersMessages    bool                      // the worker holds Server.messageOrder
	countsSubscribers bool                      // the worker is counted in Server.subscriptions
	oom               bool                      // there was no memory when the request began, see admit
	refusesWrites     bool                      // a script was refused for lack of memory before the running transaction's first change
	locked            bool                      // an enclosing EXEC or script has locked the keys
	timeUS            int64                     // TIME's result in that EXEC or script; 0: it was not called
	stale             []stale                   // pending invalidation messages
	noted             int                       // how many changes have been checked for invalidations
	resolved          int                       // how many changes have been checked for WATCH and "new" events, see resolveChanges
	changesNoted      int64                     // the result of countChanges that the current session's lastWrite covers
	replaced          []uint16                  // the databases that the running EXEC or script has swapped or flushed
	emptied           bool                      // the command removed all keys of a database
	events            []command.Event           // the events of nested commands and of served waiters
	machine           *script.Machine           // nil: no script has run yet
	script            *scriptRun                // nil: no script has run yet
	running           atomic.Pointer[scriptRun] // equals the field `script` while a script runs
	confined          confinedCode              // the running code, if it is confined to its declared keys
	scripts           script.Cache
	due               []slab.DueKey   // hashes whose expired fields are being removed
	peeked            object.Peeked   // the value that the running GET reads
	rewriteSkips      int             // see runInPlace
	heapBytes         atomic.Int64    // the size of the interpreter's heap at the last tick
	fresh             []command.Event // "new" events of created keys
	made              atomic.Int64    // the total number of key changes
	madeAtFlush       int64           // the value of `made` at the last flush to replicas
	slowNS            int64           // the duration at which a command counts as slow

	prefetched [resp.BatchMax]int           // the first key of each request in `ahead`; see object.Space.Expect
	rows       [resp.BatchMax]*command.Spec // the command of each request in `ahead`
	row        *command.Spec                // the next command for session.do; if nil, session.do looks it up

	pinnedBytes       int            // the size of the values that this turn has pinned
	spareTransactions []*transaction // see newTransaction

	syncingClients []*session // the loop's replicas, and its other clients that have requested a dump
	stallCheckMS   int64      // when closeStalledReplicas last ran

	forwardedUsers map[string]*acl.User // indexed by their rules; see doAsUser

	clock   time.Duration // when the last command ended, see sinceStart
	staleAt time.Duration // when call.NowMS is a millisecond old
	stats   stats.CommandStats

	_ [64]byte // keeps two workers off the same cache line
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
	w.current, w.pinnedBytes, w.changesNoted = s, 0, w.countChanges()
	c := &w.call
	c.Session, c.NowMS, c.Buf, c.RESP3, c.MayWait = s, w.NowMS, out.Buf, s.resp3, true
	c.StepMS, c.Tracked = w.NowMS-out.NowMS, s.deliveries != nil
	w.space.SetLate(s.follows) // the master's changes apply even to keys that have expired by the local clock
	w.space.SetNoTouch(s.noTouch)
	w.space.Select(s.db)
	c.Redis70 = w.server.knobs.redis70.Load()
	w.clock = sinceStart()
	w.staleAt = w.clock + time.Millisecond
	c.Max, c.Overflow = len(c.Buf)+int(max(w.server.output.Limit.Load(), replyMemoryMin)), false
	w.loadSlowThreshold()
	s.seenMS.Store(w.SeenMS)
	if s.newUser.Load() != nil {
		s.applyUserChange()
	}
}

// advanceTime advances the time that commands see within a turn. That time is frozen in a transaction or script.
func (w *worker) advanceTime(now time.Duration) {
	if w.locked || w.current == nil || w.server.clockFrozen || now < w.staleAt {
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
	w.current.noteWrites()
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
	if made := w.made.Load(); len(w.server.replica.Replicas.All()) > 0 && w.madeAtFlush != made && w.server.env.Effects.FlushSoon() {
		w.madeAtFlush = made // if FlushSoon fails, the next turn or tick retries
	}
}

var processStart = time.Now()

// sinceStart returns the monotonic time since the process started.
func sinceStart() time.Duration { return time.Since(processStart) }
