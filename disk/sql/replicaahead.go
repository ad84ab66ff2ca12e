package sql

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// Followers apply the log in order, so no entry may take long to apply. Before a leader proposes DDL, it therefore asks the
// followers to do the two slow parts outside the log:
//
//   - They copy the rows or build the indexes of ALTER TABLE at the same time as the leader (replicaprepare.go).
//   - They fence each table that the statement locks exclusively: its readers finish, and new ones wait (replicafence.go).
//
// Neither part changes what a replica stores or shows. A follower that has missed the requests does the same work when
// it applies the entry. This file implements the leader's side.

const (
	// A leader waits for the followers to finish. The timeout is workWaitMin plus workWaitFactor times the duration of the
	// leader's own work.
	workWaitMin    = time.Minute
	workWaitFactor = 4
	// aheadLagMax is the lag at which DDL stops waiting for a follower. ALTER TABLE raises the limit to the duration of
	// its own work, because the follower would otherwise fall behind by that much again.
	aheadLagMax = 3 * time.Second
)

// Followers are the other replicas, as one statement of the leader sees them.
type Followers interface {
	// Send passes a request to Replica.ServeLeader of each follower that is not busy with an earlier request. Send does not
	// wait.
	Send(request []byte)
	// Await waits for the followers that have not answered, as long as they are less than lagMax behind. It reports
	// whether any of them answered that readers block the lock.
	Await(atMost, lagMax time.Duration, stop <-chan struct{}) (blocked bool)
	Close()
}

// An aheadRequest is sent as JSON. It has one of Work, Fence and Moving.
type aheadRequest struct {
	Work  *alterWork    `json:",omitempty"`
	Fence string        `json:",omitempty"` // the key of a table's metadata lock
	Wait  time.Duration `json:",omitempty"` // how long to wait for the table's readers

	Moving string `json:",omitempty"` // a database; the answer says whether a pinned reader uses it
}

// alterWork is the slow part of ALTER TABLE.
type alterWork struct {
	Digest string          // digest of the table's current definition
	Create *definitionStep `json:",omitempty"` // creates the table for the copy
	Step   definitionStep  // stepCopy or stepRedefine
}

// leaderAhead records the running statement's requests to the followers.
type leaderAhead struct {
	followers Followers // nil if nothing was requested
	fenced    map[string]bool
	work      uint64 // the ID of the statement's alterWork; 0: none
}

// sharedWork records which alterWork requests the leader's statements still need. IDs always increase, even across
// terms.
type sharedWork struct {
	Last    uint64   `json:",omitempty"`
	Running []uint64 `json:",omitempty"`
}

// hasEnded reports whether the statement that requested w has failed or committed.
func (s *sharedWork) hasEnded(w *alterWork) bool {
	return s != nil && w.Step.Prepared <= s.Last && !slices.Contains(s.Running, w.Step.Prepared)
}

// changeSharedWork replaces r.sharedWork with a modified copy.
func (r *Replica) changeSharedWork(change func(*sharedWork)) {
	for {
		old, now := r.sharedWork.Load(), &sharedWork{}
		if old != nil {
			now.Last, now.Running = old.Last, slices.Clone(old.Running)
		}
		if change(now); r.sharedWork.CompareAndSwap(old, now) {
			return
		}
	}
}

// endWork is called before the statement drops its copy, since other statements may then reuse the names of the copy's
// foreign keys.
func (rs *replicaSession) endWork() {
	if id := rs.work; id != 0 {
		rs.changeSharedWork(func(s *sharedWork) { s.Running = slices.DeleteFunc(s.Running, func(o uint64) bool { return o == id }) })
		rs.work = 0
	}
}

func (rs *replicaSession) sendAhead(q *aheadRequest) {
	if rs.followers == nil {
		rs.followers, rs.fenced = rs.consensus.Followers(), map[string]bool{}
	}
	text, _ := json.Marshal(q) // these types always encode
	rs.followers.Send(text)
}

func (rs *replicaSession) askAhead(q *aheadRequest, atMost, lagMax time.Duration, state string) error {
	s := rs.session
	s.setWaitState(state)
	defer s.setWaitState("")
	rs.sendAhead(q)
	switch blocked := rs.followers.Await(atMost, lagMax, s.evalSession.Killed); {
	case isClosed(s.evalSession.Killed):
		return disk.ErrKilled
	case blocked && q.Fence != "" && q.Wait < fenceWaitMax:
		return errno.New(errno.LockWaitTimeout)
	}
	return nil
}

// endAhead is called when the statement's entry is committed, or when the statement ends without an entry.
func (rs *replicaSession) endAhead() {
	if rs.endWork(); rs.followers != nil {
		rs.followers.Close()
	}
	rs.leaderAhead = leaderAhead{}
}

// sendsSteps reports whether the session runs DDL as a leader whose followers will apply its steps.
func (s *Session) sendsSteps() bool {
	return s.schemaChange().notedSteps() != nil && s.replica.log.SendsResults()
}

// shareWork asks the followers to begin the work of a step, and stores the work's ID in the step. The parameter `create` may
// be nil.
// The returned function blocks until the followers have finished.
func (s schemaChange) shareWork(source *planner.Source, create, step *definitionStep) (await func() error) {
	rs := s.replica
	rs.changeSharedWork(func(shared *sharedWork) {
		const termShift = 32
		shared.Last = max(shared.Last, rs.leaderTerm.term<<termShift) + 1
		rs.work, shared.Running = shared.Last, append(shared.Running, shared.Last)
	})
	step.Prepared = rs.work
	q, began := &aheadRequest{Work: &alterWork{Digest: s.server.tableDigest(source.Schema, source.Name), Create: create, Step: *step}}, time.Now()
	rs.sendAhead(q)
	return func() error { // the second request reaches restarted followers, and makes the others update their indexes
		took := time.Since(began)
		return rs.askAhead(q, workWaitMin+workWaitFactor*took, max(aheadLagMax, took), "Waiting for replicas to alter the table")
	}
}

// withFence waits until the followers have fenced a table, and then calls the callback `lock` to lock the table exclusively.
// With this order, readers on the followers do not block readers on the leader.
func (s *Session) withFence(schema, name string, lock func() error) error {
	rs, q := s.replica, &aheadRequest{Fence: schema + "." + name}
	if !s.sendsSteps() || disk.IsAlterCopy(name) || rs.fenced[q.Fence] {
		return lock()
	}
	if exists, err := s.server.tables.Exists(schema, name); err != nil {
		return err
	} else if !exists { // it has no readers
		return lock()
	}
	q.Wait = fenceWaitMax
	if own := s.variables.TableLockWait; own < blockedChecksMax*blockedCheckInterval { // the statement times out before the readers that block it are disconnected
		q.Wait = own
	}
	fence := func() error {
		return rs.askAhead(q, fenceWaitMax, aheadLagMax, "Waiting for table metadata lock on replicas")
	}
	if err := fence(); err != nil {
		return err
	}
	rs.fenced[q.Fence] = true
	began := time.Now()
	if err := lock(); err != nil || time.Since(began) < fenceLease/3 {
		return err
	}
	return fence()
}

// A notedCopy is the step of an ALTER TABLE that copies rows. It is nil in a session that records no steps, so all
// methods accept a nil receiver.
type notedCopy struct {
	session *Session
	made    *planner.Source
	step    definitionStep
	at      int          // the number of earlier steps
	await   func() error // nil: followers do not copy ahead

	sum      *rowSum // of the copy, once it is filled
	summed   bool    // followers copy the rows, and compare their checksum with the leader's
	cascaded uint64  // Replica.copyCascades before the rows were copied
}

// share asks the followers to start their copy. It is called before the rows are copied.
func (c *notedCopy) share(old *planner.Source) {
	s := c.session
	c.summed, c.cascaded = s.sendsSteps() && isReplicatedTable(old) && isReplicatedTable(c.made) && isCompared(old.Schema, old.Name), s.replica.copyCascades.Load()
	if c.summed && old.Table.Transactional() && c.made.Table.Transactional() {
		create := (*s.schemaChange().notedSteps())[c.at-1]
		c.await = s.schemaChange().shareWork(old, &create, &c.step)
	}
}

// finish is called after the rows have been copied, while other sessions can still read the table.
func (c *notedCopy) finish() error {
	if c == nil || !c.summed {
		return nil
	}
	sum, err := c.session.schemaChange().sumCopy(c.made)
	if c.sum, c.step.Sum = sum, sum.String(); err != nil || c.await == nil {
		return err
	}
	return c.await()
}

// seal is called once foreign key cascades can no longer change the rows.
func (c *notedCopy) seal() (err error) {
	if c == nil || !c.summed || c.session.replica.copyCascades.Load() == c.cascaded {
		return nil
	}
	c.step.Sum, err = c.session.sumRows(c.session.replica.closing, c.made)
	return err
}

// note records the copy and the replacement of the table as one step. err is the outcome of the replacement.
func (c *notedCopy) note(err error) error {
	if c != nil && err == nil {
		steps := c.session.schemaChange().notedSteps()
		*steps = append(slices.Clip((*steps)[:c.at]), c.step)
	}
	return err
}

// sumCopy returns the checksum of the rows that ALTER TABLE has committed to its copy.
func (s schemaChange) sumCopy(made *planner.Source) (*rowSum, error) {
	sum, err := s.scanSum(s.server.replica.closing, made)
	return sum, errors.Join(err, s.txn.Commit())
}
