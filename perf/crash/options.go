package crash

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/pandabeardb/panda/perf/verdict"
)

// Options configure the check.
type Options struct {
	Panda  string // path of the binary
	Fsync  string // always, everysec or no
	Judge  string // the fsync mode whose guarantee is checked; empty: Fsync
	Rounds int    // number of crashes; 0: 100
	Seed   uint64
	Folder string    // parent of the data directory; empty: the system's temporary directory
	Flash  bool      // move values to flash once they have been idle for a second
	Log    io.Writer // progress; nil: none

	// LoadMost is the longest duration of a round's load. 0 means 2.5 s, so that some rounds include a snapshot.
	LoadMost time.Duration
}

const (
	roundsFull   = 100
	loadMostFull = 2500 * time.Millisecond
	loadLeast    = 50 * time.Millisecond

	clientsOf = 8   // connections that own keys
	keysOf    = 512 // keys per client
	depthOf   = 16  // maximum requests in one write
	threads   = 2
	memoryMB  = 512 // several times what the clients store
	// snapshotAfter is the lowest possible setting, so that snapshots run constantly.
	snapshotAfter = 1 << 20
	// flashMB is large enough for all values, so that none is dropped.
	flashMB = 1024
)

func (o *Options) logf(format string, args ...any) {
	if o.Log != nil {
		fmt.Fprintf(o.Log, "crash: "+format+"\n", args...)
	}
}

// Run performs the check. It returns a *Wrong if a crash left an impossible state.
func Run(ctx context.Context, o Options) (*verdict.Report, error) {
	if o.Rounds == 0 {
		o.Rounds = roundsFull
	}
	if o.LoadMost == 0 {
		o.LoadMost = loadMostFull
	}
	if o.Judge == "" {
		o.Judge = o.Fsync
	}
	for _, f := range []string{o.Fsync, o.Judge} {
		if f != "always" && f != "everysec" && f != "no" {
			return nil, fmt.Errorf("%w: fsync %q", ErrOptions, f)
		}
	}
	folder, err := os.MkdirTemp(o.Folder, "panda-crash")
	if err != nil {
		return nil, err
	}
	c := newCourse(&o, filepath.Join(folder, "data"))
	err = c.run(ctx)
	if err != nil {
		// Keep the directory as evidence.
		return c.report(), fmt.Errorf("%w\nthe data directory was kept: %s", err, folder)
	}
	return c.report(), errors.Join(err, os.RemoveAll(folder))
}
