package rdb

// In LZF, a control byte c below 32 is followed by c+1 literal bytes. In any other control byte, the top 3 bits are a
// length; if that length is 7, the next byte is added to it. The low 5 bits and one more byte give the distance back to
// a match of length+2 bytes.
const (
	lzfLiteralsMax = 32
	lzfMatchMax    = 264
	lzfDistanceMax = 1 << 13
	lzfHashBits    = 13

	// lzfRatioMax is the highest possible compression ratio.
	lzfRatioMax = lzfMatchMax / 3
)

// lzf compresses strings. Its hash table records where each sequence of three bytes was last seen. Stale entries from
// earlier strings are harmless, because candidates are compared.
type lzf struct{ seen [1 << lzfHashBits]uint32 }

// pack appends the compressed form of src. If that is not shorter, it returns dst unchanged and false.
func (z *lzf) pack(dst, src []byte) ([]byte, bool) {
	start, literals := len(dst), 0
	for i := 0; i+2 < len(src); {
		h := (uint32(src[i]) | uint32(src[i+1])<<8 | uint32(src[i+2])<<16) * 2654435761 >> (32 - lzfHashBits)
		at := int(z.seen[h])
		z.seen[h] = uint32(i)
		if at >= i || i-at > lzfDistanceMax || string(src[at:at+3]) != string(src[i:i+3]) {
			i++
			continue
		}
		n := 3
		for n < lzfMatchMax && i+n < len(src) && src[at+n] == src[i+n] {
			n++
		}
		dst = appendLiterals(dst, src[literals:i])
		back := i - at - 1
		if n-2 < 7 {
			dst = append(dst, byte((n-2)<<5|back>>8), byte(back))
		} else {
			dst = append(dst, byte(7<<5|back>>8), byte(n-2-7), byte(back))
		}
		i += n
		literals = i
		if len(dst)-start >= len(src) {
			return dst[:start], false
		}
	}
	dst = appendLiterals(dst, src[literals:])
	if len(dst)-start >= len(src) {
		return dst[:start], false
	}
	return dst, true
}

func appendLiterals(dst, b []byte) []byte {
	for len(b) > 0 {
		n := min(len(b), lzfLiteralsMax)
		dst = append(append(dst, byte(n-1)), b[:n]...)
		b = b[n:]
	}
	return dst
}

// unpack decompresses src and appends the result, which must be n bytes long. It returns false if src is damaged.
func unpack(dst, src []byte, n int) ([]byte, bool) {
	start := len(dst)
	for i := 0; i < len(src); {
		c := int(src[i])
		i++
		if c < lzfLiteralsMax {
			if i+c+1 > len(src) {
				return dst, false
			}
			dst = append(dst, src[i:i+c+1]...)
			i += c + 1
			continue
		}
		length := c >> 5
		if length == 7 {
			if i == len(src) {
				return dst, false
			}
			length += int(src[i])
			i++
		}
		if i == len(src) {
			return dst, false
		}
		at := len(dst) - (c&31<<8 | int(src[i])) - 1
		i++
		if at < start || len(dst)-start+length+2 > n {
			return dst, false
		}
		length += 2
		if at+length <= len(dst) {
			dst = append(dst, dst[at:at+length]...)
			continue
		}
		for ; length > 0; length-- { // the match overlaps its own output
			dst = append(dst, dst[at])
			at++
		}
	}
	return dst, len(dst)-start == n
}
