package sqlcluster

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
)

// Holders returns the cluster's layout, and for each shard the nearest live voter, or 0. The layout is nil unless this
// node serves the cluster's tables.
func (n *Node) Holders(ctx context.Context) (layout *topology.Layout, nodes map[int]route.NodeID, err error) {
	t := n.membership.Load()
	if t == nil {
		return nil, nil, nil
	}
	if len(t.view.Load().state.MySQL.Patterns) > 0 { // a shard may just have been created
		err = directory{t}.Refresh(ctx)
	}
	v := t.view.Load()
	layout, nodes = v.state.MySQL.Layout(), map[int]route.NodeID{}
	for _, number := range append([]int{topology.HomeShard}, layout.Shards...) {
		nodes[number] = 0
		if s := v.readyShard(number); s != nil {
			if i := slices.IndexFunc(v.live, func(id route.NodeID) bool { return slices.Contains(s.Voters, id) }); i >= 0 {
				nodes[number] = v.live[i]
			}
		}
	}
	return layout, nodes, err
}

// IsMoving reports whether a database is on its way to its shard. One whose move has failed or was cancelled is not.
func (n *Node) IsMoving(ctx context.Context) (bool, error) {
	t := n.membership.Load()
	if t == nil {
		return false, nil
	}
	m := t.view.Load().state.MySQL
	names := slices.DeleteFunc(slices.Clone(m.AtHome), func(name string) bool { return m.Destination(name) == topology.HomeShard })
	if len(names) == 0 {
		return false, nil
	}
	var reply movesReply
	if err := t.askLeader(ctx, member.QueryTimeout, databasesRequest{Watch: names}, &reply); err != nil {
		if !t.member.AllReadResults() { // release 1.0.0-rc1 answers with a list of databases
			err = errOlderNode
		}
		return false, err
	}
	return reply.Unfinished > 0, nil
}

// Serves reports whether this node serves the cluster's tables.
func (n *Node) Serves() bool { return n.membership.Load() != nil }

// A RestoredLayout is the content of topology.LayoutFile.
type RestoredLayout struct {
	topology.Layout
	// HomeFolders lists the folders of the home shard as it was restored. A move may have left an original among them.
	HomeFolders []string `json:"home_folders"`
}

// restoredLayout returns the layout of the spread shards that a restore has placed next to the node's own data
// directory. It returns nil if there are none.
func (n *Node) restoredLayout() (*topology.Layout, error) {
	var l *RestoredLayout
	if err := readJSON(filepath.Join(n.restoredDir(), topology.LayoutFile), &l); err != nil || l == nil {
		return nil, err
	}
	if slices.ContainsFunc(l.Shards, func(shard int) bool { return !exists(n.ownDirectory(shard)) }) {
		return nil, errors.New(n.restoredDir() + " lacks some shards of the backup; restore the backup again")
	}
	return &l.Layout, n.server.InspectOwn(func(dir *datadir.Dir, _ bool) error { return l.checkHome(dir) })
}

// checkHome fails if the layout would hide a database that was created since the restore.
func (l *RestoredLayout) checkHome(dir *datadir.Dir) error {
	m := topology.MySQL{SpreadShards: l.SpreadShards, FoldNames: l.FoldNames, Patterns: l.Patterns, AtHome: l.AtHome}
	schemas, err := dir.SchemaNames()
	var hidden []string
	for _, s := range schemas {
		if m.ShardOf(s.Schema) != topology.HomeShard && !slices.Contains(l.HomeFolders, filepath.Clean(s.Path)) {
			hidden = append(hidden, s.Schema)
		}
	}
	if err != nil || hidden == nil {
		return err
	}
	return fmt.Errorf("the restored cluster serves %s from other shards, which would hide the databases of those names that this node has now; "+
		"dump and drop them, repeat the command, and load the dumps", listNames(hidden))
}

func (n *Node) restoredDir() string {
	return filepath.Clean(n.server.Options().DataDir) + topology.RestoredSuffix
}

// ownDirectory returns the directory that supplies the initial data of a shard whose origin is topology.OwnDirectory.
func (n *Node) ownDirectory(shard int) string {
	if shard == topology.HomeShard {
		return n.server.Options().DataDir
	}
	return filepath.Join(n.restoredDir(), strconv.Itoa(shard))
}

// LayoutPath returns the file from which ReadLayout reads.
func (n *Node) LayoutPath() string { return n.consentPath() }

// ReadLayout returns the last layout that a node knew. The node need not be running.
func ReadLayout(path string) (*topology.Layout, error) {
	var c consent
	if err := readJSON(path, &c); err != nil {
		return nil, err
	}
	if c.Known == nil {
		return nil, errors.New(path + " is missing, or describes no shards")
	}
	return c.Known.Layout(), nil
}
