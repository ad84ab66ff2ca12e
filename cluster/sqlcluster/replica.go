package sqlcluster

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlproxy"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
)

// A replica is an open local replica of a shard. It implements sqlproxy.Replica.
type replica struct {
	*sqlshard.Shard
	number int
	group  uint64
	opened time.Time
	engine atomic.Pointer[sqlproxy.Engine] // engine of the most recently assembled directory

	caughtUp      atomic.Bool  // the replica has applied all that was committed before it was opened
	leaderChanged atomic.Int64 // when the group last gained or lost a leader, as a time.Duration since the replica was opened
}

func (r *replica) Engine() sqlproxy.Engine {
	if e := r.engine.Load(); e != nil && (*e).SQL() == r.Server() {
		return *e
	}
	return nil
}

// ReadBarrier waits until the replica has caught up. It fails while an entry blocks the replica, so that the proxy
// tries another replica.
func (r *replica) ReadBarrier(ctx context.Context) error { return r.CatchUp(ctx) }

// openReplica opens a replica in an existing folder. The parameters `host` and `self` are the membership's own, except
// during a recovery.
func (t *membership) openReplica(number int, group uint64, host *consensus.Host, self route.NodeID, changed func()) (r *replica, err error) {
	r = &replica{number: number, group: group, opened: time.Now()}
	options := t.node.server.Options()
	directory, err := t.node.replicaOptions(t.view.Load().state.MySQL)
	if err != nil {
		return nil, err
	}
	r.Shard, err = sqlshard.Open(sqlshard.Options{
		Folder: t.disk.folder(number, group), Host: host, Group: consensus.GroupID(group), First: t.disk.firstReplica(group), Self: self,
		Dial: t.member.DialService, Hints: t.hintLimits, Directory: directory, BinlogName: options.BinlogName, Changed: changed, Log: t.node.config.Log.With("shard", number),
		AllReadResults: t.member.AllReadResults,
		Assemble: func(dir *datadir.Dir) (*sql.Server, func(), error) {
			if err := checkPersonality(dir, directory.Personality); err != nil {
				return nil, nil, err
			}
			e, release, err := t.node.server.Assemble(number, dir)
			if err != nil {
				return nil, nil, err
			}
			e.SQL().JoinCluster(t.front.Cluster(), number, uint32(self))
			r.engine.Store(&e)
			return e.SQL(), release, nil
		},
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// hintLimits gives each local replica an equal share of the node's limit.
func (t *membership) hintLimits() consensus.HintLimits {
	c := &t.node.config
	return consensus.HintLimits{Window: c.HintWindow, Bytes: c.HintLimit / int64(max(1, len(t.replicas())))}
}

// votersOf returns the sorted nodes that vote in a group.
func votersOf(s *consensus.Status) (voters []route.NodeID) {
	for _, m := range s.Members {
		if m.Voter {
			voters = append(voters, m.Node)
		}
	}
	slices.Sort(voters)
	return slices.Compact(voters)
}
