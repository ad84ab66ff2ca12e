package redis

import (
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// copyWaits are the clients that WAIT for replicas.
type copyWaits struct {
	mu   sync.Mutex
	list []*waiter
}

// AskCopies asks the replicas to acknowledge all changes so far, and returns how many already have. Package replica
// calls it.
func (s *session) AskCopies() int64 {
	srv := s.worker.server
	if srv.env.Effects == nil {
		return 0
	}
	s.question = srv.replica.Copies.Ask(srv.env.Effects.Open())
	return srv.replica.Copies.Have(s.question)
}

// waitForCopies registers a client that waits for the answers to its AskCopies.
func (srv *Server) waitForCopies(t *waiter) {
	if srv.isMember() && (t.row.Name != "waitaof" || string(t.args[2]) != "0") {
		go srv.waitForClusterReplicas(t)
	}
	x := &srv.copyWaits
	x.mu.Lock()
	x.list = append(x.list, t)
	x.mu.Unlock()
	srv.endCopyWaits() // one may have answered meanwhile
}

// confirmPause separates two questions to a cluster that has confirmed nothing new. Those of WAITAOF cost syncs.
const confirmPause, confirmSyncedPause = 20 * time.Millisecond, 250 * time.Millisecond

// waitForClusterReplicas counts the nodes that have the changes before a WAIT, until that ends.
func (srv *Server) waitForClusterReplicas(t *waiter) {
	confirm, pause := srv.env.Cluster.Confirm, confirmPause
	if t.row.Name == "waitaof" {
		confirm, pause = srv.env.Cluster.ConfirmSynced, confirmSyncedPause
	}
	for since := time.Now(); !t.claimed.Load() && !t.hopeless.Load() && srv.isMember(); srv.endCopyWaits() {
		before := t.confirmed.Load()
		n, lost := confirm(int(before)+1, since)
		switch {
		case lost:
			t.hopeless.Store(true)
		case int64(n) > before:
			t.confirmed.Store(int64(n))
		default:
			time.Sleep(pause)
		}
	}
}

// Acknowledged is for package dump.
func (s *session) Acknowledged() { s.worker.server.endCopyWaits() }

// endCopyWaits ends the waits for which enough replicas have answered.
func (srv *Server) endCopyWaits() {
	x := &srv.copyWaits
	x.mu.Lock()
	defer x.mu.Unlock()
	x.list = slices.DeleteFunc(x.list, func(t *waiter) bool {
		if t.row.Name == "waitaof" {
			return srv.endIfSynced(t)
		}
		want, _ := resp.ParseInt(t.args[1])
		have := srv.replica.Copies.Have(t.question) + t.confirmed.Load()
		if have < want && !t.hopeless.Load() || !t.claimed.CompareAndSwap(false, true) {
			return t.claimed.Load()
		}
		reply := resp.Writer{}
		reply.Int(have)
		t.end(reply.Buf)
		return true
	})
}

// endCopies ends the connection of a replica, or of all if id is "". It reports whether there was one.
func (srv *Server) endCopies(id string) (ended bool) {
	for _, s := range srv.clients.all() {
		if c := s.shown.copy.Load(); c != nil && (id == "" || c.ID == id) {
			s.kill(nil)
			ended = true
		}
	}
	return ended
}

// countCopies checks whether there are as many replicas as min-replicas-to-write requires. The caller holds knobs.mu.
func (srv *Server) countCopies(nowMS int64) {
	least := srv.conf.Int("min-replicas-to-write")
	srv.knobs.alone.Store(least > 0 && srv.replica.Copies.Good(nowMS, srv.conf.Int("min-replicas-max-lag")) < least)
}

// lacksReplicas reports whether min-replicas-to-write or the cluster refuses writes.
func (srv *Server) lacksReplicas() bool { return srv.knobs.alone.Load() || srv.env.RefusesWrites() }
