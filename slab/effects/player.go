package effects

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
)

const (
	slotBits = 14
	slotMask = 1<<slotBits - 1
	// The constant `together` is the number of records that are prefetched and restored at a time.
	together = 32
)

// ErrForeign means that a record's key does not belong to the slot in its stamp.
var ErrForeign = errors.New("effects: record belongs to another keyspace")

// Players applies records to a store in parallel, with each shard assigned to one player. A record that is older than
// the key's item is ignored.
type Players struct {
	store   *slab.Store
	players []player
	wait    sync.WaitGroup
	// States holds the values of KindState records, by key.
	States map[string][]byte
}

// Salvage makes Play continue after a change that does not fit its key, as is usual when an earlier record is lost.
// The players call `misfit` concurrently.
func (p *Players) Salvage(misfit func(slab.Key)) {
	for i := range p.players {
		p.players[i].misfit = misfit
	}
}

// player is one goroutine of Players, with its own Handle.
type player struct {
	handle *slab.Handle
	nowMS  int64
	work   chan played // batches to apply; the field `at` lists this player's records in each batch
	at     []place
	err    error
	misfit func(slab.Key) // nil unless salvaging

	// inOrder holds the entries of the field `at`, sorted by shard.
	inOrder []place
	done    int // how many of them have been applied
	shards  int // number of shards assigned to this player
	shift   int // (slot >> shift) % shards selects one of them
	ends    []int

	changes [together]slab.Change
}

// The type `played` is a batch of records to apply.
type played struct {
	records []byte
	sorted  bool // if true, the player has to sort the records; if false, it applies them in their order, which is mostly by shard
}

// place is a record's offset and its sort key, which is the slot followed by the sequence.
type place struct {
	key uint64
	at  int
}

// NewPlayers returns Players that use the given handles. The handles must belong to loops that are not running yet.
// Alternatively, a single handle may belong to the loop that calls Play, in which case no goroutine is started. nowMS
// is the access time of restored items.
func NewPlayers(store *slab.Store, nowMS int64, handles ...*slab.Handle) *Players {
	n := 1
	for n*2 <= len(handles) { // a power of two, so that a shard has one player
		n *= 2
	}
	p := &Players{store: store, players: make([]player, n), States: map[string][]byte{}}
	for i := range p.players {
		q := &p.players[i]
		q.handle, q.nowMS = handles[i], nowMS
		q.shift, q.shards = bits.TrailingZeros(uint(n)), max(store.Shards()/n, 1)
		q.ends = make([]int, q.shards)
		if n > 1 {
			q.work = make(chan played)
			go q.run(&p.wait)
		}
	}
	return p
}

// End stops the goroutines.
func (p *Players) End() {
	for i := range p.players {
		if p.players[i].work != nil {
			close(p.players[i].work)
		}
	}
}

// Play applies complete records and waits until they are done. If the records are effects, pass true for `sorted`. Play
// then sorts them by sequence within each slot, so the records must form whole groups. Pass false for the records of a
// snapshot, which are applied in their order. The errors are ErrForeign and those of package slab.
func (p *Players) Play(records []byte, sorted bool) error {
	p.clear()
	for at := 0; at < len(records); {
		kind, stamp, n := record.Peek(records[at:])
		switch kind {
		case record.KindFlushAll:
			if resetsSequences(records[at : at+n]) {
				if err := p.playAll(records, sorted); err != nil {
					return err
				}
				p.clear()
			}
			p.flush(records[at : at+n])
		case record.KindDiscard:
			if err := p.playAll(records, sorted); err != nil {
				return err
			}
			p.clear()
			p.discard(records[at : at+n])
		case record.KindState:
			r, _ := record.ParseChecked(records[at:])
			if string(r.Key) == record.JournalMore {
				p.States[record.Journal] = append(p.States[record.Journal], r.Value...)
			} else {
				p.States[string(r.Key)] = slices.Clone(r.Value)
			}
		default:
			slot := stamp & slotMask
			q := &p.players[slot&uint64(len(p.players)-1)]
			q.at = append(q.at, place{slot<<(64-slotBits) | stamp>>slotBits, at})
		}
		at += n
	}
	return p.playAll(records, sorted)
}

// Applied describes a Play that has failed. It takes the same records, and returns those that were applied.
// The Players must have one handle, and each record must change a key.
func (p *Players) Applied(records []byte) (applied []byte) {
	q := &p.players[0]
	for _, place := range q.inOrder[:q.done] {
		_, _, n := record.Peek(records[place.at:])
		applied = append(applied, records[place.at:place.at+n]...)
	}
	return applied
}

// Failed is like Applied, but returns the record at which Play has stopped.
func (p *Players) Failed(records []byte) record.Record {
	q := &p.players[0]
	r, _ := record.ParseChecked(records[q.inOrder[q.done].at:])
	return r
}

func (p *Players) clear() {
	for i := range p.players {
		p.players[i].at = p.players[i].at[:0]
	}
}

// playAll makes each player apply the records that are listed in player.at.
func (p *Players) playAll(records []byte, sorted bool) error {
	if len(p.players) == 1 {
		return p.players[0].play(records, sorted)
	}
	p.wait.Add(len(p.players))
	for i := range p.players {
		p.players[i].work <- played{records, sorted}
	}
	p.wait.Wait()
	for i := range p.players {
		if err := p.players[i].err; err != nil {
			return err
		}
	}
	return nil
}

// resetsSequences reports whether a FlushAll record resets a slot. The following records then carry another store's
// sequences, and must not be sorted together with the earlier ones.
func resetsSequences(b []byte) bool {
	r, _ := record.ParseChecked(b)
	for mark := range record.Marks(r.Value) {
		if mark>>slotBits == 0 {
			return true
		}
	}
	return false
}

// flush applies a FlushAll record. Its position among other effects does not matter, because its marks determine which
// effects it covers.
func (p *Players) flush(b []byte) {
	r, _ := record.ParseChecked(b)
	for marks := r.Value; len(marks) >= 8; marks = marks[8:] {
		p.store.RestoreFlush(binary.LittleEndian.Uint64(marks))
	}
}

// discard applies a Discard record. The players are idle.
func (p *Players) discard(b []byte) {
	r, _ := record.ParseChecked(b)
	var slots [slab.Slots]bool
	for mark := range record.Marks(r.Value) {
		slots[mark&slotMask] = true
	}
	p.players[0].handle.RestoreDiscard(&slots)
}

// run is a player's goroutine.
func (q *player) run(wait *sync.WaitGroup) {
	for b := range q.work {
		if q.err == nil {
			q.err = q.play(b.records, b.sorted)
		}
		wait.Done()
	}
}

// play applies the player's records shard by shard, and in sequence order within each slot. In a group, by contrast,
// the records are ordered by loop.
func (q *player) play(records []byte, sorted bool) error {
	if sorted {
		q.sort()
		evictionsFirst(q.inOrder, records)
	} else {
		q.at, q.inOrder = q.inOrder[:0], q.at
	}
	for q.done = 0; q.done < len(q.inOrder); {
		at := q.inOrder[q.done:]
		n := min(len(at), together)
		for _, place := range at[n:min(2*together, len(at))] { // prefetch the next batch
			slab.ForeseeBytes(records[place.at:])
		}
		for i, place := range at[:n] {
			r, _ := record.ParseChecked(records[place.at:])
			if err := q.change(&q.changes[i], &r); err != nil {
				return err
			}
		}
		done, err := q.restore(q.changes[:n])
		if q.done += done; err != nil {
			return err
		}
	}
	return nil
}

func (q *player) restore(changes []slab.Change) (done int, err error) {
	if q.misfit == nil {
		return q.handle.RestoreLeading(changes, q.nowMS)
	}
	for i := range changes {
		if err := q.handle.Restore(changes[i:i+1], q.nowMS); errors.Is(err, slab.ErrChange) {
			q.misfit(changes[i].Key)
		} else if err != nil {
			return i, err
		}
	}
	return len(changes), nil
}

// shardOf returns the index of a record's shard among the player's shards.
func (q *player) shardOf(p *place) int {
	return int(p.key>>(64-slotBits)>>q.shift) & (q.shards - 1)
}

// sort fills inOrder, with a counting sort by shard and then a sort within each shard.
func (q *player) sort() {
	clear(q.ends)
	for i := range q.at {
		q.ends[q.shardOf(&q.at[i])]++
	}
	sum := 0
	for i, n := range q.ends {
		q.ends[i] = sum
		sum += n
	}
	q.inOrder = slices.Grow(q.inOrder[:0], sum)[:sum]
	for i := range q.at {
		end := &q.ends[q.shardOf(&q.at[i])]
		q.inOrder[*end] = q.at[i]
		*end++
	}
	from := 0
	for _, end := range q.ends {
		sortShard(q.inOrder[from:end])
		from = end
	}
}

// evictionsFirst moves each eviction before the other records with the same sequence. Only a replica's eviction can share
// a sequence, and it happened before the owner's change with that sequence.
func evictionsFirst(sorted []place, records []byte) {
	for i := 1; i < len(sorted); i++ {
		for j := i; j > 0 && sorted[j-1].key == sorted[j].key; j-- {
			if kind, _, _ := record.Peek(records[sorted[j].at:]); kind != record.KindEvict {
				break
			}
			sorted[j-1], sorted[j] = sorted[j], sorted[j-1]
		}
	}
}

// insertMost is the maximum list length for insertion sort, which is slow on a long list that is completely unsorted.
const insertMost = 64

// sortShard puts a shard's places in the order of their sort keys.
func sortShard(at []place) {
	if len(at) > insertMost {
		slices.SortFunc(at, func(a, b place) int { return cmp.Or(cmp.Compare(a.key, b.key), a.at-b.at) }) // keeps the parts of a container in order
		return
	}
	for i := 1; i < len(at); i++ {
		p := at[i]
		j := i
		for ; j > 0 && at[j-1].key > p.key; j-- {
			at[j] = at[j-1]
		}
		at[j] = p
	}
}

// change converts a record to a slab.Change.
func (q *player) change(c *slab.Change, r *record.Record) error {
	c.Key = q.handle.Key(uint16(r.DB), r.Key)
	if uint64(c.Key.Slot) != r.Stamp&slotMask {
		return fmt.Errorf("%w: key %q does not belong to slot %d", ErrForeign, r.Key, r.Stamp&slotMask)
	}
	c.Kind, c.Stamp, c.Marks, c.Value = kindOf(r.Kind), r.Stamp, slab.Marks(r.Bits), r.Value
	c.Packed, c.Salvaging = r.Type == record.TypePacked, q.misfit != nil
	c.Spec.Flags, c.Spec.ExpiresAtMS, c.Spec.CAS = r.Flags, r.ExpiryMS, r.CAS
	return nil
}

// kindOf maps a record kind to the store's kind.
func kindOf(kind record.Kind) slab.Kind {
	switch kind {
	case record.KindSet:
		return slab.KindSet
	case record.KindTouch:
		return slab.KindTouch
	case record.KindMark:
		return slab.KindMark
	case record.KindChange:
		return slab.KindChange
	case record.KindPart:
		return slab.KindPart
	case record.KindDelete, record.KindExpire, record.KindEvict, record.KindFlush:
		return slab.KindDelete
	}
	panic("BUG: effects: record kind does not change a key")
}
