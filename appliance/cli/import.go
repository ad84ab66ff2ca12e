package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/appliance/mysqlimport"
	"github.com/pandabeardb/panda/appliance/warmup"
)

const (
	exitPartly      = 2   // the import finished, but some items were not copied
	exitInterrupted = 130 // the shell's code for SIGINT

	connectionsMax = 64                     // per server; the source must also serve its clients
	barEvery       = 200 * time.Millisecond // on a terminal
	lineEvery      = 10 * time.Second       // when the output is not a terminal
)

// importOptions are the flags of `panda import`.
type importOptions struct {
	from, to    string
	overwrite   bool
	connections int
	rate        int
	spool       string
	logins      [2]login // for the source and the target
	redis       redisImport
	mysql       mysqlImport
}

// defaultTarget is the default memcache address.
const defaultTarget = "127.0.0.1:11211"

const importLong = `Fill a running cache from a memcached 1.6 or panda server, which continues to serve.
Items keep their flags and remaining TTL. Items that the target already has are kept, unless you
pass --overwrite. The import does not affect the source's eviction order, but it does raise the
source's get counters.

From redis://HOST, it copies all keys of a live Redis and then replicates its changes until
Ctrl-C. --to must then be a URL (default redis://127.0.0.1:6379). With --pause, Ctrl-C blocks
writes on the source for the given time, so that no change is missed. Until the import ends, only
the source expires keys; expiry times on the target are postponed. If the import is killed,
run it with --restore-expiry to restore the original times.

From a file, such as dump.rdb, it loads the keys and functions of that dump. An import from
Redis or from a dump refuses a target that already has keys, unless you pass
--overwrite.

From mysql://USER@HOST, it copies the databases and accounts of MySQL 5.5 to 8.4 or MariaDB from
one snapshot, and makes the target a slave of the source until Ctrl-C switches over. --to
defaults to mysql://root@127.0.0.1:3306. If panda cannot store something, the import fails before
it changes anything. Passwords are read from a prompt or a file. --verify compares the tables
instead of copying them.

Exit code: 0 done, 1 failed, 2 done but items were refused, evicted or lost, events remain
disabled, or --verify found differences, 64 wrong arguments, 130 interrupted.`

// newImport returns `panda import`.
func newImport(code *int, stderr io.Writer) *cobra.Command {
	var o importOptions
	c := &cobra.Command{
		Use:     "import --from host:port [--to host:port]",
		Short:   "Fill a running node from a live memcached, Redis, MySQL or panda",
		Long:    importLong,
		Example: "  panda import --from 10.0.0.5:11211 --to 127.0.0.1:11211 --rate 50000\n  panda import --from redis://10.0.0.5 --pause 30s\n  panda import --from mysql://root@10.0.0.5",
		Args:    noArguments(named("overwrite")),
		PreRunE: func(*cobra.Command, []string) error { return o.check() },
		Run: func(c *cobra.Command, _ []string) {
			ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			if mysqlimport.IsURL(o.from) {
				*code = o.mysql.run(ctx, c.OutOrStdout(), stderr)
				return
			}
			if o.redis.restoresExpiry {
				*code = o.redis.restoreExpiry(ctx, c.OutOrStdout(), stderr)
				return
			}
			if migration.IsURL(o.from) || isRegularFile(o.from) {
				*code = o.redis.run(ctx, c.OutOrStdout(), stderr)
				return
			}
			*code = o.run(ctx, c.OutOrStdout(), stderr)
		},
		ValidArgsFunction: noFiles,
	}
	f := c.Flags()
	f.StringVar(&o.from, "from", "", "the source: host, host:port, the path of a unix socket or of a Redis dump, redis://host:port, or mysql://user@host:port")
	f.StringVar(&o.to, "to", defaultTarget, "the target, in the same form as --from")
	f.BoolVar(&o.overwrite, "overwrite", false, "replace data that the target already has")
	f.IntVar(&o.connections, "connections", 4, fmt.Sprintf("connections to each side, at most %d", connectionsMax))
	f.IntVar(&o.rate, "rate", 0, "maximum items or rows per second (0: no limit)")
	f.StringVar(&o.spool, "spool", "", "folder for spooling a long list of keys (default: the system's temporary folder)")
	f.BoolVar(&o.redis.once, "once", false, "Redis and MySQL: exit when the copy is complete, without replicating later changes")
	f.DurationVar(&o.redis.pause, "pause", 0, "Redis and MySQL: at the end, block writes on the source for this long, so that the target receives the final writes")
	f.BoolVar(&o.redis.restoresExpiry, "restore-expiry", false, "Redis: after an import was killed, restore the original expiry times on the target, and copy nothing")
	f.BoolVar(&o.mysql.verify, "verify", false, "MySQL: compare every table on both sides by checksums, and copy nothing")
	f.BoolVar(&o.mysql.noVerify, "no-verify", false, "MySQL: switch over without comparing the tables, even if the source logs statements")
	f.StringSliceVar(&o.mysql.skip, "skip", nil, "MySQL: leave out this DATABASE, DATABASE.NAME or USER@HOST; may be repeated")
	o.logins[0].flag(c, "from-auth-file", "log in to a source that requires it (-Y)")
	o.logins[1].flag(c, "to-auth-file", "log in to the target")
	for _, flag := range []string{"from", "to", "connections", "rate", "skip"} {
		complete(c, flag)
	}
	if err := c.MarkFlagDirname("spool"); err != nil {
		panic("BUG: cli: " + err.Error())
	}
	return c
}

// check completes the addresses and validates the numbers.
func (o *importOptions) check() error {
	switch {
	case o.redis.restoresExpiry && (o.mysql.hasFlags() || o.from != "" && !migration.IsURL(o.from)):
		return errors.New("--restore-expiry is for an import from Redis, and needs only --to")
	case o.redis.restoresExpiry:
		return o.checkRedis()
	case mysqlimport.IsURL(o.from):
		return o.checkMySQL()
	case o.mysql.hasFlags() || mysqlimport.IsURL(o.to):
		return errors.New("--no-verify, --verify, --skip and a MySQL target need --from mysql://USER@HOST")
	case migration.IsURL(o.from) || isRegularFile(o.from):
		return o.checkRedis()
	case strings.Contains(o.from+o.to, "://"):
		return errors.New("a URL begins with redis://, rediss:// or mysql://, and --from and --to must be of the same kind")
	case o.redis.pause != 0:
		return errors.New("--pause is for Redis and MySQL: an import from memcached cannot block writes, and does not copy later changes")
	}
	if o.connections < 1 || o.connections > connectionsMax {
		return fmt.Errorf("--connections must be from 1 to %d", connectionsMax)
	}
	if o.rate < 0 {
		return errors.New("--rate must be 0 or more items per second")
	}
	var err error
	if o.from, err = address(o.from); err != nil {
		return fmt.Errorf("--from: %w", err)
	}
	if o.to, err = address(o.to); err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	if o.from == o.to {
		return fmt.Errorf("--from and --to are the same, %s", o.to)
	}
	return errors.Join(o.logins[0].read(), o.logins[1].read())
}

// dial connects to the source or the target, and logs in.
func (o *importOptions) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if address == o.from {
		return o.logins[0].connect(ctx, network, address)
	}
	return o.logins[1].connect(ctx, network, address)
}

// portOnly reports whether an address is only a port, which means a port on this host.
func portOnly(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil
}

// address completes an address that the user gave.
func address(given string) (string, error) {
	if given == "" {
		return "", errors.New("an address is required")
	}
	if strings.HasPrefix(given, "/") {
		return given, nil
	}
	if info, err := os.Stat(given); strings.Contains(given, "/") || err == nil && info.Mode()&os.ModeSocket != 0 {
		return filepath.Abs(given) // of a unix socket
	}
	if _, _, err := net.SplitHostPort(given); err == nil {
		return given, nil
	}
	if portOnly(given) {
		return net.JoinHostPort("127.0.0.1", given), nil
	}
	complete := net.JoinHostPort(strings.Trim(given, "[]"), "11211")
	_, _, err := net.SplitHostPort(complete)
	return complete, err
}

// run imports, shows the progress, and prints a summary.
func (o *importOptions) run(ctx context.Context, stdout, stderr io.Writer) int {
	var p warmup.Progress
	show := newDisplay(&p, stderr, console.Terminal(stderr))
	started := time.Now()
	shown := make(chan struct{})
	showing, stop := context.WithCancel(context.Background())
	go func() { // ends when the context `showing` is canceled
		defer close(shown)
		show.run(showing)
	}()
	err := warmup.Run(ctx, warmup.Config{
		Source: o.from, Target: o.to,
		Connections: o.connections,
		Overwrite:   o.overwrite,
		PerSecond:   o.rate,
		SpoolDir:    o.spool,
		Dial:        o.dial,
		Note:        show.note,
	}, &p)
	stop()
	<-shown
	return summarize(&p, err, time.Since(started), stdout, stderr)
}

// summarize prints what was done, and returns the exit code.
func summarize(p *warmup.Progress, err error, took time.Duration, stdout, stderr io.Writer) int {
	perSecond := func(n int64) int64 { return int64(float64(n) / max(took.Seconds(), 1e-3)) }
	fmt.Fprintf(stdout, "imported %d items, %s of values, in %s: %d items/s, %s/s\n",
		p.Count(warmup.Stored), console.Bytes(float64(p.Bytes())), took.Round(time.Millisecond), perSecond(p.Done()), console.Bytes(float64(perSecond(p.Bytes()))))
	code := config.ExitOK
	for _, o := range warmup.Skips() {
		if n := p.Count(o); n > 0 {
			fmt.Fprintf(stdout, "%12d  %s\n", n, o)
			if o.Failed() {
				code = exitPartly
			}
		}
	}
	if n := p.Evicted(); n > 0 {
		fmt.Fprintf(stdout, "%12d  evicted by the target meanwhile, for lack of memory\n", n)
		code = exitPartly
	}
	if n := p.Unlisted(); n > 0 {
		fmt.Fprintf(stdout, "%12d  not listed by the source, whose dumps keep omitting keys (an estimate); run the import again\n", n)
		code = exitPartly
	}
	if text := p.Refusal(); text != "" {
		fmt.Fprintf(stdout, "the first error about an item: %.200q\n", text)
	}
	if spill := p.Spill(); spill != nil {
		fmt.Fprintf(stderr, "panda: keys could not be spooled to a file, so the source had to wait: %v\n", spill)
	}
	switch {
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "panda: import interrupted: only the items counted above were copied")
		return exitInterrupted
	case err != nil:
		fmt.Fprintf(stderr, "panda: import failed: %v%s\n", err, hangUp(err, "does the port use TLS? Import needs a port without TLS, such as notls:127.0.0.1:11212 in -l"))
		return config.ExitFailure
	}
	return code
}

// A display shows the progress of an import: as a bar on a terminal, and otherwise as periodic lines.
type display struct {
	progress *warmup.Progress
	w        io.Writer
	bar      *progressbar.ProgressBar // nil: lines
	notes    chan string
}

func newDisplay(p *warmup.Progress, w io.Writer, onTerminal bool) *display {
	d := &display{progress: p, w: w, notes: make(chan string)}
	if onTerminal {
		d.bar = progressbar.NewOptions64(1,
			progressbar.OptionSetWriter(w),
			progressbar.OptionSetDescription("importing"),
			progressbar.OptionFullWidth(),
			progressbar.OptionShowCount(),
			progressbar.OptionShowIts(),
			progressbar.OptionSetItsString("items"),
			progressbar.OptionClearOnFinish(),
		)
	}
	return d
}

// note shows a message during the import.
func (d *display) note(text string) { d.notes <- text }

// run updates the display until ctx ends.
func (d *display) run(ctx context.Context) {
	every := lineEvery
	if d.bar != nil {
		every = barEvery
	}
	ticks := time.NewTicker(every)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			if d.bar != nil {
				d.bar.Clear()
			}
			return
		case text := <-d.notes:
			if d.bar != nil {
				d.bar.Clear()
			}
			fmt.Fprintln(d.w, "panda:", text)
		case <-ticks.C:
			d.step()
		}
	}
}

// step shows the current progress.
func (d *display) step() {
	done, expected := d.progress.Done(), d.progress.Expected()
	if d.bar == nil {
		fmt.Fprintf(d.w, "panda: %d of about %d items, %s of values\n", done, expected, console.Bytes(float64(d.progress.Bytes())))
		return
	}
	d.bar.ChangeMax64(max(expected, done) + 1) // a full bar would stop updating
	d.bar.Set64(done)
}
