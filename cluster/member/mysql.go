package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/cluster/topology"
)

var (
	errOldVoter    = errors.New("a voter runs a version of panda that is too old for this; upgrade all nodes first")
	errUnconfirmed = errors.New("the voter could not confirm that its state is current") // runCommand tries again
)

// ChangeMySQL has the voters apply a change to the cluster's MySQL configuration. On success, State includes it.
func (n *Node) ChangeMySQL(ctx context.Context, c *topology.MySQLChange) error {
	var epoch uint64
	if err := n.runCommand(ctx, "mysql", c, &epoch); err != nil {
		if err.Error() == errUnknownOperation.Error() {
			return errOldVoter
		}
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, CommandTimeout)
	defer cancel()
	if !n.awaitTable(ctx, epoch) {
		return errCommandTimeout
	}
	return nil
}

// handleChangeMySQL executes ChangeMySQL on a voter.
func handleChangeMySQL(n *Node, ctx context.Context, args json.RawMessage) (any, error) {
	var c topology.MySQLChange
	if err := json.Unmarshal(args, &c); err != nil {
		return nil, err
	}
	if _, err := handleConfirm(n, ctx, nil); errors.Is(err, topology.ErrNotVoter) {
		return nil, err
	} else if err != nil { // a stale state could give a wrong refusal
		return nil, errUnconfirmed
	}
	for _, id := range c.Removes() {
		if n.State().Member(id) != nil && !n.isDead(ctx, id) {
			return nil, fmt.Errorf("node %d is alive; `panda cluster leave %[1]d` removes it without a loss", id)
		}
	}
	s, err := n.update(ctx, func(s *topology.State) error {
		if s.MySQL == nil && c.Enable != nil {
			if err := n.checkFormat(s, topology.FormatMySQL); err != nil {
				return err
			}
		}
		return s.ChangeMySQL(&c)
	})
	if err != nil {
		return nil, err
	}
	return s.Epoch, nil
}

// HasQuorum reports whether a majority of the voters is alive.
func (n *Node) HasQuorum() bool { return n.hasQuorum() }
