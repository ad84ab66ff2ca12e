package member

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
)

// TestTokensDoNotLookLikeFlags checks that no token looks like a flag, because tokens are passed as command-line arguments.
func TestTokensDoNotLookLikeFlags(t *testing.T) {
	for range 300 {
		if token := newToken(&topology.State{}, time.Now()); strings.HasPrefix(token, "-") {
			t.Fatal(token)
		}
	}
}

// TestJoinRequestIsIdempotent repeats a join request on another voter, as happens after a timeout. No other node may
// use the token.
func TestJoinRequestIsIdempotent(t *testing.T) {
	s := &topology.State{Copies: 1}
	secret, _, err := readToken(newToken(s, time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	a := joinRequest{Secret: secret, Public: []byte("a key"), Member: topology.Member{Address: "10.0.0.7:21211", Capacity: 1}}
	first, err := a.addMember(s, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if second, err := a.addMember(s, time.Now()); second != first || err != nil || len(s.Members) != 1 {
		t.Errorf("the node got ID %d, then %d: %v; the cluster has %d members", first, second, err, len(s.Members))
	}
	a.Public = []byte("another key")
	if _, err := a.addMember(s, time.Now()); !errors.Is(err, ErrToken) {
		t.Errorf("another node tried to join with the same token: %v", err)
	}
	s.Remove(first)
	a.Public = []byte("a key")
	if _, err := a.addMember(s, time.Now()); !errors.Is(err, ErrToken) {
		t.Errorf("a node that has left tried to join again with its token: %v", err)
	}
}

func TestNodeIDsAreNeverReused(t *testing.T) {
	s := &topology.State{Copies: 1, Last: math.MaxUint16}
	secret, _, err := readToken(newToken(s, time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	a := joinRequest{Secret: secret, Public: []byte("a key"), Member: topology.Member{Address: "10.0.0.7:21211", Capacity: 1}}
	if id, err := a.addMember(s, time.Now()); err == nil || len(s.Members) > 0 {
		t.Errorf("the node got ID %d: %v", id, err)
	}
}
