package sqlcluster

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/sqlshard"
	"github.com/pandabeardb/panda/cluster/topology"
)

const (
	// leadMin is how long a node must lead a shard before it transfers leadership for load balancing. It is also the
	// delay after a failed transfer. A transfer aborts transactions that last longer than 2 s.
	leadMin     = 3 * time.Second
	transferMax = 5 * time.Second

	// seedingMax limits the number of copies that a node receives at once, to leave disk and network bandwidth for
	// clients. A replica no longer counts towards the limit if its copy has not begun after seedingWait, for example
	// because the shard has no leader.
	seedingMax  = 2
	seedingWait = 5 * time.Second

	retryMax = 30 * time.Second // maximum delay between attempts to open or create a replica
)

// A keeper keeps the local replica of one shard in line with the topology. It has its own goroutine, because opening a
// replica may take long.
type keeper struct {
	*membership
	number int
	wake   chan struct{}

	replica    atomic.Pointer[replica]
	failure    atomic.Pointer[error]
	settled    atomic.Bool                          // the keeper is idle until the next event
	report     atomic.Pointer[topology.ShardVoters] // the pending report to the voters; nil if the voters are up to date
	unreported atomic.Bool                          // the replica leads, but the topology may name another leader

	// Only keeper.run uses the following fields.
	target     []route.NodeID // the target that was last passed to the group
	leader     route.NodeID
	ledTerm    uint64
	transferAt time.Time
}

func newKeeper(t *membership, number int) *keeper {
	return &keeper{membership: t, number: number, wake: make(chan struct{}, 1)}
}

func (k *keeper) run() {
	for pause := reconcileEvery; k.ctx.Err() == nil; {
		settled, err := k.step(k.view.Load())
		k.settled.Store(settled)
		k.failure.Store(&err)
		wake, retry := k.wake, (<-chan time.Time)(nil)
		if err != nil && k.ctx.Err() == nil {
			k.node.config.Log.Error("[mysql] cannot open or update a replica; retrying", "shard", k.number, "error", err)
			wake, retry, pause = nil, time.After(pause), min(2*pause, retryMax)
		} else {
			pause = reconcileEvery
		}
		select {
		case <-k.ctx.Done():
		case <-wake:
		case <-retry:
		}
	}
}

// step brings the replica in line with the view. It reports whether nothing remains to be done.
func (k *keeper) step(v *view) (settled bool, err error) {
	shard := v.state.MySQL.Shard(k.number)
	if r := k.replica.Load(); r != nil && r.group != shard.Group {
		if err := k.closeReplica(); err != nil {
			return false, err
		}
	}
	folder := k.disk.folder(k.number, shard.Group)
	for _, group := range shard.Abandoned {
		old := k.disk.folder(k.number, group)
		if err := errors.Join(removeFolder(old), removeFolder(old+stagingSuffix)); err != nil {
			return false, err
		}
	}
	isTarget := slices.Contains(shard.Target, k.self)
	if k.replica.Load() == nil {
		if err := k.createFirstReplica(shard); err != nil {
			return false, err
		}
		if !exists(folder) && !isTarget {
			return true, nil
		}
		if opened, err := k.open(shard, folder); !opened {
			return false, err
		}
	}
	r := k.replica.Load()
	group := r.Group()
	status := group.Status()
	if mayDelete(&status, isTarget) {
		signal(k.wake) // this node may be a target again
		return false, k.retire(folder)
	}
	if target := reachableTarget(v, shard, votersOf(&status)); len(target) > 0 && !slices.Equal(target, k.target) {
		k.target = target
		group.SetTarget(target)
	}
	if status.Leader != k.leader {
		k.leader = status.Leader
		r.leaderChanged.Store(int64(time.Since(r.opened)))
		k.member.Announce()
	}
	if !status.Serving {
		k.report.Store(nil)
		return isTarget && status.Usable, nil
	}
	return k.lead(v, shard, &status), nil
}

// mayDelete reports whether a replica's group certainly does not depend on the replica. The topology alone is never
// enough to decide that.
func mayDelete(s *consensus.Status, isTarget bool) bool { return s.Removed || s.Empty && !isTarget }

// retire deletes a replica that its group does not depend on. It keeps any directory that may hold the only copy of
// some rows.
func (k *keeper) retire(folder string) error {
	log, r := k.node.config.Log, k.replica.Load()
	log.Info("[mysql] deleting a replica that was removed from its shard", "shard", k.number)
	if err := k.closeReplica(); err != nil {
		return err
	}
	kept, err := r.SetAside(folder + keptSuffix)
	if err != nil {
		return err
	}
	if kept {
		log.Warn("[mysql] the replica had halted or was repaired, so its directory is set aside", "shard", k.number, "in", folder+keptSuffix)
	}
	return removeFolder(folder)
}

// open opens the replica, unless it needs a copy and the node is already receiving seedingMax copies.
func (k *keeper) open(shard *topology.Shard, folder string) (opened bool, err error) {
	if !exists(folder) && shard.Ready {
		k.seeding.Lock()
		defer k.seeding.Unlock()
		if k.countSeeding() >= seedingMax {
			return false, nil
		}
	}
	if err := createFolder(folder, k.self); err != nil {
		return false, err
	}
	if slices.Equal(shard.Voters, []route.NodeID{k.self}) {
		if err := sqlshard.CheckOnlyLog(folder); err != nil {
			return false, err
		}
	}
	r, err := k.openReplica(k.number, shard.Group, k.host, k.self, func() {
		signal(k.wake)
		k.front.Changed()
	})
	if err != nil {
		return false, err
	}
	k.replica.Store(r)
	k.running.Go(func() { k.awaitCatchUp(r) })
	k.target, k.ledTerm = nil, 0
	k.front.Changed()
	return true, nil
}

func (t *membership) countSeeding() (n int) {
	for _, r := range t.replicas() {
		if s := r.Group().Status(); s.Copying || !s.Usable && time.Since(r.opened) < seedingWait {
			n++
		}
	}
	return n
}

func (k *keeper) closeReplica() error {
	r := k.replica.Swap(nil)
	if r == nil {
		return nil
	}
	k.report.Store(nil)
	k.front.Changed()
	k.member.Announce()
	return r.Close()
}

// reachableTarget returns the set of voters that a group should aim for now. A target node that is down cannot be
// added. Until it returns, the current voters stay, so that the group does not shrink.
func reachableTarget(v *view, shard *topology.Shard, voters []route.NodeID) (target []route.NodeID) {
	isMember := func(id route.NodeID) bool { return v.state.Member(id) != nil }
	for _, id := range shard.Target {
		if m := v.state.Member(id); m != nil && (!m.Down || slices.Contains(voters, id)) {
			target = append(target, id)
		}
	}
	for _, id := range voters {
		if len(target) < len(shard.Target) && isMember(id) && !slices.Contains(target, id) {
			target = append(target, id)
		}
	}
	slices.Sort(target)
	return target
}

// lead performs a leader's duties: it reports to the voters, and transfers leadership to the intended leader. A newly
// elected leader first reports its election, and remains the leader if the balance allows it.
func (k *keeper) lead(v *view, shard *topology.Shard, status *consensus.Status) (settled bool) {
	if status.Term != k.ledTerm {
		k.ledTerm, k.transferAt = status.Term, time.Now().Add(leadMin)
		k.unreported.Store(len(shard.Target) > 0 && shard.Target[0] != k.self)
	}
	report := &topology.ShardVoters{Shard: k.number, Group: shard.Group, Voters: votersOf(status)}
	if k.unreported.Load() {
		report.Elected = k.self
	}
	if report.Elected != 0 || !slices.Equal(report.Voters, shard.Voters) || !shard.Ready && v.state.HasItsVoters(shard, report.Voters) {
		k.report.Store(report)
		signal(k.toReport)
		return false
	}
	k.report.Store(nil)
	if len(shard.Target) == 0 || shard.Target[0] == k.self {
		return status.Settled
	}
	if slices.Contains(shard.Target, k.self) && k.outweighsBalance() {
		return false
	}
	if heir := shard.Target[0]; time.Now().After(k.transferAt) && v.isLive(heir) && slices.Contains(report.Voters, heir) && !k.stopping.Load() {
		ctx, cancel := context.WithTimeout(k.ctx, transferMax)
		defer cancel()
		if err := k.transfer(ctx, shard, heir); err != nil {
			k.node.config.Log.Debug("[mysql] a shard has not been handed over yet", "shard", k.number, "to", heir, "error", err)
		}
		k.transferAt = time.Now().Add(leadMin)
	}
	return false
}

// transfer transfers the shard's leadership, unless the successor's replica is known to be damaged.
func (k *keeper) transfer(ctx context.Context, shard *topology.Shard, heir route.NodeID) error {
	reports, _ := k.node.collect(ctx)
	if slices.ContainsFunc(replicasOf(shard, reports), func(r ReplicaStatus) bool { return r.Node == heir && r.Damaged }) {
		return errors.New("its replica is damaged")
	}
	if slices.Contains(shard.Target, k.self) && k.outweighsBalance() { // the reports may have taken seconds
		return errors.New("the shard has become busy")
	}
	return k.replica.Load().Group().Transfer(ctx, heir)
}

// outweighsBalance reports whether there is a reason to keep leadership here even if leaders are unbalanced: a change
// of leader would interrupt a comparison or a client's work, or would empty MEMORY tables.
func (k *keeper) outweighsBalance() bool {
	if server := k.replica.Load().Server(); server != nil {
		if has, known := server.HasMemoryRows(); has || !known {
			return true
		}
	}
	return k.node.comparisons.Load() > 0 || k.front.Occupied(k.number)
}
