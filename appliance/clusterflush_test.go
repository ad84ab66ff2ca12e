package appliance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Only the owner flushes here. A replica's own flush has no effect either if the items reach the replica afterwards.
func TestFlushOfSeparateKeysReachesReplicas(t *testing.T) {
	nodes := startCluster(t, 2, "redis.share_keys", "off", "redis.listen", "127.0.0.1:0")
	flushed, later := keyOf(nodes[1], "flushed"), keyOf(nodes[1], "later")
	c, r := dial(t, nodes[0].Addrs()[0]), redisClient(t, nodes[0])
	exchange(t, c, "set "+flushed+" 0 0 1\r\nx\r\n", "STORED\r\n")
	wantReply(t, r, "+OK", "set", flushed, "redis")
	nodes[1].store.FlushCache()
	exchange(t, c, "set "+later+" 0 0 1\r\nx\r\n", "STORED\r\n")
	drain(t, nodes, nodes[1])
	if nodes[0].store.CacheMarks() == nil { // the owner's sweep may have replicated the removal
		t.Error("the replica has not received the flush")
	}
	exchange(t, c, "get "+flushed+" "+later+"\r\n", "VALUE "+later+" 0 1\r\nx\r\nEND\r\n")
	wantReply(t, r, "redis", "get", flushed)
}

func TestDelayedFlushReachesANodeThatJoins(t *testing.T) {
	testenv.Slow(t)
	nodes := append(startCluster(t, 1), startMember(t, "late"))
	at := time.Now().Add(time.Hour).Unix()
	exchange(t, dial(t, nodes[0].Addrs()[0]), fmt.Sprintf("flush_all %d\r\n", at), "OK\r\n")
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	want, _ := nodes[0].memcache.PendingFlush()
	if got, pending := nodes[1].memcache.PendingFlush(); !pending || got < want || got > want+60 { // a slow query counts as clock skew
		t.Errorf("the new node flushes at %d, want %d", got, want)
	}
}

// The replicator runs while its node is still being assembled.
func TestReplicatorWaitsUntilItsNodeServes(t *testing.T) {
	startPrepared(t, func(n *Node) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if err := n.reportSynced(ctx, &topology.Copy{}); !errors.Is(err, errStillStarting) {
			t.Errorf("reporting a sync: %v", err)
		}
		if err := n.redeliver([]replica.Delivery{{Key: []byte("k")}}); !errors.Is(err, errStillStarting) {
			t.Errorf("putting back an element: %v", err)
		}
	}, memberSettings(t, "host")...)
}

// A node that is abandoned hands over its slots, for which its replicas must be reported as in sync.
func TestAbandonedNodeDoesNotHoldBackItsReplicator(t *testing.T) {
	set := memberSettings(t, "host", "admin.address", "", "redis.listen", "[]", "memcache.listen", "127.0.0.1", "memcache.port", "-1")
	n, err := New(t.Context(), serveConfig(t, set...), slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.abandon(); err != nil {
		t.Error(err)
	}
	select {
	case <-n.startEnded:
	default:
		t.Error("reports of syncs would still wait for the start")
	}
}

func TestDelayedFlushFromANodeWithAnotherClock(t *testing.T) {
	const hour, day = 3600, 24 * 3600
	n, now := startCluster(t, 1)[0], time.Now().Unix()
	if _, err := n.answerDelayedFlush(fmt.Append(nil, now+day+hour, (now+day)*1000)); err != nil {
		t.Fatal(err)
	}
	if got, _ := n.memcache.PendingFlush(); got < now+hour-60 || got > now+2*hour {
		t.Errorf("the node flushes in %d s, want an hour", got-now)
	}
}
