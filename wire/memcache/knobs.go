package memcache

import (
	"sync"
	"sync/atomic"
)

// knobs holds the settings that commands can change at run time. They are validated, stored and shown as in memcached.
// Items whose TTL is at most temporary_ttl are never evicted, and if the crawler is off, expired items are not
// reclaimed in the background. The extstore settings apply to the tier. The other settings control mechanisms that this
// server does not have, and have no effect.
type knobs struct {
	mu       sync.Mutex
	settings Settings // as `stats settings` shows them

	crawler   atomic.Bool  // lru_crawler
	temporary atomic.Int64 // temporary_ttl in seconds; noTemporary: temp_lru is off

	recacheRate atomic.Int64 // ext_recache_rate
}

const noTemporary = -1

// The method `open` applies the initial settings.
func (k *knobs) open(set Settings) {
	k.change(func(now *Settings) { *now = set })
}

// change applies f to the settings, and updates their atomic copies.
func (k *knobs) change(f func(set *Settings)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	f(&k.settings)
	k.crawler.Store(k.settings.LRUCrawler)
	k.recacheRate.Store(int64(k.settings.ExtRecacheRate))
	if k.settings.TempLRU {
		k.temporary.Store(int64(k.settings.TemporaryTTL))
	} else {
		k.temporary.Store(noTemporary)
	}
}

// get returns the current settings.
func (k *knobs) get() Settings {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.settings
}

// evictable reports whether an item with this expiry may be evicted. As in memcached, this is decided when the item is
// allocated. Neither a touch nor a later change of temporary_ttl affects the decision.
func (w *worker) evictable(expiresAtMS int64) bool {
	seconds := w.server.knobs.temporary.Load()
	return seconds == noTemporary || expiresAtMS < w.NowMS || ttlSeconds(expiresAtMS, w.NowMS) > seconds
}
