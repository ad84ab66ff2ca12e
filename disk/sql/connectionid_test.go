package sql

import "testing"

func TestInternalIDsSkipLiveSessionsAfterTheWrap(t *testing.T) {
	s := &Server{sessions: map[uint64]*Session{1: nil, 2: nil, 4: nil}}
	s.clustered.Store(true)
	s.lastConnectionID.Store(InternalIDMax - 1)
	for _, want := range []uint64{InternalIDMax, 3, 5} {
		if got := s.NextID(); got != want {
			t.Errorf("got the ID %d, want %d", got, want)
		}
	}
}

// A client cancels a statement with the ID from its handshake, which has 32 bits.
func TestConnectionIDsFitTheHandshake(t *testing.T) {
	s := &Server{sessions: map[uint64]*Session{1: nil}}
	s.lastConnectionID.Store(1<<31 - 2)
	for _, want := range []uint64{1<<31 - 1, 2} {
		if got := s.NextID(); got != want {
			t.Errorf("got the ID %d, want %d", got, want)
		}
	}
}
