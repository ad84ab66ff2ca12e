package migration

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire/redis/replication"
)

// Follower has a server follow a master, for REPLICAOF. What the server had is removed when the master's dump
// comes, as Redis does.
type Follower struct {
	Source  func(host string, port int) Endpoint // with the login there
	Target  func() (Endpoint, error)             // the server itself, likewise
	Port    int                                  // where its clients find it, for the master to tell
	SyncLog func() error                         // see Config
	Spool   string
	Note    func(string)

	mu       sync.Mutex
	stop     context.CancelFunc
	ended    chan struct{} // when the last one is done; nil: there was none
	progress *Progress     // of the one that runs; nil: none does
}

// Follow implements replica.Follower. A master that was followed before has the last word first.
func (f *Follower) Follow(host string, port int) {
	f.End()
	f.mu.Lock()
	defer f.mu.Unlock()
	ctx, stop := context.WithCancel(context.Background())
	before, ended := f.ended, make(chan struct{})
	f.stop, f.ended = stop, ended
	go func() { // ends with stop
		defer close(ended)
		if before != nil {
			<-before
		}
		f.run(ctx, func() Endpoint { return f.Source(host, port) })
	}()
}

// End implements replica.Follower.
func (f *Follower) End() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stop != nil {
		f.stop()
	}
	f.stop, f.progress = nil, nil
}

// Status implements replica.Follower.
func (f *Follower) Status() replication.FollowerStatus {
	f.mu.Lock()
	p := f.progress
	f.mu.Unlock()
	if p == nil {
		return replication.FollowerStatus{Offset: -1}
	}
	following := p.Following.Load()
	return replication.FollowerStatus{Syncing: p.Syncing.Load() && !following, Loading: p.Loading.Load() && !following, Up: following && p.Linked.Load(), Offset: p.Offset.Load()}
}

// refusedRetryEvery is the pause after a master whose data cannot be held: each attempt costs it a dump.
const refusedRetryEvery = 30 * time.Second

// run follows until ctx ends. When too much was missed it begins again.
func (f *Follower) run(ctx context.Context, source func() Endpoint) {
	said := ""
	for ctx.Err() == nil {
		p := &Progress{}
		p.Offset.Store(-1)
		f.mu.Lock()
		if ctx.Err() == nil { // else another one has begun
			f.progress = p
		}
		f.mu.Unlock()
		master := source() // whose password may be another one by now
		target, err := f.Target()
		if err == nil {
			err = Run(ctx, Config{Source: master, Target: target, Replace: true, Port: f.Port, SyncLog: f.SyncLog, Spool: f.Spool, Note: f.Note}, p)
		}
		if err != nil && !errors.Is(err, context.Canceled) && err.Error() != said {
			said = err.Error()
			if errors.Is(err, errLogin) {
				f.Note("Unable to AUTH to MASTER: " + said) // Redis's words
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
