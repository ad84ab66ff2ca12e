package sqlproxy

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/wire/mysql"
)

const (
	// interruptEvery is the interval between interrupts of a session that must end. One interrupt is not enough,
	// because a statement may just be starting.
	interruptEvery = 50 * time.Millisecond
	// abortAfter is how long a session may stay blocked on a client that is not reading, once the session has been told to
	// end. Such a session may hold locks that a new leader needs.
	abortAfter = 3 * time.Second
	// occupiedAfter is the age at which a transaction is no longer expected to finish during a planned leadership
	// transfer.
	occupiedAfter = time.Second
	// scratchMax is the largest buffer that a connection keeps between two commands.
	scratchMax = 32 << 10
)

// A backend is a session of an Engine.
type backend interface {
	mysql.Session
	mysql.MasterSession
	Route(router sql.Router, shard, defaultShard int) *sql.Route
	MayShutDown() error
}

type hostedKey struct {
	shard int
	id    uint64
}

// The type `hosted` is a client's session on one of this node's replicas. If the client is also on this node, the
// hosted session serves directly as the client's link. The type is also the results.Output and the sql.Router of the
// session's statements.
type hosted struct {
	front   *Front
	replica local
	key     hostedKey
	from    route.NodeID // the client's node
	serial  serial       // 0 if that is this node, or a node of 1.0.0-rc1
	client  sql.Client
	abort   func() // aborts a command that is waiting for its client

	dropped    atomic.Bool             // the replica has asked the session to end
	killed     atomic.Bool             // by KILL CONNECTION, which has bypassed the front; the front must not repeat a command
	clientLeft atomic.Bool             // according to its front, which is another node
	running    atomic.Pointer[backend] // the session that the method `interrupt` acts on

	requestsMu sync.Mutex // keeps the next request from beginning during an interrupt
	requests   uint64     // how many have begun

	pinned atomic.Bool
	began  atomic.Int64 // when the current transaction was first seen, in Unix milliseconds; 0 if there is no transaction

	mu         sync.Mutex // held during a command
	session    backend    // nil once the session is closed
	route      *sql.Route
	statements map[uint64]mysql.Statement
	unexclude  func() // not nil for the console's session

	request    *request
	to         receiver
	announced  bool // the current statement has announced a write, and must not be retried
	unshared   bool // the session has run a SET GLOBAL that may not have been replicated
	reply      reply
	changes    []byte
	parameters []values.Value
}

// host opens a session on one of this node's replicas.
func (f *Front) host(ctx context.Context, from route.NodeID, q *call, abort func()) (*hosted, error) {
	l, err := f.enter(ctx, q.Shard, q.Access)
	if err != nil {
		return nil, err
	}
	h := &hosted{front: f, replica: l, key: hostedKey{q.Shard, q.Client.ID}, from: from, serial: q.Serial, client: q.Client, abort: abort, statements: map[uint64]mysql.Statement{}}
	c := &h.client
	if from != f.config.Self {
		c.HasLeft = h.clientLeft.Load
	}
	if c.ReadOnly = q.Access != onLeader; c.AllPrivileges { // the leader does not rely on the front's check
		login := l.engine.Login(c.User, c.Host, c.IP)
		c.AllPrivileges = login != nil && login.SkipGrants
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := f.register(h); err != nil {
		return nil, err
	}
	opened, err := l.engine.Connect(c, h.hangUp)
	if err != nil {
		f.unregister(h)
		if isLost(err) {
			return nil, errUnavailable
		}
		return nil, err
	}
	session := opened.(backend)
	h.session, h.route = session, session.Route(h, q.Shard, q.DefaultShard)
	h.running.Store(&session)
	return h, nil
}

// register records a hosted session. It first waits until any earlier session of the same connection has ended, because
// a server identifies sessions by their connection ID.
func (f *Front) register(h *hosted) error {
	for {
		f.mu.Lock()
		earlier := f.hosted[h.key]
		closed := f.ctx.Err() != nil
		if earlier == nil && !closed {
			f.hosted[h.key] = h
		}
		f.mu.Unlock()
		switch {
		case closed:
			return errUnavailable
		case earlier == nil:
			return nil
		case earlier.from != h.from:
			return temporaryError("Another node has given the same ID to a connection; please reconnect")
		case earlier.serial > h.serial: // the network has delayed an attempt that the front has given up
			return errUnavailable
		}
		earlier.dropped.Store(true)
		earlier.drop()
	}
}

func (f *Front) unregister(h *hosted) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hosted[h.key] == h {
		delete(f.hosted, h.key)
	}
}

// hangUp ends the session soon, but leaves the client's connection open. It never blocks.
func (h *hosted) hangUp() {
	if !h.dropped.Swap(true) {
		go h.drop()
	}
}

// drop closes the session as soon as its command has ended.
func (h *hosted) drop() {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		h.close(false)
	}()
	ticker := time.NewTicker(interruptEvery)
	defer ticker.Stop()
	for waited := time.Duration(0); ; waited += interruptEvery {
		if h.interrupt(); waited == abortAfter {
			h.abort()
		}
		select {
		case <-closed:
			return
		case <-ticker.C:
		}
	}
}

func (h *hosted) sever() { h.hangUp() }

func (h *hosted) interrupt() {
	if s := h.running.Load(); s != nil {
		(*s).Interrupt()
	}
}

func (h *hosted) interruptRequest(n uint64) error {
	h.requestsMu.Lock()
	defer h.requestsMu.Unlock()
	if h.requests == n {
		h.interrupt()
	}
	return nil
}

func (h *hosted) close(aborted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.session == nil {
		return
	}
	for _, p := range h.statements {
		p.Close()
	}
	if h.unexclude != nil {
		h.unexclude()
	}
	h.client.Aborted = aborted
	h.session.Close()
	h.session, h.route, h.statements = nil, nil, nil
	h.running.Store(nil)
	h.front.unregister(h)
}

// isLost reports whether an error says that the replica no longer leads, and that the statement has committed nothing.
func isLost(err error) bool {
	return errors.Is(err, sql.ErrNotLeader) || errors.Is(err, sql.ErrRolledBack)
}

func (h *hosted) do(q *request, to receiver) *reply {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.requestsMu.Lock()
	h.requests++
	h.requestsMu.Unlock()
	r := &h.reply
	if *r = (reply{outcome: lost}); h.session == nil || h.dropped.Load() {
		if h.killed.Load() {
			r.outcome = unknown
		}
		return r
	}
	h.request, h.to, h.announced = q, to, false
	if q.op == opCloseStatement || q.op == opImport {
		r.err = h.runOwn(q)
	} else {
		h.prepareClient(q)
		r.err = h.run(q, r)
		h.publish()
	}
	h.request, h.to = nil, nil
	var hasMoved bool
	switch r.move, hasMoved = h.route.TakeMove(); {
	case r.err != nil && errors.Is(r.err, sql.ErrOutcomeUnknown), h.unshared, h.killed.Load():
		r.outcome = unknown
	case r.err != nil && isLost(r.err), h.dropped.Load() && !h.announced: // an interrupted SLEEP() or GET_LOCK() returns no error
		r.outcome = lost
	case hasMoved && !(q.op == opLoggedIn && h.announced): // init_connect would be repeated from its start
		r.outcome, r.settings, r.state = moved, h.session.Settings(), h.route.EndStatement()
	case q.op == opCloseStatement || q.op == opImport:
		r.outcome = done
	default:
		r.outcome = done
		h.measure(&r.progress)
	}
	return r
}

// measure records the session's state in p.
func (h *hosted) measure(p *progress) {
	p.settings, p.state, p.changes = h.session.Settings(), h.route.EndStatement(), h.route.AppendChanges(h.changes[:0])
	if cap(p.changes) <= scratchMax {
		h.changes = p.changes
	}
	if p.state.Pinned != h.pinned.Load() {
		h.pinned.Store(p.state.Pinned)
	}
	switch inTransaction, began := p.state.Transaction > sql.Begun, h.began.Load(); {
	case inTransaction && began == 0:
		h.began.Store(time.Now().UnixMilli())
	case !inTransaction && began != 0:
		h.began.Store(0)
	}
}

// Occupied reports whether transferring a shard that this node leads would probably cause an error for a client. That
// is so if a client holds locks or temporary tables, or has a long-running transaction or statement.
func (f *Front) Occupied(shard int) bool {
	long := time.Now().Add(-occupiedAfter)
	leading := map[uint64]bool{}
	for _, h := range f.allHosted() {
		if h.key.shard != shard || h.replica.term == 0 {
			continue
		}
		if began := h.began.Load(); h.pinned.Load() || began != 0 && began < long.UnixMilli() {
			return true
		}
		leading[h.key.id] = true
	}
	l, err := f.confirm(f.ctx, shard, onAnyReplica)
	return err == nil && slices.ContainsFunc(l.engine.SQL().Processes(), func(p infoschema.Process) bool {
		return leading[p.ID] && p.Info != "" && p.Since.Before(long)
	})
}

// prepareClient applies the client state that the front sends with every request.
func (h *hosted) prepareClient(q *request) {
	if h.client.MultiStatements = q.multiStatements; q.received+q.sent > 0 {
		h.session.Traffic(q.received, q.sent)
	}
	if q.rowCount.zero {
		h.session.SetRowCount(0)
	} else if q.rowCount.negative {
		h.session.SetRowCount(-1)
	}
	if q.console && h.unexclude == nil {
		h.client.GuardsExplain, h.unexclude = true, func() {}
		if e, ok := h.replica.engine.(interface{ Exclude(uint64) (done func()) }); ok {
			h.unexclude = e.Exclude(h.client.ID)
		}
	}
}

// runOwn runs the requests that come from the front itself, not from the client.
func (h *hosted) runOwn(q *request) error {
	if q.op == opImport {
		return h.route.Import(q.data, q.transaction)
	}
	if p := h.statements[q.statement]; p != nil {
		p.Close()
		delete(h.statements, q.statement)
	}
	return nil
}

func (h *hosted) run(q *request, r *reply) error {
	switch q.op {
	case opRun:
		return h.session.Run(q.text, h)
	case opExecute:
		return h.execute(q)
	case opPrepare:
		return h.prepare(q, r)
	case opUse:
		return h.session.Use(string(q.text))
	case opFields:
		return h.session.Fields(string(q.text), string(q.data), h)
	case opStatistics:
		r.text = []byte(h.session.Statistics())
		return nil
	case opMayShutDown:
		return h.session.MayShutDown()
	case opPing:
		return h.confirm()
	case opLoggedIn:
		return h.replica.engine.LoggedIn(h.session)
	case opRegisterSlave:
		return h.session.RegisterSlave(*q.slave)
	case opDump:
		return h.session.DumpBinaryLog(q.dump, q.events)
	}
	return errno.New(errno.UnknownComError)
}

// confirm checks that the session's locks are still valid.
func (h *hosted) confirm() error {
	if h.client.ReadOnly {
		return h.route.ConfirmLocks()
	}
	if !h.route.State().Pinned {
		return nil
	}
	ctx, cancel := context.WithTimeout(h.front.ctx, h.front.config.leaderWait)
	defer cancel()
	if term, err := h.replica.Confirm(ctx); err != nil || term != h.replica.term {
		return sql.ErrNotLeader
	}
	return nil
}

func (h *hosted) prepare(q *request, r *reply) error {
	p, err := h.session.Prepare(q.text)
	if err != nil {
		return err
	}
	h.statements[q.statement] = p
	r.text = p.(interface{ AppendImage([]byte) []byte }).AppendImage(nil)
	r.parameters, r.types, r.columns, r.noCursor = p.Parameters(), p.ParameterTypes(), p.Columns(), p.MayOpenCursor()
	return nil
}

func (h *hosted) execute(q *request) error {
	p := h.statements[q.statement]
	if p == nil {
		err := h.route.Restore(q.data, func(text []byte) (err error) {
			p, err = h.session.Prepare(text)
			return err
		})
		if err != nil {
			return err
		}
		h.statements[q.statement] = p
	}
	h.parameters = append(h.parameters[:0], q.parameters...) // Execute converts them in place, and may be repeated
	defer clear(h.parameters)
	return p.Execute(h.parameters, h)
}

func (h *hosted) Columns(columns []results.Column) error {
	return h.to.columns(columns, h.session.Settings())
}

func (h *hosted) Row(row []values.Value) error { return h.to.row(row) }
func (h *hosted) End(s *results.Status) error  { return h.to.end(s) }

func (h *hosted) File(name string, each func(piece []byte) error) error {
	return h.to.file(name, each)
}

// AnnounceWrite implements sql.Router.
func (h *hosted) AnnounceWrite() error {
	if h.announced || h.request == nil {
		return nil
	}
	if !h.request.mayWrite {
		if err := h.to.announceWrite(); err != nil {
			h.hangUp() // so that no handler in a stored program continues
			return err
		}
	}
	h.announced = true
	return nil
}

// StatementEnded implements sql.Router.
func (h *hosted) StatementEnded(length int) error {
	if h.request.op != opRun { // the statement is part of init_connect
		return nil
	}
	switch h.publish(); {
	case h.unshared:
		return sql.ErrOutcomeUnknown
	case h.dropped.Load() && !h.announced:
		return sql.ErrNotLeader
	}
	p := progress{length: length}
	h.measure(&p)
	h.announced, h.request.mayWrite = false, false
	return h.to.statementEnded(&p)
}
