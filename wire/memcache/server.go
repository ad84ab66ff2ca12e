package memcache

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/puzpuzpuz/xsync/v3"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
	base "github.com/pandabeardb/panda/wire/worker"
)

// Server makes sessions that share one store, one configuration and one set of
// statistics.
type Server struct {
	config       Config
	env          Env
	dialect      ascii.Dialect
	classes      []int // slab classes of memcached, see size.go
	pastMS       int64 // the expiry for a negative exptime: a loop time before the server started
	turnRequests int   // -R, see turn.go
	workers      []*worker

	verbosity   atomic.Int64
	flushSecond atomic.Int64  // the Unix second that the pending flush_all covers, or noFlush
	oldestMS    atomic.Int64  // time of the last flush_all, for `stats settings`
	flushing    sync.Mutex    // held while a flush_all is scheduled or performed
	keptMarks   atomic.Uint32 // slab.Store.CacheMarkChanges as of the last persisted state
	limitBytes  atomic.Int64  // maxbytes, as cache_memlimit changed it
	crawls      atomic.Uint64 // crawls and dumps that began since the last `stats reset`
	dumps       atomic.Int64  // dumps in progress
	ticks       atomic.Uint64 // lru_maintainer_juggles
	trackSizes  atomic.Bool
	partial     atomic.Bool // see SetPartial
	knobs       knobs
	debugging   atomic.Bool // debugtime was used
	clock       debugClock
	prefixes    prefixStats
	baseline    baseline
	connections *connections
	trace       trace

	hashPowerMax atomic.Int64 // the highest hash_power_level so far
}

// New returns a Server. It starts nothing.
func New(config Config, env Env) (*Server, error) {
	if config.ItemSizeMax == 0 {
		config.ItemSizeMax = itemSizeMax
	}
	if config.StatsPrefix == 0 {
		config.StatsPrefix = ':'
	}
	set := &config.Settings
	s := &Server{
		config:  config,
		env:     env,
		classes: classSizes(set.GrowthFactor, set.ChunkSize, set.SlabChunkMax),
		pastMS:  (env.StartedAtMS-startSlackMS)/1000*1000 + 1000,
	}
	if s.turnRequests = config.RequestsPerTurn; s.turnRequests == 0 {
		s.turnRequests = math.MaxInt
	}
	if config.Compat == Compat1618 {
		s.dialect = ascii.Old
	}
	s.verbosity.Store(int64(config.Verbosity))
	s.limitBytes.Store(set.MaxBytes)
	s.knobs.open(*set)
	s.setAutoCrawl(set.LRUCrawler)
	s.trackSizes.Store(set.TrackSizes)
	s.prefixes.enabled.Store(config.StatsDetail)
	s.connections = xsync.NewMapOf[int, *connection]()
	if env.Tier != nil {
		UseTier(env.Store, env.Tier, set, false)
	}
	s.trace.evictions.server = s
	for i := range env.Loops {
		s.workers = append(s.workers, &worker{Loop: env.Loop(i), server: s, dialect: s.dialect})
	}
	if err := s.restore(env.Restored); err != nil {
		return nil, err
	}
	s.keepState()
	return s, nil
}

// Open creates the session for a new connection on a loop.
func (s *Server) Open(loop int, peer wire.Peer) wire.Session {
	return s.OpenAs(s.config.Protocol, loop, peer)
}

// OpenAs is like Open, for a listener that has its own protocol.
func (s *Server) OpenAs(protocol Protocol, loop int, peer wire.Peer) wire.Session {
	w := s.workers[loop]
	c := &session{worker: w, fd: int32(peer.FD)}
	c.setProtocol(protocol)
	c.openAuth()
	c.enter(peer, w.SeenMS)
	w.traceOpen(&c.conn.peer)
	return c
}

// Tick does a loop's periodic work, such as a delayed flush_all. It returns the time to use for the store's tick;
// debugtime may have shifted that time. Call Tick on the loop's goroutine, at least once a second.
func (s *Server) Tick(loop int, nowMS int64) (storeMS int64) {
	now, w := s.now(nowMS), s.workers[loop]
	w.SeenMS = nowMS
	s.ticks.Add(1)
	s.flushDue(now)
	s.keepChangedMarks()
	w.traceTick()
	return now
}

// worker holds the state that the sessions of one loop share: the protocol-independent Loop, the counters, and scratch
// memory for the current command.
type worker struct {
	counters // must be the first field, so that its padding separates the loops' memory
	base.Loop

	server  *Server
	dialect ascii.Dialect

	// State of the current turn; see turn.go.
	requests int
	sentAt   int  // the value of the field `requests` when mn last flushed the replies
	flushing bool // all items are absent: a flush_all covers this second, or `hiding` is set
	hiding   bool // the keys are partial, and must not be removed
	trace    tracer

	// State of the current command.
	noreply  bool
	lineLen  int // length of the line, including its ending
	lineCap  int // capacity of the line's slice; a subslice's offset is the difference in capacity
	unread   int // bytes at the end of the line that the command left unconsumed
	request  ascii.Request
	flags    ascii.Flags
	asked    binary.Request // the current binary request
	encoding statEncoding   // for the current stats command
	scratch  []byte

	lines       [base.AheadMax]seenLine // the command lines that contain the keys in Ahead
	recacheHits uint64                  // hits on the tier, counted for ext_recache_rate
}

// reply appends text unless noreply is set. In classic commands, noreply also suppresses errors.
func (w *worker) reply(text string) wire.Next {
	if !w.noreply {
		w.Out.Buf = append(w.Out.Buf, text...)
	}
	return finished
}

// replyAlways appends text even if noreply is set.
func (w *worker) replyAlways(text string) wire.Next {
	w.Out.Buf = append(w.Out.Buf, text...)
	return finished
}

// noteNoreply sets noreply if the last token is "noreply".
func (w *worker) noteNoreply() { w.noreply = string(w.request.Last()) == "noreply" }

// find looks up a locked key, and counts misses caused by expiry or flush_all.
func (w *worker) find(l *slab.Locked) (slab.Item, bool) {
	it, found := l.Find(w.NowMS)
	if found != slab.Hit || w.flushing {
		it, found = w.countAbsent(l, it, found)
	}
	if w.Observes {
		w.Observe(l, it, found)
	}
	if w.trace.streams&streamFetchers != 0 {
		w.traceFetch(l.Key(), it, found)
	}
	return it, found == slab.Hit
}

// findAgain is like find, but writes no trace line. It is for a request's repeated lookups.
func (w *worker) findAgain(l *slab.Locked) (slab.Item, slab.Lookup) {
	it, found := l.Find(w.NowMS)
	if found != slab.Hit || w.flushing {
		it, found = w.countAbsent(l, it, found)
	}
	if w.Observes {
		w.Observe(l, it, found)
	}
	return it, found
}

// countAbsent handles a lookup that missed or that hit during a flush, and counts the cause.
func (w *worker) countAbsent(l *slab.Locked, it slab.Item, found slab.Lookup) (slab.Item, slab.Lookup) {
	switch found {
	case slab.Hit: // only reached while flushing
		if w.hiding {
			return slab.Item{}, slab.Miss
		}
		l.Remove(it)
		w.count(getFlushed)
		found = slab.Flushed
	case slab.Expired:
		w.count(getExpired)
	case slab.Flushed:
		w.count(getFlushed)
	case slab.Lost:
		w.count(getExtstore)
		w.count(missExtstore)
	}
	return slab.Item{}, found
}

// cas returns an item's CAS token, or 0 if CAS is disabled.
func (w *worker) cas(it slab.Item) uint64 {
	if w.server.config.CASDisabled {
		return 0
	}
	return it.CAS()
}

// visibleCAS returns cas, or 0 if CAS is disabled.
func (w *worker) visibleCAS(cas uint64) uint64 {
	if w.server.config.CASDisabled {
		return 0
	}
	return cas
}
