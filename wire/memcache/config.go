package memcache

import (
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/wire"
	base "github.com/pandabeardb/panda/wire/worker"
)

// Compat selects which memcached version's replies to imitate. The replies changed in 1.6.40, when the text parser was
// rewritten.
type Compat uint8

const (
	Compat1645 Compat = iota // replies of memcached >= 1.6.40 (the default)
	Compat1618               // replies of memcached <= 1.6.39
)

// Version returns the version that the version and stats commands report.
func (c Compat) Version() string {
	if c == Compat1618 {
		return "1.6.18"
	}
	return "1.6.45"
}

// Protocol selects which of memcached's protocols a connection uses.
type Protocol uint8

const (
	ProtocolAuto   Protocol = iota // chosen by the first byte, where 0x80 means binary (the default)
	ProtocolASCII                  // always text
	ProtocolBinary                 // always binary
)

// String is the protocol as `stats settings` names it.
func (p Protocol) String() string { return [...]string{"auto-negotiate", "ascii", "binary"}[p] }

// Config holds the options that are fixed at startup.
type Config struct {
	Compat   Compat
	Protocol Protocol // -B, unless the listener has its own protocol

	ItemSizeMax       int  // -I, the size of a whole item by memcached's formula (see itemTotal); 0: 1 MiB
	RequestsPerTurn   int  // -R, the most requests per turn; 0: not given, see turn.go
	CASDisabled       bool // -C
	FlushDisabled     bool // -F
	ShutdownEnabled   bool // -A
	RelaxedPrivileges bool // -o relaxed_privileges: the debug commands (debugtime)
	DumpDisabled      bool // -X
	WatchDisabled     bool // -W

	StatsPrefix byte // -D, the delimiter of `stats detail`; 0: ':'
	StatsDetail bool // -D was given: detail is on from the start
	Verbosity   int  // the number of -v flags

	Settings Settings // the other values that `stats settings` prints
}

// Settings holds the values that `stats settings` prints, one field per key, in memcached's order. Start from
// DefaultSettings and apply the flags. The following keys come from Config or the server's state instead: verbosity,
// oldest, shutdown_command, stat_key_prefix, detail_enabled, reqs_per_event, cas_enabled, item_size_max, flush_enabled
// and dump_enabled.
type Settings struct {
	MaxBytes              int64   // maxbytes
	MaxConns              int     // maxconns
	TCPPort               int     // tcpport
	UDPPort               int     // udpport
	Inter                 string  // inter; "" prints NULL
	Evictions             bool    // evictions
	DomainSocket          string  // domain_socket; "" prints NULL
	Umask                 uint32  // umask, printed in octal
	GrowthFactor          float64 // growth_factor
	ChunkSize             int     // chunk_size
	NumThreads            int     // num_threads
	NumThreadsPerUDP      int     // num_threads_per_udp
	TCPBacklog            int     // tcp_backlog
	BindingProtocol       string  // binding_protocol: Protocol.String
	AuthEnabledSASL       bool    // auth_enabled_sasl
	AuthEnabledASCII      string  // auth_enabled_ascii: the file; "" prints no
	MaxConnsFast          bool    // maxconns_fast
	HashpowerInit         int     // hashpower_init
	SlabReassign          bool    // slab_reassign
	SlabAutomove          int     // slab_automove
	SlabAutomoveRatio     float64 // slab_automove_ratio
	SlabAutomoveWindow    int     // slab_automove_window; 0: the version's default
	SlabChunkMax          int     // slab_chunk_max
	LRUCrawler            bool    // lru_crawler
	LRUCrawlerSleepUS     int     // lru_crawler_sleep
	LRUCrawlerToCrawl     int     // lru_crawler_tocrawl
	TailRepairTime        int     // tail_repair_time
	HashAlgorithm         string  // hash_algorithm
	LRUMaintainerThread   bool    // lru_maintainer_thread
	LRUSegmented          bool    // lru_segmented
	HotLRUPct             int     // hot_lru_pct
	WarmLRUPct            int     // warm_lru_pct
	HotMaxFactor          float64 // hot_max_factor
	WarmMaxFactor         float64 // warm_max_factor
	TempLRU               bool    // temp_lru
	TemporaryTTL          int     // temporary_ttl
	IdleTimeoutSeconds    int     // idle_timeout
	WatcherLogbufSize     int     // watcher_logbuf_size
	WorkerLogbufSize      int     // worker_logbuf_size
	ReadBufMemLimit       int     // read_buf_mem_limit
	TrackSizes            bool    // track_sizes
	ExtItemSize           int     // ext_item_size
	ExtItemAge            uint32  // ext_item_age
	ExtLowTTL             int     // ext_low_ttl
	ExtRecacheRate        int     // ext_recache_rate
	ExtWbufSize           int     // ext_wbuf_size
	ExtCompactUnder       int     // ext_compact_under
	ExtDropUnder          int     // ext_drop_under
	ExtMaxSleep           int     // ext_max_sleep
	ExtMaxFrag            float64 // ext_max_frag
	SlabAutomoveFreeRatio float64 // slab_automove_freeratio
	ExtDropUnread         bool    // ext_drop_unread
	SSLEnabled            bool    // ssl_enabled
	SSLChainCert          string  // ssl_chain_cert; "" prints (null)
	SSLKey                string  // ssl_key; "" prints (null)
	SSLVerifyMode         int     // ssl_verify_mode, as OpenSSL numbers it
	SSLKeyFormat          int     // ssl_keyformat
	SSLCiphers            string  // ssl_ciphers; "" prints NULL
	SSLCACert             string  // ssl_ca_cert; "" prints NULL
	SSLWbufSize           int     // ssl_wbuf_size
	SSLSessionCache       bool    // ssl_session_cache
	SSLKernelTLS          bool    // ssl_kernel_tls
	SSLMinVersion         string  // ssl_min_version
	NumNAPIIDs            int     // num_napi_ids; 0 prints (null) or 0, depending on the version
	MemoryFile            string  // memory_file; "" prints (null)
}

// DefaultSettings returns the settings of a memcached started without flags.
func DefaultSettings() Settings {
	return Settings{
		MaxBytes:              64 << 20,
		MaxConns:              1024,
		TCPPort:               11211,
		Evictions:             true,
		Umask:                 0o700,
		GrowthFactor:          1.25,
		ChunkSize:             48,
		NumThreads:            4,
		TCPBacklog:            1024,
		BindingProtocol:       "auto-negotiate",
		MaxConnsFast:          true,
		SlabReassign:          true,
		SlabAutomove:          1,
		SlabAutomoveRatio:     0.8,
		SlabChunkMax:          512 << 10,
		LRUCrawler:            true,
		LRUCrawlerSleepUS:     100,
		HashAlgorithm:         "murmur3",
		LRUMaintainerThread:   true,
		LRUSegmented:          true,
		HotLRUPct:             20,
		WarmLRUPct:            40,
		HotMaxFactor:          0.2,
		WarmMaxFactor:         2,
		TemporaryTTL:          61,
		WatcherLogbufSize:     256 << 10,
		WorkerLogbufSize:      64 << 10,
		ExtItemSize:           512,
		ExtItemAge:            1<<32 - 1,
		ExtRecacheRate:        2000,
		ExtWbufSize:           4 << 20,
		ExtMaxSleep:           1000000,
		ExtMaxFrag:            0.8,
		SlabAutomoveFreeRatio: 0.01,
		SSLKeyFormat:          1,
		SSLWbufSize:           16 << 10,
		SSLMinVersion:         "tlsv1.2",
	}
}

// Env holds the server's dependencies, which the appliance provides.
type Env struct {
	*base.Shared // the store, its tier and its log, and the loops

	// Effects is the store's stream of changes. If it is nil, watchers see no evictions.
	Effects *effects.Stream

	// Transport returns the network layer's counters. If Transport is nil, the counters are all zero.
	Transport func() wire.Transport

	// Shutdown asks the process to stop, for the shutdown command (-A). It is called on a loop, so it must not block.
	// If it is nil, the command is refused.
	Shutdown func(graceful bool)

	// MayControlNode authorizes a command that affects the whole process. If it is nil, all such commands are allowed.
	MayControlNode func() error

	// ClusterNodes returns "version\nhost|ip|port host|ip|port ..." for `config get cluster` and `get
	// AmazonElastiCache:cluster`. If it is nil, these commands are unknown, as in memcached.
	ClusterNodes func() string

	// IsMisdirected reports whether the first request of a datagram's input changes keys that this node of a cluster does
	// not serve. It is called on the given loop, and may be nil.
	IsMisdirected func(loop int, in []byte, isBinary bool) bool

	// Listeners returns the listening addresses and their descriptors for `stats conns`. It may be nil.
	Listeners func() []wire.Peer

	// Token checks a user name and password for the text protocol (-Y). If it is nil, no authentication is required.
	// Several loops may call it concurrently, and its running time must not depend on its arguments.
	Token func(user, password []byte) bool

	// SASL authenticates clients of the binary protocol (-S). If it is nil, no authentication is required.
	SASL SASL

	// AuthFailed is called on a loop after each failed authentication. It may be nil.
	AuthFailed func(peer *wire.Peer)

	// SetVerbosity is called by the verbosity command. It may be nil.
	SetVerbosity func(level int)

	// Certificates gives access to the TLS certificates; nil without TLS.
	Certificates *Certificates

	// Durable persists a pending flush_all; nil without persistence.
	Durable *Durability

	// Restored is set after a warm restart. It holds the fields that State returned in the previous process.
	Restored []slab.Field

	PID int
}
