package replica

import (
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A flush of memcache's separate keys (slab.Store.FlushCache) emits no effect. Every node runs it, but a replica's own
// flush misses the items that it receives later, from the stream, from hints or from a copy. The owner therefore sends
// its marks too. They are the key of a KindFlushAll record without a value, which 1.0.0-rc1 ignores.

// sendCacheFlush sends the cache's flush marks, if this node has flushed its cache since the last call.
func (snd *sender) sendCacheFlush() (any bool) {
	n := snd.env.Store.CacheFlushes()
	if n == snd.cacheFlushes {
		return false
	}
	snd.cacheFlushes = n
	var marks []byte
	for slot, seq := range snd.env.Store.CacheMarks() {
		if seq > 0 {
			marks = record.AppendMark(marks, seq<<slotBits|uint64(slot))
		}
	}
	snd.sendFlush(appendFlushRecord(nil, marks, true))
	return true
}

// applyCacheMarks applies an owner's marks. The memcache server persists them.
func (r *Replicator) applyCacheMarks(marks []byte) {
	if len(marks) == 0 {
		return
	}
	list := make([]uint64, route.Slots)
	for mark := range record.Marks(marks) {
		list[mark&slotMask] = max(list[mark&slotMask], mark>>slotBits)
	}
	r.env.Store.RestoreCacheMarks(list)
}

// parseFlush returns the marks of a KindFlushAll record, and whether they concern only the cache.
func parseFlush(b []byte) (marks []byte, isCache bool) {
	flush, _ := record.ParseChecked(b)
	if len(flush.Key) > 0 {
		return flush.Key, true
	}
	return flush.Value, false
}

func appendFlushRecord(dst, marks []byte, isCache bool) []byte {
	if isCache {
		return record.Append(dst, &record.Record{Kind: record.KindFlushAll, Key: marks})
	}
	return record.Append(dst, &record.Record{Kind: record.KindFlushAll, Value: marks})
}
