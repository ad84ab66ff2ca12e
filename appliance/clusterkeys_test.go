package appliance

import (
	"strings"
	"testing"
)

func TestClusterHidesNoKeys(t *testing.T) {
	call := func(n *Node, requests ...string) {
		t.Helper()
		c := redisClient(t, n)
		for _, request := range requests {
			if reply := c.Call(strings.Fields(request)...); reply[0] == '-' {
				t.Fatalf("%s: %s", request, reply)
			}
		}
	}
	refused := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("got %v, want an error with %q", err, want)
		}
	}
	first := startMember(t, "host0", redisSettings(t, "")...)
	call(first, "select 3", "set a 1", "select 15", "rpush b 1")
	refused(first.member.Init(2), "keys in database 3, 15.")
	call(first, "select 15", "flushdb", "swapdb 0 3")
	refused(first.member.Init(2), "SWAPDB 0 3")
	call(first, "swapdb 0 3", "select 3", "move a 0")
	if err := first.member.Init(2); err != nil {
		t.Fatal(err)
	}

	second := startMember(t, "host1", redisSettings(t, "")...)
	call(second, "swapdb 0 1")
	token, err := first.member.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	refused(second.member.Join(t.Context(), first.config.Cluster.Listen, token), "SWAPDB")
	call(second, "swapdb 0 1")
	joinTo(t, second, first)

	redirecting := startMember(t, "host2", redisSettings(t, "cluster-enabled yes")...)
	call(redirecting, "select 2", "set a 1")
	refused(redirecting.member.InitOneOwner(2), "turn cluster-enabled off")
}
