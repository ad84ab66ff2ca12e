package appliance

import (
	"context"
	"errors"

	"github.com/pandabeardb/panda/appliance/probe"
)

var errStopping = errors.New("the node is stopping")

// probeChecks returns the checks of a started node.
func (n *Node) probeChecks() probe.Checks {
	return probe.Checks{Live: func() error { return n.pulse.hung(n.pulse.limit) }, Ready: n.readiness, Metrics: n.admin.Metrics()}
}

// readiness returns the reason why clients should not be sent to this started node, or nil.
func (n *Node) readiness() error {
	if n.pulse.resting.Load() { // during an upgrade
		return errStopping
	}
	if err := n.health(); err != nil && err != errMySQLStarts { // health knows MySQL only through the admin port
		return err
	}
	if n.member == nil {
		return nil
	}
	if err := n.formation.obstacle.Load(); err != nil && *err != nil {
		return *err
	}
	if err := n.member.CheckHealth(context.Background()); err != nil {
		return err
	}
	if n.shards.Serves() || len(n.config.Cluster.Peers) > 0 && n.logins.mysql.Load() != nil {
		if err := n.shards.Health(); err != nil {
			return err
		}
	}
	if !n.formation.caughtUp.Load() { // a rolling restart must wait for this, but later moves must not take nodes out of service
		if err := n.member.CheckCaughtUp(); err != nil {
			return err
		}
		if err := n.shards.CheckCaughtUp(); err != nil {
			return err
		}
		n.formation.caughtUp.Store(true)
	}
	return nil
}
