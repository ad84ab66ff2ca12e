package sqlproxy

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// A node that hangs or is partitioned does not close its streams. The code in this file ends the sessions that would
// otherwise wait for that node.

const (
	watchEvery = time.Second
	// deposedGrace is how long a deposed leader may still deliver the outcome of its last commits.
	deposedGrace = time.Second
	// A node that fails probesMax probes in a row is considered dead. A single failure may be caused by a pause of this
	// node.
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
	leaders, probing, failures := map[int]leadership{}, map[route.NodeID]bool{}, map[route.NodeID]int{}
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
			f.followLeaders(leaders, false)
		case <-ticker.C:
			ticks++
			f.repeatInterrupts()
			f.followLeaders(leaders, ticks%int(fetchEvery/watchEvery) == 0)
			for node := range f.nodesWithSessions() {
				if !probing[node] {
					probing[node] = true
					f.background(func() {
						select {
						case probed <- probeResult{node, f.probe(node)}:
						case <-f.ctx.Done():
						}
					})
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

// A leadership is a shard's leader and term according to the Directory.
type leadership struct {
	node route.NodeID
	term uint64
}

// followLeaders handles the leader changes since the last call.
func (f *Front) followLeaders(known map[int]leadership, fetch bool) {
	for _, shard := range f.config.Directory.Shards() {
		var l leadership
		l.node, l.term = f.config.Directory.Leader(shard)
		elected := l.node != 0 && l != known[shard]
		if elected || fetch {
			f.fetchInBackground(shard, l.node)
		}
		if !elected {
			continue
		}
		if known[shard] = l; l.term != 0 {
			f.leaveDeposed(shard, l)
		} else {
			f.background(func() { f.verifyLeader(shard, l.node) })
		}
	}
}

// verifyLeader asks a node for its term. Gossip alone, which may be outdated, must not end any session.
func (f *Front) verifyLeader(shard int, node route.NodeID) {
	for deadline := time.Now().Add(leaderWait); time.Now().Before(deadline) && f.ctx.Err() == nil; f.pause(nil, retryMax) {
		if leader, _ := f.config.Directory.Leader(shard); leader != node {
			return
		}
		if len(f.allSessions()) == 0 {
			return
		}
		ctx, cancel := context.WithTimeout(f.ctx, callTimeout)
		a, err := f.call(ctx, node, &call{Op: callTerm, Shard: shard})
		if cancel(); err == nil {
			f.leaveDeposed(shard, leadership{node, a.Term})
			return
		}
	}
}

// leaveDeposed aborts the calls and sessions on a shard's former leaders.
func (f *Front) leaveDeposed(shard int, l leadership) {
	deposed := func(node route.NodeID, w watched) bool {
		return w.leads && w.shard == shard && w.term < l.term && node != l.node
	}
	f.peers.closeUsed(func(node route.NodeID, w watched) bool { return !w.session && deposed(node, w) })
	time.AfterFunc(deposedGrace, func() {
		f.peers.closeUsed(func(node route.NodeID, w watched) bool { return w.session && deposed(node, w) })
		f.disconnectPinned(shard, l.term)
	})
}

// disconnectPinned disconnects idle clients that took locks before the given term, so that they notice the loss of
// those locks.
func (f *Front) disconnectPinned(shard int, term uint64) {
	for _, s := range f.allSessions() {
		if a := s.link.Load(); a != nil && a.shard == shard && a.term != 0 && a.term < term && s.pinned.Load() {
			s.hangUp()
		}
	}
}

// HangUpWaiting disconnects the clients whose statements wait on this node, the shard's former leader. It is called
// when the node's disk hangs, because those statements cannot finish.
func (f *Front) HangUpWaiting(shard int) {
	for _, s := range f.allSessions() {
		if a := s.link.Load(); a != nil && a.node == f.config.Self && a.shard == shard && a.term != 0 && s.busy.Load() {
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
	for s := range f.links {
		nodes[s.node] = true
	}
	delete(nodes, f.config.Self)
	return nodes
}

// probe pings a node, and ends the sessions and links whose streams that node has closed. This node would not notice
// otherwise: it does not read a stream during a command, and the network may have dropped the stream's end.
//
// The answer is never outdated. The other node records a serial before it sends it, and never uses a closed one again.
func (f *Front) probe(node route.NodeID) error {
	ctx, cancel := context.WithTimeout(f.ctx, probeTimeout)
	defer cancel()
	sessions, links := f.servedFor(node)
	serials := slices.AppendSeq(slices.Collect(maps.Keys(sessions)), maps.Keys(links))
	a, err := f.call(ctx, node, &call{Op: callPing, Shard: noShard, Node: node, Serials: serials})
	if err != nil {
		return err
	}
	for _, closed := range a.Closed {
		if h := sessions[closed]; h != nil {
			h.hangUp() // not abort: if the session has ended normally, its stream may already carry another
		}
		if s := links[closed]; s != nil {
			s.close()
		}
	}
	for _, left := range a.Left {
		if h := sessions[left]; h != nil {
			h.clientLeft.Store(true) // as on a single server, this ends only SLEEP and GET_LOCK
		}
	}
	return nil
}

// servedFor returns the sessions and links that a node has opened on this one, if they have serials.
func (f *Front) servedFor(node route.NodeID) (map[serial]*hosted, map[serial]*stream) {
	f.mu.Lock()
	defer f.mu.Unlock()
	sessions, links := map[serial]*hosted{}, map[serial]*stream{}
	for _, h := range f.hosted {
		if h.from == node && h.serial != 0 {
			sessions[h.serial] = h
		}
	}
	for s, opened := range f.links {
		if s.node == node && opened != 0 {
			links[opened] = s
		}
	}
	return sessions, links
}

func (f *Front) answerProbe(q *call, a *answer) {
	if q.Node != f.config.Self || len(q.Serials) == 0 {
		return
	}
	a.Closed = f.peers.closedAmong(q.Serials)
	slices.Sort(q.Serials)
	for _, s := range f.allSessions() {
		if link := s.link.Load(); link != nil && s.busy.Load() && s.client.HasLeft != nil {
			if _, asked := slices.BinarySearch(q.Serials, link.serial); asked && s.client.HasLeft() {
				a.Left = append(a.Left, link.serial)
			}
		}
	}
}

// abandon ends the sessions between this node and a dead node, so that the sessions' locks are released.
func (f *Front) abandon(dead route.NodeID) {
	f.peers.closeIdle(dead)
	f.closeLinksOf(dead)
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
