package backup_test

import (
	"fmt"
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
	const queues = 20 // the restore stores some sources before their destinations
	for i := range queues {
		c.Call("RPUSH", fmt.Sprint("source", i), "new")
		c.Call("RPUSH", fmt.Sprint("destination", i), "old")
	}
	c.Call("XADD", "events", "1-1", "field", "second")
	panda(t, 0, "backup", dir, "--pid", n.id)
	c.Call("FLUSHALL")
	mover, taker, reader := n.dialRedis(), n.dialRedis(), n.dialRedis()
	mover.Send("BLMOVE", "jobs", "active", "LEFT", "RIGHT", "0")
	taker.Send("BLPOP", "active", "0")
	reader.Send("XREAD", "BLOCK", "0", "STREAMS", "events", "0")
	for i := range queues {
		n.dialRedis().Send("BLMOVE", fmt.Sprint("source", i), fmt.Sprint("destination", i), "LEFT", "RIGHT", "0")
	}
	isBlocked := func(count int) func() bool {
		return func() bool {
			return strings.Contains(string(c.Call("INFO", "clients")), fmt.Sprintf("blocked_clients:%d\r", count))
		}
	}
	testenv.Await(t, "the blocked clients", isBlocked(3+queues))
	panda(t, 0, "restore", dir, "--live", "--pid", n.id)
	testenv.Await(t, "the clients to be served", isBlocked(0))
	for i := range queues {
		if got := string(c.Call("LRANGE", fmt.Sprint("destination", i), "0", "-1")); !strings.Contains(got, "old") || !strings.Contains(got, "new") {
			t.Errorf("destination %d has %q", i, got)
		}
	}
	got := string(mover.Reply(time.Minute)) + string(taker.Reply(time.Minute)) + string(reader.Reply(time.Minute))
	if strings.Count(got, "first") != 2 || !strings.Contains(got, "second") {
		t.Errorf("the blocked clients got %q", got)
	}
}
