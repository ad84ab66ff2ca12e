package admin

import (
	"crypto/tls"
	"net/http"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache"
)

// Source gives the server access to a node. Its functions may be called on any goroutine, until Detach.
type Source struct {
	Version    string                   // of panda
	Snapshot   func() memcache.Snapshot // returns the output of the statistics commands; Snapshot and Memory are nil in a process without a keyspace
	Memory     func() slab.Stats        // of the store
	Histograms func() []Histogram       // latency histograms; may be nil
	Transport  func() wire.Transport    // TLS and UDP counters, which the exporter lacks; nil: none
	Status     func(r *status.Reading)  // adds the figures that statistics commands lack
	Persist    func() *status.Persist   // nil: the keyspace is not persistent
	Archive    func() []status.Archive  // nil or an empty result: there is no archive
	Flash      func() Flash             // the flash tier's figures; nil without one
	Health     func() error             // returns nil while clients are served

	// Metrics appends the series that the Prometheus library does not write. r has memcache's figures. Metrics may be
	// nil.
	Metrics func(dst []byte, r *status.Reading) []byte
	// History samples the node every few seconds for the console's graphs, even while no console is open.
	History bool
	// Servers gives the console access to the data.
	Servers dashboard.Servers

	// Cluster handles the paths under ClusterPath. POST requests to them carry the header that `panda cluster` sends.
	// Cluster is nil without a cluster.
	Cluster http.Handler

	// Doors describes the logins of the node's ports. If it is nil, no port requires a login.
	Doors func() access.Doors
	// Commands is admin.cluster_commands: Anyone, Owner, or anything else for the default.
	Commands string
	// Password returns the admin port's password. The port has no password if the function is nil or returns nil.
	Password func() *string
	// TLS lets the port answer HTTPS as well as HTTP. It may be nil.
	TLS *tls.Config

	// TakeSnapshot starts a snapshot, or returns ErrBusy if one is already running. The channel delivers the result,
	// even if the node stops. TakeSnapshot is nil without persistence.
	TakeSnapshot func() (<-chan error, error)
}

// Flash holds the figures of the flash tier that memcached's statistics lack.
type Flash struct {
	DebtBytes int64 // dead values, padding and gaps in full pages
	DebtPages int64 // pages that wait for compaction
}

// Histogram is a distribution of durations since the start.
type Histogram struct {
	Name   string    // the metric's name; its unit is seconds
	Help   string    //
	Bounds []float64 // upper bounds of the buckets, rising
	Counts []uint64  // not cumulative; an extra element at the end counts longer durations
	Sum    float64   // seconds
}
