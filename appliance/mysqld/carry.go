package mysqld

import (
	"fmt"
	"log/slog"

	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/varbin"
)

// slaveThreads is the entry of RuntimeChanges for START SLAVE and STOP SLAVE.
const slaveThreads = "slave threads"

// RuntimeChanges returns the global variables of the node's own server that clients have set, as encoded assignments.
// A cluster stores its own. s may be nil.
func (s *Service) RuntimeChanges() map[string]string {
	if s == nil {
		return nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.own == nil {
		return nil
	}
	changes := map[string]string{}
	s.own.changed.Range(func(name, _ any) bool {
		changes[name.(string)] = string(s.own.engine.Variables().Assignment(name.(string)).AppendEncoded(nil))
		return true
	})
	if s.own.slave != nil {
		if wanted, changed := s.own.slave.Wanted(); changed {
			changes[slaveThreads] = fmt.Sprint(wanted.IO, wanted.SQL)
		}
	}
	return changes
}

// carryVariables applies the RuntimeChanges of the previous process, and notes each later SET GLOBAL. It runs after the
// init file, which clients have overridden.
func (m *Server) carryVariables(changes map[string]string) {
	m.assignCarried(changes, variables.Exists)
	others := m.engine.OnSetGlobal
	m.engine.OnSetGlobal = func(name string) {
		if others(name); variables.IsSettable(name) {
			m.changed.Store(name, true)
		}
	}
}

// startSlave starts the threads that ran in the previous process, or those that the options ask for.
func (m *Server) startSlave(changes map[string]string, log *slog.Logger) {
	var which slave.Threads
	if _, err := fmt.Sscan(changes[slaveThreads], &which.IO, &which.SQL); err != nil {
		m.slave.AutoStart()
	} else if _, err := m.slave.Start(which, slave.Until{}); err != nil {
		log.Error("[mysql] the slave does not start", "error", err)
	}
}

func (m *Server) assignCarried(changes map[string]string, wanted func(name string) bool) {
	for name, encoded := range changes {
		if wanted(name) {
			m.engine.Variables().Assign(variables.DecodeAssignment(new(varbin.NewReader([]byte(encoded)))))
			m.changed.Store(name, true)
		}
	}
}

// MemoryImages returns a function that gives the content of the MEMORY tables of the node's own server, also once that is
// closed. s may be nil.
func (s *Service) MemoryImages() func() map[string][]byte {
	if s != nil {
		s.mu.RLock()
		defer s.mu.RUnlock()
		if s.own != nil {
			return s.own.engine.MemoryImages
		}
	}
	return func() map[string][]byte { return nil }
}
