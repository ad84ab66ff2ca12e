package consensus

import (
	"bytes"
	"errors"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/raftlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// FuzzState stores any state in a log with the entries 2 and 3. A state that is accepted must lie within the log and
// read back, also after a forced recovery.
func FuzzState(f *testing.F) {
	for commit := range uint64(5) {
		whole := appendState(nil, &state{term: 1, commit: commit, applied: 1, config: &pb.ConfState{Voters: []uint64{1, 2}, Learners: []uint64{3}}})
		f.Add(whole)
		f.Add(whole[:len(whole)-1])
	}
	f.Fuzz(func(t *testing.T, stored []byte) {
		log, err := raftlog.Create(diotest.New(), 1, raftlog.Options{SegmentSize: 64 << 10})
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		if err := errors.Join(bootstrap(log), log.Append(raftlog.Batch{Entries: []raftlog.Entry{{Index: 2, Term: 1}, {Index: 3, Term: 1}}, State: stored})); err != nil {
			t.Fatal(err)
		}
		s, err := readState(log)
		if errors.Is(err, raftlog.ErrDamaged) || len(stored) == 0 {
			return
		}
		if err != nil || s.applied < 1 || s.applied > s.commit || s.commit > 3 {
			t.Fatalf("%+v, %v", s, err)
		}
		encoded := appendState(nil, &s)
		if err := log.Append(raftlog.Batch{State: encoded}); err != nil {
			t.Fatal(err)
		}
		if again, err := readState(log); err != nil || !bytes.Equal(appendState(nil, &again), encoded) {
			t.Fatalf("%+v reads back as %+v, %v", s, again, err)
		}
		if forceRecovery(log, 1, 0) == nil {
			if s, err := readState(log); err != nil || !s.isVoter(1) {
				t.Fatalf("after a forced recovery: %+v, %v", s, err)
			}
		}
	})
}
