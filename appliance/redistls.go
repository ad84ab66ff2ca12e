package appliance

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/appliance/config"
)

// openTLS loads Redis's certificates. Under panda serve, redis.tls enables TLS on the ports of redis.listen, and
// tls-port adds a TLS port on each host of redis.listen.
func (p *redisPart) openTLS() (err error) {
	c, only := &p.config.Redis, p.config.Secure.RedisTLS
	port := int(c.Settings.Int("tls-port"))
	switch {
	case p.config.AsRedis:
		p.tls = p.node.tls
		return nil
	case only && c.Settings.Text("tls-cert-file") == "":
		p.tls, err = loadCertificates(&config.Config{TLS: &p.config.Secure.Certificate})
	case only || port != 0:
		if err = config.CheckRedisTLS(c.Settings); err == nil {
			p.tls, err = loadCertificates(&config.Config{TLS: config.RedisTLS(c.Settings)})
		}
	}
	if err != nil && only {
		return fmt.Errorf("redis.tls: %w", err)
	} else if err != nil { // the file may be that of another server, with certificates that this user cannot read
		p.log.Error("[redis] tls-port is not served", "error", err)
		return nil
	}
	for i := range c.Listeners {
		c.Listeners[i].TLS = only
	}
	var added []config.RedisListener
	for _, l := range c.Listeners {
		isThere := func(other config.RedisListener) bool { return other.Host == l.Host && other.Port == port }
		if port != 0 && !slices.ContainsFunc(slices.Concat(c.Listeners, added), isThere) {
			added = append(added, config.RedisListener{Host: l.Host, Port: port, TLS: true, Optional: true})
		} else if l.Port == port && !only {
			p.log.Error("[redis] tls-port is not served, because redis.listen uses the same port without TLS; set redis.tls = true to use TLS there")
		}
	}
	if c.Settings.On("tls-cluster") { // a cluster advertises the first address to its clients
		c.Listeners = slices.Concat(added, c.Listeners)
	} else {
		c.Listeners = slices.Concat(c.Listeners, added)
	}
	return nil
}

// readPassword returns the password in redis.password_file, or "" if that is not set.
func (p *redisPart) readPassword() (string, error) {
	return readPasswordSetting("redis.password_file", p.config.Secure.RedisPasswordFile)
}

// requirePassword applies redis.password_file.
func (p *redisPart) requirePassword() error {
	password, err := p.readPassword()
	if password != "" {
		p.server.RequirePassword(password)
	}
	return err
}

// reloadCertificates reloads Redis's certificates on SIGHUP under panda serve.
func (p *redisPart) reloadCertificates() {
	if p.tls == nil || p.config.AsRedis {
		return
	}
	if err := p.tls.refresh(); err != nil {
		p.log.Error("[redis] keeping the previous certificates", "error", err)
	}
}

// needsCertificates reports whether every TCP client of Redis must present a certificate.
func (p *redisPart) needsCertificates() bool {
	return p.verifiesTLSClients() && !slices.ContainsFunc(p.config.Redis.Listeners, func(l config.RedisListener) bool { return !l.TLS })
}

// verifiesTLSClients reports whether a client that uses TLS must present a certificate.
func (p *redisPart) verifiesTLSClients() bool {
	if p.tls == nil {
		return false
	}
	c := &p.config.Redis
	required := c.Settings.Text("tls-auth-clients") == "yes"
	if c.Settings.Text("tls-cert-file") == "" {
		required = p.config.Secure.Certificate.NeedsCertificate(config.PolicyTLS)
	}
	return required
}
