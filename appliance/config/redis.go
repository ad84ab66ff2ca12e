package config

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// Redis holds the settings of the Redis server.
type Redis struct {
	Listeners []RedisListener
	Unix      *UnixSocket
	File      string    // a redis.conf that is read at the start; "": none
	ShareKeys string    // whether Redis shares its keys with memcache: auto, on or off
	Settings  *conf.Set // redis-server's parameters; nil: read them from File
	StartDir  string    // the working directory before redis-server changed to its `dir`; "" if it has not changed

	// Progress displays the progress of loading a dump, until the returned `end` function is called. If Progress is
	// nil, the progress is logged.
	Progress func(what string, total int64) (show func(done int64), end func())
}

// RedisListener is one address of Redis's protocol.
type RedisListener struct {
	Host     string // "": all addresses of IPv4, "::" all of IPv6
	Port     int
	TLS      bool
	Optional bool // failing to bind it does not stop the start
}

const (
	redisPort    = "6379"      // where clients look for Redis
	redisDefault = "localhost" // the default of redis.listen; a failure to bind it is ignored, unless a port is given explicitly
)

// redisSettings are the Redis rows of the settings table.
var redisSettings = []setting{
	{name: "redis.listen", kind: list, initial: redisDefault, flag: "redis-listen",
		help:   "Addresses for Redis: host, host:port, [v6]:port; \"*\" is all, [] is none. The default port is 6379.",
		reason: "loopback only. The default address is skipped if its port is taken. It is also skipped if memcache requires a password, a certificate or the Unix socket, because Redis clients can see memcache's items. Specify localhost:6379 to listen there regardless",
		set:    setRedisAddresses},
	{name: "redis.config", kind: text, initial: "", zero: "none",
		help:   "A redis.conf with Redis's parameters, among them its password and TLS. Addresses, memory and persistence still come from panda's settings.",
		reason: "Redis's defaults suit most uses",
		set:    func(p *parser, v value) error { p.c.Redis.File = v.text; return nil }},
	{name: "redis.share_keys", kind: text, initial: "auto", choices: []string{"auto", "on", "off"},
		help:   "Whether memcache items and the strings in Redis's database 0 are the same keys. With auto they are shared, unless only one of the two protocols requires a login. Use the same value on all nodes of a cluster.",
		reason: "neither protocol's port may bypass the other's password",
		set:    func(p *parser, v value) error { p.c.Redis.ShareKeys = v.text; return nil }},
}

func setRedisAddresses(p *parser, v value) error {
	p.c.Redis.Listeners = nil
	unasked := len(v.list) == 1 && v.list[0] == redisDefault
	for _, text := range v.list {
		if isDigits(text) {
			return portAlone(text)
		}
		host, port, err := net.SplitHostPort(text)
		if err != nil {
			host, port = strings.Trim(text, "[]"), redisPort
		}
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || host == "" {
			return fmt.Errorf("%s is not an address; expected host, host:port, or [v6]:port", quote(text))
		}
		if host == "*" {
			host = ""
		}
		p.c.Redis.Listeners = append(p.c.Redis.Listeners, RedisListener{Host: host, Port: int(n), Optional: unasked})
	}
	return nil
}

// guardRedis drops Redis's default address if access to memcache is restricted, because Redis's clients would see the
// same items. An explicit address or redis.conf overrides this.
func (p *parser) guardRedis() {
	c := &p.c
	guarded := c.Authenticated() || c.TLS.NeedsCertificate(PolicyTLS) || p.interfaces == "" && c.Unix != nil
	if guarded && c.Redis.File == "" {
		c.Redis.Listeners = slices.DeleteFunc(c.Redis.Listeners, func(l RedisListener) bool { return l.Optional })
	}
}

// RedisServer reads redis-server's command line: a file, and parameters with -- before their names.
func RedisServer(args []string, stdin io.Reader) (Config, *Exit) {
	if len(args) > 0 {
		switch args[0] {
		case "-v", "--version":
			return Config{}, &Exit{Stdout: "Redis server v=" + conf.Version72 + " sha=00000000:0 malloc=panda bits=64 build=panda\n"}
		case "-h", "--help":
			return Config{}, &Exit{Stdout: redisHelp}
		}
	}
	p := newParser("redis-server")
	p.c.AsRedis, p.c.LogFormat, p.c.BindAll = true, "redis", true
	p.threads, p.port = 0, 0
	p.persistDefaults()
	p.c.Redis.StartDir, _ = os.Getwd()
	set := conf.New()
	if exit := readRedis(set, args, stdin); exit != nil {
		return Config{}, exit
	}
	set.Carry(CarriedChanges().Redis)
	if err := errors.Join(RefuseRedis(set), CheckRedisTLS(set)); err != nil {
		return Config{}, &Exit{Code: ExitFailure, Stderr: "redis-server: " + err.Error() + "\n"}
	}
	if p.c.Admin = set.Text("panda-admin"); p.c.Admin != "" && !loopbackAddress(p.c.Admin) {
		return Config{}, fail(ExitFailure, "redis-server: panda-admin: %q is not a loopback address with a port, such as %s", p.c.Admin, AdminAddress)
	}
	if dir, err := os.Getwd(); err == nil { // this is already the working directory, and CONFIG GET returns the absolute path
		set.Put("dir", dir)
	}
	p.c.Redis.Settings = set
	p.finishRedis(set)
	p.finishSettings()
	return p.c, nil
}

// CheckRedisTLS rejects a TLS port to which no client could connect.
func CheckRedisTLS(set *conf.Set) error {
	switch {
	case set.Int("tls-port") == 0:
	case set.Text("tls-cert-file") == "" || set.Text("tls-key-file") == "":
		return errors.New("tls-port: a certificate and its key are required: set tls-cert-file and tls-key-file")
	case set.Text("tls-ca-cert-file") == "" && set.Text("tls-auth-clients") != "no":
		return errors.New("tls-port: client certificates are required, so tls-ca-cert-file must name their CA; tls-auth-clients no turns them off")
	}
	return nil
}

// RefuseRedis rejects the redis.conf directives that cannot safely be ignored, because ignoring them would leave the
// server unprotected or change its data.
func RefuseRedis(set *conf.Set) error {
	for _, d := range set.Directives {
		if d.Name == "loadmodule" {
			return errors.New("loadmodule: this server has no modules")
		}
	}
	return nil
}

const redisHelp = `Usage: redis-server [/path/to/redis.conf] [options] [-]
       redis-server - (read config from stdin)
       redis-server -v or --version
       redis-server -h or --help

Examples:
       redis-server (run the server with default conf)
       redis-server /etc/redis/6379.conf
       redis-server --port 7777
       redis-server /etc/myredis.conf --loglevel verbose
`

// readRedis reads the config file named on the command line, and then the parameters that follow the file name.
func readRedis(set *conf.Set, args []string, stdin io.Reader) *Exit {
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		set.File = args[0]
		set.Absolute()
		data, err := configfiles.Read(set.File, os.ReadFile)
		if err != nil {
			return &Exit{Code: ExitFailure, Stderr: fmt.Sprintf("Fatal error, can't open config file '%s': %v\n", set.File, errors.Unwrap(err))}
		}
		if text, err := textfile.Decode(data); err == nil { // otherwise keep the raw bytes, which a password may contain
			data = text
		}
		if err := set.Read(set.File, data); err != nil {
			return &Exit{Code: ExitFailure, Stderr: err.Error()}
		}
		args = args[1:]
	}
	set.BeginArguments()
	var lines strings.Builder
	for _, a := range args {
		switch {
		case a == "-":
			data, err := configfiles.Read(configfiles.StandardInput, func(string) ([]byte, error) { return io.ReadAll(stdin) })
			if err == nil {
				err = set.Read("standard input", data)
			}
			if err != nil {
				return &Exit{Code: ExitFailure, Stderr: err.Error()}
			}
		case strings.HasPrefix(a, "--"):
			lines.WriteString("\n" + a[2:])
		default:
			lines.WriteString(" " + conf.Quote(a))
		}
	}
	if err := set.Read("the command line", []byte(lines.String())); err != nil {
		return &Exit{Code: ExitFailure, Stderr: err.Error()}
	}
	return nil
}

// RedisTLS returns Redis's TLS settings. As in Redis, clients need a certificate unless tls-auth-clients is no.
func RedisTLS(set *conf.Set) *TLS {
	t := &TLS{
		ChainCert: set.Text("tls-cert-file"), Key: set.Text("tls-key-file"), CACert: set.Text("tls-ca-cert-file"), Ciphers: set.Text("tls-ciphers"),
		VerifyMode: map[string]int{"no": 0, "optional": 1, "yes": 2}[set.Text("tls-auth-clients")],
		KeyFormat:  1, SessionCache: set.On("tls-session-caching"),
	}
	oldest, newest := redisTLSVersions(set)
	t.MinVersion, t.MaxVersion = oldest, uint16(tls.VersionTLS10+newest)
	return t
}

// tlsProtocols are the words of tls-protocols, numbered like TLS.MinVersion.
var tlsProtocols = []string{"TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"}

// redisTLSVersions returns the range of the versions that tls-protocols names.
func redisTLSVersions(set *conf.Set) (oldest, newest int) {
	var named []int
	for version, name := range tlsProtocols {
		if slices.Contains(strings.Fields(strings.ToLower(set.Text("tls-protocols"))), strings.ToLower(name)) {
			named = append(named, version)
		}
	}
	if named == nil {
		return 2, 3
	}
	return named[0], named[len(named)-1]
}

// RedisTLSWarning returns a warning if tls-protocols has an unknown word or a gap, or else "".
func RedisTLSWarning(set *conf.Set) string {
	oldest, newest := redisTLSVersions(set)
	used := strings.Join(tlsProtocols[oldest:newest+1], " ")
	given := strings.Fields(strings.ToLower(set.Text("tls-protocols")))
	if slices.Sort(given); len(given) == 0 || strings.EqualFold(strings.Join(slices.Compact(given), " "), used) {
		return ""
	}
	return "tls-protocols: the versions in use are " + used + ", because the value is not a range of known versions"
}

// RedisLogLevel returns the log level for the parameter loglevel.
func RedisLogLevel(set *conf.Set) slog.Level {
	return map[string]slog.Level{"debug": slog.LevelDebug, "verbose": slog.LevelDebug, "notice": slog.LevelInfo, "warning": slog.LevelWarn,
		"nothing": slog.LevelError + 1}[set.Text("loglevel")]
}

// finishRedis fills the Config from redis.conf's parameters.
func (p *parser) finishRedis(set *conf.Set) {
	c := &p.c
	c.Daemon = set.On("daemonize")
	c.PIDFile = set.Text("pidfile")
	if c.Daemon && c.PIDFile == "" {
		c.PIDFile = "/var/run/redis.pid"
	}
	c.Backlog = int(set.Int("tcp-backlog"))
	c.Clients = int(set.Int("maxclients"))
	c.Memcache.Settings.MaxConns = c.Clients
	c.LogLevel = RedisLogLevel(set)
	if path := set.Text("unixsocket"); path != "" {
		mode, _ := strconv.ParseUint(set.Text("unixsocketperm"), 8, 32)
		if mode == 0 {
			mode = 0o755
		}
		c.Redis.Unix = &UnixSocket{Path: path, Mode: os.FileMode(mode)}
	}
	for _, port := range []struct {
		name string
		tls  bool
	}{{"port", false}, {"tls-port", true}} {
		n := int(set.Int(port.name))
		if n == 0 {
			continue
		}
		for _, host := range strings.Fields(set.Text("bind")) {
			host, optional := strings.CutPrefix(host, "-")
			l := RedisListener{Host: host, Port: n, TLS: port.tls, Optional: optional}
			switch host {
			case "*":
				l.Host = "0.0.0.0"
			case "::*":
				l.Host = "::"
			}
			c.Redis.Listeners = append(c.Redis.Listeners, l)
		}
	}
	if set.Int("tls-port") != 0 {
		c.TLS = RedisTLS(set)
	}
	if set.On("appendonly") {
		c.Persist.Mode, c.Persist.Fsync = "log", set.Text("appendfsync")
		c.Persist.Folder = set.Text("appenddirname")
		if dir, err := os.Getwd(); err == nil { // the process has already changed to the configured dir
			c.Persist.Folder = filepath.Join(dir, c.Persist.Folder)
		}
	}
	if limit := set.Int("maxmemory"); limit > 0 {
		c.Memcache.Settings.MaxBytes = max(limit, memoryMin)
	} else {
		c.Memcache.Settings.MaxBytes = 0
	}
}

// OpenLog opens the file that the logfile parameter names. If the parameter is empty, the log goes to stdout.
func (r *Redis) OpenLog(stdout io.Writer) (io.Writer, error) {
	name := r.Settings.Text("logfile")
	if name == "" {
		return stdout, nil
	}
	_, err := logFile(name).Write(nil)
	return logFile(name), err
}

// logFile is a log file that is reopened for each line, as in Redis, because log rotation renames it without sending a
// signal.
type logFile string

// Write implements io.Writer.
func (name logFile) Write(line []byte) (int, error) {
	f, err := os.OpenFile(string(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return 0, err
	}
	n, err := f.Write(line)
	return n, errors.Join(err, f.Close())
}
