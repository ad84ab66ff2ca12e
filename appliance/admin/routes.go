package admin

import (
	"net/http"
	"net/http/pprof"

	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/status"
)

// A route is a pattern of http.ServeMux, with the check that its requests must pass.
type route struct {
	pattern string
	admit   func(*http.Request) error
	handler http.Handler
}

// publicClusterPaths, below status.ClusterPath, show figures and addresses but no data, and change nothing.
var publicClusterPaths = []string{"", "/slots", "/hints", "/lag", "/health", "/events", "/mysql/health", "/mysql/locate"}

// routes lists everything that the port serves.
func (s *Server) routes() []route {
	list := []route{
		{"/{$}", s.admitConsole, s.console},
		{dashboard.Path, s.admitConsole, s.console},
		{"/healthz", admitAll, http.HandlerFunc(s.health)},
		{"/healthz/writes", admitAll, http.HandlerFunc(s.writeHealth)},
		{"/metrics", admitAll, s.whileAttached(s.metrics())},
		{"/status", admitAll, http.HandlerFunc(s.status)},
		{status.SnapshotPath, s.admitPrivate, http.HandlerFunc(s.snapshot)},
		{"/debug/pprof/", s.admitPrivate, http.HandlerFunc(pprof.Index)},
		{"/debug/pprof/cmdline", s.admitPrivate, http.HandlerFunc(pprof.Cmdline)},
		{"/debug/pprof/profile", s.admitPrivate, http.HandlerFunc(pprof.Profile)},
		{"/debug/pprof/trace", s.admitPrivate, http.HandlerFunc(pprof.Trace)},
		{"/debug/pprof/symbol", s.admitPrivate, http.HandlerFunc(pprof.Symbol)},
	}
	if s.source.Cluster == nil {
		return list
	}
	cluster := s.whileAttached(s.source.Cluster)
	for _, path := range publicClusterPaths {
		list = append(list, route{"GET " + status.ClusterPath + path, admitAll, cluster})
	}
	return append(list, route{status.ClusterPath + "/", s.admitCluster, cluster})
}

// Patterns returns the patterns of all routes.
func (s *Server) Patterns() (patterns []string) {
	for _, route := range s.routes() {
		patterns = append(patterns, route.pattern)
	}
	return patterns
}

// mux serves the routes.
func (s *Server) mux() *http.ServeMux {
	mux := http.NewServeMux()
	for _, route := range s.routes() {
		mux.HandleFunc(route.pattern, func(w http.ResponseWriter, r *http.Request) {
			r = s.identify(r)
			if err := route.admit(r); err != nil {
				s.refuse(w, r, err)
				return
			}
			route.handler.ServeHTTP(w, r)
		})
	}
	return mux
}
