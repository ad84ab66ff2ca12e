package tablespace

// A Reservation keeps other operations from allocating and freeing pages in some tablespaces, while its owner holds no lock.
// The lock of the Writers guards it.
type Reservation struct {
	Owner *Misses
	// Broken means that an operation could not wait, or that a table has been dropped or truncated.
	Broken bool

	spaces []*Space
	ended  chan struct{}
}

// NewReservation returns a Reservation without tablespaces.
func NewReservation(owner *Misses) Reservation {
	return Reservation{Owner: owner, ended: make(chan struct{})}
}

// Add reserves a tablespace, which no other Reservation may have.
func (r *Reservation) Add(s *Space) {
	if s.reservation != r {
		s.reservation, r.spaces = r, append(r.spaces, s)
	}
}

// End wakes the operations that wait.
func (r *Reservation) End() {
	for _, s := range r.spaces {
		s.reservation = nil
	}
	close(r.ended)
}

// AwaitEnd defers the wait for a Reservation. Like a deferred read, that invalidates the operation's result. It returns ErrMiss.
func (m *Misses) AwaitEnd(r *Reservation) error {
	if m.blocked {
		return ErrMiss
	}
	m.blocked = true
	return m.Await(func() error {
		<-r.ended
		return nil
	})
}

// checkReservation precedes an allocation in a tablespace.
func (m *Misses) checkReservation(s *Space) error {
	switch r := s.reservation; {
	case r == nil || r.Owner == m:
	case m.Defers():
		return m.AwaitEnd(r)
	default:
		r.Broken = true
	}
	return nil
}

// Retire notes that the tablespace's table has been dropped or truncated, which ends its Reservation and its Postponed work.
// The lock of the Writers is held exclusively.
func (s *Space) Retire() {
	if s.generation++; s.reservation != nil {
		s.reservation.Broken = true
	}
}
