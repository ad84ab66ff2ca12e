package dashboard

import (
	"math"

	"github.com/pandabeardb/panda/appliance/status"
)

// A series is a line that a graph can show. Times are in seconds.
type series struct {
	name  string
	value func(*status.Report) float64
}

// The function `of` creates a series from an optional part of the report.
func of[T any, N int | int64 | float64](name string, part func(*status.Report) *T, value func(*T) N) series {
	return series{name, func(r *status.Report) float64 {
		if p := part(r); p != nil {
			return float64(value(p))
		}
		return math.NaN()
	}}
}

func protocolSeries(name string) []series {
	type rates = status.ProtocolRates
	protocol := func(r *status.Report) *rates { return r.Protocol(name) }
	latency := func(r *status.Report) *status.Quantiles {
		if p := protocol(r); p != nil {
			return p.Latency
		}
		return nil
	}
	hits := func(r *status.Report) *float64 {
		if p := protocol(r); p != nil {
			return p.HitRatio
		}
		return nil
	}
	return []series{
		of(name+".requests", protocol, func(p *rates) float64 { return p.Requests }),
		of(name+".errors", protocol, func(p *rates) float64 { return p.Errors }),
		of(name+".connections", protocol, func(p *rates) int64 { return p.Connections }),
		of(name+".in", protocol, func(p *rates) float64 { return p.BytesRead }),
		of(name+".out", protocol, func(p *rates) float64 { return p.BytesWritten }),
		of(name+".hits", hits, func(ratio *float64) float64 { return *ratio }),
		of(name+".p50", latency, func(q *status.Quantiles) float64 { return float64(q.P50) / 1e9 }),
		of(name+".p99", latency, func(q *status.Quantiles) float64 { return float64(q.P99) / 1e9 }),
	}
}

var allSeries = func() []series {
	type report = status.Report
	type rates = status.MySQLCounters[float64]
	node := func(r *report) *report { return r }
	process := func(r *report) *status.Process { return r.Process }
	mysql := func(r *report) *status.MySQL { return r.MySQL }
	mysqlRates := func(r *report) *rates { return r.MySQLRates }
	cluster := func(r *report) *status.Cluster { return r.Cluster }
	slaveLag := func(r *report) *uint64 {
		if r.MySQL != nil && r.MySQL.Slave != nil {
			return r.MySQL.Slave.LagSeconds
		}
		return nil
	}
	all := []series{
		of("cpu", node, func(r *report) float64 { return r.CPU }),
		of("keys", node, func(r *report) int64 { return r.Items.Current }),
		of("evicted", node, func(r *report) float64 { return r.Rates.Evictions }),
		of("expired", node, func(r *report) float64 { return r.Rates.Expired }),
		of("memory.keys", node, func(r *report) int64 { return r.Memory.Used }),
		of("memory.resident", process, func(p *status.Process) int64 { return p.Resident }),
		of("log.bytes", func(r *report) *status.PersistRates { return r.PersistRates }, func(p *status.PersistRates) float64 { return p.LogBytes }),
		of("mysql.selects", mysqlRates, func(m *rates) float64 { return m.Selects }),
		of("mysql.inserts", mysqlRates, func(m *rates) float64 { return m.Inserts }),
		of("mysql.updates", mysqlRates, func(m *rates) float64 { return m.Updates }),
		of("mysql.deletes", mysqlRates, func(m *rates) float64 { return m.Deletes }),
		of("mysql.rows", mysqlRates, func(m *rates) float64 { return m.RowsRead }),
		of("mysql.pages", mysqlRates, func(m *rates) float64 { return m.PagesRead }),
		of("mysql.waits", mysqlRates, func(m *rates) float64 { return m.LockWaits }),
		of("mysql.deadlocks", mysqlRates, func(m *rates) float64 { return m.Deadlocks }),
		of("mysql.transactions", mysql, func(m *status.MySQL) int64 { return m.Transactions }),
		of("mysql.pool", mysql, func(m *status.MySQL) int64 { return m.PoolDataBytes }),
		of("mysql.dirty", mysql, func(m *status.MySQL) int64 { return m.PoolDirtyBytes }),
		of("mysql.lag", slaveLag, func(lag *uint64) float64 { return float64(*lag) }),
		of("cluster.missing", cluster, func(c *status.Cluster) int { return c.Missing }),
		of("cluster.hints", cluster, func(c *status.Cluster) int64 { return c.HintBytes }),
		of("cluster.lag", cluster, func(c *status.Cluster) float64 { return c.LagSeconds }),
	}
	for _, name := range []string{"memcache", "redis", "mysql"} {
		all = append(all, protocolSeries(name)...)
	}
	return all
}()
