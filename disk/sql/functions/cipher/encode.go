package cipher

// A coder is the cipher of ENCODE and DECODE: a shuffled alphabet, and a mask that changes with each byte.
type coder struct {
	random         Random
	encode, decode [256]byte
	mask           uint32
}

func newCoder(password []byte) *coder {
	c := &coder{random: NewRandom(oldHash(password))}
	for i := range c.decode {
		c.decode[i] = byte(i)
	}
	for i := range c.decode {
		at := int(c.random.Next() * 255)
		c.decode[i], c.decode[at] = c.decode[at], c.decode[i]
	}
	for i, b := range c.decode {
		c.encode[b] = byte(i)
	}
	return c
}

// Encode appends ENCODE(text, password).
func Encode(dst, text, password []byte) []byte {
	c := newCoder(password)
	for _, b := range text {
		c.mask ^= uint32(c.random.Next() * 255)
		dst = append(dst, c.encode[b]^byte(c.mask))
		c.mask ^= uint32(b)
	}
	return dst
}

// Decode appends DECODE(text, password).
func Decode(dst, text, password []byte) []byte {
	c := newCoder(password)
	for _, b := range text {
		c.mask ^= uint32(c.random.Next() * 255)
		plain := c.decode[b^byte(c.mask)]
		dst = append(dst, plain)
		c.mask ^= uint32(plain)
	}
	return dst
}
