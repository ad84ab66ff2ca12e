package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
)

var (
	errKeysAppeared = errors.New("another restore or a client has stored keys since this restore began")
	errFlushed      = errors.New("a flush, SWAPDB or a full synchronization has replaced keys during the restore")
)

// receive performs a node's part of a restore. It stores the items as a client would, so they are logged and replicated.
func (s *Service) receive(ctx context.Context, q *request, in *frameReader, out io.Writer) error {
	k := s.Keys
	if q.WantsEmpty && k.hasKeys(newSlotSet(q.Slots)) {
		return errKeysAppeared
	}
	evictions := k.Store.Stats().Evictions
	r := &receiver{service: s, space: object.NewSpace(k.Store, k.Store.Handle(0), k.Objects), done: make(chan error, 1), written: map[uint16]generation{}}
	err := r.storeFrames(ctx, in)
	if k.ServeBlocked != nil { // only now, or the restore could overwrite the destination of a BLMOVE
		k.OnLoop(k.ServeBlocked)
	}
	if err != nil {
		return err
	}
	done := report{Done: true}
	if len(q.Functions) > 0 && k.LoadFunctions != nil {
		if err := k.LoadFunctions(ctx, q.Functions); errors.Is(err, ErrUnshared) {
			done.Note = err.Error()
		} else if err != nil {
			return fmt.Errorf("functions: %w", err)
		}
	}
	for last := k.Stream.Open(); k.Stream.Flush() < last && ctx.Err() == nil; {
		time.Sleep(time.Millisecond)
	}
	if err := k.Commit(ctx); err != nil {
		return err
	}
	awaitHandover(ctx, func() bool {
		err = s.checkOwned(q.Slots, true)
		return err == errNoLease // an election of the voters interrupts the lease
	})
	if err != nil { // the barrier also passes the changes that a former owner has lost
		return err
	}
	done.Evicted = k.Store.Stats().Evictions - evictions
	return writeMessage(out, done)
}

type receiver struct {
	service *Service
	space   *object.Space
	dump    rdb.Dump
	pending []byte // the items of the current frame that are not stored yet
	done    chan error
	written map[uint16]generation // by client database, as of its first item
}

// A generation changes when a client database loses its keys through a flush or a swap.
type generation struct {
	stored  uint16 // the store's database
	flushes uint32 // for the databases that are flushed in place
}

func generationOf(store *slab.Store, db uint16) generation {
	if list := store.Databases(); int(db) < len(list) {
		db = list[db]
	}
	if db == 0 || db == slab.CacheDB {
		return generation{db, store.Flushes() + store.CacheFlushes()}
	}
	return generation{stored: db}
}

// checkKept fails if the node has dropped the items that were stored so far, or if it must not take any.
func (r *receiver) checkKept() error {
	k := r.service.Keys
	if reason := k.refusesRestore(); reason != "" {
		return errors.New(reason)
	}
	for db, first := range r.written {
		if generationOf(k.Store, db) != first {
			return errFlushed
		}
	}
	return nil
}

// storeFrames stores all items that the client sends.
func (r *receiver) storeFrames(ctx context.Context, in *frameReader) error {
	for {
		kind, payload, err := in.next()
		if err != nil {
			return err
		}
		if kind != frameItems {
			return r.checkKept()
		}
		if err := r.store(ctx, payload); err != nil {
			return err
		}
	}
}

// store stores a frame's items. It waits out a short lapse of the lease.
func (r *receiver) store(ctx context.Context, items []byte) (err error) {
	r.pending = items
	awaitHandover(ctx, func() bool {
		err = r.storePending(ctx)
		return err == errNoLease
	})
	return err
}

// storePending stores the pending items in one task of the event loop, once the log has room.
func (r *receiver) storePending(ctx context.Context) error {
	k := r.service.Keys
	for {
		full := false
		k.OnLoop(func() {
			if full = k.LogIsFull(); full || ctx.Err() != nil {
				r.done <- nil
				return
			}
			err := r.checkKept()
			if err == nil {
				err = eachRecord(r.pending, r.storeItem)
			}
			r.done <- err
		})
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-r.done:
			if !full {
				return err
			}
			time.Sleep(time.Millisecond)
		}
	}
}

func (r *receiver) storeItem(item *record.Record, encoded []byte) (err error) {
	k := r.service.Keys
	if len(item.Key) > slab.MaxKeyLen || item.DB > slab.CacheDB {
		return errProtocol
	}
	first, isKnown := r.written[uint16(item.DB)]
	if !isKnown {
		first = generationOf(k.Store, uint16(item.DB))
		r.written[uint16(item.DB)] = first
	} else if generationOf(k.Store, uint16(item.DB)) != first {
		return errFlushed
	}
	db, h, nowMS := first.stored, k.Store.Handle(0), time.Now().UnixMilli()
	key := h.Key(db, item.Key)
	if r.service.table() != nil {
		if err := r.service.checkOwned([]uint16{key.Slot}, true); err != nil {
			return err
		}
	}
	if item.Type == record.TypePacked {
		err = r.storeContainer(db, item, nowMS)
	} else {
		err = storeString(k.Store, &key, item, nowMS)
	}
	if err != nil {
		return fmt.Errorf("key %.100q: %w", item.Key, err)
	}
	r.pending = r.pending[len(encoded):]
	return nil
}

func (r *receiver) storeContainer(db uint16, item *record.Record, nowMS int64) error {
	if err := r.dump.Open(item.Value); err != nil {
		return err
	}
	r.space.SelectStored(db)
	r.space.Lock(item.Key, nowMS)
	defer r.space.Unlock()
	return r.dump.Restore(r.space, item.Key, item.ExpiryMS)
}

func storeString(store *slab.Store, key *slab.Key, item *record.Record, nowMS int64) error {
	h, marks := store.Handle(0), slab.Marks(item.Bits)
	if key.DB == slab.CacheDB {
		store.NoteCacheDB()
	}
	it, err := h.Reserve(key, slab.Spec{ValueLen: len(item.Value), Flags: item.Flags, ExpiresAtMS: item.ExpiryMS, CAS: item.CAS,
		Evictable: marks&slab.MarkEvictable != 0})
	if err != nil {
		return err
	}
	it.WriteAt(item.Value, 0)
	it.SetKeyEncoded(marks&slab.MarkKeyEncoded != 0)
	it.SetPadded(marks&slab.MarkPadded != 0)
	it.SetStale(marks&slab.MarkStale != 0)
	locked := h.Lock(key)
	defer locked.Unlock()
	if locked.Put(it, nowMS) == 0 {
		return slab.ErrNoMemory
	}
	return nil
}
