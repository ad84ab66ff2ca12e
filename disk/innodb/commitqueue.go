package innodb

import (
	"errors"
	"sync"
)

// A commitQueue is a stage of the group commit. It collects the requests that arrive while its leader handles a batch.
type commitQueue struct {
	sync.Mutex
	waiting []*commitRequest
	spare   []*commitRequest // the previous batch's slice, for reuse
	leading bool             // a leader is at work, and will wake the first waiting request
}

// await adds a request, and returns when the request must lead a batch or another leader has handled it.
func (q *commitQueue) await(c *commitRequest) (leads bool) {
	if c.done = false; q.join(c) {
		c.turn.Wait()
	}
	return !c.done
}

// join adds a request and reports whether it has to wait for a leader.
func (q *commitQueue) join(c *commitRequest) (follows bool) {
	q.Lock()
	defer q.Unlock()
	q.waiting = append(q.waiting, c)
	if follows, q.leading = q.leading, true; follows {
		c.turn.Add(1)
	}
	return follows
}

// take removes all waiting requests. The first one is the leader's.
func (q *commitQueue) take() (batch []*commitRequest) {
	q.Lock()
	defer q.Unlock()
	batch, q.waiting, q.spare = q.waiting, q.spare, nil
	return batch
}

var errLeaderPanicked = errors.New("BUG: innodb: a group commit was interrupted")

// release wakes the followers of a batch, and then the leader of the next one.
func (q *commitQueue) release(batch []*commitRequest) {
	q.wake(batch)
	q.passLead()
}

func (q *commitQueue) wake(batch []*commitRequest) {
	for _, c := range batch[1:] {
		if !c.done {
			c.done, c.err = true, errLeaderPanicked
		}
		c.turn.Done()
	}
	clear(batch)
	q.Lock()
	defer q.Unlock()
	if q.waiting == nil {
		q.waiting = batch[:0]
	} else {
		q.spare = batch[:0]
	}
}

func (q *commitQueue) passLead() {
	q.Lock()
	defer q.Unlock()
	if q.leading = len(q.waiting) > 0; q.leading {
		q.waiting[0].turn.Done()
	}
}
