package executor

import (
	"encoding/binary"
	"hash/maphash"

	"github.com/pandabeardb/panda/disk"
)

const (
	lookupCacheBytes      = 4 << 20 // bounds the memory of one lookupCache
	lookupCacheMinLookups = 32      // fewer lookups are not worth the memory
	lookupHashSlots       = 4096
)

// A lookupCache caches the rows that a scanner finds by a unique key (eq_ref). Outer rows often repeat a key, so a
// row is cached on its second lookup. A statement sees one state of its tables, so entries stay valid.
type lookupCache struct {
	seen  []uint32             // hashes of keys that have been looked up
	rows  map[string]*disk.Row // a nil entry means that no row has the key
	key   []byte
	bytes int
}

var lookupSeed = maphash.MakeSeed()

// readCached is readRange for a unique key.
func (sc *scanner) readCached(s *disk.Scan) bool {
	l := &sc.cache
	l.key = l.key[:0]
	for _, v := range s.Low {
		l.key = append(binary.AppendUvarint(l.key, uint64(len(v))), v...)
	}
	sc.ctx.Reads.Key++
	row, ok := l.rows[string(l.key)]
	if !ok {
		c, err := sc.open(s)
		if err == nil {
			defer sc.close(c)
			row, err = c.Next()
		}
		if err != nil {
			sc.ctx.Fail(err)
			return false
		}
		if l.admit(row, sc.op.Table.Used); row != nil {
			*sc.rowCounter()++
		}
	}
	return row == nil || sc.deliver(row, nil)
}

// admit caches a row if its key has been looked up before.
func (l *lookupCache) admit(found *disk.Row, used []bool) {
	if l.seen == nil {
		l.seen, l.rows = make([]uint32, lookupHashSlots), map[string]*disk.Row{}
	}
	hash := maphash.Bytes(lookupSeed, l.key)
	if place := &l.seen[hash%lookupHashSlots]; *place != uint32(hash>>32) {
		*place = uint32(hash >> 32)
		return
	}
	if l.bytes >= lookupCacheBytes {
		return
	}
	l.bytes += rowOverheadBytes + 2*len(l.key)
	if found != nil {
		found = found.Clone(used)
		l.bytes += found.Size()
	}
	l.rows[string(l.key)] = found
}
