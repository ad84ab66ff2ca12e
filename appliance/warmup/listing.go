package warmup

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"time"
)

// memcached's crawler walks the LRU lists while clients reorder them, so a dump repeats some keys and omits others. The
// import therefore merges several dumps.

const (
	// busyEvery and busyMax control the retries while the crawler is busy. After replying BUSY, memcached suspends its
	// own crawls for a minute.
	busyEvery = time.Second
	busyMax   = 2 * time.Minute

	// dumpsMax is enough for a billion items if each dump omits a fifth of them.
	dumpsMax = 16
)

// A listing is the union of the source's dumps.
type listing struct {
	*run
	source *peer
	seed   maphash.Seed
	seen   map[uint64]struct{} // hashes of the keys
}

// listKeys lists each of the source's keys into the spool, once.
func (r *run) listKeys(ctx context.Context) error {
	p, err := connect(ctx, r.Dial, "source", r.Source)
	if err != nil {
		return err
	}
	defer p.Close()
	defer r.spool.close()
	p.limit = dumpLimit
	l := &listing{run: r, source: p, seed: maphash.MakeSeed(), seen: map[uint64]struct{}{}}
	err = l.merge(ctx)
	r.progress.complete.Store(err == nil)
	return err
}

// merge requests dumps until they have listed as many keys as the source can have had. That may never happen, because
// the source counts expired items and does not list them. So merge also ends when the number of new keys has stopped
// falling, and writes explain it. Without writes, that takes two successive dumps without a new key.
func (l *listing) merge(ctx context.Context) error {
	first := l.sourceBefore
	older, old := first, first // the counters before the previous dump, and before this one
	var listed, added int64
	for dumps := 1; dumps <= dumpsMax; dumps++ {
		err := l.dump(ctx)
		if err != nil && dumps == 1 {
			return err
		}
		var now counters
		if err == nil {
			now, err = l.source.counters()
		}
		if err != nil {
			return l.giveUp(ctx, err)
		}
		addedBefore := added
		added, listed = int64(len(l.seen))-listed, int64(len(l.seen))
		if listed >= first.items+now.writes-first.writes {
			return nil
		}
		if dumps > 1 && 2*added >= addedBefore && added <= now.writes-older.writes {
			if listed < first.items {
				l.Note(fmt.Sprintf("%d dumps have listed %d of the source's %d items; it counts expired and flushed items, but does not list them", dumps, listed, first.items))
			}
			return nil
		}
		older, old = old, now
	}
	l.progress.unlisted.Store(max(1, first.items-listed))
	return nil
}

// giveUp ends the listing after an error that follows a whole dump. The keys that are spooled are still copied.
func (l *listing) giveUp(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}
	l.Note(fmt.Sprintf("WARNING: no further dump is possible (%v), so keys that the earlier ones have omitted are not copied", err))
	l.progress.unlisted.Store(max(1, l.sourceBefore.items-int64(len(l.seen))))
	return nil
}

// dump spools the new keys of one dump. It waits for a busy crawler.
func (l *listing) dump(ctx context.Context) error {
	for waited := time.Duration(0); ; waited += busyEvery {
		again, err := l.tryDump()
		if again == nil || err != nil {
			return err
		}
		if waited == 0 {
			l.Note(fmt.Sprintf("the source is busy (%v); trying again for up to %v", again, busyMax))
		}
		if waited >= busyMax {
			return again
		}
		pause(ctx, busyEvery)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// isNew records a line of a dump, and reports whether its key occurs for the first time.
func (l *listing) isNew(e Entry) bool {
	name := e.Key
	if e.Kind == Other {
		name = e.Text
	}
	before := len(l.seen)
	l.seen[maphash.Bytes(l.seed, name)] = struct{}{}
	return len(l.seen) > before
}

// tryDump requests one dump and spools it. If the result `again` is not nil, the caller should retry later for that
// reason.
func (l *listing) tryDump() (again, err error) {
	p := l.source
	if err := p.send("lru_crawler metadump all\r\n"); err != nil {
		return nil, err
	}
	var key []byte
	for listed := false; ; listed = true {
		e, err := p.entry()
		if err != nil {
			return nil, err
		}
		if e.Kind == Started {
			if e, err = p.entry(); err != nil {
				return nil, err
			}
		}
		if e.Kind == Ended {
			return nil, nil
		}
		if e.Kind == Other && !listed {
			return refusal(e.Text)
		}
		if !l.isNew(e) {
			continue
		}
		l.progress.listed.Add(1)
		if key, err = AppendKey(key[:0], e.Key); err != nil {
			l.progress.refuse(Unreadable, e.Text)
			continue
		}
		if !reachable(key) {
			l.progress.add(Unreachable, 1)
			continue
		}
		if !l.spool.put(key) {
			return nil, context.Canceled // only the end of the import stops the spool
		}
	}
}

// entry returns the next line of a dump, which borrows from the reader.
func (p *peer) entry() (Entry, error) {
	line, err := p.line()
	if err == io.EOF {
		return Entry{}, fmt.Errorf("%s: %w", p.name, ErrDumpCut)
	}
	if err != nil {
		return Entry{}, err
	}
	e, n, err := ParseEntry(line)
	if err == nil && n == 0 {
		err = ErrLine
	}
	if err != nil {
		return Entry{}, fmt.Errorf("%s: %w: %.80q", p.name, err, line)
	}
	return e, nil
}

// refusal interprets an unexpected first line of a dump. memcached replies NOTSTARTED when it has nothing to crawl.
func refusal(text []byte) (again, err error) {
	switch string(text) {
	case "BUSY currently processing crawler request":
		return ErrBusy, nil
	case "ERROR locked try again later":
		return ErrLocked, nil
	case "NOTSTARTED no items to crawl":
		return nil, nil
	case "ERROR metadump not allowed":
		return nil, ErrNotAllowed
	case "CLIENT_ERROR lru crawler disabled":
		return nil, ErrDisabled
	}
	return nil, fmt.Errorf("%w: it replied %.80q", ErrRefused, text)
}
