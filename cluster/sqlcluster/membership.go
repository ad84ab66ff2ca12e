package sqlcluster

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlproxy"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
)

// resignMax limits the time to hand over a stopping node's shards. It includes 2 s for open transactions to finish.
const resignMax = 10 * time.Second

// A membership is a node's part in one cluster: its replicas, and the proxy for its clients.
type membership struct {
	node    *Node
	member  *member.Node
	cluster string
	self    route.NodeID
	disk    *disk
	host    *consensus.Host
	front   *sqlproxy.Front

	view     atomic.Pointer[view]
	keepers  [1 + topology.SpreadShardsMax]atomic.Pointer[keeper]
	stopping atomic.Bool
	stalled  atomic.Bool // the disk hangs
	toReport chan struct{}
	mover    mover
	seeding  sync.Mutex // held while a keeper decides to open a replica that needs a copy

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// beginMembership closes the node's own server, if it runs, and serves the cluster's tables instead.
func (n *Node) beginMembership(s *topology.State, self route.NodeID) (*membership, error) {
	d, err := openDisk(n.config.ReplicaDir)
	if err != nil {
		return nil, err
	}
	m := n.member.Load()
	t := &membership{node: n, member: m, cluster: s.Cluster, self: self, disk: d, toReport: make(chan struct{}, 1)}
	t.mover.wake = make(chan struct{}, 1)
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.view.Store(newView(s, self, m.Peers()))
	t.host = consensus.NewHost(consensus.HostConfig{Self: self, Dial: m.DialService, Log: n.config.Log})
	t.front = sqlproxy.New(sqlproxy.Config{Self: self, Directory: directory{t}, Log: n.config.Log, Dial: m.DialService, Stop: n.config.Stop, MayStop: n.config.MayStop})
	if err := n.server.ServeCluster(t.front); err != nil {
		return nil, errors.Join(err, t.close())
	}
	m.HandleServices(t.serve)
	m.WatchResults(t.hasResults)
	t.running.Go(t.runReports)
	t.running.Go(t.runMoves)
	t.running.Go(func() { watchDisk(t.ctx.Done(), d.probe, t.noteStall) })
	n.membership.Store(t)
	n.config.Log.Info("[mysql] this node serves the cluster's tables", "replicas", d.path)
	return t, nil
}

// hasResults reports whether any of the node's replicas is known to have log entries in the format that includes
// results. Release 1.0.0-rc1 cannot apply such entries.
func (t *membership) hasResults() bool {
	for shard := range t.keepers {
		if r := t.replica(shard); r != nil && r.HasResults() {
			return true
		}
	}
	return false
}

// serve dispatches a stream that another member has opened.
func (t *membership) serve(from route.NodeID, service string, conn net.Conn) {
	switch {
	case service == sqlshard.ServiceCompare:
		sqlshard.ServeComparison(conn, t.findGroup)
	case service == sqlshard.ServiceAhead:
		sqlshard.ServeAhead(conn, t.findGroup)
	case strings.HasPrefix(service, consensus.ServiceMessages):
		t.host.Serve(from, service, conn)
	default:
		t.front.Serve(from, service, conn)
	}
}

func (t *membership) findGroup(group consensus.GroupID) *sqlshard.Shard {
	for _, r := range t.replicas() {
		if r.group == uint64(group) {
			return r.Shard
		}
	}
	return nil
}

// follow publishes the current topology and gossip, and wakes the goroutines that act on them.
func (t *membership) follow(s *topology.State) {
	next, before := newView(s, t.self, t.member.Peers()), t.view.Load()
	changed := !next.equals(before)
	if changed {
		t.view.Store(next)
		close(before.outdated)
		t.front.Changed()
	}
	for _, shard := range s.MySQL.Shards {
		if shard.Number < 0 || shard.Number >= len(t.keepers) {
			continue
		}
		if k := t.keepers[shard.Number].Load(); k == nil {
			k = newKeeper(t, shard.Number)
			t.keepers[shard.Number].Store(k)
			t.running.Go(k.run)
		} else if changed || !k.settled.Load() {
			signal(k.wake)
		}
	}
	signal(t.toReport)
}

// replicas returns the open replicas, by shard.
func (t *membership) replicas() (list []*replica) {
	for i := range t.keepers {
		if r := t.replica(i); r != nil {
			list = append(list, r)
		}
	}
	return list
}

// replica returns the open replica of a shard, or nil.
func (t *membership) replica(shard int) *replica {
	if shard >= 0 && shard < len(t.keepers) {
		if k := t.keepers[shard].Load(); k != nil {
			return k.replica.Load()
		}
	}
	return nil
}

func (t *membership) ledShards() string {
	var led []int
	for _, r := range t.replicas() {
		if leader, _ := r.Group().Leader(); leader == t.self {
			led = append(led, r.number)
		}
	}
	return encodeShards(led)
}

// isEmpty reports whether the disk is known to have no replica of any of the cluster's groups.
func (t *membership) isEmpty() bool {
	folders, err := t.disk.folders()
	return err == nil && !slices.ContainsFunc(t.view.Load().state.MySQL.Shards, func(s topology.Shard) bool { return folders[s.Group] != "" })
}

// enlisting returns the description of this node that is sent to the voters.
func (n *Node) enlisting(self route.NodeID, d *disk) (topology.Enlisting, error) {
	folders, err := d.folders()
	maps.DeleteFunc(folders, func(_ uint64, folder string) bool { return !sqlshard.HasDirectory(folder) }) // no shard can continue from it
	return topology.Enlisting{
		Node:      topology.MySQLNode{ID: self, Disk: d.ID, Leaders: n.config.Leaders},
		FoldNames: n.server.Options().FoldNames, Groups: slices.Sorted(maps.Keys(folders)), Versions: n.servedVersions(),
	}, err
}

// runReports sends topology updates to the voters, about this node and the shards that it leads.
func (t *membership) runReports() {
	for {
		select {
		case <-t.ctx.Done():
			return
		case <-t.toReport:
		}
		if err := t.report(); err != nil && t.ctx.Err() == nil {
			t.node.config.Log.Debug("[mysql] could not send a report to the voters", "error", err)
		}
	}
}

func (t *membership) report() error {
	m := t.view.Load().state.MySQL
	if known := m.Node(t.self); known == nil || known.Disk != t.disk.ID || known.Leaders != t.node.config.Leaders {
		e, err := t.node.enlisting(t.self, t.disk)
		if err != nil {
			return err
		}
		if err := t.member.ChangeMySQL(t.ctx, &topology.MySQLChange{Enlist: &e}); err != nil {
			return err
		}
	}
	var change topology.MySQLChange
	var pending []*topology.ShardVoters
	var keepers []*keeper
	for i := range t.keepers {
		if k := t.keepers[i].Load(); k != nil {
			if r := k.report.Load(); r != nil {
				change.Voters, pending, keepers = append(change.Voters, *r), append(pending, r), append(keepers, k)
			}
		}
	}
	if len(keepers) == 0 {
		return nil
	}
	if err := t.member.ChangeMySQL(t.ctx, &change); err != nil {
		return err
	}
	for i, k := range keepers {
		if pending[i].Elected != 0 {
			k.unreported.Store(false)
		}
		k.report.CompareAndSwap(pending[i], nil)
	}
	return nil
}

// resign transfers all leaderships at once.
func (t *membership) resign(ctx context.Context) {
	t.stopping.Store(true)
	ctx, cancel := context.WithTimeout(ctx, resignMax)
	defer cancel()
	var transfers sync.WaitGroup
	for _, r := range t.replicas() {
		if s := r.Group().Status(); s.Leader == t.self && len(votersOf(&s)) > 1 {
			transfers.Go(func() {
				if err := r.Group().Transfer(ctx, 0); err != nil {
					t.node.config.Log.Warn("[mysql] no other node has taken over a shard", "shard", r.number, "error", err)
				}
			})
		}
	}
	transfers.Wait()
}

// close ends the sessions of other nodes, and then closes the replicas. t may be nil.
func (t *membership) close() error {
	if t == nil {
		return nil
	}
	t.member.HandleServices(nil)
	t.member.WatchResults(nil)
	t.cancel()
	t.front.Close()
	t.running.Wait()
	var closing sync.WaitGroup
	errs := make([]error, len(t.keepers))
	for i := range t.keepers {
		if k := t.keepers[i].Load(); k != nil {
			closing.Go(func() { errs[i] = k.closeReplica() })
		}
	}
	closing.Wait()
	t.host.Close()
	return errors.Join(errs...)
}
