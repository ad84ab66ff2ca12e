package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// ErrBusy: a dump is being written.
var ErrBusy = errors.New("a dump is being written")

// Keyspace is what a dump is made of.
type Keyspace struct {
	Store     *slab.Store
	Objects   *object.Shared
	Changes   func() int64    // that there ever were
	Plain     func() bool     // strings are not packed
	Valkey    func() bool     // see Writer.UseValkeyFormat; nil: never
	Functions func() [][]byte // libraries' code; nil: there are none
	UsedBytes func() int64
}

// A Saver keeps a keyspace's dump file. Any goroutine may use it.
type Saver struct {
	Keyspace Keyspace
	File     func() (disk dio.FS, name string, err error)    // where the dump is
	Whole    func(disk dio.FS, temporary, name string) error // called before a dump that is whole gets its name; may be nil
	Ended    func(State)                                     // called when one was written, or failed; may be nil

	writing sync.Mutex // by who writes
	mu      sync.Mutex
	state   State
	stop    bool
	ended   sync.WaitGroup
}

// State is what is known of a Saver's dumps.
type State struct {
	Running bool // in the background
	BeganMS int64
	Keys    int64 // that are in the one which is written

	SavedMS int64 // when the last one began that was written; 0: none
	Changes int64 // that there were then
	TriedMS int64 // when the last one ended, written or not
	Took    time.Duration
	Count   int64 // that were written
	Err     error // of the last one
}

// State returns it.
func (s *Saver) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// Save writes a dump of this moment. locked: the caller holds all keys throughout.
func (s *Saver) Save(locked bool) error {
	if !s.writing.TryLock() {
		return ErrBusy
	}
	defer s.writing.Unlock()
	return s.save(s.Keyspace.Begin(nil, locked), locked, func() {})
}

// Start has a dump written in the background. locked: the caller has locked all keys, and the dump is of this moment.
// Otherwise it is of a moment soon after.
func (s *Saver) Start(locked bool) error {
	if !s.writing.TryLock() {
		return ErrBusy
	}
	s.mu.Lock()
	if s.stop {
		s.mu.Unlock()
		s.writing.Unlock()
		return ErrBusy
	}
	s.state.Running = true
	s.ended.Add(1)
	s.mu.Unlock()
	var p *Pass
	if locked {
		p = s.Keyspace.Begin(nil, true)
	}
	go func() {
		defer s.ended.Done()
		defer s.writing.Unlock()
		if p == nil {
			p = s.Keyspace.Begin(nil, false)
		}
		s.save(p, false, newPacer())
	}()
	return nil
}

// Stop ends a dump that is being written in the background, and lets none begin. Save still works.
func (s *Saver) Stop() {
	s.mu.Lock()
	s.stop = true
	s.mu.Unlock()
	s.ended.Wait()
}

// GoOn ends Stop.
func (s *Saver) GoOn() {
	s.mu.Lock()
	s.stop = false
	s.mu.Unlock()
}

const (
	// A dump in the background walks and rests, so that no loop waits behind it for longer.
	walkFor = 400 * time.Microsecond
	restFor = time.Millisecond // the runtime has no shorter sleep
	// oversleptMax bounds what it makes up for at once.
	oversleptMax = 5 * time.Millisecond
	// busyFor is how long it waits for a key that is locked.
	busyFor = 20 * time.Microsecond
)

// newPacer returns the function that a dump in the background calls after each step. Between two sleeps it offers its
// core to other threads, since the kernel often wakes an event loop there. On a busy machine both take much longer than
// they should, so the dump omits them until it has made up for that.
func newPacer() (rest func()) {
	since, overslept := time.Now(), time.Duration(0)
	return func() {
		began := time.Now()
		switch {
		case began.Sub(since) < walkFor:
			if overslept < restFor {
				yieldCore()
				took := time.Since(began)
				since, overslept = since.Add(took), min(overslept+took, oversleptMax)
			}
			return
		case overslept > restFor:
			overslept -= restFor
			runtime.Gosched()
		default:
			time.Sleep(restFor)
			overslept = min(time.Since(began)-restFor, oversleptMax)
		}
		since = time.Now()
	}
}

func (s *Saver) save(p *Pass, locked bool, rest func()) error {
	defer p.Close()
	began := time.Now()
	s.mu.Lock()
	s.state.BeganMS, s.state.Keys = p.beganMS, 0
	s.mu.Unlock()
	disk, name, err := s.File()
	if err == nil {
		err = s.writeFile(disk, name, func(out io.Writer) error {
			p.w.out = out
			return p.Finish(locked, func(keys int64, progress Progress) bool {
				s.mu.Lock()
				s.state.Keys = keys
				stop := s.stop && s.state.Running
				s.mu.Unlock()
				switch progress {
				case Going:
					rest()
				case Busy:
					time.Sleep(busyFor)
				}
				return !stop
			})
		})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	x := &s.state
	x.Running, x.Took, x.Err, x.TriedMS = false, time.Since(began), err, time.Now().UnixMilli()
	if err == nil {
		x.Count++
		x.SavedMS, x.Changes = x.BeganMS, p.changes
	}
	if s.Ended != nil {
		s.Ended(*x)
	}
	return err
}

// Reload writes a dump to memory and gives every key what that has. The caller has locked all keys of the Space.
func (k *Keyspace) Reload(s *object.Space) error {
	var dump bytes.Buffer
	if err := k.Begin(&dump, true).Finish(true, func(int64, Progress) bool { return true }); err != nil {
		return err
	}
	r, err := NewReader(&dump, nil)
	for err == nil && r.Next() {
		s.Select(r.DB)
		if err = r.Restore(s); err == nil {
			err = s.End()
		}
	}
	return errors.Join(err, r.Err())
}

// writeFile writes a file that is there when it is whole and durable, and not before.
func (s *Saver) writeFile(disk dio.FS, name string, write func(io.Writer) error) error {
	temporary := fmt.Sprintf("temp-%d.rdb", os.Getpid())
	if err := disk.Remove(temporary); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	f, err := disk.Open(temporary, dio.New)
	if err != nil {
		return err
	}
	err = write(&appender{file: f})
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil && s.Whole != nil {
		err = s.Whole(disk, temporary, name)
	}
	if err == nil {
		err = disk.Rename(temporary, name)
	}
	if err != nil {
		return errors.Join(err, disk.Remove(temporary))
	}
	return disk.SyncFolder(".")
}

// appender writes at a file's end, and has what came before written meanwhile.
type appender struct {
	file     dio.File
	at       int64
	unsynced int
}

// syncBytes is synced at a time, so that the end has not all to do.
const syncBytes = 32 << 20

func (a *appender) Write(b []byte) (int, error) {
	n, err := a.file.WriteAt(b, a.at)
	a.at += int64(n)
	if a.unsynced += n; err == nil && a.unsynced >= syncBytes {
		a.unsynced = 0
		err = a.file.Sync()
	}
	return n, err
}
