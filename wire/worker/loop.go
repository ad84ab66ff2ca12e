package worker

import (
	"errors"
	"math"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/tier"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
)

// Env holds the dependencies of all protocols' sessions. Store and Loops are required.
type Env struct {
	// LacksCopies is set while the cluster refuses writes. It is nil if writes are never refused.
	LacksCopies *atomic.Bool

	Store *slab.Store
	Loops int

	// Tier holds the values that do not fit in memory; nil if there is none.
	Tier *tier.Tier

	// Log returns a loop's interface to the log. If it is nil or returns nil, there is no log.
	Log func(loop int) Log

	// If Observes is set, replies wait for the durability of the data that they read, not only of the data that they
	// change.
	Observes bool

	// Wake asks a loop to resume its parked sessions. Any goroutine may call it, so it must not block. If it is nil,
	// sessions are resumed only by ticks.
	Wake func(loop int)

	// SampleKeys enables HotKeys.
	SampleKeys bool

	StartedAtMS int64 // the loop time of the process's start
}

// Errors of New.
var (
	ErrNoStore = errors.New("worker: Env.Store is nil")
	ErrNoLoops = errors.New("worker: Env.Loops must be at least 1")
)

// Shared holds the state that the loops of a node share.
type Shared struct {
	Env
	hot    []*sketch    // one per loop; nil if sampling is off
	stepMS atomic.Int64 // Unix time minus loop time; see clock.go
}

// New returns the state that the protocols' workers share.
func New(env Env) (*Shared, error) {
	switch {
	case env.Store == nil:
		return nil, ErrNoStore
	case env.Loops < 1:
		return nil, ErrNoLoops
	}
	s := &Shared{Env: env}
	if env.SampleKeys {
		for i := range env.Loops {
			s.hot = append(s.hot, newSketch(i))
		}
	}
	return s, nil
}

// Tick does a loop's periodic work. Call it on the loop's goroutine.
func (s *Shared) Tick(loop int, nowMS int64) {
	if s.hot != nil {
		s.hot[loop].tick(nowMS)
	}
}

// Loop returns a new Loop for event loop i, to be used by one protocol.
func (s *Shared) Loop(i int) Loop {
	l := Loop{Index: i, Handle: s.Store.Handle(i), SeenMS: s.StartedAtMS, shared: s, hotWait: math.MaxInt}
	if s.Log != nil {
		l.log = s.Log(i)
	}
	l.Observes, l.guarded = l.log != nil && s.Observes, l.log != nil || s.LacksCopies != nil
	if s.hot != nil {
		l.hot, l.hotWait = s.hot[i], 0
	}
	return l
}

// Loop holds the state that the sessions of one loop share. A protocol embeds it in its worker.
type Loop struct {
	Index  int
	Handle *slab.Handle
	SeenMS int64 // the loop time as of the last tick or turn

	// State of the current turn.
	Out      *wire.Out
	NowMS    int64  // the Unix time that the turn's commands see; a protocol may override it after Begin
	DB       uint16 // the database that Key and Expect use
	Strays   bool   // Key also looks for the item in the other database; see slab.Store.CacheDatabase
	Observes bool   // reads must call Observe
	Again    bool   // the current request is running again after a fetch, and has already looked up its key
	Work     int    // remaining work units; see turn.go
	Start    int    // length of the output at the start of the turn
	guarded  bool   // there is a log, or Env.LacksCopies is not nil
	log      Log
	fetches  *Fetches // those of the current session

	Ahead Ahead

	shared  *Shared
	spare   []*Fetch
	hot     *sketch
	hotWait int // keys until the next sample
}
