package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

// shardsDir holds the spread shards of a backup, and of a restored data folder, by number.
const shardsDir = tablesDir + topology.RestoredSuffix

// A ShardSource says which node has the tables of one of a cluster's shards.
type ShardSource struct {
	Shard int          `json:"shard"`
	Node  route.NodeID `json:"node"` // 0: no live node has them
}

// ShardTables describes a spread shard of a backup. Each has its own moment.
type ShardTables struct {
	Shard int `json:"shard"`
	Tables
}

// folderOfShard returns where a shard's files are within a backup.
func folderOfShard(shard int) string {
	if shard == topology.HomeShard {
		return tablesDir
	}
	return shardsDir + "/" + strconv.Itoa(shard)
}

// planShards returns the sources of the cluster's shards, apart from a local home shard, which goes with the keys.
func planShards(local *description) (sources []*source, err error) {
	for _, s := range local.Shards {
		if s.Node == 0 {
			return nil, fmt.Errorf("no live node has MySQL's shard %d; see panda cluster status, or take --only keys", s.Shard)
		}
		if s.Shard != topology.HomeShard || s.Node != local.Node {
			sources = append(sources, &source{description: local, request: request{Op: opBackup, Node: s.Node, Tables: true, Sharded: true, Shard: s.Shard}})
		}
	}
	return sources, nil
}

// receiveShards copies one shard after the other, and adds them to the manifest.
func (t *taker) receiveShards(ctx context.Context, dial Dialer, sources []*source, layout *topology.Layout, m *Manifest) error {
	for _, s := range sources {
		one := &taker{dir: t.dir, progress: t.progress, note: t.note, frozen: make(chan struct{})}
		if err := one.receiveAll(ctx, dial, []*source{s}); err != nil {
			return fmt.Errorf("shard %d: %w", s.request.Shard, err)
		}
		if m.Time.IsZero() {
			m.Time = s.cut.Time
		}
		tables := Tables{SnapshotState: s.cut.State, Files: s.tables.files}
		if s.request.Shard == topology.HomeShard {
			m.Tables = &tables
		} else {
			m.Shards = append(m.Shards, ShardTables{s.request.Shard, tables})
		}
	}
	if m.Tables != nil && layout != nil && len(layout.Patterns) > 0 {
		m.Layout = layout
	}
	return nil
}

// restoreShards restores the spread shards beside the home shard, where `panda cluster init --mysql` finds them.
func (b *Backup) restoreShards(ctx context.Context, staging string, p *Progress) error {
	if b.Layout == nil {
		return nil
	}
	dir := filepath.Join(staging, shardsDir)
	if err := os.Mkdir(dir, dirMode); err != nil {
		return err
	}
	layout := *b.Layout
	layout.Shards = nil
	for i := range b.Shards {
		s := &b.Shards[i]
		if err := b.restoreTables(ctx, staging, s.Shard, &s.Tables, p); err != nil {
			return fmt.Errorf("shard %d: %w", s.Shard, err)
		}
		layout.Shards = append(layout.Shards, s.Shard)
	}
	text, err := json.Marshal(layout)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, topology.LayoutFile), text, fileMode)
}
