package redis

import (
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab/slots"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// debugReload writes a dump and reloads all keys and functions from it, as a restart would. NOSAVE uses the existing
// dump, NOFLUSH keeps the keys that are not in the dump, and MERGE replaces existing keys that are also in the dump.
func debugReload(c *command.Call) {
	save, flush, merge := true, true, false
	for i := 2; i < len(c.Args); i++ {
		switch {
		case c.Is(i, "nosave"):
			save = false
		case c.Is(i, "noflush"):
			flush = false
		case c.Is(i, "merge"):
			merge = true
		default:
			c.Error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.")
			return
		}
	}
	w, err := of(c).worker, error(nil)
	w.withKeys(func() {
		saver := w.server.env.Saver
		if saver == nil {
			k := w.server.dumped()
			err = k.Reload(w.space, w.ownKeys())
		} else {
			if save {
				err = saver.Save(true)
			}
			if err == nil {
				err = w.load(saver, flush, merge)
			}
		}
		w.space.Select(w.current.db)
	})
	if err != nil {
		c.Error("ERR Error trying to load the RDB dump: " + err.Error())
		return
	}
	c.OK()
}

// ownKeys returns a filter for the keys that this node owns now. A dump also has the node's replicas. Restoring one would
// give it a stamp that hides its owner's next changes.
func (w *worker) ownKeys() func(name []byte) bool {
	owns, _ := w.ownSlots()
	return func(name []byte) bool { return owns == nil || owns(slots.Of(name)) }
}

var errKeyExists = errors.New("a key in the dump already exists")

// load reads the dump file while all keys are locked.
func (w *worker) load(saver *rdb.Saver, flush, merge bool) error {
	disk, name, err := saver.File()
	if err != nil {
		return err
	}
	f, err := disk.Open(name, dio.ReadOnly)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return err
	}
	r, err := rdb.NewReader(io.NewSectionReader(f, 0, size), nil)
	if err != nil {
		return err
	}
	wasOwn := w.ownKeys()
	if flush {
		w.emptied = w.server.tracking.Any()
		if err := w.removeAll(w.server.allDatabases()); err != nil {
			return err
		}
	}
	for isOwn := w.ownKeys(); r.Next(); {
		if !isOwn(r.Name) && !wasOwn(r.Name) { // a slot may have moved during the flush
			continue
		}
		w.space.Select(r.DB)
		if !flush && !merge && w.space.Exists(r.Name) {
			return errKeyExists
		}
		if r.ExpiresAtMS != 0 && r.ExpiresAtMS <= w.call.NowMS {
			continue
		}
		if err := errors.Join(r.Restore(w.space), w.space.End()); err != nil {
			return err
		}
	}
	if err := r.Err(); err != nil {
		return err
	}
	err = w.server.loadFunctions(r.Functions, flush, merge, acceptedLibraryTime)
	if srv := w.server; srv.isMember() && srv.env.Cluster.Whole() {
		go srv.env.Cluster.ShareDefinitions(false)
	}
	return err
}
