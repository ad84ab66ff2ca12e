package appliance

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/ciphers"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// nodeDecides maps each parameter that `panda serve` ignores to the setting that applies instead.
var nodeDecides = map[string]string{
	"panda-admin": "admin.address",
	"bind":        "redis.listen", "port": "redis.listen", "unixsocket": "redis.listen", "unixsocketperm": "redis.listen",
	"appendonly": "persist.mode", "appendfsync": "persist.fsync", "appenddirname": "persist.folder", "maxmemory": "memory.limit",
	"loglevel": "log.level", "logfile": "the node's log", "daemonize": "the node's process", "pidfile": "the node's process",
	"tcp-backlog": "memcache.backlog", "shutdown-on-sigint": "persist.mode", "shutdown-on-sigterm": "persist.mode",
}

// servingTLS are the parameters that say how clients' connections are encrypted.
var servingTLS = []string{"tls-auth-clients", "tls-ca-cert-file", "tls-cert-file", "tls-ciphers", "tls-key-file", "tls-protocols", "tls-session-caching"}

// warnOfParameters logs a warning for each named parameter whose value has no effect.
func (p *redisPart) warnOfParameters(names []string) {
	set := p.config.Redis.Settings
	for _, name := range names {
		text := set.Unsupported(name)
		if name == "tls-protocols" {
			text = config.RedisTLSWarning(set)
		}
		if instead := nodeDecides[name]; instead != "" && !p.config.AsRedis && (name != "maxmemory" || set.Int(name) >= redis.SmallestLimit) {
			text = fmt.Sprintf("%s is ignored under panda serve, where this setting comes from %s", name, instead)
		}
		if text != "" {
			p.log.Warn("[redis] " + text)
		}
	}
}

// warnOfConfigFile warns of parameters in the configuration that have no effect.
func (p *redisPart) warnOfConfigFile() {
	set := p.config.Redis.Settings
	p.warnOfParameters(set.Changed())
	if set.Int("databases") > object.DatabasesMax {
		p.log.Warn(fmt.Sprintf("[redis] databases is lowered to %d, the maximum that panda supports", object.DatabasesMax))
	}
	if set.SkippedDir {
		p.log.Warn("[redis] dir is ignored under panda serve, where this setting comes from persist.folder")
	}
}

// applyParameters does the node's part of a CONFIG SET. After an error it is called again with the old values.
func (p *redisPart) applyParameters(names []string) error {
	set, asRedis := p.config.Redis.Settings, p.config.AsRedis
	for _, name := range names {
		var err error
		switch {
		case name == "appendonly" || name == "appendfsync":
			err = p.applyLogParameter(name)
		case name == "dir" || name == "dbfilename": // a dump could replace the other servers' files
			if err = p.node.doors().Check(access.Redis, access.Node); err == nil {
				err = p.supersedeDump()
			}
		case name == "maxclients":
			if most := clientsAllowed(p.config, int(set.Int(name))); most < int(set.Int(name)) {
				err = fmt.Errorf("The operating system is not able to handle the specified number of clients, try with %d", most) //lint:ignore ST1005 Redis's sentence
			}
		case name == "tcp-keepalive":
			p.applyKeepAlive()
		case name == "loglevel" && asRedis && p.node.level != nil:
			p.node.level.Set(config.RedisLogLevel(set))
		case slices.Contains(servingTLS, name) && p.tls != nil:
			if failed := p.tls.reconfigure(config.RedisTLS(set)); failed != nil {
				p.log.Warn("[redis] keeping the previous TLS configuration", "error", failed)
				err = errors.New("Unable to update TLS configuration. Check server logs.") //lint:ignore ST1005 Redis's sentence
			}
		}
		if err != nil {
			return &conf.SetError{Name: name, Why: err}
		}
	}
	p.warnOfParameters(names)
	return nil
}

// applyLogParameter handles a change of appendonly or appendfsync. The log's mode is fixed at startup, so this function
// refuses a change that promises more durability than the node provides, and logs any other change.
func (p *redisPart) applyLogParameter(name string) error {
	c := p.config
	value, logs := c.Redis.Settings.Text(name), c.Persist.Mode == "log"
	strengths := []string{"no", "everysec", "always"}
	switch {
	case name == "appendfsync" && logs && slices.Index(strengths, value) > slices.Index(strengths, c.Persist.Fsync):
		return fmt.Errorf("the log's sync policy remains %q until the next start", c.Persist.Fsync)
	case name == "appendonly" && value == "yes" && !logs && !c.AsRedis:
		return errors.New("this node keeps no log; start it with --data DIR")
	case !c.AsRedis:
	case name == "appendonly" && value == "yes" && !logs:
		p.log.Warn("[redis] appendonly: logging begins at the next start with appendonly yes; until then, the dump is saved now, and every second if data has changed")
	case logs && (name == "appendonly" && value == "no" || name == "appendfsync" && value != c.Persist.Fsync):
		p.log.Warn("[redis] " + name + " takes effect at the next start; until then, the log is unchanged")
	}
	return nil
}

// applyKeepAlive sets tcp-keepalive on Redis's listeners, from which new connections inherit it.
func (p *redisPart) applyKeepAlive() {
	seconds := int(p.config.Redis.Settings.Int("tcp-keepalive"))
	for _, l := range p.node.net.Listeners() {
		if l.Network != "tcp" || !slices.Contains(p.addresses, l.Local) {
			continue
		}
		if err := setKeepAlive(l.FD, seconds); err != nil {
			p.log.Warn("[redis] tcp-keepalive is not supported here", "error", err)
		}
	}
}

var shutdownParameters = map[os.Signal]string{syscall.SIGINT: "shutdown-on-sigint", syscall.SIGTERM: "shutdown-on-sigterm"}

// handleSignal prepares redis-server's shutdown in response to a signal.
func (p *redisPart) handleSignal(s os.Signal) {
	if p.config.AsRedis && shutdownParameters[s] != "" {
		p.server.EndOnSignal(shutdownParameters[s])
	}
}

// clientsAllowed raises the limit of open files for the given number of clients, and returns how many clients the
// resulting limit allows.
func clientsAllowed(c *config.Config, clients int) int {
	spare := spareFiles + loopFiles*uint64(c.Loops)
	var limit syscall.Rlimit
	if raiseFileLimit(uint64(clients)+spare, 0) == nil || syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return clients
	}
	return int(max(uint64(limit.Max), spare+1) - spare)
}

// fitRedisClients lowers maxclients to what the limit of open files allows, as redis-server does.
func fitRedisClients(c *config.Config) {
	most := clientsAllowed(c, c.Clients)
	if most == c.Clients {
		return
	}
	c.Warnings = append(c.Warnings, fmt.Sprintf("maxclients has been reduced from %d to %d to compensate for low ulimit. "+
		"If you need higher maxclients increase 'ulimit -n'.", c.Clients, most))
	c.Clients, c.Memcache.Settings.MaxConns = most, most
	c.Redis.Settings.Put("maxclients", fmt.Sprint(most))
}

// replicaTLS returns the TLS configuration with which a replica connects to its master. As in Redis, the replica
// presents its own certificate, and accepts any certificate signed by tls-ca-cert-file without checking the host name.
func replicaTLS(set *conf.Set, host string) (*tls.Config, error) {
	t := config.RedisTLS(set)
	settings := &tls.Config{ServerName: host, MinVersion: uint16(tls.VersionTLS10 + t.MinVersion), MaxVersion: t.MaxVersion, CipherSuites: ciphers.ParseCipherList(t.Ciphers)}
	cert, key := set.Text("tls-client-cert-file"), set.Text("tls-client-key-file")
	if cert == "" {
		cert, key = set.Text("tls-cert-file"), set.Text("tls-key-file")
	}
	if cert != "" {
		own, err := credentials.LoadKeyPair(cert, key)
		if err != nil {
			return nil, err
		}
		settings.Certificates = []tls.Certificate{own}
	}
	name := set.Text("tls-ca-cert-file")
	if name == "" {
		return settings, nil
	}
	text, err := configfiles.ReadCurrent(name)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(credentials.NormalizePEM(text))
	settings.InsecureSkipVerify = true // VerifyConnection verifies the chain instead
	settings.VerifyConnection = func(s tls.ConnectionState) error {
		between := x509.NewCertPool()
		for _, c := range s.PeerCertificates[1:] {
			between.AddCert(c)
		}
		_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between})
		if err != nil { // a master with a public certificate must have the right name
			_, err = s.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: host, Intermediates: between})
		}
		return err
	}
	return settings, nil
}
