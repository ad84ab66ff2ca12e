package consensus

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/raftlog"
)

type messageKind uint64

const (
	kindRaft    messageKind = iota
	kindHello               // the sender has no leader
	kindRemoved             // the receiver is not in the leader's committed configuration
	kindRead                // asks the leader for a read index
	kindReadIndex
	kindInvite // the leader asks a target node for a hello
)

// A message goes from one replica to another. Each message also reports its sender's progress.
type message struct {
	group    GroupID
	kind     messageKind
	from, to ID // message.to is 0 in hellos and invitations, which are addressed to any replica on the node
	lineage  uint64
	report

	raft          *pb.Message // used by kindRaft
	ticket, index uint64      // used by the other kinds
}

// A report is the status that a replica sends to the other replicas.
type report struct {
	applied     uint64 // the state machine contains all proposals up to this index
	configIndex uint64 // index of the configuration that the replica would have after a restart
	unneeded    uint64 // every member has the log up to this index
	usable      bool   // the replica is able to lead
}

func appendMessage(dst []byte, m *message) []byte {
	dst = appendNumbers(dst, uint64(m.group), uint64(m.kind), uint64(m.from), uint64(m.to), m.lineage,
		m.applied, m.configIndex, m.unneeded, boolNumber(m.usable))
	if m.kind != kindRaft {
		return appendNumbers(dst, m.ticket, m.index)
	}
	r := m.raft
	dst = appendNumbers(dst, uint64(r.GetType()), r.GetTerm(), r.GetLogTerm(), r.GetIndex(), r.GetCommit(),
		r.GetRejectHint(), boolNumber(r.GetReject()))
	dst = appendNumbers(appendBytes(dst, r.GetContext()), uint64(len(r.GetEntries())))
	for _, e := range r.GetEntries() {
		dst = appendBytes(appendNumbers(dst, e.GetTerm(), uint64(e.GetType())), e.GetData())
	}
	if r.GetType() == pb.MsgSnap {
		meta := r.GetSnapshot().GetMetadata()
		dst = appendConfig(appendNumbers(dst, meta.GetIndex(), meta.GetTerm()), meta.GetConfState())
		dst = appendBytes(dst, r.GetSnapshot().GetData())
	}
	return dst
}

// parseMessage decodes a message. The result keeps references to src. The parser ignores trailing bytes, so that a
// later version can add fields.
func parseMessage(src []byte) (m message, err error) {
	d := decoder{rest: src}
	m.group, m.kind, m.from, m.to = GroupID(d.number()), messageKind(d.number()), ID(d.number()), ID(d.number())
	m.lineage, m.applied, m.configIndex, m.unneeded, m.usable = d.number(), d.number(), d.number(), d.number(), d.number() != 0
	if m.kind == kindRaft {
		m.raft = d.raftMessage(m.from, m.to)
	} else {
		m.ticket, m.index = d.number(), d.number()
	}
	if d.bad {
		return m, errBadMessage
	}
	return m, nil
}

func (d *decoder) raftMessage(from, to ID) *pb.Message {
	// The fields of a pb.Message are pointers. One allocation holds them all.
	v := &struct {
		pb.Message
		kind                                         pb.MessageType
		from, to, term, logTerm, index, commit, hint uint64
		reject                                       bool
	}{kind: pb.MessageType(d.number()), from: uint64(from), to: uint64(to)}
	d.numbers(&v.term, &v.logTerm, &v.index, &v.commit, &v.hint)
	v.reject = d.number() != 0
	r := &v.Message
	r.Type, r.From, r.To, r.Term, r.LogTerm, r.Index = &v.kind, &v.from, &v.to, &v.term, &v.logTerm, &v.index
	r.Commit, r.RejectHint, r.Reject, r.Context = &v.commit, &v.hint, &v.reject, d.bytes()
	if count := d.count(3); count > 0 {
		r.Entries = make([]*pb.Entry, count)
		for i := range r.Entries {
			r.Entries[i] = toRaftEntry(raftlog.Entry{Index: v.index + 1 + uint64(i), Term: d.number(), Type: byte(d.number()), Data: d.bytes()})
		}
	}
	switch v.kind {
	case pb.MsgSnap:
		meta := &pb.SnapshotMetadata{Index: new(d.number()), Term: new(d.number()), ConfState: d.config()}
		r.Snapshot = &pb.Snapshot{Metadata: meta, Data: d.bytes()}
	case pb.MsgApp, pb.MsgAppResp, pb.MsgHeartbeat, pb.MsgHeartbeatResp, pb.MsgTimeoutNow,
		pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp:
	default:
		d.bad = true
	}
	d.bad = d.bad || v.term == 0 // Raft would treat term 0 as a local message
	return r
}

func toRaftEntry(e raftlog.Entry) *pb.Entry {
	v := &struct {
		pb.Entry
		index, term uint64
		kind        pb.EntryType
	}{index: e.Index, term: e.Term, kind: pb.EntryType(e.Type)}
	v.Index, v.Term, v.Type, v.Data = &v.index, &v.term, &v.kind, e.Data
	return &v.Entry
}

func fromRaftEntry(e *pb.Entry) raftlog.Entry {
	return raftlog.Entry{Index: e.GetIndex(), Term: e.GetTerm(), Type: byte(e.GetType()), Data: e.GetData()}
}
