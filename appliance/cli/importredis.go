package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/migration"
)

// redisImport is `panda import` from a live Redis. It acts as a replica until the operator ends it.
type redisImport struct {
	config migration.Config
	once   bool
	pause  time.Duration

	restoresExpiry bool
}

const redisTarget = "redis://127.0.0.1:6379"

const repeatAdvice = "To repeat the import, remove the cause and empty the target with FLUSHALL. " +
	"Do so only if the source still has all data, the target has no other keys, and no client has written to it: FLUSHALL also erases shared memcache items"

// sourceWatch is long enough to notice an application that was not stopped.
const sourceWatch = time.Second

func isRegularFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// checkRedis parses the two URLs. Credentials may come from files instead, which keeps them out of the process list.
func (o *importOptions) checkRedis() error {
	if o.to == defaultTarget {
		o.to = redisTarget
	}
	r := &o.redis
	r.config = migration.Config{Overwrite: o.overwrite, Once: r.once, Pause: r.pause, Watch: sourceWatch, Spool: o.spool, KeysPerSecond: o.rate}
	if o.rate < 0 {
		return errors.New("--rate must be 0 or more keys per second")
	}
	if r.pause < 0 {
		return errors.New("--pause cannot be negative")
	}
	for i, side := range []struct {
		flag, text string
		to         *migration.Endpoint
	}{{"from", o.from, &r.config.Source}, {"to", o.to, &r.config.Target}} {
		if i == 0 && r.restoresExpiry {
			continue
		}
		if i == 0 && isRegularFile(side.text) {
			if r.config.File, r.once = side.text, true; r.pause > 0 {
				return errors.New("--pause needs a running source")
			}
			continue
		}
		e, err := migration.ParseEndpoint(side.text)
		if err != nil {
			return fmt.Errorf("--%s: %w", side.flag, err)
		}
		if err := o.logins[i].read(); err != nil {
			return err
		}
		if o.logins[i].file != "" {
			e.User, e.Password = o.logins[i].user, o.logins[i].password
		}
		*side.to = e
	}
	if r.config.Source.Address == r.config.Target.Address {
		return errors.New("--from and --to are the same")
	}
	return nil
}

// restoreExpiry is `panda import --restore-expiry`.
func (r *redisImport) restoreExpiry(ctx context.Context, stdout, stderr io.Writer) int {
	n, err := migration.RestoreExpiry(ctx, r.config)
	if err != nil {
		fmt.Fprintf(stderr, "panda: expiry times not restored: %v\n", err)
		if errors.Is(err, context.Canceled) {
			return exitInterrupted
		}
		return config.ExitFailure
	}
	fmt.Fprintf(stdout, "restored the expiry times of %d keys\n", n)
	return config.ExitOK
}

// surviveHangup lets an import restore the target's expiry times after its terminal or output pipe has closed. SIGHUP
// cancels the returned context, unless the signal is ignored, as under nohup.
func surviveHangup(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	signal.Ignore(syscall.SIGPIPE)
	hangups := make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(hangups, syscall.SIGHUP)
	}
	go func() { // ends with ctx
		select {
		case <-hangups:
			cancel(migration.ErrAbandoned)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { signal.Stop(hangups); cancel(nil) }
}

// run replicates the source, shows the progress, and prints a summary.
func (r *redisImport) run(ctx context.Context, stdout, stderr io.Writer) int {
	ctx, stop := surviveHangup(ctx)
	defer stop()
	if r.config.File == "" {
		fmt.Fprintln(stderr, "panda: the source's ACL users, passwords and configuration are not copied; set them up on the target before clients move")
	}
	var p migration.Progress
	notes := make(chan string)
	r.config.Note = func(text string) { notes <- text }
	began, ended := time.Now(), make(chan error, 1)
	go func() { ended <- migration.Run(ctx, r.config, &p) }()
	show := followDisplay{w: stderr, progress: &p, following: r.once, pauses: r.pause > 0}
	if console.Terminal(stderr) {
		show.bar = progressbar.NewOptions64(1, progressbar.OptionSetWriter(stderr), progressbar.OptionSetDescription("dump"),
			progressbar.OptionFullWidth(), progressbar.OptionShowBytes(true), progressbar.OptionClearOnFinish())
	}
	ticks := time.NewTicker(barEvery)
	defer ticks.Stop()
	for {
		select {
		case text := <-notes:
			show.line(text)
		case <-ticks.C:
			show.step()
		case err := <-ended:
			show.clear()
			return r.summarize(&p, err, time.Since(began), stdout, stderr)
		}
	}
}

func (r *redisImport) summarize(p *migration.Progress, err error, took time.Duration, stdout, stderr io.Writer) int {
	if err == nil || p.Keys.Load() > 0 {
		fmt.Fprintf(stdout, "imported %d keys, then %d commands, in %s\n", p.Keys.Load(), p.Commands.Load(), took.Round(time.Millisecond))
	}
	code := config.ExitOK
	if n := p.LeftOut.Load(); n > 0 {
		fmt.Fprintf(stdout, "%12d  keys left out because their values have module types\n", n)
		code = exitPartly
	}
	if n := p.Refused.Load(); n > 0 {
		fmt.Fprintf(stdout, "%12d  refused by the target; the first: %.200s\n", n, *p.First.Load())
		code = exitPartly
	}
	if n := p.Evicted.Load(); n > 0 {
		fmt.Fprintf(stdout, "%12d  keys evicted by the target meanwhile, for lack of memory\n", n)
		code = exitPartly
	}
	switch n := p.Missing.Load(); {
	case n == 0 || code != config.ExitOK:
	case p.MayBeDeleted.Load():
		fmt.Fprintf(stderr, "panda: WARNING: the target lacks %d or more of the source's keys. It reports no eviction, flush or restart, so its own clients "+
			"have probably deleted them. If no client has moved yet, compare the two servers before any does\n", n)
	default:
		fmt.Fprintf(stdout, "%12d  or more of the source's keys are missing: evicted, flushed or lost, unless the target's clients have deleted them\n", n)
		code = exitPartly
	}
	switch {
	case errors.Is(err, context.Canceled) && !errors.Is(err, migration.ErrPostponed):
		fmt.Fprintln(stderr, "panda: import interrupted while loading the dump: the target has only some of the keys")
		code = exitInterrupted
	case err != nil:
		hint := ""
		if !p.Syncing.Load() {
			hint = hangUp(err, "does the port use TLS? Then its URL must begin with rediss://")
		}
		fmt.Fprintf(stderr, "panda: import failed: %v%s\n", err, hint)
		code = config.ExitFailure
	}
	isInconclusive := errors.Is(err, migration.ErrUncounted) || errors.Is(err, migration.ErrResharded) // a flush could erase a good copy
	if p.Syncing.Load() && !p.Complete.Load() && !isInconclusive || p.Refused.Load()+p.Evicted.Load() > 0 {
		fmt.Fprintln(stderr, "panda: the copy may be incomplete.", repeatAdvice)
		if errors.Is(err, migration.ErrLastChanges) && p.Refused.Load() == 0 {
			fmt.Fprintf(stderr, "panda: the target has the changes that the source sent before %s\n", time.UnixMilli(p.HeardMS.Load()).Format(time.DateTime))
		}
	}
	return code
}

// followDisplay shows a progress bar for the dump on a terminal, and prints lines otherwise.
type followDisplay struct {
	w         io.Writer
	progress  *migration.Progress
	bar       *progressbar.ProgressBar // nil: lines
	saidAt    time.Time
	following bool // the start of replication has been announced, or needs no announcement
	pauses    bool
}

func (d *followDisplay) clear() {
	if d.bar != nil {
		d.bar.Clear()
	}
}

func (d *followDisplay) line(text string) {
	d.clear()
	fmt.Fprintln(d.w, "panda:", text)
	d.saidAt = time.Now()
}

func (d *followDisplay) step() {
	p := d.progress
	done, total := p.Bytes.Load(), max(p.Total.Load(), p.Bytes.Load())
	switch {
	case p.Following.Load() && !d.following:
		d.following = true
		next := "Stop or move the clients, then press Ctrl-C"
		if d.pauses {
			next = "Press Ctrl-C, then move the clients within the pause"
		}
		are := fmt.Sprint(p.Keys.Load(), " keys are")
		if p.Keys.Load() == 1 {
			are = "1 key is"
		}
		d.line(fmt.Sprintf("%s copied; later changes are being replicated. %s. Until the import ends, expiry times on the target are postponed", are, next))
		d.bar = nil
	case d.bar != nil:
		d.bar.ChangeMax64(total + 1) // a full bar would stop updating
		d.bar.Set64(done)
	case time.Since(d.saidAt) < lineEvery:
	case d.following && p.Following.Load():
		d.line(fmt.Sprintf("%d commands replicated, %s behind", p.Commands.Load(), console.Bytes(float64(p.Behind.Load()))))
	default:
		d.line(fmt.Sprintf("%d keys, %s of the dump", p.Keys.Load(), console.Bytes(float64(done))))
	}
}
