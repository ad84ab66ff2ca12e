package memcache

import (
	"strconv"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

func (s *session) metadump(arg []byte) wire.Next {
	w := s.worker
	return s.startDump(arg, "ERROR metadump not allowed\r\n", "ERROR cannot pipeline other commands before metadump\r\n", w.appendMeta, replyEnd)
}

func (s *session) mgdump(arg []byte) wire.Next {
	w := s.worker
	return s.startDump(arg, "ERROR key dump not allowed\r\n", "ERROR cannot pipeline other commands before mgdump\r\n", w.appendMetaGet, "EN\r\n")
}

// startDump checks memcached's preconditions, and starts to list the items. Unlike in memcached, any number of dumps
// may run at once, a dump does not wait for a crawl, and input that arrives during a dump is kept.
func (s *session) startDump(arg []byte, forbidden, pipelined string, show func(slab.Item), end string) wire.Next {
	w := s.worker
	server := w.server
	switch {
	case !server.knobs.crawler.Load():
		return w.reply(replyCrawlerOff)
	case server.config.DumpDisabled, s.conn.datagrams != nil:
		return w.reply(forbidden)
	case w.pipelined():
		return w.reply(pipelined)
	}
	list, ok := w.classList(arg)
	switch {
	case !ok:
		return w.reply(replyBadClass)
	case list.classes == 0:
		return w.reply(replyNotStarted)
	}
	server.crawls.Add(1)
	server.dumps.Add(1)
	if w.dialect == ascii.New {
		w.replyAlways(replyOK)
	}
	return s.startWalk(&itemWalk{
		dumps:   true,
		classes: list.classes,
		end:     func(*itemWalk) { w.replyAlways(end) },
		visit: func(walk *itemWalk, it slab.Item) bool {
			switch {
			case w.Out.Full() || w.Done():
				return false // the item will be visited again
			case w.flushing || !w.sees(it) || walk.classes>>it.Group()&1 == 0:
			default:
				show(it)
			}
			return true
		},
	})
}

// appendMeta appends a line of a metadump, which ends in \n without \r.
func (w *worker) appendMeta(it slab.Item) {
	b := ascii.AppendURI(append(w.Out.Buf, "key="...), it.Key())
	exp := int64(-1)
	if at := it.ExpiresAtMS(); at != 0 {
		exp = at / 1000
	}
	b = strconv.AppendInt(append(b, " exp="...), exp, 10)
	b = strconv.AppendInt(append(b, " la="...), (w.NowMS-it.IdleMS(w.NowMS))/1000, 10)
	b = ascii.AppendUint(append(b, " cas="...), w.cas(it))
	if it.Fetched() {
		b = append(b, " fetch=yes"...)
	} else {
		b = append(b, " fetch=no"...)
	}
	b = ascii.AppendUint(append(b, " cls="...), uint64(it.Group()))
	b = ascii.AppendUint(append(b, " size="...), uint64(it.Weight()))
	if w.dialect == ascii.New {
		b = append(ascii.AppendUint(append(b, " flags="...), uint64(it.Flags())), ' ') // memcached prints this trailing space
	}
	w.Out.Buf = append(b, '\n')
}

// appendMetaGet appends a line of an mgdump: the command that gets the item.
func (w *worker) appendMetaGet(it slab.Item) {
	b := append(w.Out.Buf, "mg "...)
	if it.KeyEncoded() || !ascii.Plain(it.Key()) {
		b = append(ascii.AppendEncoded(b, it.Key()), " b"...)
	} else {
		b = append(b, it.Key()...)
	}
	w.Out.Buf = append(b, '\r', '\n')
}
