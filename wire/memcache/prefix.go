package memcache

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// `stats detail` tracks at most 65,536 prefixes totaling 4 MB. With their counters, the prefixes take at most 12 MB.
// memcached has no limit.
const (
	prefixesMax     = 1 << 16
	prefixBytesMax  = 4 << 20
	prefixesPerPage = 64 // lines that a dump formats per lock acquisition: 10 µs
)

// prefixStats counts commands by the part of their key before the delimiter. As in memcached, one lock guards
// everything, which is acceptable because the feature is enabled only for diagnosis.
type prefixStats struct {
	enabled atomic.Bool
	mu      sync.Mutex
	index   map[string]int32
	counts  []prefixCounts // in order of each prefix's first use
	bytes   int            // total length of the prefixes
}

type prefixCounts struct {
	prefix                    string
	gets, hits, sets, deletes uint64
}

// The method `with` calls f with the counts of the key's prefix, if the key has a prefix.
func (p *prefixStats) with(delimiter byte, key []byte, f func(*prefixCounts)) {
	if end := bytes.IndexByte(key, 0); end >= 0 {
		key = key[:end]
	}
	n := bytes.IndexByte(key, delimiter)
	if n < 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	at, known := p.index[string(key[:n])]
	if !known {
		if len(p.counts) >= prefixesMax || p.bytes+n > prefixBytesMax {
			return
		}
		at = p.add(string(key[:n]))
	}
	f(&p.counts[at])
}

func (p *prefixStats) add(prefix string) (at int32) {
	if p.index == nil {
		p.index = make(map[string]int32)
	}
	at = int32(len(p.counts))
	p.index[prefix] = at
	p.counts = append(p.counts, prefixCounts{prefix: prefix})
	p.bytes += len(prefix)
	return at
}

func (p *prefixStats) get(delimiter byte, key []byte, hit bool) {
	p.with(delimiter, key, func(c *prefixCounts) {
		c.gets++
		if hit {
			c.hits++
		}
	})
}

func (p *prefixStats) set(delimiter byte, key []byte) {
	p.with(delimiter, key, func(c *prefixCounts) { c.sets++ })
}

func (p *prefixStats) delete(delimiter byte, key []byte) {
	p.with(delimiter, key, func(c *prefixCounts) { c.deletes++ })
}

func (p *prefixStats) clear() {
	p.mu.Lock()
	p.index, p.counts, p.bytes = nil, nil, 0
	p.mu.Unlock()
}

// appendPage appends a line for each of the next prefixes, starting at the given index. It returns the next index, and
// whether the list is complete.
func (p *prefixStats) appendPage(dst []byte, at int) (longer []byte, next int, done bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next = min(at+prefixesPerPage, len(p.counts)) // `stats reset` may have shortened the list
	for ; at < next; at++ {
		c := &p.counts[at]
		dst = append(append(dst, "PREFIX "...), c.prefix...)
		dst = ascii.AppendUint(append(dst, " get "...), c.gets)
		dst = ascii.AppendUint(append(dst, " hit "...), c.hits)
		dst = ascii.AppendUint(append(dst, " set "...), c.sets)
		dst = ascii.AppendUint(append(dst, " del "...), c.deletes)
		dst = append(dst, '\r', '\n')
	}
	return dst, next, next == len(p.counts)
}

// dump continues `stats detail dump`, which may span several turns. The last byte of the command stays unconsumed until
// the list is complete.
func (s *session) dump() (n int, p wire.Next) {
	w := s.worker
	for done := false; ; {
		w.Out.Buf, s.dumped, done = w.server.prefixes.appendPage(w.Out.Buf, s.dumped)
		w.Work -= prefixesPerPage
		switch {
		case done:
			s.state = stateLine
			w.replyAlways(replyEnd)
			return 1, finished
		case w.Out.Full():
			return 0, wire.Full
		case w.Done():
			return 0, wire.Yield
		}
	}
}
