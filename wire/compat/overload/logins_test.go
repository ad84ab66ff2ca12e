package overload

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestKillSparesNewConnections logs in while other connections are killed or closed. A new connection often gets the
// descriptor of one that has just ended, and must not end with it.
func TestKillSparesNewConnections(t *testing.T) {
	testenv.LongOnly(t)
	if invariant.On {
		t.Skip("netpoll's race build loses such connections; see stress.login")
	}
	server := mysqld.StartPanda(t, t.TempDir())
	end := time.Now().Add(time.Minute)
	var clients sync.WaitGroup
	var rounds atomic.Int64
	for range 8 {
		clients.Go(func() {
			for n := 0; time.Now().Before(end) && !t.Failed(); n++ {
				if err := connectAndEnd(server, n); err != nil {
					t.Error(err)
				}
				rounds.Add(1)
			}
		})
	}
	clients.Wait()
	t.Logf("%d rounds", rounds.Load())
}

// connectAndEnd uses a new connection and ends it. In turn, the client closes it, or another client kills it while it is
// idle, busy or asleep.
func connectAndEnd(server *mysqld.Server, round int) error {
	conn, err := server.As("root")
	if err != nil {
		return fmt.Errorf("login: %w", err)
	}
	var victim sync.WaitGroup
	defer victim.Wait()
	defer conn.Close()
	conn.Within(hangAfter)
	var rows [][][]byte
	for range 1 + round%5 { // the server reads a busy connection without its poller
		if rows, err = conn.Rows("SELECT CONNECTION_ID()"); err != nil {
			return fmt.Errorf("a connection that nobody has killed: %w", err)
		}
	}
	switch round % 4 {
	case 0:
		return nil
	case 1, 2:
		victim.Go(func() {
			for conn.Each(fmt.Sprintf("DO SLEEP(%d)", round%4-1), nil) == nil {
			}
		})
	}
	killer, err := server.As("root")
	if err != nil {
		return fmt.Errorf("login: %w", err)
	}
	defer killer.Close()
	killer.Within(hangAfter)
	return killer.Each("KILL "+string(rows[0][0]), nil)
}
