package status

import "slices"

// Protocol holds the figures that all protocols have.
type Protocol struct {
	Name             string   `json:"name"` // memcache, redis, mysql
	Addresses        []string `json:"addresses"`
	Requests         uint64   `json:"requests"`
	Errors           uint64   `json:"errors"`
	Hits             uint64   `json:"hits"` // keys that were found; not for MySQL
	Misses           uint64   `json:"misses"`
	Connections      int64    `json:"connections"`
	ConnectionLimit  int64    `json:"connection_limit"`
	ConnectionsTotal uint64   `json:"connections_total"`
	Rejected         uint64   `json:"rejected"` // connections over the limit; for MySQL, those that did not log in
	BytesRead        uint64   `json:"bytes_read"`
	BytesWritten     uint64   `json:"bytes_written"`
	Latency          *Latency `json:"latency,omitempty"`
}

// ProtocolRates is what a protocol did in an interval. Rates are per second.
type ProtocolRates struct {
	Name            string     `json:"name"`
	Addresses       []string   `json:"addresses"`
	Requests        float64    `json:"requests"`
	Errors          float64    `json:"errors"`
	HitRatio        *float64   `json:"hit_ratio"` // null: no keys were read
	Connections     int64      `json:"connections"`
	ConnectionLimit int64      `json:"connection_limit"`
	NewConnections  float64    `json:"new_connections"`
	Rejected        float64    `json:"rejected"`
	BytesRead       float64    `json:"bytes_read"`
	BytesWritten    float64    `json:"bytes_written"`
	Latency         *Quantiles `json:"latency,omitempty"`
}

// Process is the memory of the whole process, in bytes.
type Process struct {
	Resident int64 `json:"resident_bytes"` // 0: the system does not report it
	Heap     int64 `json:"heap_bytes"`     // Go's objects: connections, statements, transactions
}

// Redis is the state of the Redis server.
type Redis struct {
	Keys          int64  `json:"keys"`
	Blocked       int64  `json:"blocked_clients"`
	SlowLogLength int64  `json:"slow_log_length"`
	DumpFailed    bool   `json:"dump_failed"`
	Replicas      int64  `json:"replicas"`
	Master        string `json:"master,omitempty"` // host:port, if this server is a replica
	MasterLinkUp  bool   `json:"master_link_up"`
	OOMErrors     uint64 `json:"oom_errors"` // commands refused for lack of memory
	// These fields are set if all writes are refused, because of min-replicas-to-write or stop-writes-on-bgsave-error.
	LacksReplicas bool `json:"lacks_replicas,omitempty"`
	Unsaved       bool `json:"unsaved,omitempty"`
}

// MySQL is the state of the MySQL server.
type MySQL struct {
	Counters         MySQLCounters[uint64] `json:"counters"`
	Running          int64                 `json:"running_statements"`
	Transactions     int64                 `json:"transactions"`
	UncommittedBytes int64                 `json:"uncommitted_bytes"`
	HistoryLength    int64                 `json:"history_length"`
	LockWaits        int64                 `json:"lock_waits"`                  // current row lock waits
	LockWaitSeconds  float64               `json:"lock_wait_seconds,omitempty"` // the longest current wait for a row, table or metadata lock
	DamageFoundMS    int64                 `json:"damage_found_ms,omitempty"`   // when a statement last found a damaged table
	PoolBytes        int64                 `json:"buffer_pool_bytes"`
	PoolDataBytes    int64                 `json:"buffer_pool_data_bytes"`
	PoolDirtyBytes   int64                 `json:"buffer_pool_dirty_bytes"`
	DiskFree         int64                 `json:"disk_free,omitempty"` // free bytes on the data directory's disk, or on the binary log's disk if that one is low on space
	DiskLow          bool                  `json:"disk_low,omitempty"`
	DiskFull         bool                  `json:"disk_full,omitempty"`  // writes that need more space fail
	Unwritable       bool                  `json:"unwritable,omitempty"` // InnoDB's change buffer is not empty
	BinaryLog        *BinaryLog            `json:"binary_log,omitempty"`
	Slave            *Slave                `json:"slave,omitempty"`
}

// MySQLCounters are totals in a Reading, and rates in a Report.
type MySQLCounters[T uint64 | float64] struct {
	Selects   T `json:"selects"`
	Inserts   T `json:"inserts"` // INSERT and REPLACE
	Updates   T `json:"updates"`
	Deletes   T `json:"deletes"`
	Commits   T `json:"commits"` // COMMIT statements
	Rollbacks T `json:"rollbacks"`
	RowsRead  T `json:"rows_read"`
	PagesRead T `json:"pages_read"` // from disk into the buffer pool
	LockWaits T `json:"lock_waits"`
	Deadlocks T `json:"deadlocks"`
}

// BinaryLog is the state of MySQL's binary log.
type BinaryLog struct {
	File     string `json:"file"`
	Position uint64 `json:"position"`
	Files    int    `json:"files"`
	Bytes    uint64 `json:"bytes"`
}

// Slave is the state of a MySQL server that has a master. Error texts are left out, because they quote statements.
type Slave struct {
	Master     string  `json:"master"` // host:port
	IORunning  string  `json:"io_running"`
	SQLRunning string  `json:"sql_running"`
	LagSeconds *uint64 `json:"lag_seconds"` // null: unknown
	IOErrno    uint64  `json:"io_errno"`
	SQLErrno   uint64  `json:"sql_errno"`
}

// Cluster is a member's view of its cluster.
type Cluster struct {
	Self       int           `json:"self"`
	Leader     int           `json:"leader"` // 0: none
	Epoch      uint64        `json:"epoch"`
	Copies     int           `json:"copies"`
	Missing    int           `json:"missing_replicas"`
	Waiting    int           `json:"waiting_replicas"`        // the missing replicas that wait for a node that is down
	HintBytes  int64         `json:"hint_bytes"`              // hints that this node stores for other nodes
	LagSeconds float64       `json:"lag_seconds"`             // of this node's slowest replica
	Writes     string        `json:"write_problem,omitempty"` // why this node acknowledges no writes
	Nodes      []ClusterNode `json:"nodes"`
	MySQL      *Shards       `json:"mysql,omitempty"` // nil: this node does not serve the cluster's tables

	MySQLOutside bool `json:"mysql_outside,omitempty"` // this node does not serve the cluster's tables, although MySQL is enabled on the node and in the cluster
}

// ClusterNode is a member of a cluster.
type ClusterNode struct {
	ID      int    `json:"id"`
	Address string `json:"address"`
	Alive   bool   `json:"alive"`
	Phase   string `json:"phase"`
	Owned   int    `json:"owned_slots,omitempty"`
}

// Alive counts the nodes that are up.
func (c *Cluster) Alive() (n int) {
	for _, node := range c.Nodes {
		if node.Alive {
			n++
		}
	}
	return n
}

// Memcache returns the memcache server's part of a reading as a Protocol. It uses the event loops' latency as the
// protocol's latency.
func (r *Reading) Memcache() Protocol {
	c := &r.Commands
	return Protocol{
		Name: "memcache", Requests: c.Get.total() + c.Set + c.Delete.total() + c.other(), Errors: r.Items.TooLarge + r.Items.NoMemory + r.Auth.errors(),
		Hits: c.Get.Hits, Misses: c.Get.Misses, BytesRead: r.Network.BytesRead, BytesWritten: r.Network.BytesWritten, Latency: r.Latency,
		Connections: r.Connections.Current, ConnectionLimit: r.Connections.Limit, ConnectionsTotal: r.Connections.Total, Rejected: r.Connections.Rejected,
	}
}

// Protocol returns the rates of a protocol, or nil if it is not served.
func (p *Report) Protocol(name string) *ProtocolRates {
	if i := slices.IndexFunc(p.Protocols, func(r ProtocolRates) bool { return r.Name == name }); i >= 0 {
		return &p.Protocols[i]
	}
	return nil
}

func (p *Report) protocols(before, now *Reading) {
	for _, n := range now.Protocols {
		b := Protocol{}
		if i := slices.IndexFunc(before.Protocols, func(b Protocol) bool { return b.Name == n.Name }); i >= 0 {
			b = before.Protocols[i]
		}
		r := ProtocolRates{
			Name: n.Name, Addresses: n.Addresses, Requests: p.per(b.Requests, n.Requests), Errors: p.per(b.Errors, n.Errors),
			Connections: n.Connections, ConnectionLimit: n.ConnectionLimit,
			NewConnections: p.per(b.ConnectionsTotal, n.ConnectionsTotal), Rejected: p.per(b.Rejected, n.Rejected),
			BytesRead: p.per(b.BytesRead, n.BytesRead), BytesWritten: p.per(b.BytesWritten, n.BytesWritten),
		}
		if r.Requests > 0 {
			r.Latency = n.Latency.since(b.Latency).quantiles()
		}
		if reads := delta(b.Hits+b.Misses, n.Hits+n.Misses); reads > 0 {
			r.HitRatio = new(min(1, delta(b.Hits, n.Hits)/reads))
		}
		p.Protocols = append(p.Protocols, r)
	}
	p.Process, p.Redis, p.MySQL, p.Cluster = now.Process, now.Redis, now.MySQL, now.Cluster
	if now.MySQL == nil {
		return
	}
	b, n := MySQLCounters[uint64]{}, &now.MySQL.Counters
	if before.MySQL != nil {
		b = before.MySQL.Counters
	}
	p.MySQLRates = &MySQLCounters[float64]{
		Selects: p.per(b.Selects, n.Selects), Inserts: p.per(b.Inserts, n.Inserts), Updates: p.per(b.Updates, n.Updates), Deletes: p.per(b.Deletes, n.Deletes),
		Commits: p.per(b.Commits, n.Commits), Rollbacks: p.per(b.Rollbacks, n.Rollbacks), RowsRead: p.per(b.RowsRead, n.RowsRead),
		PagesRead: p.per(b.PagesRead, n.PagesRead), LockWaits: p.per(b.LockWaits, n.LockWaits), Deadlocks: p.per(b.Deadlocks, n.Deadlocks),
	}
}
