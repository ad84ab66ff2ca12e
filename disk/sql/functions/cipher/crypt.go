package cipher

import (
	"bytes"
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"math/rand/v2"
	"strconv"
	"strings"
)

// Crypt implements crypt(3). It uses DES unless the salt begins with $1$ (MD5), $5$ (SHA-256) or $6$ (SHA-512). The
// password ends at its first NUL.
func Crypt(password []byte, salt string) string {
	password, _, _ = bytes.Cut(password, []byte{0})
	switch {
	case strings.HasPrefix(salt, "$1$"):
		return cryptMD5(password, salt[3:])
	case strings.HasPrefix(salt, "$5$"):
		return cryptSHA(&sha256Crypt, password, salt[3:])
	case strings.HasPrefix(salt, "$6$"):
		return cryptSHA(&sha512Crypt, password, salt[3:])
	case len(salt) < 2 || strings.IndexByte(cryptDigits, salt[0]) < 0 || strings.IndexByte(cryptDigits, salt[1]) < 0:
		return invalidSaltResult
	}
	return cryptDES(password, salt[:2])
}

// invalidSaltResult is the result for an invalid salt. No password hashes to it.
const invalidSaltResult = "*0"

const cryptDigits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

// NewSalt returns a random salt for DES.
func NewSalt() string {
	n := rand.Uint32()
	return string(appendDigits(nil, n, 2))
}

// appendDigits appends the low bits of a number, six per character, least significant first.
func appendDigits(dst []byte, n uint32, count int) []byte {
	for range count {
		dst = append(dst, cryptDigits[n&63])
		n >>= 6
	}
	return dst
}

// appendDigest encodes a digest in groups of three bytes, in the given order. An index of -1 is skipped.
func appendDigest(dst, sum []byte, order []int8) []byte {
	for i := 0; i < len(order); i += 3 {
		n, count := uint32(0), 1
		for _, at := range order[i : i+3] {
			n <<= 8
			if at >= 0 {
				n |= uint32(sum[at])
				count++
			}
		}
		dst = appendDigits(dst, n, count)
	}
	return dst
}

const (
	md5SaltMax = 8
	md5Rounds  = 1000
)

var md5Order = []int8{0, 6, 12, 1, 7, 13, 2, 8, 14, 3, 9, 15, 4, 10, 5, -1, -1, 11}

func cryptMD5(password []byte, rest string) string {
	salt, _, _ := strings.Cut(rest, "$")
	salt = salt[:min(len(salt), md5SaltMax)]
	inner := md5.New()
	for _, part := range [][]byte{password, []byte(salt), password} {
		inner.Write(part)
	}
	sum := inner.Sum(nil)
	h := md5.New()
	h.Write(password)
	h.Write([]byte("$1$" + salt))
	writeRepeated(h, sum, len(password))
	for n := len(password); n > 0; n >>= 1 {
		if n&1 != 0 {
			h.Write([]byte{0})
		} else {
			h.Write(password[:1])
		}
	}
	sum = h.Sum(nil)
	for i := range md5Rounds {
		h.Reset()
		writeRound(h, i, password, []byte(salt), sum)
		sum = h.Sum(sum[:0])
	}
	return "$1$" + salt + "$" + string(appendDigest(nil, sum, md5Order))
}

// writeRepeated writes a digest repeatedly until n bytes are written.
func writeRepeated(h hash.Hash, sum []byte, n int) {
	for ; n > len(sum); n -= len(sum) {
		h.Write(sum)
	}
	h.Write(sum[:n])
}

// writeRound writes the input of one round, whose order depends on the round number.
func writeRound(h hash.Hash, i int, password, salt, sum []byte) {
	first, last := sum, password
	if i&1 != 0 {
		first, last = password, sum
	}
	h.Write(first)
	if i%3 != 0 {
		h.Write(salt)
	}
	if i%7 != 0 {
		h.Write(password)
	}
	h.Write(last)
}

// shaCrypt holds the parameters of SHA-256 crypt or SHA-512 crypt.
type shaCrypt struct {
	name  string
	new   func() hash.Hash
	order []int8
}

var (
	sha256Crypt = shaCrypt{"5", sha256.New, []int8{0, 10, 20, 21, 1, 11, 12, 22, 2, 3, 13, 23, 24, 4, 14, 15, 25, 5, 6, 16, 26, 27, 7, 17, 18, 28, 8, 9, 19, 29, -1, 31, 30}}
	sha512Crypt = shaCrypt{"6", sha512.New, []int8{0, 21, 42, 22, 43, 1, 44, 2, 23, 3, 24, 45, 25, 46, 4, 47, 5, 26, 6, 27, 48, 28, 49, 7, 50, 8, 29, 9, 30, 51, 31, 52, 10,
		53, 11, 32, 12, 33, 54, 34, 55, 13, 56, 14, 35, 15, 36, 57, 37, 58, 16, 59, 17, 38, 18, 39, 60, 40, 61, 19, 62, 20, 41, -1, -1, 63}}
)

const (
	shaSaltMax   = 16
	shaRounds    = 5000
	shaRoundsMin = 1000
	shaRoundsMax = 999999999
)

func cryptSHA(c *shaCrypt, password []byte, rest string) string {
	rounds, said := shaRounds, ""
	if number, ok := strings.CutPrefix(rest, "rounds="); ok {
		if digits, after, ok := strings.Cut(number, "$"); ok {
			n, err := strconv.Atoi(digits)
			if err != nil || n < shaRoundsMin || n > shaRoundsMax {
				return invalidSaltResult
			}
			rounds, rest, said = n, after, "rounds="+digits+"$"
		}
	}
	salt, _, _ := strings.Cut(rest, "$")
	salt = salt[:min(len(salt), shaSaltMax)]
	h := c.new()
	sumOf := func(write func()) []byte {
		h.Reset()
		write()
		return h.Sum(nil)
	}
	sum := sumOf(func() {
		h.Write(password)
		h.Write([]byte(salt))
		h.Write(password)
	})
	sum = sumOf(func() {
		h.Write(password)
		h.Write([]byte(salt))
		writeRepeated(h, sum, len(password))
		for n := len(password); n > 0; n >>= 1 {
			if n&1 != 0 {
				h.Write(sum)
			} else {
				h.Write(password)
			}
		}
	})
	times := func(text []byte, n, size int) []byte {
		s := sumOf(func() {
			for range n {
				h.Write(text)
			}
		})
		long := make([]byte, 0, size+len(s))
		for len(long) < size {
			long = append(long, s...)
		}
		return long[:size]
	}
	p, s := times(password, len(password), len(password)), times([]byte(salt), 16+int(sum[0]), len(salt))
	for i := range rounds {
		h.Reset()
		writeRound(h, i, p, s, sum)
		sum = h.Sum(sum[:0])
	}
	return "$" + c.name + "$" + said + salt + "$" + string(appendDigest(nil, sum, c.order))
}
