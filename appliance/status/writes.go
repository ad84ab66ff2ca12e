package status

import "fmt"

// WriteProblems lists the faults that make a node refuse or delay writes. Being a replica is not a fault.
func (r *Reading) WriteProblems() (reasons []string) {
	add := func(holds bool, reason string) {
		if holds {
			reasons = append(reasons, reason)
		}
	}
	add(r.RemovedFiles > 0, "a data file was removed while it is in use, so writes to it will be lost")
	add(r.Persist != nil && r.Persist.DiskFull, "the disk that stores the keys is full, and writes wait")
	add(r.MySQL != nil && r.MySQL.DiskFull, "MySQL's disk is full, and writes that need space fail")
	add(r.MySQL != nil && r.MySQL.Unwritable, "InnoDB tables are read-only, because MySQL has left entries in the change buffer")
	add(r.Redis != nil && r.Redis.Unsaved, "Redis refuses writes, because its last dump failed")
	add(r.AwaitsCluster, "this node refuses writes until it is in a cluster")
	add(r.Redis != nil && r.Redis.LacksReplicas && !r.AwaitsCluster, "Redis refuses writes, because it has too few replicas")
	if c := r.Cluster; c != nil {
		add(c.Writes != "", c.Writes)
		add(c.MySQLOutside, "this node does not serve the cluster's MySQL tables")
		if c.MySQL != nil {
			add(len(c.MySQL.Leaderless) > 0, fmt.Sprint("MySQL shards without a leader: ", c.MySQL.Leaderless))
		}
	}
	return reasons
}
