package appliance

import (
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/wire/memcache"
	"github.com/pandabeardb/panda/wire/redis"
)

// In an upgrade, the successor names the logins that its configuration has. If one of the old process's logins is
// missing from that list, the old process counts it as a loss. Different releases compare these names, so they must not
// change.
const (
	loginMemcache   = "memcache's login"
	loginRedis      = "Redis's login"
	loginRedisKeys  = "the login for all of Redis's keys"
	loginRedisAdmin = "the login for administering Redis"
	loginRedisUser  = "the password of Redis's user "
	loginSentinel   = "the Sentinel port's login"
	loginAdmin      = "the admin port's password"
	loginMySQL      = "the login to MySQL's accounts in "
	loginMySQLRoot  = "the login of MySQL's root (mysql.root_login or mysql.root_password_file)"

	loginRedisOverride = "the passwords of Redis's default user that override requirepass" // only a successor has it
)

// A loginSet says, for each name, whether a process has that login.
type loginSet map[string]bool

// portLogins returns the logins of all ports except MySQL's. redisUsers are the users that have a password.
func (n *Node) portLogins(redisUsers []string) loginSet {
	d := n.keyDoors()
	r := d[access.Redis]
	set := loginSet{
		loginMemcache: d[access.Memcache].Login,
		loginRedis:    r.PrivateKeys, loginRedisKeys: r.Login && !r.PublicKeys, loginRedisAdmin: r.Login && !r.Open,
		loginSentinel: n.hasSentinelLogin(),
		loginAdmin:    n.logins.adminPassword.Load() != nil,
	}
	for _, user := range redisUsers {
		set[loginRedisUser+user] = true
	}
	return set
}

// hasSentinelLogin reports whether the settings give the Sentinel port a password or require a client certificate there.
func (n *Node) hasSentinelLogin() bool {
	c := &n.config.Cluster
	needsCertificate := c.SentinelTLS == "on" && n.redis.verifiesTLSClients() || c.SentinelTLS == "auto" && n.redis.needsCertificates()
	return c.SentinelListen != "" && (c.SentinelPasswordFile != "" || needsCertificate)
}

// addMySQL adds MySQL's logins. The accounts belong to a data directory, so another directory does not have them.
func (set loginSet) addMySQL(dir string, hasAccounts, guardsRoot bool) {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	set[loginMySQL+dir], set[loginMySQLRoot] = hasAccounts, guardsRoot
}

// configuredLogins returns the logins that a node with this configuration would have. It reads all files with passwords
// and certificates, and fails if the start would refuse one. It opens neither data nor sockets.
func configuredLogins(c config.Config, given inheritance) (loginSet, error) {
	c.Redis.Listeners = slices.Clone(c.Redis.Listeners) // openTLS changes them
	n := &Node{config: c, log: slog.New(slog.DiscardHandler)}
	n.redis.node, n.redis.config, n.redis.log = n, &n.config, n.log
	var err error
	if n.tls, err = loadCertificates(&c); err == nil {
		err = n.openCredentials(new(memcache.Env))
	}
	if err == nil && (c.Admin != "" || slices.ContainsFunc(given, func(g *givenSocket) bool { return g.name == nameAdmin })) {
		err = n.readAdminPassword()
	}
	var users redis.Configured
	if err == nil && n.redis.isConfigured() {
		users, err = n.redis.readLogins()
	}
	if err == nil && c.Cluster.SentinelListen != "" {
		if _, err = readSentinelPassword(&c.Cluster); err == nil {
			_, err = n.sentinelTLS()
		}
	}
	if err != nil {
		return nil, err
	}
	set := n.portLogins(users.UsersWithPassword)
	set[loginRedisOverride] = users.OverridesRequirepass
	if c.MySQL.DataDir != "" {
		options, err := mysqld.ReadBeside(&c.MySQL)
		if err == nil {
			err = options.Secure(&c.Secure)
		}
		if err != nil {
			return nil, err
		}
		set.addMySQL(c.MySQL.DataDir, !options.OpenToAll, c.MySQL.RootBySocket || c.MySQL.RootPasswordFile != "")
	}
	return set, nil
}

// readLogins records how Redis's port is protected, without creating the Redis server, and describes its users.
func (p *redisPart) readLogins() (users redis.Configured, err error) {
	if err := p.readSettings(); err != nil {
		return users, err
	}
	password, err := p.readPassword()
	if err != nil {
		return users, err
	}
	users, err = redis.ConfiguredLogins(p.config.Redis.Settings, password, config.CarriedChanges().RedisUsers)
	p.storeDoor(users.Logins)
	return users, err
}

// sayLogins sends the successor's logins to the old process.
func (p *parent) sayLogins(set loginSet) {
	for name, isSet := range set {
		if isSet {
			p.say(sayLogin + " " + strconv.Quote(name))
		}
	}
	p.say(sayLogins)
}

// lostLogins names the logins of a running node that the next process lacks.
func (n *Node) lostLogins(next []string) []string {
	var users []string
	if n.redis.server != nil {
		users = n.redis.server.UsersWithPassword()
	}
	set := n.portLogins(users)
	if n.mysql != nil {
		set.addMySQL(n.mysql.ConfiguredDir(), n.logins.mysqlDoor().Login, n.mysql.NeedsRootGuard())
	}
	for _, name := range next {
		delete(set, name)
	}
	if set[loginRedis] { // losing this login implies losing the following ones
		set[loginRedisKeys], set[loginRedisAdmin], set[loginRedisUser+"default"] = false, false, false
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set)), func(name string) bool { return !set[name] })
}
