package sqlscript

import (
	"log/slog"
	"testing"

	panda "github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
)

// The shard goes on setting up a server after AssembleReplica. Monitors and backups must not use the server meanwhile.
func TestReplicaIsHiddenUntilItIsOpen(t *testing.T) {
	folder, log := t.TempDir(), slog.New(slog.DiscardHandler)
	s, host := panda.NewService(configure(t), nil, log, func() {}), consensus.NewHost(consensus.HostConfig{Self: 1, Log: log})
	defer host.Close()
	first, err := sqlshard.Identify(folder, 1)
	must(t, err)
	shard, err := sqlshard.Open(sqlshard.Options{Folder: folder, Host: host, Group: 1, Self: 1, First: first, Directory: s.ClusterOptions().Directory, Log: log,
		Assemble: func(dir *datadir.Dir) (*sql.Server, func(), error) {
			engine, release, err := s.AssembleReplica(0, dir, t.TempDir())
			if err != nil {
				return nil, nil, err
			}
			if s.GlobalVariables() != nil {
				t.Error("the replica is visible before it is open")
			}
			if s.DataDir() == "" {
				t.Error("the node seems to have no tables")
			}
			return engine.SQL(), release, nil
		}})
	must(t, err)
	defer shard.Close()
	if s.GlobalVariables() == nil {
		t.Error("the open replica is not visible")
	}
}
