package object

// A script may use keys that it did not declare. Only one such script runs at a time, and it locks keys as it uses
// them.

// LockWidening is like LockAll, but for a script. If no names are given, it locks no key, but still prevents other
// scripts from starting.
func (s *Space) LockWidening(names [][]byte, nowMS int64) bool {
	locked := s.h.LockWidening(s.prepareKeys(names, nowMS), &s.held)
	s.keys = s.keys[:0] // a script looks up copies of the names
	return s.followSelected(locked)
}

// LockConfined is like LockWidening, but for a script that uses only these keys. Such scripts run in parallel.
func (s *Space) LockConfined(names [][]byte, nowMS int64) bool {
	locked := s.h.LockConfined(s.prepareKeys(names, nowMS), &s.held)
	s.keys = s.keys[:0]
	return s.followSelected(locked)
}

// Widen locks another key, if the locks were taken by LockWidening. It reports whether the key is locked.
func (s *Space) Widen(name []byte) bool {
	k := s.h.Key(0, name)
	return s.held.Lock(&k)
}

// WidenToAll locks all remaining keys, if the locks were taken by LockWidening.
func (s *Space) WidenToAll() { s.held.LockRest() }

// MakeRoomFor frees fragmented memory for the next command under the same locks. The previous command must have ended.
func (s *Space) MakeRoomFor(args [][]byte) { s.held.MakeRoomFor(args) }

// AllowOverdraft declares that this Space's commands are checked by slab.Handle.Admit before they run.
func (s *Space) AllowOverdraft() { s.held.AllowOverdraft(s.h) }
