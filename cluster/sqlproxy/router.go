package sqlproxy

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
)

// This file implements the sql.Router methods that give a statement access to the rest of the cluster.

// listTimeout is how long SHOW PROCESSLIST and KILL wait when they ask all nodes. Nodes that do not answer in time are
// omitted.
const listTimeout = 2 * time.Second

func (h *hosted) Spreads() bool { return h.front.config.Directory.Spreads() }

func (h *hosted) Locate(database string, fresh bool) (l sql.Location) {
	if fresh {
		h.front.refresh()
	}
	l.Shard, l.Spread = h.front.config.Directory.ShardOf(database)
	l.Exists = l.Shard == sql.HomeShard || l.Shard == h.key.shard || h.front.hasShard(l.Shard)
	return l
}

// refresh catches up with the topology. A failure is ignored, because without a majority the topology cannot have
// changed recently.
func (f *Front) refresh() {
	ctx, cancel := context.WithTimeout(f.ctx, callTimeout)
	defer cancel()
	f.config.Directory.Refresh(ctx)
}

// inParallel calls the callback for all elements concurrently, and waits for the calls to return.
func inParallel[T any](all []T, do func(i int, element T)) {
	var calls sync.WaitGroup
	for i, element := range all {
		calls.Go(func() { do(i, element) })
	}
	calls.Wait()
}

// OtherDatabases lists the databases of the other shards. It fails if a shard is down, because a dump would otherwise
// silently omit that shard's databases.
func (h *hosted) OtherDatabases() ([]infoschema.Database, error) {
	f := h.front
	if !h.Spreads() && h.key.shard == sql.HomeShard {
		return nil, nil
	}
	f.refresh()
	shards := slices.DeleteFunc(slices.Clone(f.config.Directory.Shards()), func(shard int) bool { return shard == h.key.shard })
	lists, failures := make([][]infoschema.Database, len(shards)), make([]error, len(shards))
	inParallel(shards, func(i, shard int) {
		want := search{shard: shard, stop: &h.dropped}
		if h.client.ReadOnly {
			want.access = onCurrentReplica
		}
		var a *answer
		if a, failures[i] = f.ask(want, call{Op: callDatabases}); failures[i] == nil {
			lists[i] = slices.DeleteFunc(a.Databases, func(d infoschema.Database) bool { return h.Locate(d.Name, false).Shard != shard })
		}
	})
	for _, err := range failures {
		if err != nil {
			return nil, err
		}
	}
	return slices.Concat(lists...), nil
}

func (h *hosted) OtherProcesses() []infoschema.Process {
	f := h.front
	ctx, cancel := context.WithTimeout(f.ctx, listTimeout)
	defer cancel()
	nodes := f.config.Directory.Nodes()
	lists := make([][]infoschema.Process, len(nodes))
	inParallel(nodes, func(i int, node route.NodeID) {
		if a, err := f.call(ctx, node, &call{Op: callProcesses, Shard: noShard}); err == nil {
			lists[i] = a.Processes
		}
	})
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(a, b infoschema.Process) int { return b.Since.Compare(a.Since) }) // a connection may be listed twice
	return all
}

// processes returns the client sessions on this node's replicas, and this node's clients that have no session.
func (f *Front) processes() (all []infoschema.Process) {
	for _, shard := range f.config.Directory.Shards() {
		if l, err := f.confirm(f.ctx, shard, onAnyReplica); err == nil {
			all = append(all, l.engine.SQL().Processes()...)
		}
	}
	for _, s := range f.allSessions() { // these entries sort as the oldest, so they count only if no replica lists the connection
		p := infoschema.Process{ID: s.client.ID, User: s.client.User, Host: s.client.Host, Command: "Sleep", Since: s.connected}
		if s.busy.Load() {
			p.Command, p.State = "Query", "Waiting for a leader"
		}
		all = append(all, p)
	}
	return all
}

// Kill forwards the request to the connection's node. If that node is gone, Kill ends the connection's remaining sessions
// on all nodes.
func (h *hosted) Kill(k sql.Kill) error {
	f := h.front
	ctx, cancel := context.WithTimeout(f.ctx, 2*callTimeout)
	defer cancel()
	for _, node := range f.config.Directory.Nodes() {
		if nodeNumber(node) != k.ID/idsPerNode {
			continue
		}
		if _, err := f.call(ctx, node, &call{Op: callKill, Shard: noShard, Kill: k}); isKillDecided(err) {
			return err
		}
	}
	return f.killEverywhere(k)
}

// killEverywhere runs killHosted on all nodes. A node of 1.0.0-rc1 looks among its own clients instead.
func (f *Front) killEverywhere(k sql.Kill) error {
	ctx, cancel := context.WithTimeout(f.ctx, listTimeout)
	defer cancel()
	nodes := f.config.Directory.Nodes()
	failures := make([]error, len(nodes))
	inParallel(nodes, func(i int, node route.NodeID) {
		_, failures[i] = f.call(ctx, node, &call{Op: callKill, Shard: noShard, Kill: k, Hosted: true})
	})
	for _, err := range failures {
		if isKillDecided(err) {
			return err
		}
	}
	return errno.New(errno.NoSuchThread, k.ID)
}

// isKillDecided reports whether the result of a callKill comes from a node that has found the connection.
func isKillDecided(err error) bool {
	e, refused := err.(*errno.Error)
	return err == nil || refused && e.Code != errno.NoSuchThread
}

// killHosted ends a connection's sessions on this node's replicas, or their statements.
func (f *Front) killHosted(k sql.Kill) error {
	found := slices.DeleteFunc(f.allHosted(), func(h *hosted) bool { return h.key.id != k.ID })
	if len(found) == 0 {
		return errno.New(errno.NoSuchThread, k.ID)
	}
	for _, h := range found {
		switch {
		case !k.MayEnd(&h.client):
			return errno.New(errno.KillDeniedError, k.ID)
		case k.Query:
			h.interrupt()
		default:
			h.killed.Store(true)
			h.hangUp()
		}
	}
	return nil
}

// kill ends a connection of this node, or its statement.
func (f *Front) kill(k sql.Kill) error {
	f.mu.Lock()
	s := f.sessions[k.ID]
	f.mu.Unlock()
	switch {
	case s == nil:
		return errno.New(errno.NoSuchThread, k.ID)
	case !k.MayEnd(&s.client):
		return errno.New(errno.KillDeniedError, k.ID)
	case !k.Query:
		s.hangUp()
	}
	s.Interrupt()
	return nil
}
