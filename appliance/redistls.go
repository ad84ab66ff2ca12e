package appliance

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/appliance/config"
)

// openTLS loads Redis's certificates. Under panda serve, tls-port adds that port on each host of redis.listen, and
// "port 0" beside it leaves no port without TLS.
func (p *redisPart) openTLS() (err error) {
	c := &p.config.Redis
	port := int(c.Settings.Int("tls-port"))
	if p.config.AsRedis || port == 0 {
		if p.config.AsRedis {
			p.tls = p.node.tls
		}
		return nil
	}
	if err = config.CheckRedisTLS(c.Settings); err == nil {
		p.tls, err = loadCertificates(&config.Config{TLS: config.RedisTLS(c.Settings)})
	}
	if err != nil {
		return fmt.Errorf("redis.config: %w", err)
	}
	var secure []config.RedisListener
	for _, l := range c.Listeners {
		if l.Port, l.TLS = port, true; !slices.Contains(secure, l) {
			secure = append(secure, l)
		}
	}
	switch { // a cluster tells its clients the first address
	case c.Settings.Int("port") == 0:
		c.Listeners = secure
	case c.Settings.On("tls-cluster"):
		c.Listeners = slices.Concat(secure, c.Listeners)
	default:
		c.Listeners = slices.Concat(c.Listeners, secure)
	}
	return nil
}

// reloadCertificates is SIGHUP's part for Redis under panda serve.
func (p *redisPart) reloadCertificates() {
	if p.tls == nil || p.config.AsRedis {
		return
	}
	if err := p.tls.refresh(); err != nil {
		p.log.Error("[redis] the certificates stay as they are", "error", err)
	}
}

// needsCertificates reports whether every TCP client of Redis must present a certificate.
func (p *redisPart) needsCertificates() bool {
	c := &p.config.Redis
	return p.tls != nil && c.Settings.Text("tls-auth-clients") == "yes" &&
		!slices.ContainsFunc(c.Listeners, func(l config.RedisListener) bool { return !l.TLS })
}
