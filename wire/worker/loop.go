package worker

import (
	"errors"
	"math"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/tier"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
)

// Env is what lies around the sessions of all protocols. Store and Loops are needed.
type Env struct {
	// LacksCopies is set while the cluster refuses writes. nil: it never does.
	LacksCopies *atomic.Bool

	Store *slab.Store
	Loops int

	// Tier holds values that memory has no room for; nil: there is none.
	Tier *tier.Tier

	// Log is a loop's side of the log; nil, or one that returns nil: there is no log.
	Log func(loop int) Log

	// Observes: replies wait for what they tell of, not only for what they did.
	Observes bool

	// Wake has a loop resume its parked sessions soon. Called on any goroutine, so that
	// it must not wait. nil: ticks do.
	Wake func(loop int)

	// SampleKeys asks for HotKeys.
	SampleKeys bool

	StartedAtMS int64 // Unix time of the process's start, on the loops' clock (wire.Out.NowMS)
}

// Errors of New.
var (
	ErrNoStore = errors.New("worker: Env.Store is nil")
	ErrNoLoops = errors.New("worker: Env.Loops must be at least 1")
)

// Shared is what the loops of a node have in common.
type Shared struct {
	Env
	hot []*sketch // a loop's each; nil: nobody samples
}

// New returns what the protocols' workers are made of.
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

// Loop is the part of one loop, for one protocol.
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

// Loop is what the sessions of one loop share. A protocol embeds it in its worker.
type Loop struct {
	Index  int
	Handle *slab.Handle
	SeenMS int64 // the loop's time as of the last tick or turn

	// Of the turn that runs.
	Out      *wire.Out
	NowMS    int64  // the time of its commands; who moves the clock changes it after Begin
	DB       uint16 // of Key and Expect
	Strays   bool   // Key looks for the item in the other database, too: see slab.Store.CacheDatabase
	Observes bool   // Observe is to be called
	Again    bool   // the request that runs has waited for a value, and looked its key up before
	Work     int    // units that are left, see turn.go
	Start    int    // length of the output when it began
	guarded  bool   // there is a log, or Env.LacksCopies
	log      Log
	fetches  *Fetches // the session's

	Ahead Ahead

	shared  *Shared
	spare   []*Fetch
	hot     *sketch
	hotWait int // keys to the next sample
}
