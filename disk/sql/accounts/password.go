package accounts

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

const (
	nativeHashLength = 41 // * and 40 hexadecimal digits
	oldHashLength    = 16
)

// Hash implements PASSWORD(), whose result is stored in mysql.user. An empty password stays empty.
func Hash(password []byte) string {
	if len(password) == 0 {
		return ""
	}
	once := sha1.Sum(password)
	twice := sha1.Sum(once[:])
	return "*" + strings.ToUpper(hex.EncodeToString(twice[:]))
}

// OldHash implements OLD_PASSWORD(), the hash from before MySQL 4.1.
func OldHash(password []byte) string {
	if len(password) == 0 {
		return ""
	}
	high, low := oldHashWords(password)
	return fmt.Sprintf("%08x%08x", high, low)
}

// HasOldPassword reports whether the account has a hash from before MySQL 4.1.
func (l *Login) HasOldPassword() bool { return len(l.Password) == oldHashLength }

// CheckScramble reports whether a client's reply to the challenge `scramble` proves that the client knows the password.
// The reply, token, must be SHA1(password) xor SHA1(scramble, SHA1(SHA1(password))).
func (l *Login) CheckScramble(scramble, token []byte) bool {
	if l.Password == "" || len(token) == 0 {
		return l.Password == "" && len(token) == 0
	}
	if len(l.Password) != nativeHashLength || len(token) != sha1.Size {
		return false
	}
	stored, err := hex.DecodeString(l.Password[1:])
	if err != nil {
		return false
	}
	mask := sha1.Sum(append(bytes.Clone(scramble), stored...))
	var once [sha1.Size]byte
	subtle.XORBytes(once[:], mask[:], token)
	twice := sha1.Sum(once[:])
	return subtle.ConstantTimeCompare(twice[:], stored) == 1
}

// oldScrambleLength is the number of scramble bytes used before MySQL 4.1.
const oldScrambleLength = 8

// CheckOldScramble is CheckScramble for a hash from before MySQL 4.1.
func (l *Login) CheckOldScramble(scramble, token []byte) bool {
	token = bytes.TrimRight(token, "\x00")
	if len(l.Password) != oldHashLength || len(token) != oldScrambleLength || len(scramble) < oldScrambleLength {
		return false
	}
	high, err := strconv.ParseUint(l.Password[:oldHashLength/2], 16, 32)
	low, err2 := strconv.ParseUint(l.Password[oldHashLength/2:], 16, 32)
	if err != nil || err2 != nil {
		return false
	}
	a, b := oldHashWords(scramble[:oldScrambleLength])
	r := oldRandom{uint64(a^uint32(high)) % oldRandomMax, uint64(b^uint32(low)) % oldRandomMax}
	var want [oldScrambleLength]byte
	for i := range want {
		want[i] = byte(r.next(31) + 64)
	}
	extra := byte(r.next(31))
	for i := range want {
		want[i] ^= extra
	}
	return subtle.ConstantTimeCompare(want[:], token) == 1
}

// oldHashWords returns the two words of the old password hash, which ignores spaces and tabs.
func oldHashWords(text []byte) (uint32, uint32) {
	a, b, sum := uint32(1345345333), uint32(0x12345671), uint32(7)
	for _, c := range text {
		if c == ' ' || c == '\t' {
			continue
		}
		a ^= (a&63+sum)*uint32(c) + a<<8
		b += b<<8 ^ a
		sum += uint32(c)
	}
	return a & 0x7fffffff, b & 0x7fffffff
}

// An oldRandom is the pseudorandom generator of the old authentication protocol.
type oldRandom struct{ a, b uint64 }

const oldRandomMax = 0x3fffffff

func (r *oldRandom) next(below uint64) uint64 {
	r.a = (r.a*3 + r.b) % oldRandomMax
	r.b = (r.a + r.b + 33) % oldRandomMax
	return uint64(float64(r.a) / oldRandomMax * float64(below))
}
