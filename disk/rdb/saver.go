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

// ErrBusy means that a dump is being written.
var ErrBusy = errors.New("a dump is being written")

// ErrPartial means that the keyspace is incomplete, so its dump must not replace the last one.
var ErrPartial = errors.New("the data is incomplete")

// Keyspace is the source of a dump.
type Keyspace struct {
	Store     *slab.Store
	Objects   *object.Shared
	Changes   func() int64    // total number of changes so far
	Plain     func() bool     // do not compress strings
	Valkey    func() bool     // see Writer.UseValkeyFormat; may be nil
	Functions func() [][]byte // the libraries' code; may be nil
	UsedBytes func() int64
}

// A Saver writes a keyspace's dump file. It is safe for concurrent use.
type Saver struct {
	Keyspace  Keyspace
	File      func() (disk dio.FS, name string, err error)    // location of the dump file
	Whole     func(disk dio.FS, temporary, name string) error // called before a complete dump is renamed; may be nil
	Ended     func(State)                                     // called after a dump has succeeded or failed; may be nil
	IsPartial func() bool                                     // reports whether the keyspace is incomplete; may be nil

	writing sync.Mutex // held while a dump is being written
	mu      sync.Mutex
	state   State
	stop    bool
	ended   sync.WaitGroup
}

// State describes a Saver's dumps.
type State struct {
	Running bool // a background dump is in progress
	BeganMS int64
	Keys    int64 // keys written to the current dump

	SavedMS int64     // start time of the last successful dump; 0 if there is none
	Saved   time.Time // the same, for measuring its age
	Changes int64     // the change count at that time
	Tried   time.Time // end time of the last attempt
	Took    time.Duration
	Count   int64 // number of successful dumps
	Err     error // result of the last attempt
}

// State returns the current state.
func (s *Saver) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// Save writes a dump of the current state. `locked` means that the caller keeps all keys locked throughout.
func (s *Saver) Save(locked bool) error {
	if !s.writing.TryLock() {
		return ErrBusy
	}
	defer s.writing.Unlock()
	return s.save(s.Keyspace.Begin(nil, locked), locked, func() {})
}

// Start starts a dump in the background. If `locked` is true, the caller has locked all keys, and the dump captures the
// current state. Otherwise it captures a slightly later state.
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

// Stop cancels a background dump and prevents new ones. Save still works.
func (s *Saver) Stop() {
	s.mu.Lock()
	s.stop = true
	s.mu.Unlock()
	s.ended.Wait()
}

// GoOn allows background dumps again after Stop.
func (s *Saver) GoOn() {
	s.mu.Lock()
	s.stop = false
	s.mu.Unlock()
}

const (
	// A background dump alternates between scanning and pausing, so that it never delays a loop for longer than
	// walkFor.
	walkFor = 400 * time.Microsecond
	restFor = time.Millisecond // the runtime has no shorter sleep
	// oversleptMax limits how much lost time the dump makes up for at once.
	oversleptMax = 5 * time.Millisecond
	// busyFor is how long the dump waits for a locked key.
	busyFor = 20 * time.Microsecond
)

// newPacer returns the function that a background dump calls after each step. Between sleeps it yields its core to
// other threads, since the kernel often wakes an event loop on that core. On a busy machine sleeping and yielding take
// much longer than intended, so the dump skips them until it has caught up.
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
	began, isPartial := time.Now(), s.IsPartial != nil && s.IsPartial() // only now, because p may have begun late
	s.mu.Lock()
	if isPartial { // not recorded as a failure, which would stop writes
		s.state.Running = false
		s.mu.Unlock()
		return ErrPartial
	}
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
	x.Running, x.Took, x.Err, x.Tried = false, time.Since(began), err, time.Now()
	if err == nil {
		x.Count++
		x.SavedMS, x.Saved, x.Changes = x.BeganMS, began, p.changes
	}
	if s.Ended != nil {
		s.Ended(*x)
	}
	return err
}

// Reload writes a dump to memory and restores the selected keys from it. The caller must have locked all keys of the
// Space.
func (k *Keyspace) Reload(s *object.Space, selects func(name []byte) bool) error {
	var dump bytes.Buffer
	if err := k.Begin(&dump, true).Finish(true, func(int64, Progress) bool { return true }); err != nil {
		return err
	}
	r, err := NewReader(&dump, nil)
	for err == nil && r.Next() {
		if !selects(r.Name) {
			continue
		}
		s.Select(r.DB)
		if err = r.Restore(s); err == nil {
			err = s.End()
		}
	}
	return errors.Join(err, r.Err())
}

// writeFile writes a temporary file, and renames it to `name` once it is complete and durable.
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

// appender appends to a file and syncs it periodically.
type appender struct {
	file     dio.File
	at       int64
	unsynced int
}

// syncBytes is how much is written between syncs, so that the final sync is short.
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
