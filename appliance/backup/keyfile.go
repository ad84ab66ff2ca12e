package backup

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
)

const (
	// databaseTable is the number of the store's internal database, which holds slab.Store.Databases.
	databaseTable = 1<<16 - 1
	walkBuckets   = 64
	replayShards  = 16
)

// clientDatabase returns the number that clients use for a database of a store, if any. The clients' and the store's
// numbers differ after FLUSHDB and SWAPDB.
func clientDatabase(databases []uint16, stored uint16) (db uint16, ok bool) {
	if i := slices.Index(databases, stored); i >= 0 {
		return uint16(i), true
	}
	return stored, int(stored) >= len(databases) && stored <= slab.CacheDB
}

// databasesAfter returns slab.Store.Databases as a group of changes leaves it, or nil if the group does not change it.
func databasesAfter(group []byte) (databases []uint16) {
	for newest := uint64(0); len(group) > 0; {
		r, n := record.ParseChecked(group)
		if group = group[n:]; r.Kind == record.KindSet && r.DB == databaseTable && r.Stamp > newest {
			newest, databases = r.Stamp, []uint16{}
			for v := r.Value; len(v) > 1; v = v[2:] {
				databases = append(databases, binary.LittleEndian.Uint16(v))
			}
		}
	}
	return databases
}

// A replay is a temporary store with the keys of one key file, as they were at the moment of the backup.
type replay struct {
	store *slab.Store
	space *object.Space
	node  *NodeKeys
}

// eachReplay replays the key files one at a time. The files' checksums must have been verified.
func (b *Backup) eachReplay(ctx context.Context, p *Progress, use func(*replay) error) error {
	p.begin("restoring keys", Size(b.Keys.files()))
	for _, node := range b.Keys.Nodes {
		for _, f := range node.Files {
			r, err := newReplay(&node, f.Size)
			if err != nil {
				return err
			}
			if err = r.load(ctx, filepath.Join(b.Dir, f.Name), p); err == nil {
				err = use(r)
			}
			if err = errors.Join(err, r.store.Close()); err != nil {
				return err
			}
			p.Done.Add(f.Size / 2)
		}
	}
	return nil
}

func newReplay(node *NodeKeys, fileBytes int64) (*replay, error) {
	// The limit only reserves address space. A few bytes of SETRANGE can make a value as large as the node's memory.
	estimate := 8*fileBytes + 256<<20
	config := slab.Config{LimitBytes: estimate + node.LimitBytes, Shards: replayShards, Loops: 1, StartMS: time.Now().UnixMilli()}
	store, err := slab.New(config)
	if err != nil {
		config.LimitBytes = estimate
		if store, err = slab.New(config); err != nil {
			return nil, err
		}
	}
	shared := object.NewShared()
	store.UseObjects(object.NewKeeper(store, shared, 1))
	return &replay{store: store, space: object.NewSpace(store, store.Handle(0), shared), node: node}, nil
}

// load plays the scanned records, and then the changes, as recovery plays a snapshot and the log.
func (r *replay) load(ctx context.Context, name string, p *Progress) error {
	players := effects.NewPlayers(r.store, time.Now().UnixMilli(), r.store.Handle(0))
	defer players.End()
	for _, wanted := range []byte{frameScan, frameChanges} {
		err := eachFrame(name, wanted, func(records []byte) error {
			if err := eachRecord(records, func(*record.Record, []byte) error { return ctx.Err() }); err != nil {
				return err
			}
			p.Done.Add(int64(frameHeaderBytes+len(records)) / 2) // loading is half of the work
			return players.Play(records, wanted == frameChanges)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func eachFrame(name string, wanted byte, visit func(payload []byte) error) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	for in := newFrameReader(file); ; {
		kind, payload, err := in.next()
		if err == io.EOF {
			return nil
		}
		if err == nil && kind == wanted {
			err = visit(payload)
		}
		if err != nil {
			return err
		}
	}
}

// eachItem calls visit for each key that has not expired. The record has no value, and has the database number that
// clients use. The argument `stored` is the database number in r.store. No lock is held during the call.
func (r *replay) eachItem(visit func(item *record.Record, stored uint16) error) error {
	var items []record.Record
	nowMS := time.Now().UnixMilli()
	for cursor, done := (slab.Cursor{Whole: true}), false; !done; items = items[:0] {
		done = r.store.Walk(&cursor, nowMS, walkBuckets, func(it slab.Item) bool {
			if r.isFlushedCacheItem(it) {
				return true
			}
			var item record.Record
			effects.Describe(&item, slab.KindSet, it.Stamp(), it)
			if item.Key = bytes.Clone(item.Key); it.IsObject() {
				item.Type = record.TypePacked
			}
			items = append(items, item)
			return true
		})
		for i := range items {
			stored := uint16(items[i].DB)
			db, ok := clientDatabase(r.node.Databases, stored)
			if items[i].DB = uint32(db); ok {
				if err := visit(&items[i], stored); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (r *replay) isFlushedCacheItem(it slab.Item) bool {
	marks, slot := r.node.CacheMarks, int(slotOf(it.Stamp()))
	isCacheItem := it.DB() == slab.CacheDB || it.DB() == 0 && it.Evictable()
	return isCacheItem && slot < len(marks) && it.Stamp()/slab.Slots <= marks[slot]
}

// look calls f with an item from eachItem, while holding the lock of the item's shard.
func (r *replay) look(item *record.Record, stored uint16, f func(slab.Item)) {
	h := r.store.Handle(0)
	key := h.Key(stored, item.Key)
	h.Look(&key, 0, f)
}
