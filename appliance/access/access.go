package access

import (
	"fmt"
	"slices"
)

// A Port is one of a node's servers.
type Port uint8

// The ports.
const (
	Memcache Port = iota
	Redis
	MySQL
	Admin
	portCount
)

func (p Port) String() string { return [...]string{"memcache", "Redis", "MySQL", "the admin port"}[p] }

// A Door describes a port's logins. Login and Open are both true where only some accounts have a password, and all fields
// are false for a port that is not served.
type Door struct {
	Login bool // some of the port's data or commands need a login
	Open  bool // a client can administer the port's server without a login, or could have created a login for itself

	// These fields apply only to memcache and Redis.
	PrivateKeys bool // some of the port's keys need a login
	PublicKeys  bool // some of the port's keys need no login
}

// Doors describes all ports of a node.
type Doors [portCount]Door

// An Asset is something that more than one port can reach.
type Asset uint8

// The assets.
const (
	Node  Asset = iota // the process, its memory limit and its settings
	Items              // memcache's items
	Keys               // Redis's keys, and memcache's items too
)

// guardians are the ports whose logins protect each asset.
var guardians = [...][]Port{Node: {Memcache, Redis, MySQL, Admin}, Items: {Memcache}, Keys: {Memcache, Redis}}

// Check returns an error if access to the asset would let the clients of port `from` bypass another port's login.
func (d Doors) Check(from Port, asset Asset) error {
	for _, other := range guardians[asset] {
		if d[from].Open && other != from && d[other].Login && (asset == Node || d[other].PrivateKeys) {
			return fmt.Errorf("%s needs a login, but %s has accepted clients without one since startup; require a login on each port that panda status lists as open, for example with panda secure, and restart the node; see docs/security.md", other, from)
		}
	}
	return nil
}

// HasLogin reports whether any port has a login. If so, the admin port refuses its private routes to unauthenticated
// clients.
func (d Doors) HasLogin() bool {
	return slices.ContainsFunc(d[:], func(door Door) bool { return door.Login })
}

// Protects reports whether the keys of the port `owner` (Memcache or Redis) must be hidden from clients of the other
// protocol.
func (d Doors) Protects(owner Port) bool {
	other := d[Memcache+Redis-owner]
	return d[owner].PrivateKeys && (other.Open || other.PublicKeys)
}
