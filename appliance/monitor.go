package appliance

import (
	"math/bits"
	"net"
	"runtime/metrics"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/appliance/exporter"
	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/wire/redis"
	"github.com/pandabeardb/panda/wire/redis/stats"
)

// A survey is the state of the node's servers other than memcache, read once for a status or a scrape.
type survey struct {
	redis     *redis.Report // nil: not served
	mysql     *mysqld.State // likewise
	cluster   *status.Cluster
	protocols []status.Protocol
}

// survey reads the servers. r has memcache's figures.
func (n *Node) survey(r *status.Reading) (s survey) {
	if addrs := n.addrs[:len(n.addrs)-n.redis.bound]; len(addrs) > 0 {
		p := r.Memcache()
		p.Addresses = addressTexts(addrs)
		s.protocols = append(s.protocols, p)
	}
	if server := n.redis.server; server != nil {
		s.redis = server.Report(n.clocks.loop.NowMS())
		s.protocols = append(s.protocols, redisProtocol(s.redis, n.redis.addresses))
	}
	if server := n.monitored.Load(); server != nil {
		s.mysql = server.State()
		s.protocols = append(s.protocols, mysqlProtocol(s.mysql, addressTexts(server.Addrs())))
	}
	s.cluster = n.clusterStatus()
	return s
}

// addServers adds every protocol, the process and the cluster to a reading.
func (n *Node) addServers(r *status.Reading) {
	s := n.survey(r)
	r.Protocols, r.Cluster = s.protocols, s.cluster
	r.Process = processStatus()
	if s.redis != nil {
		r.Redis = redisStatus(s.redis)
	}
	if s.mysql != nil {
		r.MySQL = mysqlStatus(s.mysql)
	}
	if err := n.health(); err != nil {
		r.Unhealthy = err.Error()
	}
}

func processStatus() *status.Process {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(heap)
	return &status.Process{Resident: redis.ResidentMemory(), Heap: int64(heap[0].Value.Uint64())}
}

// appendMetrics appends the series of the servers and the cluster. r has memcache's figures.
func (n *Node) appendMetrics(dst []byte, r *status.Reading) []byte {
	r.Latency = turnLatency(n.net.Latency())
	s, text := n.survey(r), exporter.Text{Bytes: dst}
	text.Protocols(s.protocols)
	if s.redis != nil {
		text.Redis(s.redis)
	}
	if s.mysql != nil {
		text.MySQL(s.mysql, n.monitored.Load().GlobalVariables())
	} else if n.config.MySQL.Enabled {
		text.MySQLDown()
	}
	if s.cluster != nil {
		text.Cluster(s.cluster)
	}
	return text.Bytes
}

func addressTexts(addrs []net.Addr) (texts []string) {
	for _, a := range addrs {
		texts = append(texts, a.String())
	}
	return texts
}

func infoNumber(r *redis.Report, field string) uint64 {
	v, _ := strconv.ParseUint(r.Info[field], 10, 64)
	return v
}

func redisProtocol(r *redis.Report, addresses []string) status.Protocol {
	n := func(field string) uint64 { return infoNumber(r, field) }
	return status.Protocol{
		Name: "redis", Addresses: addresses, Requests: n("total_commands_processed"), Errors: n("total_error_replies"),
		Hits: n("keyspace_hits"), Misses: n("keyspace_misses"), BytesRead: n("total_net_input_bytes"), BytesWritten: n("total_net_output_bytes"),
		Connections: int64(n("connected_clients")), ConnectionLimit: int64(n("maxclients")),
		ConnectionsTotal: n("total_connections_received"), Rejected: n("rejected_connections"), Latency: redisLatency(r.Commands),
	}
}

// redisLatency merges the commands' histograms into buckets that end at the powers of two from 128 ns to 1 s.
func redisLatency(commands []redis.CommandReport) *status.Latency {
	const first, last = 7, 30
	l := &status.Latency{Buckets: make([]status.Bucket, last-first+2)}
	for i := range last - first + 1 {
		l.Buckets[i].UpToNS = 1 << (first + i)
	}
	for _, c := range commands {
		if c.Took == nil {
			continue
		}
		l.SumNS += uint64(c.NS)
		for i, count := range c.Took {
			if count > 0 {
				l.Count += uint64(count)
				l.Buckets[min(bits.Len64(uint64(stats.BucketEnd(i))>>first), len(l.Buckets)-1)].Count += uint64(count)
			}
		}
	}
	return l
}

func redisStatus(r *redis.Report) *status.Redis {
	s := &status.Redis{
		Blocked: int64(infoNumber(r, "blocked_clients")), SlowLogLength: r.SlowLog.Length, DumpFailed: r.Info["rdb_last_bgsave_status"] == "err",
		Replicas: int64(infoNumber(r, "connected_slaves")), MasterLinkUp: r.Info["master_link_status"] == "up",
		LacksReplicas: r.LacksReplicas, Unsaved: r.Unsaved,
	}
	s.OOMErrors, _ = strconv.ParseUint(strings.TrimPrefix(r.Info["errorstat_OOM"], "count="), 10, 64) // 0 until the first OOM error
	for _, d := range r.Databases {
		s.Keys += d.Keys
	}
	if host := r.Info["master_host"]; host != "" {
		s.Master = net.JoinHostPort(host, r.Info["master_port"])
	}
	return s
}

func mysqlProtocol(s *mysqld.State, addresses []string) status.Protocol {
	n, all := s.Status.Number, &s.Statements
	l := &status.Latency{Count: all.Count, SumNS: uint64(all.Time)}
	for i, count := range all.Durations {
		l.Buckets = append(l.Buckets, status.Bucket{UpToNS: int64(fingerprint.BucketBound(i)), Count: count})
	}
	return status.Protocol{
		Name: "mysql", Addresses: addresses, Requests: all.Count, Errors: all.Errors, BytesRead: n("Bytes_received"), BytesWritten: n("Bytes_sent"),
		Connections: int64(n("Threads_connected")), ConnectionLimit: int64(s.MaxConnections),
		ConnectionsTotal: n("Connections"), Rejected: n("Aborted_connects"), Latency: l,
	}
}

func mysqlStatus(s *mysqld.State) *status.MySQL {
	n, e := s.Status.Number, &s.Engine
	page := int64(n("Innodb_page_size"))
	m := &status.MySQL{
		Counters: status.MySQLCounters[uint64]{
			Selects: n("Com_select"), Inserts: n("Com_insert") + n("Com_insert_select") + n("Com_replace") + n("Com_replace_select"),
			Updates: n("Com_update") + n("Com_update_multi"), Deletes: n("Com_delete") + n("Com_delete_multi"),
			Commits: n("Com_commit"), Rollbacks: n("Com_rollback"), RowsRead: s.Statements.RowsRead, PagesRead: e.PagesRead,
			LockWaits: e.Locks.Waits, Deadlocks: e.Locks.Deadlocks,
		},
		Running: int64(n("Threads_running")), Transactions: int64(s.Transactions), UncommittedBytes: e.UncommittedBytes,
		HistoryLength: int64(e.HistoryLength), LockWaits: int64(e.Locks.Waiting),
		PoolBytes: int64(e.PoolPages) * page, PoolDataBytes: int64(e.DataPages) * page, PoolDirtyBytes: int64(e.DirtyPages) * page,
		DiskFree: s.DiskFree, DiskLow: s.DiskLow(), DiskFull: s.DiskFull(), Unwritable: e.Unwritable,
		LockWaitSeconds: s.LongestLockWait.Seconds(), DamageFoundMS: s.DamageFoundMS,
	}
	if s.Master != nil {
		m.BinaryLog = &status.BinaryLog{File: s.Master.Text("File"), Position: s.Master.Number("Position"), Files: len(s.BinaryLogs)}
		for _, file := range s.BinaryLogs {
			m.BinaryLog.Bytes += file.Number("File_size")
		}
	}
	if f := s.Slave; f != nil {
		m.Slave = &status.Slave{
			Master: net.JoinHostPort(f.Text("Master_Host"), f.Text("Master_Port")), IORunning: f.Text("Slave_IO_Running"), SQLRunning: f.Text("Slave_SQL_Running"),
			IOErrno: f.Number("Last_IO_Errno"), SQLErrno: f.Number("Last_SQL_Errno"),
		}
		if f.Text("Seconds_Behind_Master") != "" {
			m.Slave.LagSeconds = new(f.Number("Seconds_Behind_Master"))
		}
	}
	return m
}

// clusterStatus returns the cluster's status without querying other nodes, or nil if the node is not a member of a
// cluster.
func (n *Node) clusterStatus() *status.Cluster {
	if n.member == nil {
		return nil
	}
	s := n.member.Status()
	if s.Cluster == "" {
		return nil
	}
	c := &status.Cluster{Self: int(s.Self), Leader: int(s.Leader), Epoch: s.Epoch, Copies: s.Copies, Missing: s.Missing, Waiting: s.Waiting}
	c.Writes, c.MySQL, c.MySQLOutside = s.WriteProblem(), n.shardStatus(), n.shards.IsOutside()
	for _, m := range s.Nodes {
		c.Nodes = append(c.Nodes, status.ClusterNode{ID: int(m.ID), Address: m.Address, Alive: m.Alive, Phase: m.Phase, Owned: m.Owned})
	}
	for _, h := range n.replica.Hints() {
		c.HintBytes += h.Bytes
	}
	for _, l := range n.replica.Lags() {
		c.LagSeconds = max(c.LagSeconds, l.Seconds)
	}
	return c
}
