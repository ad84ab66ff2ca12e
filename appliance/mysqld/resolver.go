package mysqld

import (
	"context"
	"net"
	"strings"
	"sync"
	"time"
)

func seconds(n uint64) time.Duration { return time.Duration(n) * time.Second }

// hostOf returns a client's host in the form used in account names: a name for this host, or the address for another
// host.
func hostOf(ip net.IP) string {
	if ip.IsLoopback() {
		return "localhost"
	}
	return ""
}

const (
	resolveMax    = 2 * time.Second // the longest that a client waits for the lookup
	resolvedHosts = 1024            // about the size of MySQL 5.5's host cache
)

// A resolver looks up the host names of clients, because accounts may specify names instead of addresses.
type resolver struct {
	mu     sync.Mutex // not held while a name is looked up
	names  map[string]string
	cached bool // false: --skip-host-cache
}

func newResolver(cached bool) *resolver { return &resolver{names: map[string]string{}, cached: cached} }

func (r *resolver) flush() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.names)
}

func (r *resolver) host(ip net.IP) string {
	if ip.IsLoopback() {
		return "localhost"
	}
	address := ip.String()
	r.mu.Lock()
	name, known := r.names[address]
	r.mu.Unlock()
	if known && r.cached {
		return name
	}
	name = lookUp(address)
	r.mu.Lock()
	if len(r.names) >= resolvedHosts {
		clear(r.names)
	}
	r.names[address] = name
	r.mu.Unlock()
	return name
}

// lookUp returns the name of an address, provided that the name resolves back to the address.
func lookUp(address string) string {
	ctx, cancel := context.WithTimeout(context.Background(), resolveMax)
	defer cancel()
	names, err := net.DefaultResolver.LookupAddr(ctx, address)
	if err != nil || len(names) == 0 {
		return ""
	}
	name := strings.TrimSuffix(names[0], ".")
	back, err := net.DefaultResolver.LookupHost(ctx, name)
	if err != nil {
		return ""
	}
	for _, a := range back {
		if a == address {
			return name
		}
	}
	return ""
}
