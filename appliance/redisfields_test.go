package appliance

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

var longRedisKey = strings.Repeat("k", 40_000)

// storeExpiringFields stores a hash with three fields: one that has expired and been removed, one that expires much
// later, and one that never expires. The hash's key is long.
func storeExpiringFields(t *testing.T, c *redistest.Client) {
	t.Helper()
	testenv.Await(t, "all nodes to be known as upgraded", func() bool {
		return string(c.Call("hsetex", longRedisKey, "pxat", "4000000000000", "fields", "2", "late", "1", "kept", "2")) == ":1\r\n"
	})
	wantReply(t, c, ":1", "hpersist", longRedisKey, "fields", "1", "kept")
	wantReply(t, c, ":1", "hsetex", longRedisKey, "px", "1", "fields", "1", "soon", "3")
	testenv.Await(t, "the removal of the field", func() bool { return strings.Contains(string(c.Call("info", "stats")), "expired_subkeys:1\r") })
	wantReply(t, c, ":2", "hincrby", longRedisKey, "late", "1")
}

func wantExpiringFields(t *testing.T, c *redistest.Client) {
	t.Helper()
	wantReply(t, c, "*3\r\n:4000000000000\r\n:-1\r\n:-2\r\n", "hpexpiretime", longRedisKey, "fields", "3", "late", "kept", "soon")
	wantReply(t, c, "$1\r\n2\r\n", "hget", longRedisKey, "late")
}

func TestExpiringFieldsOutliveRestarts(t *testing.T) {
	set := []string{"persist.mode", "log", "persist.folder", t.TempDir()}
	n, _ := startLogged(t, "", set...)
	c := redisClient(t, n)
	storeExpiringFields(t, c)
	wantReply(t, c, "*2\r\n:1\r\n:0\r\n", "waitaof", "1", "0", "0")
	for range 2 { // from the log, then from a snapshot
		end(t, n)
		n, _ = startLogged(t, "", set...)
		wantExpiringFields(t, redisClient(t, n))
		if err := n.keyspace.Snapshot(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestExpiringFieldsOutliveTheirOwner(t *testing.T) {
	testenv.Slow(t)
	nodes := startOneOwner(t, "", func(*redistest.Client) {}, "cluster.level", "quorum")
	storeExpiringFields(t, redisClient(t, nodes[0]))
	if n := nodes[1].objects.ExpiredFields.Load() + nodes[2].objects.ExpiredFields.Load(); n != 0 {
		t.Errorf("replicas have removed %d fields by themselves", n)
	}
	end(t, nodes[0])
	wantExpiringFields(t, redisClient(t, nodes[1]))
}
