package config

import (
	"log/slog"
	"net/netip"
	"os"
	"time"

	"github.com/pandabeardb/panda/wire/memcache"
)

// Defaults and limits. They are the same as in memcached, if memcached has them.
const (
	defaultPort    = 11211
	defaultThreads = 4         // memcached's default; without -t, panda runs one loop per processor
	itemSizeMin    = 1 << 10   // -I
	itemSizeMax    = 1 << 30   // -I
	itemSizePlain  = 1 << 20   // the default of -I
	slabPage       = 1 << 20   // memcached's slab page, which slab_chunk_max must divide
	portMax        = 65535     //
	threadsWarned  = 64        // a larger -t gives a warning
	slabClassesMax = 63        // of -o slab_sizes
	slabClassStep  = 8         // the minimum difference in bytes between slab_sizes
	reservedFDs    = 5         // descriptors per thread that are subtracted from -c
	chunkMax       = 512 << 10 // the default of slab_chunk_max
)

// Config is a node's configuration, which is fixed at startup.
type Config struct {
	Memcache memcache.Config // its Settings are what `stats settings` prints

	Listeners []Listener    // TCP; empty when Unix is set, or with -p 0
	UDP       []Listener    // -U; empty: off
	Unix      *UnixSocket   // -s
	BindAll   bool          // fail if any address is in use, even if others are free
	Backlog   int           // -b
	Loops     int           // -t; 0: one per core
	Clients   int           // connections served at once, see clientLimit
	IdleAfter time.Duration // -o idle_timeout; 0: never

	IO IO

	TLS        *TLS           // -Z; nil: none
	SASL       bool           // -S
	AuthFile   string         // -Y; "": none
	UDPClients []netip.Prefix // networks that may use UDP besides this host

	User        string // -u
	NeedsUser   bool   // memcached's rule: root must give -u
	Daemon      bool   // -d
	MemoryFile  string // -e; "": none
	Persist     Persist
	Archive     Archive
	Flash       Flash  // -o ext_path
	PIDFile     string // -P
	LockMemory  bool   // -k
	CoreDumps   bool   // -r
	Admin       string // -o panda_admin, admin.address: a loopback address for metrics, health and profiles; "": none
	NoDataPages bool   // admin.data_pages is false

	AdminCommands     string // admin.cluster_commands; "": auto
	AdminPasswordFile string // "": none

	Inherited [2]*os.File // in an upgrade, the previous process's memory (see slab.Handover); nil: none
	KeepItems bool        // in an upgrade, fail instead of starting without the items
	Loading   func()      // in an upgrade, called whenever loading the keys makes progress; may be nil
	Redis     Redis
	MySQL     MySQL
	Cluster   Cluster
	Secure    Secure

	AsMemcached bool       // called as memcached: imitate its output on stderr
	AsRedis     bool       // called as redis-server: imitate its output on stdout
	LogLevel    slog.Level // what is logged
	LogFormat   string     // json, text, or auto: text for a terminal
	File        string     // the config file that was read
	Version     string     // of panda, for logs and metrics

	Warnings []string // for the log, in order
}

// Listener is one TCP address.
type Listener struct {
	Host     string // name or number; "": all addresses
	Port     int    // 0: any free one
	Security Security
	Protocol memcache.Protocol
}

// Security is how a listener's connections are protected.
type Security uint8

const (
	PlainText Security = iota
	ServerTLS          // btls: clients need no certificate
	MutualTLS          // mtls: clients need one
	PolicyTLS          // TLS as ssl_verify_mode says
)

// TLS holds the settings of -Z, named after the options of -o.
type TLS struct {
	ChainCert, Key, CACert string // files
	Ciphers                string // colon-separated OpenSSL names; "": the default
	VerifyMode             int    // client certificates: 0 not requested, 1 verified if presented, 2 and 3 required
	KeyFormat              int    // 1 PEM, 2 DER (ASN.1)
	MinVersion             int    // 0 TLS 1.0, 1 1.1, 2 1.2, 3 1.3
	MaxVersion             uint16 // as crypto/tls has it; 0: the newest
	SessionCache           bool

	Early map[string][]byte // file contents read before privileges were dropped
}

// NeedsCertificate reports whether clients of a listener with this Security must present a certificate.
func (t *TLS) NeedsCertificate(s Security) bool {
	return t != nil && (s == MutualTLS || s == PolicyTLS && t.VerifyMode >= 2)
}

// UnixSocket is the socket that -s names. The server listens on it instead of on TCP.
type UnixSocket struct {
	Path string
	Mode os.FileMode // -a
}

// Authenticated reports whether clients must log in.
func (c *Config) Authenticated() bool { return c.SASL || c.AuthFile != "" }

// loopback reports whether the host is certainly a loopback address. A name may resolve to anything, even if it begins
// with 127.
func (l Listener) loopback() bool {
	ip, err := netip.ParseAddr(l.Host)
	return l.Host == "localhost" || err == nil && ip.Unmap().IsLoopback()
}

// parser collects the flags until all of them have been read.
type parser struct {
	program string // argv[0], for getopt's own messages
	c       Config

	version        string // the version that -V prints and --compat selects
	port           int
	portGiven      bool
	udpPort        int
	udpGiven       bool
	udpClients     string // -o panda_udp_clients
	modeGiven      bool   // -o panda_persist
	folderGiven    bool   // -o panda_data
	persistOption  string // the last of -o panda_persist, panda_fsync, panda_data; "": none
	tls            TLS
	tlsOn          bool   // -Z
	interfaces     string // -l, joined by commas
	listenGiven    bool   // -l was given, so an empty list means no address instead of all
	unixPath       string
	unixMode       int
	threads        int
	chunkGiven     bool   // slab_chunk_max
	chunkMax       int    // slab_chunk_max as given; --compat determines whether it is in bytes or kilobytes
	slabSizes      string // -o slab_sizes
	slabSizesGiven bool
	protocolGiven  bool
	relaxed        bool // -o relaxed_privileges
	lruOff         bool // no_lru_maintainer
	crawlerOff     bool // no_lru_crawler
}

// Memcached reads memcached's command line. `program` is its first word, and `args` holds the rest. The Exit is nil
// when the node is to be started.
func Memcached(program string, args []string) (Config, *Exit) {
	p := newParser(program)
	p.c.NeedsUser, p.c.AsMemcached = true, true
	p.persistDefaults()
	if exit := p.parseFlags(args); exit != nil {
		if exit == exitHelp {
			exit = &Exit{Stdout: help(p.version)}
		}
		return Config{}, exit
	}
	if exit := p.finish(); exit != nil {
		return Config{}, exit
	}
	p.c.LogFormat, p.c.LogLevel = "text", LogLevel(p.c.Memcache.Verbosity)
	return p.c, nil
}

// LogLevel returns the log level for a number of -v flags. Without -v, only problems are logged. One -v adds the node's
// own events, and two or more log everything.
func LogLevel(verbosity int) slog.Level {
	switch {
	case verbosity <= 0:
		return slog.LevelWarn
	case verbosity == 1:
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

// newParser starts from memcached's defaults.
func newParser(program string) *parser {
	p := &parser{
		program:  program,
		version:  memcache.Compat1645.Version(),
		port:     defaultPort,
		unixMode: 0o700,
		threads:  defaultThreads,
		tls:      TLS{KeyFormat: 1, MinVersion: 2},
	}
	p.c.Memcache.ItemSizeMax = itemSizePlain
	p.c.Memcache.Settings = memcache.DefaultSettings()
	p.c.Backlog = p.c.Memcache.Settings.TCPBacklog
	p.c.Flash.PageBytes, p.c.Flash.WriteBytes = flashPageMB<<20, flashWriteMB<<20
	return p
}
