package redis

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
	base "github.com/pandabeardb/panda/wire/worker"
)

// Before a command runs, the log must have accepted the earlier changes, and the values of the command's keys must be
// in memory; values stored by memcached clients may be on flash. A request that has to wait for either is postponed, as
// during CLIENT PAUSE, and retried when its session is resumed.

// recallsMax is the number of retries that a request is allowed beyond one retry per key. Retries are needed because
// the values that were read from flash for the first keys may be evicted to make room for later ones.
const recallsMax = 16

const (
	errUnreadable = "ERR a value cannot be read from flash at present"
	errNoRoom     = "OOM there is no memory for values that are on flash"
)

// The method `ready` reports whether a request can run now. If the request must be refused, `text` is the error.
func (s *session) ready(row *command.Spec, args [][]byte) (ok bool, text string) {
	w, flags := s.worker, row.Flags
	if row.Name == "exec" && s.tx != nil {
		flags |= s.tx.flags
	}
	if (flags&command.Write != 0 || row.Categories&command.CatScripting != 0) && w.Full() {
		return false, ""
	}
	if w.server.env.Tier == nil {
		return true, ""
	}
	keys := 0
	if row.Name == "exec" && s.tx != nil {
		db := s.db
		for _, q := range s.tx.commands {
			if text = s.recall(db, q.row, q.args, &keys); text != "" {
				return false, text
			}
			db = w.server.selectedAfter(db, q.row, q.args)
		}
	} else if text = s.recall(s.db, row, args, &keys); text != "" {
		return false, text
	}
	if !s.needsFlash {
		s.recalls = 0
		return true, ""
	}
	if s.recalls++; s.recalls > recallsMax+keys {
		s.recalls, s.needsFlash = 0, false
		return false, errNoRoom
	}
	return false, ""
}

// selectedAfter returns the database that a client of database db uses after a queued command.
func (srv *Server) selectedAfter(db uint16, row *command.Spec, args [][]byte) uint16 {
	if row.Name != "select" {
		return db
	}
	if n, ok := resp.ParseInt(args[1]); ok && n >= 0 && n < int64(srv.databases) {
		return uint16(n)
	}
	return db
}

// recall starts to read the values of a command's keys from flash, a limited number at a time, and adds the number of
// keys to *keys. It returns an error text if a value cannot be read.
func (s *session) recall(db uint16, row *command.Spec, args [][]byte, keys *int) (text string) {
	if row.IgnoresValues {
		return ""
	}
	w := s.worker
	w.keys, _ = row.AppendKeys(w.keys[:0], args)
	for _, k := range w.keys {
		if k.Access&command.NotKey != 0 {
			continue
		}
		*keys++
		if n, _ := s.fetches.Asked(); n == base.AheadMax && s.needsFlash {
			return ""
		}
		hk := w.Handle.Key(w.server.storedDB(db), args[k.Arg])
		switch err := w.Recall(&hk); err {
		case nil:
		case base.ErrAwaited:
			s.needsFlash = true
		case base.ErrMemory:
			s.needsFlash = false
			return errNoRoom
		default:
			s.needsFlash = false
			return errUnreadable
		}
	}
	return ""
}

// recallLocked reads the values of w.keys that have returned to flash since session.ready saw them in memory. There are
// few such values, and they cannot leave again, because the keys are locked. It returns an error text if the request
// must be refused.
func (w *worker) recallLocked(row *command.Spec, args [][]byte) (text string) {
	if row.IgnoresValues {
		return ""
	}
	for _, k := range w.keys {
		if k.Access&command.NotKey != 0 {
			continue
		}
		if err := w.space.Recall(args[k.Arg]); err == object.ErrMemory {
			return errNoRoom
		} else if err != nil {
			return errUnreadable
		}
	}
	return ""
}

// recallQueued is like recallLocked, for all commands of a transaction.
func (w *worker) recallQueued(t *transaction) (text string) {
	if w.server.env.Tier == nil {
		return ""
	}
	db := w.current.db
	defer w.space.Select(db)
	for _, q := range t.commands {
		w.space.Select(db)
		w.keys, _ = q.row.AppendKeys(w.keys[:0], q.args)
		if text = w.recallLocked(q.row, q.args); text != "" {
			return text
		}
		db = w.server.selectedAfter(db, q.row, q.args)
	}
	return ""
}

// storedDB maps a client's database number to the store's.
func (srv *Server) storedDB(db uint16) uint16 {
	if list := srv.env.Objects.Databases(); int(db) < len(list) {
		return list[db]
	}
	return db
}

// The method `observe` reports a command's keys to the log, because a reply must wait for the changes that it reveals.
// The keys are locked and in w.keys.
func (w *worker) observe(row *command.Spec, args [][]byte) {
	if row.Everything {
		w.ObserveAll()
	}
	for _, k := range w.keys {
		if k.Access&command.NotKey == 0 {
			w.ObserveSlot(w.Handle.Key(0, args[k.Arg]).Slot)
		}
	}
}
