package consensus

import (
	"cmp"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// Status describes a replica.
type Status struct {
	ID      ID
	Leader  route.NodeID // 0 if unknown
	Term    uint64
	Serving bool // the replica is the leader, and StateMachine.Lead has returned
	Usable  bool // the log can be applied on top of the replica's data
	Copying bool
	Empty   bool  // the replica was never added to the group, and may be deleted
	Removed bool  // a committed configuration excludes the replica, so its log and data should be deleted
	Settled bool  // the group has exactly one voter on each target node
	Err     error // why the log or the state machine cannot continue

	FirstIndex, LastIndex, LastTerm uint64
	Commit, Applied                 uint64
	LogBytes                        int64
	Copies                          int // number of copies installed since Open

	Members []Member
}

// A Member is a voter or a learner. Only the leader knows the fields after Voter.
type Member struct {
	ID    ID
	Node  route.NodeID
	Voter bool

	Active, Usable bool
	Match, Applied uint64
	Lag            time.Duration // age of the oldest commit that the member has not applied
	HintEntries    uint64        // committed entries that the log keeps for the member
	HintBytes      int64
}

func (c *core) status() Status {
	base, last := c.log.Bounds()
	s := Status{
		ID: c.id, Leader: c.leader.Node(), Term: c.state.term, Serving: c.servingTerm() != 0,
		Usable: c.hasData(), Copying: c.machine.running == taskCopy, Empty: c.state.resetIndex == 0,
		Removed: c.removed, Settled: c.settled(),
		FirstIndex: base + 1, LastIndex: last, Commit: c.state.commit, Applied: c.visible(),
		LogBytes: c.log.BytesAfter(base), Copies: c.machine.copies,
	}
	if s.LastTerm, _ = c.log.Term(last); !c.removed {
		s.Err = cmp.Or(c.halted, c.stalled, c.machine.failure)
	}
	for _, id := range c.members {
		m := Member{ID: id, Node: id.Node(), Voter: c.state.isVoter(id)}
		if c.leading != nil && id == c.id {
			m.Active, m.Usable, m.Match, m.Applied = true, s.Usable, last, s.Applied
		} else if c.leading != nil {
			p := c.leading.peer(id)
			m.Active, m.Usable, m.Match, m.Applied, m.Lag = c.isActive(p), p.usable, p.match, p.applied, c.lag(p)
			// A member that has not answered this leader yet is assumed to have only the entries that all members have.
			if has := max(p.match, c.state.unneeded); has >= base && has < s.Commit && (!m.Active || m.Lag > caughtUpLag) {
				m.HintEntries, m.HintBytes = s.Commit-has, c.log.BytesAfter(has)
			}
		}
		s.Members = append(s.Members, m)
	}
	return s
}
