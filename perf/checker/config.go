package checker

import (
	"fmt"
	"io"
	"time"
)

// Config selects the checks and the load.
type Config struct {
	Network string
	Address string
	// Duration bounds Run.
	Duration time.Duration

	Clients    int  // connections that own keys
	Keys       int  // keys per client
	SharedKeys int  // keys that all clients write
	Depth      int  // maximum requests in one write
	Evicts     bool // the server evicts, so any read may miss
	Original   bool // the server is memcached, whose quirks (see the package comment) are accepted
	Flash      bool // values may be on flash, where append and prepend fail, as in memcached
	MemoryMB   int  // the server's -m option; LimitMoves varies the limit around this value
	LimitMoves bool
	FlushEvery time.Duration // interval between flush_all requests; 0: never
	Phase      time.Duration // how long one mix of sizes lasts
	// Slack is the tolerance for expiry times, which covers delays of the machine and of the server's clock. memcached
	// needs more than a second.
	Slack time.Duration
	Seed  uint64
	Log   io.Writer // occasional progress lines; nil: none

	// Restart shuts a persistent server down cleanly, starts it again, and returns its address. The Restarts field says
	// how often Run calls it; the last call comes at the end of the run. After each restart all keys are read, and no
	// removed key may have reappeared.
	// nil disables restarts.
	Restart  func() (address string, err error)
	Restarts int // default 1
}

const (
	clientsMax = 64
	keysMax    = 10_000_000
	depthMax   = 256
	// valueMax keeps an item, including its overhead, below memcached's 1 MiB.
	valueMax = 1_000_000
	// largeValue is the size of the large values that the checks store.
	largeValue = 500_000
	// partsMax limits the number of segments in a value that append and prepend build.
	partsMax = 6
)

func (c Config) withDefaults() Config {
	c.Clients = fallback(c.Clients, 8)
	c.Keys = fallback(c.Keys, 4000)
	c.SharedKeys = fallback(c.SharedKeys, 64)
	c.Depth = fallback(c.Depth, 16)
	c.MemoryMB = fallback(c.MemoryMB, 64)
	c.Phase = fallback(c.Phase, 10*time.Second)
	c.Slack = fallback(c.Slack, 200*time.Millisecond)
	c.Restarts = fallback(c.Restarts, 1)
	return c
}

func fallback[T comparable](v, otherwise T) T {
	var zero T
	if v == zero {
		return otherwise
	}
	return v
}

func (c Config) check() error {
	switch {
	case c.Clients < 1 || c.Clients > clientsMax:
		return fmt.Errorf("%w: %d clients", ErrConfig, c.Clients)
	case c.Keys < 1 || c.Keys > keysMax || c.SharedKeys < 1 || c.SharedKeys > keysMax:
		return fmt.Errorf("%w: %d keys, %d shared", ErrConfig, c.Keys, c.SharedKeys)
	case c.Depth < 1 || c.Depth > depthMax:
		return fmt.Errorf("%w: depth %d", ErrConfig, c.Depth)
	case c.Duration <= 0:
		return fmt.Errorf("%w: no duration", ErrConfig)
	case c.Restarts < 1:
		return fmt.Errorf("%w: %d restarts", ErrConfig, c.Restarts)
	case c.LimitMoves && !c.Evicts:
		return fmt.Errorf("%w: lowering the memory limit removes items, so the server must evict", ErrConfig)
	}
	return nil
}
