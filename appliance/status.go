package appliance

import (
	"time"

	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/netio"
)

// hotKeysListed is the number of hot keys in /status. The list is longer than a screen, because programs also read the
// JSON.
const hotKeysListed = 50

// addStatus adds the figures that no statistics command reports.
func (n *Node) addStatus(r *status.Reading) {
	r.RemovedFiles = n.removed.count(n.log, time.Now(), n.dataFolders()...)
	r.AwaitsCluster = n.member != nil && n.member.Self() == 0 && (n.needsCluster() || n.lacksCopies.Load())
	r.TimeMS = time.Now().UnixMilli()
	r.Server.UptimeSeconds = int64(time.Since(n.started).Seconds())
	r.Latency = turnLatency(n.net.Latency())
	r.IO = n.ioStatus()
	n.addTransport(r)
	n.addServers(r)
	r.OpenDoors = n.openDoors()
	for _, u := range n.store.RunUsage() {
		r.Runs = append(r.Runs, status.Run{ChunkBytes: int64(u.ChunkBytes), Small: u.Small, Main: u.Main, Fixed: u.Fixed})
	}
	answered := n.memcache.Shares()
	for i, l := range n.net.Shares() {
		r.Loops = append(r.Loops, status.Loop{
			Connections: l.Connections, BytesRead: uint64(l.BytesRead), BytesWritten: uint64(l.BytesWritten),
			Gets: answered[i].Gets, Sets: answered[i].Sets,
		})
	}
	if hot, sampled := n.loops.HotKeys(hotKeysListed); sampled {
		r.HotKeys = &status.HotKeys{Samples: hot.Samples, Keys: []status.HotKey{}}
		for _, k := range hot.Keys {
			r.HotKeys.Keys = append(r.HotKeys.Keys, status.HotKey{Key: k.Key, Share: float64(k.Samples) / float64(max(1, hot.Samples))})
		}
	}
}

// addTransport adds the counters of TLS and UDP, if they are in use.
func (n *Node) addTransport(r *status.Reading) {
	t := n.net.Transport()
	if n.config.TLS != nil {
		r.TLS = &status.TLS{
			HandshakeErrors: uint64(t.TLSHandshakeErrors), RecordErrors: uint64(t.TLSRecordErrors), NewSessions: uint64(t.TLSNewSessions),
		}
	}
	if len(n.config.UDP) > 0 {
		d := &t.Datagrams
		r.UDP = &status.UDP{
			Read: uint64(d.Read), Written: uint64(d.Written), Refused: uint64(d.Refused), Capped: uint64(d.Capped), Unsent: uint64(d.Unsent),
		}
	}
}

// turnLatency converts the event loops' latency samples for a status.Reading.
func turnLatency(l netio.Latency) *status.Latency {
	out := &status.Latency{Count: uint64(l.Count), SumNS: uint64(l.SumNS)}
	for _, b := range l.Buckets {
		out.Buckets = append(out.Buckets, status.Bucket{UpToNS: b.BoundNS, Count: uint64(b.Count)})
	}
	return out
}
