package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/slab/object"
)

// ErrBusy: a dump is being written.
var ErrBusy = errors.New("a dump is being written")

// Keyspace is what a dump is made of.
type Keyspace struct {
	Walk      func() *object.Walker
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

// Save writes a dump. locked: the caller has locked all keys, and the dump is that moment's. Otherwise
// each key is as it was when the walk came there.
func (s *Saver) Save(locked bool) error {
	if !s.writing.TryLock() {
		return ErrBusy
	}
	defer s.writing.Unlock()
	return s.save(locked, func() {})
}

// Start has a dump written meanwhile.
func (s *Saver) Start() error {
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
	go func() {
		defer s.ended.Done()
		defer s.writing.Unlock()
		since := time.Now()
		s.save(false, func() {
			if time.Since(since) >= walkFor {
				time.Sleep(restFor)
				since = time.Now()
			}
		})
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
	walkFor = 200 * time.Microsecond
	restFor = 300 * time.Microsecond
	// walkBuckets are some 100 keys.
	walkBuckets = 16
)

func (s *Saver) save(locked bool, rest func()) error {
	began, changes := time.Now(), s.Keyspace.Changes()
	s.mu.Lock()
	s.state.BeganMS, s.state.Keys = began.UnixMilli(), 0
	s.mu.Unlock()
	disk, name, err := s.File()
	if err == nil {
		err = s.writeFile(disk, name, func(out io.Writer) error {
			return s.Keyspace.Write(out, locked, func(keys int64) bool {
				s.mu.Lock()
				s.state.Keys = keys
				stop := s.stop && s.state.Running
				s.mu.Unlock()
				rest()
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
		x.SavedMS, x.Changes = x.BeganMS, changes
	}
	if s.Ended != nil {
		s.Ended(*x)
	}
	return err
}

// errStopped: the server stops.
var errStopped = errors.New("rdb: stopped")

// Write writes a dump of all keys. between is called now and then, with no key locked but by the caller,
// and ends it by false.
func (k *Keyspace) Write(out io.Writer, locked bool, between func(keys int64) bool) error {
	for p := k.Begin(out); ; {
		done, err := p.Step(locked)
		goOn := between(p.w.Keys)
		switch {
		case done || err != nil:
			return err
		case !goOn:
			return errStopped
		}
	}
}

// Reload writes a dump to memory and gives every key what that has. The caller has locked all keys of the Space.
func (k *Keyspace) Reload(s *object.Space) error {
	var dump bytes.Buffer
	if err := k.Write(&dump, true, func(int64) bool { return true }); err != nil {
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

// A Pass writes a dump step by step.
type Pass struct {
	w      *Writer
	walker *object.Walker
	nowMS  int64
}

// Begin begins a dump of all keys.
func (k *Keyspace) Begin(out io.Writer) *Pass {
	p := &Pass{w: NewWriter(out), walker: k.Walk(), nowMS: time.Now().UnixMilli()}
	p.w.Plain = k.Plain()
	if k.Valkey != nil && k.Valkey() {
		p.w.UseValkeyFormat()
	}
	p.w.StandardFields(p.nowMS/1000, k.UsedBytes())
	if k.Functions != nil {
		for _, code := range k.Functions() {
			p.w.Function(code)
		}
	}
	return p
}

// Step adds some 100 keys, writes when there is enough, and reports whether that was all.
func (p *Pass) Step(locked bool) (done bool, err error) {
	w := p.w
	if p.walker.Next(p.nowMS, walkBuckets, locked, func(v *object.View) bool {
		if w.Full() {
			return false
		}
		w.Add(v)
		return true
	}) {
		return true, w.Close()
	}
	if w.Full() {
		err = w.Flush()
	}
	return false, err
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
