package replica

import (
	"fmt"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// This file has simulated clients (see sim_test.go) that delete and flush keys while the nodes evict keys. Each key
// is written once, and all are in the slot of simCache.

const simCache = "cache"

// A cacheKey is a key whose write was acknowledged.
type cacheKey struct {
	name      string
	mayBeGone bool // a node has evicted the key, or has executed a deletion or flush since the write
	isGone    bool // a deletion or flush was acknowledged
}

func (sim *simulation) useCache(p *process) *heldReply {
	n := sim.intN(40)
	if n < 15 || len(sim.cache) == 0 {
		return sim.addCacheKey(p)
	}
	key := sim.cache[max(len(sim.cache)-1-sim.intN(4), 0)]
	switch {
	case n == 15: // rarely, because each flush hides the faults before it
		return sim.removeCacheKeys(p, sim.cache, func() {
			sim.flushes++
			p.flushCache()
		})
	case n < 26:
		return sim.removeCacheKeys(p, []*cacheKey{key}, func() {
			p.space.Lock([]byte(key.name), nowMS)
			defer p.space.Unlock()
			p.space.Remove([]byte(key.name))
		})
	}
	p.loop.Lock()
	defer p.loop.Unlock()
	if p.isAlive() {
		if n < 32 {
			key.mayBeGone = true
			evict(p.store, key.name)
		}
		p.store.Purge()
		p.store.Handle(0).RemoveFlushed(nowMS)
		if sim.logs && n == 32 && sim.intN(3) == 0 {
			p.keyspace.StartSnapshot() // fails only if one is running
		}
	}
	return nil
}

func (sim *simulation) addCacheKey(p *process) *heldReply {
	name, flushes := fmt.Sprintf("{%s}%d", simCache, sim.serial), sim.flushes
	reply := p.edit(name, func(l *object.List) { sim.must(l.Insert(0, []byte("1"))) })
	if reply != nil {
		sim.checkCache(p)
		reply.arrive = func() { sim.cache = append(sim.cache, &cacheKey{name: name, mayBeGone: sim.flushes != flushes}) }
	}
	return reply
}

func (sim *simulation) removeCacheKeys(p *process, keys []*cacheKey, command func()) *heldReply {
	reply := p.execute(simCache, command)
	if reply == nil {
		return nil
	}
	for _, key := range keys {
		key.mayBeGone = true
	}
	reply.arrive = func() {
		p.env.Log.Info("has removed", "keys", len(keys), "last", keys[len(keys)-1].name)
		for _, key := range keys {
			key.isGone = true
		}
	}
	return reply
}

// flushCache flushes only the slot of simCache: see simulation.start.
func (p *process) flushCache() {
	var held slab.Held
	p.store.Handle(0).LockEvery(&held)
	defer held.Unlock()
	p.sim.must(held.FlushDatabases(nowMS, 0))
}

func (sim *simulation) checkCache(p *process) {
	for _, key := range sim.cache {
		if has := p.read(key.name) != nil; has && key.isGone {
			sim.fail("node %d has %q, whose removal was acknowledged", p.host.id, key.name)
		} else if !has && !key.mayBeGone {
			sim.fail("node %d has lost %q", p.host.id, key.name)
		}
	}
}
