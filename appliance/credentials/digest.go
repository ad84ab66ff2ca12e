package credentials

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
)

// digest is the keyed hash by which names and passwords are compared.
type digest [sha256.Size]byte

// kind separates the digests of different kinds of data.
type kind byte

const (
	kindToken    kind = iota // of -Y: user, password
	kindLine                 // of MEMCACHED_SASL_PWDB: user:password
	kindDatabase             // of a sasldb: user, realm, password
	kindUser                 // the user alone, for both SASL sources
)

// digester computes digests. Its key is secret, so a client cannot choose inputs whose digests share a prefix.
type digester struct{ key [sha256.Size]byte }

func newDigester() *digester {
	d := new(digester)
	rand.Read(d.key[:]) // never fails: the runtime ends the process instead
	return d
}

// The method `of` returns the digest of the parts, each hashed with its length.
func (d *digester) of(k kind, parts ...[]byte) (sum digest) {
	h := hmac.New(sha256.New, d.key[:])
	h.Write([]byte{byte(k)})
	for _, part := range parts {
		var size [4]byte
		binary.LittleEndian.PutUint32(size[:], uint32(len(part)))
		h.Write(size[:])
		h.Write(part)
	}
	h.Sum(sum[:0])
	return sum
}
