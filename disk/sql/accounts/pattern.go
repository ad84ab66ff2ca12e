package accounts

import (
	"net/netip"
	"strings"
)

// matchWildcard reports whether a string matches a pattern with the wildcards % and _. A backslash escapes a wildcard.
func matchWildcard(text, pattern string) bool { return matchElements(text, pattern, false) }

// coversPattern reports whether pattern matches every name that the second pattern, `narrower`, matches. A wildcard in
// the latter is matched only by a wildcard that is at least as wide.
func coversPattern(narrower, pattern string) bool { return matchElements(narrower, pattern, true) }

// matchElements implements matchWildcard and coversPattern. After a mismatch it retries only the last %, so the time is
// at most quadratic.
func matchElements(text, pattern string, textIsPattern bool) bool {
	var retryText, retryPattern string
	mayRetry := false
	for text != "" {
		have, haveWild, rest := nextElement(text, textIsPattern)
		if pattern != "" {
			want, wild, after := nextElement(pattern, true)
			if wild && want == '%' {
				pattern, retryText, retryPattern, mayRetry = after, text, after, true
				continue
			}
			if wild && !(haveWild && have == '%') || !wild && !haveWild && have == want {
				text, pattern = rest, after
				continue
			}
		}
		if !mayRetry {
			return false
		}
		_, _, retryText = nextElement(retryText, textIsPattern)
		text, pattern = retryText, retryPattern
	}
	return strings.TrimLeft(pattern, "%") == ""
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

// specificity ranks patterns. A pattern without a wildcard ranks highest; otherwise, the later its first wildcard, the
// higher its rank. If several patterns are given, the first is the most significant.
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

// nextElement returns the first character of a name or a pattern, whether it is a wildcard, and what follows it.
func nextElement(text string, isPattern bool) (c byte, wild bool, rest string) {
	if isPattern && text[0] == '\\' && len(text) > 1 {
		return text[1], false, text[2:]
	}
	return text[0], isPattern && (text[0] == '%' || text[0] == '_'), text[1:]
}
