package sql

import (
	"context"
	"encoding/json"
	"time"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
)

const (
	// fenceWaitMax is how long a fence may wait for readers. It is longer than watchBlockers needs to disconnect them.
	fenceWaitMax = 2 * blockedChecksMax * blockedCheckInterval
	// fenceLease is the lifetime of the fences, counted from when the most recent one was set. They must expire, because
	// the leader may be frozen. The leader may also be waiting for a transaction whose client is reading from this
	// replica.
	fenceLease = 3 * time.Second
	// entryWaitMax is how long prepared work is kept for an entry that the leader may have committed.
	entryWaitMax = time.Minute
)

var fenceText = []byte("preparing DDL")

// A leaderStatement is a follower's state for one statement of its leader.
type leaderStatement struct {
	replica  *Replica
	prepared *preparation // nil: none
	fencer   *follower    // holds the fences; nil: there are none
	fences   []string
}

// ServeLeader executes the requests that one statement passes to Followers.Send, and calls the callback `answer` after
// each request. ctx is canceled when the statement ends or the connection to the leader is lost.
func (r *Replica) ServeLeader(ctx context.Context, requests <-chan []byte, answer func(blocked bool)) {
	l := &leaderStatement{replica: r}
	defer l.end()
	for {
		var expired <-chan time.Time
		if l.fencer != nil {
			expired = time.After(fenceLease)
		}
		select {
		case <-ctx.Done():
			return
		case <-expired:
			l.removeFences()
		case text := <-requests:
			var q aheadRequest
			if json.Unmarshal(text, &q) != nil {
				return
			}
			if q.Work != nil {
				l.prepare(ctx, q.Work)
			}
			answer(q.Fence != "" && l.fence(ctx, q.Fence, q.Wait) || q.Moving != "" && r.hasPinnedReader(q.Moving))
		}
	}
}

// prepare starts the work of an ALTER TABLE. It first catches up with the log, so that the table is in the same state
// as when the leader locked it.
func (l *leaderStatement) prepare(ctx context.Context, w *alterWork) {
	if l.prepared == nil && l.replica.consensus.ReadIndex(ctx) == nil {
		l.prepared = l.replica.prepare(w)
	}
	if l.prepared != nil {
		l.prepared.await(ctx.Done())
	}
}

// fence waits until a table has no readers, and blocks new ones. If it fails, the entry waits for the readers instead.
func (l *leaderStatement) fence(ctx context.Context, key string, wait time.Duration) (timedOut bool) {
	if l.fencer == nil {
		f, err := l.replica.connectFollower(nil)
		if err != nil {
			return false
		}
		l.fencer, f.session.locks.owner.Fence = f, true
	}
	f := l.fencer
	f.session.variables.TableLockWait = wait
	defer l.replica.watchBlockers()()
	err := f.session.runAsStatement(fenceText, func() error {
		defer context.AfterFunc(ctx, f.Interrupt)()
		return f.session.locks.manager.Acquire(&f.session.locks.owner, key, mdl.Exclusive, &l.fences)
	})
	return err != nil && toMySQLError(err).Code == errno.LockWaitTimeout
}

func (l *leaderStatement) removeFences() {
	if f := l.fencer; f != nil {
		f.session.locks.manager.Release(&f.session.locks.owner, &l.fences)
		f.Close()
		l.fencer = nil
	}
}

// end lets the statement's entry be applied, if there is one, and then cleans up.
func (l *leaderStatement) end() {
	r := l.replica
	catchUp := func(atMost time.Duration) bool {
		ctx, cancel := context.WithTimeout(r.closing, atMost)
		defer cancel()
		return r.consensus.ReadIndex(ctx) == nil
	}
	current := l.fencer != nil && catchUp(fenceLease)
	if l.removeFences(); l.prepared == nil {
		return
	}
	if !current {
		catchUp(entryWaitMax)
	}
	if !l.prepared.wanted.Load() {
		l.prepared.cancel()
	}
}
