package member

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

// Voters learn of a new state at once, and other nodes long-poll a voter for it. Gossip would be too slow: it takes
// some tenths of a second, and a slot that changes owner is not served until both the old and the new owner know of the
// change.

// longPollMax is how long a voter keeps a long poll open.
const longPollMax = 20 * time.Second

// awaitEpoch returns when this node knows a later epoch, or after longPollMax.
func (n *Node) awaitEpoch(ctx context.Context, epoch uint64) {
	ctx, cancel := context.WithTimeout(ctx, longPollMax)
	defer cancel()
	for {
		n.stateMu.Lock()
		newer, known := n.stateChanged, n.State().Epoch
		n.stateMu.Unlock()
		if known > epoch {
			return
		}
		select {
		case <-newer:
		case <-n.stop:
			return
		case <-ctx.Done():
			return
		}
	}
}

// watchState long-polls a voter for newer states while this node is not a voter.
func (n *Node) watchState() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-n.stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	for ctx.Err() == nil {
		if !n.pollState(ctx) {
			select {
			case <-n.stop:
			case <-time.After(pollEvery):
			}
		}
	}
}

// pollState polls once. It reports whether the next poll may follow at once.
func (n *Node) pollState(ctx context.Context) bool {
	s := n.State()
	if n.Self() == 0 || slices.Contains(s.Voters, n.Self()) {
		return false
	}
	for _, id := range s.Voters {
		m := s.Member(id)
		if m == nil || !n.alive(id) {
			continue
		}
		from, next := time.Now(), s
		ask := func(path string, read func([]byte) error) error {
			b, err := n.control.callWithTimeout(ctx, longPollMax+answerMax, http.MethodGet, m.Address, fmt.Sprint(path, s.Epoch), nil)
			if err == nil && len(b) > 0 {
				err = read(b)
			}
			return err
		}
		err := ask("/change?epoch=", func(b []byte) (err error) { next, err = s.ApplyDelta(b); return err })
		if err != nil { // the state is more than one epoch ahead
			next = s
			err = ask("/state?wait&epoch=", func(b []byte) error { next = &topology.State{}; return next.UnmarshalBinary(b) })
		}
		if err != nil {
			return false // syncState reports the error
		}
		n.stateMu.Lock()
		if n.State().Cluster == s.Cluster { // this node has not left the cluster meanwhile
			n.publishLocked(next)
		}
		n.stateMu.Unlock()
		return next != s || time.Since(from) > pollEvery // avoid a busy loop, because a stopping voter answers at once
	}
	return false
}
