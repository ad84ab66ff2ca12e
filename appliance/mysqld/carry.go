package mysqld

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// runtimeChanges are the global variables that SET GLOBAL has changed, in this process or before an upgrade.
type runtimeChanges struct {
	mu      sync.Mutex
	names   map[string]bool
	started atomic.Bool // the server has configured itself
}

func (r *runtimeChanges) add(names ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.names == nil {
		r.names = map[string]bool{}
	}
	for _, name := range names {
		if r.names[name] = true; name == "character_set_server" || name == "collation_server" { // each sets the other
			r.names["character_set_server"], r.names["collation_server"] = true, true
		}
	}
}

// carry overrides the options with the RuntimeChanges of the previous process.
func (c *Config) carry(changes map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if err := c.variable(name, changes[name]); err != nil {
			c.warn("SET GLOBAL %s was not kept through the upgrade: %v", name, err)
			continue
		}
		c.carried = append(c.carried, name)
	}
}

// RuntimeChanges returns the variables of the node's own server that SET GLOBAL has changed. A cluster stores its own.
// s may be nil.
func (s *Service) RuntimeChanges() map[string]string {
	if s == nil {
		return nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.own == nil {
		return nil
	}
	s.own.changes.mu.Lock()
	defer s.own.changes.mu.Unlock()
	changes := map[string]string{}
	for name := range s.own.changes.names {
		changes[name] = s.own.engine.Variables().Text(name)
	}
	return changes
}

// trackChanges notes each SET GLOBAL.
func (m *Server) trackChanges(carried []string) {
	m.changes.add(carried...)
	changed := m.engine.OnSetGlobal
	m.engine.OnSetGlobal = func(name string) {
		if changed(name); m.changes.started.Load() {
			m.changes.add(name)
		}
	}
}
