package sqlproxy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
)

const (
	// fetchEvery is how often the leader of a shard compares its copy of the shared state with the home shard's. This
	// catches changes that send no notification, such as those made by events and by the slave thread.
	fetchEvery = 3 * time.Second
	// pushWait is how long GRANT waits for a shard that has a leader but does not confirm the change.
	pushWait = 5 * time.Second
)

// A sharedCopy serializes the changes of one shard's shared state on this node.
type sharedCopy struct {
	mu       sync.Mutex
	term     atomic.Uint64 // the term in which this node, as leader, last tried to fetch the state
	fetching atomic.Bool   // a background fetch is running
}

func (f *Front) copyOf(shard int) *sharedCopy {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.copies[shard] == nil {
		f.copies[shard] = &sharedCopy{}
	}
	return f.copies[shard]
}

// WriteGrants makes the home shard's leader run statements that change accounts. They run with all privileges.
func (f *Front) WriteGrants(statements []string) error {
	_, err := f.ask(search{shard: sql.HomeShard}, call{Op: callWriteGrants, Statements: statements})
	return err
}

// publish replicates the account and global variable changes that a statement has made, before the client receives the
// statement's result.
func (h *hosted) publish() {
	f, changes := h.front, h.route.TakeSharedChanges()
	if len(changes.Forwarded) > 0 {
		if err := f.WriteGrants(changes.Forwarded); err != nil {
			f.config.Log.Warn("[mysql] the automatic privileges of a stored routine could not be changed", "user", h.client.AccountUser, "error", err)
		}
	}
	if h.key.shard != sql.HomeShard || h.client.ReadOnly {
		return
	}
	if changes.Globals() || changes.Accounts {
		h.share(changes.Defaults())
		h.share(changes)
	}
}

// share replicates changes, first within the home shard and then to the other shards.
func (h *hosted) share(changes sql.SharedChanges) {
	f := h.front
	if changes.Globals() && !h.unshared {
		c := f.copyOf(sql.HomeShard)
		c.mu.Lock()
		h.unshared = h.replica.Share(h.replica.term, h.replica.engine.SQL().SharedAfter(changes)) != nil
		c.mu.Unlock()
	}
	if changes.Globals() || changes.Accounts {
		f.pushShared()
	}
}

// pushShared asks the leader of every other shard to fetch the state. A shard without a leader fetches the state once
// it has elected one.
func (f *Front) pushShared() {
	d := f.config.Directory
	if !d.Spreads() && len(d.Shards()) <= 1 {
		return
	}
	f.refresh()
	inParallel(d.Shards(), func(_, shard int) {
		if shard == sql.HomeShard {
			return
		}
		want := search{shard: shard, deadline: time.Now()}
		leader, _ := d.Leader(shard)
		if leader != 0 {
			want.deadline = want.deadline.Add(min(pushWait, f.config.leaderWait))
		}
		if _, err := f.ask(want, call{Op: callFetchShared}); err != nil && leader != 0 {
			f.config.Log.Warn("[mysql] a shard has not confirmed a change of accounts or global variables; the shard will fetch the change later", "shard", shard, "error", err)
		}
	})
}

// fetchSharedOnce makes a new leader fetch the shared state from the home shard before it serves requests. If that
// fails, the leader uses its own copy.
func (f *Front) fetchSharedOnce(ctx context.Context, shard int, l local) {
	c := f.copyOf(shard)
	upToDate := func() bool { return c.term.Load() == l.term && l.engine.SQL().Shared() != nil }
	if upToDate() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !upToDate() {
		f.fetchSharedLocked(ctx, c, l)
	}
}

// fetchShared updates the copy of the shared state in a shard that this node leads.
func (f *Front) fetchShared(ctx context.Context, shard int, l local) error {
	c := f.copyOf(shard)
	c.mu.Lock()
	defer c.mu.Unlock()
	return f.fetchSharedLocked(ctx, c, l)
}

func (f *Front) fetchSharedLocked(ctx context.Context, c *sharedCopy, l local) error {
	defer c.term.Store(l.term)
	ctx, cancel := context.WithTimeout(ctx, callTimeout/2)
	defer cancel()
	digest := sha256.Sum256(l.engine.SQL().Shared())
	for _, node := range f.candidates(sql.HomeShard, search{access: onLeader}) {
		a, err := f.call(ctx, node, &call{Op: callShared, Shard: sql.HomeShard, Digest: digest[:]})
		switch {
		case err != nil:
		case a.Shared == nil || l.Share(l.term, a.Shared) == nil:
			return nil
		default:
			return errUnavailable
		}
	}
	return errUnavailable
}

// sharedUnless returns the home shard's shared state, or nil if that state has the given digest.
func sharedUnless(home *sql.Server, digest []byte) []byte {
	state := home.SharedForOthers()
	if sum := sha256.Sum256(state); bytes.Equal(sum[:], digest) {
		return nil
	}
	return state
}

// fetchInBackground updates a shard's copy of the shared state, if this node leads the shard.
func (f *Front) fetchInBackground(shard int, leader route.NodeID) {
	if leader != f.config.Self || shard == sql.HomeShard {
		return
	}
	if c := f.copyOf(shard); !c.fetching.Swap(true) {
		f.background(func() {
			defer c.fetching.Store(false)
			ctx, cancel := context.WithTimeout(f.ctx, callTimeout)
			defer cancel()
			if l, err := f.confirm(ctx, shard, onLeader); err == nil {
				f.fetchShared(ctx, shard, l)
			}
		})
	}
}
