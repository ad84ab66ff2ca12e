package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
	"github.com/pandabeardb/panda/wire/memcache/binary"
)

const (
	verbosityMax  = 2             // MAX_VERBOSITY_LEVEL
	memlimitMinMB = 8             // cache_memlimit rejects smaller values
	memlimitMaxMB = 1_000_000_000 // a larger value is assumed to be a byte count, given by mistake
)

// The function `is` reports whether `token` matches `word`. The new dialect accepts any prefix, so "s" matches
// "settings".
func (w *worker) is(token []byte, word string) bool {
	if w.dialect == ascii.New {
		return len(token) > 0 && len(token) <= len(word) && word[:len(token)] == string(token)
	}
	return string(token) == word
}

func version(w *worker, _ *session) wire.Next {
	w.Out.Buf = append(append(append(w.Out.Buf, "VERSION "...), w.server.config.Compat.Version()...), '\r', '\n')
	return finished
}

func quit(_ *worker, s *session) wire.Next {
	s.ending = wire.ByPeer
	return wire.Close
}

func verbosity(w *worker, _ *session) wire.Next {
	w.noteNoreply()
	level, ok := w.dialect.Uint32(w.request.Token(1))
	if !ok || w.request.Len() < 2 {
		return w.reply(replyFormat)
	}
	level = min(level, verbosityMax)
	w.server.verbosity.Store(int64(level))
	if set := w.server.env.SetVerbosity; set != nil {
		set(int(level))
	}
	return w.reply(replyOK)
}

func shutdown(w *worker, s *session) wire.Next {
	stop := w.server.env.Shutdown
	if !w.server.config.ShutdownEnabled || stop == nil {
		if w.dialect == ascii.Old {
			return w.replyAlways("ERROR: shutdown not enabled\r\n")
		}
		return w.reply("SERVER_ERROR: shutdown not enabled\r\n")
	}
	switch r := &w.request; {
	case r.Len() == 1:
		stop(false)
	case r.Len() == 2 && w.is(r.Token(1), "graceful"):
		stop(true)
	default:
		return w.reply("CLIENT_ERROR invalid shutdown mode\r\n")
	}
	s.ending = wire.ByStop
	return wire.Close
}

// cacheMemlimit changes the memory limit. The maximum is the machine's memory, since the store reserves no more address
// space than that.
func cacheMemlimit(w *worker, _ *session) wire.Next {
	w.noteNoreply()
	mb, ok := w.dialect.Uint32(w.request.Token(1))
	switch {
	case !ok || w.request.Len() < 2:
		return w.reply(replyError)
	case mb < memlimitMinMB:
		return w.reply("MEMLIMIT_TOO_SMALL cannot set maxbytes to less than 8m\r\n")
	case mb > memlimitMaxMB:
		return w.reply("MEMLIMIT_ADJUST_FAILED input value is megabytes not bytes\r\n")
	}
	limit := int64(mb) << 20
	if w.separate() && limit < w.server.limitBytes.Load() {
		return w.reply("MEMLIMIT_ADJUST_FAILED the memory also holds Redis's keys, which need a login\r\n")
	}
	if w.refusesControl("MEMLIMIT_ADJUST_FAILED ") {
		return finished
	}
	if w.server.env.Store.SetLimit(limit) != nil {
		return w.reply("MEMLIMIT_ADJUST_FAILED out of bounds or unable to adjust\r\n")
	}
	w.server.limitBytes.Store(limit)
	return w.reply(replyOK)
}

// debugtime adjusts the clock that commands see. Its argument is a number of seconds to add, p to pause or r to resume.
func debugtime(w *worker, _ *session) wire.Next {
	arg := w.request.Token(1)
	switch {
	case len(arg) == 0 || w.separate(): // refused, because the same clock expires Redis's keys
		return w.reply(replyError)
	case w.is(arg, "p"):
		w.server.pauseClock(w.Out.NowMS)
	case w.is(arg, "r"):
		w.server.resumeClock()
	default:
		seconds, ok := w.dialect.Int64(arg)
		if !ok {
			return w.reply(replyError)
		}
		w.server.moveClock(seconds)
	}
	w.NowMS = w.server.now(w.Out.NowMS)
	w.flushing = w.server.flushDue(w.NowMS)
	return w.reply(replyOK)
}

func misbehave(w *worker, _ *session) wire.Next { return w.reply(replyError) }

// Clients of early ElastiCache versions send a get for discoveryKey instead of `config get cluster`.
const discoveryKey = "AmazonElastiCache:cluster"

// config answers `config get cluster`, by which clients of ElastiCache find
// the nodes of a cluster.
func config(w *worker, _ *session) wire.Next {
	r := &w.request
	if w.server.env.ClusterNodes == nil || r.Len() != 3 || string(r.Token(1)) != "get" || string(r.Token(2)) != "cluster" {
		return w.reply(replyError)
	}
	w.appendCluster("CONFIG cluster 0 ")
	return w.replyAlways(replyEnd)
}

// discovery answers a get of discoveryKey when no such item is stored.
func (w *worker) discovery(key []byte) {
	if len(key) == len(discoveryKey) && w.server.env.ClusterNodes != nil && bytes.Equal(key, []byte(discoveryKey)) {
		w.appendCluster("VALUE " + discoveryKey + " 0 ")
	}
}

// packetConfig is the binary form of config get. The key names the setting.
func packetConfig(w *worker, _ *session, _ *binary.Command) wire.Next {
	if string(w.asked.Key) != "cluster" {
		return w.answer(binary.NotFound)
	}
	nodes := w.server.env.ClusterNodes()
	b := w.asked.AppendHeader(w.Out.Buf, binary.Success, clusterExtras, 0, clusterExtras+len(nodes)+1, 0)
	w.Out.Buf = append(append(append(b, make([]byte, clusterExtras)...), nodes...), '\n') // zero flags, as in a get reply
	return finished
}

// clusterExtras is the length of the flags in a get reply. Discovery replies have the same flags field.
const clusterExtras = 4

func (w *worker) appendCluster(head string) {
	nodes := w.server.env.ClusterNodes() // read once, since it may change
	b := ascii.AppendUint(append(w.Out.Buf, head...), uint64(len(nodes)+1))
	w.Out.Buf = append(append(append(b, "\r\n"...), nodes...), "\n\r\n"...)
}
