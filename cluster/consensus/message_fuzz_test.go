package consensus

import (
	"bytes"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

func FuzzParseMessage(f *testing.F) {
	snapshot := &pb.Snapshot{Data: []byte{4, 2}, Metadata: &pb.SnapshotMetadata{ConfState: &pb.ConfState{Voters: []uint64{1, 2}}}}
	for _, m := range []message{
		{kind: kindReadIndex, group: 7, ticket: 1 << 60, index: 3},
		{raft: &pb.Message{Type: pb.MsgApp.Enum(), Term: new(uint64(2)), Entries: splitProposal([]byte("three pieces"), 5)}},
		{raft: &pb.Message{Type: pb.MsgSnap.Enum(), Term: new(uint64(2)), Snapshot: snapshot}},
	} {
		frame := appendMessage(nil, &m)
		for size := range frame {
			if _, err := parseMessage(frame[:size]); err == nil {
				f.Errorf("%d bytes of %x were accepted", size, frame)
			}
		}
		f.Add(frame)
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		m, err := parseMessage(frame)
		if err != nil {
			return
		}
		encoded := appendMessage(nil, &m)
		if again, err := parseMessage(encoded); err != nil || !bytes.Equal(appendMessage(nil, &again), encoded) {
			t.Errorf("%x does not survive a round trip: %v", encoded, err)
		}
	})
}
