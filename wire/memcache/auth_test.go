package memcache

import (
	"testing"

	"github.com/pandabeardb/panda/wire"
)

// knownSASL accepts the user bob.
type knownSASL struct{}

func (knownSASL) Mechanisms() string { return "PLAIN CRAM-MD5" }
func (knownSASL) Plain(identity, user, password []byte) bool {
	return len(identity) == 0 && string(user) == "bob" && string(password) == "secret"
}
func (knownSASL) Challenge() []byte { return []byte("<1@vm>") }
func (knownSASL) Response(challenge, response []byte) bool {
	return string(response) == "bob signs "+string(challenge)
}

// A saslCall is a SASL request: opcode 20, 21 or 22.
type saslCall struct {
	step            bool
	mechanism, data string
	want            saslResult
}

// TestSASLConversations checks sequences of SASL requests against the behavior of memcached 1.6.18.
func TestSASLConversations(t *testing.T) {
	const good, bad, signed = "\x00bob\x00secret", "\x00bob\x00wrong", "bob signs <1@vm>"
	for name, calls := range map[string][]saslCall{
		"plain":                              {{false, "PLAIN", good, saslAccepted}},
		"in lower case":                      {{false, "plain", good, saslAccepted}},
		"a C string":                         {{false, "PLAIN\x00x", good, saslAccepted}},
		"a trailing space":                   {{false, "PLAIN ", good, saslFailed}},
		"wrong, then right":                  {{false, "PLAIN", bad, saslFailed}, {false, "PLAIN", good, saslAccepted}},
		"no second authentication":           {{false, "PLAIN", good, saslAccepted}, {false, "PLAIN", good, saslFailed}},
		"no second authentication by a step": {{false, "PLAIN", good, saslAccepted}, {true, "PLAIN", good, saslFailed}},
		"a step without a start":             {{true, "PLAIN", good, saslFailed}},
		"in steps":                           {{false, "PLAIN", "", saslContinue}, {true, "LOGIN", good, saslAccepted}},
		"a step that fails":                  {{false, "PLAIN", "", saslContinue}, {true, "PLAIN", bad, saslFailed}, {true, "PLAIN", good, saslAccepted}},
		"a step after a bad start":           {{false, "PLAIN", bad, saslFailed}, {true, "PLAIN", good, saslFailed}},
		"unknown":                            {{false, "LOGIN", good, saslFailed}},
		"three NULs":                         {{false, "PLAIN", good + "\x00", saslFailed}},
		"one NUL":                            {{false, "PLAIN", "bob\x00secret", saslFailed}},
		"signed":                             {{false, "CRAM-MD5", "", saslContinue}, {true, "CRAM-MD5", signed, saslAccepted}},
		"a step's mechanism name is ignored": {{false, "cram-md5", "", saslContinue}, {true, "PLAIN", signed, saslAccepted}},
		"a response without a challenge":     {{false, "CRAM-MD5", signed, saslFailed}},
		"a second response to one challenge": {{false, "CRAM-MD5", "", saslContinue}, {true, "CRAM-MD5", "x", saslFailed}, {true, "CRAM-MD5", signed, saslFailed}},
		"a new start discards the challenge": {{false, "CRAM-MD5", "", saslContinue}, {false, "NONE", "", saslFailed}, {true, "CRAM-MD5", signed, saslFailed}},
		"a switch of mechanism":              {{false, "CRAM-MD5", "", saslContinue}, {false, "PLAIN", good, saslAccepted}},
		"data too long":                      {{false, "PLAIN", good + string(make([]byte, saslDataMax)), saslFailed}},
	} {
		r := newRig(t, Config{Protocol: ProtocolBinary})
		r.server.env.SASL = knownSASL{}
		s := r.server.Open(0, wire.Peer{FD: 7}).(*session)
		if s.authenticated {
			t.Fatal("a new session is already authenticated")
		}
		for i, c := range calls {
			got, challenge := s.worker.saslAuthenticate(s, c.step, []byte(c.mechanism), []byte(c.data))
			if got != c.want || s.authenticated != (got == saslAccepted) || len(challenge) > 0 && got != saslContinue {
				t.Errorf("%s, call %d: %d, authenticated %v, challenge %q", name, i, got, s.authenticated, challenge)
			}
		}
		s.worker.saslMechanisms(s)
		if s.authenticated {
			t.Errorf("%s: still authenticated", name)
		}
		s.Close(wire.ByPeer)
	}
}
