package perf

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"
)

// guideScripts are the workloads of sysbench in the compiler's profile.
var guideScripts = []string{"oltp_point_select", "oltp_read_write", "oltp_write_only", "oltp_insert", "bulk_insert"}

// profileSQL saves a CPU profile of our server under each of guideScripts, with and without prepared statements.
func (c *contest) profileSQL(ctx context.Context, socket string) error {
	for _, script := range guideScripts {
		sysbench := func(arguments ...string) error {
			common := []string{script, "--db-driver=mysql", "--mysql-socket=" + socket, "--mysql-user=root", "--mysql-db=mysql", "--threads=4", "--rand-type=uniform"}
			if out, err := exec.CommandContext(ctx, "sysbench", append(common, arguments...)...).CombinedOutput(); err != nil {
				return fmt.Errorf("%w: sysbench %s: %w: %s", ErrProfile, script, err, out)
			}
			return nil
		}
		for _, prepared := range []string{"auto", "disable"} {
			if err := sysbench("prepare"); err != nil {
				return err
			}
			seconds, loaded := int(guideRow/time.Second), make(chan error, 1)
			go func() { loaded <- sysbench("--db-ps-mode="+prepared, fmt.Sprint("--time=", seconds), "run") }()
			err := FetchProfile(ctx, c.ours.Pprof, seconds, filepath.Join(c.o.ProfileDir, script+"-"+prepared+".pprof"))
			if err = errors.Join(err, <-loaded, sysbench("cleanup")); err != nil {
				return err
			}
		}
	}
	return nil
}
