package member

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

const (
	tokenHalf = 16 // length of a token's secret, and of the authority fingerprint that follows it
	tokenLife = time.Hour
	tokensMax = 100 // maximum number of unused tokens
)

// Errors of joining.
var (
	ErrToken     = errors.New("the token is not valid: it was already used, is older than an hour, or belongs to another cluster; `panda cluster token` on a member makes a new one")
	errTokenForm = errors.New("this is not a token; `panda cluster token` on a member makes one")
)

// newToken adds a token to the state, and returns the text that the operator passes to the new node.
func newToken(s *topology.State, now time.Time) string {
	secret := make([]byte, tokenHalf)
	rand.Read(secret)
	secret[0] &= 0x7f // a token must not begin with "-", which would be parsed as a flag
	hash := sha256.Sum256(secret)
	s.Tokens = slices.DeleteFunc(s.Tokens, func(t topology.Token) bool { return t.UntilS < now.Unix() })
	if len(s.Tokens) >= tokensMax {
		s.Tokens = s.Tokens[1:]
	}
	s.Tokens = append(s.Tokens, topology.Token{Hash: hash[:], UntilS: now.Add(tokenLife).Unix()})
	return base64.RawURLEncoding.EncodeToString(append(secret, fingerprint(s.CA)...))
}

// takeToken consumes a token.
func takeToken(s *topology.State, secret []byte, now time.Time) (t topology.Token, err error) {
	i := slices.IndexFunc(s.Tokens, func(t topology.Token) bool { return matchesSecret(t, secret) && t.UntilS >= now.Unix() })
	if i < 0 {
		return t, ErrToken
	}
	t = s.Tokens[i]
	s.Tokens = slices.Delete(s.Tokens, i, i+1)
	return t, nil
}

// matchesSecret reports whether `secret` belongs to a token.
func matchesSecret(t topology.Token, secret []byte) bool {
	hash := sha256.Sum256(secret)
	return bytes.Equal(t.Hash, hash[:])
}

// readToken parses a token.
func readToken(text string) (secret, authority []byte, err error) {
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) != 2*tokenHalf {
		return nil, nil, errTokenForm
	}
	return b[:tokenHalf], b[tokenHalf:], nil
}
