package sqlshard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
)

const (
	// repairWaitMax is how long a repair keeps trying to reach the other nodes. It covers a restart and an election.
	repairWaitMax    = time.Minute
	repairRetryPause = 500 * time.Millisecond
)

var (
	errWrongSource = errors.New("a repair has named another node as the source")
	errCannotMerge = errors.New("the replica chosen for the repair cannot apply the remaining commits; run `panda cluster recover-mysql`, or `repair-mysql` on a usable replica")
)

// ReplaceOthers replaces all other replicas with copies of this one, which the operator has declared correct. It first
// reads all files as a copy would, and changes nothing if that fails.
func (s *Shard) ReplaceOthers(ctx context.Context) error {
	if s.Disputes() {
		absent, err := s.prevail(ctx)
		if err != nil {
			return err
		}
		// A node that returns before this replica leads could be elected. A node that returns later learns of the
		// decision from the log.
		return s.keepOutvoting(ctx, absent, s.merges.Load)
	}
	waiting, cancel := context.WithTimeout(ctx, sumWaitMin)
	defer cancel()
	if err := s.ReadBarrier(waiting); err != nil {
		return fmt.Errorf("this replica is not up to date: %w", err)
	}
	status := s.group.Status()
	if s.Damaged() {
		return errors.New("this replica has a damaged or missing file; choose another, or drop the table and run `panda cluster slots --check`")
	}
	if !isVoter(&status) {
		return errors.New("this replica does not vote yet")
	}
	if err := s.checkCopyable(ctx); err != nil {
		return fmt.Errorf("nothing has been changed, because this replica cannot be copied: %w", err)
	}
	return s.keepOutvoting(ctx, s.otherNodes(), s.usable.Load)
}

func isVoter(s *consensus.Status) bool {
	return slices.ContainsFunc(s.Members, func(m consensus.Member) bool { return m.ID == s.ID && m.Voter })
}

// outvoteNodes tells the given nodes' replicas to halt and wait for a copy of this replica. It returns the nodes that
// did not confirm the request.
func (s *Shard) outvoteNodes(ctx context.Context, nodes []route.NodeID) (left []route.NodeID, err error) {
	q := compareRequest{Outvoted: "state, as the operator has decided", Sources: []route.NodeID{s.options.Self}}
	failures := make([]error, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { _, failures[i] = s.ask(ctx, node, q, sumWaitMin) })
	}
	asking.Wait()
	for i, node := range nodes {
		if failures[i] != nil {
			left, err = append(left, node), errors.Join(err, fmt.Errorf("the replica on node %d was not replaced: %w", node, failures[i]))
		}
	}
	return left, err
}

// keepOutvoting calls outvoteNodes until all nodes have confirmed, isNeeded returns false, or repairWaitMax has passed.
func (s *Shard) keepOutvoting(ctx context.Context, nodes []route.NodeID, isNeeded func() bool) (err error) {
	for deadline := time.Now().Add(repairWaitMax); isNeeded(); {
		if nodes, err = s.outvoteNodes(ctx, nodes); err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("the repair has begun, but has not reached every node in %.0f s; repeat the command when all nodes are up:\n%w", repairWaitMax.Seconds(), err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(repairRetryPause):
		}
	}
	if s.serving() == nil {
		return errors.New("this replica has become unusable during the repair; see `panda cluster status`")
	}
	return nil
}

// outvote makes the directory unusable until a copy from one of the sources replaces it. If `sources` is empty, any
// node may supply the copy. The restriction to these sources also applies if the directory is already unusable.
func (s *Shard) outvote(what string, sources []route.NodeID) error {
	repair := replicated.Repair{Reason: "it has a damaged or wrong " + what}
	for _, node := range sources {
		repair.Sources = append(repair.Sources, uint64(node))
	}
	return s.order(repair)
}

// markFork protects the directory of a replica that has halted with consensus.ErrForked. The directory is then neither
// used nor replaced, even after a restart, because it may hold the only copy of some commits.
func (s *Shard) markFork() {
	if <-s.opened; s.group == nil || s.group.Status().Err != consensus.ErrForked {
		return
	}
	if repair, _ := s.readRepair(); repair.Forked { // an unreadable repair record is overwritten
		return
	}
	if err := s.order(replicated.Repair{Reason: consensus.ErrForked.Error(), Forked: true}); err != nil {
		s.options.Log.Warn("[mysql] the replica cannot be marked as unusable", "error", err)
	}
}

// order marks the directory as unusable, and stores the repair that it needs.
func (s *Shard) order(repair replicated.Repair) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	s.ordered.Store(&repair)
	err := repair.Write(s.options.Storage.Data())
	s.merges.Store(false)
	if in := s.acquire(); in != nil {
		s.condemn(in, errors.New(repair.Reason))
		in.users.Done()
	}
	s.usable.Store(false)
	s.Group().Resign()
	return err
}

// readRepair returns the directory's Repair. If `outvote` could not write the Repair to disk, the Repair stays in
// effect in memory until the replica is closed.
func (m *machine) readRepair() (replicated.Repair, error) {
	if repair := m.ordered.Load(); repair != nil {
		return *repair, nil
	}
	return replicated.ReadRepair(m.options.Storage.Data())
}

// ChooseSources implements consensus.StateMachine.
func (m *machine) ChooseSources(ctx context.Context, proposed []route.NodeID) (nodes []route.NodeID, err error) {
	repair, err := m.readRepair()
	switch {
	case err != nil:
		return nil, err
	case repair.Forked:
		return nil, consensus.ErrForked
	case repair.Merges:
		return nil, errCannotMerge
	case repair.Disputes != 0:
		return m.shard.findMajority(ctx, repair.Disputes, proposed)
	case repair.Sources == nil:
		return proposed, nil
	}
	for _, node := range repair.Sources {
		nodes = append(nodes, route.NodeID(node))
	}
	return nodes, nil
}

// checkSource refuses a copy that began before a repair named its sources. The caller holds m.opening.
func (m *machine) checkSource(node route.NodeID) error {
	repair, err := m.readRepair()
	if repair.Merges || repair.Forked || repair.Sources != nil && !slices.Contains(repair.Sources, uint64(node)) {
		return errWrongSource
	}
	return err
}
