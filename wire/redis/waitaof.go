package redis

import (
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// waitForSync is WAITAOF. It syncs the log in the background, and counts the replicas that report that they have synced
// their logs.
func waitForSync(c *command.Call) {
	s := of(c)
	srv := s.worker.server
	local, ok := c.IntArg(1)
	if !ok {
		return
	}
	replicas, replicasOK := resp.ParseInt(c.Args[2])
	ms, msOK := resp.ParseInt(c.Args[3])
	switch {
	case local != 0 && local != 1:
		c.Error("ERR value is out of range, value must between 0 and 1")
	case !replicasOK || replicas < 0:
		c.Error(command.ErrNotPositive)
	case !msOK:
		c.Error("ERR timeout is not an integer or out of range")
	case ms < 0:
		c.Error(command.ErrTimeoutSign)
	case ms > never-c.NowMS:
		c.Error(command.ErrTimeoutSize)
	case srv.replica.Active():
		c.Error("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
	case local == 1 && srv.env.SyncLog == nil:
		c.Error("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.")
	case local+replicas > 0 && c.HasPartialKeyspace():
		c.Error("ERR WAITAOF would cover only one node of this cluster: use persist.fsync = always")
	default:
		if s.RequestAcks(); local == 0 && replicas == 0 || !c.Wait(ms) {
			_, synced, isLogSynced := s.CountCopies()
			writeSynced(&c.Writer, isLogSynced, synced)
		}
	}
}

// startSync starts to sync the log for a client that waits in WAITAOF.
func (srv *Server) startSync(t *waiter) {
	if srv.env.SyncLog == nil {
		return
	}
	go func() { // ends with the sync, or with the log
		if err := srv.env.SyncLog(); err == nil {
			t.synced.Store(true)
			srv.endReplicaWaits()
		} else if t.claimed.CompareAndSwap(false, true) {
			var reply resp.Writer
			reply.Error("ERR the log cannot be synced: " + err.Error())
			t.end(reply.Buf)
		}
	}()
}

// endIfSynced ends a WAITAOF whose conditions are met, and reports whether the wait is over.
func (srv *Server) endIfSynced(t *waiter) bool {
	local, _ := resp.ParseInt(t.args[1])
	replicas, _ := resp.ParseInt(t.args[2])
	have := srv.syncedReplicas(t)
	if local == 1 && !t.synced.Load() || have < replicas && !t.mayBeLost.Load() || !t.claimed.CompareAndSwap(false, true) {
		return t.claimed.Load()
	}
	var reply resp.Writer
	writeSynced(&reply, t.synced.Load(), have)
	t.end(reply.Buf)
	return true
}

// syncedReplicas counts the replicas and cluster nodes that have synced all changes that precede a WAITAOF.
func (srv *Server) syncedReplicas(t *waiter) int64 {
	return srv.replica.Replicas.HaveSynced(t.ackRequest) + t.confirmed.Load()
}

func writeSynced(w *resp.Writer, local bool, replicas int64) {
	w.Array(2)
	if local {
		w.Int(1)
	} else {
		w.Int(0)
	}
	w.Int(replicas)
}
