package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

// shardsDir holds the spread shards of a backup, and of a restored data folder, by number.
const shardsDir = tablesDir + topology.RestoredSuffix

const unsureOfShards = "this backup lacks any shard that was created while this node was cut off: "

// A ShardSource says which node has the tables of one of a cluster's shards.
type ShardSource struct {
	Shard int          `json:"shard"`
	Node  route.NodeID `json:"node"` // 0: no live node has them
}

// ShardTables describes a spread shard of a backup. Each shard is copied at a different moment.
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

// planShards returns the sources of the cluster's shards. It omits those that are already copied, and a local home
// shard, which is copied together with the keys.
func planShards(local *description, copied []ShardTables) (sources []*source, err error) {
	for _, s := range local.Shards {
		if slices.ContainsFunc(copied, func(c ShardTables) bool { return c.Shard == s.Shard }) {
			continue
		}
		if s.Node == 0 {
			return nil, fmt.Errorf("no live node has MySQL's shard %d; see panda cluster status, or pass --only keys", s.Shard)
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
		one := &taker{dir: t.dir, progress: t.progress, note: t.note, stale: t.stale, frozen: make(chan struct{})}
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

// receiveNewShards copies the shards that were created since the backup began, until there are no more: the other
// shards' rows may refer to their databases. It fails if a database may have left the home shard, because the backup
// could then lack that database.
func (t *taker) receiveNewShards(ctx context.Context, dial Dialer, before *description, m *Manifest) error {
	for before.Layout != nil {
		now, err := dial.describe(ctx, 0)
		if err != nil {
			return err
		}
		if now.Layout == nil || !placesAlike(now.Layout, before.Layout) {
			return errors.New("databases were spread during the backup; try again when panda cluster spread has ended")
		}
		if now.Unsure != "" && before.Unsure == "" {
			t.note(unsureOfShards + now.Unsure)
		}
		sources, err := planShards(now, m.allShards())
		if err != nil || len(sources) == 0 {
			return err
		}
		if err := t.receiveShards(ctx, dial, sources, now.Layout, m); err != nil {
			return err
		}
		slices.SortFunc(m.Shards, func(a, b ShardTables) int { return a.Shard - b.Shard })
		before = now
	}
	return nil
}

// allShards returns the home shard, if there is one, and then the spread shards.
func (m *Manifest) allShards() []ShardTables {
	if m.Tables == nil {
		return nil
	}
	return append([]ShardTables{{topology.HomeShard, *m.Tables}}, m.Shards...)
}

// placesAlike reports whether two layouts put each database into the same shard. nil is a layout without patterns.
func placesAlike(a, b *topology.Layout) bool {
	a, b = cmp.Or(a, &topology.Layout{}), cmp.Or(b, &topology.Layout{})
	return slices.Equal(a.Patterns, b.Patterns) && slices.Equal(a.AtHome, b.AtHome)
}

// writeLayout describes the restored spread shards to `panda cluster init --mysql`.
func writeLayout(staging string, layout topology.Layout, shards []ShardTables) error {
	layout.Shards = nil
	for _, s := range shards {
		layout.Shards = append(layout.Shards, s.Shard)
	}
	restored := sqlcluster.RestoredLayout{Layout: layout}
	entries, err := os.ReadDir(filepath.Join(staging, tablesDir))
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			restored.HomeFolders = append(restored.HomeFolders, e.Name())
		}
	}
	text, err := json.Marshal(restored)
	if err == nil {
		err = durable.MkdirAll(filepath.Join(staging, shardsDir), dirMode)
	}
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(staging, shardsDir, topology.LayoutFile), text, fileMode)
}

// CheckRestoredShards fails if the node serves a restored home shard without the spread shards beside it.
func (s *Service) CheckRestoredShards() error {
	if s.Tables == nil || s.servesShards() {
		return nil
	}
	home := s.Tables.DataDir()
	dir := home + topology.RestoredSuffix
	if entries, _ := os.ReadDir(dir); home == "" || len(entries) < 2 || !exists(filepath.Join(dir, topology.LayoutFile)) {
		return nil
	}
	return fmt.Errorf("the restored databases in %s are not served or backed up until you run panda cluster init --mysql; if you do not need them, move that folder away", dir)
}
