package sqlcluster

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlproxy"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A bareServer assembles replicas, and has no listeners.
type bareServer struct{ Server }

type bareEngine struct {
	sqlproxy.Engine
	server *sql.Server
}

func (e bareEngine) SQL() *sql.Server { return e.server }

func (bareServer) Options() Options {
	return Options{Directory: datadir.Options{LogFiles: 2, LogFileBytes: 1 << 20}}
}

func (bareServer) Assemble(_ int, dir *datadir.Dir) (sqlproxy.Engine, func(), error) {
	s, err := sql.Open(dir)
	return bareEngine{server: s}, nil, err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newHomeKeeper returns the home shard's keeper on a node that has no network. The keeper does not run.
func newHomeKeeper(t *testing.T, self route.NodeID) *keeper {
	log := slog.New(slog.NewTextHandler(t.Output(), nil))
	m, err := member.Open(member.Config{Dir: t.TempDir(), Address: ports.Address(t), Log: log})
	must(t, err)
	t.Cleanup(func() { m.Close() })
	d, err := openDisk(t.TempDir())
	must(t, err)
	k := newKeeper(&membership{node: &Node{config: Config{Log: log}, server: bareServer{}}, member: m, self: self, disk: d, ctx: t.Context()}, topology.HomeShard)
	k.view.Store(newView(fourNodes(), self, nil))
	k.front = sqlproxy.New(sqlproxy.Config{Self: self, Directory: directory{k.membership}, Log: log})
	t.Cleanup(k.front.Close)
	return k
}

// share opens a group's only replica, and commits a shared state.
func share(t *testing.T, k *keeper, group uint64, state string) {
	t.Helper()
	host := consensus.NewHost(consensus.HostConfig{Self: k.self, Dial: dialNobody, Log: k.node.config.Log})
	defer host.Close()
	r, err := k.openReplica(k.number, group, host, k.self, func() {})
	must(t, err)
	defer r.Close()
	testenv.Await(t, "the replica to lead", func() bool { return r.Group().Status().Serving })
	term, err := r.Confirm(t.Context())
	must(t, err)
	must(t, r.Share(term, []byte(state)))
}

func TestRecoveryAppliesTheLogOfANodeThatHasRejoined(t *testing.T) {
	k := newHomeKeeper(t, 4)
	shard := &topology.Shard{Group: 9, Bootstrap: topology.Bootstrap{Node: k.self, Disk: k.disk.ID, Origin: topology.Empty}}
	must(t, k.createFirstReplica(shard))
	folder := k.disk.folder(k.number, shard.Group)
	must(t, writeJSON(filepath.Join(folder, ownerFile), 3)) // the node's ID before it joined again

	const applied, logged = "\x00\x00", "\x00\x01" // no variables, and different flags
	data, behind := filepath.Join(folder, sqlshard.DataFolder), filepath.Join(t.TempDir(), "data")
	share(t, k, shard.Group, applied)
	must(t, copyTree(t.Context(), data, behind))
	share(t, k, shard.Group, logged)
	must(t, errors.Join(os.RemoveAll(data), copyTree(t.Context(), behind, data)))

	must(t, k.applyFormerLog(shard.Group))
	if got, err := os.ReadFile(filepath.Join(data, datadir.ReplicaFile+"."+sql.SharedStateFile)); string(got) != logged {
		t.Errorf("the last commit is lost: the state is %q, %v", got, err)
	}
}

func TestNoShardContinuesFromAnUnfinishedCopy(t *testing.T) {
	k := newHomeKeeper(t, 1)
	for group, name := range map[uint64]string{7: "copy/ibdata1", 8: "copy/" + datadir.ReplicaFile, 9: "data/" + datadir.ReplicaFile} {
		path := filepath.Join(k.disk.folder(k.number, group), name)
		must(t, errors.Join(os.MkdirAll(filepath.Dir(path), folderMode), os.WriteFile(path, nil, fileMode)))
	}
	if e, err := k.node.enlisting(k.self, k.disk); err != nil || !slices.Equal(e.Groups, []uint64{8, 9}) {
		t.Errorf("the node offers the groups %v: %v", e.Groups, err)
	}

	s := fourNodes()
	s.MySQL.Shards[0] = topology.Shard{Group: 10, Former: 7, Bootstrap: topology.Bootstrap{Origin: topology.FormerGroup}}
	reports := map[route.NodeID]*NodeReport{1: {Unused: []UnusedReplica{{Group: 7}}}, 2: {Unused: []UnusedReplica{{Group: 7, Empty: true}}}}
	if plan := planRecovery(s, reports, nil); len(plan) != 1 || plan[0].Node != 1 {
		t.Errorf("the plan is %v", plan)
	}
}

func TestSourceOfARecoveryIsNotOfferedForDeletion(t *testing.T) {
	m := &topology.MySQL{Shards: []topology.Shard{{Group: 5, Former: 1}, {Group: 6, Former: 2, Ready: true}}}
	if got := deletable([]UnusedReplica{{Group: 1}, {Group: 2}, {Group: 3}, {Group: 5}}, m); !slices.Equal(got, []UnusedReplica{{Group: 2}, {Group: 3}}) {
		t.Errorf("got %v", got)
	}
}
