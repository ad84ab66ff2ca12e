package accounts

import "strings"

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

// nextElement returns the first character of a name or a pattern, whether it is a wildcard, and what follows it.
func nextElement(text string, isPattern bool) (c byte, wild bool, rest string) {
	if isPattern && text[0] == '\\' && len(text) > 1 {
		return text[1], false, text[2:]
	}
	return text[0], isPattern && (text[0] == '%' || text[0] == '_'), text[1:]
}
