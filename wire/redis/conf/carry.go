package conf

import "slices"

// notCarried are the parameters that say where the data is. The next process must look where this one has written it,
// and this one follows the files.
var notCarried = []string{"appendonly", "appendfsync", "dir", "dbfilename"}

// BeginArguments says that what is read from now on overrides the file, also after Rewrite.
func (s *Set) BeginArguments() { s.arguments = map[string]bool{} }

func (s *Set) noteArgument(name string) {
	if i, known := byName[name]; known {
		name = all[i].name
	}
	s.arguments[name] = true
}

// ArgumentsSetUsers reports whether the command line overrides users of the file.
func (s *Set) ArgumentsSetUsers() bool { return s.arguments["requirepass"] || s.arguments["user"] }

// noteRewritten ends the RuntimeChanges that the next start reads from the file.
func (s *Set) noteRewritten() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.configured {
		if !s.arguments[all[i].name] {
			s.configured[i] = s.values[i]
		}
	}
}

// Carry is called once, after the configuration has been read. It applies the RuntimeChanges of the previous process.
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
