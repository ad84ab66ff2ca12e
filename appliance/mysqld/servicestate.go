package mysqld

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/disk"
)

// eachServer calls f with the node's own server, or with each of the node's replicas in shard order. It skips a replica
// that is still being opened.
func (s *Service) eachServer(f func(shard int, m *Server)) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.own != nil {
		f(homeShard, s.own)
	}
	for _, shard := range slices.Sorted(maps.Keys(s.replicas)) {
		if m := s.replicas[shard]; m.engine.SQL().ReplicaIsOpen() {
			f(shard, m)
		}
	}
}

// State returns the state of the node's own server, or the sum over its replicas. In the latter case, the replication
// status is that of the home shard. Config.Monitored must be set.
func (s *Service) State() (sum *State) {
	s.eachServer(func(shard int, m *Server) {
		one := m.state(shard == homeShard)
		if sum == nil {
			sum = one
		} else {
			sum.add(one)
		}
	})
	if sum == nil {
		sum = &State{Statements: s.common.statements.Totals()}
	}
	return sum
}

// add adds another replica's counters. The buffer pool and the statement statistics are shared, and so counted once.
func (s *State) add(other *State) {
	s.Transactions += other.Transactions
	s.LongestLockWait, s.DamageFoundMS = max(s.LongestLockWait, other.LongestLockWait), max(s.DamageFoundMS, other.DamageFoundMS)
	e, o := &s.Engine, &other.Engine
	e.DirtyPages, e.HistoryLength, e.UncommittedBytes = e.DirtyPages+o.DirtyPages, e.HistoryLength+o.HistoryLength, e.UncommittedBytes+o.UncommittedBytes
	e.Locks.Waiting, e.Locks.Waits, e.Locks.Deadlocks = e.Locks.Waiting+o.Locks.Waiting, e.Locks.Waits+o.Locks.Waits, e.Locks.Deadlocks+o.Locks.Deadlocks
	for i := range min(len(s.Status), len(other.Status)) {
		f := &s.Status[i]
		a, errA := strconv.ParseUint(f.Value, 10, 64)
		b, errB := strconv.ParseUint(other.Status[i].Value, 10, 64)
		switch {
		case errA != nil || errB != nil || f.Name != other.Status[i].Name:
		case isAdditive(f.Name):
			f.Value = strconv.FormatUint(a+b, 10)
		default:
			f.Value = strconv.FormatUint(max(a, b), 10)
		}
	}
}

func isAdditive(status string) bool {
	switch status {
	case "Innodb_buffer_pool_pages_dirty":
		return true
	case "Innodb_page_size", "Innodb_data_reads", "Innodb_pages_read", "Innodb_row_lock_time_avg", "Innodb_row_lock_time_max", "Max_used_connections":
		return false
	}
	return !strings.HasPrefix(status, "Uptime") && !strings.HasPrefix(status, "Innodb_buffer_pool_")
}

// GlobalVariables returns the rows of SHOW GLOBAL VARIABLES.
func (s *Service) GlobalVariables() (all Fields) {
	s.eachServer(func(_ int, m *Server) {
		if all == nil {
			all = m.GlobalVariables()
		}
	})
	return all
}

// Statements returns the statistics of the statements that this node has executed. Config.Monitored must be set.
func (s *Service) Statements() *fingerprint.Table { return s.common.statements }

// Exclude is like Server.Exclude.
func (s *Service) Exclude(connection uint64) (done func()) {
	if proxy := s.currentProxy(); proxy != nil {
		proxy.Exclude(connection)
		return func() {}
	}
	return s.common.exclusions.add(connection)
}

// LockWaits returns the wait-for graph of this node's connections, for both row and table locks.
func (s *Service) LockWaits() (rows, tables []disk.LockWait) {
	s.eachServer(func(_ int, m *Server) {
		r, t := m.LockWaits()
		rows, tables = append(rows, r...), append(tables, t...)
	})
	return rows, tables
}

// Deadlocks returns the latest deadlocks of the node's own server, or of each of its replicas.
func (s *Service) Deadlocks() (all []*disk.Deadlock) {
	s.eachServer(func(_ int, m *Server) { all = append(all, m.Deadlocks()...) })
	return all
}

// server returns the node's own server or its replica of a shard, or nil. The returned server may be closed at any
// time.
func (s *Service) server(shard int) (found *Server) {
	s.eachServer(func(number int, m *Server) {
		if number == shard {
			found = m
		}
	})
	return found
}

// Snapshot calls Server.Snapshot for the node's own directory, or for the node's replica of a shard.
func (s *Service) Snapshot(ctx context.Context, shard int, allowStale bool, whileLocked func(), waiting func(cause string) error) (*Snapshot, error) {
	m := s.server(shard)
	if m == nil {
		return nil, fmt.Errorf("the node has no replica of shard %d any more; try again when panda cluster status shows no moves", shard)
	}
	return m.Snapshot(ctx, shard, allowStale, whileLocked, waiting)
}

// DataDir returns the absolute path of the node's own data directory or of its home shard, or "" if it has neither.
func (s *Service) DataDir() string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if m := cmp.Or(s.replicas[homeShard], s.own); m != nil {
		return m.DataDir()
	}
	return ""
}

// HasUserTables reports whether the node serves tables of its own.
func (s *Service) HasUserTables() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.own != nil && s.own.HasUserTables()
}
