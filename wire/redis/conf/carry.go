package conf

import "slices"

// ofFiles lists the parameters that determine where the data is stored. CONFIG SET does not move the log from its
// configured location. The next process therefore opens its files first, and only then applies the CONFIG SET changes
// of these parameters.
var ofFiles = []string{"appendonly", "appendfsync", "dir", "dbfilename"}

// BeginArguments marks the start of the command line. Parameters that are parsed after this call override the file,
// even after Rewrite.
func (s *Set) BeginArguments() { s.inArguments = true }

func (s *Set) noteOverride(name string) {
	if i, known := byName[name]; known {
		name = all[i].name
	}
	if s.overrides == nil {
		s.overrides = map[string]bool{}
	}
	s.overrides[name] = true
}

// HasOutsideUsers reports whether the command line or an included file defines ACL users. Rewrite cannot change those lines.
func (s *Set) HasOutsideUsers() bool { return s.overrides["requirepass"] || s.overrides["user"] }

// IsOutside reports whether the command line or an included file has a parameter or directive.
func (s *Set) IsOutside(name string) bool { return s.overrides[name] }

// MayBeOverridden reports whether the next start may give a parameter another value than the current one, even after
// Rewrite.
func (s *Set) MayBeOverridden(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.overrides[name] && (s.configured == nil || s.configured[byName[name]] != s.values[byName[name]])
}

// SetRequirepass sets requirepass as a run-time change, which it does not apply.
func (s *Set) SetRequirepass(password string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[byName["requirepass"]] = password
	s.version.Add(1)
}

// Uncertain stands for a configured value that differs between the rewritten file and another source, either of which
// may win. It equals no real value, so an upgrade always passes the current value to the new process.
const Uncertain = "\x00uncertain"

// noteRewritten removes a parameter from RuntimeChanges if the next start will read it from the file.
func (s *Set) noteRewritten() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.configured {
		if !s.overrides[all[i].name] {
			s.configured[i] = s.values[i]
		} else if s.configured[i] != s.values[i] {
			s.configured[i] = Uncertain
		}
	}
}

// Carry is called once, after the configuration has been read. It applies the RuntimeChanges of the previous process,
// except for those that CarryFiles applies.
func (s *Set) Carry(changes map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured = slices.Clone(s.values)
	s.carry(changes, false)
}

// CarryFiles is called after the data has been loaded, and applies the changes of the parameters in ofFiles.
func (s *Set) CarryFiles(changes map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range ofFiles { // startup has made dir absolute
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

// RuntimeChanges returns the parameters that differ from the configuration because of CONFIG SET, REPLICAOF or Carry.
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
