package slave

import (
	"encoding/json"
	"errors"
	"math/rand/v2"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

// In a cluster only the leader is a slave. The cluster's log replicates the applied position and a sharedState. The
// slave's files are local to the leader, and are recreated in each term.

// sharedState is the state that a new leader needs in order to resume replication.
type sharedState struct {
	MasterInfo []byte // contents of master.info; nil if the cluster is not a slave
	Running    Threads
	Series     uint64 `json:",omitempty"`
}

// Resume activates the slave on a new leader. The parameter `stored` is the last state that any replica passed to the
// callback `save`. If it is nil, the directory has just been adopted, and the state is read from its files.
func (s *Slave) Resume(stored []byte, save func(state []byte) error) error {
	state := sharedState{Running: Threads{IO: !s.options.SkipStart, SQL: !s.options.SkipStart}}
	if stored != nil {
		if err := json.Unmarshal(stored, &state); err != nil {
			return err
		}
	}
	s.control.Lock()
	s.closed, s.save = false, save
	s.update(func() { s.series = state.Series })
	var err error
	if stored != nil {
		err = errors.Join(s.removeInfo(s.options.MasterInfo), s.removeInfo(s.options.RelayInfo))
	}
	if err == nil && state.MasterInfo != nil {
		err = s.writeInfo(s.options.MasterInfo, string(state.MasterInfo))
	}
	if s.damage = err; err == nil {
		s.damage = s.load(stored != nil)
	}
	damage, configured := s.damage, s.master.Host != ""
	if damage == nil && configured && stored == nil {
		err = errors.Join(s.storePosition(), s.share(Threads{}))
	}
	s.control.Unlock()
	if damage != nil {
		s.options.Log.Error("[mysql] the slave's files cannot be read or written", "error", damage)
	} else if configured && err == nil && state.Running != (Threads{}) {
		if _, failed := s.Start(state.Running, Until{}); failed != nil {
			s.options.Log.Error("[mysql] the slave does not start", "error", failed)
		}
	}
	return err
}

// Suspend stops the threads and discards the master's settings, without notifying the other replicas.
func (s *Slave) Suspend() {
	s.control.Lock()
	defer s.control.Unlock()
	s.closed, s.save = true, nil
	s.join(&s.sql)
	s.join(&s.io)
	if s.relay != nil {
		s.relay.mu.Lock()
		s.relay.files.Close() // the next term fetches the relay log again
		s.relay.mu.Unlock()
	}
	s.update(func() {
		s.relay, s.master, s.applied, s.until, s.io.err, s.sql.err = nil, s.defaultMaster(), progress{}, Until{}, nil, nil
		s.refused, s.retrieved = false, gtid.Accumulator{}
	})
	s.options.DropTemporaryTables()
}

// isSuspended reports whether the server is a replica that is not the leader. The caller holds Slave.control.
func (s *Slave) isSuspended() bool { return s.options.Replicated && s.closed }

// share replicates the settings and the set of threads that a new leader must start. The caller holds Slave.control.
func (s *Slave) share(running Threads) error {
	if s.save == nil {
		return nil
	}
	state := sharedState{Running: running}
	lines, err := s.readInfo(s.options.MasterInfo)
	if err != nil {
		return err
	}
	if s.mu.Lock(); lines != nil {
		state.MasterInfo = []byte(s.master.format())
	}
	state.Series = s.series
	state.Running.SQL = running.SQL && s.until == Until{} // a new leader would not honor UNTIL
	s.mu.Unlock()
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return s.save(text)
}

// clearPosition removes the stored position, because the slave's files now hold the position. In a cluster, where the
// stored position is always authoritative, clearPosition updates it instead.
func (s *Slave) clearPosition() error {
	if s.options.Replicated {
		return s.storePosition()
	}
	return s.options.Commits.Commit(disk.CommitOptions{Source: &disk.SourcePosition{}})
}

// Series returns a number that changes whenever the operator sets the applied position. Only positions of one series
// can be compared.
func (s *Slave) Series() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.series
}

// beginSeries must be called before storing a position that the operator has set. Otherwise a new leader could find
// that position with the old series, and would skip events. The caller holds Slave.control.
func (s *Slave) beginSeries() error {
	s.update(func() { s.series = rand.Uint64() })
	return s.share(Threads{})
}
