package persist

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// The tier does not affect the log, because an effect never refers to a value in the tier. A snapshot must read such
// values back, because recovery starts with an empty tier.

const (
	// A snapshot reads up to tieredMax values at a time, or tieredBytesMax bytes plus one value. That is just enough to
	// keep a flash device busy.
	tieredMax      = 64
	tieredBytesMax = 8 << 20
	// tieredTries limits the attempts to read a value that keeps moving. The tier needs seconds to compact a page.
	tieredTries = 8
)

// TierFetch is a request to read one value from the tier.
type TierFetch struct {
	Ref      slab.TierRef
	HeadLen  int
	KeyLen   int
	ValueLen int

	Value   []byte // valid until Release
	Err     error  // the value could not be read
	Gone    bool   // the tier dropped the value for lack of space; otherwise Err means a failure
	Release func()
}

// tiered is a snapshot item whose value must be read from the tier.
type tiered struct {
	record record.Record
	fetch  TierFetch
}

// addTiered collects an item whose value is in the tier. The caller holds the shard lock.
func (w *walk) addTiered(it slab.Item) {
	var t tiered
	effects.Describe(&t.record, slab.KindSet, it.Stamp(), it)
	t.record.Key = bytes.Clone(t.record.Key)
	t.fetch = TierFetch{Ref: it.TierRef(), HeadLen: it.TierHeadLen(), KeyLen: len(t.record.Key), ValueLen: it.ValueLen()}
	w.tiered = append(w.tiered, t)
	w.tieredBytes += it.ValueLen()
}

// writeTiered reads the values of the collected items and writes their records. A value that the tier has dropped
// counts as evicted.
func (w *walk) writeTiered() error {
	defer func() {
		clear(w.tiered)
		w.tiered, w.tieredBytes = w.tiered[:0], 0
	}()
	for try := 0; len(w.tiered) > 0 && try < tieredTries; try++ {
		fetches := make([]TierFetch, len(w.tiered))
		for i := range w.tiered {
			fetches[i] = w.tiered[i].fetch
		}
		w.k.config.FetchTier(fetches)
		left := w.tiered[:0]
		err := error(nil)
		for i := range fetches {
			t, f := w.tiered[i], &fetches[i]
			switch {
			case f.Err == nil && err == nil:
				err = w.writeValue(&t.record, f.Value)
			case f.Err != nil && err == nil:
				switch w.locateValue(&t) {
				case moved:
					left = append(left, t)
				case unread:
					if !f.Gone {
						err = w.skipUnreadable(&t, f.Err)
					}
				}
			}
			if f.Release != nil {
				f.Release()
			}
		}
		if err != nil {
			return err
		}
		w.tiered = left
	}
	if len(w.tiered) > 0 {
		return errMoving // the next snapshot finds the values at their new locations
	}
	return nil
}

var (
	errMoving = errors.New("keyspace: values move on flash faster than they can be read")
	errUnread = errors.New("keyspace: cannot read a value from flash")
)

// skipUnreadable handles a value that should be in the tier but cannot be read. If there is a log, the log still holds
// the value, so the snapshot fails rather than replace that log. Without a log the value is lost in any case, and the
// snapshot continues with the other items.
func (w *walk) skipUnreadable(t *tiered, cause error) error {
	err := fmt.Errorf("%w: key %q: %w", errUnread, t.record.Key, cause)
	if w.k.logs() {
		return err
	}
	if w.unread++; w.unread == 1 {
		w.firstUnread = err
	}
	return nil
}

// writeValue writes a record with the value read from the tier.
func (w *walk) writeValue(r *record.Record, value []byte) error {
	head := record.AppendHead(nil, r, len(value))
	record.Seal(head, value)
	w.items++
	w.bytes += int64(len(head) + len(value))
	return w.out.AppendPieces([][]byte{head, value}, 1)
}

// valueLocation is the current location of a value that could not be read.
type valueLocation uint8

const (
	elsewhere valueLocation = iota // deleted, or back in memory and collected from there
	moved                          // at another location in the tier
	unread                         // at the same location
)

// locateValue finds where an item's value is now. It also refreshes the item's metadata, because the log records such
// changes without the value. A value that has returned to memory is collected from there.
func (w *walk) locateValue(t *tiered) (where valueLocation) {
	handle := w.k.store.Handle(0) // used only for a read-only lookup
	key := handle.Key(uint16(t.record.DB), t.record.Key)
	handle.Look(&key, noExpiryMS, func(it slab.Item) {
		if it.IsObject() { // the key has been replaced by a container
			w.bytes += int64(w.batch.AddWhole(it, it.Stamp()))
			w.items++
			return
		}
		if !it.OnTier() {
			w.bytes += int64(w.batch.Add(it))
			w.items++
			return
		}
		where = unread
		if it.TierRef() != t.fetch.Ref {
			where = moved
		}
		key := t.record.Key
		effects.Describe(&t.record, slab.KindSet, it.Stamp(), it)
		t.record.Key, t.fetch.Ref, t.fetch.ValueLen = key, it.TierRef(), it.ValueLen()
	})
	return where
}
