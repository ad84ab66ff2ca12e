package status

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/pandabeardb/panda/appliance/console"
)

// brief returns the brief page as a wide terminal shows it, and checks its size.
func brief(t *testing.T, p *Report) string {
	t.Helper()
	var b strings.Builder
	if err := p.Brief("127.0.0.1:8088").Print(&b, console.Size{Width: 200}, false); err != nil {
		t.Fatal(err)
	}
	for i, line := range strings.Split(b.String(), "\n") {
		if i >= 24 || utf8.RuneCountInString(line) > 80 {
			t.Fatalf("line %d is off the screen:\n%s", i+1, &b)
		}
	}
	return b.String()
}

func TestBrief(t *testing.T) {
	_, r := node()
	r.Protocols = []Protocol{{Name: "memcache"}, {Name: "redis"}, {Name: "mysql"}}
	r.Items.TooLarge, r.Items.NoMemory, r.Connections.Rejected, r.Auth, r.TLS, r.UDP = 0, 0, 0, nil, nil, nil
	r.MySQL, r.Archive = &MySQL{BinaryLog: &BinaryLog{File: "bin.000001"}}, []Archive{{Part: "keys"}}
	r.Persist.DiskLow = false
	wantVerdict := func(want string) {
		t.Helper()
		if page := brief(t, r.Since(nil)); strings.Split(page, "\n")[1] != want {
			t.Errorf("want %q:\n%s", want, page)
		}
	}
	wantVerdict("Healthy")
	r.OpenDoors = []Problem{{Text: "Redis needs no login", Advice: "Set one."}, {Text: "MySQL's root has no password", Advice: "Set one."}}
	wantVerdict("Not secured")
	r.MySQL.LockWaitSeconds = 60
	wantVerdict("1 problem")
	golden(t, "brief-panda.txt", brief(t, r.Since(nil)))

	r.Cluster = &Cluster{Copies: 3, MySQL: &Shards{Count: 1}}
	for id := range 9 {
		r.Cluster.Nodes = append(r.Cluster.Nodes, ClusterNode{ID: id + 1, Address: fmt.Sprint("10.0.0.", id+1, ":21211")})
	}
	golden(t, "brief-failing.txt", brief(t, r.Since(nil)))

	memcached := original(t)
	golden(t, "brief-memcached.txt", brief(t, memcached.Since(nil)))
}
