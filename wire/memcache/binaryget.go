package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/binary"
	base "github.com/pandabeardb/panda/wire/worker"
)

func packetGet(w *worker, _ *session, c *binary.Command) wire.Next {
	return w.packetValue(c, keys{packet: true, named: c.WithKey})
}

func packetGAT(w *worker, _ *session, c *binary.Command) wire.Next {
	expiresAtMS := w.server.momentMS(int64(w.asked.NewExpiry()), w.NowMS)
	return w.packetValue(c, keys{packet: true, named: c.WithKey, touch: true, expiresAtMS: expiresAtMS})
}

func (w *worker) packetValue(c *binary.Command, k keys) wire.Next {
	q := &w.asked
	got := w.value(q.Key, &k)
	switch {
	case got == awaited:
		w.unread = binary.HeaderLen + int(q.ExtrasLen) + int(q.KeyLen)
		return wire.Wait
	case got == done || c.Quiet:
		return finished
	case c.WithKey: // the key replaces the error message
		n := len(q.Key)
		w.Out.Buf = append(q.AppendHeader(w.Out.Buf, binary.NotFound, 0, n, n, 0), q.Key...)
		return finished
	}
	return w.answer(binary.NotFound)
}

// packetTouch is gat without the value. As in memcached, the prefix statistics count it as a get.
func packetTouch(w *worker, _ *session, _ *binary.Command) wire.Next {
	q := &w.asked
	o, flags, cas := w.touchKey(q.Key, w.server.momentMS(int64(q.NewExpiry()), w.NowMS))
	if w.server.prefixes.enabled.Load() {
		w.server.prefixes.get(w.server.config.StatsPrefix, q.Key, o != notFound)
	}
	switch o {
	case notFound:
		return w.answer(binary.NotFound)
	case noMemory:
		return w.answer(binary.OutOfMemory)
	}
	w.Out.Buf = q.AppendItemHeader(w.Out.Buf, flags, nil, 0, cas)
	return finished
}

// prefetchPackets is prefetchLines for binary requests.
func (w *worker) prefetchPackets(in []byte) (seen int) {
	a := &w.Ahead
	a.Count, a.Next = 0, 0
	in = in[:min(len(in), aheadBytes)]
	for a.Count < base.AheadMax && seen < len(in) {
		key, n := binary.Peek(in[seen:])
		if n == 0 {
			break
		}
		if len(key) > 0 && len(key) <= binary.MaxKey {
			w.Expect(key)
		}
		seen += n
	}
	if a.Count > 1 {
		w.Prefetch()
	}
	return max(seen, 1)
}
