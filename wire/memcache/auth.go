package memcache

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/wire"
)

// SASL authenticates clients of the binary protocol. Several loops may call its methods concurrently. Their running
// time must not depend on the user name, or on which part of a password is wrong.
type SASL interface {
	// Mechanisms returns the offered mechanisms, separated by spaces. PLAIN and CRAM-MD5 are supported.
	Mechanisms() string

	// Plain checks PLAIN credentials: the authorization identity (empty means the same as user), the user name and the
	// password.
	Plain(identity, user, password []byte) bool

	// Challenge returns a new CRAM-MD5 challenge.
	Challenge() []byte

	// Response checks a client's response to a CRAM-MD5 challenge.
	Response(challenge, response []byte) bool
}

const (
	mechanismPlain = "PLAIN"
	mechanismCRAM  = "CRAM-MD5"

	// mechanismMax is the maximum length of a mechanism name (MAX_SASL_MECH_LEN). A longer name gets "Invalid arguments",
	// regardless of the data.
	mechanismMax = 32

	// saslDataMax is how much of a request's data is kept. Valid credentials never exceed this length.
	saslDataMax = 16 << 10
)

// saslResult is the result of one SASL step.
type saslResult uint8

const (
	saslFailed   saslResult = iota // status 0x20, "Auth failure."
	saslAccepted                   // status 0, "Authenticated"
	saslContinue                   // status 0x21, and a challenge
)

// saslState is the state of a SASL exchange (opcodes 21 and 22).
type saslState struct {
	mechanism string // the mechanism of the last accepted SASL start; if "", a step fails
	challenge []byte // the outstanding CRAM-MD5 challenge; nil after the response
	done      bool   // authentication has succeeded, and cannot be repeated
}

// openAuth decides whether a new session must authenticate.
func (s *session) openAuth() {
	env := &s.worker.server.env
	s.authenticated = env.Token == nil && env.SASL == nil
	if env.Token != nil {
		s.state = stateToken
	}
}

// closeAction returns how to close the connection. An unauthenticated client is cut off without lingering, as in
// memcached.
func (s *session) closeAction() wire.Next {
	if s.authenticated {
		return wire.Close
	}
	return wire.Cut
}

// countAuth counts an authentication attempt.
func (s *session) countAuth(ok bool) {
	w := s.worker
	w.count(authCommands)
	if ok {
		return
	}
	w.count(authErrors)
	if f := w.server.env.AuthFailed; f != nil {
		f(&s.conn.peer)
	}
}

// saslEnabled reports whether the SASL commands (opcodes 20 to 22) are available.
func (s *Server) saslEnabled() bool { return s.env.SASL != nil }

// saslMechanisms answers the request for the list of mechanisms (opcode 20). As in memcached, the request makes the
// session unauthenticated again.
func (w *worker) saslMechanisms(s *session) string {
	s.authenticated = false
	return w.server.env.SASL.Mechanisms()
}

// saslAuthenticate runs a SASL start (opcode 21) or, if `step` is true, a SASL step (opcode 22), with the request's key
// and value. It returns the result and the challenge, if any. As in memcached, any earlier authentication is revoked
// first.
func (w *worker) saslAuthenticate(s *session, step bool, mechanism, data []byte) (saslResult, []byte) {
	s.authenticated = false
	w.Work -= tokenWork
	if s.sasl == nil {
		s.sasl = new(saslState)
	}
	result, challenge := saslFailed, []byte(nil)
	switch {
	case len(data) > saslDataMax:
		s.saslRefused(step)
	case step:
		result = s.saslStep(data)
	default:
		result, challenge = s.saslStart(w.mechanism(mechanism), data)
	}
	switch result {
	case saslAccepted:
		s.authenticated, s.sasl.done = true, true
		s.countAuth(true)
	case saslFailed:
		s.countAuth(false)
	}
	return result, challenge
}

// mechanism returns the offered mechanism that matches `name`, or "". `name` is a C string, and case is ignored.
func (w *worker) mechanism(name []byte) string {
	if end := bytes.IndexByte(name, 0); end >= 0 {
		name = name[:end]
	}
	for _, known := range strings.Fields(w.server.env.SASL.Mechanisms()) {
		if strings.EqualFold(known, string(name)) {
			return known
		}
	}
	return ""
}

// saslRefused resets the exchange after a rejected request. A rejected step keeps the mechanism, so PLAIN may be
// retried.
func (s *session) saslRefused(step bool) {
	s.sasl.challenge = nil
	if !step {
		s.sasl.mechanism = ""
	}
}

// saslStart begins a SASL exchange.
func (s *session) saslStart(mechanism string, data []byte) (saslResult, []byte) {
	s.saslRefused(false)
	switch {
	case s.sasl.done:
	case mechanism == mechanismPlain && len(data) == 0:
		s.sasl.mechanism = mechanism
		return saslContinue, nil
	case mechanism == mechanismPlain && s.worker.saslPlain(data):
		s.sasl.mechanism = mechanism
		return saslAccepted, nil
	case mechanism == mechanismCRAM && len(data) == 0:
		s.sasl.mechanism = mechanism
		s.sasl.challenge = s.worker.server.env.SASL.Challenge()
		return saslContinue, s.sasl.challenge
	}
	return saslFailed, nil
}

// saslStep continues a SASL exchange. It uses the mechanism of the SASL start request, and ignores the one in this
// request.
func (s *session) saslStep(data []byte) saslResult {
	accepted := false
	switch {
	case s.sasl.done:
	case s.sasl.mechanism == mechanismPlain:
		accepted = s.worker.saslPlain(data)
	case s.sasl.challenge != nil:
		accepted = s.worker.server.env.SASL.Response(s.sasl.challenge, data)
		s.sasl.challenge = nil
	}
	if accepted {
		return saslAccepted
	}
	return saslFailed
}

// saslPlain checks a PLAIN message: identity NUL user NUL password.
func (w *worker) saslPlain(data []byte) bool {
	identity, rest, ok := bytes.Cut(data, []byte{0})
	user, password, more := bytes.Cut(rest, []byte{0})
	if !ok || !more || bytes.IndexByte(password, 0) >= 0 {
		return false
	}
	return w.server.env.SASL.Plain(identity, user, password)
}

// closeAuth discards the state of any authentication in progress.
func (s *session) closeAuth() { s.token, s.sasl = nil, nil }
