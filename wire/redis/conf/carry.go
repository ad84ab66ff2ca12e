package conf

import "slices"

// ofFiles are the parameters that say where the data is. A log stays where the configuration has put it, so the next process
// opens its files first, and then changes these as CONFIG SET has.
var ofFiles = []string{"appendonly", "appendfsync", "dir", "dbfilename"}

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

// Carry is called once, after the configuration has been read. It applies the RuntimeChanges of the previous process,
// except for those of CarryFiles.
func (s *Set) Carry(changes map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured = slices.Clone(s.values)
	s.carry(changes, false)
}

// CarryFiles is called once the data has been loaded, and applies the rest.
func (s *Set) CarryFiles(changes map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range ofFiles { // the start has made dir absolute
		if i := byName[name]; s.configured != nil {
			s.configured[i] = s.values[i]
		}
	}
	s.carry(changes, true)
}

func (s *Set) carry(changes map[string]string, files bool) {
	for name, value := range changes {
		if i, known := byName[name]; known && slices.Contains(ofFiles, name) == files {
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
		if s.values[i] != configured {
			changes[all[i].name] = s.values[i]
		}
	}
	return changes
}
