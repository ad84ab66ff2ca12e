package sqlproxy

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// questionTimeout is long enough to list the columns of all tables in a shard.
const questionTimeout = 5 * time.Minute

// Cluster returns the interface through which this node's replicas reach other shards.
func (f *Front) Cluster() sql.Cluster { return shards{f} }

// shards implements sql.Cluster.
type shards struct{ *Front }

func (f shards) Placement() sql.Placement { return f.config.Directory.Placement() }

func (f shards) Shards(database string) []int {
	d := f.config.Directory
	if database == "" {
		if d.Spreads() {
			f.refresh()
		}
		return d.Shards()
	}
	shard, _ := d.ShardOf(database)
	if !f.hasShard(shard) {
		if f.refresh(); !f.hasShard(shard) {
			return nil
		}
	}
	return []int{shard}
}

func (f shards) ShareAccounts() { f.pushShared() }

// untilKilled returns a search and a context that both end when the channel is closed.
func (f shards) untilKilled(shard int, killed <-chan struct{}) (search, context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(f.ctx, questionTimeout)
	want := search{shard: shard, stop: new(atomic.Bool)}
	go func() {
		select {
		case <-killed:
			want.stop.Store(true)
			cancel()
		case <-ctx.Done():
		}
	}()
	return want, ctx, cancel
}

func (f shards) Describe(shard int, o sql.Object, killed <-chan struct{}) (columns []string, exists bool) {
	want, _, cancel := f.untilKilled(shard, killed)
	defer cancel()
	a, err := f.ask(want, call{Op: callDescribe, Object: o})
	if err != nil {
		return nil, false
	}
	return a.Columns, a.Exists
}

// Ask sends a question to a shard. It first finds a responsive replica, because the answer itself may take far longer
// than callTimeout.
func (f shards) Ask(shard int, q *sql.Question, killed <-chan struct{}) (*sql.Answer, error) {
	want, ctx, cancel := f.untilKilled(shard, killed)
	defer cancel()
	if q.AnyReplica {
		want.access = onCurrentReplica
	}
	var a *answer
	err := f.reach(want, func(brief context.Context, node route.NodeID, _ int, access access) (err error) {
		if _, err = f.call(brief, node, &call{Op: callTerm, Shard: shard, Access: access}); err == nil {
			a, err = f.call(ctx, node, &call{Op: callQuestion, Shard: shard, Access: access, Question: q})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return &a.Answer, nil
}

func (f shards) OpenLink(ctx context.Context, shard int, purpose sql.Purpose) (link sql.Link, err error) {
	bootstrap, cancel := context.WithTimeout(ctx, bootstrapTimeout)
	defer cancel()
	if err := f.config.Directory.Bootstrap(bootstrap, shard); err != nil {
		return nil, errors.Join(sql.ErrLinkLost, err)
	}
	var stop atomic.Bool
	defer context.AfterFunc(ctx, func() { stop.Store(true) })()
	q := &call{Op: callLink, Shard: shard, Purpose: purpose}
	var sever func()
	err = f.reach(search{shard: shard, stop: &stop}, func(ctx context.Context, node route.NodeID, _ int, _ access) (err error) {
		link, sever, err = f.openLink(ctx, node, q)
		return err
	})
	if e, ok := err.(*errno.Error); ok && e.Code == errno.GetTemporaryErrmsg {
		return nil, errors.Join(sql.ErrLinkLost, err)
	}
	if err != nil {
		return nil, err
	}
	return boundLink{link, context.AfterFunc(ctx, sever)}, nil
}

// openLink returns a link to a node, which may be this one. Any goroutine may close the link by calling the returned
// function.
func (f *Front) openLink(ctx context.Context, node route.NodeID, q *call) (_ sql.Link, sever func(), err error) {
	if node == f.config.Self {
		r, _, err := f.openReceiver(ctx, q)
		if err != nil {
			return nil, nil, err
		}
		return r, r.Close, nil
	}
	s, a, err := f.exchange(ctx, node, q)
	if err != nil {
		return nil, nil, err
	}
	if err := a.err(); err != nil {
		f.peers.release(s)
		return nil, nil, err
	}
	f.peers.watch(s, watched{shard: q.Shard, term: a.Term, leads: true, session: true, serial: q.Serial})
	return remoteLink{f, s}, s.close, nil
}

func (f *Front) openReceiver(ctx context.Context, q *call) (r *sql.Receiver, term uint64, err error) {
	l, err := f.enter(ctx, q.Shard, onLeader)
	if err == nil {
		r, err = l.engine.SQL().OpenReceiver(q.Purpose)
	}
	if isLost(err) {
		err = errUnavailable
	}
	return r, l.term, err
}

// serveLink answers callLink, and then passes deliveries to the receiver until the stream ends.
func (f *Front) serveLink(ctx context.Context, s *stream, q *call) error {
	var a answer
	r, term, err := f.openReceiver(ctx, q)
	if a.setError(err); err != nil {
		return s.sendObject(frameAnswer, &a)
	}
	defer r.Close()
	defer context.AfterFunc(f.ctx, r.Close)()
	defer f.registerLink(s, q.Serial)()
	for a.Term = term; ; {
		var d sql.Delivery
		if err = s.sendObject(frameAnswer, &a); err == nil {
			err = s.receiveObject(frameCall, &d)
		}
		if err != nil {
			return err
		}
		a = answer{}
		receipt, err := r.Send(&d)
		if a.setError(err); err == error(sql.ErrLinkLost) {
			a.Unavailable = true
		} else {
			a.Receipt = *receipt
		}
	}
}

// registerLink arranges for a stream to be closed if the node at the other end dies or gives it up, so that the
// stream's receiver releases its locks.
func (f *Front) registerLink(s *stream, opened serial) (done func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.links[s] = opened
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.links, s)
	}
}

func (f *Front) closeLinksOf(node route.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for s := range f.links {
		if s.node == node {
			s.close()
		}
	}
}

// A boundLink is a link that closes when its context ends.
type boundLink struct {
	sql.Link
	unbind func() bool
}

func (l boundLink) Close() {
	l.unbind()
	l.Link.Close()
}

// A remoteLink is a sql.Link on a stream.
type remoteLink struct {
	front  *Front
	stream *stream
}

func (l remoteLink) Send(d *sql.Delivery) (*sql.Receipt, error) {
	var a answer
	if l.stream.sendObject(frameCall, d) != nil || l.stream.receiveObject(frameAnswer, &a) != nil || a.Unavailable {
		l.stream.close()
		return nil, sql.ErrLinkLost
	}
	return &a.Receipt, a.err()
}

func (l remoteLink) Close() {
	l.stream.close()
	l.front.peers.release(l.stream)
}
