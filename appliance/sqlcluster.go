package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/admin"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/sqlcluster"
	"github.com/pandabeardb/panda/cluster/sqlproxy"
	"github.com/pandabeardb/panda/disk/datadir"
)

// replicaFolder is the directory within cluster.dir for the replicas of MySQL's shards, unless cluster.mysql_dir is set.
const replicaFolder = "mysql"

func replicaDir(c *config.Cluster) (string, error) {
	return filepath.Abs(cmp.Or(c.MySQLDir, filepath.Join(c.Dir, replicaFolder)))
}

// openShards prepares the node's part in the cluster's MySQL. openMySQL starts that part.
func (n *Node) openShards() error {
	c := &n.config.Cluster
	dir, err := replicaDir(c)
	if err != nil {
		return err
	}
	n.shards, err = sqlcluster.Open(sqlcluster.Config{
		Dir: c.Dir, ReplicaDir: dir, Leaders: c.MySQLLeaders, HintWindow: c.HintWindow, HintLimit: c.HintLimit,
		HasMySQL: n.config.MySQL.DataDir != "" || n.config.MySQL.Enabled, Stop: func() { n.requestShutdown(false) }, Log: n.log,
		MayStop: func() error { return mysqld.Refusal(n.doors().Check(access.MySQL, access.Node)) }, HasLogins: func() bool { return n.doors().HasLogin() },
	})
	return err
}

// shardServer implements sqlcluster.Server.
type shardServer struct {
	*mysqld.Service
	logDir string // the directory of the query logs, which all replicas share
}

func (s shardServer) Options() sqlcluster.Options { return sqlcluster.Options(s.ClusterOptions()) }

func (s shardServer) ServeCluster(f *sqlproxy.Front) error { return s.ServeProxy(f) }

func (s shardServer) Assemble(shard int, dir *datadir.Dir) (sqlproxy.Engine, func(), error) {
	return s.AssembleReplica(shard, dir, s.logDir)
}

// closeMySQL ends the clients' connections, and then closes the tables.
func (n *Node) closeMySQL() error {
	if n.shards == nil {
		return n.closeTables()
	}
	if stop := n.logins.stopAsking; stop != nil {
		stop()
	}
	n.shards.Halt()
	return cmp.Or(n.closeTables(), n.shards.Close())
}

// errTables means that the node's own data directory was not closed cleanly. Closing syncs the tables without
// transactions, so their latest changes may be lost. A replica's directory has the Raft log instead.
var errTables = errors.New("MySQL's data directory")

// closeTables closes MySQL's connections and the node's own data directory.
func (n *Node) closeTables() error {
	if err := n.mysql.Close(); err != nil {
		return fmt.Errorf("%w: %w", errTables, err)
	}
	return nil
}

// keyCheckTimeout limits the time for comparing a node's keys, in addition to the time for scanning them.
const keyCheckTimeout = 2 * time.Minute

// compareReplicas is a node's part of `panda cluster slots --check`.
func (n *Node) compareReplicas(ctx context.Context) (any, error) {
	keys, cancel := context.WithTimeout(ctx, keyCheckTimeout+2*n.replica.ScanTime())
	defer cancel()
	slots, err := n.replica.Check(keys)
	if err != nil {
		return nil, err
	}
	return struct {
		replica.Comparison
		MySQL []sqlcluster.Comparison `json:"mysql,omitempty"`
	}{slots, n.shards.Compare(ctx)}, nil
}

// clusterHandler answers the operator's requests about the cluster. A member can read all tables without a login, so
// requests that concern MySQL require root, the node's user or the admin port's password, regardless of
// admin.cluster_commands.
func (n *Node) clusterHandler() http.Handler {
	members, shards := n.member.Handler(), n.shards.Handler()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isMySQL := strings.HasPrefix(path.Clean(r.URL.Path), sqlcluster.PathPrefix)
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			if err := admin.CheckOwner(r); err == nil {
				r = r.WithContext(member.AsOwner(r.Context()))
			} else if isMySQL || n.shards.NeedsOwner() {
				http.Error(w, fmt.Sprint("MySQL in a cluster ", err), http.StatusForbidden)
				return
			}
		}
		if !isMySQL {
			members.ServeHTTP(w, r)
			return
		}
		if r.Method == http.MethodPost { // enable-mysql may be slow, because it copies a data directory
			_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // if it fails, only the reply is lost
		}
		shards.ServeHTTP(w, r)
	})
}

// shardStatus returns nil unless the node serves the cluster's tables.
func (n *Node) shardStatus() *status.Shards {
	summary := n.shards.Summary()
	if summary == nil {
		return nil
	}
	s := &status.Shards{Count: summary.Shards, Leaderless: append([]int{}, summary.Leaderless...), Replicas: []status.ShardReplica{},
		Incomplete: summary.Incomplete, DiskStalled: summary.Stalled}
	for _, r := range summary.Replicas {
		one := status.ShardReplica{
			Shard: r.Shard, Leader: int(r.Leader), Leads: r.Leads, Usable: r.Usable, Damaged: r.Damaged, Copying: r.Copying, Copies: r.Copies,
			Term: r.Term, Commit: r.Commit, Applied: r.Applied, LogBytes: r.LogBytes, Error: r.Error,
		}
		for _, f := range r.Followers {
			one.Followers = append(one.Followers, status.ShardFollower{Node: int(f.Node), Active: f.Active, LagSeconds: f.LagSeconds, HintBytes: f.HintBytes})
		}
		s.Replicas = append(s.Replicas, one)
	}
	return s
}
