package sqlshard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/sql"
)

// A follower disputes an entry that conflicts with its rows. It halts, and keeps its directory open until one of these
// happens:
//
//   - A majority has applied the entry. The follower is outvoted, and fetches a copy from that majority.
//   - The operator chooses another replica. The follower fetches a copy from that replica.
//   - The operator chooses this follower. The follower merges the log's entries into its own rows until it becomes the
//     leader, and the other replicas then copy from it.

var errMerging = errors.New("the replica that `panda cluster repair-mysql` has chosen is not the leader yet; if this persists, repeat the command")

// dispute halts the replica without applying the disputed entry.
func (m *machine) dispute(in *instance, cause *sql.DisputeError) error {
	m.opening.Lock()
	defer m.opening.Unlock()
	if !m.usable.Load() { // a repair has already begun
		return nil
	}
	if _, err := in.replica.Log().Checkpoint(); err != nil {
		return err
	}
	if err := (replicated.Repair{Reason: cause.Error(), Disputes: cause.Index}).Write(m.options.Storage.Data()); err != nil {
		return err
	}
	m.options.Log.Error("[mysql] the replica halts, and keeps its directory until a majority or the operator decides which rows are right", "reason", cause)
	m.usable.Store(false)
	m.options.Changed()
	return nil
}

// A vote is a replica's verdict on an entry that another replica disputes.
type vote uint8

const (
	voteNone    vote = iota
	voteFitted       // the replica has applied the entry to its own rows
	voteDecided      // the operator has since declared the replica correct
)

// findMajority returns the voters that applied an entry without a conflict, if they form a majority. The leader is
// listed last. If the operator has chosen a replica, that replica alone is enough.
func (s *Shard) findMajority(ctx context.Context, index uint64, candidates []route.NodeID) (nodes []route.NodeID, err error) {
	voters := slices.DeleteFunc(s.Group().Status().Members, func(m consensus.Member) bool { return !m.Voter })
	for _, node := range candidates {
		switch reply, err := s.ask(ctx, node, compareRequest{Vote: index}, voteWaitMax); {
		case err != nil:
		case reply.Vote == voteDecided:
			return []route.NodeID{node}, nil
		case reply.Vote == voteFitted:
			nodes = append(nodes, node)
		}
	}
	if len(nodes) <= len(voters)/2 {
		return nil, fmt.Errorf("log entry %d conflicts with this replica's rows, and no majority has applied the entry; choose the right replica with `panda cluster repair-mysql`", index)
	}
	return nodes, nil
}

// voteOn returns this replica's vote on an entry. A replica that was copied after the entry has no vote, because it
// would only repeat the vote of its source.
func (m *machine) voteOn(entry uint64) (vote, error) {
	applied, usable := m.Applied()
	if !usable || m.merges.Load() || applied < entry {
		return voteNone, nil
	}
	state, err := replicated.ReadState(m.options.Storage.Data())
	repair, failed := m.readRepair()
	switch err = cmp.Or(err, failed); {
	case err == nil && entry <= repair.Merged:
		return voteDecided, nil
	case err == nil && entry > state.Copied:
		return voteFitted, nil
	}
	return voteNone, err
}

// Disputes reports whether the replica has halted before an entry that conflicts with its rows.
func (s *Shard) Disputes() bool {
	repair, _ := s.readRepair() // a replica that cannot read the repair record is merely unusable
	return repair.Disputes != 0
}

// prevail starts the merge on a replica that disputes an entry. It returns the nodes that it could not notify.
func (s *Shard) prevail(ctx context.Context) (absent []route.NodeID, err error) {
	if err := s.checkMergeable(); err != nil {
		return nil, fmt.Errorf("nothing has been changed: %w", err)
	}
	if absent, err = s.outvoteNodes(ctx, s.otherNodes()); err != nil {
		s.options.Log.Warn("[mysql] a node did not answer; its replica will be replaced by a copy when it returns", "error", err)
	}
	s.opening.Lock()
	defer s.opening.Unlock()
	in := s.current.Load()
	if in == nil || !s.Disputes() {
		return nil, errors.New("another repair has replaced this replica meanwhile")
	}
	if err := (replicated.Repair{Merges: true}).Write(s.options.Storage.Data()); err != nil {
		return nil, err
	}
	s.options.Log.Warn("[mysql] the operator has chosen this replica: it applies the remaining commits to its own rows, and lists the conflicts", "in", s.ConflictsPath())
	s.setMerging(in, true)
	s.usable.Store(true)
	s.options.Changed()
	s.Group().Resign() // makes the group read the new state
	return absent, nil
}

// checkMergeable checks three conditions: the replica can lead, there is no gap between its directory and its log, and
// all its files can be read for a copy.
func (s *Shard) checkMergeable() error {
	repair, err := s.readRepair()
	if err != nil {
		return err
	}
	status := s.Group().Status()
	if !isVoter(&status) {
		return errors.New("this replica does not vote yet, so it cannot lead")
	}
	if status.FirstIndex > repair.Disputes {
		return errors.New("this replica has been away for too long, and lacks a part of the log")
	}
	in := s.acquireHalted()
	if in == nil {
		return errClosed
	}
	defer in.users.Done()
	snapshot, err := in.dir.Snapshot()
	if err != nil {
		return err
	}
	defer snapshot.Close()
	return snapshot.CopyChecked(func([]byte) error { return in.closing.Err() })
}

func (m *machine) setMerging(in *instance, merges bool) {
	m.merges.Store(merges)
	in.replica.MergeConflicts(merges)
}

// endMerging is called when the replica has applied all entries of former leaders. It writes a checkpoint, so that none
// of these entries is applied again after a crash.
func (m *machine) endMerging(in *instance) error {
	if !m.merges.Load() {
		return nil
	}
	if err := in.replica.AnnounceMerge(); err != nil {
		return err
	}
	m.opening.Lock()
	defer m.opening.Unlock()
	if !m.merges.Load() { // another repair has outvoted this replica meanwhile
		return nil
	}
	index, err := in.replica.Log().Checkpoint()
	if err != nil {
		return err
	}
	if err := (replicated.Repair{Merged: index}).Write(m.options.Storage.Data()); err != nil {
		return err
	}
	m.setMerging(in, false)
	return nil
}
