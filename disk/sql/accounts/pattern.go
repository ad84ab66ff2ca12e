package accounts

import (
	"net/netip"
	"strings"
)

// matchWildcard reports whether a string matches a pattern with % and _, which a backslash escapes.
func matchWildcard(text, pattern string) bool {
	for pattern != "" {
		switch c := pattern[0]; {
		case c == '%':
			for pattern = pattern[1:]; ; text = text[1:] {
				if matchWildcard(text, pattern) {
					return true
				}
				if text == "" {
					return false
				}
			}
		case text == "":
			return false
		case c == '_':
		default:
			if c == '\\' && len(pattern) > 1 {
				pattern = pattern[1:]
			}
			if pattern[0] != text[0] {
				return false
			}
		}
		text, pattern = text[1:], pattern[1:]
	}
	return text == ""
}

// matchHost reports whether a client matches an account's host: by name or address, with wildcards, or by network
// and mask. An empty pattern matches any host.
func matchHost(host, ip, pattern string) bool {
	if pattern == "" {
		return true
	}
	if network, mask, ok := strings.Cut(pattern, "/"); ok && ip != "" {
		return inNetwork(ip, network, mask)
	}
	pattern = strings.ToLower(pattern)
	return host != "" && matchWildcard(strings.ToLower(host), pattern) || ip != "" && matchWildcard(ip, pattern)
}

func inNetwork(ip, network, mask string) bool {
	a, err := netip.ParseAddr(ip)
	n, err2 := netip.ParseAddr(network)
	m, err3 := netip.ParseAddr(mask)
	if err != nil || err2 != nil || err3 != nil || !a.Unmap().Is4() || !n.Is4() || !m.Is4() {
		return false
	}
	client, want, bits := a.Unmap().As4(), n.As4(), m.As4()
	for i := range client {
		if client[i]&bits[i] != want[i] {
			return false
		}
	}
	return true
}

// specificity ranks patterns: those without a wildcard are highest, then those whose first wildcard comes later. The
// first of several patterns is the most significant.
func specificity(patterns ...string) (sum uint32) {
	const exact = 128
	for _, p := range patterns {
		place := uint32(0)
		if p != "" {
			place = exact
		}
		for i := 0; i < len(p); i++ {
			if p[i] == '\\' && i+1 < len(p) {
				i++
			} else if p[i] == '%' || p[i] == '_' {
				place = min(uint32(i)+1, exact-1)
				break
			}
		}
		sum = sum<<8 | place
	}
	return sum
}

// coversPattern reports whether pattern matches every name that the pattern narrower matches. A wildcard of narrower is
// matched only by a wildcard that is at least as wide.
func coversPattern(narrower, pattern string) bool {
	if pattern == "" {
		return narrower == ""
	}
	want, wild, after := nextElement(pattern)
	if wild && want == '%' && coversPattern(narrower, after) {
		return true
	}
	if narrower == "" {
		return false
	}
	have, haveWild, rest := nextElement(narrower)
	switch {
	case !wild:
		return !haveWild && have == want && coversPattern(rest, after)
	case want == '_':
		return !(haveWild && have == '%') && coversPattern(rest, after)
	}
	return coversPattern(rest, pattern)
}

// nextElement returns the first character of a pattern, whether it is a wildcard, and what follows it.
func nextElement(pattern string) (c byte, wild bool, rest string) {
	if pattern[0] == '\\' && len(pattern) > 1 {
		return pattern[1], false, pattern[2:]
	}
	return pattern[0], pattern[0] == '%' || pattern[0] == '_', pattern[1:]
}
