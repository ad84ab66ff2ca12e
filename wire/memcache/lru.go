package memcache

import (
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

const (
	hotWarmPctMax     = 80
	automoveMax       = 2
	automoveWindowMin = 3 // the minimum for `slabs automove window`
	automoveWindowMax = 1800
)

// lru changes memcached's LRU settings. Only temp_ttl has an effect.
func lru(w *worker, _ *session) wire.Next {
	w.noteNoreply()
	r := &w.request
	maintained := w.server.config.Settings.LRUMaintainerThread
	switch sub := r.Token(1); {
	case w.is(sub, "tune") && r.Len() >= 6:
		return w.lruTune()
	case w.is(sub, "mode") && r.Len() >= 3 && maintained:
		return w.lruMode(r.Token(2))
	case w.is(sub, "temp_ttl") && r.Len() >= 3 && maintained:
		return w.lruTempTTL(r.Token(2))
	}
	return w.reply(replyError)
}

func (w *worker) lruTune() wire.Next {
	r := &w.request
	hot, ok1 := w.dialect.Uint32(r.Token(2))
	warm, ok2 := w.dialect.Uint32(r.Token(3))
	hotFactor, ok3 := w.dialect.Float64(r.Token(4))
	warmFactor, ok4 := w.dialect.Float64(r.Token(5))
	switch {
	case !ok1 || !ok2 || !ok3 || !ok4:
		return w.reply(replyError)
	case hot+warm > hotWarmPctMax: // the sum may wrap around, as in memcached
		return w.reply("ERROR hot and warm pcts must not exceed 80\r\n")
	case hotFactor <= 0 || warmFactor <= 0:
		return w.reply("ERROR hot/warm age factors must be greater than 0\r\n")
	}
	w.server.knobs.change(func(set *Settings) {
		set.HotLRUPct, set.WarmLRUPct = int(int32(hot)), int(int32(warm))
		set.HotMaxFactor, set.WarmMaxFactor = hotFactor, warmFactor
	})
	return w.reply(replyOK)
}

func (w *worker) lruMode(name []byte) wire.Next {
	flat := w.is(name, "flat")
	if !flat && !w.is(name, "segmented") {
		return w.reply(replyError)
	}
	w.server.knobs.change(func(set *Settings) { set.LRUSegmented = !flat })
	return w.reply(replyOK)
}

// lruTempTTL takes a number of seconds; a negative one switches temp_lru off.
func (w *worker) lruTempTTL(arg []byte) wire.Next {
	seconds, ok := w.dialect.Int32(arg)
	if !ok {
		return w.reply(replyError)
	}
	w.server.knobs.change(func(set *Settings) {
		if set.TempLRU = seconds >= 0; set.TempLRU {
			set.TemporaryTTL = int(seconds)
		}
	})
	return w.reply(replyOK)
}

// slabs implements `slabs reassign` and `slabs automove`.
func slabs(w *worker, _ *session) wire.Next {
	r := &w.request
	switch sub := r.Token(1); {
	case r.Len() == 4 && w.is(sub, "reassign"):
		return w.slabsReassign()
	case r.Len() >= 3 && w.is(sub, "automove"):
		return w.slabsAutomove(r.Token(2), r.Token(3))
	}
	return w.reply(replyError)
}

// slabsReassign performs memcached's checks against emulated page counts. It moves nothing, because the store already
// gives memory to any size that needs it.
func (w *worker) slabsReassign() wire.Next {
	server, r := w.server, &w.request
	if !server.config.Settings.SlabReassign {
		return w.reply("CLIENT_ERROR slab reassignment disabled\r\n")
	}
	source, ok1 := w.dialect.Int32(r.Token(2))
	target, ok2 := w.dialect.Int32(r.Token(3))
	switch {
	case !ok1 || !ok2:
		return w.reply(replyFormat)
	case source == target:
		return w.reply("SAME src and dst class are identical\r\n")
	}
	w.Handle.PublishStats()
	pages := server.virtualPages()
	if source == anyClass {
		source = spareClass(pages, target)
	}
	switch last := int32(len(pages)) - 1; {
	case source < 0 || source > last || target < 0 || target > last:
		return w.reply("BADCLASS invalid src or dst class id\r\n")
	case pages[source] < pagesToMove:
		return w.reply("NOSPARE source class has no spare pages\r\n")
	}
	return w.reply(replyOK)
}

const (
	anyClass    = -1 // `slabs reassign -1`: any class that can spare a page
	pagesToMove = 2  // a class must have this many pages to be the source of a move
)

// spareClass returns a class that can spare a page and is not `target`, or anyClass if there is none.
func spareClass(pages []int64, target int32) int32 {
	for class := 1; class < len(pages); class++ {
		if pages[class] >= pagesToMove && int32(class) != target {
			return int32(class)
		}
	}
	return anyClass
}

// slabsAutomove sets the automove level, or a named setting: ratio, freeratio or window.
func (w *worker) slabsAutomove(arg, value []byte) wire.Next {
	w.noteNoreply()
	newer := w.dialect == ascii.New
	switch {
	case w.is(arg, "ratio"):
		return w.automoveRatio(value, func(set *Settings, v float64) { set.SlabAutomoveRatio = v })
	case newer && w.is(arg, "freeratio"):
		return w.automoveRatio(value, func(set *Settings, v float64) { set.SlabAutomoveFreeRatio = v })
	case newer && w.is(arg, "window"):
		return w.automoveWindow(value)
	}
	level, ok := w.dialect.Uint32(arg)
	switch {
	case !ok:
		return w.reply(replyFormat)
	case level > automoveMax:
		return w.reply(replyError)
	}
	w.server.knobs.change(func(set *Settings) { set.SlabAutomove = int(level) })
	return w.reply(replyOK)
}

func (w *worker) automoveRatio(value []byte, put func(*Settings, float64)) wire.Next {
	v, ok := w.dialect.Float64(value)
	if !ok || len(value) == 0 {
		return w.reply(replyError)
	}
	w.server.knobs.change(func(set *Settings) { put(set, v) })
	return w.reply(replyOK)
}

func (w *worker) automoveWindow(value []byte) wire.Next {
	seconds, ok := w.dialect.Uint32(value)
	switch {
	case !ok || len(value) == 0:
		return w.reply(replyFormat)
	case seconds < automoveWindowMin || seconds > automoveWindowMax:
		return w.reply("CLIENT_ERROR automove window too low or too high\r\n")
	}
	w.server.knobs.change(func(set *Settings) { set.SlabAutomoveWindow = int(seconds) })
	return w.reply(replyOK)
}
