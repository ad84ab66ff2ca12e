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

	"github.com/pandabeardb/panda/wire/redis/command"
)

// Follower takes a master's data over, and then what changes there. Its methods never wait.
type Follower interface {
	Follow(host string, port int)
	End()
	Status() FollowerStatus
}

// FollowerStatus is the progress of a Follower.
type FollowerStatus struct {
	Syncing bool  // the master's dump is on its way, or being read
	Loading bool  // it is being read: what there was before is gone
	Up      bool  // its changes come
	Offset  int64 // in its history; -1: it has not answered yet
}

// State records whether this server is a replica, and of which master.
type State struct {
	// InOneOwnerCluster reports whether REPLICAOF must be refused. It may be nil.
	InOneOwnerCluster func() bool
	// ClusterReplicas returns the addresses of a cluster's nodes that are shown as replicas. It may be nil.
	ClusterReplicas func() []string

	Copies   Replicas // replicas of this server
	follower Follower // nil: it never is
	token    string
	changed  func(setting string) // replicaof is this now
	active   atomic.Bool

	mu   sync.Mutex
	host string
	port int
}

// NewState returns the State of a server that is not a replica.
func NewState(f Follower, changed func(setting string)) *State {
	return &State{follower: f, token: rand.Text(), changed: changed}
}

// Active reports whether the server is a replica.
func (s *State) Active() bool { return s.active.Load() }

// Linked reports whether the server has the changes of its master as they come, if it has one.
func (s *State) Linked() bool { return !s.active.Load() || s.follower.Status().Up }

// Offset is how long the history is that the server has: its own, or its master's.
func (s *State) Offset() int64 {
	if s.active.Load() {
		return max(0, s.follower.Status().Offset)
	}
	return s.Copies.Offset()
}

// Token is the name and the password of the follower's client.
func (s *State) Token() string { return s.token }

// Knows reports whether a client is the follower's.
func (s *State) Knows(name, password string) bool {
	return subtle.ConstantTimeCompare([]byte(name), []byte(s.token)) == 1 && subtle.ConstantTimeCompare([]byte(password), []byte(s.token)) == 1
}

// Follow makes the server a replica. false: it is one of that master already.
func (s *State) Follow(host string, port int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active.Load() && s.host == host && s.port == port {
		return false
	}
	s.host, s.port = host, port
	s.active.Store(true)
	s.changed(host + " " + strconv.Itoa(port))
	s.follower.Follow(host, port)
	return true
}

// End makes it its own master, with the data that it has.
func (s *State) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	offset := s.Offset()
	if s.active.CompareAndSwap(true, false) {
		s.Copies.goOn(offset)
		s.changed("")
		s.follower.End()
	}
}

const (
	errReadOnly = "READONLY You can't write against a read only replica."
	errLoading  = "LOADING Redis is loading the dataset in memory"

	errMasterDown = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
)

// Refuses is why a replica's client may not have a command run; "": he may. stale: also while the master is away.
func (s *State) Refuses(flags command.Flags, readOnly, stale bool) string {
	switch {
	case !s.active.Load():
		return ""
	case readOnly && flags&command.Write != 0:
		return errReadOnly
	case flags&command.Loading == 0 && s.follower.Status().Loading:
		return errLoading
	case !stale && flags&command.Stale == 0 && !s.follower.Status().Up:
		return errMasterDown
	}
	return ""
}

// master is the master's address, while there is one.
func (s *State) master() (host string, port int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.host, s.port, s.active.Load()
}

// A Relay is a node of a cluster that passes a client on to this server, whose address it has. Sentinel's clients are
// told that such a node is a replica, and they check its role.
type Relay struct {
	Host string
	Port int
}

// shownMaster is the master and the link to it, as a client sees them. relay may be nil.
func (s *State) shownMaster(relay *Relay) (host string, port int, now FollowerStatus, ok bool) {
	if relay != nil {
		return relay.Host, relay.Port, FollowerStatus{Up: true, Offset: s.Copies.Offset()}, true
	}
	if host, port, ok = s.master(); ok {
		now = s.follower.Status()
	}
	return host, port, now, ok
}

// Role is what HELLO says.
func (s *State) Role(relay *Relay) string {
	if relay != nil || s.active.Load() {
		return "replica"
	}
	return "master"
}

// Info are INFO's first lines about replication: names and values in turn.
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

// shownReplicas lists the clients that are replicas, and the cluster's unless the client takes this server for one of those.
func (s *State) shownReplicas(relay *Relay, nowMS int64) []shownReplica {
	list := s.Copies.shown(nowMS)
	if relay == nil && s.ClusterReplicas != nil {
		for _, address := range s.ClusterReplicas() {
			host, port, _ := net.SplitHostPort(address)
			list = append(list, shownReplica{host, port, "online", s.Copies.Offset(), 0})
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
	return []any{"role", "slave", "master_host", host, "master_port", port, "master_link_status", link, "master_last_io_seconds_ago", sinceIO,
		"master_sync_in_progress", syncing, "slave_read_repl_offset", now.Offset, "slave_repl_offset", now.Offset, "slave_priority", priority,
		"slave_read_only", strings.Count(readOnly, "yes"), "replica_announced", 1}
}
