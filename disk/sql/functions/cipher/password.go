package cipher

import (
	"crypto/sha1"
	"fmt"
)

// Password implements PASSWORD(), which is an asterisk followed by the double SHA-1 hash.
func Password(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	once := sha1.Sum(text)
	return fmt.Sprintf("*%X", sha1.Sum(once[:]))
}

// oldHash computes the password hash used before MySQL 4.1. It ignores blanks.
func oldHash(text []byte) (a, b uint32) {
	x, add, y := uint64(1345345333), uint64(7), uint64(0x12345671)
	for _, c := range text {
		if c == ' ' || c == '\t' {
			continue
		}
		x ^= (x&63+add)*uint64(c) + x<<8
		y += y<<8 ^ x
		add += uint64(c)
	}
	const mask = 1<<31 - 1
	return uint32(x & mask), uint32(y & mask)
}

// OldPassword is OLD_PASSWORD().
func OldPassword(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	a, b := oldHash(text)
	return fmt.Sprintf("%08x%08x", a, b)
}
