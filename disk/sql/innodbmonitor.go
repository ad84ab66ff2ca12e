package sql

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
)

// statementBytesShown is the length of trx_query.
const statementBytesShown = 1024

// DescribeClient implements disk.Client.
func (s txnHost) DescribeClient() disk.ClientState {
	s.session.processInfo.Lock()
	defer s.session.processInfo.Unlock()
	text := s.session.processInfo.query[:min(len(s.session.processInfo.query), statementBytesShown)]
	statement := s.session.server.withoutPasswords(strings.ToValidUTF8(string(text), "?"))
	return disk.ClientState{User: s.session.client.User, Host: s.session.client.Host, Statement: statement}
}

// publishTransaction makes a new transaction visible to the monitoring queries of other sessions.
func (s *Session) publishTransaction(t disk.Transaction) {
	s.processInfo.Lock()
	defer s.processInfo.Unlock()
	s.processInfo.onDisk, s.processInfo.checksForeignKeys = t, s.variables.ForeignKeyChecks
}

// withdrawTransaction hides an ended transaction from monitoring queries, and returns it for reuse. It returns nil if
// such a query may still be reading it.
func (s txnHost) withdrawTransaction(t disk.Transaction) disk.Transaction {
	s.session.processInfo.Lock()
	defer s.session.processInfo.Unlock()
	if s.session.processInfo.onDisk == t {
		s.session.processInfo.onDisk = nil
	}
	if t != nil && s.session.processInfo.monitored {
		t, s.session.processInfo.monitored = nil, false
	}
	return t
}

// InnoDB returns the transactions and locks of all sessions.
func (s infoSchemaHost) InnoDB() (*infoschema.InnoDB, error) {
	if r := s.securityContext(); r != nil {
		if err := r.RequireGlobal(accounts.Process); err != nil {
			return nil, err
		}
	}
	state := &infoschema.InnoDB{Processes: s.ownProcesses(), Started: s.server.started}
	dir, ok := s.server.tables.Dir.(*datadir.Dir)
	if !ok {
		return state, nil
	}
	var open []disk.Transaction
	checks := map[uint64]bool{}
	s.server.mu.Lock()
	for _, other := range slices.AppendSeq(slices.Collect(maps.Values(s.server.detached)), maps.Values(s.server.sessions)) {
		other.processInfo.Lock()
		if t := other.processInfo.onDisk; t != nil && (other != s.Session || other.processInfo.inTxn) {
			other.processInfo.monitored = true
			open, checks[other.client.ID] = append(open, t), other.processInfo.checksForeignKeys
		}
		other.processInfo.Unlock()
	}
	s.server.mu.Unlock()
	for _, t := range dir.TransactionStates(open) { // lock order: the engine's latch before the sessions' locks
		state.Transactions = append(state.Transactions, infoschema.Transaction{TransactionState: t, ChecksForeignKey: checks[t.Connection]})
	}
	slices.SortFunc(state.Transactions, func(a, b infoschema.Transaction) int { return cmp.Compare(a.Connection, b.Connection) })
	if all := dir.Deadlocks(); len(all) > 0 {
		state.Deadlock = all[len(all)-1]
	}
	state.Stats = dir.EngineStats()
	return state, nil
}
