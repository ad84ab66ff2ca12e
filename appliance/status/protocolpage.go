package status

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/appliance/console"
)

func columns(first string, names ...string) *console.Table {
	all := []console.Column{{Name: first, Left: true}}
	for _, name := range names {
		all = append(all, console.Column{Name: name})
	}
	return console.NewTable(all...)
}

func (p *Report) protocolsTable() *console.Table {
	t := columns("protocol", "requests/s", "errors/s", "connections", "p50", "p99", "hits", "in/s", "out/s")
	for _, r := range p.Protocols {
		p50, p99, hits := "-", "-", "-"
		if q := r.Latency; q != nil {
			p50, p99 = console.Duration(time.Duration(q.P50)), console.Duration(time.Duration(q.P99))
		}
		if r.HitRatio != nil {
			hits = console.Share(*r.HitRatio)
		}
		t.Row(r.Name, console.Count(r.Requests), console.Count(r.Errors), console.Count(float64(r.Connections)), p50, p99, hits,
			console.Bytes(r.BytesRead), console.Bytes(r.BytesWritten))
	}
	return t
}

func (p *Report) mysqlTable() *console.Table {
	t := columns("mysql", "reads/s", "writes/s", "transactions", "lock waits", "buffer pool", "dirty", "disk/s")
	if m, r := p.MySQL, p.MySQLRates; m != nil {
		t.Row("", console.Count(r.Selects), console.Count(r.Inserts+r.Updates+r.Deletes), console.Count(float64(m.Transactions)), console.Count(float64(m.LockWaits)),
			console.Bytes(float64(m.PoolDataBytes))+" of "+console.Bytes(float64(m.PoolBytes)), console.Bytes(float64(m.PoolDirtyBytes)), console.Count(r.PagesRead))
	}
	return t
}

// replicationLines describes the node's masters, replicas and cluster.
func (p *Report) replicationLines(page *console.Page) {
	if r := p.Redis; r != nil && r.Master != "" && r.MasterLinkUp {
		page.Line("redis: replica of %s", r.Master)
	}
	if r := p.Redis; r != nil && r.Replicas > 0 {
		page.Line("redis: %d replicas", r.Replicas)
	}
	if m := p.MySQL; m != nil && m.BinaryLog != nil {
		b := m.BinaryLog
		page.Line("mysql: binary log at %s:%d, %s in %d files", b.File, b.Position, console.Bytes(float64(b.Bytes)), b.Files)
	}
	if m := p.MySQL; m != nil && m.Slave != nil {
		lag := "unknown"
		if m.Slave.LagSeconds != nil {
			lag = fmt.Sprint(*m.Slave.LagSeconds, " s")
		}
		page.Line("mysql: slave of %s, I/O %s, SQL %s, lag %s", m.Slave.Master, m.Slave.IORunning, m.Slave.SQLRunning, lag)
	}
	if c := p.Cluster; c != nil {
		page.Line("cluster: node %d; %d of %d nodes up, %d replicas missing, %s of hints", c.Self, c.Alive(), len(c.Nodes), c.Missing, console.Bytes(float64(c.HintBytes)))
		if s := c.MySQL; s != nil {
			page.Line("mysql: %d shards in the cluster; this node has %d replicas and leads %d", s.Count, len(s.Replicas), s.Led())
		}
	}
}
