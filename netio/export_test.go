package netio

import (
	"context"
	"time"
)

// LeavePatiently is like Leave, but waits for a new client's first request until ctx ends, because a busy machine can
// delay a test's client for longer than leaveMSMax.
func (s *Server) LeavePatiently(ctx context.Context) error {
	s.leaveMax = time.Hour
	return s.Leave(ctx)
}

// Descriptors returns the number of open connections, including those that are being rejected.
func (s *Server) Descriptors() int64 { return s.conns.Load() }
