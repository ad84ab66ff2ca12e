package accounts

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"strconv"
	"unicode/utf8"
)

// The authentication plugins.
const (
	NativePlugin = "mysql_native_password"
	SHA2Plugin   = "caching_sha2_password"
)

// A hash of caching_sha2_password is $A$, the thousands of rounds in three hexadecimal digits, $, a salt, and the
// SHA-crypt digest.
const (
	sha2Prefix      = "$A$005$"
	sha2Rounds      = 5000
	sha2DigestAt    = len(sha2Prefix) + 20
	sha2HashLength  = sha2DigestAt + 43
	sha2PasswordMax = 256 // the cost of hashing is quadratic in the length
)

// SHA2Hash returns the hash of caching_sha2_password, with a new salt. An empty password stays empty.
func SHA2Hash(password []byte) string {
	if len(password) == 0 {
		return ""
	}
	salt := rand.Text()[:sha2DigestAt-len(sha2Prefix)]
	return sha2Prefix + salt + shaCrypt(password, []byte(salt), sha2Rounds)
}

// roundsOf returns the number of rounds of a hash, or 0 if the hash is malformed.
func roundsOf(hash string) int {
	if len(hash) != sha2HashLength || hash[:3] != "$A$" || hash[6] != '$' || !utf8.ValidString(hash) {
		return 0
	}
	thousands, _ := strconv.ParseUint(hash[3:6], 16, 16)
	return int(thousands) * 1000
}

// CheckSHA2Password reports whether a password matches the account's hash of caching_sha2_password.
func (l *Login) CheckSHA2Password(password []byte) bool {
	rounds := roundsOf(l.Password)
	if rounds == 0 || len(password) > sha2PasswordMax {
		return false
	}
	digest := shaCrypt(password, []byte(l.Password[len(sha2Prefix):sha2DigestAt]), rounds)
	return subtle.ConstantTimeCompare([]byte(digest), []byte(l.Password[sha2DigestAt:])) == 1
}

// shaCrypt computes the SHA-256 variant of Unix crypt, without its limit on the length of the salt.
func shaCrypt(password, salt []byte, rounds int) string {
	stretch := func(text []byte, length int) []byte {
		sum := sha256.Sum256(text)
		return bytes.Repeat(sum[:], length/len(sum)+1)[:length]
	}
	alternate := slices.Concat(password, salt, password)
	input := slices.Concat(password, salt, stretch(alternate, len(password)))
	for n := len(password); n > 0; n >>= 1 {
		if n&1 != 0 {
			input = append(input, stretch(alternate, sha256.Size)...)
		} else {
			input = append(input, password...)
		}
	}
	sum := sha256.Sum256(input)
	password = stretch(bytes.Repeat(password, len(password)), len(password))
	salt = stretch(bytes.Repeat(salt, 16+int(sum[0])), len(salt))
	for i := range rounds {
		first, last := sum[:], password
		if i%2 != 0 {
			first, last = last, first
		}
		if input = append(input[:0], first...); i%3 != 0 {
			input = append(input, salt...)
		}
		if i%7 != 0 {
			input = append(input, password...)
		}
		input = append(input, last...)
		sum = sha256.Sum256(input)
	}
	return encodeCrypt(sum)
}

// encodeCrypt writes a digest in the byte order and the base-64 alphabet of crypt.
func encodeCrypt(sum [sha256.Size]byte) string {
	const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	var text []byte
	put := func(high, middle, low byte, digits int) {
		for i := range digits {
			text = append(text, alphabet[(int(high)<<16|int(middle)<<8|int(low))>>(6*i)&63])
		}
	}
	for i := range 10 {
		put(sum[21*i%30], sum[(21*i+10)%30], sum[(21*i+20)%30], 4)
	}
	put(0, sum[31], sum[30], 3)
	return string(text)
}
