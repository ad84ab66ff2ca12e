package memcache

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

const (
	// walkBuckets is how many index buckets one step of a walk locks and visits: about 50 items.
	walkBuckets = 8
	// walkWork is the work units charged per step. An item costs half a lookup.
	walkWork = 24
)

// itemWalk is the state of a command that scans all items.
type itemWalk struct {
	at    slab.Cursor
	ended bool // stopped early
	visit func(*itemWalk, slab.Item) bool
	more  func(*itemWalk) bool // if not nil, appends one part of the result after the scan; returns false for the last part
	end   func(*itemWalk)

	// For cachedump.
	class, left, bytes int

	// For metadump and mgdump.
	dumps   bool
	classes uint64 // bit n: items of slab class n are shown

	sizes    *sizeCounts
	encoding statEncoding
}

// startWalk starts a scan. The last byte of the request stays unconsumed until the scan is complete.
func (s *session) startWalk(walk *itemWalk) wire.Next {
	s.walk, s.state = walk, stateWalk
	walk.encoding = s.worker.encoding
	s.worker.unread = 1
	return working
}

// continueWalk continues a scan until it is complete, the turn is over or the output is full.
func (s *session) continueWalk() (n int, p wire.Next) {
	w, walk := s.worker, s.walk
	w.encoding = walk.encoding
	if w.Observes {
		w.ObserveAll()
	}
	for {
		w.Work -= walkWork
		done := w.Handle.Walk(&walk.at, w.NowMS, walkBuckets, func(it slab.Item) bool { return walk.visit(walk, it) })
		if done && walk.more != nil {
			done = !walk.more(walk)
		}
		switch {
		case done || walk.ended:
			if !walk.dumps { // dumps are charged per item
				w.Walked()
			}
			walk.end(walk)
			s.endWalk()
			s.state = s.between
			return 1, finished
		case w.Out.Full():
			return 0, wire.Full
		case w.Done():
			return 0, wire.Yield
		}
	}
}

// endWalk discards the session's walk, if any, whether or not it is complete.
func (s *session) endWalk() {
	if s.walk != nil && s.walk.dumps {
		s.worker.server.dumps.Add(-1)
	}
	s.walk = nil
}

// cachedumpBytes is the maximum size of a cachedump, as in memcached.
const cachedumpBytes = 2 << 20

// cachedump lists items of a slab class.
func (s *session) cachedump() wire.Next {
	w := s.worker
	r := &w.request
	if w.server.config.DumpDisabled {
		return w.replyAlways("CLIENT_ERROR stats cachedump not allowed\r\n")
	}
	if r.Len() < 4 {
		return w.replyAlways(replyBadLine)
	}
	class, ok1 := w.dialect.Uint32(r.Token(2))
	limit, ok2 := w.dialect.Uint32(r.Token(3))
	switch {
	case !ok1 || !ok2:
		return w.replyAlways(replyFormat)
	case class >= slabClassMax:
		return w.replyAlways("CLIENT_ERROR Illegal slab id\r\n")
	}
	walk := &itemWalk{class: int(class), left: int(limit) - 1, bytes: cachedumpBytes - len(replyEnd)}
	walk.visit = w.cachedumpItem
	walk.end = func(*itemWalk) { w.replyAlways(replyEnd) }
	return s.startWalk(walk)
}

// cachedumpItem appends the line of an item. As in memcached, it omits lines beyond the size limit, and keys that
// cannot appear in a text command.
func (w *worker) cachedumpItem(walk *itemWalk, it slab.Item) bool {
	if it.Group() != walk.class || !w.sees(it) || it.KeyEncoded() || !ascii.Plain(it.Key()) || w.flushing {
		return true
	}
	if w.Out.Full() {
		return false
	}
	before := len(w.Out.Buf)
	line := ascii.AppendDumped(w.Out.Buf, it.Key(), it.ValueLen(), it.ExpiresAtMS()/1000)
	if walk.bytes -= len(line) - before; walk.bytes <= 0 {
		walk.ended = true
		return false
	}
	w.Out.Buf = line
	walk.ended = walk.left == 0
	walk.left--
	return !walk.ended
}

const (
	sizesStep  = 32   // bytes
	sizesWork  = 256  // work units charged for listing one block
	sizesBlock = 1024 // steps per block; a block covers a size range of 32 KiB
)

// sizeCounts is a histogram of item sizes, in steps of sizesStep. Blocks are allocated on demand, so a large -I costs
// nothing by itself.
type sizeCounts struct {
	blocks [][]uint32
	next   int // the block that is listed next, after the walk
}

func newSizeCounts(itemSizeMax int) *sizeCounts {
	return &sizeCounts{blocks: make([][]uint32, itemSizeMax/sizesStep/sizesBlock+1)}
}

func (c *sizeCounts) count(weight int) {
	at := (weight + sizesStep - 1) / sizesStep
	block := at / sizesBlock
	if block >= len(c.blocks) {
		return
	}
	if c.blocks[block] == nil {
		c.blocks[block] = make([]uint32, sizesBlock)
	}
	c.blocks[block][at%sizesBlock]++
}

// sizes implements `stats sizes`. memcached counts only the items stored since tracking was enabled, whereas this
// server scans all items.
func (s *session) sizes() wire.Next {
	w := s.worker
	server := w.server
	if !server.trackSizes.Load() {
		l := w.openStats()
		l.s("sizes_status", "disabled")
		w.closeStats(l)
		return w.endStats()
	}
	walk := &itemWalk{sizes: newSizeCounts(server.config.ItemSizeMax)}
	walk.visit = func(walk *itemWalk, it slab.Item) bool {
		walk.sizes.count(it.Weight())
		return true
	}
	walk.more = w.listSizes
	walk.end = func(*itemWalk) { w.endStats() }
	return s.startWalk(walk)
}

// listSizes lists a block, and reports whether more follow.
func (w *worker) listSizes(walk *itemWalk) bool {
	c := walk.sizes
	for ; c.next < len(c.blocks); c.next++ {
		block := c.blocks[c.next]
		if block == nil {
			continue
		}
		l := w.openStats()
		for i, n := range block {
			if n != 0 {
				var digits [numberMax]byte
				l.u(string(ascii.AppendUint(digits[:0], uint64((c.next*sizesBlock+i)*sizesStep))), uint64(n))
			}
		}
		w.closeStats(l)
		w.Work -= sizesWork
		c.next++
		return c.next < len(c.blocks)
	}
	return false
}

// switchSizes enables or disables `stats sizes`. As in memcached, enabling the statistic requires CAS, and the reply
// has no terminator.
func (w *worker) switchSizes(name []byte) (p wire.Next, ok bool) {
	l := w.openStats()
	switch {
	case string(name) == "sizes_disable":
		w.server.trackSizes.Store(false)
		l.s("sizes_status", "disabled")
	case string(name) != "sizes_enable":
		return finished, false
	case w.server.config.CASDisabled:
		l.s("sizes_status", "error")
		l.s("sizes_error", "cas_support_disabled")
	default:
		w.server.trackSizes.Store(true)
		l.s("sizes_status", "enabled")
	}
	w.closeStats(l)
	return finished, true
}
