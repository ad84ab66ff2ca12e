package accounts

import (
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// A network is the host of an account in the form of an IPv4 address, with or without a mask.
type network struct {
	address, mask uint32
	form          networkForm
}

// A networkForm is a notation of a network. MySQL 8 prefers the later ones.
type networkForm uint8

const (
	noNetwork     networkForm = iota
	withNetmask               // 10.0.0.0/255.0.0.0
	withPrefix                // 10.0.0.0/8
	singleAddress             // 10.0.0.1
)

// parseAddress parses an IPv4 address. Its numbers are decimal, even with leading zeros.
func parseAddress(text string) (address uint32, ok bool) {
	if strings.Count(text, ".") != 3 {
		return 0, false
	}
	for range 4 {
		var part string
		part, text, _ = strings.Cut(text, ".")
		n, ok := parseByte(part)
		if !ok {
			return 0, false
		}
		address = address<<8 | n
	}
	return address, true
}

func parseByte(text string) (uint32, bool) {
	if text == "" || strings.ContainsFunc(text, func(c rune) bool { return c < '0' || c > '9' }) { // ParseUint allocates its error
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 8)
	return uint32(n), err == nil
}

// parseNetwork returns the zero value if the host is a name, a pattern, or a network that MySQL does not accept.
func (a *Accounts) parseNetwork(host string) network {
	first, second, masked := strings.Cut(host, "/")
	address, ok := parseAddress(first)
	if !ok {
		return network{}
	}
	if !masked {
		return network{address, 1<<32 - 1, singleAddress}
	}
	prefixes := a.personality.HasNetworkPrefixes()
	if length, ok := parseByte(second); ok && prefixes && length <= 32 {
		return network{address, ^uint32(0) << (32 - length), withPrefix}
	}
	if mask, _ := parseAddress(second); mask != 0 && (!prefixes || bits.OnesCount32(mask)+bits.TrailingZeros32(mask) == 32) {
		return network{address, mask, withNetmask}
	}
	return network{}
}

// matchHost reports whether a client matches an account's host: by name or address, with wildcards, or by network. An
// empty pattern matches any host.
func (a *Accounts) matchHost(host, ip, pattern string) bool {
	if pattern == "" {
		return true
	}
	if ip != "" && strings.Contains(pattern, "/") {
		n := a.parseNetwork(pattern)
		client, ok := parseAddress(strings.TrimPrefix(ip, "::ffff:"))
		return ok && n.form != noNetwork && client&n.mask == n.address
	}
	pattern = strings.ToLower(pattern)
	return host != "" && matchWildcard(strings.ToLower(host), pattern) || ip != "" && matchWildcard(ip, pattern)
}

// rank orders the rows of a grant table by their host and then by other patterns. Of the rows that match a client, the
// one with the highest rank applies.
func (a *Accounts) rank(host string, others ...string) (rank uint64) {
	if a.personality.HasNetworkPrefixes() {
		n := a.parseNetwork(host)
		// In a converted directory, root@localhost may hide a root@127.0.0.1 without a password. The anonymous user hides nobody.
		if host == "localhost" && !slices.Contains(others, "") {
			n = a.parseNetwork("127.0.0.1")
		}
		if n.address != 0 {
			length := uint64(bits.OnesCount32(n.mask))
			if n.form == withPrefix { // MySQL prefers the longest netmask, but the shortest prefix
				length = 32 - length
			}
			rank = uint64(n.form)<<8 | length
		}
	}
	rank = rank<<8 | a.specificity(host)
	for _, pattern := range others {
		rank = rank<<8 | a.specificity(pattern)
	}
	return rank
}

// specificity ranks a pattern. One without a wildcard ranks highest; otherwise, the later its first wildcard, the higher
// its rank.
func (a *Accounts) specificity(pattern string) uint64 {
	const exact = 255
	switch {
	case pattern == "":
		return 0
	case pattern == "%" && a.personality.RanksLoneWildcardLast():
		return 1
	}
	for i := 0; i < len(pattern); i++ {
		if pattern[i] == '\\' {
			i++
		} else if pattern[i] == '%' || pattern[i] == '_' {
			return min(uint64(i)+2, exact-1)
		}
	}
	return exact
}
