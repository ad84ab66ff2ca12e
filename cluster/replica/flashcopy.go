package replica

import (
	"bytes"
	"slices"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A full copy reads values from flash on a separate goroutine, so that the disk delays neither the change stream nor a
// shard. The scan pauses meanwhile. When the values arrive, sender.run looks each key up again and sends its current
// state, as if the scan had reached it only then. An item therefore never follows a later change of its key.

const (
	// A copy reads up to flashReadsMax values at a time, or flashBytesMax bytes plus one value. That keeps a device busy,
	// and is within a few bursts of syncThrottle.
	flashReadsMax = 64
	flashBytesMax = 4 * burstBytes

	// A read that fails transiently is repeated after flashRetryPause, up to flashTries reads in all. That outlasts the
	// eight seconds after which the tier itself calls a failure permanent.
	flashTries      = 10
	flashRetryPause = time.Second

	// omissionTTL is how long an omitted value prevents the repair of its slot. Each repair empties the slot on the
	// replica, so it should not follow every check.
	omissionTTL = time.Hour
)

// A FlashRead is a request to read one value from the store's tier.
type FlashRead struct {
	Ref               slab.TierRef
	Key               []byte
	HeadLen, ValueLen int

	Value   []byte // belongs to the requester
	Err     error
	Gone    bool // flash has dropped the value for lack of space; otherwise Err means a failure
	Passing bool // the failure may be transient

	db       uint16
	failures int
}

// An omission is an item that a full copy has left out, because flash did not return its value.
type omission struct {
	stamp   uint64
	expires time.Time
}

func (r *Replicator) noteOmitted(stamp uint64) {
	r.uncopied[stamp&slotMask].Store(&omission{stamp, time.Now().Add(omissionTTL)})
}

// wasOmitted reports whether an item is its slot's last omission, and that omission has not expired.
func (r *Replicator) wasOmitted(stamp uint64) bool {
	o := r.uncopied[stamp&slotMask].Load()
	return o != nil && o.stamp == stamp && time.Now().Before(o.expires)
}

// A flashCopy holds the items of a full copy that wait for their values.
type flashCopy struct {
	reads []FlashRead
	bytes int
	ended chan struct{} // closed when the reads have ended; nil until they start

	unread int   // values omitted because of failures
	err    error // the last such failure
}

// add collects an item whose value is on flash. The item's shard is locked.
func (x *flashCopy) add(it slab.Item, failures int) {
	x.reads = append(x.reads, FlashRead{
		Ref: it.TierRef(), Key: bytes.Clone(it.Key()), HeadLen: it.TierHeadLen(), ValueLen: it.ValueLen(), db: it.DB(), failures: failures,
	})
	x.bytes += it.ValueLen()
}

func (x *flashCopy) isFull() bool { return len(x.reads) >= flashReadsMax || x.bytes >= flashBytesMax }

// startFlashReads reads the values of the collected items in the background.
func (snd *sender) startFlashReads(c *syncJob) {
	reads, ended := c.flash.reads, make(chan struct{})
	c.flash.ended = ended
	snd.r.running.Go(func() {
		if slices.ContainsFunc(reads, func(r FlashRead) bool { return r.failures > 0 }) {
			select {
			case <-time.After(flashRetryPause):
			case <-snd.r.stop:
			}
		}
		snd.env.ReadFlash(reads)
		close(ended)
		snd.r.nudge()
	})
}

// sendFlashValues sends the items whose reads have ended. It returns false while reads are in progress.
func (snd *sender) sendFlashValues(c *syncJob) (idle bool) {
	if c.flash.ended == nil {
		return true
	}
	select {
	case <-c.flash.ended:
	default:
		return false
	}
	reads, h, now := c.flash.reads, snd.env.Store.Handle(0), snd.copyTimeMS()
	c.flash.reads, c.flash.bytes, c.flash.ended = nil, 0, nil
	for i := range reads {
		if k := h.Key(reads[i].db, reads[i].Key); c.slots.has(k.Slot) {
			h.Look(&k, now, func(it slab.Item) { snd.addFlashValue(c, it, &reads[i]) })
			c.sendBatch()
		}
	}
	return true
}

// addFlashValue adds the current item of a key whose read has ended. The item's shard is locked.
func (snd *sender) addFlashValue(c *syncJob, it slab.Item, read *FlashRead) {
	switch {
	case !it.OnTier() || it.TierRef() != read.Ref: // replaced, recalled to memory, or moved by compaction
		c.addItem(it)
	case read.Err == nil:
		r := record.Record{Value: read.Value}
		effects.Describe(&r, slab.KindSet, it.Stamp(), it)
		c.batch.Put(&r)
		if c.items++; snd.r.wasOmitted(it.Stamp()) {
			snd.r.uncopied[it.Stamp()&slotMask].Store(nil)
		}
	case read.Gone:
		snd.r.noteOmitted(it.Stamp())
	case read.Passing && read.failures+1 < flashTries:
		c.flash.add(it, read.failures+1)
	default:
		snd.r.noteOmitted(it.Stamp())
		c.flash.unread, c.flash.err = c.flash.unread+1, read.Err
	}
}
