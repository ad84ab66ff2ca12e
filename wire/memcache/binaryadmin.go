package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

func packetNoop(w *worker, _ *session, c *binary.Command) wire.Next { return w.succeed(c) }

func packetVersion(w *worker, _ *session, _ *binary.Command) wire.Next {
	return w.explain(binary.Success, w.server.config.Compat.Version())
}

func packetQuit(w *worker, s *session, c *binary.Command) wire.Next {
	w.succeed(c)
	s.ending = wire.ByPeer
	return wire.Close
}

func packetFlush(w *worker, _ *session, c *binary.Command) wire.Next {
	if w.server.config.FlushDisabled {
		return w.answer(binary.AuthFailed)
	}
	w.count(flushCommands)
	exptime := int64(0)
	if w.asked.ExtrasLen != 0 {
		exptime = int64(w.asked.NewExpiry())
	}
	w.flush(exptime)
	return w.succeed(c)
}

// packetStat is the binary form of stats. It sends one reply per statistic, and then an empty one. As in memcached,
// some subcommands are matched by prefix.
func packetStat(w *worker, s *session, _ *binary.Command) wire.Next {
	name := w.asked.Key
	w.beginStats(statEncoding{true, w.asked.Reply})
	switch {
	case len(name) == 0:
		w.Walked()
		w.server.appendGeneral(w)
	case bytes.HasPrefix(name, []byte("reset")):
		w.Walked()
		w.server.reset()
	case bytes.HasPrefix(name, []byte("settings")):
		w.Work -= settingsWork
		w.server.appendSettings(w)
	case bytes.HasPrefix(name, []byte("detail")):
		if !w.packetDetail(name[len("detail"):]) {
			return w.answer(binary.NotFound)
		}
	default:
		if p, ok := s.storeStats(name); ok {
			return p
		}
		return w.answer(binary.NotFound)
	}
	return w.endStats()
}

// packetDetail is `stats detail`.
func (w *worker) packetDetail(word []byte) (ok bool) {
	server := w.server
	switch {
	case server.config.DumpDisabled && w.dialect == ascii.New:
		return false
	case bytes.HasPrefix(word, []byte(" dump")):
		w.packetPrefixes()
	case bytes.HasPrefix(word, []byte(" on")):
		server.prefixes.enabled.Store(true)
	case bytes.HasPrefix(word, []byte(" off")):
		server.prefixes.enabled.Store(false)
	default:
		return false
	}
	return true
}

// packetPrefixes returns all of `stats detail dump` as one statistic. The limits in prefix.go keep it below 16 MB.
func (w *worker) packetPrefixes() {
	const name = "detailed"
	at := len(w.Out.Buf)
	b := append(w.asked.AppendHeader(w.Out.Buf, binary.Success, 0, len(name), 0, 0), name...)
	for next, done := 0, false; !done; {
		b, next, done = w.server.prefixes.appendPage(b, next)
	}
	b = append(b, replyEnd...)
	binary.PatchBody(b[at:], len(b)-at-binary.HeaderLen)
	w.Out.Buf = b
	w.Walked()
}
