package replication

import (
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// A Follower copies a master's data and then applies the master's changes. Its methods never block.
type Follower interface {
	Follow(host string, port int)
	// End stops receiving. The channel is closed when everything received has been applied; nil means that it has been.
	End() <-chan struct{}
	Status() FollowerStatus
}

// FollowerStatus is the progress of a Follower.
type FollowerStatus struct {
	Syncing  bool       // the master's dump is being transferred or loaded
	Loading  bool       // the dump is being loaded
	Up       bool       // the master's changes are arriving
	Offset   int64      // in the master's stream; -1: the server has no complete copy
	LostAt   *time.Time // when the link last went down; nil: it has never been up
	MasterID *string    // the master's replication ID; nil: it has not answered
}

// State records whether this server is a replica, and of which master.
type State struct {
	// InCluster reports whether REPLICAOF must be refused. It may be nil.
	InCluster func() bool
	// ClusterReplicas returns the addresses of the cluster nodes that are shown as replicas. It may be nil.
	ClusterReplicas func() []string

	Replicas Replicas // replicas of this server
	follower Follower // nil: the server cannot become a replica
	token    string
	changed  func(setting string) // called with the new value of replicaof
	role     atomic.Uint32
	partial  atomic.Bool // see HasPartialData

	mu         sync.Mutex
	host       string
	port       int
	promotions int // counts the calls of End on a replica
}

// The values of State.role.
const (
	asMaster = iota
	asReplica
	asPromoted // a master whose follower is still applying what it has received
	asPartial  // a master with partial data
)

// NewState returns the State of a server that is not a replica.
func NewState(f Follower, changed func(setting string)) *State {
	return &State{follower: f, token: rand.Text(), changed: changed}
}

// Active reports whether the server is a replica.
func (s *State) Active() bool { return s.role.Load() == asReplica }

// IsCatchingUp reports whether the server has been promoted, but has not applied all that it has received yet.
func (s *State) IsCatchingUp() bool { return s.role.Load() == asPromoted }

// IsSettledMaster reports whether the server is a master that has all its data.
func (s *State) IsSettledMaster() bool { return s.role.Load() == asMaster }

// HasPartialData reports whether the server has begun to load a master's dump and has not finished. That outlasts a
// change of role.
func (s *State) HasPartialData() bool { return s.partial.Load() }

// IsPartialMaster reports whether the server has partial data, and no master that could complete it.
func (s *State) IsPartialMaster() bool { return s.role.Load() == asPartial }

// SetPartial sets the result of HasPartialData. It takes no lock, so the caller may hold keys.
func (s *State) SetPartial(isPartial bool) {
	if s.partial.Store(isPartial); isPartial {
		s.role.CompareAndSwap(asMaster, asPartial)
	} else {
		s.role.CompareAndSwap(asPartial, asMaster)
	}
}

// settle ends a promotion. The follower has ended, and the caller holds mu.
func (s *State) settle() {
	if s.partial.Load() {
		s.role.CompareAndSwap(asPromoted, asPartial)
	} else {
		s.role.CompareAndSwap(asPromoted, asMaster)
	}
}

// Linked reports whether the server is a master, or a replica whose link to its master is up.
func (s *State) Linked() bool { return !s.Active() || s.follower.Status().Up }

// Offset returns the server's replication offset: its own, or on a replica the offset in its master's stream.
func (s *State) Offset() int64 {
	if s.Active() {
		return max(0, s.follower.Status().Offset)
	}
	return s.Replicas.Offset()
}

// Token returns the user name and password of the follower's client.
func (s *State) Token() string { return s.token }

// IsFollower reports whether name and password identify the follower's client.
func (s *State) IsFollower(name, password string) bool {
	return subtle.ConstantTimeCompare([]byte(name), []byte(s.token)) == 1 && subtle.ConstantTimeCompare([]byte(password), []byte(s.token)) == 1
}

// Follow makes the server a replica. It returns false if the server already follows that master.
func (s *State) Follow(host string, port int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Active() && s.host == host && s.port == port {
		return false
	}
	s.host, s.port = host, port
	s.role.Store(asReplica)
	s.changed(host + " " + strconv.Itoa(port))
	s.follower.Follow(host, port)
	return true
}

// End promotes the server to a master, which keeps the data that it has received.
func (s *State) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	offset := s.Offset()
	if !s.role.CompareAndSwap(asReplica, asPromoted) {
		return
	}
	s.Replicas.continueFrom(offset)
	s.changed("")
	s.promotions++
	applied, promotion := s.follower.End(), s.promotions
	if applied == nil {
		s.settle()
		return
	}
	go func() { // ends with the follower
		<-applied
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.promotions == promotion {
			s.settle()
		}
	}()
}

// TakeOver promotes the server at the request of its master, which has run FAILOVER. It returns an error reply, or "".
func (s *State) TakeOver(masterID string) string {
	if !s.Active() {
		return "ERR PSYNC FAILOVER can't be sent to a master."
	}
	if id := s.follower.Status().MasterID; id == nil || *id != masterID {
		return "ERR PSYNC FAILOVER replid must match my replid."
	}
	s.End()
	return ""
}

const (
	errReadOnly = "READONLY You can't write against a read only replica."
	errLoading  = "LOADING Redis is loading the dataset in memory"
	errPartial  = "LOADING a full synchronization was interrupted, so the data is incomplete: run REPLICAOF with a master, or FLUSHALL"

	errMasterDown = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
)

// Refuses returns the error with which a replica refuses a command, or "". If `stale` is set, commands may also run
// while the link to the master is down.
func (s *State) Refuses(flags command.Flags, readOnly, stale bool) string {
	switch {
	case flags&command.Loading == 0 && s.IsPartialMaster():
		return errPartial
	case !s.Active():
		return ""
	case readOnly && flags&command.Write != 0:
		return errReadOnly
	case flags&command.Loading == 0 && s.partial.Load():
		return errLoading
	case !stale && flags&command.Stale == 0 && !s.follower.Status().Up:
		return errMasterDown
	}
	return ""
}

// master returns the master's address, if the server is a replica.
func (s *State) master() (host string, port int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.host, s.port, s.Active()
}

// A Relay holds this server's address, for a client whose connection another cluster node has forwarded here. Sentinel
// presents the forwarding node as a replica, and Sentinel's clients check that role.
type Relay struct {
	Host string
	Port int
}

// shownMaster returns the master and the state of the link as a client sees them. relay may be nil.
func (s *State) shownMaster(relay *Relay) (host string, port int, now FollowerStatus, ok bool) {
	if relay != nil {
		return relay.Host, relay.Port, FollowerStatus{Up: true, Offset: s.Replicas.Offset()}, true
	}
	if host, port, ok = s.master(); ok {
		now = s.follower.Status()
	}
	return host, port, now, ok
}

// Role returns the role that HELLO reports.
func (s *State) Role(relay *Relay) string {
	if relay != nil || s.Active() {
		return "replica"
	}
	return "master"
}

// Info returns the first lines of INFO replication, as alternating names and values.
func (s *State) Info(relay *Relay, priority, readOnly string, nowMS int64) []any {
	list := s.shownReplicas(relay, nowMS)
	lines := append(s.info(relay, priority, readOnly), "connected_slaves", len(list))
	for i, r := range list {
		lines = append(lines, fmt.Sprint("slave", i), fmt.Sprintf("ip=%s,port=%s,state=%s,offset=%d,lag=%d", r.host, r.port, r.state, r.offset, r.lagSeconds))
	}
	return lines
}

// A shownReplica is a replica as ROLE and INFO list it.
type shownReplica struct {
	host, port, state  string
	offset, lagSeconds int64
}

// shownReplicas lists the clients that are replicas. It adds the cluster's replicas, unless the client sees this server
// as one of them.
func (s *State) shownReplicas(relay *Relay, nowMS int64) []shownReplica {
	list := s.Replicas.shown(nowMS)
	if relay == nil && s.ClusterReplicas != nil {
		for _, address := range s.ClusterReplicas() {
			host, port, _ := net.SplitHostPort(address)
			list = append(list, shownReplica{host, port, "online", s.Replicas.Offset(), 0})
		}
	}
	return list
}

func (s *State) info(relay *Relay, priority, readOnly string) []any {
	host, port, now, ok := s.shownMaster(relay)
	if !ok {
		return []any{"role", "master"}
	}
	link, syncing, sinceIO := "down", 0, -1
	if now.Syncing {
		syncing = 1
	}
	if now.Up {
		link, sinceIO = "up", 0
	}
	offset := max(now.Offset, 0) // Sentinel would read -1 as the highest offset, and promote an empty replica
	lines := []any{"role", "slave", "master_host", host, "master_port", port, "master_link_status", link, "master_last_io_seconds_ago", sinceIO,
		"master_sync_in_progress", syncing, "slave_read_repl_offset", offset, "slave_repl_offset", offset}
	if downSeconds := -1; !now.Up { // Sentinel does not promote a replica that has been disconnected for long
		if now.LostAt != nil {
			downSeconds = int(time.Since(*now.LostAt).Seconds())
		}
		lines = append(lines, "master_link_down_since_seconds", downSeconds)
	}
	if relay == nil && s.partial.Load() && !now.Loading { // Sentinel never promotes a replica with this priority
		priority = "0"
	}
	return append(lines, "slave_priority", priority, "slave_read_only", strings.Count(readOnly, "yes"), "replica_announced", 1)
}
