package sqlcluster

import (
	"context"
	"errors"

	"github.com/pandabeardb/panda/disk/datadir"
)

// These methods are MySQL's part of forming a cluster from cluster.peers. That setting is the operator's consent.

var (
	errNotEnabled = errors.New("MySQL is not enabled in the cluster yet; `panda cluster enable-mysql` enables it")
	errHasTables  = errors.New("this node has its own MySQL tables, which the cluster does not have; after `panda cluster enable-mysql`, it serves the cluster's instead")
)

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
//
// Only the first peer stops serving tables of its own without an operator, because a container creates them in each new
// volume.
func (n *Node) Form(ctx context.Context, isFirstPeer bool) error {
	m := n.member.Load()
	s := m.State()
	if !n.config.HasMySQL || n.consent.Load().covers(s, m.Self()) {
		return nil
	}
	if s.MySQL == nil && s.Last > 1 {
		return errNotEnabled
	}
	if s.MySQL != nil && !isFirstPeer && n.mayHaveOwnTables(s) {
		if err := n.server.InspectOwn(refuseTables); err != nil {
			return err
		}
	}
	note, err := n.runOrder(ctx, &Order{Name: OrderEnable})
	if note != "" {
		n.config.Log.Info("[mysql] " + note)
	}
	return err
}

func refuseTables(_ *datadir.Dir, hasTables bool) error {
	if hasTables {
		return errHasTables
	}
	return nil
}
