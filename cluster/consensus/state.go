package consensus

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/raftlog"
)

// state is what a replica stores with each batch of its log. The zero value is a replica that waits to be added.
type state struct {
	term, vote, commit uint64

	// lineage is 0 until the replica is added. A forced recovery raises it, which fences the former members.
	lineage uint64

	// applied is the index of the last committed entry that is not in the middle of a proposal. state.config and
	// state.lastProposal describe the log at that entry. The state machine may lag behind that entry.
	applied      uint64
	lastProposal uint64
	configIndex  uint64
	config       *pb.ConfState

	// The log starts after resetIndex. resetProposal is the last proposal at or before that index.
	resetIndex, resetProposal uint64

	unneeded uint64 // every member has the log up to this index

	// seeded is set once the state machine's data is known to belong to this lineage.
	seeded bool
}

// lineageStep is the amount that each forced recovery adds to the lineage. The bits below it are random.
const lineageStep = 1 << 32

func appendState(dst []byte, s *state) []byte {
	dst = appendNumbers(dst, s.term, s.vote, s.commit, s.lineage, s.applied, s.lastProposal, s.configIndex,
		s.resetIndex, s.resetProposal, s.unneeded, boolNumber(s.seeded))
	return appendConfig(dst, s.config)
}

// readState returns the state that a log holds.
func readState(log *raftlog.Log) (s state, err error) {
	d := decoder{rest: log.State()}
	if len(d.rest) == 0 {
		return state{config: &pb.ConfState{AutoLeave: new(false)}}, nil
	}
	d.numbers(&s.term, &s.vote, &s.commit, &s.lineage, &s.applied, &s.lastProposal, &s.configIndex, &s.resetIndex, &s.resetProposal, &s.unneeded)
	s.seeded, s.config = d.number() != 0, d.config()
	if base, last := log.Bounds(); d.bad || s.applied < base || s.commit < s.applied || s.commit > last {
		return s, fmt.Errorf("%w: its entries do not match its state", raftlog.ErrDamaged)
	}
	return s, nil
}

func (s *state) isVoter(id ID) bool {
	return slices.Contains(s.config.Voters, uint64(id)) || slices.Contains(s.config.VotersOutgoing, uint64(id))
}

// members returns the voters and learners, sorted.
func (s *state) members() (ids []ID) {
	for _, id := range slices.Concat(s.config.Voters, s.config.VotersOutgoing, s.config.Learners) {
		ids = append(ids, ID(id))
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// openLog opens a replica's log. If the log is missing, is damaged or belongs to another node, it is replaced by an
// empty log with a new ID. The state machine keeps its data until a copy replaces it.
func (e *environment) openLog(discard error) (*raftlog.Log, error) {
	log, err := raftlog.Open(e.fs, e.logOptions)
	if err == nil {
		if _, err = readState(log); err == nil && ID(log.Owner()).Node() != e.node {
			err = fmt.Errorf("%w: it belongs to node %d", raftlog.ErrDamaged, ID(log.Owner()).Node())
		}
		if err = errors.Join(err, discard); err == nil {
			return log, nil
		}
		err = errors.Join(err, log.Close())
	}
	if errors.Is(err, raftlog.ErrDamaged) {
		e.logger.Error("discarding the Raft log; this replica rejoins its group as a new member", "err", err)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return raftlog.Create(e.fs, uint64(newID(e.node, e.random())), e.logOptions)
}

// bootstrap makes the owner of an unused log the only voter of a new group. The log starts after index 1, so that
// every other replica starts from a snapshot.
func bootstrap(log *raftlog.Log) error {
	s := state{
		term: 1, commit: 1, lineage: lineageStep, applied: 1, configIndex: 1, resetIndex: 1, seeded: true,
		config: &pb.ConfState{Voters: []uint64{log.Owner()}},
	}
	return log.Append(raftlog.Batch{Reset: &raftlog.Position{Index: 1, Term: 1}, State: appendState(nil, &s)})
}

// forceRecovery commits everything in a log and makes its owner the only voter of a new lineage. machineIndex is the
// state machine's applied index.
func forceRecovery(log *raftlog.Log, machineIndex, random uint64) error {
	s, err := readState(log)
	if err != nil {
		return err
	}
	_, last := log.Bounds()
	for next := s.applied + 1; next <= last; {
		entries, err := log.Entries(nil, next, last+1, applyBytes)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if isPiece(e) && !continues(e) {
				s.lastProposal = e.Index
			}
		}
		next += uint64(len(entries))
	}
	index := max(last, machineIndex) + 1
	s.term, s.vote, s.commit, s.applied, s.configIndex, s.seeded = s.term+1, 0, index, index, index, true
	s.lineage = (max(s.lineage/lineageStep, 1)+1)*lineageStep + random%lineageStep
	s.config = &pb.ConfState{Voters: []uint64{log.Owner()}}
	b := raftlog.Batch{Entries: []raftlog.Entry{{Index: index, Term: s.term}}}
	if machineIndex > last || last == 0 {
		b = raftlog.Batch{Reset: &raftlog.Position{Index: index, Term: s.term}}
		s.lastProposal, s.resetIndex, s.resetProposal = machineIndex, index, machineIndex
	}
	b.State = appendState(nil, &s)
	return log.Append(b)
}
