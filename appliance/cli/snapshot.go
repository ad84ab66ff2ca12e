package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/status"
)

const snapshotLong = `Make a running node take a snapshot of its keyspace now, and wait until it is on
disk. The node must have persistence enabled (persist.mode), and continues to serve.
A snapshot shortens the log. It contains no tables and stays in the data folder; use
panda backup to copy everything.

ADDRESS is the admin port, as host:port. panda serve uses 127.0.0.1:8088; for
panda memcached, set it with -o panda_admin=ADDRESS.
Interrupting this command does not stop the snapshot.

Exit code: 0 done, 1 failed, 64 wrong arguments, 130 interrupted.`

// newSnapshot returns `panda snapshot`.
func newSnapshot(code *int, stderr io.Writer) *cobra.Command {
	var at string
	c := &cobra.Command{
		Use:        "snapshot [ADDRESS]",
		SuggestFor: []string{"save"},
		Short:      "Make a running node write a snapshot of its keyspace now",
		Long:       snapshotLong,
		Example:    "  panda snapshot\n  panda snapshot 127.0.0.1:8089",
		Args:       cobra.MaximumNArgs(1),
		PreRunE: func(_ *cobra.Command, args []string) (err error) {
			at = operatorAddress
			if len(args) > 0 {
				at, err = hostPort(args[0])
			}
			return err
		},
		Run: func(c *cobra.Command, _ []string) {
			ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			*code = takeSnapshot(ctx, at, c.OutOrStdout(), stderr)
		},
		ValidArgsFunction: noFiles,
	}
	return c
}

// hostPort validates the address of an admin port, which cannot be a Unix socket.
func hostPort(text string) (string, error) {
	if _, _, err := net.SplitHostPort(text); err == nil {
		return text, nil
	}
	if portOnly(text) {
		return net.JoinHostPort("127.0.0.1", text), nil
	}
	_, port, _ := net.SplitHostPort(operatorAddress)
	at := net.JoinHostPort(strings.Trim(text, "[]"), port)
	if _, _, err := net.SplitHostPort(at); err != nil || text == "" || text[0] == '/' {
		return "", fmt.Errorf("%q: the admin port must be given as HOST:PORT", text)
	}
	return at, nil
}

// takeSnapshot requests a snapshot, shows its progress, and returns the exit code.
func takeSnapshot(ctx context.Context, at string, stdout, stderr io.Writer) int {
	show := func(status.SnapshotLine) {}
	var bar *progressbar.ProgressBar
	if console.Terminal(stderr) {
		bar = progressbar.NewOptions64(1, progressbar.OptionSetWriter(stderr), progressbar.OptionSetDescription("snapshot"),
			progressbar.OptionFullWidth(), progressbar.OptionShowCount(), progressbar.OptionClearOnFinish())
		show = func(l status.SnapshotLine) {
			bar.ChangeMax64(max(l.OfItems, l.DoneItems) + 1) // a full bar would stop updating
			bar.Set64(l.DoneItems)
		}
	}
	line, err := status.TakeSnapshot(ctx, at, show)
	if bar != nil {
		bar.Clear()
	}
	switch {
	case err == nil:
		took := time.Duration(line.Seconds * float64(time.Second)).Round(time.Millisecond)
		fmt.Fprintf(stdout, "snapshot taken: %d items, %s, in %s\n", line.Items, console.Bytes(float64(line.Bytes)), took)
		return config.ExitOK
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "panda: interrupted: the node continues the snapshot")
		return exitInterrupted
	}
	fmt.Fprintf(stderr, "panda: no snapshot: %v%s\n", err, snapshotHint(err))
	return config.ExitFailure
}

// snapshotHint returns advice for a port that does not answer.
func snapshotHint(err error) string {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return " (is this the node's admin port, as set by admin.address or -o panda_admin=?)"
	}
	return ""
}
