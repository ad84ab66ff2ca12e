package slave

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// Options are the slave's settings that are not system variables. Relative paths start at the data directory.
type Options struct {
	Folder                func(dir string) (dio.FS, error)
	MasterInfo, RelayInfo string
	RelayLog, RelayIndex  string // "": the default
	DefaultRelayLog       string
	// ClaimRelayLog, unless nil, refuses files that belong to another log. The slave would delete them.
	ClaimRelayLog func(logfiles.Options) error

	Filter       applier.Filter
	SkipErrors   applier.ErrorSet
	SameServerID bool   // replicate-same-server-id
	SkipStart    bool   // skip-slave-start
	RetryCount   uint64 // master-retry-count; 0: no limit
	// Dial connects and logs in. The connection must end when ctx does.
	Dial func(ctx context.Context, m Master) (Conn, error)
	Log  *slog.Logger

	// The server sets the remaining fields.
	Variables *variables.Global
	Commits   disk.CommitPipeline
	FoldNames bool

	GTIDMode      func() gtid.Mode
	ExecutedGTIDs func() gtid.Set
	// Spreads reports whether databases may be in other shards.
	Spreads func() bool
	// Replicated says that the directory belongs to a cluster. The slave then does nothing until Resume.
	Replicated bool
	// DropTemporaryTables is called by RESET SLAVE.
	DropTemporaryTables func()
	// Connect returns the session of a new thread. The callback `kill` is called for KILL, and `state` for SHOW
	// PROCESSLIST.
	Connect func(kill func(), state func() string) (Session, error)
}

// A Session is the SQL session of a slave thread.
type Session interface {
	applier.Host
	applier.GTIDHost
	// Attach connects the session to an applier. The session takes over the temporary tables of the previous session,
	// and runs init_slave.
	Attach(a *applier.Applier) error
	// Forwarder returns nil outside a cluster.
	Forwarder() applier.Forwarder
	// Interrupt kills the running statement.
	Interrupt()
	// LockWaitTime returns for how long the running statement has been waiting for a metadata lock.
	LockWaitTime() time.Duration
	// InterruptSemiSync ends a wait for a semi-synchronous slave. The commit succeeds.
	InterruptSemiSync()
	Close()
}

// A Slave is the replication state of a server. It is safe for concurrent use.
type Slave struct {
	options Options
	control sync.Mutex
	closed  bool  // guarded by control
	damage  error // why the files could not be read; guarded by control
	saving  sync.Mutex
	save    func(state []byte) error // nil unless the server leads a cluster; guarded by control

	mu        sync.Mutex
	relay     *relayLog // nil until the first CHANGE MASTER; changing it also requires control
	master    masterInfo
	applied   progress
	refused   bool // the SQL thread has stopped at the in-doubt mark in the applied position; only the next START SLAVE removes the mark
	until     Until
	skip      uint64
	series    uint64        // see Series
	changed   chan struct{} // closed when the applied position or the SQL thread's state next changes; nil if there are no waiters
	io, sql   thread
	connected bool
	semiSync  bool
	masterID  uint32
	clockSkew int64  // our clock minus the master's, in seconds
	eventTime uint32 // of the event that is being applied; 0: the relay log is exhausted
	starved   bool   // the SQL thread waits for the receiver
	inGroup   bool   // the SQL thread waits in the middle of a group

	masterUUID string
	retrieved  gtid.Accumulator // the complete groups that have been written to the relay log
	arriving   arrivingGroup    // belongs to the receiver
	delayEnd   time.Time        // when the SQL thread will apply the group that it delays

	heartbeats, retries uint64

	commitsSingly bool // set by tests, to compare batches with the plain path

	holds    atomic.Int32 // see Hold
	applying atomic.Bool  // the SQL thread is within a group
}

// A thread is the receiver or the SQL thread.
type thread struct {
	stop     context.CancelFunc // nil unless the thread is running
	done     chan struct{}
	state    string
	err      *errno.Error // Last_IO_Error or Last_SQL_Error
	failedAt time.Time

	stopped bool // stopped by STOP SLAVE since it last started
}

// isWanted reports whether the thread is running, or has failed and would be retried.
func (t *thread) isWanted(retries bool) bool {
	return t.stop != nil || t.err != nil && !t.stopped && retries
}

// Open reads the slave's files, if there are any. If they are damaged, it logs why, and the slave refuses to start.
func Open(o Options) *Slave {
	s := &Slave{options: o, skip: o.Variables.Number("sql_slave_skip_counter")}
	s.showRelayLog(cmp.Or(o.RelayLog, o.DefaultRelayLog))
	if s.master = s.defaultMaster(); o.Replicated {
		s.closed = true
		return s
	}
	if s.damage = s.load(false); s.damage != nil {
		o.Log.Error("[mysql] the slave's files cannot be read; repair them and restart, or use RESET SLAVE and CHANGE MASTER", "error", s.damage)
	}
	return s
}

func (s *Slave) defaultMaster() masterInfo {
	return masterInfo{Master: Master{Port: 3306, ConnectRetry: 60}, received: disk.LogPosition{Offset: firstOffset}}
}

// AutoStart starts a configured slave, unless skip-slave-start is set.
func (s *Slave) AutoStart() {
	if _, configured := s.Status(); !configured || s.options.SkipStart {
		return
	}
	if _, err := s.Start(Threads{IO: true, SQL: true}, Until{}); err != nil {
		s.options.Log.Error("[mysql] the slave does not start", "error", err)
	}
}

// Wanted returns the arguments that a successor process must pass to Start, and whether they differ from what AutoStart
// would do. The arguments include any thread that has failed, so that the successor retries it.
func (s *Slave) Wanted() (which Threads, until Until, changed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	auto := !s.options.SkipStart
	if which = (Threads{IO: s.io.isWanted(auto), SQL: s.sql.isWanted(auto)}); which.SQL {
		until = s.until
	}
	return which, until, s.master.Host != "" && (which != Threads{IO: auto, SQL: auto} || until != Until{})
}

// Threads selects the threads that a statement applies to.
type Threads struct{ IO, SQL bool }

// Start executes START SLAVE, and returns its notes.
func (s *Slave) Start(which Threads, until Until) (notes []*errno.Error, err error) {
	s.control.Lock()
	defer s.control.Unlock()
	running := s.Running()
	which.IO, which.SQL = which.IO && !running.IO, which.SQL && !running.SQL
	switch {
	case !which.IO && !which.SQL:
		return []*errno.Error{errno.New(errno.SlaveWasRunning)}, nil
	case s.closed:
		return nil, errno.New(errno.ServerShutdown)
	case s.damage != nil:
		return nil, errno.New(errno.MasterInfo)
	case s.master.Host == "" || s.options.Variables.Number("server_id") == 0:
		return nil, errno.New(errno.BadSlave)
	case which.SQL && (!until.valid() || until.gtids() != "" && s.options.GTIDMode() == gtid.Off):
		return nil, errno.New(errno.BadSlaveUntilCond)
	case until != Until{} && !which.SQL:
		notes = append(notes, errno.New(errno.UntilCondIgnored))
	case until != Until{} && !s.options.SkipStart:
		notes = append(notes, errno.New(errno.MissingSkipSlave))
	}
	if running == (Threads{}) {
		if err := s.prepareStart(); err != nil {
			return nil, s.fileError(err)
		}
	}
	s.update(func() { s.io.stopped, s.sql.stopped = s.io.stopped && !which.IO, s.sql.stopped && !which.SQL })
	if which.IO {
		err = s.launch(&s.io, stateConnecting, s.receive)
	}
	if which.SQL && err == nil {
		s.update(func() {
			if s.until, s.eventTime = until, 0; s.refused {
				s.applied.master.Mark, s.refused = 0, false
			}
		})
		err = s.launch(&s.sql, stateReading, s.applyRelayLog)
	}
	if err == nil {
		err = s.share(Threads{IO: running.IO || which.IO, SQL: running.SQL || which.SQL})
	}
	return notes, err
}

// prepareStart stores the position, and recreates the files if RESET SLAVE has removed them.
func (s *Slave) prepareStart() error {
	if lines, err := s.readInfo(s.options.MasterInfo); err != nil {
		return err
	} else if lines == nil {
		if err := errors.Join(s.relay.rotate(), s.saveInfo()); err != nil {
			return err
		}
	}
	return s.storePosition()
}

// fileError logs why the slave's files could not be written, and returns an error that refers the client to the error
// log.
func (s *Slave) fileError(err error) error {
	s.options.Log.Error("[mysql] the slave's files cannot be written", "error", err)
	return errno.New(errno.MasterInfo)
}

// launch starts a thread.
func (s *Slave) launch(t *thread, state string, run func(context.Context, Session) *errno.Error) error {
	ctx, stop := context.WithCancel(context.Background())
	session, err := s.options.Connect(stop, func() string {
		s.mu.Lock()
		defer s.mu.Unlock()
		return t.state
	})
	if err != nil {
		stop()
		return err
	}
	done := make(chan struct{})
	s.update(func() { *t = thread{stop: stop, done: done, state: state} })
	go func() {
		defer close(done)
		err := run(ctx, session)
		session.Close()
		stop()
		if err != nil {
			s.report(t, err)
		}
		s.update(func() { t.stop, t.state = nil, "" })
	}()
	return nil
}

// errorTextMax is the longest Last_Error.
const errorTextMax = 1023

// report records and logs a thread's error.
func (s *Slave) report(t *thread, err *errno.Error) {
	err = &errno.Error{Code: err.Code, Text: err.Text[:min(len(err.Text), errorTextMax)]}
	name := "Slave SQL: "
	if t == &s.io {
		name = "Slave I/O: "
	}
	s.options.Log.Error("[mysql] "+name+err.Text, "code", int(err.Code))
	s.update(func() { t.err, t.failedAt = err, time.Now() })
}

// update changes the state and wakes the waiters.
func (s *Slave) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// nextChange returns a channel that the next update closes. The caller holds mu.
func (s *Slave) nextChange() <-chan struct{} {
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return s.changed
}

// Running returns the threads that are running.
func (s *Slave) Running() Threads {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Threads{IO: s.io.stop != nil, SQL: s.sql.stop != nil}
}

// Stop executes STOP SLAVE, and returns its notes.
func (s *Slave) Stop(which Threads) (notes []*errno.Error, err error) {
	s.control.Lock()
	defer s.control.Unlock()
	if s.isSuspended() {
		return nil, errno.New(errno.ServerShutdown)
	}
	if running := s.Running(); !(which.IO && running.IO) && !(which.SQL && running.SQL) {
		notes = append(notes, errno.New(errno.SlaveWasNotRunning))
	}
	s.update(func() { s.io.stopped, s.sql.stopped = s.io.stopped || which.IO, s.sql.stopped || which.SQL })
	if err := s.stop(which); err != nil {
		return nil, s.fileError(err)
	}
	return notes, s.share(s.Running())
}

func (s *Slave) stop(which Threads) error {
	if which.SQL { // stop the SQL thread first, because it may need the I/O thread to receive the rest of a group
		s.join(&s.sql)
	}
	if which.IO {
		s.join(&s.io)
	}
	switch lines, err := s.readInfo(s.options.MasterInfo); {
	case s.relay == nil || s.damage != nil || lines == nil:
		return err
	case s.Running() == Threads{}:
		return s.checkpoint()
	}
	return errors.Join(s.options.Commits.Sync(), s.saveInfo())
}

func (s *Slave) join(t *thread) {
	s.mu.Lock()
	stop, done := t.stop, t.done
	s.mu.Unlock()
	if stop != nil {
		stop()
		<-done
	}
}

// Close stops the slave for the shutdown of the server.
func (s *Slave) Close() error {
	s.control.Lock()
	defer s.control.Unlock()
	s.closed = true
	err := s.stop(Threads{IO: true, SQL: true})
	if s.relay != nil {
		s.relay.mu.Lock()
		defer s.relay.mu.Unlock()
		err = errors.Join(err, s.relay.files.Close())
	}
	return err
}

// Reset executes RESET SLAVE. Unless `all` is set, the connection settings stay in memory.
func (s *Slave) Reset(all bool) error {
	s.control.Lock()
	defer s.control.Unlock()
	if s.isSuspended() {
		return errno.New(errno.ServerShutdown)
	}
	if s.Running() != (Threads{}) {
		return errno.New(errno.SlaveMustStop)
	}
	err := errors.Join(s.removeInfo(s.options.MasterInfo), s.removeInfo(s.options.RelayInfo))
	if err == nil {
		err = s.beginSeries() // this also notifies the other replicas that there is no master
	}
	if err == nil && s.relay != nil {
		err = errors.Join(s.options.Commits.Commit(disk.CommitOptions{Source: &disk.SourcePosition{}}), s.relay.reset())
	}
	if err != nil {
		return s.fileError(err)
	}
	s.update(func() {
		if all || s.damage != nil {
			s.master = s.defaultMaster()
		} else if s.master.Host != "" {
			s.master.Heartbeat = s.defaultHeartbeat()
		}
		s.master.received = disk.LogPosition{Offset: firstOffset}
		s.applied, s.until, s.skip, s.io.err, s.sql.err, s.masterID = progress{}, Until{}, 0, nil, nil, 0
		if s.retrieved, s.master.PinnedUUID = (gtid.Accumulator{}), ""; s.relay != nil {
			s.applied.relay = disk.LogPosition{File: s.relay.files.End().File, Offset: firstOffset}
		}
	})
	s.damage = nil
	s.options.DropTemporaryTables()
	return nil
}

// RelayFiles returns the relay log, or nil if there is none.
func (s *Slave) RelayFiles() *logfiles.Set {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.relay == nil {
		return nil
	}
	return s.relay.files
}

// RotateRelayLog executes FLUSH RELAY LOGS.
func (s *Slave) RotateRelayLog() error {
	s.mu.Lock()
	relay := s.relay
	s.mu.Unlock()
	if relay == nil {
		return nil
	}
	return relay.rotate()
}

// SetSkipCounter sets the number of events that the SQL thread skips when it starts.
func (s *Slave) SetSkipCounter(n uint64) { s.update(func() { s.skip = n }) }

// sleep waits, and reports false if the thread is to stop.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
