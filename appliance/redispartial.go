package appliance

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab"
)

// A replica loads its master's dump in place of its own data. The node records that, so that the next process does not
// serve the part that was loaded as if it were all.
const (
	partialName  = "redis partial data" // the persisted state, which is not empty during a load
	partialField = "redis_partial_data" // carries the state through an upgrade or warm restart
)

// snapshotPollEvery is how often the end of a load checks whether a snapshot is still running.
const snapshotPollEvery = 10 * time.Millisecond

var errEnding = errors.New("the server is stopping")

// loadGate keeps the follower from changing the state once the node has begun to stop.
type loadGate struct {
	mu       sync.Mutex
	isClosed bool
	begun    atomic.Uint64 // incremented after the data is marked as partial, and before it is removed
}

func (g *loadGate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isClosed = true
}

func (g *loadGate) pass(f func()) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed {
		return errEnding
	}
	f()
	return nil
}

// beginLoad runs before the follower removes the server's data.
func (p *redisPart) beginLoad() error {
	if m := p.node.member; m != nil && m.Self() != 0 { // it has joined while the dump arrived
		return errInCluster
	}
	return p.loads.pass(func() {
		p.server.BeginLoad()
		p.loads.begun.Add(1)
	})
}

// countLoads implements backup.Keyspace.Loads.
func (p *redisPart) countLoads() (begun uint64, isPartial bool) {
	begun = p.loads.begun.Load() // first, so that a load that begins now shows in isPartial or in the next count
	return begun, p.server.HasPartialData()
}

// endLoad runs when the follower has loaded the whole dump. Without a log, a running snapshot may lack keys, and it
// records the state only at its end, so it must finish first.
func (p *redisPart) endLoad() error {
	for k := p.node.keyspace; k != nil && !k.Logs() && k.IsTakingSnapshot(); {
		time.Sleep(snapshotPollEvery)
	}
	return p.loads.pass(p.server.EndLoad)
}

// keepPartial logs the state in order with the changes of the keys, and passes it to the memcache server.
func (p *redisPart) keepPartial(isPartial bool) {
	var state []byte
	if isPartial {
		state = []byte("1")
	}
	if k := p.node.keyspace; k != nil {
		k.SetState(partialName, state)
	}
	p.node.memcache.SetPartial(isPartial)
}

// wasPartial reports whether the previous process ended during a load.
func (p *redisPart) wasPartial() bool {
	k := p.node.keyspace
	return fieldOf(p.node.store.Restart().State, partialField) != "" || k != nil && len(k.State(partialName)) > 0
}

// restorePartial adopts and returns the previous process's state.
func (p *redisPart) restorePartial() bool {
	if !p.wasPartial() {
		return false
	}
	p.keepPartial(true) // after a warm restart, the next snapshot would lack the state
	p.log.Warn("[replication] a full synchronization was interrupted, so the data is incomplete: Redis's clients get LOADING until the next one ends, or until FLUSHALL on a master")
	return true
}

// appendPartialField adds the state to the fields that the next process gets.
func (p *redisPart) appendPartialField(state []slab.Field) []slab.Field {
	if p.server != nil && p.server.HasPartialData() || p.server == nil && p.wasPartial() {
		return setField(state, slab.Field{Name: partialField, Value: "1"})
	}
	return state
}
