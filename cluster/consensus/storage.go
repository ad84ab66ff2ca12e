package consensus

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/raftlog"
)

// storage presents a core's log to etcd's Raft.
type storage struct{ c *core }

func (s storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	state := s.c.state
	return &pb.HardState{Term: &state.term, Vote: &state.vote, Commit: &state.commit}, state.config, nil
}

func (s storage) FirstIndex() (uint64, error) {
	base, _ := s.c.log.Bounds()
	return base + 1, nil
}

func (s storage) LastIndex() (uint64, error) {
	_, last := s.c.log.Bounds()
	return last, nil
}

func (s storage) Term(index uint64) (uint64, error) {
	if term, ok := s.c.log.Term(index); ok {
		return term, nil
	}
	return 0, raft.ErrCompacted
}

func (s storage) Entries(low, high, bytesMax uint64) ([]*pb.Entry, error) {
	var buffer [4]raftlog.Entry
	entries, err := s.c.log.Entries(buffer[:0], low, high, int64(min(bytesMax, math.MaxInt64)))
	if err != nil {
		if low > s.c.state.applied {
			panic(fault{err})
		}
		// Only a follower needs these entries, and a snapshot can replace them.
		if !errors.Is(err, raftlog.ErrTrimmed) {
			s.c.logger.Error("cannot read the Raft log entries that a follower needs; it will fetch a full copy", "err", err)
		}
		return nil, raft.ErrCompacted
	}
	converted := make([]*pb.Entry, len(entries))
	for i, e := range entries {
		converted[i] = toRaftEntry(e)
	}
	return converted, nil
}

// Snapshot describes a position in the log and carries no data. The receiving replica restarts its log at that position
// at once, and fetches a copy of the state machine separately.
func (s storage) Snapshot() (*pb.Snapshot, error) {
	state := &s.c.state
	term, ok := s.c.log.Term(state.applied)
	if !ok || state.applied > s.c.publishedLimit() {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	meta := &pb.SnapshotMetadata{Index: new(state.applied), Term: &term, ConfState: state.config}
	return &pb.Snapshot{Metadata: meta, Data: appendNumbers(nil, state.lastProposal, state.configIndex)}, nil
}

// A write is one unit of disk work. It holds all changes since the previous write.
type write struct {
	log        *raftlog.Log
	batch      raftlog.Batch
	bytes      int // total size of the entries
	batchBytes int
	state      state
	responses  []*pb.Message // delivered once the batch is durable
}

// piecesPerBatch limits the pieces in one batch. A larger write is split, so that a segment stays small enough to be
// indexed quickly.
const piecesPerBatch = 4

func (w *write) run() error {
	b, size := w.batch, 0
	for count := 1; count < len(b.Entries); count++ {
		if size += len(b.Entries[count-1].Data); size < w.batchBytes {
			continue
		}
		s := w.state
		s.commit = min(s.commit, b.Entries[count-1].Index)
		if err := w.log.Append(raftlog.Batch{Reset: b.Reset, Entries: b.Entries[:count], State: appendState(nil, &s)}); err != nil {
			return err
		}
		b.Reset, b.Entries, size, count = nil, b.Entries[count:], 0, 0
	}
	return w.log.Append(b)
}

// queueWrite merges a MsgStorageAppend into the next write.
func (c *core) queueWrite(m *pb.Message) {
	w := &c.queued
	if m.Term != nil {
		// A commit index alone is not worth a sync. It is written with the next batch.
		c.dirty = c.dirty || m.GetTerm() != c.state.term || m.GetVote() != c.state.vote
		c.state.term, c.state.vote, c.state.commit = m.GetTerm(), m.GetVote(), m.GetCommit()
	}
	if snapshot := m.GetSnapshot(); snapshot != nil {
		meta, d := snapshot.GetMetadata(), decoder{rest: snapshot.GetData()}
		w.batch = raftlog.Batch{Reset: &raftlog.Position{Index: meta.GetIndex(), Term: meta.GetTerm()}}
		c.state.applied, c.state.lastProposal = meta.GetIndex(), d.number()
		c.state.resetIndex, c.state.resetProposal = c.state.applied, c.state.lastProposal
		c.last, c.dirty = meta.GetIndex(), true
		c.setConfig(meta.GetConfState(), d.number())
	}
	if entries := m.GetEntries(); len(entries) > 0 {
		kept := w.batch.Entries
		for len(kept) > 0 && kept[len(kept)-1].Index >= entries[0].GetIndex() {
			kept = kept[:len(kept)-1]
		}
		kept = slices.Grow(kept, len(entries))
		for _, e := range entries {
			kept, w.bytes = append(kept, fromRaftEntry(e)), w.bytes+len(e.GetData())
		}
		w.batch.Entries, c.last, c.dirty = kept, kept[len(kept)-1].Index, true
	}
	switch {
	case c.dirty:
		w.responses = append(w.responses, m.GetResponses()...)
	case c.writing != nil:
		c.writing.responses = append(c.writing.responses, m.GetResponses()...)
	default:
		c.deliver(m.GetResponses())
	}
}

// hasWrite reports whether takeWrite would return a write.
func (c *core) hasWrite() bool { return c.dirty && c.writing == nil && c.halted == nil }

// takeWrite returns the next write, or nil. The driver runs it and calls finishWrite.
func (c *core) takeWrite() *write {
	if !c.hasWrite() {
		return nil
	}
	w := new(c.queued)
	c.stateBuffer = appendState(c.stateBuffer[:0], &c.state)
	w.log, w.state, w.batch.State = c.log, c.state, c.stateBuffer
	w.batchBytes = piecesPerBatch * c.pieceSize
	c.queued, c.dirty, c.writing, c.writingSince = write{}, false, w, c.awake
	return w
}

func (c *core) finishWrite(err error) {
	w := c.writing
	if c.writing = nil; err != nil {
		c.halt(fmt.Errorf("writing the Raft log: %w", err))
	}
	if c.halted != nil {
		return
	}
	defer c.catchFault()
	c.durable = w.state
	c.deliver(w.responses)
	c.advance()
}

func (c *core) deliver(responses []*pb.Message) {
	for _, m := range responses {
		if ID(m.GetTo()) == c.id {
			_ = c.raft.Step(m) // fails only if the replica is no longer in the configuration
		} else {
			c.sendRaft(m)
		}
	}
}

// A fault is a panic value that halts one replica after a failed read, or after a failed assertion in etcd's Raft.
type fault struct{ error }

// catchFault is deferred by every method that calls into Raft.
func (c *core) catchFault() {
	switch r := recover().(type) {
	case nil:
	case fault:
		c.halt(r.error)
	default:
		panic(r)
	}
}

// raftLogger discards Raft's log messages. The core logs the changes that matter.
type raftLogger struct{}

func (raftLogger) Debug(...any)                     {}
func (raftLogger) Debugf(string, ...any)            {}
func (raftLogger) Info(...any)                      {}
func (raftLogger) Infof(string, ...any)             {}
func (raftLogger) Warning(...any)                   {}
func (raftLogger) Warningf(string, ...any)          {}
func (raftLogger) Error(...any)                     {}
func (raftLogger) Errorf(string, ...any)            {}
func (l raftLogger) Fatal(v ...any)                 { l.Panic(v...) }
func (l raftLogger) Fatalf(format string, v ...any) { l.Panicf(format, v...) }
func (l raftLogger) Panic(v ...any)                 { l.Panicf("%s", fmt.Sprint(v...)) }
func (raftLogger) Panicf(format string, v ...any) {
	panic(fault{fmt.Errorf("BUG: raft: "+format, v...)})
}
