package sqlproxy

import (
	"context"
	"net"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/cluster/route"
)

// idleMax is how many idle streams to one node are pooled, so that short connections need no TLS handshake between
// nodes.
const idleMax = 64

// peers holds the node's streams.
type peers struct {
	dial func(ctx context.Context, to route.NodeID, service string) (net.Conn, error)

	mu       sync.Mutex
	closed   bool
	idle     map[route.NodeID][]*stream
	used     map[*stream]watched
	accepted map[*stream]struct{}
	dials    map[*dial]struct{}
}

// watched describes which leadership change invalidates a stream.
type watched struct {
	leads   bool // the stream's node is expected to lead the shard
	shard   int
	term    uint64
	session bool
	serial  serial // set before the other node can learn of it
}

// A dial is an attempt to connect.
type dial struct {
	watched
	node   route.NodeID
	cancel func()
}

func (p *peers) init(connect func(ctx context.Context, to route.NodeID, service string) (net.Conn, error)) {
	p.dial, p.idle, p.used = connect, map[route.NodeID][]*stream{}, map[*stream]watched{}
	p.accepted, p.dials = map[*stream]struct{}{}, map[*dial]struct{}{}
}

// acquire returns an idle stream to a node, or a new one. The caller must release the stream.
func (p *peers) acquire(ctx context.Context, node route.NodeID, w watched) (s *stream, reused bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if idle := p.idle[node]; len(idle) > 0 {
		s, p.idle[node] = idle[len(idle)-1], idle[:len(idle)-1]
		p.used[s] = w
		return s, true, nil
	}
	d := &dial{watched: w, node: node}
	ctx, d.cancel = context.WithCancel(ctx)
	defer d.cancel()
	p.dials[d] = struct{}{}
	p.mu.Unlock()
	conn, err := p.dial(ctx, node, Service)
	p.mu.Lock()
	if delete(p.dials, d); err != nil {
		return nil, false, errUnavailable
	}
	if s = newStream(conn, node); p.closed {
		s.close()
		return nil, false, errUnavailable
	}
	p.used[s] = w
	return s, false, nil
}

func (p *peers) watch(s *stream, w watched) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used[s] = w
}

// release keeps a stream for later, unless it is closed.
func (p *peers) release(s *stream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if delete(p.used, s); p.closed || s.closed.Load() || len(p.idle[s.node]) >= idleMax {
		s.close()
		return
	}
	p.idle[s.node] = append(p.idle[s.node], s)
}

// accept registers a stream that another node has opened, and returns the function that closes the stream.
func (p *peers) accept(s *stream) (done func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.accepted[s] = struct{}{}; p.closed {
		s.close()
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.accepted, s)
		s.close()
	}
}

// closeUsed closes active streams and cancels connection attempts, if `match` returns true for them.
func (p *peers) closeUsed(match func(node route.NodeID, w watched) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for s, w := range p.used {
		if match(s.node, w) {
			s.close()
		}
	}
	for d := range p.dials {
		if match(d.node, d.watched) {
			d.cancel()
		}
	}
}

func (p *peers) closeIdle(node route.NodeID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.idle[node] {
		s.close()
	}
	delete(p.idle, node)
}

// withSessions returns the nodes on which clients of this node have sessions.
func (p *peers) withSessions() map[route.NodeID]bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	nodes := map[route.NodeID]bool{}
	for s, w := range p.used {
		if w.session && !s.closed.Load() {
			nodes[s.node] = true
		}
	}
	return nodes
}

// closedAmong returns those of the serials that have no open stream.
func (p *peers) closedAmong(serials []serial) []serial {
	p.mu.Lock()
	defer p.mu.Unlock()
	open := map[serial]bool{}
	for s, w := range p.used {
		if w.serial != 0 && !s.closed.Load() {
			open[w.serial] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(serials), func(n serial) bool { return open[n] })
}

func (p *peers) closeAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for s := range p.used {
		s.close()
	}
	for s := range p.accepted {
		s.close()
	}
	for _, idle := range p.idle {
		for _, s := range idle {
			s.close()
		}
	}
	clear(p.idle)
}
