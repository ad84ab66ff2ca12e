package load

import (
	"crypto/tls"
	"fmt"
	"net"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Limits of a Config.
const (
	// KeysMax is the number of keys that 8 digits can name.
	KeysMax = 100_000_000
	// ConnectionsMax keeps a run below the usual limit of 1,024 descriptors.
	ConnectionsMax = 1000
	// DepthMax limits the number of pending requests and keys that a stream tracks.
	DepthMax = 4096
	// ValueSizeMax limits the memory used for requests, since each stream holds a copy of the request template.
	ValueSizeMax = 8 << 20
	// DatagramValueMax is the largest value that fits into a datagram with its request, on any network.
	DatagramValueMax = 1000
	// StallLimit is how long a run may go without any reply.
	StallLimit = 10 * time.Second
	// OutstandingMax limits the unanswered requests of an open loop on one connection. Further requests are sent late,
	// and their latency counts from their due time.
	OutstandingMax = 1024
)

// Config describes the requests to send. If a field's comment names a default, the zero value selects that default.
type Config struct {
	Network, Address string      // "tcp", "unix" or "udp"
	TLS              *tls.Config // nil: plain text
	// Login, if not nil, is called for each new connection after its handshake. It must read all replies to what it
	// sends.
	Login func(net.Conn) error

	Connections int // default 50
	Workers     int // goroutines that drive the connections, default 1
	Depth       int // requests per write of the closed loop, default 1

	Meta       bool    // mg and ms instead of get and set
	Binary     bool    // the binary protocol; pipelines use quiet requests and end with a noop
	RESP       bool    // redis's protocol: GET and SET
	SetShare   float64 // fraction of requests that are sets; 0 means only GET, and 1 means only SET
	KeysPerGet int     // keys of one get, default 1

	KeyPrefix  string  // default "key:", then 8 digits
	KeyCount   int     // keys 0 … KeyCount-1
	Zipf       float64 // skew; 0 is uniform
	Sequential bool    // use each key once, in order, to load KeyCount keys
	ValueSize  int     // bytes, default 100

	Requests int64         // stop after this many requests
	Duration time.Duration // stop after this time
	Rate     float64       // requests per second of the open loop; 0 selects a closed loop
	Burst    int           // requests of the open loop that are due together, on one connection; default 1

	// Saturate makes the generator faster than the server, so that the server never waits. The generator polls instead
	// of sleeping, and a closed loop batches its writes if io_uring is available. The generator then needs a processor
	// of its own.
	Saturate bool

	Latency bool   // fill Result.Latency (an open loop always does)
	AnyKey  bool   // accept a reply of the right size for any key of the right length; needed for perf/floor
	Seed    uint64 // random seed for the keys and the request mix
}

// Result holds the totals of a run. A multiget is one request, but each of its keys counts in Hits or Misses.
type Result struct {
	Requests int64
	Hits     int64
	Misses   int64
	Stores   int64
	Errors   int64  // number of ERROR, CLIENT_ERROR and SERVER_ERROR replies
	Refusal  string // text of the first error reply
	Elapsed  time.Duration
	// Latency is in nanoseconds, from the due time (open loop) or from the
	// write (closed loop) to the read of the reply.
	Latency *hdrhistogram.Histogram
}

// PerSecond is the rate of requests.
func (r *Result) PerSecond() float64 { return float64(r.Requests) / r.Elapsed.Seconds() }

// Quantile returns the latency at quantile q, which is between 0 and 1. It returns zero if there is no histogram.
func (r *Result) Quantile(q float64) time.Duration {
	if r.Latency == nil {
		return 0
	}
	return time.Duration(r.Latency.ValueAtQuantile(q * 100))
}

// The histogram ranges from 1 µs to a minute. Loopback never answers faster, and StallLimit ends the run before a reply
// can be slower. Three significant digits give a precision of ±0.05 %.
const (
	latencyMin    = int64(time.Microsecond)
	latencyMax    = int64(time.Minute)
	latencyDigits = 3
)

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(latencyMin, latencyMax, latencyDigits)
}

func (c Config) withDefaults() Config {
	c.Connections = defaultInt(c.Connections, 50)
	c.Workers = min(defaultInt(c.Workers, 1), c.Connections)
	c.Depth = defaultInt(c.Depth, 1)
	c.Burst = defaultInt(c.Burst, 1)
	c.KeysPerGet = defaultInt(c.KeysPerGet, 1)
	c.ValueSize = defaultInt(c.ValueSize, 100)
	if c.KeyPrefix == "" {
		c.KeyPrefix = "key:"
	}
	if c.Sequential && c.Requests == 0 {
		c.Requests = int64(c.KeyCount)
	}
	c.Latency = c.Latency || c.Rate > 0
	return c
}

func defaultInt(n, fallback int) int {
	if n == 0 {
		return fallback
	}
	return n
}

// check returns the first problem of a Config whose defaults have been applied.
func (c Config) check() error {
	for _, r := range []struct {
		name   string
		n      int
		lo, hi int
	}{
		{"connections", c.Connections, 1, ConnectionsMax},
		{"workers", c.Workers, 1, ConnectionsMax},
		{"depth", c.Depth, 1, DepthMax},
		{"burst", c.Burst, 1, OutstandingMax},
		{"keys per get", c.KeysPerGet, 1, DepthMax},
		{"key count", c.KeyCount, 1, KeysMax},
		{"value size", c.ValueSize, 1, ValueSizeMax},
		{"key length", len(c.KeyPrefix) + digits, 1, 250},
	} {
		if r.n < r.lo || r.n > r.hi {
			return fmt.Errorf("%w: %s is %d, not within %d..%d", ErrConfig, r.name, r.n, r.lo, r.hi)
		}
	}
	switch {
	case c.Requests <= 0 && c.Duration <= 0:
		return fmt.Errorf("%w: the run needs a request count or a duration", ErrConfig)
	case c.SetShare < 0 || c.SetShare > 1:
		return fmt.Errorf("%w: the share of sets is %g", ErrConfig, c.SetShare)
	case c.Zipf < 0 || c.Rate < 0:
		return fmt.Errorf("%w: negative zipf or rate", ErrConfig)
	case c.RESP && (c.Meta || c.Binary || c.KeysPerGet > 1 || c.Network == "udp"):
		return fmt.Errorf("%w: RESP cannot be combined with memcached's protocols or with several keys per GET", ErrConfig)
	case c.Meta && c.KeysPerGet > 1:
		return fmt.Errorf("%w: mg takes one key", ErrConfig)
	case c.Binary && (c.Meta || c.KeysPerGet > 1 || c.Rate > 0 && c.Depth > 1 || c.AnyKey):
		return fmt.Errorf("%w: binary requests take one key, and an open loop cannot use quiet requests", ErrConfig)
	case c.Network == "udp" && (c.Depth > 1 || c.Rate > 0 || c.TLS != nil || c.ValueSize > DatagramValueMax):
		return fmt.Errorf("%w: UDP needs a depth of 1 and values that fit in one datagram, and supports neither a fixed rate nor TLS", ErrConfig)
	case c.Sequential && c.KeysPerGet > 1:
		return fmt.Errorf("%w: sequential keys cannot be combined with several keys per get", ErrConfig)
	}
	return nil
}
