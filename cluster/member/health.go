package member

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// queryServes asks the owner of a single-owner cluster whether it executes requests, including writes. If not, the
// answer is an error.
const queryServes = "serves"

// servesTimeout is below the usual timeout of a load balancer's check.
const servesTimeout = time.Second

// CheckHealth returns the reason why clients should use another node, or nil. In a cluster with several owners, a dead
// owner does not make this node unhealthy: its slots are unavailable through every node, and all other keys still work.
func (n *Node) CheckHealth(ctx context.Context) error {
	s := n.Status()
	switch {
	case s.Self == 0:
		return errors.New("this node is in no cluster")
	case s.WriteProblem() != "":
		return errors.New(s.WriteProblem())
	case s.Owner == 0:
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, servesTimeout)
	defer cancel()
	if _, err := n.Query(ctx, s.Owner, queryServes, nil); err != nil && !errors.Is(err, ErrUnknownQuery) {
		return fmt.Errorf("node %d owns all keys: %w", s.Owner, err)
	}
	return nil
}

func (n *Node) answerServes() ([]byte, error) {
	if n.config.Serves != nil && !n.config.Serves() {
		return nil, errors.New("that node is not ready for requests yet")
	}
	if s := n.Status(); s.LacksCopies || s.NoMajority { // a short wait for replicas must not take all nodes out of service
		return nil, errors.New(s.WriteProblem())
	}
	return nil, nil
}
