package sqlproxy

import (
	"cmp"
	"context"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A callOp is the operation of a call. Its values are sent between nodes. All calls are safe to retry.
type callOp uint8

const (
	callPing callOp = iota
	callOpen        // the stream then carries the requests of a session
	callGreet
	callAborted
	callLogin
	callKill
	callInterrupt
	callProcesses
	callDatabases
	callDescribe
	callShared
	callFetchShared
	callWriteGrants
	callTerm
	callLink // the stream then carries deliveries
	callQuestion
)

// noShard is the shard of a call that concerns a whole node.
const noShard = -1

// A serial identifies one attempt of a node to open a session or a link on another node. A node's serials increase.
type serial uint64

// A call is a message to a node outside of any session. It is encoded with gob, so fields can be added.
type call struct {
	Op     callOp
	Shard  int
	Access access

	Client       sql.Client
	DefaultShard int
	Open         int // number of open connections on the front
	Error        *errno.Error
	Kill         sql.Kill
	Object       sql.Object
	Digest       []byte
	Statements   []string
	Purpose      sql.Purpose
	Question     *sql.Question

	// A node of 1.0.0-rc1 neither sends nor reads the following fields.
	Serial  serial       // of this callOpen or callLink; for callInterrupt, of the session
	Request uint64       // for callInterrupt: the request's number within the session
	Serials []serial     // for callPing: the sessions and links that the caller serves for Node
	Hosted  bool         // for callKill: end the hosted sessions of a connection that its front does not have
	Node    route.NodeID // another node may have taken its address
}

// An answer is the result of a call.
type answer struct {
	Unavailable bool
	Error       *errno.Error

	Term      uint64
	Greeting  mysql.Greeting
	Login     *accounts.Login
	Processes []infoschema.Process
	Databases []infoschema.Database
	Columns   []string
	Exists    bool
	Shared    []byte
	Receipt   sql.Receipt
	Answer    sql.Answer
	Serial    serial   // repeats that of a callOpen, unless the node ignores serials
	Closed    []serial // those of call.Serials that the node no longer uses
	Left      []serial // those whose client has disconnected during a command
}

func (a *answer) setError(err error) {
	a.Error, _ = err.(*errno.Error)
	a.Unavailable = err != nil && (a.Error == nil || isLost(err) || err == error(sql.ErrOutcomeUnknown))
}

func (a *answer) err() error {
	switch {
	case a.Unavailable:
		return errUnavailable
	case a.Error != nil:
		return a.Error
	}
	return nil
}

// call sends a call to a node, which may be this one. Any error that is not a MySQL error can be retried.
func (f *Front) call(ctx context.Context, node route.NodeID, q *call) (*answer, error) {
	if node == f.config.Self {
		a := &answer{}
		a.setError(f.answer(ctx, q, a))
		return a, a.err()
	}
	s, a, err := f.exchange(ctx, node, q)
	if err != nil {
		return nil, err
	}
	f.peers.release(s)
	return a, a.err()
}

// exchange sends a call to another node, and returns the stream that it used.
func (f *Front) exchange(ctx context.Context, node route.NodeID, q *call) (*stream, *answer, error) {
	var w watched
	if q.Shard != noShard && q.Access == onLeader {
		_, term := f.config.Directory.Leader(q.Shard)
		w = watched{shard: q.Shard, term: term, leads: true}
	}
	for {
		if q.Op == callOpen || q.Op == callLink {
			q.Serial = serial(f.lastSerial.Add(1))
			w.serial = q.Serial
		}
		s, reused, err := f.peers.acquire(ctx, node, w)
		if err != nil {
			return nil, nil, err
		}
		stop := context.AfterFunc(ctx, s.close)
		a := &answer{}
		if err = s.sendObject(frameCall, q); err == nil {
			err = s.receiveObject(frameAnswer, a)
		}
		if stop() && err == nil {
			return s, a, nil
		}
		givenUp := s.closed.Load() || ctx.Err() != nil
		s.close()
		if f.peers.release(s); !reused || givenUp {
			return nil, nil, errUnavailable
		}
		f.peers.closeIdle(node) // the node has restarted since the idle streams were last used
	}
}

// open opens a session on a node, which may be this one. The callback `abort` closes the client's connection.
func (f *Front) open(ctx context.Context, node route.NodeID, q *call, abort func()) (*attachment, error) {
	attached := &attachment{node: node, shard: q.Shard, statements: map[uint64]bool{}}
	if node == f.config.Self {
		h, err := f.host(ctx, node, q, abort)
		if err != nil {
			return nil, err
		}
		attached.link, attached.term = h, h.replica.term
		return attached, nil
	}
	s, a, err := f.exchange(ctx, node, q)
	if err != nil {
		return nil, err
	}
	if err := a.err(); err != nil {
		f.peers.release(s)
		return nil, err
	}
	f.peers.watch(s, watched{shard: q.Shard, term: a.Term, leads: q.Access == onLeader, session: true, serial: q.Serial})
	attached.serial = a.Serial
	attached.link, attached.term = &remote{front: f, stream: s, key: hostedKey{q.Shard, q.Client.ID}, serial: q.Serial}, a.Term
	return attached, nil
}

// answer executes any call except callOpen and callLink.
func (f *Front) answer(ctx context.Context, q *call, a *answer) error {
	switch q.Op {
	case callPing:
		f.answerProbe(q, a)
		return nil
	case callKill:
		if q.Hosted {
			return f.killHosted(q.Kill)
		}
		return f.kill(q.Kill)
	case callProcesses:
		a.Processes = f.processes()
		return nil
	case callInterrupt:
		f.mu.Lock()
		h := f.hosted[hostedKey{q.Shard, q.Client.ID}]
		f.mu.Unlock()
		switch {
		case h != nil && q.Serial == 0:
			h.interrupt()
		case h != nil && q.Serial == h.serial:
			h.interruptRequest(q.Request)
		}
		return nil
	}
	l, err := f.enter(ctx, q.Shard, q.Access)
	if err != nil {
		return err
	}
	return f.answerOnReplica(ctx, l, q, a)
}

func (f *Front) answerOnReplica(ctx context.Context, l local, q *call, a *answer) (err error) {
	switch q.Op {
	case callGreet:
		a.Greeting, err = l.engine.Greet(q.Client.Host, q.Client.IP, q.Open)
	case callAborted:
		var why error
		if q.Error != nil {
			why = q.Error
		}
		l.engine.Aborted(q.Client.Host, q.Client.IP, why)
	case callTerm:
		a.Term = l.term
	case callLogin:
		a.Login = findAccount(l.engine, &q.Client)
	case callDatabases:
		a.Databases, err = l.engine.SQL().Databases()
	case callDescribe:
		a.Columns, a.Exists = l.engine.SQL().Describe(q.Object)
	case callQuestion:
		a.Answer, err = l.engine.SQL().Answer(cmp.Or(q.Question, &sql.Question{}))
	case callShared:
		a.Shared = sharedUnless(l.engine.SQL(), q.Digest)
	case callFetchShared:
		err = f.fetchShared(ctx, q.Shard, l)
	case callWriteGrants:
		if err = l.engine.SQL().WriteGrantTables(q.Statements); err == nil {
			f.pushShared()
		}
	default:
		err = errno.New(errno.UnknownComError)
	}
	return err
}
