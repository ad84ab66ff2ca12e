package redis

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/internal/memlimit"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/conf"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/script"
	"github.com/pandabeardb/panda/wire/redis/stats"
	base "github.com/pandabeardb/panda/wire/worker"
)

// Env holds the dependencies of a Server. Shared, Objects and Settings are required.
type Env struct {
	*base.Shared // the store, its tier and its log, and the loops
	Objects      *object.Shared
	Settings     *conf.Set
	Transport    func() wire.Transport
	Listeners    func() []wire.Peer
	Nudge        func(loop, fd int)                 // resumes a session soon, parked or not; any goroutine may call it
	Breathe      func(loop, fd int)                 // serves a loop's other sessions while the session fd is in the middle of its turn
	SetClients   func(most int, idle time.Duration) // sets the connection limits; nil: the server does not control them
	SetLimit     func(bytes int64) error            // sets the store's limit (0: no limit); nil: the server does not control it
	OutputMemory func() int64                       // how many bytes of unread replies the node has room for; nil: 1 GiB
	Logins       func(acl.Logins)                   // called at startup and after users change; may be nil
	Snapshot     func() (<-chan error, error)       // starts a snapshot of the data folder; nil: there is no data folder
	SyncLog      func() error                       // returns when all changes so far are on disk; nil: there is no log
	SyncedGroup  func() record.Group                // the last group of changes that is on disk; required with SyncLog
	Shutdown     func(save bool)                    // ends the process
	Saver        *rdb.Saver                         // writes dump files; Saver.File must be set; nil: there is no folder for dumps
	Effects      *effects.Stream                    // the store's stream of changes; nil: no replica can be served
	Follower     replication.Follower               // for REPLICAOF; nil: the server is never a replica
	Cluster      Cluster                            // nil: the node cannot join a cluster
	Logger       *slog.Logger                       // nil: nothing is logged
	PID          int
	Version      string // panda's version

	// MayControlNode is called before a command that affects the whole process. If it is nil, ACLs alone decide.
	MayControlNode func() error
	// Apply does the node's part of a CONFIG SET of the named parameters, and may refuse the change. It may be nil.
	Apply func(names []string) error
	// PrepareMove makes a start in the current dir find the log. BGREWRITEAOF and CONFIG REWRITE fail if it does. It may
	// be nil.
	PrepareMove func() error
	// DumpsForLog is set if the node keeps no log and loads the dump at startup.
	DumpsForLog bool

	// HasPartialData is set if the previous process ended while it loaded a master's dump.
	HasPartialData bool
	// KeepPartial persists HasPartialData for the next process. It may be nil.
	KeepPartial func(isPartial bool)

	// KeepFunctions persists the libraries for the next process, in the format of FUNCTION DUMP. It may be nil.
	KeepFunctions func(dump []byte)
	// KeepLibraryVersions persists the versions for RestoreLibraryVersions, and must not retain the map. The function may
	// be nil.
	KeepLibraryVersions func(versions map[string]int64)
}

// Server creates sessions that share one keyspace, one configuration and one set of statistics.
type Server struct {
	env            Env
	conf           *conf.Set
	table          *command.Table
	get, set, incr *command.Spec
	workers        []*worker
	databases      int
	runID          string

	freeze          freeze
	configuredUsers atomic.Pointer[map[string]string] // the users' lines in the files, by name

	generalPathOnly bool // tests: no command takes the short path
	clockFrozen     bool // tests: time passes only between turns

	replicatedSlots replicatedSlots

	clients       clients
	users         *acl.Users
	refusals      acl.Log
	reporting     sync.Mutex // see reportLogin and usersChanged
	password      defaultPassword
	waiters       *keyWaiters[*waiter]
	absences      *keyWaiters[*watchMark] // watches of keys that were missing
	presences     *keyWaiters[*watchMark] // watches of keys that existed
	hub           *pubSubHub[*session]
	subscriptions subscriptionGate
	messageOrder  sync.Mutex            // see messageorder.go
	swaps         map[uint16]int        // how often SWAPDB has moved a database; written under all keys' locks
	tracking      *trackingTable[int64] // by client ID
	foreignWrites foreignWrites
	trackedEpoch  atomic.Uint64 // see haveSlotsMoved
	slow          stats.SlowLog
	latency       stats.LatencyMonitor
	monitors      monitors
	postponed     atomic.Int64 // clients whose request waits for the end of a pause
	pause         pause
	ends          ends
	knobs         knobs
	errors        stats.ErrorStats
	scripts       script.Scripts
	libraries     script.Libraries
	versions      libraryVersions
	userVersions  userVersions
	ending        atomic.Bool               // the server is stopping, so scripts must end soon
	abandoned     chan struct{}             // see Abandoned
	running       atomic.Pointer[scriptRun] // the script that runs, unless it is confined
	busy          atomic.Pointer[scriptRun] // a script that has run for too long
	debug         debugState
	saving        saving
	rewrites      rewrites
	replica       *replication.State
	counts        serverCounts
	eventLoops    eventLoopStats
	replicaWaits  replicaWaits
	places        conf.Places

	output       wire.Budget  // for replies that clients have not read
	pinnedBytes  atomic.Int64 // see pinBudget
	httpLoggedMS atomic.Int64 // see refuseHTTP

	keylessChanges atomic.Int64 // swaps of databases and changes of libraries, which count toward the save points
}

// New returns a Server. It starts nothing.
func New(env Env) (*Server, error) {
	if env.Logger == nil {
		env.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Server{
		env: env, conf: env.Settings, table: guardNodeCommands(newTable()), databases: int(min(env.Settings.Int("databases"), object.DatabasesMax)), runID: newRunID(),
		waiters: newKeyWaiters[*waiter](), absences: newKeyWaiters[*watchMark](), presences: newKeyWaiters[*watchMark](),
		hub: newPubSubHub[*session](), tracking: newTrackingTable[int64](), abandoned: make(chan struct{}, 1),
	}
	s.foreignWrites.server = s
	s.replica = replication.NewState(env.Follower, func(setting string) {
		s.conf.Put("replicaof", setting)
		env.Store.KeepEnded(setting != "")
		s.knobs.mu.Lock()
		_ = s.applyMemory() // this limit was valid before, so it cannot fail
		s.knobs.mu.Unlock()
		if setting != "" { // replicas must resync: otherwise, if the new master is one of them, both servers would be emptied
			s.resyncReplicas()
			s.unblockDemoted()
		}
	})
	s.replica.SetPartial(env.HasPartialData)
	s.replica.InCluster = s.isMember
	if env.Cluster != nil {
		s.replica.ClusterReplicas = env.Cluster.Replicas
	}
	s.get, s.set, s.incr = s.table.Named([]byte("get")), s.table.Named([]byte("set")), s.table.Named([]byte("incr"))
	s.clients.byID, s.swaps = map[int64]*session{}, map[uint16]int{}
	s.counts.resetAtMS.Store(env.StartedAtMS)
	if err := s.renameCommands(); err != nil {
		return nil, err
	}
	s.openSaver()
	if err := s.openUsers(); err != nil {
		return nil, err
	}
	for i := range env.Loops {
		s.workers = append(s.workers, newWorker(s, i))
	}
	s.workers[0].storeStats()
	if err := s.applySettings(); err != nil {
		return nil, err
	}
	return s, s.followConfigured()
}

// followConfigured makes the server a replica at startup if replicaof is set.
func (s *Server) followConfigured() error {
	words := strings.Fields(s.conf.Text("replicaof"))
	if len(words) == 0 {
		return nil
	}
	port, err := strconv.ParseUint(words[len(words)-1], 10, 16)
	if err != nil || len(words) != 2 || s.env.Follower == nil {
		return errors.New("replicaof: expected the master's host and port")
	}
	s.replica.Follow(words[0], int(port))
	return nil
}

// BeginLoad must be called before the Follower replaces the data with a master's dump.
func (s *Server) BeginLoad() {
	s.setPartial(true)
	s.resyncReplicas()
}

// EndLoad must be called when the Follower has loaded the whole dump.
func (s *Server) EndLoad() { s.setPartial(false) }

// HasPartialData reports whether a load has begun and has not ended.
func (s *Server) HasPartialData() bool { return s.replica.HasPartialData() }

// IsReadOnlyReplica reports whether the server accepts only its master's changes.
func (s *Server) IsReadOnlyReplica() bool { return s.replica.Active() && s.knobs.readOnly.Load() }

func (s *Server) setPartial(isPartial bool) {
	if s.env.KeepPartial != nil {
		s.env.KeepPartial(isPartial)
	}
	s.replica.SetPartial(isPartial)
}

// resyncReplicas disconnects this server's replicas, and makes them start a full resynchronization. They keep their data
// until this server has a complete copy again.
func (s *Server) resyncReplicas() {
	s.replica.Replicas.ForceFullSync()
	s.closeReplicas("")
}

// FollowerToken returns the token that the Follower's client uses as both its name and its password.
func (s *Server) FollowerToken() string { return s.replica.Token() }

// Open creates the session for a new connection on a loop.
func (s *Server) Open(loop int, peer wire.Peer) wire.Session {
	w := s.workers[loop]
	c := &session{worker: w, peer: peer, id: s.clients.nextID.Add(1), user: s.users.Default(), sinceMS: w.SeenMS}
	c.seenMS.Store(w.SeenMS)
	c.authenticated = c.user.Open()
	c.denied = !c.protectedModeAdmits(peer)
	c.limits()
	s.clients.add(c)
	c.user = s.users.Default() // the user may have changed before the client was registered
	return c
}

// Tick does a loop's periodic work. Call it on the loop's goroutine several times a second.
func (s *Server) Tick(loop int, nowMS int64) {
	s.workers[loop].SeenMS = nowMS
	s.workers[loop].tidyScripts()
	s.workers[loop].removeExpiredFields()
	s.workers[loop].releaseBuffers()
	s.workers[loop].closeStalledReplicas()
	if loop == 0 {
		memlimit.ReleaseIfIdle(nowMS)
		s.updateOutputBudget()
	}
	if !s.debug.paused.Load() && !s.debug.passive.Load() && (loop == 0 || s.ends.unpublished.Load()) {
		s.workers[loop].processEndedKeys()
	}
	if loop == 0 && !s.debug.paused.Load() {
		s.workers[0].limitTracking()
		s.workers[0].checkAwaitedStreams()
		if limit := s.knobs.smallLimit.Load(); limit != nil {
			limit.searchedAt.Store(0) // memcache and replication also store keys
			s.workers[0].holdLimit(limit)
		}
		if replicas := s.replica.Replicas.All(); len(replicas) > 0 {
			replicas[0].Feed.CloseGroup() // for all replicas
		}
		if s.counts.sample(nowMS, s.commandsDone()) {
			s.workers[0].storeStats()
			s.eventLoops.sample(s.loopWork(), nowMS)
			s.saveIfDue(nowMS)
			s.replica.Replicas.Forget(nowMS)
			s.knobs.mu.Lock()
			s.checkMinReplicas(nowMS)
			s.knobs.mu.Unlock()
		}
	}
}

// The type `clients` holds all connections by client ID.
type clients struct {
	mu     sync.Mutex
	byID   map[int64]*session
	nextID atomic.Int64
}

func (x *clients) add(s *session) {
	x.mu.Lock()
	x.byID[s.id] = s
	x.mu.Unlock()
}

func (x *clients) remove(s *session) {
	x.mu.Lock()
	delete(x.byID, s.id)
	x.mu.Unlock()
}

func (x *clients) find(id int64) *session {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.byID[id]
}

// all returns the connections, oldest first.
func (x *clients) all() []*session {
	x.mu.Lock()
	defer x.mu.Unlock()
	list := make([]*session, 0, len(x.byID))
	for _, s := range x.byID {
		list = append(list, s)
	}
	sortSessions(list)
	return list
}
