package credentials

import (
	"bytes"
	"crypto/hmac"
	"crypto/md5"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"
)

// Limits on a client's response, all taken from Cyrus SASL.
const (
	nameMax     = 256     // bytes of a user with its realm
	passwordMax = 8 << 10 // of a password
	responseMax = 1 << 10 // of the answer to a challenge
	signature   = 2 * 16  // digits of an MD5
	spaces      = " \t\n\v\f\r"
)

// SASL authenticates clients of the binary protocol.
type SASL struct {
	hostname   string // the default realm
	mechanisms string
	digester   *digester
	passwords  *source // MEMCACHED_SASL_PWDB; nil: none
	database   *source // sasldb; nil: none
}

// OpenSASL locates the passwords as memcached does, from the environment and the configuration of Cyrus SASL.
// Unreadable files are only logged, because they may appear later.
func OpenSASL(getenv func(string) string, log *slog.Logger) (*SASL, error) {
	hostname, _ := os.Hostname()
	s := &SASL{hostname: hostname, digester: newDigester()}
	if path := getenv("MEMCACHED_SASL_PWDB"); path != "" {
		s.passwords = s.source(path, parsePasswords, log)
	}
	path, found := findConfig(getenv)
	if !found {
		if s.passwords == nil {
			return nil, ErrNoConfig
		}
		s.mechanisms = mechanismPlain
		s.Reload()
		return s, nil
	}
	c, err := readConfig(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if c.mechanisms == nil {
		c.mechanisms = []string{mechanismCRAM, mechanismPlain}
	}
	s.mechanisms = strings.Join(c.mechanisms, " ")
	s.database = s.source(c.database, parseDatabase, log)
	s.Reload() // logs any problems with the files now
	return s, nil
}

func (s *SASL) source(path string, parse func(*digester, []byte) (*accounts, error), log *slog.Logger) *source {
	return &source{
		path:  path,
		parse: func(text []byte) (*accounts, error) { return parse(s.digester, text) },
		log:   log,
		now:   time.Now,
	}
}

// Reload reads all files again, changed or not.
func (s *SASL) Reload() {
	for _, source := range []*source{s.passwords, s.database} {
		if source != nil {
			source.reload()
		}
	}
}

// Mechanisms returns the mechanisms that a client can choose from.
func (s *SASL) Mechanisms() string { return s.mechanisms }

// user is a user name in SASL's canonical form: trimmed, and with a realm.
type user struct {
	name, realm []byte
	given       bool // the client supplied the realm
}

func (u user) full() []byte { return bytes.Join([][]byte{u.name, u.realm}, []byte{'@'}) }

// canonical returns the canonical form of a name; ok is false if the name is invalid.
func (s *SASL) canonical(text []byte) (u user, ok bool) {
	text = bytes.Trim(text, spaces)
	at := bytes.LastIndexByte(text, '@')
	switch {
	case len(text) == 0 || len(text) > nameMax:
		return user{}, false
	case at < 0:
		return user{name: text, realm: []byte(s.hostname)}, true
	}
	return user{name: text[:at], realm: text[at+1:], given: true}, true
}

// Plain checks the credentials of the mechanism PLAIN. A user cannot act as another identity.
func (s *SASL) Plain(identity, userText, password []byte) bool {
	u, ok := s.canonical(userText)
	if !ok || len(password) > passwordMax {
		return false
	}
	if len(identity) > 0 {
		who, known := s.canonical(identity)
		ok = known && bytes.Equal(who.full(), u.full())
	}
	found := s.inPasswords(u, password)
	if s.inDatabase(u, password) {
		found = true
	}
	return found && ok
}

// inPasswords checks MEMCACHED_SASL_PWDB. Cyrus SASL makes memcached look up the user name together with a realm, but
// existing files have lines without a realm. Older libraries accepted those lines.
func (s *SASL) inPasswords(u user, password []byte) bool {
	if s.passwords == nil || len(u.full())+len(password) > passwordsMax {
		return false
	}
	line := func(name []byte) digest {
		return s.digester.of(kindLine, bytes.Join([][]byte{name, password}, []byte{':'}))
	}
	return s.passwords.current().has(line(u.full()), line(u.short()))
}

// short returns the user name without the realm, unless the client gave one.
func (u user) short() []byte {
	if u.given {
		return u.full()
	}
	return u.name
}

func (s *SASL) inDatabase(u user, password []byte) bool {
	if s.database == nil {
		return false
	}
	return s.database.current().has(s.digester.of(kindDatabase, u.name, u.realm, password))
}

// Challenge returns a new CRAM-MD5 challenge.
func (s *SASL) Challenge() []byte {
	var number [8]byte
	rand.Read(number[:])
	return fmt.Appendf(nil, "<%d.%d@%s>", binary.LittleEndian.Uint64(number[:]), time.Now().UnixNano(), s.hostname)
}

// Response checks a CRAM-MD5 response: the user, a space, and the HMAC-MD5 of the challenge, keyed with the password,
// in lower-case hexadecimal. Any further bytes are ignored.
func (s *SASL) Response(challenge, response []byte) bool {
	at := bytes.LastIndexByte(response, ' ')
	if at < 0 || len(response) > responseMax || len(response)-at-1 < signature {
		return false
	}
	u, ok := s.canonical(response[:at])
	if !ok {
		return false
	}
	password, known := s.secret(u)
	mac := hmac.New(md5.New, password)
	mac.Write(challenge)
	var want [signature]byte
	hex.Encode(want[:], mac.Sum(nil))
	return subtle.ConstantTimeCompare(want[:], response[at+1:at+1+signature]) == 1 && known
}

// secret is a user's password.
func (s *SASL) secret(u user) (password []byte, known bool) {
	full, short := s.digester.of(kindUser, u.full()), s.digester.of(kindUser, u.short())
	for _, source := range []*source{s.passwords, s.database} {
		if source == nil {
			continue
		}
		if p, ok := source.current().secret(full, short); ok && !known {
			password, known = p, true
		}
	}
	return password, known
}
