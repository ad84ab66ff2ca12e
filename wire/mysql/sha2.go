package mysql

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/pem"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// The messages of caching_sha2_password.
const (
	moreData         = 1 // begins each packet of the server
	publicKeyRequest = 2
	fastPathPassed   = 3
	passwordNeeded   = 4
)

// A digestCache holds SHA256(SHA256(password)) for the passwords that have been verified. Its key is the stored hash, so
// an entry stops matching when the password changes.
type digestCache struct {
	mu      sync.Mutex
	digests map[string][sha256.Size]byte
}

func (d *digestCache) add(hash string, password []byte) {
	const entriesMax = 1 << 16
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.digests == nil || len(d.digests) >= entriesMax {
		d.digests = map[string][sha256.Size]byte{}
	}
	once := sha256.Sum256(password)
	d.digests[hash] = sha256.Sum256(once[:])
}

// verifies reports whether the token is SHA256(password) xor SHA256(digest, scramble).
func (d *digestCache) verifies(hash string, scramble, token []byte) bool {
	d.mu.Lock()
	digest, known := d.digests[hash]
	d.mu.Unlock()
	once := sha256.Sum256(append(digest[:], scramble...))
	subtle.XORBytes(once[:], once[:], token)
	twice := sha256.Sum256(once[:])
	return known && subtle.ConstantTimeCompare(twice[:], digest[:]) == 1
}

// exchangeKey encrypts passwords on connections without TLS. It lasts as long as the process.
var exchangeKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

// decoyHash is checked for an unknown account, so that the refusal takes as long as that of a wrong password.
var decoyHash = sync.OnceValue(func() string { return accounts.SHA2Hash([]byte(rand.Text())) })

// verifySHA2 runs the exchange of caching_sha2_password. It updates the client's token.
func (c *conn) verifySHA2(who *credentials, login *accounts.Login) (ok bool, err error) {
	switch {
	case !c.capabilities.has(capPluginAuth):
		if login.Password != "" {
			return false, errno.New(errno.NotSupportedAuthMode)
		}
	case who.plugin != accounts.SHA2Plugin:
		if who.token, err = c.ask(accounts.SHA2Plugin); err != nil {
			return false, err
		}
	}
	if string(who.token) == "\x00" {
		who.token = nil
	}
	if login.Password == "" || len(who.token) != sha256.Size {
		return login.Password == "" && len(who.token) == 0, nil
	}
	if c.server.digests.verifies(login.Password, c.scramble, who.token) {
		return true, c.sendMoreData(fastPathPassed)
	}
	password, err := c.askPassword()
	if ok = err == nil && login.CheckSHA2Password(password); ok {
		c.server.digests.add(login.Password, password)
	}
	return ok, err
}

func (c *conn) sendMoreData(data ...byte) error {
	start := c.begin()
	c.out = append(append(c.out, moreData), data...)
	return c.end(start)
}

func (c *conn) exchange(data ...byte) ([]byte, error) {
	if err := cmp.Or(c.sendMoreData(data...), c.flush()); err != nil {
		return nil, err
	}
	return c.read(loginMax)
}

// askPassword gets the password itself: in clear over TLS or a Unix socket, and otherwise encrypted with RSA. The
// password is empty if it cannot be decrypted.
func (c *conn) askPassword() ([]byte, error) {
	reply, err := c.exchange(passwordNeeded)
	wantsKey := len(reply) == 1 && reply[0] == publicKeyRequest
	if err != nil || !wantsKey && c.isSecure() {
		return bytes.TrimSuffix(reply, []byte{0}), err
	}
	c.stream.LoginTimeout(0) // generating the key can take seconds on a busy machine, and only the client's time counts
	key, err := exchangeKey()
	c.stream.LoginTimeout(c.greeting.Timeout)
	if err != nil {
		return nil, err
	}
	if wantsKey {
		public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
		if err != nil {
			return nil, err
		}
		if reply, err = c.exchange(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})...); err != nil {
			return nil, err
		}
	}
	password, _ := rsa.DecryptOAEP(sha1.New(), nil, key, reply, nil)
	for i := range password {
		password[i] ^= c.scramble[i%len(c.scramble)]
	}
	return bytes.TrimSuffix(password, []byte{0}), nil
}
