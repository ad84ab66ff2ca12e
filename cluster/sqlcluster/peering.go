package sqlcluster

import (
	"context"
	"errors"
)

// These methods are MySQL's part of forming a cluster from cluster.peers. That setting is the operator's consent.

var errNotEnabled = errors.New("MySQL is not enabled in the cluster yet; `panda cluster enable-mysql` enables it")

// MayFound returns an error unless this node's tables can become those of a new cluster.
func (n *Node) MayFound(ctx context.Context) (err error) {
	if n.config.HasMySQL {
		_, err = n.runOrder(ctx, &Order{Name: OrderCheck})
	}
	return err
}

// MayAdmit returns an error until MySQL is enabled. Enabling it later would need the operator's trust in each member.
func (n *Node) MayAdmit() error {
	if m := n.member.Load(); n.config.HasMySQL && (m == nil || m.State().MySQL == nil) {
		return errNotEnabled
	}
	return nil
}

// Form makes a member serve the cluster's tables. A cluster that never had another member gets this node's tables.
func (n *Node) Form(ctx context.Context) error {
	m := n.member.Load()
	s := m.State()
	if !n.config.HasMySQL || n.consent.Load().covers(s, m.Self()) {
		return nil
	}
	if s.MySQL == nil && s.Last > 1 {
		return errNotEnabled
	}
	note, err := n.runOrder(ctx, &Order{Name: OrderEnable})
	if note != "" {
		n.config.Log.Info("[mysql] " + note)
	}
	return err
}
