package mysqld

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/varbin"
)

// The entries of RuntimeChanges for START SLAVE and STOP SLAVE.
const (
	slaveThreads = "slave threads"
	slaveUntil   = "slave's UNTIL"
)

// RuntimeChanges returns the global variables that clients have set on the node's own server, as encoded assignments. A
// cluster stores its variables itself. s may be nil.
func (s *Service) RuntimeChanges() map[string]string {
	if s == nil {
		return nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.own == nil {
		return nil
	}
	changes := s.own.assignments(&s.own.changed)
	if s.own.slave != nil {
		wanted, until, changed := s.own.slave.Wanted()
		if changed {
			changes[slaveThreads] = fmt.Sprint(wanted.IO, wanted.SQL)
		}
		if until != (slave.Until{}) {
			changes[slaveUntil] = until.Encode()
		}
	}
	return changes
}

// assignments encodes the current values of the named variables.
func (m *Server) assignments(names *sync.Map) map[string]string {
	encoded := map[string]string{}
	for name := range names.Range {
		encoded[name.(string)] = string(m.engine.Variables().Assignment(name.(string)).AppendEncoded(nil))
	}
	return encoded
}

// carryVariables applies the RuntimeChanges of the previous process, and records each later SET GLOBAL. It runs after
// the init file, because the clients' changes override that file.
func (m *Server) carryVariables(changes map[string]string) {
	m.assignCarried(changes, variables.Exists, &m.changed)
	m.recordAssignments(&m.changed)
}

// recordAssignments adds the variable of each SET GLOBAL to `names`, until `stop` is called.
func (m *Server) recordAssignments(names *sync.Map) (stop func()) {
	others := m.engine.OnSetGlobal
	m.engine.OnSetGlobal = func(name string) {
		if others(name); variables.IsSettable(name) {
			names.Store(name, true)
		}
	}
	return func() { m.engine.OnSetGlobal = others }
}

// startSlave starts the threads that ran in the previous process, or those that the options ask for.
func (m *Server) startSlave(changes map[string]string, log *slog.Logger) {
	var which slave.Threads
	if _, err := fmt.Sscan(changes[slaveThreads], &which.IO, &which.SQL); err != nil {
		m.slave.AutoStart()
		return
	}
	until, err := slave.DecodeUntil(cmp.Or(changes[slaveUntil], slave.Until{}.Encode()))
	if err == nil {
		_, err = m.slave.Start(which, until)
	}
	if err != nil {
		log.Error("[mysql] the slave does not start", "error", err)
	}
}

func (m *Server) assignCarried(changes map[string]string, wanted func(name string) bool, names *sync.Map) {
	for name, encoded := range changes {
		if wanted(name) {
			m.engine.Variables().Assign(variables.DecodeAssignment(new(varbin.NewReader([]byte(encoded)))))
			names.Store(name, true)
		}
	}
}

// UpgradeLosses lists what an upgrade would lose. `carried` means that the next process accepts RuntimeChanges and
// TableState, neither of which covers a cluster's replicas. s may be nil.
func (s *Service) UpgradeLosses(carried bool) (losses []string) {
	if s == nil {
		return nil
	}
	s.eachServer(func(_ int, m *Server) {
		if m.engine.Status().Count(variables.SlaveOpenTempTables) > 0 {
			losses = append(losses, "the slave's temporary tables (wait until Slave_open_temp_tables is 0)")
		}
		if m == s.own && carried {
			return
		}
		if tables := m.engine.FilledMemoryTables(); len(tables) > 0 {
			losses = append(losses, "the rows of the MEMORY tables "+strings.ReplaceAll(strings.Join(tables, ", "), "/", "."))
		}
		if m.slave != nil && m != s.own {
			if _, until, _ := m.slave.Wanted(); until != (slave.Until{}) {
				losses = append(losses, "the slave's UNTIL (the next leader leaves its SQL thread stopped)")
			}
		}
	})
	return losses
}

// HoldSlave calls slave.Slave.Hold on whichever server runs the slave threads. s may be nil.
func (s *Service) HoldSlave(patience time.Duration) (release func()) {
	release = func() {}
	if s != nil {
		s.eachServer(func(shard int, m *Server) {
			if shard == homeShard && m.slave != nil {
				release = m.slave.Hold(patience)
			}
		})
	}
	return release
}

// EachSettableVariable calls f for each global variable that clients can set, with the value that the options give it.
// isConfigured means that the options name the variable or change it from its default.
func (c *Config) EachSettableVariable(f func(name, value string, isConfigured bool)) error {
	g, defaults := c.defaultVariables(), map[string]string{}
	g.NewSession(0).Each(ast.ScopeGlobal, func(name, value string) { defaults[name] = value })
	if err := c.clone().configure(g); err != nil {
		return err
	}
	g.NewSession(0).Each(ast.ScopeGlobal, func(name, value string) {
		if _, named := c.given[name]; variables.IsSettable(name) {
			f(name, value, named || value != defaults[name])
		}
	})
	return nil
}

// OptionFiles returns the files that options have come from.
func (c *Config) OptionFiles() (files []string) {
	for _, o := range c.given {
		if file, _, ok := strings.Cut(o.Where, ", line "); ok && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}
	return files
}

// TableState returns a function that adds two things to c: the in-memory table state of the node's own server, and the
// variables that its init file has set. Call the function after the server is closed. s may be nil.
func (s *Service) TableState() func(c *config.Carried) {
	if s != nil {
		s.mu.RLock()
		defer s.mu.RUnlock()
		if own := s.own; own != nil {
			return func(c *config.Carried) {
				c.MemoryTables, c.AutoIncrements = own.engine.MemoryImages(), own.dir.AutoIncrements()
				c.InitVariables = own.assignments(&own.initialized)
			}
		}
	}
	return func(*config.Carried) {}
}
