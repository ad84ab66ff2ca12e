package sql

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Monitor reads the server's state as a monitoring client would, but appears neither in the process list nor in
// the status counters. One goroutine may use it at a time. It holds nothing that must be closed.
type Monitor struct {
	session *Session
	status  *variables.SessionStatus // reads the server's counters; the monitor's own session uses private counters
}

// NewMonitor returns a Monitor with all privileges.
func (s *Server) NewMonitor() (*Monitor, error) {
	own, err := s.Connect(&Client{User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: utf8ID,
		AllPrivileges: true, internal: true}, nil)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	delete(s.sessions, own.client.ID)
	s.mu.Unlock()
	m := &Monitor{session: own, status: own.counters}
	own.counters = variables.NewStatus().NewSession(false)
	return m, nil
}

// Show runs a SHOW statement.
func (m *Monitor) Show(statement string, out Output) error {
	return m.session.Run([]byte(statement), out)
}

// EachStatus calls f with the rows of SHOW GLOBAL STATUS.
func (m *Monitor) EachStatus(f func(name, value string)) { m.status.Each(ast.ScopeGlobal, f) }

// EachVariable calls f with the rows of SHOW GLOBAL VARIABLES.
func (s *Server) EachVariable(f func(name, value string)) {
	s.variables.NewSession(0).Each(ast.ScopeGlobal, f)
}

// OpenTransactions counts the sessions that are in a transaction.
func (s *Server) OpenTransactions() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		session.processInfo.Lock()
		if session.processInfo.inTxn {
			n++
		}
		session.processInfo.Unlock()
	}
	return n
}

// MetadataLockWaits returns the current waits for table or metadata locks, each with its waiting and its blocking
// connection.
func (s *Server) MetadataLockWaits() (waits []disk.LockWait) {
	s.mu.Lock()
	ids := make(map[*mdl.Owner]uint64, len(s.sessions))
	for id, session := range s.sessions {
		ids[&session.locks.owner] = id
	}
	s.mu.Unlock()
	for owner, id := range ids {
		for _, blocker := range s.locks.Blockers(owner) {
			waits = append(waits, disk.LockWait{Waiter: id, Blocker: ids[blocker]})
		}
	}
	return waits
}

// LongestMetadataLockWait returns for how long the oldest request for a table or metadata lock has been waiting.
func (s *Server) LongestMetadataLockWait() time.Duration { return s.locks.LongestWait() }

// isInRowLockCycle reports whether a connection holds a row lock that it indirectly waits for.
func (s *Server) isInRowLockCycle(connection uint64) bool {
	dir, ok := s.tables.Dir.(*datadir.Dir)
	if !ok {
		return false
	}
	rowWaits := dir.LockWaits()
	if !slices.ContainsFunc(rowWaits, func(w disk.LockWait) bool { return w.Blocker == connection }) {
		return false
	}
	blockers := map[uint64][]uint64{}
	for _, w := range append(rowWaits, s.MetadataLockWaits()...) {
		blockers[w.Waiter] = append(blockers[w.Waiter], w.Blocker)
	}
	reached := map[uint64]bool{}
	for next := []uint64{connection}; len(next) > 0; next = next[1:] {
		if !reached[next[0]] {
			reached[next[0]], next = true, append(next, blockers[next[0]]...)
		}
	}
	return slices.ContainsFunc(rowWaits, func(w disk.LockWait) bool { return w.Blocker == connection && reached[w.Waiter] })
}
