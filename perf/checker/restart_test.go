package checker

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/peer"
)

// The function `kept` starts a server that has a log and takes snapshots constantly. It also returns a function that
// restarts the server.
func kept(t *testing.T, fsync string, forget bool) (server *peer.Server, again func() (string, error)) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("SKIP: servers are started on Linux only")
	}
	spec := peer.Spec{
		Kind: peer.Panda, Binary: testenv.Binary(t), Threads: 2, MemoryMB: 64,
		Persist: &peer.Persist{Mode: "log", Fsync: fsync, Folder: t.TempDir(), SnapshotAfter: 1 << 20},
	}
	server, err := peer.Start(spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Stop(); err != nil {
			t.Error(err)
		}
	})
	return server, func() (string, error) {
		if err := server.Stop(); err != nil {
			return "", err
		}
		if forget {
			names, _ := filepath.Glob(filepath.Join(spec.Persist.Folder, "*"))
			for _, name := range names {
				os.Remove(name)
			}
		}
		if server, err = peer.Start(spec); err != nil {
			return "", err
		}
		return server.Address, nil
	}
}

// Values, CAS tokens and expiry times survive a restart, and no removed key reappears.
func TestRestarts(t *testing.T) {
	testenv.Slow(t)
	for _, fsync := range []string{"always", "everysec"} {
		s, again := kept(t, fsync, false)
		c := config(t, s, lasts(6*time.Second))
		c.Evicts, c.LimitMoves, c.FlushEvery = true, limitCanRise, c.Duration/3
		c.Restart, c.Restarts = again, 2
		report, err := Run(t.Context(), c)
		if err != nil {
			t.Fatalf("%s, seed %d: %v", fsync, c.Seed, err)
		}
		t.Logf("%s, seed %d: %v", fsync, c.Seed, report)
		if report.Restarts != 2 || report.Kept < int64(testenv.Scale(1, 10)) {
			t.Errorf("too little was checked: %v", report)
		}
	}
}

// The checker detects data loss on a server that is not allowed to evict.
func TestDataLossIsDetected(t *testing.T) {
	s, again := kept(t, "everysec", true)
	c := config(t, s, time.Second)
	c.Keys, c.Restart = 100, again
	_, err := Run(t.Context(), c)
	var wrong *Wrong
	if !errors.As(err, &wrong) {
		t.Fatalf("error: %v", err)
	}
}
