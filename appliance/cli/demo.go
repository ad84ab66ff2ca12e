package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/demo"
)

const demoLong = `Start a node with sample data and a light load on memcache, Redis and MySQL, and
print what to try. It listens on loopback, on the usual ports where they are free.
Its data is in a temporary directory. Ctrl-C stops the demo and removes the directory.

With --nodes, several nodes form a cluster, for the keys and for MySQL.

Exit code: 0 interrupted, 1 failed to start or all nodes exited, 64 wrong arguments.`

func newDemo(code *int, stderr io.Writer) *cobra.Command {
	var o demo.Options
	c := &cobra.Command{
		Use:     "demo",
		Short:   "Try panda: a temporary node or cluster with sample data and load",
		Long:    demoLong,
		Example: "  panda demo\n  panda demo --nodes 3",
		Args:    cobra.NoArgs,
		PreRunE: func(*cobra.Command, []string) error {
			if o.Nodes < 1 || o.Nodes > demo.NodesMax {
				return fmt.Errorf("--nodes must be from 1 to %d", demo.NodesMax)
			}
			return nil
		},
		Run: func(c *cobra.Command, _ []string) {
			ctx, out, stop := demoContext(c.Context(), c.OutOrStdout())
			defer stop()
			if err := demo.Run(ctx, o, out); err != nil && ctx.Err() == nil {
				fmt.Fprintln(stderr, "panda: demo:", err)
				*code = config.ExitFailure
			}
		},
		ValidArgsFunction: noFiles,
	}
	f := c.Flags()
	f.IntVar(&o.Nodes, "nodes", 1, "number of nodes; two or more form a cluster")
	f.BoolVar(&o.Idle, "no-load", false, "only store the sample data")
	f.BoolVar(&o.OtherPorts, "other-ports", false, "do not use the usual ports, even if they are free")
	complete(c, "nodes", "1", "3", "5")
	return c
}

// demoContext returns a context that ends when the user stops the demo, or when a write to the returned output fails.
// SIGPIPE must not end it, because a write to a killed node's socket raises that signal too.
func demoContext(parent context.Context, stdout io.Writer) (ctx context.Context, out io.Writer, stop func()) {
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop = signal.NotifyContext(parent, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	ctx, cancel := context.WithCancel(ctx)
	return ctx, cancelingWriter{stdout, cancel}, stop
}

// A cancelingWriter calls cancel when a write fails.
type cancelingWriter struct {
	out    io.Writer
	cancel func()
}

func (w cancelingWriter) Write(p []byte) (int, error) {
	n, err := w.out.Write(p)
	if err != nil {
		w.cancel()
	}
	return n, err
}
