package admin

import "net/http"

// Metrics returns the handler of /metrics, for another port. It returns nil for a nil Server.
func (s *Server) Metrics() http.Handler {
	if s == nil {
		return nil
	}
	return s.whileAttached(s.metrics())
}
