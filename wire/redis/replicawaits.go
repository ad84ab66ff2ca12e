package redis

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// replicaWaits are the clients that WAIT for replicas.
type replicaWaits struct {
	mu   sync.Mutex
	list []*waiter
}

// RequestAcks asks the replicas to acknowledge all changes so far. Package replication calls it.
func (s *session) RequestAcks() {
	if srv := s.worker.server; srv.env.Effects != nil {
		s.ackRequest = srv.replica.Replicas.Ask(srv.env.Effects.Open())
	}
}

// CountCopies answers a WAIT or WAITAOF that does not block. It returns how many replicas are known to have the client's
// writes, how many have them on disk, and whether this server has. A cluster confirms writes only to a client that waits.
// Package replication calls it.
func (s *session) CountCopies() (replicas, synced int64, isLogSynced bool) {
	w := s.worker
	srv := w.server
	if s.noteWrites(); srv.env.Effects == nil || srv.isMember() || len(w.space.Changes()) > 0 {
		return 0, 0, false
	}
	replicas, synced = srv.replica.Replicas.HaveGroup(s.lastWrite)
	return replicas, synced, srv.env.SyncLog != nil && srv.env.SyncedGroup() >= s.lastWrite
}

// writePending is session.lastWrite while a command is blocked, because another client's turn may execute it.
const writePending record.Group = math.MaxUint64

// noteWrites updates lastWrite with the changes of the current turn.
func (s *session) noteWrites() {
	w := s.worker
	if n := w.countChanges(); n != w.changesNoted || s.lastWrite == writePending {
		if w.changesNoted = n; w.server.env.Effects != nil && (s.lastWrite != writePending || s.waiter == nil) {
			s.lastWrite = w.server.env.Effects.Open()
		}
	}
}

// countChanges returns a number that grows with each write of this loop's clients.
func (w *worker) countChanges() int64 { return w.made.Load() + w.server.keylessChanges.Load() }

// waitForReplicas registers a client that waits for the acknowledgements that RequestAcks has requested.
func (srv *Server) waitForReplicas(t *waiter) {
	if srv.isMember() && (t.row.Name != "waitaof" || string(t.args[2]) != "0") {
		go srv.waitForClusterReplicas(t)
	}
	x := &srv.replicaWaits
	x.mu.Lock()
	x.list = append(x.list, t)
	x.mu.Unlock()
	srv.endReplicaWaits() // a replica may have answered in the meantime
}

// confirmPause is the interval between polls of a cluster that has confirmed nothing new. WAITAOF polls less often,
// because each of its polls causes syncs.
const confirmPause, confirmSyncedPause = 20 * time.Millisecond, 250 * time.Millisecond

// waitForClusterReplicas counts the nodes that have received the changes from before a WAIT, until the wait ends.
func (srv *Server) waitForClusterReplicas(t *waiter) {
	confirm, pause := srv.env.Cluster.Confirm, confirmPause
	if t.row.Name == "waitaof" {
		confirm, pause = srv.env.Cluster.ConfirmSynced, confirmSyncedPause
	}
	for since := time.Now(); !t.claimed.Load() && !t.mayBeLost.Load() && srv.isMember(); srv.endReplicaWaits() {
		before := t.confirmed.Load()
		n, lost := confirm(int(before)+1, since)
		switch {
		case lost:
			t.mayBeLost.Store(true)
		case int64(n) > before:
			t.confirmed.Store(int64(n))
		default:
			time.Sleep(pause)
		}
	}
}

// Acknowledged ends the waits that a replica's acknowledgement has satisfied. Package dump calls it.
func (s *session) Acknowledged() { s.worker.server.endReplicaWaits() }

// endReplicaWaits ends the waits for which enough replicas have answered.
func (srv *Server) endReplicaWaits() {
	x := &srv.replicaWaits
	x.mu.Lock()
	defer x.mu.Unlock()
	x.list = slices.DeleteFunc(x.list, func(t *waiter) bool {
		if t.row.Name == "waitaof" {
			return srv.endIfSynced(t)
		}
		want, _ := resp.ParseInt(t.args[1])
		have := srv.replica.Replicas.Have(t.ackRequest) + t.confirmed.Load()
		if have < want && !t.mayBeLost.Load() || !t.claimed.CompareAndSwap(false, true) {
			return t.claimed.Load()
		}
		reply := resp.Writer{}
		reply.Int(have)
		t.end(reply.Buf)
		return true
	})
}

// closeReplicas closes the connection of the replica with the given id, or of all replicas if id is "". It reports
// whether it closed any.
func (srv *Server) closeReplicas(id string) (ended bool) {
	for _, s := range srv.clients.all() {
		if c := s.shown.copy.Load(); c != nil && (id == "" || c.ID == id) {
			s.kill(nil)
			ended = true
		}
	}
	return ended
}

// checkMinReplicas checks whether there are as many replicas as min-replicas-to-write requires. The caller holds
// knobs.mu.
func (srv *Server) checkMinReplicas(nowMS int64) {
	least, lag := srv.conf.Int("min-replicas-to-write"), srv.conf.Int("min-replicas-max-lag")
	srv.knobs.tooFewReplicas.Store(least > 0 && lag > 0 && srv.replica.Replicas.Good(nowMS, lag) < least)
}

// lacksReplicas reports whether min-replicas-to-write or the cluster refuses writes. Neither applies to a replica.
func (srv *Server) lacksReplicas() bool {
	return (srv.knobs.tooFewReplicas.Load() || srv.env.RefusesWrites()) && !srv.replica.Active()
}
