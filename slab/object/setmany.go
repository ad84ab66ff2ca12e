package object

import "github.com/pandabeardb/panda/slab"

// pendingString is a value that SetStrings has reserved memory for.
type pendingString struct {
	key     slab.Key
	item    slab.Item // nil once it is stored
	created bool      // the key did not exist
}

// SetStrings is like SetString, but for several keys. `pairs` holds alternating names and values. After an error all
// keys are unchanged.
func (s *Space) SetStrings(pairs [][]byte, expiresAtMS int64) error {
	if expiresAtMS != 0 || !s.allFitInPlace(pairs) {
		return s.replaceStrings(pairs, expiresAtMS)
	}
	for i := 0; i+1 < len(pairs); i += 2 {
		if err := s.SetString(pairs[i], pairs[i+1], 0); err != nil {
			return err
		}
	}
	return nil
}

func (s *Space) allFitInPlace(pairs [][]byte) bool {
	for i := 0; i+1 < len(pairs); i += 2 {
		l := s.h.Under(s.closed(pairs[i]))
		it, found := l.Find(s.nowMS)
		fits := found == slab.Hit && fitsInPlace(it, pairs[i+1])
		if l.Settle(); !fits {
			s.key, s.nextKey = &noKey, 0 // the look-ups start again at the first key
			return false
		}
	}
	return true
}

// replaceStrings is SetStrings with a new item for each key.
func (s *Space) replaceStrings(pairs [][]byte, expiresAtMS int64) error {
	defer s.dropPending()
	for i := 0; i+1 < len(pairs); i += 2 {
		k := s.closed(pairs[i])
		spec := slab.Spec{ValueLen: len(pairs[i+1]), ExpiresAtMS: expiresAtMS}
		if expiresAtMS == KeepTTL {
			old, _ := s.Info(pairs[i])
			spec.ExpiresAtMS = old.ExpiresAtMS
		}
		it, err := s.reserve(k, spec)
		if err != nil {
			return s.refused(err)
		}
		it.WriteAt(pairs[i+1], 0)
		s.pending = append(s.pending, pendingString{key: *k, item: it})
	}
	// From here on, the only possible failure is a full index when a new key is stored. New keys are therefore stored
	// first, because their creation can be undone.
	noted := len(s.changes)
	for i := range s.pending {
		if !s.putPending(&s.pending[i], true) {
			s.removeCreated()
			s.changes = s.changes[:noted]
			return ErrMemory
		}
	}
	for i := range s.pending {
		if p := &s.pending[i]; !p.item.IsNil() {
			s.putPending(p, false)
		}
	}
	return nil
}

// putPending stores a value, unless onlyNew is true and the key exists. It returns false if the index is full.
func (s *Space) putPending(p *pendingString, onlyNew bool) bool {
	l := s.h.Under(&p.key)
	defer l.Settle()
	_, found := l.Find(s.nowMS)
	if found == slab.Hit && onlyNew {
		return true
	}
	if c := s.opened(&p.key); c != nil {
		c.forget()
	}
	what := Written
	if found != slab.Hit {
		what |= Made
	}
	it := p.item
	p.item = slab.Item{}
	if !l.PutObject(it, s.nowMS, s.packAll(it)) {
		return false
	}
	p.created = found != slab.Hit
	s.note(&p.key, TypeString, what)
	return true
}

func (s *Space) removeCreated() {
	for i := range s.pending {
		if p := &s.pending[i]; p.created {
			s.Remove(p.key.Bytes)
		}
	}
}

// pendingKept is how many entries of Space.pending stay allocated for the next command.
const pendingKept = 1024

// dropPending frees the values that were not stored.
func (s *Space) dropPending() {
	for _, p := range s.pending {
		if !p.item.IsNil() {
			s.h.Discard(p.item)
		}
	}
	clear(s.pending)
	if s.pending = s.pending[:0]; cap(s.pending) > pendingKept {
		s.pending = nil
	}
}
