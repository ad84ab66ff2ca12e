package appliance

import (
	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/slab"
)

// protectedKeys returns the protocol whose keys must be protected: if keys were shared, the other protocol's clients
// could reach them without a login.
func (p *redisPart) protectedKeys() slab.Shield {
	d := p.node.keyDoors()
	switch {
	case d.Protects(access.Memcache):
		return slab.ShieldCache
	case d.Protects(access.Redis):
		return slab.ShieldKeys
	}
	return slab.NoShield
}

// chooseSharing decides whether memcache and Redis clients can see and evict each other's keys.
func (p *redisPart) chooseSharing() {
	c := p.config
	if c.AsRedis {
		return
	}
	shield, share := p.protectedKeys(), c.Redis.ShareKeys
	// A certificate for memcache does not substitute for Redis's password.
	bypass := shield != slab.NoShield || p.node.keyDoors()[access.Redis].PrivateKeys && !c.Authenticated()
	if share == "on" {
		shield = slab.NoShield
	}
	p.node.store.SetShield(shield)
	changed := p.node.store.SeparateCache(share == "off" || bypass && share != "on")
	if changed = p.bypass.Swap(bypass) != bypass || changed; changed && p.sharingLogged.Load() {
		p.logSharing()
	}
}

// logSharing logs whether memcache and Redis share their keys.
func (p *redisPart) logSharing() {
	p.sharingLogged.Store(true)
	protected, open := access.Redis.String(), access.Memcache.String()
	if p.protectedKeys() == slab.ShieldCache {
		protected, open = open, protected
	}
	switch share, bypass := p.config.Redis.ShareKeys, p.bypass.Load(); {
	case share == "off":
		p.log.Info("memcache and Redis have separate keys, because redis.share_keys is off")
	case bypass && share == "on":
		p.log.Warn("memcache and Redis share their keys, because redis.share_keys is on: " + open + "'s clients read and change " + protected + "'s keys without its password")
	case bypass:
		p.log.Info("memcache and Redis have separate keys, because " + protected + "'s clients need a login and " + open + "'s do not; redis.share_keys = on shares them")
	default:
		p.log.Info("memcache and Redis share their keys (database 0); redis.share_keys = off separates them")
	}
	if p.protectedKeys() == slab.ShieldCache && p.config.Redis.ShareKeys != "on" {
		p.log.Info("memcache leaves an eighth of the memory to Redis, because Redis's clients need no login and so may not evict memcache's items; to let memcache use all memory, give Redis a login or set redis.listen = []")
	}
}
