package consensus

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// The services that hosts dial.
const (
	ServiceMessages = "raft"
	ServiceCopy     = "raft-copy"
)

// HostConfig describes a node.
type HostConfig struct {
	Self route.NodeID
	// Dial opens an authenticated stream, which the other node passes to its host's Serve.
	Dial func(ctx context.Context, to route.NodeID, service string) (net.Conn, error)
	Log  *slog.Logger // nil: the default
}

// A Host holds the resources that a node's groups share: one clock, and one connection to each other node. The
// heartbeats of all groups therefore cost one wake-up and one packet per node.
type Host struct {
	config  HostConfig
	started time.Time
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex // serializes the replacement of the maps, which are immutable
	groups atomic.Pointer[map[GroupID]*Group]
	links  atomic.Pointer[map[route.NodeID]*link]

	unflushed atomic.Pointer[link] // a stack of the links with queued messages
}

// NewHost starts a host without groups.
func NewHost(c HostConfig) *Host {
	if c.Log == nil {
		c.Log = slog.Default()
	}
	h := &Host{config: c, started: time.Now()}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.groups.Store(&map[GroupID]*Group{})
	h.links.Store(&map[route.NodeID]*link{})
	h.running.Go(h.runClock)
	return h
}

// Close ends the host's connections. The caller must close the host's groups first.
func (h *Host) Close() {
	h.mu.Lock()
	h.cancel()
	h.mu.Unlock()
	h.running.Wait()
}

// Serve handles a stream that another node's host has dialed, and closes it.
func (h *Host) Serve(from route.NodeID, service string, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(h.ctx, func() { conn.Close() })()
	switch service {
	case ServiceMessages:
		h.serveMessages(from, conn)
	case ServiceCopy:
		h.serveCopy(from, conn)
	}
}

func (h *Host) now() time.Duration { return time.Since(h.started) }

func (h *Host) group(id GroupID) *Group { return (*h.groups.Load())[id] }

// register adds a group, or removes it if g is nil.
func (h *Host) register(id GroupID, g *Group) {
	h.mu.Lock()
	defer h.mu.Unlock()
	groups := maps.Clone(*h.groups.Load())
	if groups[id] = g; g == nil {
		delete(groups, id)
	}
	h.groups.Store(&groups)
}

func (h *Host) runClock() {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-h.ctx.Done():
			return
		}
		for _, g := range *h.groups.Load() {
			g.tick()
		}
		h.flush()
	}
}
