package sentinel

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire"
)

func TestConversation(t *testing.T) {
	view := View{Self: "a", Owner: "a", Nodes: []Node{{ID: "a", Redis: "10.0.0.1:6379", Sentinel: "10.0.0.1:26379"}, {ID: "b", Redis: "[::2]:6380", Sentinel: "[::2]:26379"}}}
	server := &Server{Name: "jobs", User: "default", Password: "secret", View: func() View { return view }}
	s := server.Open(0, wire.Peer{FD: 7}).(wire.Parked)
	want := func(request, part string) {
		t.Helper()
		var out wire.Out
		if request == "" {
			s.Resume(&out)
		} else {
			s.Feed([]byte(request+"\r\n"), &out)
		}
		if got := strings.ReplaceAll(string(out.Buf), "\r\n", " "); !strings.Contains(got, part) || part == "" && got != "" {
			t.Errorf("%s: got %q, want %q", request, got, part)
		}
	}
	want("sentinel masters", "-NOAUTH")
	want("subscribe +switch-master", "-NOAUTH")
	want("hello 3", "-NOAUTH")
	want("hello 3 auth default wrong", "-WRONGPASS")
	want("auth other secret", "-WRONGPASS")
	want("auth secret", "+OK")
	want("SENTINEL get-master-addr-by-name jobs", "*2 $8 10.0.0.1 $4 6379 ")
	want("sentinel get-master-addr-by-name other", "*-1")
	want("sentinel master other", "-ERR No such master")
	want("sentinel master", "-ERR wrong number")
	want("sentinel masters", "flags $6 master ")
	want("SENTINEL GET-PRIMARY-ADDR-BY-NAME jobs", "*2 $8 10.0.0.1 $4 6379 ")
	want("sentinel primary jobs", "flags $6 master ")
	want("sentinel primaries", "*1 *20 $4 name $4 jobs ")
	want("sentinel replicas jobs", "ip $3 ::2 $4 port $4 6380 ")
	want("sentinel sentinels jobs", "*1 *10 $4 name $1 b ")
	want("sentinel failover jobs", "-ERR unknown command")
	want("role", "*2 $8 sentinel *1 $4 jobs ")

	view.Unsure = true
	want("sentinel get-master-addr-by-name jobs", "*-1")
	want("sentinel masters", "s_down,master")
	want("sentinel ckquorum jobs", "-NOQUORUM")
	view.Unsure = false

	want("subscribe +switch-master +sdown", ":2")
	want("psubscribe *", ":3")
	want("ping", "*2 $4 pong $0  ")
	want("", "")
	view.Owner = "b"
	want("", "message $14 +switch-master $27 jobs 10.0.0.1 6379 ::2 6380 *4 $8 pmessage")
	want("", "")
	want("subscribe"+strings.Repeat(" x", subscriptionsMax), "-ERR too many")
	want("unsubscribe", ":1")
	want("hello 3", "%6")
	want("sentinel master jobs", "%10")
}
