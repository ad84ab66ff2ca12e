package secure

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/pandabeardb/panda/appliance/credentials"
)

// The files of the folder.
const (
	authorityFile        = "ca.pem"
	certificateFile      = "cert.pem"
	keyFile              = "key.pem"
	memcacheUsersFile    = "memcache-users"
	redisPasswordFile    = "redis-password"
	sentinelPasswordFile = "sentinel-password"
	mysqlPasswordFile    = "mysql-root-password"
	adminPasswordFile    = "admin-password"

	memcacheUser = "app"
)

// ownCertificate returns the file of the operator's tls.certificate, or "".
func (p *Plan) ownCertificate() string {
	if t := p.Node.TLS; t != nil {
		return t.ChainCert
	}
	return p.Node.Secure.Certificate.ChainCert
}

// authority returns the file that clients must trust.
func (p *Plan) authority() string {
	if p.ownCertificate() != "" {
		return "YOUR-CA.pem"
	}
	return p.path(authorityFile)
}

func (p *Plan) planCertificate() {
	existing := p.ownCertificate()
	if existing == "" {
		p.set("tls.certificate", p.path(certificateFile))
		p.set("tls.key", p.path(keyFile))
		if p.read(p.path(certificateFile)) == "" {
			authority, certificate, key, err := issue(slices.Concat(p.Hosts, ownNames()))
			p.err = errors.Join(p.err, err)
			p.files = append(p.files, file{keyFile, string(key), true}, file{authorityFile, string(authority), false}, file{certificateFile, string(certificate), false})
			return
		}
		existing = p.path(certificateFile)
		key := p.read(p.path(keyFile))
		if key == "" {
			p.err = errors.Join(p.err, fmt.Errorf("%s is missing or empty; restore it, or remove %s to get a new certificate", p.path(keyFile), existing))
		}
		p.files = append(p.files, file{keyFile, key, true})
	}
	if len(p.Hosts) > 0 {
		p.tell("--host is not used, because %s exists.\n", existing)
	}
}

// reachable returns a host at which a client on this machine finds a listener.
func reachable(host string) string {
	if host == "" || host == "*" || net.ParseIP(host).IsUnspecified() {
		return "localhost"
	}
	return host
}

func (p *Plan) planMemcache() {
	c := &p.Node
	if len(c.Listeners) == 0 && c.Unix == nil {
		return
	}
	if len(c.Listeners) > 0 {
		p.set("tls.enabled", true)
	}
	if c.Authenticated() {
		p.tell("memcache keeps its users.")
	} else {
		p.set("memcache.auth_file", p.path(memcacheUsersFile))
		user := memcacheUser
		password := p.password(memcacheUsersFile, user+":", func(path string) (password string, err error) {
			user, password, err = credentials.FirstToken(path)
			return password, err
		})
		p.tell("memcache, by the text protocol: user %s, password %s", user, password)
	}
	if len(c.Listeners) > 0 {
		l := c.Listeners[0]
		p.tell("    openssl s_client -quiet -crlf -CAfile %s -connect %s", p.authority(), net.JoinHostPort(reachable(l.Host), fmt.Sprint(l.Port)))
	}
}

// planPassword points the given setting at a new password file, unless the operator has configured a file.
func (p *Plan) planPassword(setting, own, name, who, remark string) {
	if own != "" {
		p.tell("%s the password in %s%s", who, own, remark)
		return
	}
	p.set(setting, p.path(name))
	p.tell("%s password %s%s", who, p.password(name, "", credentials.ReadPassword), remark)
}

// planRedis plans Redis's password and TLS. It does so even if the node does not serve Redis yet, so that Redis is
// protected when it is enabled later.
func (p *Plan) planRedis() {
	c, who, remark := &p.Node.Redis, "Redis:", ""
	if len(c.Listeners) == 0 {
		p.Settings += "redis.listen = []\n" // setting a password would enable Redis's default address
		who = "Redis, once redis.listen is set:"
	}
	if c.File != "" {
		remark = " (a password of the default user in " + c.File + " takes precedence)"
	}
	p.set("redis.tls", true)
	p.planPassword("redis.password_file", p.Node.Secure.RedisPasswordFile, redisPasswordFile, who, remark)
	if len(c.Listeners) > 0 {
		p.tell("    redis-cli -h %s -p %d --tls --cacert %s --askpass", reachable(c.Listeners[0].Host), c.Listeners[0].Port, p.authority())
	}
	p.warnOfOpenRedisUsers()
}

func (p *Plan) planSentinel() {
	c := &p.Node.Cluster
	if c.SentinelListen == "" {
		return
	}
	p.planPassword("cluster.sentinel_password_file", c.SentinelPasswordFile, sentinelPasswordFile, "The Sentinel port: user "+c.SentinelUser+",", "")
	encryption := " --tls --cacert " + p.authority()
	if c.SentinelTLS == "off" {
		encryption = ""
	}
	host, port, _ := net.SplitHostPort(c.SentinelListen)
	p.tell("    redis-cli -h %s -p %s%s --user %s --askpass", reachable(host), port, encryption, c.SentinelUser)
}

// planMySQL is like planRedis, for MySQL.
func (p *Plan) planMySQL() {
	c, who := &p.Node.MySQL, "MySQL: user root,"
	if !c.Enabled && c.DataDir == "" {
		who = "MySQL, once it is enabled: user root,"
	}
	p.set("mysql.tls", true)
	p.planPassword("mysql.root_password_file", c.RootPasswordFile, mysqlPasswordFile, who, " (a root account that has a password keeps it)")
	if len(c.Addresses) > 0 {
		host, port, _ := net.SplitHostPort(c.Addresses[0])
		p.tell("    mysql --protocol=tcp -h %s -P %s -u root -p --ssl-ca=%s", reachable(host), port, p.authority())
	}
	p.tell("    Other accounts without a password stay open; after the restart, panda status shows whether there are any.")
}

func (p *Plan) planConsole() {
	c := &p.Node
	if c.Admin == "" {
		return
	}
	p.planPassword("admin.password_file", c.AdminPasswordFile, adminPasswordFile, "The console: user admin,", " (root and the node's user need none)")
	if len(c.Listeners) > 0 { // the admin port uses memcache's certificate
		p.tell("    https://%s", c.Admin)
	} else {
		p.tell("    http://%s", c.Admin)
	}
}
