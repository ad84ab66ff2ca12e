package master

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk/binlog"
)

// A Master keeps track of the slaves of a server. It is safe for concurrent use.
type Master struct {
	SemiSync SemiSync

	mu    sync.Mutex
	log   *binlog.Log      // nil: there is no binary log
	hosts map[uint32]Host  // by server ID
	dumps map[uint32]*dump // by the slave's server ID
}

// A Host holds the details that a slave sent when it registered.
type Host struct {
	ServerID, MasterID   uint32
	Name, User, Password string
	UUID                 string
	Port                 uint16
	Connection           uint64
}

// Serve sets the log. It must be called before the first dump.
func (m *Master) Serve(log *binlog.Log) { m.log = log }

// Register records a slave until its connection ends. A connection has one entry.
func (m *Master) Register(h Host) {
	m.Unregister(h.Connection)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hosts == nil {
		m.hosts = map[uint32]Host{}
	}
	m.hosts[h.ServerID] = h
}

// Unregister forgets the slave of a connection.
func (m *Master) Unregister(connection uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.hosts, func(_ uint32, h Host) bool { return h.Connection == connection })
}

// Hosts returns the registered slaves, the newest connection first.
func (m *Master) Hosts() []Host {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.hosts), func(a, b Host) int { return cmp.Compare(b.Connection, a.Connection) })
}

// Slaves returns how many slaves and other consumers with a server ID are reading the log.
func (m *Master) Slaves() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.dumps)
}

// track registers a dump, and ends any older dump to the same slave, because the slave has abandoned that dump. It
// returns a function that unregisters the new dump. Server ID 0 denotes a tool, and many tools may read the log at
// once.
func (m *Master) track(d *dump) (forget func()) {
	id := d.request.ServerID
	if id == 0 {
		return func() {}
	}
	m.mu.Lock()
	older := m.dumps[id]
	if m.dumps == nil {
		m.dumps = map[uint32]*dump{}
	}
	m.dumps[id] = d
	m.mu.Unlock()
	if older != nil {
		older.request.Disconnect()
	}
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.dumps[id] == d {
			delete(m.dumps, id)
		}
	}
}
