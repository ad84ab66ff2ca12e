package config

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
)

// AdminAddress is the default admin port of `panda serve`.
const AdminAddress = "127.0.0.1:8088"

// settings lists all settings of `panda serve`, which can come from a file, from flags or from --set. The file reader,
// --print-config and docs/settings.md are driven by these rows. The rows are grouped by section, in printing order.
var settings = slices.Concat(nodeSettings, ioSettings, redisSettings, secureRedisSettings, mysqlSettings, secureMySQLSettings, archiveSettings, clusterSettings, secureSettings)

// nodeSettings are the settings of the node itself and of memcache.
var nodeSettings = []setting{
	{name: "loops", kind: integer, initial: "0", flag: "loops", short: "t", min: 1, max: loopsMax, zero: "one per core",
		help:   "Number of event loops that serve connections; each is one thread.",
		reason: "one per available core, since a loop never blocks",
		set:    func(p *parser, v value) error { p.c.Loops, p.threads = int(v.n), int(v.n); return nil }},
	{name: "user", kind: text, initial: "", flag: "user", short: "u",
		zero:   "no change",
		help:   "When started as root, switch to this user before binding any address.",
		reason: "keep the user who started the node",
		set:    func(p *parser, v value) error { p.c.User = v.text; return nil }},
	{name: "pid_file", kind: text, initial: "", flag: "pid-file", short: "P", zero: "none",
		help:   "Write the process id to this file.",
		reason: "service managers need none",
		set:    func(p *parser, v value) error { p.c.PIDFile = v.text; return nil }},
	{name: "core_dumps", kind: truth, initial: "false",
		help:   "Raise the core file size limit to its maximum, and dump core on a crash.",
		reason: "a core file is as large as the memory and contains all data",
		set:    func(p *parser, v value) error { p.c.CoreDumps = v.truth; return nil }},

	{name: "memory.limit", kind: size, initial: "64MB", flag: "memory", short: "m", min: memoryMin, max: memoryMax,
		help:   "Memory for items, index and overhead together.",
		reason: "as in memcached; set it to what the machine can spare",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.MaxBytes = v.n; return nil }},
	{name: "memory.evictions", kind: truth, initial: "true", flag: "evictions",
		help:   "When memory is full, evict items that were not used recently; if false, reject writes.",
		reason: "the usual behaviour of a cache",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.Evictions = v.truth; return nil }},
	{name: "memory.lock", kind: truth, initial: "false",
		help:   "Lock item memory so that it is not swapped out. Needs root, or an RLIMIT_MEMLOCK of at least the memory limit.",
		reason: "it needs a privilege",
		set:    func(p *parser, v value) error { p.c.LockMemory = v.truth; return nil }},

	{name: "memory.file", kind: text, initial: "", flag: "memory-file", short: "e", zero: "none",
		help:   "Keep items in this file, so that they survive a stop by SIGUSR1. The file's size is memory.limit.",
		reason: "the file is fast only on a tmpfs or persistent memory",
		set:    func(p *parser, v value) error { p.c.MemoryFile = v.text; return nil }},

	persistSettings[0], persistSettings[1], persistSettings[2], persistSettings[3], persistSettings[4], persistSettings[5],

	flashSettings[0], flashSettings[1], flashSettings[2], flashSettings[3], flashSettings[4], flashSettings[5],

	{name: "memcache.listen", kind: list, initial: "localhost", flag: "listen", short: "l",
		help:   "Addresses for memcache: host, host:port, [v6], [v6]:port; \"*\" is all, [] is none.",
		reason: "loopback only, because without authentication any client can read and write everything",
		set:    setAddresses},
	{name: "memcache.port", kind: integer, initial: "11211", flag: "port", short: "p", min: -1, max: portMax,
		help:   "Port for addresses that have none; -1 picks a free port.",
		reason: "as in memcached",
		set:    setServePort},
	{name: "memcache.unix_socket", kind: text, initial: "", flag: "unix-socket", short: "s", zero: "none",
		help:   "Also serve memcache on this Unix socket.",
		reason: "most clients use TCP",
		set:    func(p *parser, v value) error { p.unixPath = v.text; return nil }},
	{name: "memcache.unix_mode", kind: text, initial: "0700",
		help:   "Permissions of the Unix socket, in octal.",
		reason: "owner only, as in memcached",
		set:    setMode},
	{name: "memcache.backlog", kind: integer, initial: "1024", min: 1, max: backlogMax,
		help:   "Connections that may wait to be accepted, per address.",
		reason: "as in memcached; net.core.somaxconn caps it",
		set:    func(p *parser, v value) error { p.c.Backlog = int(v.n); return nil }},
	{name: "memcache.connections", kind: integer, initial: "1024", flag: "connections", short: "c", min: 1, max: connectionsMax,
		help:   "Maximum number of client connections.",
		reason: "as in memcached; an idle connection costs a few hundred bytes",
		set: func(p *parser, v value) error {
			p.c.Clients, p.c.Memcache.Settings.MaxConns = int(v.n), int(v.n)
			return nil
		}},
	{name: "memcache.refuse_over_limit", kind: truth, initial: "true",
		help:   "Close connections over the limit with an error; if false, let them wait.",
		reason: "as in memcached (maxconns_fast), so that the client can try another server",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.MaxConnsFast = v.truth; return nil }},
	{name: "memcache.idle_timeout", kind: duration, initial: "0s", flag: "idle-timeout", min: 1, max: secondsMax, zero: "never",
		help:   "Close connections that have been idle this long.",
		reason: "as in memcached; clients keep pooled connections for hours",
		set: func(p *parser, v value) error {
			p.c.IdleAfter, p.c.Memcache.Settings.IdleTimeoutSeconds = v.period(), int(v.n)
			return nil
		}},
	{name: "memcache.item_max", kind: size, initial: "1MB", flag: "item-max", min: itemSizeMin, max: itemSizeMax,
		help:   "Maximum item size, counted as in memcached (key, value and 57 to 61 bytes); at most half of memory.limit.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.ItemSizeMax = int(v.n); return nil }},
	{name: "memcache.requests_per_turn", kind: integer, initial: "0", min: 1, max: requestsMax, zero: "up to 0.2 ms of work",
		help:   "Requests that one connection may run before others get a turn.",
		reason: "each turn already has a limit on its work, and a fixed count would split a pipeline's replies into more writes",
		set:    func(p *parser, v value) error { p.c.Memcache.RequestsPerTurn = int(v.n); return nil }},
	{name: "memcache.protocol", kind: text, initial: "auto", flag: "protocol", short: "B", choices: []string{"auto", "ascii", "binary"},
		help:   "The memcache protocol: ascii, binary, or detected from a connection's first byte.",
		reason: "as in memcached",
		set:    setServeProtocol},
	{name: "memcache.udp_port", kind: integer, initial: "0", flag: "udp-port", short: "U", min: -1, max: portMax, zero: "no UDP",
		help:   "UDP port on the listen addresses; -1 picks a free port. Only this host and memcache.udp_clients may use it.",
		reason: "as in memcached; forged UDP requests can direct replies at a victim",
		set:    func(p *parser, v value) error { p.udpPort = int(v.n); return nil }},
	{name: "memcache.udp_clients", kind: list, initial: "",
		help:   "Networks that may use UDP besides this host, such as 10.0.0.0/8.",
		reason: "UDP source addresses can be forged",
		set: func(p *parser, v value) error {
			p.udpClients = strings.Join(v.list, "+")
			_, err := udpClients(p.udpClients)
			return err
		}},
	{name: "memcache.sasl", kind: truth, initial: "false",
		help:   "Require SASL authentication and the binary protocol. MEMCACHED_SASL_PWDB names the password file.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.SASL = v.truth; return nil }},
	{name: "memcache.auth_file", kind: text, initial: "", zero: "none",
		help:   "Require the text protocol and a login with one of the user:password lines in this file.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.AuthFile = v.text; return nil }},
	{name: "memcache.compat", kind: text, initial: "1.6.45", flag: "compat", choices: []string{"1.6.45", "1.6.38", "1.6.18"},
		help:   "The memcached version to emulate; some replies changed in 1.6.40.",
		reason: "the current version",
		set:    func(p *parser, v value) error { return exitError(setCompat(p, v.text)) }},
	{name: "memcache.cas", kind: truth, initial: "true",
		help:   "Return CAS tokens.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.CASDisabled = !v.truth; return nil }},
	{name: "memcache.flush", kind: truth, initial: "true",
		help:   "Allow flush_all.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.FlushDisabled = !v.truth; return nil }},
	{name: "memcache.dump", kind: truth, initial: "true",
		help:   "Allow commands that list keys: lru_crawler metadump and stats cachedump. If false, the admin port does not show hot keys either.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.DumpDisabled = !v.truth; return nil }},
	{name: "memcache.watch", kind: truth, initial: "true",
		help:   "Allow the watch command, which streams client activity.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.WatchDisabled = !v.truth; return nil }},
	{name: "memcache.shutdown", kind: truth, initial: "false",
		help:   "Allow the shutdown command, which stops the process.",
		reason: "as in memcached; any client could stop the server",
		set:    func(p *parser, v value) error { p.c.Memcache.ShutdownEnabled = v.truth; return nil }},
	{name: "memcache.temporary_ttl", kind: duration, initial: "0s", min: 1, max: secondsMax, zero: "off",
		help:   "Items that expire sooner than this are never evicted.",
		reason: "as in memcached; such items could fill the memory",
		set: func(p *parser, v value) error {
			if v.n > 0 {
				p.c.Memcache.Settings.TempLRU, p.c.Memcache.Settings.TemporaryTTL = true, int(v.n)
			}
			return nil
		}},
	{name: "memcache.lru_crawler", kind: truth, initial: "true",
		help:   "Reclaim expired items in the background; if false, only when they are read or evicted.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.crawlerOff = !v.truth; return nil }},
	{name: "memcache.growth_factor", kind: fraction, initial: "1.25", min: 1.01, max: 16,
		help:   "Growth factor of the size classes that `stats items` and `stats slabs` report.",
		reason: "as in memcached; it does not affect allocation",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.GrowthFactor = v.f; return nil }},
	{name: "memcache.chunk_size", kind: integer, initial: "48", min: 1, max: 1 << 16,
		help:   "Bytes of key and value in the smallest reported size class.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.ChunkSize = int(v.n); return nil }},
	{name: "memcache.stats_prefix", kind: text, initial: "", zero: "none (`:` after `stats detail on`)",
		help:   "The delimiter of key prefixes; turns on the per-prefix counters of `stats detail`.",
		reason: "counting slows every request",
		set:    setPrefix},
	{name: "memcache.track_sizes", kind: truth, initial: "false",
		help:   "Allow `stats sizes`.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.TrackSizes = v.truth; return nil }},
	{name: "memcache.watcher_buffer", kind: size, initial: "256KB", min: watcherMin, max: bufferMax,
		help:   "How far a watch client may fall behind before lines are skipped.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.WatcherLogbufSize = int(v.n); return nil }},
	{name: "memcache.worker_buffer", kind: size, initial: "64KB", min: workerMin, max: bufferMax,
		help:   "Each event loop's buffer for watch lines; lines are dropped when it is full.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.WorkerLogbufSize = int(v.n); return nil }},

	{name: "tls.enabled", kind: truth, initial: "false", flag: "tls",
		help:   "Use TLS on every memcache.listen address that has no notls: prefix.",
		reason: "it needs a certificate",
		set:    func(p *parser, v value) error { p.tlsOn = v.truth; return nil }},
	{name: "tls.certificate", kind: text, initial: "", flag: "tls-certificate", zero: "none",
		help:   "PEM file with the certificate and its chain.",
		reason: "you must provide it",
		set:    func(p *parser, v value) error { p.tls.ChainCert = v.text; return nil }},
	{name: "tls.key", kind: text, initial: "", flag: "tls-key", zero: "none",
		help:   "File with the certificate's private key.",
		reason: "you must provide it",
		set:    func(p *parser, v value) error { p.tls.Key = v.text; return nil }},
	{name: "tls.key_format", kind: text, initial: "pem", choices: []string{"pem", "der"},
		help:   "Format of the key file.",
		reason: "as in memcached",
		set: func(p *parser, v value) error {
			p.tls.KeyFormat = map[string]int{"pem": 1, "der": 2}[v.text]
			return nil
		}},
	{name: "tls.client_certificates", kind: text, initial: "none", choices: []string{"none", "optional", "required"},
		help:   "Client certificates: not requested, verified if presented, or required. They are checked against tls.authorities.",
		reason: "as in memcached",
		set: func(p *parser, v value) error {
			p.tls.VerifyMode = map[string]int{"none": 0, "optional": 1, "required": 2}[v.text]
			return nil
		}},
	{name: "tls.authorities", kind: text, initial: "", zero: "those of the system",
		help:   "PEM file with the CAs for client certificates.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.tls.CACert = v.text; return nil }},
	{name: "tls.ciphers", kind: text, initial: "", zero: "Go's",
		help:   "Ciphers for TLS 1.2 and earlier, as colon-separated OpenSSL names.",
		reason: "the TLS library maintains a safe list",
		set:    func(p *parser, v value) error { p.tls.Ciphers = v.text; return nil }},
	{name: "tls.min_version", kind: text, initial: "1.2", choices: []string{"1.0", "1.1", "1.2", "1.3"},
		help:   "The oldest TLS version to accept.",
		reason: "as in memcached; older versions are insecure",
		set: func(p *parser, v value) error {
			p.tls.MinVersion = int(v.text[2] - '0')
			return nil
		}},
	{name: "tls.session_cache", kind: truth, initial: "false",
		help:   "Let clients resume sessions.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.tls.SessionCache = v.truth; return nil }},

	{name: "log.level", kind: text, initial: "info", flag: "log-level", choices: []string{"debug", "info", "warn", "error"},
		help:   "The lowest level that is logged to stderr. Problems are errors or warnings; starts and stops are info. Requests are never logged.",
		reason: "a start or stop takes only a few lines",
		set:    setLevel},
	{name: "log.format", kind: text, initial: "auto", flag: "log-format", choices: []string{"auto", "json", "text"},
		help:   "Format of log lines; auto is text on a terminal and JSON otherwise.",
		reason: "text suits people, and JSON suits log collectors",
		set:    func(p *parser, v value) error { p.c.LogFormat = v.text; return nil }},

	{name: "admin.address", kind: text, initial: AdminAddress, flag: "admin", zero: "none",
		help:   "Loopback address and port for the console, /metrics, /status, /healthz and /debug/pprof. Port 0 picks a free port.",
		reason: "loopback only, because metrics and status need no login",
		set:    setAdminAddress},
	{name: "admin.data_pages", kind: truth, initial: "true",
		help:   "Let the console log in to Redis and MySQL as a client on this host, and list and start backups. Turn it off if a proxy exposes the admin port.",
		reason: "only users of this host can reach the admin port, and they can reach Redis and MySQL directly anyway",
		set:    func(p *parser, v value) error { p.c.NoDataPages = !v.truth; return nil }},
	{name: "admin.cluster_commands", kind: text, initial: "auto", choices: []string{"auto", "anyone", "owner"},
		help:   "Who may create join tokens, change the cluster, take snapshots and profiles, and see key names. The value auto allows any user of this host, as long as no protocol requires a login. Otherwise it allows only root, the node's user (on Linux) and clients that give the admin port's password. If set to anyone, it always allows any user of this host. The value owner is like auto, except that only root and the node's user can ever change the cluster.",
		reason: "a node that joins can read all keys, so the admin port must not get around a login",
		set:    func(p *parser, v value) error { p.c.AdminCommands = v.text; return nil }},
	{name: "admin.password_file", kind: text, initial: "", zero: "no password",
		help:   "A file with the admin port's password, for HTTP basic authentication with any user name. Users other than root and the node's user also need the password for the console. SIGHUP reloads the file.",
		reason: "root and the node's user need no password",
		set:    func(p *parser, v value) error { p.c.AdminPasswordFile = v.text; return nil }},
}

// setAddresses validates memcache.listen. finishServe parses the addresses again when the port is known.
func setAddresses(p *parser, v value) error {
	probe := *p
	probe.port, probe.tlsOn = 1, true
	p.interfaces, p.listenGiven = "", true
	for _, address := range v.list {
		if isDigits(address) {
			return portAlone(address)
		}
		if exit := probe.probe(address); exit != nil || strings.ContainsAny(address, " \"'") {
			return fmt.Errorf("%s is not an address; expected host, host:port, [v6] or [v6]:port, or \"*\" or \"*:port\" for all addresses", quote(address))
		}
		if p.interfaces != "" {
			p.interfaces += ","
		}
		p.interfaces += address
	}
	return nil
}

// portAlone returns the error for an address that is only a port. Such an address does not say which clients may
// connect.
func portAlone(port string) error {
	return fmt.Errorf("%s is a port without a host; use localhost:%[1]s for this host only, or *:%[1]s for all addresses", port)
}

// probe validates one address, or a comma-separated list, and discards the result.
func (p *parser) probe(text string) *Exit {
	for _, address := range strings.FieldsFunc(text+" ", isAddressEnd) {
		if _, exit := p.listener(strings.TrimSuffix(address, " ")); exit != nil {
			return exit
		}
	}
	return nil
}

func setServePort(p *parser, v value) error {
	if v.n == 0 {
		return errors.New("0 is not allowed; -1 picks a free port, and memcache.listen = [] turns TCP off")
	}
	p.port = int(v.n)
	return nil
}

// setServeProtocol sets the protocol. auto counts as unset, so that authentication can choose one.
func setServeProtocol(p *parser, v value) error {
	p.c.Memcache.Protocol, p.protocolGiven = protocolNames[v.text], v.text != "auto"
	return nil
}

func setMode(p *parser, v value) error {
	mode, err := strconv.ParseUint(v.text, 8, 32)
	if err != nil || os.FileMode(mode) != os.FileMode(mode).Perm() {
		return fmt.Errorf("%s is not allowed; expected an octal number from 0 to 0777", quote(v.text))
	}
	p.unixMode = int(mode)
	return nil
}

func setPrefix(p *parser, v value) error {
	switch {
	case len(v.text) > 1:
		return fmt.Errorf("%s is not allowed; expected one ASCII character, or none", quote(v.text))
	case v.text != "":
		return exitError(setDelimiter(p, v.text))
	}
	return nil
}

// setLevel sets the log's level, and the verbosity that `stats settings` shows.
func setLevel(p *parser, v value) error {
	levels := map[string]struct {
		level     slog.Level
		verbosity int
	}{"error": {slog.LevelError, 0}, "warn": {slog.LevelWarn, 0}, "info": {slog.LevelInfo, 1}, "debug": {slog.LevelDebug, 2}}
	l := levels[v.text]
	p.c.LogLevel, p.c.Memcache.Verbosity = l.level, l.verbosity
	return nil
}

func setAdminAddress(p *parser, v value) error {
	if v.text != "" && !loopbackAddress(v.text) {
		return fmt.Errorf("%s is not allowed; expected a loopback address with a port, such as %s, because any client that reaches it "+
			"sees metrics and profiles without a password", quote(v.text), AdminAddress)
	}
	p.c.Admin = v.text
	return nil
}

// exitError converts the Exit of a flag's setter to an error.
func exitError(exit *Exit) error {
	if exit == nil {
		return nil
	}
	return exit
}

// finishServe checks combinations of settings, and completes the Config.
func (p *parser) finishServe() error {
	s := &p.c.Memcache.Settings
	for s.SlabChunkMax > p.c.Memcache.ItemSizeMax {
		s.SlabChunkMax /= 2 // affects the size classes that the stats command shows
	}
	redisAlone := slices.ContainsFunc(p.c.Redis.Listeners, func(l RedisListener) bool { return !l.Optional })
	if p.interfaces == "" && p.unixPath == "" && !redisAlone {
		return errors.New("memcache.listen and memcache.unix_socket are both empty, which leaves nothing to serve")
	}
	if p.unixPath != "" {
		p.c.Unix = &UnixSocket{Path: p.unixPath, Mode: os.FileMode(p.unixMode)}
	}
	for _, check := range []func() *Exit{p.finishAuth, p.finishServeUDP, p.finishTLS, p.listeners, p.finishLRU} {
		if exit := check(); exit != nil {
			return exit
		}
	}
	if err := p.finishSecure(); err != nil {
		return err
	}
	if err := cmp.Or(p.finishPersist(), p.c.Cluster.checkPeers()); err != nil {
		return err
	}
	p.finishArchive()
	if err := p.finishServeFlash(); err != nil {
		return err
	}
	p.finishSettings()
	return nil
}

// settingNamed finds a row.
func settingNamed(name string) *setting {
	for i := range settings {
		if settings[i].name == name {
			return &settings[i]
		}
	}
	return nil
}
