package sqlshard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
)

var errWrongSource = errors.New("a repair has named another node as the source")

// ReplaceOthers replaces all other replicas with copies of this one, which the operator has declared correct. It first
// reads all files as a copy would, and changes nothing if that fails.
func (s *Shard) ReplaceOthers(ctx context.Context) error {
	waiting, cancel := context.WithTimeout(ctx, sumWaitMin)
	defer cancel()
	if err := s.ReadBarrier(waiting); err != nil {
		return fmt.Errorf("this replica is not up to date: %w", err)
	}
	status := s.group.Status()
	if s.Damaged() || !slices.ContainsFunc(status.Members, func(m consensus.Member) bool { return m.ID == status.ID && m.Voter }) {
		return errors.New("this replica is damaged, or does not vote yet")
	}
	if err := s.checkCopyable(ctx); err != nil {
		return fmt.Errorf("nothing has been changed, because this replica cannot be copied: %w", err)
	}
	return s.outvoteOthers(ctx)
}

// outvoteOthers has all other replicas halt, and wait for a copy of this one.
func (s *Shard) outvoteOthers(ctx context.Context) error {
	others := s.otherNodes()
	q := compareRequest{Outvoted: "state, as the operator has decided", Sources: []route.NodeID{s.options.Self}}
	failures := make([]error, len(others))
	var asking sync.WaitGroup
	for i, node := range others {
		asking.Go(func() {
			if _, err := s.ask(ctx, node, q, sumWaitMin); err != nil {
				failures[i] = fmt.Errorf("node %d keeps its replica; repeat the command: %w", node, err)
			}
		})
	}
	asking.Wait()
	return errors.Join(failures...)
}

// outvote makes the directory unusable until a copy from one of the sources has replaced it, or from any node if there are
// none. That also holds for a directory that is unusable already.
func (s *Shard) outvote(what string, sources []route.NodeID) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	repair := replicated.Repair{Reason: "it has a damaged or wrong " + what}
	for _, node := range sources {
		repair.Sources = append(repair.Sources, uint64(node))
	}
	if err := repair.Write(s.options.Storage.Data()); err != nil {
		return err
	}
	if in := s.acquire(); in != nil {
		s.condemn(in, errors.New(repair.Reason))
		in.users.Done()
	}
	s.Group().Resign()
	return nil
}

// namedSources returns the nodes that a repair has named, or nil.
func (m *machine) namedSources() (nodes []route.NodeID, err error) {
	repair, err := replicated.ReadRepair(m.options.Storage.Data())
	if repair != nil {
		for _, node := range repair.Sources {
			nodes = append(nodes, route.NodeID(node))
		}
	}
	return nodes, err
}

// ChooseSources implements consensus.StateMachine.
func (m *machine) ChooseSources(_ context.Context, proposed []route.NodeID) ([]route.NodeID, error) {
	if named, err := m.namedSources(); named != nil || err != nil {
		return named, err
	}
	return proposed, nil
}

// checkSource refuses a copy that began before a repair named its sources. The caller holds opening.
func (m *machine) checkSource(node route.NodeID) error {
	named, err := m.namedSources()
	if named != nil && !slices.Contains(named, node) {
		return errWrongSource
	}
	return err
}
