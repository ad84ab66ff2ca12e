package sql

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A usage records the databases that a client's session has used since it was last free to leave the shard. A move uses
// it to find sessions that began to use a database before the gate existed.
type usage struct {
	mu        sync.Mutex
	databases []string
	since     time.Time // start of the statement that first used one of the databases
	defining  time.Time // start of the session's running DDL; zero if none is running
	ofReader  bool      // the session has no Route, but acts for a client of the read port

	pinned atomic.Bool // the session runs on the read port, and cannot leave its replica
}

// noteUse records that the session uses a database. The record is kept until the session is free to leave the shard.
func (s *Session) noteUse(database string) {
	if s.replica == nil || s.route == nil && !s.replica.usage.ofReader {
		return
	}
	u := &s.replica.usage
	if slices.Contains(u.databases, database) { // only this goroutine changes the list
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.databases) == 0 {
		u.since = s.stmt.startTime
	}
	u.databases = append(u.databases, database)
}

// noteDefining is called before the session routes DDL.
func (s *Session) noteDefining() {
	if s.replica == nil || !s.replica.usage.defining.IsZero() {
		return
	}
	u := &s.replica.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	u.defining = time.Now()
}

// endUse is called after each of a client's statements. The parameter `free` means that the session could continue in
// another shard.
func (s *Session) endUse(free bool) {
	if !free && s.schema != "" { // the session's named locks and savepoints belong to its current database's shard
		s.noteUse(s.schema)
	}
	if rs := s.replica; rs != nil && (free && len(rs.usage.databases) > 0 || !rs.usage.defining.IsZero()) {
		u := &rs.usage
		u.mu.Lock()
		if u.defining = (time.Time{}); free {
			u.databases = u.databases[:0]
		}
		u.mu.Unlock()
	}
	if free {
		s.locks.releaseGates()
	}
}

// findSession returns the ID of a local session whose usage satisfies the callback, or 0.
func (m *Mover) findSession(matches func(*Session, *usage) bool) uint64 {
	for _, s := range slices.Concat(m.replica.sessionsOf(m.leaderTerm), m.replica.sessionsOf(nil)) {
		u := &s.replica.usage
		u.mu.Lock()
		found := matches(s, u)
		if u.mu.Unlock(); found {
			return s.client.ID
		}
	}
	return 0
}

// AwaitDefinitions waits for running DDL. Such DDL may have been admitted before a database entered the waiting state,
// and may create a dependency on that database.
func (m *Mover) AwaitDefinitions(ctx context.Context) error {
	now := time.Now()
	for m.findSession(func(_ *Session, u *usage) bool { return !u.defining.IsZero() && u.defining.Before(now) }) != 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-m.leaderTerm.ctx.Done():
			return ErrNotLeader
		case <-time.After(10 * sessionPollInterval):
		}
	}
	return nil
}

// findOlderUser returns an error if a session has been using the database since before the gate existed.
func (d *departure) findOlderUser() error {
	id := d.findSession(func(s *Session, u *usage) bool {
		p := s.processListEntry()
		return slices.Contains(u.databases, d.database) && u.since.Before(d.began) || p.Schema == d.database && p.Info != "" && p.Since.Before(d.began)
	})
	if id != 0 {
		return &busyError{fmt.Sprintf("connection %d has a long statement or transaction, temporary tables or locks", id)}
	}
	return nil
}

// hasPinnedReader reports whether a session of the read port uses a database and cannot leave this replica.
func (r *Replica) hasPinnedReader(database string) bool {
	return slices.ContainsFunc(r.sessionsOf(nil), func(s *Session) bool {
		u := &s.replica.usage
		u.mu.Lock()
		defer u.mu.Unlock()
		return u.pinned.Load() && slices.Contains(u.databases, database)
	})
}

// findPinnedReader returns an error if a follower has a pinned session that uses the database. The gate exists only on
// the leader, so such a session may still appear during the switch; see Route.dropsOnlyTemporary.
func (d *departure) findPinnedReader() error {
	followers := d.replica.consensus.Followers()
	defer followers.Close()
	request, _ := json.Marshal(&aheadRequest{Moving: d.database}) // this type always encodes
	followers.Send(request)
	if followers.Await(readersWaitMax, aheadLagMax, d.ctx.Done()) {
		return &busyError{"a session on a read port has temporary tables or locks"}
	}
	return nil
}
