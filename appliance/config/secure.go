package config

import (
	"cmp"
	"errors"
)

// Secure holds the settings that protect Redis and MySQL without a change of redis.conf or my.cnf.
type Secure struct {
	Required          bool
	RedisPasswordFile string // "": none
	RedisTLS          bool
	MySQLTLS          bool
	Certificate       TLS // the settings of [tls], even if memcache does not use them
}

var secureRedisSettings = []setting{
	{name: "redis.password_file", kind: text, initial: "", zero: "none",
		help:   "A file with the password for Redis's default user. It is applied at startup, unless redis.config gives that user a password.",
		reason: "as in Redis",
		set:    func(p *parser, v value) error { p.c.Secure.RedisPasswordFile = v.text; return nil }},
	{name: "redis.tls", kind: truth, initial: "false",
		help:   "Accept only TLS on the addresses of redis.listen, with the certificate of redis.config or else that of tls.certificate.",
		reason: "it needs a certificate",
		set:    func(p *parser, v value) error { p.c.Secure.RedisTLS = v.truth; return nil }},
}

var secureMySQLSettings = []setting{
	{name: "mysql.tls", kind: truth, initial: "false",
		help:   "Offer TLS to MySQL's clients, with tls.certificate and tls.key in PEM, unless mysql.config names a certificate.",
		reason: "it needs a certificate",
		set:    func(p *parser, v value) error { p.c.Secure.MySQLTLS = v.truth; return nil }},
}

var secureSettings = []setting{
	{name: "secure.required", kind: truth, initial: "false",
		help:   "Refuse to start unless every protocol that is served requires a login: memcache must have authentication, Redis must have redis.password_file, MySQL must have mysql.root_password_file, the Sentinel port must have cluster.sentinel_password_file, and the admin port must have admin.password_file. `panda secure` turns this on.",
		reason: "a node on loopback works without logins",
		set:    func(p *parser, v value) error { p.c.Secure.Required = v.truth; return nil }},
}

// finishSecure runs when the listeners are known.
func (p *parser) finishSecure() error {
	c := &p.c
	if c.Secure.RedisTLS || c.Secure.MySQLTLS {
		c.Secure.Certificate = p.tls
		c.Secure.Certificate.Key = cmp.Or(p.tls.Key, p.tls.ChainCert)
	}
	if c.Secure.RedisPasswordFile == "" {
		p.guardRedis()
	}
	switch {
	case !c.Secure.Required:
	case (len(c.Listeners) > 0 || c.Unix != nil) && !c.Authenticated():
		return errors.New("secure.required is set, and memcache has no login; run panda secure")
	case len(c.Redis.Listeners) > 0 && c.Secure.RedisPasswordFile == "":
		return errors.New("secure.required is set, but redis.password_file is not set; run panda secure")
	case (c.MySQL.Enabled || c.MySQL.DataDir != "") && c.MySQL.RootPasswordFile == "":
		return errors.New("secure.required is set, but mysql.root_password_file is not set; run panda secure")
	case c.Cluster.SentinelListen != "" && c.Cluster.SentinelPasswordFile == "":
		return errors.New("secure.required is set, but cluster.sentinel_password_file is not set; run panda secure")
	case c.Admin != "" && c.AdminPasswordFile == "":
		return errors.New("secure.required is set, but admin.password_file is not set; run panda secure")
	}
	return nil
}
