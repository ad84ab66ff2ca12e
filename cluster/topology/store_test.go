package topology

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/route"
)

// TestLogIsShort checks that the log stays small even with a few large changes, because a node reads and replays all of
// it at startup.
func TestLogIsShort(t *testing.T) {
	config := Config{
		ID: 1, Path: filepath.Join(t.TempDir(), "log"), First: &State{Cluster: "c"}, NoSync: true, Log: slog.New(slog.DiscardHandler),
		Send: func(route.NodeID, []byte, func(bool)) {}, Changed: func(*State, route.NodeID) {},
	}
	l, err := Open(config)
	if err != nil {
		t.Fatal(err)
	}
	const changes, size = 60, 1 << 18
	for i := range changes {
		if _, err := l.Update(t.Context(), func(s *State) error { s.CA = make([]byte, size+i); return nil }); err != nil {
			t.Fatal(err)
		}
	}
	l.Close()
	config.First = nil
	if l, err = Open(config); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if got := len(l.State().CA); got != size+changes-1 {
		t.Errorf("after a restart a key has %d bytes", got)
	}
	first, _ := l.store.FirstIndex()
	last, _ := l.store.LastIndex()
	entries, err := l.store.Entries(first, last+1, math.MaxUint64)
	sum := 0
	for _, e := range entries {
		sum += len(e.GetData())
	}
	if err != nil || len(entries) == 0 || sum > snapshotBytes+bytesKept+2*size {
		t.Errorf("%d entries have %d MB (%v)", len(entries), sum>>20, err)
	}
}

// reopen closes a store and returns the "index/term" of the entries that the next start finds.
func reopen(t *testing.T, s *store) (loaded *store, entries string) {
	t.Helper()
	path := s.db.Path()
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	loaded = openTestStore(t, path)
	if _, err := loaded.load(); err != nil {
		t.Fatal(err)
	}
	first, _ := loaded.FirstIndex()
	last, _ := loaded.LastIndex()
	list, _ := loaded.Entries(first, last+1, math.MaxUint64)
	for _, e := range list {
		entries += fmt.Sprintf("%d/%d ", e.GetIndex(), e.GetTerm())
	}
	return loaded, entries
}

func openTestStore(t *testing.T, path string) *store {
	t.Helper()
	s, err := openStore(path, true)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.db.Close() })
	return s
}

func saveEntries(t *testing.T, s *store, term, first, last uint64) {
	t.Helper()
	var entries []*pb.Entry
	for i := first; i <= last; i++ {
		entries = append(entries, &pb.Entry{Index: &i, Term: &term})
	}
	if err := s.save(nil, entries, nil); err != nil {
		t.Fatal(err)
	}
}

func storedEntries(s *store) (n int) {
	s.db.View(func(tx *bbolt.Tx) error { n = tx.Bucket(bucketLog).Stats().KeyN; return nil })
	return n
}

func TestTruncatedEntriesDoNotReappear(t *testing.T) {
	s := openTestStore(t, filepath.Join(t.TempDir(), "log"))
	saveEntries(t, s, 1, 1, 800)
	saveEntries(t, s, 2, 3, 3)
	s, entries := reopen(t, s)
	if want := "1/1 2/1 3/2 "; entries != want || storedEntries(s) != 3 {
		t.Errorf("loaded %q of %d stored entries, want %q", entries, storedEntries(s), want)
	}
	saveEntries(t, s, 2, 4, 20)
	err := s.db.Update(func(tx *bbolt.Tx) error { // a write before the deletion makes bbolt's cursor skip keys
		return errors.Join(tx.Bucket(bucketLog).Put(indexKey(21), nil), cutBefore(tx, 15))
	})
	if n := storedEntries(s); err != nil || n != 6 {
		t.Errorf("%d entries are left, want 6 (%v)", n, err)
	}
}

func TestLeftoversOfAnEarlierVersionAreIgnored(t *testing.T) {
	for _, leftovers := range [][]uint64{{5, 7}, {4, 6}} {
		s := openTestStore(t, filepath.Join(t.TempDir(), "log"))
		saveEntries(t, s, 1, 1, 2)
		saveEntries(t, s, 2, 3, 3)
		for _, index := range leftovers {
			term := uint64(1)
			err := s.db.Update(func(tx *bbolt.Tx) error {
				return putMessage(tx.Bucket(bucketLog), indexKey(index), &pb.Entry{Index: &index, Term: &term})
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if _, entries := reopen(t, s); entries != "1/1 2/1 3/2 " {
			t.Errorf("with leftovers %v the log is %q", leftovers, entries)
		}
	}
}
