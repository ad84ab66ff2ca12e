package consensus

import (
	"encoding/binary"
	"slices"
	"time"
)

const (
	// leaseDuration is how long a leader may serve reads, counted from the start of a round that a majority has
	// confirmed.
	leaseDuration = time.Second

	// A lease that is in use is renewed when only renewalMargin of it remains.
	renewalMargin = leaseDuration * 6 / 10
)

// A lease guarantees that no other replica is elected before its expiry time, which is measured by the clock core.now.
type lease struct {
	term  uint64
	until time.Duration
}

// remaining returns how much longer the lease is valid in the given term. The lease may be nil.
func (l *lease) remaining(term uint64, now time.Duration) time.Duration {
	if l == nil || l.term != term {
		return 0
	}
	return l.until - now
}

// rounds is a leader's state for lease renewal. The leader renews only on demand.
type rounds struct {
	round      uint64 // number of the latest round
	roundStart time.Duration
	roundOpen  bool
	askers     []asker // replicas that wait for the lease
}

// An asker is a replica that has requested a read index.
type asker struct {
	id     ID
	ticket uint64
}

// renewLease is the driver's entry point to startRound.
func (c *core) renewLease() {
	if c.leading != nil {
		defer c.catchFault()
		c.startRound()
		c.advance()
	}
}

func (c *core) startRound() {
	l, now := c.leading, c.now()
	if l.roundOpen || l.leaving || !l.established || c.lease.Load().remaining(l.term, now) > renewalMargin {
		return
	}
	l.round, l.roundStart, l.roundOpen = l.round+1, now, true
	c.raft.ReadIndex(binary.AppendUvarint(binary.AppendUvarint(nil, l.term), l.round))
}

func (c *core) finishRound(context []byte) {
	d, l := decoder{rest: context}, c.leading
	if l == nil || l.leaving || d.number() != l.term || d.number() != l.round {
		return
	}
	l.roundOpen = false
	c.lease.Store(&lease{l.term, l.roundStart + leaseDuration})
}

func (c *core) serveRead(from ID, ticket uint64) {
	if l := c.leading; l != nil {
		l.askers = append(slices.DeleteFunc(l.askers, func(a asker) bool { return a.id == from }), asker{from, ticket})
	}
}

// answerReads gives the waiting replicas the commit index, if the lease is valid.
func (c *core) answerReads() {
	l := c.leading
	for len(l.askers) > 0 {
		c.startRound()
		if c.lease.Load().remaining(l.term, c.now()) <= 0 {
			return
		}
		a := l.askers[0]
		l.askers = slices.Delete(l.askers, 0, 1)
		if a.id == c.id {
			c.noteReadIndex(a.ticket, c.state.applied)
		} else if p := l.peer(a.id); p != nil {
			p.wanted = c.state.applied
			c.announceCommit(p)
			c.sendTo(a.id.Node(), message{kind: kindReadIndex, to: a.id, ticket: a.ticket, index: c.state.applied})
		}
	}
}

// reads batches a replica's linearizable reads. Each request to the leader has a ticket, and its answer serves all
// readers that arrived before the request was sent. Tickets start at a random number, so that an answer to an earlier
// process is not accepted.
type reads struct {
	done, answered, asked, wanted uint64 // tickets
	pending                       []readIndex
}

// A readIndex says that the readers with tickets up to readIndex.ticket may proceed once readIndex.index has been
// applied.
type readIndex struct{ ticket, index uint64 }

func (r *reads) start(random uint64) {
	first := random >> 2
	*r = reads{done: first, answered: first, asked: first, wanted: first}
}

// requestRead returns the ticket that readsDone must reach before a read that starts now may proceed.
func (c *core) requestRead() (ticket uint64) {
	r := &c.reads
	ticket = r.asked + 1
	if r.wanted = ticket; r.answered == r.asked && c.halted == nil {
		defer c.catchFault()
		c.askReadIndex()
		c.advance()
	}
	return ticket
}

func (c *core) askReadIndex() {
	r := &c.reads
	if r.wanted <= r.answered || c.leader == 0 {
		return
	}
	if r.asked++; c.leader == c.id {
		c.serveRead(c.id, r.asked)
	} else {
		c.sendTo(c.leader.Node(), message{kind: kindRead, to: c.leader, ticket: r.asked})
	}
}

func (c *core) noteReadIndex(ticket, index uint64) {
	r := &c.reads
	if ticket <= r.answered || ticket > r.asked {
		return
	}
	r.answered, r.pending = ticket, append(r.pending, readIndex{ticket, index})
	if r.wanted > r.asked {
		c.askReadIndex()
	} else if r.wanted <= r.answered {
		r.answered = r.asked // no reader waits for the resent requests
	}
}

// readsDone returns the highest ticket whose readers may proceed.
func (c *core) readsDone() uint64 {
	r := &c.reads
	for len(r.pending) > 0 && r.pending[0].index <= c.visible() {
		r.done = r.pending[0].ticket
		r.pending = slices.Delete(r.pending, 0, 1)
	}
	return r.done
}
