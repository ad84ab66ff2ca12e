package appliance

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/admin"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/status"
)

const secureAdvice = "Run panda secure, which sets passwords and certificates."

// doorList collects the ways in which a node can be used without a login, or is open to eavesdropping.
type doorList []status.Problem

func (l *doorList) add(isOpen bool, id, advice, format string, args ...any) {
	if isOpen {
		*l = append(*l, status.Problem{ID: id, Text: fmt.Sprintf(format, args...), Advice: advice})
	}
}

// beyondLoopback reports whether other hosts can reach one of the addresses.
func beyondLoopback(addrs []net.Addr) bool {
	return slices.ContainsFunc(addrs, func(a net.Addr) bool {
		tcp, ok := a.(*net.TCPAddr)
		return ok && !tcp.IP.IsLoopback()
	})
}

// A mysqlPort is the MySQL server of a node, or of `panda mysqld`.
type mysqlPort interface {
	OpenAccounts() (names []string, all bool)
	Addrs() []net.Addr
	OffersTLS() bool
}

func (l *doorList) addMySQL(mysql mysqlPort, rootAdvice, tlsAdvice string) {
	accounts, all := mysql.OpenAccounts()
	others := slices.DeleteFunc(slices.Clone(accounts), func(a string) bool { return strings.HasPrefix(a, "root@") })
	l.add(all, "mysql_grants", "Remove skip-grant-tables, and restart the node.", "MySQL checks no logins or privileges")
	l.add(len(others) < len(accounts), "mysql_root", rootAdvice, "MySQL's root has no password")
	l.add(len(others) > 0, "mysql_accounts", "The console's Accounts page lists them, and sets passwords.", "Some of MySQL's other accounts have no password")
	l.add(beyondLoopback(mysql.Addrs()) && !mysql.OffersTLS(), "mysql_tls", tlsAdvice, "MySQL serves other hosts without TLS")
}

// openDoors returns the security warnings for panda status and the console. Anyone can read these, so they name no
// account except root.
func (n *Node) openDoors() []status.Problem {
	var l doorList
	c, d := &n.config, n.doors()
	memcache := n.addrs[:len(n.addrs)-n.redis.bound]
	hasPort := slices.ContainsFunc(memcache, func(a net.Addr) bool { return a.Network() != "unix" }) // a Unix socket is protected by its file permissions
	l.add(hasPort && d[access.Memcache].Open, "memcache_login", secureAdvice, "memcache needs no login")
	isPlain := c.TLS == nil || slices.ContainsFunc(c.Listeners, config.Listener.IsOverheard)
	l.add(beyondLoopback(memcache) && isPlain, "memcache_tls", secureAdvice, "memcache serves other hosts without TLS")

	redis := d[access.Redis]
	l.add(n.redis.bound > 0 && redis.PublicKeys, "redis_login", secureAdvice, "Redis needs no login")
	l.add(redis.Login && redis.Open, "redis_users", "Give every administrator a password in redis.conf, and restart the node.",
		"Redis can be administered without a login, or this was possible at some time since the node started")
	l.add(beyondLoopback(n.redis.plainAddrs), "redis_tls", secureAdvice, "Redis serves other hosts without TLS")
	l.add(n.redis.bypass.Load() && c.Redis.ShareKeys == "on", "shared_keys", "Set redis.share_keys to auto.", "memcache and Redis share their keys, but only one of them needs a login")

	if c.Cluster.SentinelListen != "" {
		encryption, _ := n.sentinelTLS() // the start has reported any error
		host, _, _ := net.SplitHostPort(c.Cluster.SentinelListen)
		l.add(c.Cluster.SentinelPasswordFile == "" && (encryption == nil || !n.redis.verifiesTLSClients()), "sentinel_login", secureAdvice, "The Sentinel port needs no login")
		l.add(encryption == nil && config.Listener{Host: host}.IsOverheard(), "sentinel_tls", secureAdvice+" Leave cluster.sentinel_tls at auto.",
			"The Sentinel port serves other hosts without TLS")
	}
	if mysql := n.logins.mysql.Load(); mysql != nil {
		l.addMySQL(mysql, secureAdvice, secureAdvice)
		accounts, _ := mysql.OpenAccounts()
		l.add(n.logins.strangerHadMySQL.Load() && len(accounts) == 0, "mysql_strangers", "Check MySQL's accounts, and restart the node.",
			"Since the node started, another user has been able to administer MySQL without a password")
	}
	l.add(c.AdminCommands == admin.Anyone && d.HasLogin(), "admin_commands", "Set admin.cluster_commands to auto.",
		"The admin port gives key names and join tokens to every user of this host")
	host, _, _ := net.SplitHostPort(c.Cluster.Listen)
	l.add(c.Cluster.Listen != "" && !c.Cluster.Secure() && config.Listener{Host: host}.IsOverheard(), "cluster_tls", "Set cluster.tls to auto on all nodes.",
		"The nodes talk to each other without TLS")
	return l
}
