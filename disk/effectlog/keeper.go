package effectlog

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"path"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/dio"
)

// A keeper is the goroutine that creates and removes files for a Writer. These operations may wait for the file
// system's journal, which would delay the Writer.
type keeper struct {
	lock   sync.Mutex
	change sync.Cond // signals changes of `jobs`, `busy` and `closed`
	jobs   []func()
	busy   bool
	closed bool
	inline bool // for tests: the caller runs the jobs, so that the order of I/O calls is deterministic
	ended  sync.WaitGroup

	disk      dio.FS
	folder    string
	obsolete  []string // segments to be removed, oldest first
	removeErr error    // why the last removal failed
	zeroFill  []byte
}

func newKeeper(disk dio.FS, folder string, inline bool) *keeper {
	k := &keeper{disk: disk, folder: folder, inline: inline}
	k.change.L = &k.lock
	if !inline {
		k.ended.Go(k.run)
	}
	return k
}

func (k *keeper) run() {
	k.lock.Lock()
	defer k.lock.Unlock()
	for {
		for len(k.jobs) == 0 {
			if k.closed {
				return
			}
			k.change.Wait()
		}
		job := k.jobs[0]
		k.jobs, k.busy = k.jobs[1:], true
		k.lock.Unlock()
		job()
		k.lock.Lock()
		k.busy = false
		k.change.Broadcast()
	}
}

// do queues a job. Jobs run in order.
func (k *keeper) do(job func()) {
	if k.inline {
		job()
		return
	}
	k.lock.Lock()
	k.jobs = append(k.jobs, job)
	k.change.Broadcast()
	k.lock.Unlock()
}

// wait returns when all jobs are done.
func (k *keeper) wait() {
	k.lock.Lock()
	for len(k.jobs) > 0 || k.busy {
		k.change.Wait()
	}
	k.lock.Unlock()
}

// close waits for all jobs and stops the goroutine.
func (k *keeper) close() {
	k.lock.Lock()
	k.closed = true
	k.change.Broadcast()
	k.lock.Unlock()
	k.ended.Wait()
}

// forget is a job that removes the named segments. It first retries any removals that failed earlier. Each removal is
// synced before the next, because a crash must not leave a gap.
func (k *keeper) forget(names []string) {
	k.lock.Lock()
	k.obsolete = append(k.obsolete, names...)
	obsolete := k.obsolete
	k.lock.Unlock()
	err := error(nil)
	for len(obsolete) > 0 && err == nil {
		err = k.remove(obsolete[0])
		if err == nil {
			obsolete = obsolete[1:]
		}
	}
	k.lock.Lock()
	k.obsolete, k.removeErr = obsolete, err
	k.lock.Unlock()
}

func (k *keeper) remove(name string) error {
	if err := k.disk.Remove(path.Join(k.folder, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return k.disk.SyncFolder(k.folder)
}

// forgetError returns the error of the last removal, if it failed.
func (k *keeper) forgetError() error {
	k.lock.Lock()
	defer k.lock.Unlock()
	return k.removeErr
}

// A spare is a preallocated segment. Until it is ready, only the keeper's jobs access it.
type spare struct {
	keeper  *keeper
	segment segment
	size    int64 // desired size
	least   int64 // minimum size, if the disk has no space for the desired one
	made    int64 // actual size
	filled  int64 // bytes written, rather than only allocated
	asked   int64 // how far the Writer has asked for the file to be filled
	file    dio.File
	err     error
	ready   atomic.Bool // the file is durable, so its first frame may be written
}

// newSpare returns a spare with the given serial number. The spare will hold no group before `first`.
func newSpare(k *keeper, serial uint64, first Group, size, least int64) *spare {
	s := segment{serial: serial, identity: rand.Uint64(), first: first}
	return &spare{keeper: k, segment: s, size: size, least: min(size, least), filled: dio.BlockSize}
}

// path returns the path of the spare's file.
func (s *spare) path() string { return path.Join(s.keeper.folder, s.segment.name()) }

// create is a job that creates the file and writes its header. The file gets its final name immediately, so that it
// needs no rename when it comes into use. It is not part of the log until it has a frame.
func (s *spare) create() {
	f, err := s.keeper.disk.Open(s.path(), dio.New|dio.Direct)
	if err != nil {
		s.err = err
		return
	}
	s.file = f
	s.fail(s.allocate())
	if s.err == nil {
		head := dio.Aligned(dio.BlockSize)
		s.segment.least = s.made
		s.segment.put(head)
		s.fail(second(f.WriteAt(head, 0)))
	}
}

// allocate reserves the desired size on disk. If that does not fit, allocate takes a quarter to a half of the free
// space. If the free space is below four times the minimum size, allocate may take all that space.
func (s *spare) allocate() error {
	half := func(size int64) int64 { return size / 2 &^ (dio.BlockSize - 1) }
	size := s.size
	err := s.file.Allocate(0, size)
	for errors.Is(checkFull(err), ErrFull) && half(size) >= s.least {
		size = half(size)
		if err = s.file.Truncate(0); err == nil { // releases a partial allocation
			err = s.file.Allocate(0, size)
		}
	}
	if err == nil && size < s.size && half(size) >= s.least { // leaves space for snapshots and other programs
		size = half(size)
		err = s.file.Truncate(size)
	}
	s.made = size
	return err
}

// fail records err and removes the incomplete file. It does nothing if err is nil.
func (s *spare) fail(err error) {
	if err == nil {
		return
	}
	s.err = errors.Join(err, s.file.Close(), s.keeper.disk.Remove(s.path()))
	s.file = nil
}

// fill is a job that writes zeros up to the offset `end`.
func (s *spare) fill(end int64) {
	k := s.keeper
	if k.zeroFill == nil {
		k.zeroFill = dio.Aligned(fillBytes)
	}
	for end = min(end, s.made); s.err == nil && s.filled < end; {
		n := min(fillBytes, end-s.filled)
		s.fail(second(s.file.WriteAt(k.zeroFill[:n], s.filled)))
		s.filled += n
	}
}

// finish is a job that makes the file durable.
func (s *spare) finish() {
	if s.err != nil || s.ready.Load() {
		return
	}
	s.fail(s.file.Sync())
	if s.err == nil {
		s.fail(s.keeper.disk.SyncFolder(s.keeper.folder))
	}
	s.ready.Store(s.err == nil)
}

// discard removes an unused spare. The keeper must be idle.
func (s *spare) discard() error {
	if s.file == nil {
		return nil
	}
	err := errors.Join(s.file.Close(), s.keeper.disk.Remove(s.path()))
	s.file = nil
	return err
}

func second(_ int, err error) error { return err }
