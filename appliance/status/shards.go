package status

import (
	"fmt"
	"slices"
	"strings"
)

// Shards is a node's view of MySQL's shards.
type Shards struct {
	Count      int            `json:"count"`
	Leaderless []int          `json:"leaderless"` // the shards for which this node knows no leader
	Replicas   []ShardReplica `json:"replicas"`   // on this node

	Incomplete  []int `json:"incomplete,omitempty"`   // the shards that have too few voters
	DiskStalled bool  `json:"disk_stalled,omitempty"` // the disk of this node's replicas hangs
}

// ShardReplica is a replica of a shard.
type ShardReplica struct {
	Shard     int             `json:"shard"`
	Leader    int             `json:"leader"` // 0: none
	Leads     bool            `json:"leads"`
	Usable    bool            `json:"usable"`            // its data directory is intact
	Damaged   bool            `json:"damaged,omitempty"` // a file of a table is damaged or missing
	Copying   bool            `json:"copying"`           // the replica is receiving a full copy
	Copies    int             `json:"copies"`            // full copies received since the replica was opened
	Term      uint64          `json:"term"`
	Commit    uint64          `json:"commit"`
	Applied   uint64          `json:"applied"`
	LogBytes  int64           `json:"log_bytes"`
	Error     string          `json:"error,omitempty"`
	Followers []ShardFollower `json:"followers,omitempty"` // set only on the leader
}

// ShardFollower is a leader's view of another replica.
type ShardFollower struct {
	Node       int     `json:"node"`
	Active     bool    `json:"active"`
	LagSeconds float64 `json:"lag_seconds"`
	HintBytes  int64   `json:"hint_bytes"`
}

// Led counts the shards that this node leads.
func (s *Shards) Led() (n int) {
	for _, r := range s.Replicas {
		if r.Leads {
			n++
		}
	}
	return n
}

// shardLagHigh is a lag in seconds. If all followers lag at least this much, the leader throttles writers.
const shardLagHigh = 5

func (p *Report) shardProblems(s *Shards) {
	if s == nil {
		return
	}
	if len(s.Leaderless) > 0 {
		p.problem("cluster_shard_leader", critical, "If this lasts over 5 s, start the nodes that panda cluster status shows as down.",
			"MySQL shards without a leader: %s", strings.Trim(fmt.Sprint(s.Leaderless), "[]"))
	}
	if s.DiskStalled {
		p.problem("cluster_shard_disk", critical, "Check the disk of cluster.mysql_dir. Other nodes lead this node's shards meanwhile.", "The disk of this node's MySQL replicas does not answer")
	}
	if len(s.Incomplete) > 0 {
		p.problem("cluster_shard_voters", warning, "This ends when the copies are complete; panda cluster status shows what they wait for.",
			"MySQL shards with too few replicas: %s", strings.Trim(fmt.Sprint(s.Incomplete), "[]"))
	}
	var slowest ShardFollower
	for _, r := range s.Replicas {
		if r.Error != "" {
			p.problem(fmt.Sprint("cluster_shard_", r.Shard), warning, "Remove the cause, such as a full disk; the replica then continues by itself.",
				"This node's replica of MySQL shard %d has halted: %s", r.Shard, r.Error)
		}
		if r.Error == "" && r.Commit == 0 && slices.Contains(s.Leaderless, r.Shard) {
			p.problem(fmt.Sprint("cluster_shard_log_", r.Shard), warning,
				"If all nodes are up, put back the lost files of cluster.mysql_dir, or run panda cluster recover-mysql.",
				"This node's replica of MySQL shard %d has no Raft log, and no leader to copy it from", r.Shard)
		}
		if r.Damaged {
			p.problem(fmt.Sprint("cluster_shard_damaged_", r.Shard), warning, "Run panda cluster slots --check, which repairs it from another replica.",
				"This node's replica of MySQL shard %d has a damaged or missing file", r.Shard)
		}
		for _, f := range r.Followers {
			if f.Active && f.LagSeconds > slowest.LagSeconds {
				slowest = f
			}
		}
	}
	if slowest.LagSeconds > shardLagHigh {
		p.problem("cluster_shard_lag", warning, "Check that node's disk and load, or wait for a running ALTER TABLE.",
			"A MySQL replica on node %d is %.0f s behind this node", slowest.Node, slowest.LagSeconds)
	}
}
