package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/status"
)

const (
	operatorAddress = "127.0.0.1:8088"  // panda serve's admin port
	cacheAddress    = "127.0.0.1:11211" // memcached's default address

	intervalMin = 100 * time.Millisecond // each reading takes all shards' locks, one by one
	intervalMax = 24 * time.Hour
)

const statusLong = `Show a running node's problems and what to do about them, the load and latency of each
protocol, memory, disk and replication, in 24 lines of 80 columns. --all shows every table,
with hot keys. On a terminal, the page is refreshed until you interrupt the command.
Otherwise, or with --once, it is printed once and covers one interval.

ADDRESS is host:port or the path of a Unix socket. panda's admin port gives the full
report. (panda serve uses 127.0.0.1:8088; for panda memcached, set the port with
-o panda_admin=ADDRESS.) Any server that
speaks memcached's text protocol gives memcached's statistics, without latency, hot keys,
loops and queues. The default is 127.0.0.1:8088; if nothing listens there, 127.0.0.1:11211 is used.

--json prints one object per interval, each on one line; docs/status.md explains the fields.

Exit code: 0 done, 1 failed, 64 wrong arguments.`

// statusOptions are the flags of `panda status`.
type statusOptions struct {
	address  string
	all      bool
	once     bool
	json     bool
	interval time.Duration
	login    login
	getenv   func(string) string
}

// newStatus returns `panda status`.
func newStatus(code *int, stderr io.Writer) *cobra.Command {
	o := statusOptions{getenv: os.Getenv}
	c := &cobra.Command{
		Use:        "status [ADDRESS]",
		SuggestFor: []string{"stats", "info", "top"},
		Short:      "Show the status of a running node, or of any memcached",
		Long:       statusLong,
		Example:    "  panda status\n  panda status --all\n  panda status 10.0.0.5:11211\n  panda status --json --interval 10s | jq .rates",
		Args:       cobra.MaximumNArgs(1),
		PreRunE:    func(_ *cobra.Command, args []string) error { return o.check(args) },
		Run: func(c *cobra.Command, _ []string) {
			ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			*code = o.run(ctx, c.OutOrStdout(), stderr)
		},
		ValidArgsFunction: noFiles,
	}
	f := c.Flags()
	f.BoolVar(&o.all, "all", false, "show every finding and table, not only one screen")
	f.BoolVar(&o.once, "once", false, "print one interval, and exit")
	f.BoolVar(&o.json, "json", false, "print JSON, an object for each interval")
	f.DurationVar(&o.interval, "interval", time.Second, "time between two readings")
	o.login.flag(c, "auth-file", "log in to a memcached that requires it (-Y)")
	complete(c, "interval", "1s", "10s", "1m")
	return c
}

func (o *statusOptions) check(args []string) error {
	if o.interval < intervalMin || o.interval > intervalMax {
		return fmt.Errorf("--interval must be from %v to %v", intervalMin, intervalMax)
	}
	if err := o.login.read(); err != nil {
		return err
	}
	if len(args) == 0 {
		return nil
	}
	if err := switchValue(args, "json"); err != nil {
		return err
	}
	if strings.HasPrefix(args[0], "http://") {
		o.address = args[0]
		return nil
	}
	var err error
	o.address, err = address(args[0])
	return err
}

func (o *statusOptions) run(ctx context.Context, stdout, stderr io.Writer) int {
	source, err := o.open(ctx, stderr)
	if err != nil {
		return statusFailed(ctx, err, stderr)
	}
	defer source.Close()
	if o.json {
		err = o.stream(ctx, source, stdout)
	} else {
		err = o.show(ctx, source, stdout)
	}
	return statusFailed(ctx, err, stderr)
}

// statusFailed prints the error and returns the exit code. An interrupt is the normal way to end, and not a failure.
func statusFailed(ctx context.Context, err error, stderr io.Writer) int {
	if err == nil || ctx.Err() != nil {
		return config.ExitOK
	}
	fmt.Fprintf(stderr, "panda: status: %v%s\n", err, hangUp(err, "panda status cannot use a TLS port; use panda's admin port instead"))
	return config.ExitFailure
}

// open finds a server.
func (o *statusOptions) open(ctx context.Context, stderr io.Writer) (status.Source, error) {
	if o.address != "" {
		return status.Open(ctx, o.address, o.login.text)
	}
	o.address = operatorAddress
	source, err := status.Open(ctx, o.address, o.login.text)
	if !errors.Is(err, syscall.ECONNREFUSED) {
		return source, err
	}
	o.address = cacheAddress
	source, other := status.Open(ctx, o.address, o.login.text)
	if other != nil {
		return nil, fmt.Errorf("no server answers at %s (panda serve) or %s (memcached): start a node with `panda serve`, or name another with `panda status ADDRESS` (%w)",
			operatorAddress, cacheAddress, other)
	}
	fmt.Fprintf(stderr, "panda: no admin port at %s; querying %s with memcached's protocol\n", operatorAddress, cacheAddress)
	return source, nil
}

// The method `each` calls f with a report for each interval. If `first` is set, it begins with a report that covers the
// time since the server started.
func (o *statusOptions) each(ctx context.Context, source status.Source, first bool, f func(*status.Report) error) error {
	before, err := source.Read(ctx)
	if err != nil {
		return err
	}
	if first {
		if err := f(before.Since(nil)); err != nil {
			return err
		}
	}
	ticks := time.NewTicker(o.interval)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-ticks.C:
		}
		now, err := source.Read(ctx)
		if err != nil {
			return err
		}
		if err := f(now.Since(before)); err != nil {
			return err
		}
		if o.once {
			return nil
		}
		before = now
	}
}

// stream prints JSON.
func (o *statusOptions) stream(ctx context.Context, source status.Source, w io.Writer) error {
	lines := json.NewEncoder(w)
	lines.SetEscapeHTML(false)
	return o.each(ctx, source, false, func(r *status.Report) error { return lines.Encode(r) })
}

// show prints the tables, or refreshes them on a terminal.
func (o *statusOptions) show(ctx context.Context, source status.Source, w io.Writer) error {
	screen, page := console.NewScreen(w, o.getenv), (*status.Report).Brief
	if o.all {
		page = (*status.Report).Page
	}
	if o.once || !screen.Live() {
		o.once = true
		return o.each(ctx, source, false, func(r *status.Report) error { return screen.Show(page(r, o.address)) })
	}
	err := o.each(ctx, source, true, func(r *status.Report) error { return screen.Draw(page(r, o.address)) })
	return errors.Join(err, screen.Close())
}

// loopback reports whether an address is surely on this host.
func loopback(address string) bool {
	if strings.HasPrefix(address, "/") {
		return true
	}
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}
