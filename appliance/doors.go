package appliance

import (
	"slices"
	"sync/atomic"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/wire/redis/acl"
)

// logins holds the login state of a node's ports, except for what the configuration already contains. Any goroutine may
// read it.
type logins struct {
	serving       atomic.Bool                 // clients can connect
	redis         atomic.Pointer[access.Door] // nil if Redis is not served
	adminPassword atomic.Pointer[string]      // nil: none
	mysqlLogins
}

// doors describes the current login requirements of the node's ports. It does not block.
func (n *Node) doors() access.Doors {
	d := n.keyDoors()
	d[access.MySQL] = n.logins.mysqlDoor()
	d[access.Admin].Login = n.logins.adminPassword.Load() != nil
	return d
}

// keyDoors is like the method `doors`, but covers only access to the keyspace. A required client certificate counts as
// a login.
func (n *Node) keyDoors() (d access.Doors) {
	c := &n.config
	if len(c.Listeners) > 0 || c.Unix != nil {
		plain := len(c.Listeners) == 0 || len(c.UDP) > 0 ||
			slices.ContainsFunc(c.Listeners, func(l config.Listener) bool { return !c.TLS.NeedsCertificate(l.Security) })
		login := c.Authenticated() || !plain
		d[access.Memcache] = access.Door{Login: login, Open: !login, PrivateKeys: login, PublicKeys: !login}
	}
	if door := n.logins.redis.Load(); door != nil {
		d[access.Redis] = *door
	}
	return d
}

// guard returns the callback that a port's server uses to check whether its clients may use an asset.
func (n *Node) guard(from access.Port, asset access.Asset) func() error {
	return func() error { return n.doors().Check(from, asset) }
}

// noteLogins is called by Redis at startup and whenever its users change. A port that was once open counts as open
// until the next restart, because any of its clients could have set the password.
func (p *redisPart) noteLogins(now acl.Logins) {
	p.storeDoor(now)
	p.chooseSharing()
}

func (p *redisPart) storeDoor(now acl.Logins) {
	l := &p.node.logins
	if p.needsCertificates() {
		now = acl.Logins{PrivateKeys: true}
	}
	wasOpen := l.serving.Load() && l.redis.Load().Open
	l.redis.Store(&access.Door{Login: now.PrivateKeys || !now.Open, Open: now.Open || wasOpen, PrivateKeys: now.PrivateKeys, PublicKeys: now.PublicKeys})
}

// keyLogins names the protocols whose clients must log in to use the keys.
func (n *Node) keyLogins() (protocols []string) {
	if n.keyDoors()[access.Redis].PrivateKeys {
		protocols = append(protocols, "Redis")
	}
	if n.config.Authenticated() {
		protocols = append(protocols, "memcache")
	}
	return protocols
}
