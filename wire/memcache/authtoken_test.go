package memcache

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/wire"
)

// tokens are the users of testdata/tokens-*.
var tokens = map[string]string{"foo": "bar", "baaaz": "quux"}

// newTokenRig returns a server that requires authentication.
func newTokenRig(t testing.TB, config Config) *rig {
	t.Helper()
	config.Protocol = ProtocolASCII
	r := newRig(t, config)
	r.server.env.Token = func(user, password []byte) bool {
		want, known := tokens[string(user)]
		return known && want == string(password)
	}
	return r
}

const letIn = "set foo 0 0 7\r\nfoo bar\r\n"

// TestTokens1618 and TestTokens1645 compare the replies to unauthenticated clients with memcached's. Each script is
// sent in one piece on its own connection.
func TestTokens1618(t *testing.T) { testTokens(t, "tokens-1.6.18.txt", Compat1618) }
func TestTokens1645(t *testing.T) { testTokens(t, "tokens-1.6.45.txt", Compat1645) }

// sentBeforeClose has the replies that memcached 1.6.45 drops when it closes the connection, and that panda sends.
var sentBeforeClose = map[string]string{
	"set foo 0 0 3\r\nfoo bar\r\n" + letIn: replyTokenEnd,
	"set foo 0 0 5\r\nfoo bar\r\n" + letIn: replyTokenEnd,
	"set foo 0 0 6\r\nfoo bar\r\n" + letIn: replyTokenEnd,
	"set foo 0 0 7\r\nfoo bab\r\nquit\r\n": replyTokenWrong,

	"set foo 0 0 16385\r\nfoo bar" + strings.Repeat(" ", 16378) + "\r\n" + letIn: replyTokenSize,
}

func testTokens(t *testing.T, name string, compat Compat) {
	r := newTokenRig(t, Config{Compat: compat})
	for _, p := range readTranscript(t, name) {
		in, want := expand(t, p.in), expand(t, p.reply)
		if compat == Compat1645 {
			want = sentBeforeClose[in] + want
		}
		if got := r.dial().send(in); got != want && want != "DEAD" {
			t.Errorf("%s\n  got  %q\n  want %q", p.in, got, want)
		}
	}
}

// TestTokensSplit checks that input in two pieces gets the same replies as input in one piece. The exception is the
// first piece's last reply, which has already been sent when the second piece arrives.
func TestTokensSplit(t *testing.T) {
	for name, compat := range map[string]Compat{"tokens-1.6.18.txt": Compat1618, "tokens-1.6.45.txt": Compat1645} {
		r := newTokenRig(t, Config{Compat: compat})
		for _, p := range readTranscript(t, name) {
			in := expand(t, p.in)
			if len(in) > 200 {
				continue // a long input tests a size limit
			}
			var bytewise strings.Builder
			one := r.dial()
			for i := range in {
				bytewise.WriteString(one.send(in[i : i+1]))
			}
			for cut := range in {
				two := r.dial()
				first := two.send(in[:cut])
				if two.closed {
					if !strings.HasPrefix(bytewise.String(), first) && !strings.HasSuffix(bytewise.String(), "<EOF>") {
						t.Fatalf("%q, cut at %d: %q, a byte at a time %q", in, cut, first, &bytewise)
					}
					continue
				}
				if got := first + two.send(in[cut:]); !isSubsequence(got, bytewise.String()) {
					t.Fatalf("%q, cut at %d: %q, a byte at a time %q", in, cut, got, &bytewise)
				}
				if in := two.send(""); in != "" {
					t.Fatalf("replied %q without input", in)
				}
			}
		}
	}
}

// isSubsequence reports whether the lines of the first text occur in the second, in the same order.
func isSubsequence(some, all string) bool {
	left := strings.SplitAfter(all, "\n")
	for _, line := range strings.SplitAfter(some, "\n") {
		for len(left) > 0 && left[0] != line {
			left = left[1:]
		}
		if len(left) == 0 {
			return false
		}
		left = left[1:]
	}
	return true
}

// TestTokensSplitAfterLogin checks that an authenticated session behaves normally, wherever the input is split.
func TestTokensSplitAfterLogin(t *testing.T) {
	const script = letIn + "set t 0 0 2\r\nhi\r\nget t\r\nset foo 0 0 7\r\nfoo bab\r\nget foo\r\nbogus\r\n"
	const want = "STORED\r\nSTORED\r\nVALUE t 0 2\r\nhi\r\nEND\r\nSTORED\r\nVALUE foo 0 7\r\nfoo bab\r\nEND\r\nERROR\r\n"
	for _, compat := range []Compat{Compat1618, Compat1645} {
		r := newTokenRig(t, Config{Compat: compat})
		for cut := range len(script) + 1 {
			p := r.dial()
			if got := p.send(script[:cut]) + p.send(script[cut:]); got != want {
				t.Fatalf("cut at %d: %q", cut, got)
			}
		}
	}
}

// TestTokenCounters checks that authentication attempts are counted, and rejected lines are not.
func TestTokenCounters(t *testing.T) {
	r := newTokenRig(t, Config{})
	failed := 0
	r.server.env.AuthFailed = func(p *wire.Peer) {
		if failed++; p.FD != 7 {
			t.Errorf("another client: %+v", p)
		}
	}
	p := r.dial()
	p.want("get a\r\n", replyAuthRequired)
	p.want("set foo 0 0 7\r\nfoo bab\r\n", replyTokenWrong)
	p.want("set foo 0 0 6\r\nfoobar\r\n", replyTokenWords)
	p.want("set foo 0 0 16385\r\n", replyTokenSize)
	p.want(letIn, "STORED\r\n")
	reply := p.send("stats\r\n")
	for _, line := range []string{"STAT auth_cmds 2\r\n", "STAT auth_errors 1\r\n"} {
		if !strings.Contains(reply, line) {
			t.Errorf("no %q", line)
		}
	}
	if failed != 1 {
		t.Errorf("AuthFailed was called %d times", failed)
	}
	p.want("stats reset\r\n", "RESET\r\n")
	if reply := p.send("stats\r\n"); !strings.Contains(reply, "STAT auth_cmds 0\r\n") {
		t.Error("auth_cmds was not reset")
	}
}

// TestTokenBlockEndless checks that an oversized data block closes the connection.
func TestTokenBlockEndless(t *testing.T) {
	for _, compat := range []Compat{Compat1618, Compat1645} {
		r := newTokenRig(t, Config{Compat: compat})
		p := r.dial()
		p.want("set foo 0 0 16383\r\n", "")
		p.want(strings.Repeat("x", tokenHeld-1), "")
		p.want("x", "<EOF>")
	}
	p := newTokenRig(t, Config{Compat: Compat1618}).dial()
	p.want("set foo 0 0 2000000000\r\n"+strings.Repeat("x", 1<<20), "<EOF>")
}

// TestOneReplyBeforeAuth checks that an unauthenticated pipeline gets a single reply, as in memcached.
func TestOneReplyBeforeAuth(t *testing.T) {
	p := newTokenRig(t, Config{}).dial()
	p.want(strings.Repeat("get a\r\n", 50), replyAuthRequired)
	p.want("get a\r\nset foo 0 0 7\r\nfoo bab\r\n"+letIn+"mn\r\n", "STORED\r\nMN\r\n")
}

func TestRefusalIsSentBeforeTheClose(t *testing.T) {
	check := func(compat Compat, closing string) {
		t.Helper()
		newTokenRig(t, Config{Compat: compat}).dial().want("get greeting\r\n"+closing, replyAuthRequired+"<EOF>")
	}
	check(Compat1645, "quit\r\n")
	check(Compat1645, strings.Repeat("x", 3000))
	check(Compat1618, strings.Repeat("x", 3000))
	check(Compat1618, "set foo 0 0 2147483647\r\n")
}

// TestAuthenticationCostsNothing checks that a session has no authentication overhead when none is required.
func TestAuthenticationCostsNothing(t *testing.T) {
	r := newRig(t, Config{})
	s := r.server.Open(0, wire.Peer{FD: 9}).(*session)
	defer s.Close(wire.ByPeer)
	if !s.authenticated || s.token != nil || s.sasl != nil || s.state == stateToken {
		t.Errorf("%+v", s)
	}
	var out wire.Out
	in := []byte("get foo\r\n")
	alloctest.Zero(t, "get", func() {
		out.Buf = out.Buf[:0]
		s.Feed(in, &out)
	})
}

// TestUnauthenticatedStates checks what `stats conns` shows for unauthenticated clients.
func TestUnauthenticatedStates(t *testing.T) {
	for state, want := range map[state]string{stateToken: "conn_read", stateTokenData: "conn_read"} {
		if got := stateNames[state]; got != want {
			t.Errorf("%d: %s", state, got)
		}
	}
}

func FuzzTokens(f *testing.F) {
	for _, in := range []string{letIn + "get foo\r\n", "set a 0 0 4294967295\r\nx", "\n\n\n", "set a 0 0 0\r\n\r\n", fmt.Sprintf("set a 0 0 %d\r\n%s", tokenMax, strings.Repeat(" ", tokenMax))} {
		f.Add([]byte(in), uint16(3), true)
		f.Add([]byte(in), uint16(20), false)
	}
	rigs := map[bool]*rig{false: newTokenRig(f, Config{}), true: newTokenRig(f, Config{Compat: Compat1618})}
	check := rigs[false].server.env.Token
	f.Fuzz(func(t *testing.T, in []byte, cut uint16, old bool) {
		r, let := rigs[old], false
		r.server.env.Token = func(user, password []byte) bool {
			ok := check(user, password)
			let = let || ok
			return ok
		}
		p := &peer{r: r, session: r.server.Open(0, wire.Peer{FD: 7, Network: "tcp"})}
		defer p.close()
		at := min(int(cut), len(in))
		reply := p.send(string(in[:at]))
		if !p.closed {
			reply += p.send(string(in[at:]))
		}
		if s := p.session.(*session); s.authenticated != let {
			t.Fatalf("authenticated = %v, want %v", s.authenticated, let)
		}
		if !let {
			for _, line := range strings.SplitAfter(strings.TrimSuffix(reply, "<EOF>"), "\n") {
				if line != "" && !strings.HasPrefix(line, "CLIENT_ERROR ") {
					t.Fatalf("an unauthenticated client got %q", line)
				}
			}
		}
	})
}
