package memcache

import (
	"bytes"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

const (
	crawlerSleepMaxUS = 1_000_000
	classListMax      = 511 // the new dialect truncates a list of classes to this many bytes

	replyCrawlerOff = "CLIENT_ERROR lru crawler disabled\r\n"
	replyCrawling   = "BUSY currently processing crawler request\r\n"
	replyBadClass   = "BADCLASS invalid class id\r\n"
	replyNotStarted = "NOTSTARTED no items to crawl\r\n"
)

// lruCrawler implements lru_crawler, which reclaims expired items and dumps keys.
func lruCrawler(w *worker, s *session) wire.Next {
	r := &w.request
	sub, arg := r.Token(1), r.Token(2)
	switch {
	case r.Len() == 2 && (w.is(sub, "enable") || w.is(sub, "disable")) && w.refusesControl("CLIENT_ERROR "): // the crawler also expires Redis's keys
		return finished
	case r.Len() == 2 && w.is(sub, "enable"):
		return w.crawlerEnable()
	case r.Len() == 2 && w.is(sub, "disable"):
		w.setCrawler(false)
		return w.reply(replyOK)
	case r.Len() != 3:
	case w.is(sub, "crawl"):
		return w.crawl(arg)
	case w.is(sub, "metadump"):
		return s.metadump(arg)
	case w.dialect == ascii.New && w.is(sub, "mgdump"):
		return s.mgdump(arg)
	case w.is(sub, "tocrawl"):
		return w.crawlerToCrawl(arg)
	case w.is(sub, "sleep"):
		return w.crawlerSleep(arg)
	}
	return w.reply(replyError)
}

// crawlerEnable enables the crawler. As in memcached, it fails if the crawler is already running.
func (w *worker) crawlerEnable() wire.Next {
	if w.server.knobs.crawler.Load() {
		return w.reply("ERROR failed to start lru crawler thread\r\n")
	}
	w.setCrawler(true)
	return w.reply(replyOK)
}

func (w *worker) setCrawler(on bool) {
	w.server.knobs.change(func(set *Settings) { set.LRUCrawler = on })
	w.server.setAutoCrawl(on)
}

func (w *worker) crawlerToCrawl(arg []byte) wire.Next {
	n, ok := w.dialect.Uint32(arg)
	if !ok {
		return w.reply(replyFormat)
	}
	w.server.knobs.change(func(set *Settings) { set.LRUCrawlerToCrawl = int(n) })
	return w.reply(replyOK)
}

func (w *worker) crawlerSleep(arg []byte) wire.Next {
	us, ok := w.dialect.Uint32(arg)
	switch {
	case !ok:
		return w.reply(replyFormat)
	case us > crawlerSleepMaxUS:
		return w.reply("CLIENT_ERROR sleep must be one second or less\r\n")
	}
	w.server.knobs.change(func(set *Settings) { set.LRUCrawlerSleepUS = int(us) })
	return w.reply(replyOK)
}

// crawl makes the next ticks reclaim the memory of expired items.
func (w *worker) crawl(arg []byte) wire.Next {
	server := w.server
	if !server.knobs.crawler.Load() {
		return w.reply(replyCrawlerOff)
	}
	list, ok := w.classList(arg)
	switch {
	case !ok:
		return w.reply(replyBadClass)
	case server.env.Store.Crawling():
		return w.reply(replyCrawling)
	case list.hash:
		return w.reply("ERROR an unknown error happened\r\n")
	case list.classes == 0:
		return w.reply(replyNotStarted)
	}
	if !server.env.Store.Crawl(list.classes >> 1) {
		return w.reply(replyCrawling)
	}
	server.crawls.Add(1)
	return w.reply(replyOK)
}

// classList is the set of slab classes that an `lru_crawler` command visits.
type classList struct {
	classes uint64 // bit n: slab class n; bit 0 is set only by "all" and "hash"
	hash    bool   // all items, in the order of the index
}

const allClasses = ^uint64(0)

// classList parses a list of slab classes: "all", "hash", or comma-separated numbers.
func (w *worker) classList(arg []byte) (list classList, ok bool) {
	if w.dialect == ascii.New {
		arg = arg[:min(len(arg), classListMax)]
		if end := bytes.IndexByte(arg, 0); end >= 0 {
			arg = arg[:end]
		}
	}
	switch string(arg) {
	case "all":
		return classList{classes: allClasses}, true
	case "hash":
		return classList{classes: allClasses, hash: true}, true
	}
	for len(arg) > 0 {
		number, rest, _ := bytes.Cut(arg, []byte{','})
		if arg = rest; len(number) == 0 {
			continue
		}
		class, ok := w.dialect.Strtoul(number)
		if !ok || class < 1 || class > slabClassesMax {
			return classList{}, false
		}
		list.classes |= 1 << class
	}
	return list, true
}

// appendCrawler appends the crawler's statistics.
func (s *Server) appendCrawler(l *statList) {
	running := uint64(0)
	if s.dumps.Load() > 0 || s.env.Store.Crawling() {
		running = 1
	}
	l.u("lru_crawler_running", running)
	l.u("lru_crawler_starts", s.crawls.Load())
}
