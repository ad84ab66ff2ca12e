package binlog

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

// A History knows which GTIDs a server has executed, and which are in use by running transactions. It is safe for
// concurrent use. The zero value is empty and has no store.
type History struct {
	store       GTIDStore
	saving      sync.Mutex // taken before mu
	continuedIn string     // see EncodeGTIDs; guarded by saving

	mu      sync.Mutex
	logged  gtid.Accumulator // the IDs that the log has, or had before a purge
	stored  gtid.Set         // the other executed IDs, and some of the logged ones
	pending []gtid.ID        // of the batches that are not yet published
	sealed  int              // how many of them belong to the sealed batch
	owned   map[gtid.ID]bool
	next    gtid.ID       // no lower number of this source is free; zero: unknown
	changed chan struct{} // closed at the next change; nil: no waiters
}

// Load reads the stored set. It must be called before the other methods.
func (h *History) Load(store GTIDStore) error {
	text, err := store.ReadGTIDs()
	if h.store = store; err == nil && text != nil {
		h.stored, h.continuedIn, err = decodeGTIDs(text)
	}
	return err
}

// Executed returns gtid_executed.
func (h *History) Executed() gtid.Set {
	logged, stored := h.sets()
	return logged.Union(stored)
}

func (h *History) sets() (logged, stored gtid.Set) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.logged.Set(), h.stored
}

func (h *History) replace(logged, stored gtid.Set) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.logged, h.stored, h.next = gtid.Accumulate(logged), stored, gtid.ID{}
	h.wake()
}

// Changed returns a channel that is closed when Executed may have changed.
func (h *History) Changed() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.watch()
}

func (h *History) watch() <-chan struct{} {
	if h.changed == nil {
		h.changed = make(chan struct{})
	}
	return h.changed
}

func (h *History) wake() {
	if h.changed != nil {
		close(h.changed)
		h.changed = nil
	}
}

func (h *History) has(id gtid.ID) bool { return h.logged.Has(id) || h.stored.Has(id) }

// Own reserves an ID until Release, unless the ID is executed. It waits while another transaction has the ID.
func (h *History) Own(id gtid.ID, killed <-chan struct{}) (executed bool, err error) {
	for {
		executed, busy, err := h.own(id)
		if busy == nil {
			return executed, err
		}
		select {
		case <-busy:
		case <-killed:
			return false, disk.ErrKilled
		}
	}
}

// TryOwn is like Own, but returns disk.ErrLockWaitTimeout instead of waiting.
func (h *History) TryOwn(id gtid.ID) (executed bool, err error) {
	executed, _, err = h.own(id)
	return executed, err
}

// ErrTooManyRanges means that the executed IDs would exceed gtid.ExecutedRangesMax.
var ErrTooManyRanges = fmt.Errorf("more than %d ranges in gtid_executed", gtid.ExecutedRangesMax)

// hasRoomFor reports whether an ID needs no new range, or the sets may have another one.
func (h *History) hasRoomFor(id gtid.ID) bool {
	return h.logged.Has(gtid.ID{Source: id.Source, Number: id.Number - 1}) ||
		max(h.logged.Set().Ranges(), h.stored.Ranges())+len(h.owned) < gtid.ExecutedRangesMax
}

func (h *History) own(id gtid.ID) (executed bool, busy <-chan struct{}, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.has(id):
		return true, nil, nil
	case !h.hasRoomFor(id):
		return false, nil, ErrTooManyRanges
	case h.owned[id] || slices.Contains(h.pending, id):
		return false, h.watch(), disk.ErrLockWaitTimeout
	case h.owned == nil:
		h.owned = map[gtid.ID]bool{}
	}
	h.owned[id] = true
	return false, nil, nil
}

// Release ends a reservation, whether or not the ID was logged.
func (h *History) Release(id gtid.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if delete(h.owned, id); id.Source == h.next.Source {
		h.next = gtid.ID{}
	}
	h.wake()
}

// Owned returns the reserved IDs.
func (h *History) Owned() (all gtid.Set) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id := range h.owned {
		all = all.With(id)
	}
	return all
}

var errGTIDsExhausted = errors.New("the GTIDs of this server_uuid are used up")

// assign adds the lowest free ID of a source to the batch.
func (h *History) assign(source gtid.UUID) (id gtid.ID, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if id = h.next; id.IsZero() || id.Source != source {
		id = gtid.ID{Source: source, Number: 1}
	}
	for h.has(id) || h.owned[id] || slices.Contains(h.pending, id) {
		id.Number++
		id = h.stored.NextFree(h.logged.Set().NextFree(id))
	}
	if id.Number > gtid.NumberMax {
		return id, errGTIDsExhausted
	}
	h.pending, h.next = append(h.pending, id), gtid.ID{Source: source, Number: id.Number + 1}
	return id, nil
}

// note adds an ID, which may be zero, to the batch.
func (h *History) note(id gtid.ID) {
	if !id.IsZero() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.pending = append(h.pending, id)
	}
}

// endBatch seals the IDs of the current batch, or frees them.
func (h *History) endBatch(kept bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !kept && len(h.pending) > h.sealed {
		h.pending, h.next = h.pending[:h.sealed], gtid.ID{}
		h.wake()
	}
	h.sealed = len(h.pending)
}

// publishSealed marks the sealed IDs as executed.
func (h *History) publishSealed() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, id := range h.pending[:h.sealed] {
		h.logged.Add(id)
	}
	h.pending, h.sealed = slices.Delete(h.pending, 0, h.sealed), 0
	h.wake()
}

// Add durably stores the executed IDs together with further ones. A server with a log calls Log.AddPurged instead.
func (h *History) Add(more gtid.Set) error {
	h.saving.Lock()
	defer h.saving.Unlock()
	logged, stored := h.sets()
	if all := stored.Union(logged).Union(more); !stored.Contains(all) {
		return h.save(logged, all, h.continuedIn)
	}
	return nil
}

// continueIn durably stores the executed IDs, and the name of the log file that gets the next ones.
func (h *History) continueIn(file string) error {
	h.saving.Lock()
	defer h.saving.Unlock()
	logged, stored := h.sets()
	return h.save(logged, stored.Union(logged), file)
}

// Reset durably forgets all IDs. A server with a log calls Log.Reset instead.
func (h *History) Reset() error {
	h.saving.Lock()
	defer h.saving.Unlock()
	if h.Executed().IsEmpty() {
		return nil
	}
	return h.save(gtid.Set{}, gtid.Set{}, "")
}

// save replaces both sets. No batch is being committed.
func (h *History) save(logged, stored gtid.Set, continuedIn string) error {
	if h.store != nil {
		if err := h.store.WriteGTIDs(EncodeGTIDs(stored, continuedIn)); err != nil {
			return fmt.Errorf("gtid_executed cannot be stored: %w", err)
		}
	}
	h.continuedIn = continuedIn
	h.replace(logged, stored)
	return nil
}
