package secure

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/conf"
)

// The files of the folder.
const (
	authorityFile     = "ca.pem"
	certificateFile   = "cert.pem"
	keyFile           = "key.pem"
	memcacheUsersFile = "memcache-users"
	redisFile         = "redis.conf"
	mysqlFile         = "my.cnf"
	mysqlPasswordFile = "mysql-root-password"
	adminPasswordFile = "admin-password"

	memcacheUser = "app"
)

// certificate returns the files that all ports use: the operator's, if memcache has some in PEM.
func (p *Plan) certificate() (chain, key, authority string) {
	if t := p.Node.TLS; t != nil && t.KeyFormat == 1 {
		chain, errChain := filepath.Abs(t.ChainCert)
		key, errKey := filepath.Abs(cmp.Or(t.Key, t.ChainCert))
		p.err = errors.Join(p.err, errChain, errKey)
		return chain, key, "YOUR-CA.pem"
	}
	return p.path(certificateFile), p.path(keyFile), p.path(authorityFile)
}

func (p *Plan) planCertificate() {
	if chain, _, _ := p.certificate(); chain != p.path(certificateFile) || p.read(chain) != "" {
		if len(p.Hosts) > 0 {
			p.tell("--host is not used, because %s exists.\n", chain)
		}
		return
	}
	authority, certificate, key, err := issue(slices.Concat(p.Hosts, ownNames()))
	p.err = errors.Join(p.err, err)
	p.files = append(p.files, file{keyFile, string(key), true}, file{authorityFile, string(authority), false}, file{certificateFile, string(certificate), false})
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
	chain, key, authority := p.certificate()
	if c.TLS == nil && len(c.Listeners) > 0 {
		p.set("tls.enabled", true)
		p.set("tls.certificate", chain)
		p.set("tls.key", key)
	}
	if c.Authenticated() {
		p.tell("memcache keeps its users.")
	} else {
		p.set("memcache.auth_file", p.path(memcacheUsersFile))
		p.tell("memcache, by the text protocol: user %s, password %s", memcacheUser, p.password(memcacheUsersFile, memcacheUser+":"))
	}
	if len(c.Listeners) > 0 {
		l := c.Listeners[0]
		p.tell("    openssl s_client -quiet -crlf -CAfile %s -connect %s", authority, net.JoinHostPort(reachable(l.Host), fmt.Sprint(l.Port)))
	}
}

func (p *Plan) planRedis() {
	c := &p.Node.Redis
	if len(c.Listeners) == 0 {
		return
	}
	line, own := "include "+conf.Quote(p.path(redisFile)), conf.New()
	own.Beside = true
	if c.File != "" {
		p.err = errors.Join(p.err, own.Read(c.File, []byte(strings.ReplaceAll(p.read(c.File), line, ""))))
	}
	chain, key, authority := p.certificate()
	text, port := "# Written by `panda secure`.\n", int(own.Int("tls-port"))
	hasUsers := own.Text("aclfile") != "" || slices.ContainsFunc(own.Directives, func(d conf.Directive) bool { return d.Name == "user" })
	if own.Text("requirepass") == "" && !hasUsers {
		text += "requirepass " + rand.Text() + "\n"
	}
	if port == 0 {
		port = c.Listeners[0].Port
		text += fmt.Sprintf("port 0\ntls-port %d\ntls-cert-file %s\ntls-key-file %s\ntls-auth-clients no\n", port, conf.Quote(chain), conf.Quote(key))
	}
	written := conf.New()
	p.err = errors.Join(p.err, written.Read(redisFile, []byte(p.keep(redisFile, text, true))))
	p.include("redis.config", c.File, redisFile, line)
	if password := written.Text("requirepass"); password != "" {
		p.tell("Redis: password %s", password)
	} else {
		p.tell("Redis keeps its users and passwords.")
	}
	p.tell("    redis-cli -h %s -p %d --tls --cacert %s --askpass", reachable(c.Listeners[0].Host), port, authority)
}

var hasCertificate = regexp.MustCompile(`(?m)^\s*(loose[-_])?ssl[-_]cert\b`)

// planMySQL also prepares a node that does not serve MySQL yet, so that enabling it later opens nothing.
func (p *Plan) planMySQL() {
	c := &p.Node.MySQL
	chain, key, authority := p.certificate()
	if c.File == "" || !hasCertificate.MatchString(p.read(c.File)) {
		p.keep(mysqlFile, fmt.Sprintf("# Written by `panda secure`.\n[mysqld]\nssl_cert = %q\nssl_key = %q\n", chain, key), false)
		p.include("mysql.config", c.File, mysqlFile, "!include "+p.path(mysqlFile))
	}
	name := "MySQL"
	if !c.Enabled && c.DataDir == "" {
		name = "MySQL, once it is enabled"
	}
	if c.RootPasswordFile != "" {
		p.tell("%s: root's password is in %s", name, c.RootPasswordFile)
	} else {
		p.set("mysql.root_password_file", p.path(mysqlPasswordFile))
		p.tell("%s: user root, password %s (a root account that has a password keeps it)", name, p.password(mysqlPasswordFile, ""))
	}
	if len(c.Addresses) > 0 {
		host, port, _ := net.SplitHostPort(c.Addresses[0])
		p.tell("    mysql --protocol=tcp -h %s -P %s -u root -p --ssl-ca=%s", reachable(host), port, authority)
	}
}

func (p *Plan) planConsole() {
	c := &p.Node
	if c.Admin == "" {
		return
	}
	if c.AdminPasswordFile != "" {
		p.tell("The console: its password is in %s", c.AdminPasswordFile)
	} else {
		p.set("admin.password_file", p.path(adminPasswordFile))
		p.tell("The console: user admin, password %s (root and the node's user need none)", p.password(adminPasswordFile, ""))
	}
	if len(c.Listeners) > 0 { // it has memcache's certificate
		p.tell("    https://%s", c.Admin)
	} else {
		p.tell("    http://%s", c.Admin)
	}
}
