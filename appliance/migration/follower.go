package migration

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire/redis/replication"
)

// Follower makes a server replicate a master, for REPLICAOF. As in Redis, the server's data is removed when the
// master's dump arrives.
type Follower struct {
	Source    func(host string, port int) Endpoint // returns the master, with its credentials
	Target    func() (Endpoint, error)             // returns the server itself, with its credentials
	Port      int                                  // the port announced to the master
	SyncLog   func() error                         // see Config
	BeginLoad func() error                         // see Config
	EndLoad   func() error                         // see Config
	Spool     string
	Note      func(string)

	mu       sync.Mutex
	stop     context.CancelFunc
	ended    chan struct{} // closed when the latest run ends; nil: there was none
	progress *Progress     // of the latest run; nil: the server is no replica
	isFormer bool          // `progress` belongs to the previous master
}

// Follow implements replica.Follower. Replication from any previous master ends first.
func (f *Follower) Follow(host string, port int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isFormer = true; f.stop != nil {
		f.stop()
	}
	ctx, stop := context.WithCancel(context.Background())
	before, ended := f.ended, make(chan struct{})
	f.stop, f.ended = stop, ended
	go func() { // ends when `stop` is called
		defer close(ended)
		if before != nil {
			<-before
		}
		f.run(ctx, func() Endpoint { return f.Source(host, port) })
	}()
}

// End implements replica.Follower.
func (f *Follower) End() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stop != nil {
		f.stop()
	}
	f.stop, f.progress = nil, nil
	return f.ended
}

// Status implements replica.Follower.
func (f *Follower) Status() replication.FollowerStatus {
	f.mu.Lock()
	p, isFormer := f.progress, f.isFormer
	f.mu.Unlock()
	if p == nil {
		return replication.FollowerStatus{Offset: -1}
	}
	following := p.Following.Load()
	syncing := p.Syncing.Load() && !following
	return replication.FollowerStatus{Syncing: syncing, Loading: syncing && p.Loading.Load(), Up: following && p.Linked.Load() && !isFormer,
		Offset: p.Offset.Load(), LostAt: p.LostAt.Load(), MasterID: p.SourceID.Load()}
}

// nextProgress returns the Progress of a new run. The replica still has the data that the last run, which may be nil,
// has left.
func nextProgress(last *Progress) *Progress {
	p := &Progress{}
	if p.Offset.Store(-1); last != nil {
		p.Offset.Store(last.Offset.Load())
		p.LostAt.Store(last.LostAt.Load())
	}
	return p
}

// refusedRetryEvery is the retry interval if the target cannot hold the master's data. Each attempt makes the master
// write a dump.
const refusedRetryEvery = 30 * time.Second

// run replicates until ctx ends. If the master no longer has the missed changes, the follower starts a full sync.
func (f *Follower) run(ctx context.Context, source func() Endpoint) {
	said := ""
	for ctx.Err() == nil {
		f.mu.Lock()
		p := nextProgress(f.progress)
		if ctx.Err() == nil { // otherwise a new run has started
			f.progress, f.isFormer = p, false
		}
		f.mu.Unlock()
		master := source() // the password may have changed
		target, err := f.Target()
		if err == nil {
			err = Run(ctx, Config{Source: master, Target: target, Replace: true, Port: f.Port, SyncLog: f.SyncLog, BeginLoad: f.BeginLoad, EndLoad: f.EndLoad, Spool: f.Spool, Note: f.Note}, p)
		}
		if err != nil && !errors.Is(err, context.Canceled) && err.Error() != said {
			said = err.Error()
			if errors.Is(err, errLogin) {
				f.Note("Unable to AUTH to MASTER: " + said) // Redis's words
			} else if errors.Is(err, ErrLost) {
				f.Note("the master " + master.Address + " cannot resume, so a full synchronization follows")
			} else {
				f.Note("the master " + master.Address + " is not followed: " + said)
			}
		}
		p.Syncing.Store(false)
		p.Linked.Store(false)
		wait := retryEvery
		if errors.Is(err, ErrNotHeld) {
			wait = refusedRetryEvery
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}
