package memcache

import (
	"fmt"
	"strings"
	"testing"
)

func (p *peer) wantRetracted(want string) {
	p.r.t.Helper()
	if got, ok := p.session.(*session).Retract(nil); !ok || string(got) != want {
		p.r.t.Errorf("Retract returned %.80q, %v; want %.80q", got, ok, want)
	}
	p.unread = nil
}

// The store is too small for all the retracted items, so each one must be freed.
func TestRetractReturnsTheReceivedData(t *testing.T) {
	p := newRigOf(t, Config{Settings: DefaultSettings()}, 16<<20, false).dial()
	data := strings.Repeat("0123456789", 100_000) + "\r\n"
	for range 5 {
		for _, n := range []int{0, 1, 700_001, len(data) - 2, len(data) - 1} {
			p.want(fmt.Sprintf("set k 0 0 %d\r\n%s", len(data)-2, data[:n]), "")
			p.wantRetracted(data[:n])
			p.want("get k\r\n", "END\r\n")
		}
	}
}

func TestFailedRequestIsNotRetracted(t *testing.T) {
	p := newRig(t, Config{Settings: DefaultSettings()}).dial()
	p.want("set k 0 0 2000000\r\n", replyTooLarge)
	s := p.session.(*session)
	if _, ok := s.Retract(nil); ok || s.Abandon() {
		t.Error("the request would be answered twice")
	}
}

func TestRetractEndsTheWaitForFlash(t *testing.T) {
	r := newTierRig(t, nil)
	p := r.dial()
	p.want(fmt.Sprintf("set a 0 0 300\r\n%s\r\n", filled('a', 300)), "STORED\r\n")
	r.out(p)
	r.hold(true)
	for request, verb := range map[string]string{"get a": "get ", "gets a b": "gets ", "gat -1 a": "gat -1 ", "gats 7 a": "gats 7 ", "mg a v": ""} {
		if p.want(request+"\r\n", ""); !p.parked {
			t.Fatalf("%s does not wait", request)
		}
		p.wantRetracted(verb)
		p.want("mg a t\r\n", "HD t-1\r\n")
	}
}
