package appliance

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/cluster/member"
)

const (
	formEvery = 500 * time.Millisecond // pause between attempts to form the cluster, or to resolve cluster.listen
	copies    = 2                      // as for `panda cluster init`
)

var errStopRequested = errors.New("stopped while starting")

// formation is the state of a node that finds its cluster through cluster.peers.
type formation struct {
	stop     func()                // nil: formCluster does not run
	obstacle atomic.Pointer[error] // why the last attempt failed
	caughtUp atomic.Bool           // the node has had all its replicas since it started
}

// awaitOwnAddress waits until the name in cluster.listen resolves to an address of this host. An orchestrator publishes
// a container's name some time after the start, and until then the name may have the previous container's address.
func (p *process) awaitOwnAddress() error {
	c := &p.config.Cluster
	if len(c.Peers) == 0 {
		return nil
	}
	host, _, _ := net.SplitHostPort(c.Listen)
	for first := true; ; first = false {
		l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err == nil {
			return l.Close()
		}
		if first {
			p.log.Warn("waiting until cluster.listen resolves to an address of this host", "error", err)
		}
		select {
		case s := <-p.signals:
			if s != syscall.SIGHUP && s != syscall.SIGUSR2 {
				return errStopRequested
			}
		case <-time.After(formEvery):
		}
	}
}

// peering returns member.Config.Peering.
func (n *Node) peering(c *config.Cluster) (*member.Peering, error) {
	if len(c.Peers) == 0 {
		return nil, nil
	}
	secret, err := credentials.ReadPassword(c.SecretFile)
	var p *member.Peering
	if err == nil {
		p, err = member.NewPeering(c.Peers, secret)
	}
	if err != nil {
		return nil, fmt.Errorf("cluster.secret_file: %w", err)
	}
	p.Copies, p.OneOwner, p.MayFound, p.MayAdmit = copies, c.OneOwner, n.shards.MayFound, n.shards.MayAdmit
	return p, nil
}

// formCluster makes the node a member that serves the cluster's tables, and keeps trying in the background.
func (n *Node) formCluster() {
	if len(n.config.Cluster.Peers) == 0 {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	n.formation.stop = func() {
		cancel()
		<-ended
	}
	go func() {
		defer close(ended)
		for {
			err := n.member.Form(ctx)
			if err == nil {
				err = n.shards.Form(ctx, n.config.Cluster.Peers[0] == n.config.Cluster.Listen)
			}
			before := n.formation.obstacle.Swap(&err)
			if err == nil || ctx.Err() != nil {
				return
			}
			if before == nil || (*before).Error() != err.Error() {
				n.log.Warn("this node is not in service yet", "reason", err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(formEvery):
			}
		}
	}()
}
