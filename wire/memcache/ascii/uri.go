package ascii

const hexDigits = "0123456789ABCDEF"

// The table `unreserved` marks the bytes that URI encoding leaves unchanged: letters, digits and "-._~".
var unreserved = func() (t [256]bool) {
	for b := range t {
		switch {
		case b >= 'a' && b <= 'z', b >= 'A' && b <= 'Z', b >= '0' && b <= '9', b == '-', b == '.', b == '_', b == '~':
			t[b] = true
		}
	}
	return t
}()

// AppendURI appends a URI-encoded key, as logs and dumps show it. The result is at most three times as long as the key.
func AppendURI(dst, key []byte) []byte {
	for i, b := range key {
		if !unreserved[b] {
			return appendURISlowly(append(dst, key[:i]...), key[i:])
		}
	}
	return append(dst, key...)
}

func appendURISlowly(dst, key []byte) []byte {
	for _, b := range key {
		if unreserved[b] {
			dst = append(dst, b)
		} else {
			dst = append(dst, '%', hexDigits[b>>4], hexDigits[b&15])
		}
	}
	return dst
}

// Plain reports whether a key can appear in a text command, that is, it has no spaces or control characters.
func Plain(key []byte) bool {
	for _, b := range key {
		if b <= ' ' || b == 0x7f {
			return false
		}
	}
	return true
}
