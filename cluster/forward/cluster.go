package forward

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// Env holds the node's services that a Cluster uses.
type Env struct {
	Loops  int
	Router *route.Router
	Self   func() route.NodeID                                          // this node's ID; 0 if the node is not in a cluster
	Dial   func(ctx context.Context, id route.NodeID) (net.Conn, error) // connects to the link.Server of any node, including this one
	Others func() []route.NodeID                                        // the other nodes that execute requests
	Ready  func(slot uint16) bool                                       // reports whether this node already serves a slot that it owns
	Resume func(loop, fd int)                                           // provided by netio
	Nudge  func(loop, fd int)                                           // provided by netio
	Watch  func(loop, fd int, ready, after func()) error                // provided by netio; calls `ready` when fd is readable, and the other callback after each batch of events

	// HasQuorum reports whether a majority of the voters is alive. If so, a node that refuses a slot's requests will
	// serve the slot again or be replaced.
	HasQuorum func() bool

	// RedisName applies rename-command to the name of a command that this node sends on its own. The other nodes are
	// assumed to have the same directives.
	RedisName func(original string) string

	// Open creates a client's local session.
	Open func(protocol Protocol, loop int, peer wire.Peer) wire.Session

	// The local part of a multi-node request goes through a link to this node itself if the local session could block
	// in the middle of it. A read can wait for flash, and any other request for flash or for the log.
	ReadsByLink, WritesByLink bool

	OldDialect bool // the node speaks memcached's old dialect
	BodyMax    int  // the longest request that is buffered until it is complete

	// IsIncomplete reports whether this restarted node has lost keys that other nodes may still have. It may be nil.
	IsIncomplete func() bool
}

// Cluster holds the state shared by a node's sessions.
type Cluster struct {
	env     Env
	loops   []*loop
	changes atomic.Uint64 // counts calls of Changed; after each call, refused requests are retried at once

	owner atomic.Uint32 // owner of slot 0 at the last call of Changed

	// Connections lists the client connections.
	Connections link.Registry

	waiting link.Registry // Redis clients with a command blocked on this node

	receipts receipts
}

// Changed announces that slots have changed owners or have become ready to serve. It resumes the blocked Redis
// sessions.
func (c *Cluster) Changed() {
	c.changes.Add(1)
	c.waiting.Each(c.env.Resume)
	owner := route.NodeID(0)
	if table := c.env.Router.Load(); table != nil {
		owner = table.Owner(0)
	}
	if c.owner.Swap(uint32(owner)) != uint32(owner) { // end the one-owner sessions (oneowner.go)
		c.Connections.Each(c.env.Nudge)
	}
}

// New returns a Cluster.
func New(env Env) (*Cluster, error) {
	c := &Cluster{env: env}
	for i := range env.Loops {
		p, err := link.NewPoller()
		l := &loop{poller: p, cluster: c, id: i, clients: map[route.NodeID]*link.Client{}, dedicated: map[*link.Client]route.NodeID{}}
		if p != nil {
			err = errors.Join(err, env.Watch(i, p.FD(), p.Ready, l.flushClients))
		}
		if err != nil {
			return nil, err
		}
		c.loops = append(c.loops, l)
	}
	return c, nil
}

// Close closes the connections to other nodes. The loops must have stopped.
func (c *Cluster) Close() {
	for _, l := range c.loops {
		l.closeAll()
	}
}

// loop holds the state shared by the sessions of one event loop.
type loop struct {
	cluster *Cluster
	id      int
	poller  *link.Poller
	turns   []*turn // free lists
	parts   []*part
	reply   int // size of the largest recent reply

	words      ascii.Request // scratch memory of parseText
	scripts    sentScripts
	owners     ownerList
	publishing atomic.Int64   // bytes of published messages that are in flight; see Publish
	unwritten  []*link.Client // clients with unflushed requests

	mu        sync.Mutex // guards the maps: Forget runs on another goroutine
	clients   map[route.NodeID]*link.Client
	dedicated map[*link.Client]route.NodeID // connections that are each private to one session
}

// flushClients writes the requests that the loop's sessions have queued.
func (l *loop) flushClients() {
	for i, c := range l.unwritten {
		c.Flush()
		l.unwritten[i] = nil
	}
	l.unwritten = l.unwritten[:0]
}

// partsLimit returns how many replies one turn may wait for.
func (l *loop) partsLimit() int { return min(partsMax, max(partsMin, replyBytes/(l.reply+1))) }

// recordReplySize updates the estimate of the largest recent reply.
func (l *loop) recordReplySize(n int) { l.reply = max(n, l.reply-l.reply/64) }

// Wake implements link.Waker.
func (l *loop) Wake(fd int) { l.cluster.env.Resume(l.id, fd) }

// client returns the connection to a node.
func (l *loop) client(id route.NodeID) *link.Client {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.clients[id]
	if c == nil {
		c = link.NewPolledClient(l.poller, func(ctx context.Context) (net.Conn, error) { return l.cluster.env.Dial(ctx, id) })
		l.clients[id] = c
	}
	return c
}

func (l *loop) closeAll() {
	l.mu.Lock()
	clients, soles := l.clients, l.dedicated
	l.clients, l.dedicated = map[route.NodeID]*link.Client{}, map[*link.Client]route.NodeID{}
	l.mu.Unlock()
	for _, c := range clients {
		c.Close()
	}
	for c := range soles {
		c.Close()
	}
	if l.poller != nil {
		l.poller.Close()
	}
}

// Forget closes the connections to a node that has left or changed its address.
func (c *Cluster) Forget(id route.NodeID) {
	for _, l := range c.loops {
		l.mu.Lock()
		client := l.clients[id]
		delete(l.clients, id)
		var soles []*link.Client
		for c, to := range l.dedicated {
			if to == id {
				soles = append(soles, c)
			}
		}
		l.mu.Unlock()
		if client != nil {
			client.Close()
		}
		for _, c := range soles {
			c.Close()
		}
	}
}
