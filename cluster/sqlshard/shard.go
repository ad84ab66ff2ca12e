package sqlshard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/raftlog"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
)

// The subfolders of a replica's folder.
const (
	DataFolder = "data"
	LogFolder  = "raft"
)

const (
	defaultBinlogName = "mysql-bin"
	// interruptInterval is how long Close waits before it interrupts an entry that is being applied. The next start
	// applies the entry again.
	interruptInterval = 500 * time.Millisecond
	// handOverInterval keeps leadership from passing endlessly between nodes while all their disks are full.
	handOverInterval = 30 * time.Second
)

// Options describe one replica of a shard.
type Options struct {
	Folder string
	// Storage and LogFS replace the subfolders of Folder, for simulated disks.
	Storage Storage
	LogFS   dio.FS

	Host  *consensus.Host
	Group consensus.GroupID
	Self  route.NodeID
	// First is the replica that bootstraps the shard. It adopts the contents of its data folder, even if they come from
	// a former replica.
	First consensus.ID
	Hints func() consensus.HintLimits
	// AllReadResults reports whether every node's release can apply entries that contain results. A nil function counts
	// as true.
	AllReadResults func() bool
	// Dial opens a stream to another node's ServeComparison or ServeAhead, under the name ServiceCompare or ServiceAhead.
	Dial func(ctx context.Context, to route.NodeID, service string) (net.Conn, error)

	Directory datadir.Options
	// Assemble builds the server each time the directory is opened. It does not set up the binary log, or start the
	// event scheduler or the slave. The returned function may be nil; it is called after the server's sessions have
	// ended and before the server is closed.
	Assemble func(dir *datadir.Dir) (server *sql.Server, release func(), err error)
	// BinlogName is the base name of the first replica's binary log. If files of that name exist, the log continues from
	// them.
	BinlogName string

	Changed func() // called when the group's status or the Server has changed; must not block
	Log     *slog.Logger

	altered func(killed <-chan struct{}) // sql.ReplicaOptions.Altered
}

// A Shard is one node's replica of a shard. It is safe for concurrent use.
type Shard struct {
	machine
	group  *consensus.Group
	opened chan struct{} // closed once Shard.group is set

	lastHandOver atomic.Pointer[time.Time]

	// A follower without readers batches entries for a short time, which makes them cheaper to apply.
	readers atomic.Int32
	reading chan struct{}
}

// Identify returns the id of the replica in a folder, and creates an empty log if there is none.
func Identify(folder string, node route.NodeID) (consensus.ID, error) {
	log, err := dio.Folder(filepath.Join(folder, LogFolder))
	if err != nil {
		return 0, err
	}
	return consensus.Identify(log, node)
}

// LogOwner returns the node that a closed replica's log belongs to, or 0 if the log is missing or damaged. Open discards
// the log if Options.Self is another node.
func LogOwner(folder string) (route.NodeID, error) {
	files, err := dio.Folder(filepath.Join(folder, LogFolder))
	if err != nil {
		return 0, err
	}
	log, err := raftlog.Open(files, raftlog.Options{})
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, raftlog.ErrDamaged) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	return consensus.ID(log.Owner()).Node(), log.Close()
}

// CheckOnlyLog returns an error if the log of a shard's only replica is damaged. Open would discard that log, although
// no other replica has its entries.
func CheckOnlyLog(folder string) error {
	path := filepath.Join(folder, LogFolder)
	files, err := dio.Folder(path)
	if err != nil {
		return err
	}
	log, err := raftlog.Open(files, raftlog.Options{})
	if err == nil {
		return log.Close()
	}
	if errors.Is(err, raftlog.ErrDamaged) {
		return fmt.Errorf("%w; put back the latest version of %s, or move that folder away and run panda cluster recover-mysql", err, path)
	}
	return nil // Open reports other errors
}

// Open starts a replica. A missing or unusable directory is not an error: the replica fetches a copy.
func Open(o Options) (s *Shard, err error) {
	o.Log, o.Directory.Write, o.Directory.Replica = cmp.Or(o.Log, slog.Default()), true, true
	if o.Changed == nil {
		o.Changed = func() {}
	}
	s = &Shard{opened: make(chan struct{}), reading: make(chan struct{}, 1)}
	if o.Storage == nil {
		s.path = filepath.Join(o.Folder, DataFolder)
		if o.Storage, err = openStorage(o.Folder); err == nil {
			o.LogFS, err = dio.Folder(filepath.Join(o.Folder, LogFolder))
		}
		if err != nil {
			return nil, err
		}
	}
	s.options, s.shard = o, s
	founds, err := isUnborn(o)
	if err == nil && founds {
		err = s.adopt()
	} else if err == nil {
		err = s.open("")
	}
	if err != nil && (founds || !errors.Is(err, replicated.ErrDiverged)) {
		return nil, err
	}
	changed := func() {
		o.Changed()
		go s.markFork()
	}
	s.group, err = o.Host.Open(consensus.Config{Group: o.Group, FS: o.LogFS, First: o.First, Machine: &s.machine, Hints: o.Hints, Changed: changed, Log: o.Log})
	if close(s.opened); err != nil {
		return nil, errors.Join(err, s.closeDirectory())
	}
	return s, nil
}

// isUnborn reports whether the replica is the group's first replica and has not bootstrapped the group yet.
func isUnborn(o Options) (bool, error) {
	if o.First == 0 || o.First.Node() != o.Self {
		return false, nil
	}
	if id, err := consensus.Identify(o.LogFS, o.Self); id != o.First || err != nil {
		return false, err
	}
	log, err := raftlog.Open(o.LogFS, raftlog.Options{})
	if err != nil {
		return false, err
	}
	_, last := log.Bounds()
	return last == 0, log.Close()
}

// Group returns the consensus group.
func (s *Shard) Group() *consensus.Group {
	<-s.opened
	return s.group
}

// Server returns the SQL server, or nil while there is no usable directory. Installing a copy creates a new server.
func (s *Shard) Server() *sql.Server {
	if in := s.serving(); in != nil {
		return in.server
	}
	return nil
}

// Dir returns the data directory of the SQL server that Server returns, or nil.
func (s *Shard) Dir() *datadir.Dir {
	if in := s.serving(); in != nil {
		return in.dir
	}
	return nil
}

// Stored returns the log index that the directory has reached, even if the directory is unusable. ok is false if there
// is no directory, or if its files cannot be opened.
func (s *Shard) Stored() (index uint64, ok bool) {
	index, _ = s.Applied()
	return index, s.intact.Load()
}

// ConflictsPath returns the path of the file in which the replica lists the conflicting changes that it has merged.
func (s *Shard) ConflictsPath() string { return filepath.Join(s.path, sql.ConflictsFile) }

// HasResults reports whether the shard is known to have entries that release 1.0.0-rc1 cannot apply.
func (s *Shard) HasResults() bool {
	in := s.serving()
	return in != nil && in.replica.Log().HasResults()
}

// Confirm returns the term in which this replica serves as the leader, once it has the lease. Otherwise it returns
// sql.ErrNotLeader or the context's error.
func (s *Shard) Confirm(ctx context.Context) (term uint64, err error) {
	if in := s.serving(); in != nil {
		term = in.replica.Term()
	}
	if term == 0 {
		return 0, sql.ErrNotLeader
	}
	if err = s.group.Confirm(ctx, term); errors.Is(err, consensus.ErrNotLeader) {
		err = sql.ErrNotLeader
	}
	return term, err
}

// ReadBarrier waits until this replica has applied every entry that was committed before the call.
func (s *Shard) ReadBarrier(ctx context.Context) error {
	s.readers.Add(1)
	defer s.readers.Add(-1)
	select {
	case s.reading <- struct{}{}:
	default:
	}
	return s.Group().ReadIndex(ctx)
}

// CatchUp calls sql.Replica.CatchUp.
func (s *Shard) CatchUp(ctx context.Context) error {
	in := s.serving()
	if in == nil {
		return errClosed
	}
	return in.replica.CatchUp(ctx)
}

// Share replicates the shared state. Every replica passes it to sql.Server.ApplyShared.
func (s *Shard) Share(term uint64, state []byte) error {
	in := s.acquire()
	if in == nil {
		return sql.ErrNotLeader
	}
	defer in.users.Done()
	return in.replica.Share(term, state)
}

// WithMover calls the callback if this replica leads. The directory stays open during the call. The callback's context
// is cancelled when the directory must close.
func (s *Shard) WithMover(ctx context.Context, do func(context.Context, *sql.Server, *sql.Mover) error) error {
	in := s.acquire()
	if in == nil {
		return sql.ErrNotLeader
	}
	defer in.users.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(in.closing, cancel)()
	m, err := in.replica.Mover(ctx)
	if err != nil {
		return err
	}
	return do(ctx, in.server, m)
}

// Close stops the replica and closes its directory.
func (s *Shard) Close() error {
	closed := make(chan error, 1)
	go func() { closed <- s.group.Close() }()
	for {
		select {
		case err := <-closed:
			return errors.Join(err, s.closeDirectory())
		case <-time.After(interruptInterval):
			if in := s.current.Load(); in != nil {
				in.replica.InterruptApply()
			}
		}
	}
}

// sqlConsensus adapts the group to the interface that sql.Replica uses.
type sqlConsensus struct{ *Shard }

func (c sqlConsensus) Propose(term uint64, data []byte) (uint64, error) {
	index, err := c.Group().Propose(term, data)
	switch {
	case errors.Is(err, consensus.ErrNotLeader):
		return 0, replicated.ErrNotLeader
	case err != nil:
		return 0, disk.ErrCommitUnknown
	}
	return index, nil
}

func (c sqlConsensus) Published(index uint64)              { c.group.Published(index) }
func (c sqlConsensus) Leased(term uint64) bool             { return c.group.Leased(term) }
func (c sqlConsensus) ReadIndex(ctx context.Context) error { return c.ReadBarrier(ctx) }
func (c sqlConsensus) HasLeader() bool                     { return c.group.Status().Leader != 0 }
func (c sqlConsensus) Resign()                             { c.group.Resign() }

func (c sqlConsensus) Confirm(ctx context.Context, term uint64) error {
	return c.group.Confirm(ctx, term)
}

func (c sqlConsensus) AllReadResults() bool {
	return c.options.AllReadResults == nil || c.options.AllReadResults()
}

func (c sqlConsensus) HandOver() { c.handOver("the leader's disk is full", func() {}) }

func (c sqlConsensus) handOver(reason string, succeeded func()) {
	now, last := time.Now(), c.lastHandOver.Load()
	if last != nil && now.Sub(*last) < handOverInterval || !c.lastHandOver.CompareAndSwap(last, &now) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), handOverInterval)
		defer cancel()
		err := c.group.Transfer(ctx, 0)
		if err != nil {
			c.options.Log.Warn("[mysql] "+reason+", but it cannot transfer leadership", "error", err)
			return
		}
		c.options.Log.Warn("[mysql] " + reason + ", so it transfers leadership")
		succeeded()
	}()
}

func (c sqlConsensus) IsLastUsable() bool {
	status := c.group.Status()
	for _, m := range status.Members {
		if m.Voter && m.ID != status.ID && (m.Usable || !m.Active) {
			return false
		}
	}
	return true
}
