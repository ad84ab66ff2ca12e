package conf

import "slices"

// notCarried are the parameters that say where the data is. The next process must look where this one has written it,
// and this one follows the files.
var notCarried = []string{"appendonly", "appendfsync", "dir", "dbfilename"}

// Carry is called when the file has the present values. It applies the RuntimeChanges of the previous process, if any.
func (s *Set) Carry(changes map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured = slices.Clone(s.values)
	for name, value := range changes {
		if i, known := byName[name]; known {
			s.values[i], s.given[i] = value, true
		}
	}
	s.version.Add(1)
}

// RuntimeChanges returns the parameters that CONFIG SET, REPLICAOF or Carry have given other values than the
// configuration.
func (s *Set) RuntimeChanges() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	changes := map[string]string{}
	for i, configured := range s.configured {
		if s.values[i] != configured && !slices.Contains(notCarried, all[i].name) {
			changes[all[i].name] = s.values[i]
		}
	}
	return changes
}
