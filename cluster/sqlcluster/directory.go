package sqlcluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlproxy"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/sql"
)

// directory implements sqlproxy.Directory.
type directory struct{ *membership }

func (d directory) Spreads() bool         { return len(d.view.Load().state.MySQL.Patterns) > 0 }
func (d directory) Shards() []int         { return slices.Clone(d.view.Load().ready) }
func (d directory) Nodes() []route.NodeID { return slices.Clone(d.view.Load().live) }

func (d directory) Placement() sql.Placement { return d.view.Load().state.MySQL }

func (d directory) ShardOf(database string) (shard int, spread bool) {
	shard = d.view.Load().state.MySQL.ShardOf(database)
	return shard, shard != topology.HomeShard
}

// readyReplica returns a shard's local replica. It returns nil if there is none, or if clients may not use the shard
// yet.
func (t *membership) readyReplica(shard int) *replica {
	if s, r := t.view.Load().readyShard(shard), t.replica(shard); s != nil && r != nil && r.group == s.Group {
		return r
	}
	return nil
}

func (d directory) Local(shard int) sqlproxy.Replica {
	r := d.readyReplica(shard)
	if r == nil || d.stalled.Load() && !r.Group().Status().Serving {
		return nil
	}
	return r
}

func (d directory) Leader(shard int) (node route.NodeID, term uint64) {
	if r := d.readyReplica(shard); r != nil {
		if node, term = r.Group().Leader(); node != 0 {
			return node, term
		}
	}
	if v := d.view.Load(); v.readyShard(shard) != nil {
		return v.leaders[shard], 0
	}
	return 0, 0
}

func (d directory) Replicas(shard int) (list []route.NodeID) {
	v := d.view.Load()
	s := v.readyShard(shard)
	if s == nil {
		return nil
	}
	for _, id := range v.live {
		if slices.Contains(s.Voters, id) {
			list = append(list, id)
		}
	}
	for _, id := range v.live { // the topology's list of voters may be outdated
		if slices.Contains(s.Target, id) && !slices.Contains(s.Voters, id) {
			list = append(list, id)
		}
	}
	return list
}

func (d directory) Missing(shard int) (names []string) {
	v := d.view.Load()
	s := v.state.MySQL.Shard(shard)
	if s == nil {
		return nil
	}
	nodes := s.Voters
	if !s.Ready {
		nodes = s.Target
	}
	for _, id := range nodes {
		if !v.isLive(id) {
			names = append(names, fmt.Sprint("node ", id))
		}
	}
	return names
}

func (d directory) Refresh(ctx context.Context) error {
	if err := d.member.Refresh(ctx); err != nil {
		return err
	}
	epoch := d.member.State().Epoch
	return d.await(ctx, func(v *view) bool { return v.state.Epoch >= epoch })
}

func (d directory) Bootstrap(ctx context.Context, shard int) error {
	if d.view.Load().state.MySQL.Shard(shard) == nil {
		if err := d.member.ChangeMySQL(ctx, &topology.MySQLChange{Create: shard}); err != nil {
			return err
		}
	}
	return d.await(ctx, func(v *view) bool { return v.readyShard(shard) != nil })
}

// await waits for a view that satisfies a condition.
func (t *membership) await(ctx context.Context, holds func(*view) bool) error {
	for v := t.view.Load(); !holds(v); v = t.view.Load() {
		select {
		case <-v.outdated:
		case <-ctx.Done():
			return ctx.Err()
		case <-t.ctx.Done():
			return t.ctx.Err()
		}
	}
	return nil
}
