package netio

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire"
)

// Limits restricts the connections of one protocol.
type Limits struct {
	MaxConns    int           // 0: no limit
	Fast        bool          // at the limit, send Reject and close; if false, stop accepting until a connection closes
	Reject      []byte        // the message for a connection over the limit
	IdleTimeout time.Duration // for TCP connections; 0: none
}

// Clients is the group of connections for one protocol. Listeners that use the same Clients share its limits and
// counters.
type Clients struct {
	fast     bool
	reject   []byte
	maxConns atomic.Int64
	loops    []LoopClients

	accepting      sync.Mutex   // serializes accepts if the limit must never be exceeded
	conns          atomic.Int64 // open file descriptors
	rejected       atomic.Int64
	listenDisabled atomic.Int64
	paused         atomic.Bool // accepting is paused at the limit
}

// LoopClients is one loop's part of a Clients. Only that loop's goroutine updates the counts.
type LoopClients struct {
	Counts        Counts
	of            *Clients // nil for a standalone Core
	idleTimeoutMS atomic.Int64
	_             [64]byte // padding against false sharing with other loops
}

// NewClients returns a Clients for a server with the given number of loops.
func NewClients(loops int, l Limits) *Clients {
	c := &Clients{fast: l.Fast, reject: l.Reject, loops: make([]LoopClients, loops)}
	for i := range c.loops {
		c.loops[i].of = c
	}
	c.SetMaxConns(l.MaxConns)
	c.SetIdleTimeout(l.IdleTimeout)
	return c
}

// SetMaxConns changes the connection limit; 0 means none. Existing connections stay open. Any goroutine may call this
// method.
func (c *Clients) SetMaxConns(n int) { c.maxConns.Store(int64(n)) }

// SetIdleTimeout changes the idle timeout; 0 means none. Any goroutine may call it.
func (c *Clients) SetIdleTimeout(d time.Duration) {
	for i := range c.loops {
		c.loops[i].idleTimeoutMS.Store(d.Milliseconds())
	}
}

// full reports whether the limit is reached.
func (c *Clients) full() bool {
	limit := c.maxConns.Load()
	return limit > 0 && c.conns.Load() >= limit
}

// addTo adds c's counters to t.
func (c *Clients) addTo(t *wire.Transport) {
	t.RejectedConnections += c.rejected.Load()
	t.ListenDisabled += c.listenDisabled.Load()
	t.AcceptingPaused = t.AcceptingPaused || c.paused.Load()
	for i := range c.loops {
		c.loops[i].Counts.addTo(t)
	}
}

func (c *Counts) addTo(t *wire.Transport) {
	t.CurrentConnections += c.Current.Load()
	t.TotalConnections += c.Total.Load()
	t.IdleKicks += c.IdleKicks.Load()
	t.BytesRead += c.BytesRead.Load()
	t.BytesWritten += c.BytesWritten.Load()
	t.BarredConnections += c.Barred.Load()
}
