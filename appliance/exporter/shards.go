package exporter

import (
	"strconv"

	"github.com/pandabeardb/panda/appliance/status"
)

// shards appends the series of MySQL's shards. They cover this node's replicas, and the followers of the shards that it
// leads.
func (t *Text) shards(s *status.Shards) {
	t.one("panda_mysql_shards", gauge, "Shards of the cluster.", float64(s.Count))
	t.one("panda_mysql_shards_without_leader", gauge, "Shards for which this node knows no leader.", float64(len(s.Leaderless)))
	t.one("panda_mysql_shards_incomplete", gauge, "Shards that have fewer voting replicas than they should.", float64(len(s.Incomplete)))
	t.one("panda_mysql_shard_disk_stalled", gauge, "1 while the disk of this node's replicas does not answer.", truth(s.DiskStalled))
	replicas := func(name, kind, help string, value func(*status.ShardReplica) float64) {
		for i := range s.Replicas {
			t.one(name, kind, help, value(&s.Replicas[i]), "shard", strconv.Itoa(s.Replicas[i].Shard))
		}
	}
	type replica = status.ShardReplica
	replicas("panda_mysql_shard_leader", gauge, "1 if this node leads the shard.", func(r *replica) float64 { return truth(r.Leads) })
	replicas("panda_mysql_shard_healthy", gauge, "1 unless the replica has halted, is damaged or needs a copy.", func(r *replica) float64 { return truth(r.Usable && !r.Damaged && r.Error == "") })
	replicas("panda_mysql_shard_term", gauge, "The Raft term, which rises with each election.", func(r *replica) float64 { return float64(r.Term) })
	replicas("panda_mysql_shard_commit_index", gauge, "The last log entry known to be committed.", func(r *replica) float64 { return float64(r.Commit) })
	replicas("panda_mysql_shard_applied_index", gauge, "The last log entry applied to the tables.", func(r *replica) float64 { return float64(r.Applied) })
	replicas("panda_mysql_shard_log_bytes", gauge, "The size of the Raft log.", func(r *replica) float64 { return float64(r.LogBytes) })
	replicas("panda_mysql_shard_copies_total", counter, "Copies of the data directory that the replica has received.", func(r *replica) float64 { return float64(r.Copies) })
	followers := func(name, help string, value func(status.ShardFollower) float64) {
		for _, r := range s.Replicas {
			for _, f := range r.Followers {
				t.one(name, gauge, help, value(f), "shard", strconv.Itoa(r.Shard), "node", strconv.Itoa(f.Node))
			}
		}
	}
	type follower = status.ShardFollower
	followers("panda_mysql_shard_follower_up", "1 if the follower answers its leader.", func(f follower) float64 { return truth(f.Active) })
	followers("panda_mysql_shard_lag_seconds", "How far the follower is behind.", func(f follower) float64 { return f.LagSeconds })
	followers("panda_mysql_shard_hint_bytes", "The amount of log that the leader retains for the follower.", func(f follower) float64 { return float64(f.HintBytes) })
}
