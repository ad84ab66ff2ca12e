package backup_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestLiveRestoreServesBlockedClients(t *testing.T) {
	t.Parallel()
	dir, n := filepath.Join(t.TempDir(), "backup"), startNode(t)
	c := n.dialRedis()
	c.Call("RPUSH", "jobs", "first")
	c.Call("XADD", "events", "1-1", "field", "second")
	panda(t, 0, "backup", dir, "--pid", n.id)
	c.Call("FLUSHALL")
	mover, taker, reader := n.dialRedis(), n.dialRedis(), n.dialRedis()
	mover.Send("BLMOVE", "jobs", "active", "LEFT", "RIGHT", "0")
	taker.Send("BLPOP", "active", "0")
	reader.Send("XREAD", "BLOCK", "0", "STREAMS", "events", "0")
	testenv.Await(t, "the blocked clients", func() bool { return strings.Contains(string(c.Call("INFO", "clients")), "blocked_clients:3") })
	panda(t, 0, "restore", dir, "--live", "--pid", n.id)
	if got := string(c.Call("INFO", "clients")); !strings.Contains(got, "blocked_clients:0") {
		t.Fatalf("after the restore: %s", got)
	}
	got := string(mover.Reply(time.Minute)) + string(taker.Reply(time.Minute)) + string(reader.Reply(time.Minute))
	if strings.Count(got, "first") != 2 || !strings.Contains(got, "second") {
		t.Errorf("the blocked clients got %q", got)
	}
}
