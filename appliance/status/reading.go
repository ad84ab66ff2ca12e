package status

// Format is the version of the JSON of Reading and Report. Within a version, fields may be added, but none is removed
// or changes its meaning.
const Format = 1

// Reading is a server's state at one moment: its gauges, and its counters since the start or the last `stats reset`.
// Its JSON is the response of /status, which docs/status.md explains. Figures that a server does not report are nil or
// zero.
type Reading struct {
	Format      int         `json:"format"`
	TimeMS      int64       `json:"time_ms"`
	Server      Server      `json:"server"`
	Commands    Commands    `json:"commands"`
	Connections Connections `json:"connections"`
	Network     Network     `json:"network"`
	Items       Items       `json:"items"`
	Memory      Memory      `json:"memory"`
	CPUSeconds  float64     `json:"cpu_seconds"`
	Auth        *Auth       `json:"auth,omitempty"`
	TLS         *TLS        `json:"tls,omitempty"`
	UDP         *UDP        `json:"udp,omitempty"`
	Classes     []Class     `json:"classes"`

	// Only panda's admin port reports the following fields.
	IO      *IO       `json:"io,omitempty"`
	Runs    []Run     `json:"runs,omitempty"`
	Loops   []Loop    `json:"loops,omitempty"`
	Latency *Latency  `json:"latency,omitempty"`
	HotKeys *HotKeys  `json:"hot_keys,omitempty"`
	Persist *Persist  `json:"persist,omitempty"`
	Archive []Archive `json:"archive,omitempty"`

	Protocols []Protocol `json:"protocols,omitempty"` // the protocols that are served
	Process   *Process   `json:"process,omitempty"`
	Redis     *Redis     `json:"redis,omitempty"`
	MySQL     *MySQL     `json:"mysql,omitempty"`
	Cluster   *Cluster   `json:"cluster,omitempty"`
	Unhealthy string     `json:"unhealthy,omitempty"`  // why /healthz fails
	OpenDoors []Problem  `json:"open_doors,omitempty"` // security warnings, such as ports without a login or without TLS

	RemovedFiles  int  `json:"removed_files,omitempty"`  // data files that were removed while they are in use
	AwaitsCluster bool `json:"awaits_cluster,omitempty"` // the node refuses writes until it is in a cluster
}

// Server identifies the server.
type Server struct {
	Name          string `json:"name"`    // "panda", "memcached"; "" when it does not say
	Version       string `json:"version"` // of panda
	Memcached     string `json:"memcached"`
	PID           int64  `json:"pid"`
	UptimeSeconds int64  `json:"uptime_seconds"`
	Threads       int64  `json:"threads"` // for panda, its event loops
}

// hasKeys reports whether the server has a keyspace. `panda mysqld` has none.
func (s *Server) hasKeys() bool { return s.Name != "panda" || s.Memcached != "" }

// Outcome counts a command's hits and misses.
type Outcome struct {
	Hits   uint64 `json:"hits"`
	Misses uint64 `json:"misses"`
}

func (o Outcome) total() uint64 { return o.Hits + o.Misses }

// Commands counts requests. A get of several keys counts once for each key.
type Commands struct {
	Get    Outcome `json:"get"`
	Set    uint64  `json:"set"` // all storage commands, including cas
	Delete Outcome `json:"delete"`
	Incr   Outcome `json:"incr"`
	Decr   Outcome `json:"decr"`
	Touch  Outcome `json:"touch"`
	CAS    CAS     `json:"cas"`
	Flush  uint64  `json:"flush"`
	Meta   uint64  `json:"meta"` // the meta command "me"
}

// CAS counts the outcomes of compare-and-swap commands.
type CAS struct {
	Hits   uint64 `json:"hits"`
	Misses uint64 `json:"misses"`
	BadVal uint64 `json:"badval"`
}

// other counts the requests that are not gets, sets or deletes.
func (c *Commands) other() uint64 {
	return c.Incr.total() + c.Decr.total() + c.Touch.total() + c.Flush + c.Meta
}

// Connections counts client connections.
type Connections struct {
	Current        int64  `json:"current"`
	Limit          int64  `json:"limit"`
	Total          uint64 `json:"total"`
	Rejected       uint64 `json:"rejected"`        // over the limit
	IdleKicks      uint64 `json:"idle_kicks"`      // closed for being idle
	Yields         uint64 `json:"yields"`          // turns that ended with requests still pending
	ListenDisabled uint64 `json:"listen_disabled"` // times that accepting was paused at the connection limit
}

// Network counts the bytes from and to clients.
type Network struct {
	BytesRead    uint64 `json:"bytes_read"`
	BytesWritten uint64 `json:"bytes_written"`
}

// Items counts stored, evicted and expired items.
type Items struct {
	Current          int64  `json:"current"`
	Total            uint64 `json:"total"` // ever stored
	Evicted          uint64 `json:"evicted"`
	EvictedUnfetched uint64 `json:"evicted_unfetched"` // evicted without ever being read
	Expired          uint64 `json:"expired"`           // expired items that were found
	ExpiredUnfetched uint64 `json:"expired_unfetched"`
	TooLarge         uint64 `json:"too_large"` // writes refused because the item is too large
	NoMemory         uint64 `json:"no_memory"` // writes refused for lack of memory
}

// Memory is the memory for items, in bytes.
type Memory struct {
	Limit int64 `json:"limit"`
	Used  int64 `json:"used"`  // including the index
	Items int64 `json:"items"` // headers, keys and values of the stored items
	Index int64 `json:"index"`
}

// overhead returns the used memory that holds no items: the index, rounding and free chunks.
func (m *Memory) overhead() int64 { return max(0, m.Used-m.Items) }

// Auth counts authentication attempts.
type Auth struct {
	Commands uint64 `json:"commands"`
	Errors   uint64 `json:"errors"`
}

// TLS counts the outcomes of TLS connections.
type TLS struct {
	HandshakeErrors uint64 `json:"handshake_errors"`
	RecordErrors    uint64 `json:"record_errors"` // connections closed because of a bad record
	NewSessions     uint64 `json:"new_sessions"`  // handshakes that did not resume a session
}

// UDP counts datagrams.
type UDP struct {
	Read    uint64 `json:"read"`
	Written uint64 `json:"written"`
	Refused uint64 `json:"refused"` // from a source that is not allowed
	Capped  uint64 `json:"capped"`  // from a source over its rate limit
	Unsent  uint64 `json:"unsent"`  // replies that the system did not accept
}

func (a *Auth) errors() uint64 {
	if a == nil {
		return 0
	}
	return a.Errors
}

func (t *TLS) errors() uint64 {
	if t == nil {
		return 0
	}
	return t.HandshakeErrors + t.RecordErrors
}

func (u *UDP) dropped() uint64 {
	if u == nil {
		return 0
	}
	return u.Refused + u.Capped + u.Unsent
}

// Class is a memcached slab class, which holds items of similar size. Bytes are counted by memcached's rules.
type Class struct {
	Class       int    `json:"class"`
	ChunkBytes  int64  `json:"chunk_bytes"`
	Items       int64  `json:"items"`
	Hot         int64  `json:"hot"`
	Warm        int64  `json:"warm"`
	Cold        int64  `json:"cold"`
	Bytes       int64  `json:"bytes"`
	ChunksBytes int64  `json:"chunks_bytes"` // size of the chunks that the items occupy, or would occupy in memcached
	Gets        uint64 `json:"get_hits"`
	Sets        uint64 `json:"sets"`
	Evicted     uint64 `json:"evicted"`
	NoMemory    uint64 `json:"no_memory"`
	AgeSeconds  int64  `json:"age_seconds"` // of the least recently used item
}

// Run is the memory used for chunks of one size, including free chunks. It is broken down by eviction queue.
type Run struct {
	ChunkBytes int64 `json:"chunk_bytes"`
	Small      int64 `json:"small_bytes"` // recently added
	Main       int64 `json:"main_bytes"`  // read again
	Fixed      int64 `json:"fixed_bytes"` // never evicted
}

// Loop holds the counters of one event loop.
type Loop struct {
	Connections  int64  `json:"connections"`
	BytesRead    uint64 `json:"bytes_read"`
	BytesWritten uint64 `json:"bytes_written"`
	Gets         uint64 `json:"gets"`
	Sets         uint64 `json:"sets"`
}

// Latency is a histogram of how long connections waited for their replies. The loops sample one batch of events in 64.
type Latency struct {
	Count   uint64   `json:"count"`
	SumNS   uint64   `json:"sum_ns"`
	Buckets []Bucket `json:"buckets"` // in ascending order; not cumulative
}

// Bucket is one bucket of a Latency.
type Bucket struct {
	UpToNS int64  `json:"up_to_ns,omitempty"` // 0 for the last bucket, which is unbounded
	Count  uint64 `json:"count"`
}

// HotKeys are the most requested keys, estimated from samples.
type HotKeys struct {
	Samples uint64   `json:"samples"`
	Keys    []HotKey `json:"keys"`
	Hidden  bool     `json:"hidden,omitempty"` // Keys is empty, because the reader has no login
}

// WithoutNames returns the view for a reader who has not logged in. h may be nil.
func (h *HotKeys) WithoutNames() *HotKeys {
	if h == nil {
		return nil
	}
	return &HotKeys{Samples: h.Samples, Keys: []HotKey{}, Hidden: true}
}

// HotKey is a key and a lower bound for its share of the samples. Backslashes and bytes that are not printable ASCII
// are written as \xNN.
type HotKey struct {
	Key   string  `json:"key"`
	Share float64 `json:"share"`
}
