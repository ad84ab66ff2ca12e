package client

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/pem"
	"errors"
)

const cachingSHA2 = "caching_sha2_password"

// ErrNoPublicKey reports a login that Options.NoKeyRequest has prevented.
var ErrNoPublicKey = errors.New("caching_sha2_password needs TLS or the server's public key")

var errBadKey = errors.New("the server's public key is not an RSA key in PEM format")

// The messages of caching_sha2_password.
const (
	moreData         = 1 // begins each packet of the server
	publicKeyRequest = 2
	passwordNeeded   = 4
)

// authenticateSHA2 runs the exchange of caching_sha2_password, up to the server's verdict.
func (c *Conn) authenticateSHA2(o Options, scramble []byte) error {
	var proof []byte
	if o.Password != "" {
		once := sha256.Sum256([]byte(o.Password))
		twice := sha256.Sum256(once[:])
		mask := sha256.Sum256(append(twice[:], scramble...))
		proof = once[:subtle.XORBytes(once[:], once[:], mask[:])]
	}
	p, err := c.exchange(proof)
	switch {
	case err != nil || p[0] == isOK:
		return err
	case len(p) != 2 || p[0] != moreData || len(scramble) == 0:
		return ErrProtocol
	case p[1] != passwordNeeded:
		_, err = c.Receive()
		return err
	}
	password := []byte(o.Password + "\x00")
	if o.TLS == nil && c.conn.LocalAddr().Network() != "unix" {
		if password, err = c.encrypt(o, password, scramble); err != nil {
			return err
		}
	}
	_, err = c.exchange(password)
	return err
}

func (c *Conn) exchange(packet []byte) ([]byte, error) {
	if err := c.Reply(packet); err != nil {
		return nil, err
	}
	return c.Receive()
}

// encrypt encrypts the password with the server's key. A key that the server sends defeats eavesdroppers, but not an impostor.
func (c *Conn) encrypt(o Options, password, scramble []byte) ([]byte, error) {
	if o.PublicKey == nil {
		if o.NoKeyRequest {
			return nil, ErrNoPublicKey
		}
		p, err := c.exchange([]byte{publicKeyRequest})
		if err != nil {
			return nil, err
		}
		o.PublicKey = p[1:]
	}
	block, _ := pem.Decode(o.PublicKey)
	if block == nil {
		return nil, errBadKey
	}
	parsed, _ := x509.ParsePKIXPublicKey(block.Bytes)
	key, ok := parsed.(*rsa.PublicKey)
	if !ok {
		return nil, errBadKey
	}
	for i := range password {
		password[i] ^= scramble[i%len(scramble)]
	}
	return rsa.EncryptOAEP(sha1.New(), rand.Reader, key, password, nil)
}
