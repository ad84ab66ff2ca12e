package appliance

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
)

// logins is what a node knows of its ports' logins besides its configuration. Any goroutine may read it.
type logins struct {
	serving         atomic.Bool // clients can connect
	servesRedis     atomic.Bool
	redisNeedsLogin atomic.Bool // its clients need a certificate, or its default user has a password or may not use every key
	redisWasOpen    atomic.Bool // it could be administered without a login at some time since serving began
	mysql           atomic.Pointer[mysqld.Service]
	adminPassword   atomic.Pointer[string] // nil: none
}

// doors describes the node's ports as they are now. It does not block.
func (n *Node) doors() access.Doors {
	d := n.keyDoors()
	if server := n.logins.mysql.Load(); server != nil {
		d[access.MySQL].Login, d[access.MySQL].Open = server.Logins()
	} else {
		d[access.MySQL].Open = true // its init file may be running
	}
	d[access.Admin].Login = n.logins.adminPassword.Load() != nil
	return d
}

// keyDoors is the part of doors that concerns the keyspace. A required client certificate counts as a login.
func (n *Node) keyDoors() (d access.Doors) {
	c := &n.config
	if len(c.Listeners) > 0 || c.Unix != nil {
		plain := len(c.Listeners) == 0 || len(c.UDP) > 0 ||
			slices.ContainsFunc(c.Listeners, func(l config.Listener) bool { return !c.TLS.NeedsCertificate(l.Security) })
		login := c.Authenticated() || !plain
		d[access.Memcache] = access.Door{Login: login, Open: !login}
	}
	if n.logins.servesRedis.Load() {
		d[access.Redis] = access.Door{Login: n.logins.redisNeedsLogin.Load(), Open: n.logins.redisWasOpen.Load()}
	}
	return d
}

// guard returns the function by which a port's server asks whether its clients may use an asset.
func (n *Node) guard(from access.Port, asset access.Asset) func() error {
	return func() error { return n.doors().Check(from, asset) }
}

// noteLogins is called by Redis at the start and whenever its users change. A port that was open stays so until the
// next start, because any of its clients could have set the password.
func (p *redisPart) noteLogins(needsLogin, open bool) {
	l := &p.node.logins
	if p.needsCertificates() {
		needsLogin, open = true, false
	}
	l.servesRedis.Store(true)
	l.redisNeedsLogin.Store(needsLogin)
	l.redisWasOpen.Store(open || l.serving.Load() && l.redisWasOpen.Load())
	p.chooseSharing()
}

// keyLogins names the protocols whose clients must log in to use the keys.
func (n *Node) keyLogins() (protocols []string) {
	if n.logins.redisNeedsLogin.Load() {
		protocols = append(protocols, "Redis")
	}
	if n.config.Authenticated() {
		protocols = append(protocols, "memcache")
	}
	return protocols
}
