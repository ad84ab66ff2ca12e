package redis

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// A watchMark records those changes to a watched key that are not reflected in its version. There are two such changes: a
// missing key is created and removed again, or an existing key's expiry is changed and then restored. The writer sets the
// mark while the key is locked.
type watchMark struct {
	key     waitKey
	list    *keyWaiters[*watchMark] // Server.absences or Server.presences
	changed atomic.Bool
}

func (srv *Server) newWatchMark(db uint16, name []byte, exists bool) *watchMark {
	m := &watchMark{key: waitKey{DB: db, Name: string(name)}, list: srv.absences}
	if exists {
		m.list = srv.presences
	}
	if m.list.Add(m, []waitKey{m.key}, nil); !exists {
		srv.foreignWrites.observe()
	}
	return m
}

// markWatched sets the marks for a command's changes. The changed keys are locked.
func (srv *Server) markWatched(changes []object.Change) {
	for i := range changes {
		c := &changes[i]
		if srv.markKey(srv.absences, c.DB, c.Name); c.What&object.Retimed != 0 {
			srv.markKey(srv.presences, c.DB, c.Name)
		}
	}
}

// markKey sets a locked key's marks in one list. `db` is the internal database number.
func (srv *Server) markKey(list *keyWaiters[*watchMark], db uint16, name []byte) {
	if list.Any() {
		for _, m := range list.Of(srv.clientDB(db), name) {
			m.changed.Store(true)
		}
	}
}

// resolveChanges runs the part of worker.unlock that depends on each change's database number. It is called early,
// because a change holds the internal database number, and SWAPDB and FLUSHDB are about to reassign those numbers.
func (w *worker) resolveChanges() {
	w.space.End()
	changes := w.space.Changes()[w.resolved:]
	w.resolved += len(changes)
	w.server.markWatched(changes)
	if w.server.knobs.events.Load()&uint32(command.ClassNew) != 0 {
		w.noteNew(changes, nil)
	}
}

// noteSwap fails a transaction if SWAPDB has moved one of the transaction's watched keys, even if the key is later moved
// back. All keys are locked.
func (w *worker) noteSwap(a, b uint16) {
	srv := w.server
	srv.swaps[a]++
	srv.swaps[b]++
	for _, k := range srv.absences.All() {
		if w.space.Select(k.DB); (k.DB == a || k.DB == b) && w.space.Exists([]byte(k.Name)) {
			for _, x := range srv.absences.Of(k.DB, []byte(k.Name)) {
				x.changed.Store(true)
			}
		}
	}
}

// watchedScanMax is the number of a session's watched keys that are searched one by one. Later keys are indexed.
const watchedScanMax = 32

// watches reports whether the session watches a key of its database.
func (s *session) watches(name []byte) bool {
	first := s.watched[:min(len(s.watched), watchedScanMax)]
	return slices.ContainsFunc(first, func(k watchedKey) bool { return k.db == s.db && string(k.name) == string(name) }) ||
		s.watchedIndex[waitKey{DB: s.db, Name: string(name)}]
}

func (s *session) addWatched(k watchedKey) {
	if s.watched = append(s.watched, k); len(s.watched) <= watchedScanMax {
		return
	}
	if s.watchedIndex == nil {
		s.watchedIndex = map[waitKey]bool{}
	}
	s.watchedIndex[k.mark.key] = true
}

// unwatch forgets the keys of WATCH.
func (s *session) unwatch() {
	s.worker.server.forgetWatched(s.watched)
	s.watched, s.watchedIndex = nil, nil
}

func (srv *Server) forgetWatched(watched []watchedKey) {
	for _, k := range watched {
		if k.mark.list.Remove(k.mark, []waitKey{k.mark.key}, nil); k.mark.list == srv.absences {
			srv.foreignWrites.observe()
		}
	}
}
