package crash

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

func options(t *testing.T, fsync string) Options {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("SKIP: servers are started on Linux only")
	}
	return Options{
		Panda: testenv.Binary(t), Fsync: fsync, Rounds: 6, Seed: testenv.Seed(t),
		LoadMost: 1500 * time.Millisecond, Folder: t.TempDir(),
	}
}

// TestCrashes kills the server under load, and also during recovery. No change that was guaranteed to be durable may be
// missing.
func TestCrashes(t *testing.T) {
	for _, fsync := range []string{"always", "everysec", "always and flash"} {
		t.Run(fsync, func(t *testing.T) {
			promise, _, flash := strings.Cut(fsync, " ")
			o := options(t, promise)
			o.Flash = flash
			if !testenv.Long() {
				o.Rounds, o.LoadMost = 2, 500*time.Millisecond
			}
			report, err := Run(t.Context(), o)
			if err != nil {
				t.Fatalf("seed %d: %v", o.Seed, err)
			}
			t.Logf("seed %d:\n%v", o.Seed, report)
		})
	}
}

// The check must fail if the server runs with a weaker fsync mode than the one being checked. Changes that were
// acknowledged before they were written are then missing after a crash.
func TestWeakerFsyncModeIsDetected(t *testing.T) {
	testenv.LongOnly(t)
	o := options(t, "everysec")
	o.Judge, o.Rounds, o.LoadMost = "always", 20, 300*time.Millisecond
	_, err := Run(t.Context(), o)
	var wrong *Wrong
	if !errors.As(err, &wrong) {
		t.Fatalf("seed %d: a weaker fsync mode passed the check for fsync=always: %v", o.Seed, err)
	}
	t.Log(wrong)
}
