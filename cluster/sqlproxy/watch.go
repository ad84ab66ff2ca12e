package sqlproxy

import (
	"context"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// A node that stops or is cut off does not close its streams. This file ends the sessions that would wait for it.

const (
	watchEvery = time.Second
	// deposedGrace is how long a deposed leader may still deliver the outcome of its last commits.
	deposedGrace = time.Second
	// A node that fails probesMax probes in a row is taken for dead. One failure may be this node's own pause.
	probeTimeout = 4 * time.Second
	probesMax    = 2
)

type probeResult struct {
	node route.NodeID
	err  error
}

// watch follows the leaders of all shards, and probes the nodes that share sessions with this one.
func (f *Front) watch() {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	terms, probing, failures := map[int]uint64{}, map[route.NodeID]bool{}, map[route.NodeID]int{}
	probed := make(chan probeResult)
	for ticks := 0; ; {
		select {
		case <-f.ctx.Done():
			return
		case <-f.changed:
			f.mu.Lock()
			close(f.wake)
			f.wake = make(chan struct{})
			f.mu.Unlock()
			f.followLeaders(terms, false)
		case <-ticker.C:
			ticks++
			f.followLeaders(terms, ticks%int(fetchEvery/watchEvery) == 0)
			for node := range f.nodesWithSessions() {
				if !probing[node] {
					probing[node] = true
					f.background(func() { f.probe(node, probed) })
				}
			}
		case r := <-probed:
			delete(probing, r.node)
			if failures[r.node]++; r.err != nil && failures[r.node] < probesMax {
				continue
			}
			if delete(failures, r.node); r.err != nil {
				f.abandon(r.node)
			}
		}
	}
}

// followLeaders acts on the terms that are new since the last call.
func (f *Front) followLeaders(terms map[int]uint64, fetch bool) {
	for _, shard := range f.config.Directory.Shards() {
		leader, term := f.config.Directory.Leader(shard)
		elected := leader != 0 && term != terms[shard]
		if elected || fetch {
			f.fetchInBackground(shard, leader)
		}
		if !elected {
			continue
		}
		terms[shard] = term
		deposed := func(node route.NodeID, w watched) bool {
			return w.leads && w.shard == shard && w.term < term && node != leader
		}
		f.peers.closeUsed(func(node route.NodeID, w watched) bool { return !w.session && deposed(node, w) })
		time.AfterFunc(deposedGrace, func() {
			f.peers.closeUsed(deposed)
			f.disconnectPinned(shard, term)
		})
	}
}

// disconnectPinned tells idle clients that the locks which they took before a term are gone.
func (f *Front) disconnectPinned(shard int, term uint64) {
	for _, s := range f.allSessions() {
		if a := s.link.Load(); a != nil && a.shard == shard && a.term != 0 && a.term < term && s.pinned.Load() {
			s.hangUp()
		}
	}
}

func (f *Front) nodesWithSessions() map[route.NodeID]bool {
	nodes := f.peers.withSessions()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, h := range f.hosted {
		nodes[h.from] = true
	}
	delete(nodes, f.config.Self)
	return nodes
}

func (f *Front) probe(node route.NodeID, results chan<- probeResult) {
	ctx, cancel := context.WithTimeout(f.ctx, probeTimeout)
	defer cancel()
	_, err := f.call(ctx, node, &call{Op: callPing, Shard: noShard})
	select {
	case results <- probeResult{node, err}:
	case <-f.ctx.Done():
	}
}

// abandon ends the sessions that this node shares with a dead one, which releases their locks.
func (f *Front) abandon(dead route.NodeID) {
	f.peers.closeIdle(dead)
	f.peers.closeUsed(func(node route.NodeID, _ watched) bool { return node == dead })
	for _, h := range f.allHosted() {
		if h.from == dead {
			h.hangUp()
			h.abort()
		}
	}
	for _, s := range f.allSessions() {
		if a := s.link.Load(); a != nil && a.node == dead && s.pinned.Load() {
			s.hangUp()
		}
	}
}
