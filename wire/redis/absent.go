package redis

import (
	"sync/atomic"

	"github.com/pandabeardb/panda/slab/object"
)

// An absence is a watched key that was not there. If somebody makes it and removes it again, there is no version
// to show that; so whoever makes a key says so here, while it is locked.
type absence struct {
	key   waitKey
	ended atomic.Bool
}

func (srv *Server) watchAbsence(db uint16, name []byte) *absence {
	a := &absence{key: waitKey{DB: db, Name: string(name)}}
	srv.absences.Add(a, []waitKey{a.key}, nil)
	return a
}

// endAbsences is for the changes of who has keys locked.
func (srv *Server) endAbsences(changes []object.Change) {
	for _, c := range changes {
		for _, a := range srv.absences.Of(srv.clientDB(c.DB), c.Name) {
			a.ended.Store(true)
		}
	}
}

// noteSwap fails the transactions that watch a key which SWAPDB has moved, even if it is moved back. All keys are locked.
func (w *worker) noteSwap(a, b uint16) {
	srv := w.server
	srv.swaps[a]++
	srv.swaps[b]++
	for _, k := range srv.absences.All() {
		if w.space.Select(k.DB); (k.DB == a || k.DB == b) && w.space.Exists([]byte(k.Name)) {
			for _, x := range srv.absences.Of(k.DB, []byte(k.Name)) {
				x.ended.Store(true)
			}
		}
	}
}

// unwatch forgets the keys of WATCH.
func (s *session) unwatch() {
	s.worker.server.forget(s.watched)
	s.watched = nil
}

func (srv *Server) forget(watched []watchedKey) {
	for _, k := range watched {
		if k.absence != nil {
			srv.absences.Remove(k.absence, []waitKey{k.absence.key}, nil)
		}
	}
}
