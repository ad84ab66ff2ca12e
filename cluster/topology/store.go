package topology

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/pandabeardb/panda/internal/durable"
)

// store keeps Raft's state on disk, with a copy in memory for Raft to read.
type store struct {
	*raft.MemoryStorage
	db              *bbolt.DB
	currentSnapshot func() (*pb.Snapshot, error) // returns a snapshot of the current state
	commitUnsaved   bool                         // the file lacks the latest commit index
	size            int                          // total size of the entries since the last snapshot
}

var (
	bucketLog, bucketRaft              = []byte("log"), []byte("raft")
	keyState, keySnapshot              = []byte("state"), []byte("snapshot")
	errDamaged                         = errors.New("topology: the log file is damaged")
	lockTimeout                        = time.Second
	_                     raft.Storage = (*store)(nil)
)

// checkFile reads all pages of an existing file. Opening a damaged file for writing would panic in one of bbolt's
// goroutines.
func checkFile(path string) (err error) {
	info, err := os.Stat(path)
	if err != nil || info.Size() == 0 {
		return nil // the subsequent open reports the error, or creates the file
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, ReadOnly: true})
	if err != nil {
		return fmt.Errorf("%s: %w", path, err) // bbolt's errors about content name no file
	}
	defer db.Close()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%w: %s: %v; put back its latest version, or join the cluster again with an empty directory", errDamaged, path, cause)
		}
	}()
	return db.View(func(tx *bbolt.Tx) error {
		if tx.Size() > info.Size() {
			panic("it was cut short")
		}
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error { return b.ForEach(func(_, _ []byte) error { return nil }) })
	})
}

func openStore(path string, noSync bool) (*store, error) {
	if err := checkFile(path); err != nil {
		return nil, err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, NoSync: noSync, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		return nil, err
	}
	s := &store{MemoryStorage: raft.NewMemoryStorage(), db: db}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, first := tx.CreateBucketIfNotExists(bucketLog)
		_, second := tx.CreateBucketIfNotExists(bucketRaft)
		return errors.Join(first, second)
	})
	if err == nil && !noSync { // a voter must not lose a new file that holds its vote
		err = durable.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// load reads the file into memory, and returns its snapshot, or nil if it has none.
func (s *store) load() (snapshot *pb.Snapshot, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		if b := tx.Bucket(bucketRaft).Get(keySnapshot); b != nil {
			snapshot = &pb.Snapshot{}
			if err := proto.Unmarshal(b, snapshot); err != nil {
				return errors.Join(errDamaged, err)
			}
			if err := s.ApplySnapshot(snapshot); err != nil {
				return err
			}
		}
		if b := tx.Bucket(bucketRaft).Get(keyState); b != nil {
			state := &pb.HardState{}
			if err := proto.Unmarshal(b, state); err != nil {
				return errors.Join(errDamaged, err)
			}
			if err := s.SetHardState(state); err != nil {
				return err
			}
		}
		return s.loadEntries(tx)
	})
	return snapshot, err
}

// loadEntries reads the entries after the snapshot. Version 0.3.0 failed to truncate some entries from the file. Such
// an entry follows a gap or has an older term than its predecessor, and is treated as the end of the log.
func (s *store) loadEntries(tx *bbolt.Tx) error {
	first, err := s.FirstIndex()
	if err != nil {
		return err
	}
	term, err := s.Term(first - 1)
	if err != nil {
		return err
	}
	var entries []*pb.Entry
	c := tx.Bucket(bucketLog).Cursor()
	for k, v := c.Seek(indexKey(first)); k != nil; k, v = c.Next() {
		e := &pb.Entry{}
		if err := proto.Unmarshal(v, e); err != nil {
			return errors.Join(errDamaged, err)
		}
		if e.GetIndex() != first+uint64(len(entries)) || e.GetTerm() < term {
			break
		}
		entries, term = append(entries, e), e.GetTerm()
		s.size += len(v)
	}
	return s.Append(entries)
}

func indexKey(i uint64) []byte { return binary.BigEndian.AppendUint64(nil, i) }

// setCommit records the commit index in memory; the next save persists it. Writing it at once would delay slot
// handovers. It is also unnecessary, because the other voters supply the index again after a crash.
func (s *store) setCommit(state *pb.HardState) error {
	if raft.IsEmptyHardState(state) {
		return nil
	}
	s.commitUnsaved = true
	return s.SetHardState(state)
}

// close persists the commit index that setCommit recorded, and closes the file.
func (s *store) close() error {
	var err error
	if s.commitUnsaved {
		state, _, _ := s.InitialState()
		err = s.save(state, nil, nil)
	}
	return errors.Join(err, s.db.Close())
}

// save persists Raft's updates in one transaction, and then applies them to the copy in memory.
func (s *store) save(state *pb.HardState, entries []*pb.Entry, snapshot *pb.Snapshot) error {
	hasState, hasSnapshot := !raft.IsEmptyHardState(state), !raft.IsEmptySnap(snapshot)
	if !hasState && !hasSnapshot && len(entries) == 0 {
		return nil
	}
	if !hasState && s.commitUnsaved {
		var err error
		if state, _, err = s.InitialState(); err != nil {
			return err
		}
		hasState = true
	}
	err := s.db.Update(func(tx *bbolt.Tx) error {
		var errs []error
		if hasSnapshot {
			errs = append(errs, putMessage(tx.Bucket(bucketRaft), keySnapshot, snapshot), cutAfter(tx, 0))
		}
		if hasState {
			errs = append(errs, putMessage(tx.Bucket(bucketRaft), keyState, state))
		}
		for _, e := range entries {
			errs = append(errs, putMessage(tx.Bucket(bucketLog), indexKey(e.GetIndex()), e))
			s.size += len(e.GetData())
		}
		if n := len(entries); n > 0 {
			errs = append(errs, cutAfter(tx, entries[n-1].GetIndex()))
		}
		return errors.Join(errs...)
	})
	if err != nil {
		return err
	}
	s.commitUnsaved = false
	if hasSnapshot {
		if err := s.ApplySnapshot(snapshot); err != nil {
			return err
		}
	}
	if hasState {
		if err := s.SetHardState(state); err != nil {
			return err
		}
	}
	return s.Append(entries)
}

func putMessage(b *bbolt.Bucket, key []byte, m proto.Message) error {
	v, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	return b.Put(key, v)
}

// cutAfter removes the entries after index, because a new leader may have replaced them.
func cutAfter(tx *bbolt.Tx, index uint64) error { return deleteEntries(tx, index+1, math.MaxUint64) }

// cutBefore removes the entries up to index, because a snapshot covers them.
func cutBefore(tx *bbolt.Tx, index uint64) error { return deleteEntries(tx, 0, index) }

// deleteEntries removes the entries with indexes in the range [first, last]. It collects the keys before it deletes
// any, because a bbolt cursor skips a key after Delete.
func deleteEntries(tx *bbolt.Tx, first, last uint64) error {
	bucket := tx.Bucket(bucketLog)
	var indexes []uint64
	c := bucket.Cursor()
	for k, _ := c.Seek(indexKey(first)); k != nil && binary.BigEndian.Uint64(k) <= last; k, _ = c.Next() {
		indexes = append(indexes, binary.BigEndian.Uint64(k))
	}
	for _, index := range indexes {
		if err := bucket.Delete(indexKey(index)); err != nil {
			return err
		}
	}
	return nil
}

// Snapshot implements raft.Storage, for a voter that needs entries which were compacted.
func (s *store) Snapshot() (*pb.Snapshot, error) { return s.currentSnapshot() }

// These limits, in entries and in bytes, determine how much of the log is retained for lagging voters after a snapshot,
// and how much growth triggers the next snapshot. An entry that changes all slots takes 200 KB.
const (
	entriesKept   = 256
	bytesKept     = 2 << 20
	snapshotEvery = 1024
	snapshotBytes = 8 << 20
)

// compact replaces old entries with a snapshot once enough have accumulated.
func (s *store) compact(applied uint64) error {
	first, err := s.FirstIndex()
	if err != nil || applied < first+entriesKept+snapshotEvery && s.size < snapshotBytes || applied < first {
		return err
	}
	snapshot, err := s.currentSnapshot()
	if err != nil {
		return err
	}
	state, _, err := s.InitialState()
	if err != nil {
		return err
	}
	cut := applied
	for bytes := 0; cut >= first && applied-cut < entriesKept; cut-- {
		e, err := s.Entries(cut, cut+1, math.MaxUint64)
		if err != nil {
			return err
		}
		if bytes += len(e[0].GetData()); bytes > bytesKept {
			break
		}
	}
	err = s.db.Update(func(tx *bbolt.Tx) error { // everything in a snapshot is committed
		raft := tx.Bucket(bucketRaft)
		return errors.Join(putMessage(raft, keyState, state), putMessage(raft, keySnapshot, snapshot), cutBefore(tx, cut))
	})
	if err != nil {
		return err
	}
	s.commitUnsaved, s.size = false, 0
	if cut < first { // all entries are retained
		return nil
	}
	return s.Compact(cut)
}
