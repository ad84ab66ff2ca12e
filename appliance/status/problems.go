package status

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/appliance/console"
)

// Thresholds of problems. The alert rules in firmware/alerts.yml use the same ones.
const (
	connectionsHigh = 0.9  // of the limit
	errorShareHigh  = 0.05 // of the requests
	errorRateMin    = 1    // per second; fewer could be a person's typing mistakes
	slaveLagHigh    = 30   // seconds
	replicaLagHigh  = 5    // seconds
	lockWaitLong    = 10   // seconds; by default a wait for a row lock fails after 50
	lockWaitsHigh   = 10   // connections waiting for locks at the same time
)

// damageShownMS is for how long a damaged table is reported after a statement last found it. The server cannot tell
// when it has been restored.
const damageShownMS = 15 * 60_000

// A Problem is something that an operator should look at.
type Problem struct {
	ID       string `json:"id"`       // the same for as long as the problem lasts
	Critical bool   `json:"critical"` // clients are not served, or data is at risk
	Text     string `json:"text"`
	Advice   string `json:"advice"`
}

const (
	critical = true
	warning  = false
)

func (p *Report) problem(id string, isCritical bool, advice, format string, args ...any) {
	p.Problems = append(p.Problems, Problem{id, isCritical, fmt.Sprintf(format, args...), advice})
}

// findProblems lists what is wrong with a node, the critical problems first.
func (p *Report) findProblems(before, now *Reading) {
	if now.Unhealthy != "" {
		p.problem("unhealthy", critical, "/healthz fails for this reason. See the node's log.", "The node is unhealthy: %s", now.Unhealthy)
	}
	for i := range p.Protocols {
		p.protocolProblems(&p.Protocols[i])
	}
	if len(p.Protocols) > 0 && !p.SinceStart && now.MemoryRefusals() > before.MemoryRefusals() {
		p.problem("memory", critical, "Raise memory.limit (--memory), allow evictions, or delete keys.", "Writes are refused because memory is full")
	}
	if now.AwaitsCluster {
		p.problem("cluster_writes", critical, "Run panda cluster join or panda cluster init. For a single server, remove cluster.peers, cluster.sentinel_listen and cluster.min_copies, and restart the node.",
			"This node refuses writes until it is in a cluster")
	}
	if now.RemovedFiles > 0 {
		p.problem("removed_files", critical, "The log names the files. Before the node stops, dump those tables with mysqldump, and save the keys with panda backup --only keys.",
			"Data files were removed while they are in use")
	}
	p.persistProblems()
	p.archiveProblems()
	p.redisProblems(now)
	p.mysqlProblems()
	p.clusterProblems()
	slices.SortStableFunc(p.Problems, func(a, b Problem) int {
		switch {
		case a.Critical == b.Critical:
			return 0
		case a.Critical:
			return -1
		}
		return 1
	})
}

// MemoryRefusals counts the writes of memcache and Redis that failed for lack of memory.
func (r *Reading) MemoryRefusals() uint64 {
	if r.Redis == nil {
		return r.Items.NoMemory
	}
	return r.Items.NoMemory + r.Redis.OOMErrors
}

var protocolAdvice = map[string]struct{ title, limit, errors string }{
	"memcache": {"memcache", "memcache.connections", "The stats command counts them as store_too_large, store_no_memory and auth_errors."},
	"redis":    {"Redis", "maxclients", "INFO errorstats lists them by kind, and INFO commandstats by command."},
	"mysql":    {"MySQL", "max_connections", "The console's Queries page shows which statements fail."},
}

func (p *Report) protocolProblems(r *ProtocolRates) {
	a := protocolAdvice[r.Name]
	if r.ConnectionLimit > 0 && float64(r.Connections) >= connectionsHigh*float64(r.ConnectionLimit) {
		p.problem(r.Name+"_connections", r.Connections >= r.ConnectionLimit, "Raise "+a.limit+", or shrink the clients' connection pools.",
			"%s has %d of %d connections", a.title, r.Connections, r.ConnectionLimit)
	}
	if r.Errors >= errorRateMin && r.Errors >= errorShareHigh*r.Requests && !p.SinceStart {
		p.problem(r.Name+"_errors", warning, a.errors, "%s answers %s requests a second with an error", a.title, console.Count(r.Errors))
	}
}

func (p *Report) persistProblems() {
	k := p.Persist
	if k == nil {
		return
	}
	if k.Snapshot.Failing { // without a log, the snapshots are the only copy on disk
		p.problem("snapshot", k.Fsync == "", "The log has the reason. Remove it, and run panda snapshot.", "The last snapshot of the keys failed")
	}
	switch {
	case k.DiskFull:
		p.problem("disk", critical, "Free up space on the data directory's disk. Writes then resume automatically.", "The disk is full, and writes to keys are blocked")
	case k.DiskLow:
		p.problem("disk", warning, "Free up space on the data directory's disk, or enlarge the disk.", "The disk has only %s of %s free",
			console.Bytes(float64(k.DiskFree)), console.Bytes(float64(k.DiskTotal)))
	}
}

func (p *Report) redisProblems(now *Reading) {
	r := p.Redis
	if r == nil {
		return
	}
	if r.Master != "" && !r.MasterLinkUp {
		p.problem("redis_link", critical, "Check the master, the network and masterauth. The log has the reason.", "Redis has no link to its master %s", r.Master)
	}
	if r.LacksReplicas && !now.AwaitsCluster {
		p.problem("redis_replicas", critical, "Start the replicas that are down, or lower min-replicas-to-write.", "Redis refuses writes, because it has too few replicas")
	}
	if r.DumpFailed {
		p.problem("redis_dump", critical, "The log has the reason. Redis refuses writes until a dump succeeds, unless stop-writes-on-bgsave-error is no.",
			"Redis's last dump failed")
	}
}

func (p *Report) mysqlProblems() {
	m := p.MySQL
	if m == nil {
		return
	}
	const freeSpace = "Free up space on the disk that holds MySQL's data directory or binary log, for example with PURGE BINARY LOGS, or enlarge the disk."
	if m.DiskFull {
		p.problem("mysql_disk", critical, freeSpace, "MySQL's disk is full, and writes that need space fail")
	} else if m.DiskLow {
		p.problem("mysql_disk", warning, freeSpace, "MySQL's disk has only %s free", console.Bytes(float64(m.DiskFree)))
	}
	if m.Unwritable {
		p.problem("mysql_unwritable", critical, "Start MySQL on this data directory once more, and stop it with innodb_fast_shutdown=0.",
			"InnoDB tables are read-only, because MySQL has left entries in the change buffer")
	}
	if m.LockWaits >= lockWaitsHigh {
		p.problem("mysql_locks", warning, "The console's Locks page shows who blocks whom.", "%d MySQL connections wait for row locks", m.LockWaits)
	}
	if m.LockWaitSeconds >= lockWaitLong {
		p.problem("mysql_lock_wait", warning, "The console's Locks page shows the blocker, and can kill it.", "A MySQL connection has waited %.0f s for a lock", m.LockWaitSeconds)
	}
	if m.DamageFoundMS != 0 && p.TimeMS-m.DamageFoundMS < damageShownMS {
		p.problem("mysql_damage", critical, "The log names the table. Run CHECK TABLE, and repair or restore it. This notice ends 15 minutes after the last such statement.",
			"A statement has found a damaged table")
	}
	switch s := m.Slave; {
	case s == nil:
	case s.SQLRunning != "Yes" && s.SQLErrno != 0:
		p.problem("mysql_slave", critical, "SHOW SLAVE STATUS has the statement. Correct the cause, then run START SLAVE.",
			"MySQL replication stopped with error %d", s.SQLErrno)
	case s.IORunning != "Yes" && s.IOErrno != 0:
		p.problem("mysql_slave", critical, "SHOW SLAVE STATUS has the reason. Check the master, the network and the replication account.",
			"The MySQL slave cannot read from its master %s (error %d)", s.Master, s.IOErrno)
	case s.IORunning != "Yes" || s.SQLRunning != "Yes":
		p.problem("mysql_slave", warning, "Run START SLAVE, or RESET SLAVE ALL if this server is no longer a slave.", "MySQL replication from %s is not running", s.Master)
	case s.LagSeconds != nil && *s.LagSeconds > slaveLagHigh:
		p.problem("mysql_lag", warning, "Reads here return old rows. Look for a large transaction on the master, or a lock held here.",
			"The MySQL slave is %d s behind its master", *s.LagSeconds)
	}
}

func (p *Report) clusterProblems() {
	c := p.Cluster
	if c == nil {
		return
	}
	if c.Leader == 0 {
		p.problem("cluster_leader", critical, "Start the voters that are down. Until a majority is back, no slot can fail over.", "The cluster has no leader")
	}
	for _, n := range c.Nodes {
		if !n.Alive && n.Owned > 0 {
			p.problem(fmt.Sprint("cluster_node_", n.ID), critical,
				fmt.Sprintf("Start it again. If it is gone for good, panda cluster leave %d gives up the keys that only it has.", n.ID),
				"Node %d (%s) is down, and the keys of its %s slots are unavailable", n.ID, n.Address, console.Count(float64(n.Owned)))
		} else if !n.Alive {
			p.problem(fmt.Sprint("cluster_node_", n.ID), len(c.Nodes)-c.Alive() >= c.Copies,
				"Start it again. If it is gone for good, run panda cluster replace or panda cluster leave.", "Node %d (%s) is down", n.ID, n.Address)
		}
	}
	if c.Writes != "" {
		p.problem("cluster_writes", critical, "Start the nodes that are down, and check the network to their cluster.listen ports.", "Writes fail: %s", c.Writes)
	}
	if c.MySQLOutside {
		p.problem("cluster_mysql_outside", critical, "Run panda cluster enable-mysql on this node, and keep MySQL's clients away from it until then.",
			"This node is a member, but does not serve the cluster's MySQL tables")
	}
	p.shardProblems(c.MySQL)
	switch moving := c.Missing - c.Waiting; {
	case moving > 0 && c.Leader == 0:
		p.problem("cluster_moves", warning, "Do not stop another node.", "%s replicas of slots are missing until the cluster has a leader", console.Count(float64(moving)))
	case moving > 0:
		p.problem("cluster_moves", warning, "No action is needed. Avoid stopping a node until the copies are complete.", "%s replicas of slots are being copied", console.Count(float64(moving)))
	}
	if c.LagSeconds > replicaLagHigh {
		p.problem("cluster_lag", warning, "Check the network and the load of the other nodes.", "A replica is %.0f s behind this node", c.LagSeconds)
	}
}
