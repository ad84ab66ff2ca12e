package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/mysqlimport"
	"github.com/pandabeardb/panda/appliance/sqlshell"
)

// mysqlImport is `panda import` from a running MySQL or MariaDB.
type mysqlImport struct {
	config           mysqlimport.Config
	verify, noVerify bool
	skip             []string
}

func (m *mysqlImport) hasFlags() bool { return m.verify || m.noVerify || len(m.skip) > 0 }

const mysqlTarget = "mysql://root@127.0.0.1:3306"

// checkMySQL parses the two URLs and reads their password files.
func (o *importOptions) checkMySQL() error {
	if o.to == defaultTarget {
		o.to = mysqlTarget
	}
	m := &o.mysql
	m.config = mysqlimport.Config{Connections: o.connections, RowsPerSecond: o.rate, Skip: m.skip,
		Overwrite: o.overwrite, Once: o.redis.once, Pause: o.redis.pause, NoVerify: m.noVerify, TempDir: o.spool}
	switch c := &m.config; {
	case c.Connections < 1 || c.Connections > connectionsMax:
		return fmt.Errorf("--connections must be from 1 to %d", connectionsMax)
	case c.RowsPerSecond < 0 || c.Pause < 0:
		return errors.New("--rate and --pause cannot be negative")
	case m.verify && (c.Overwrite || c.Once || c.Pause > 0):
		return errors.New("--verify only compares, and takes no --overwrite, --once or --pause; import first, then verify")
	case m.noVerify && (m.verify || c.Once):
		return errors.New("--no-verify applies to the switch-over, so it cannot be combined with --verify or --once")
	case c.Once && c.Pause > 0:
		return errors.New("--pause applies to the switch-over, and --once does not switch over")
	}
	for i, to := range []*mysqlimport.Endpoint{&m.config.Source, &m.config.Target} {
		var err error
		if *to, err = mysqlimport.ParseEndpoint([]string{o.from, o.to}[i]); err != nil {
			return fmt.Errorf("--%s: %w", []string{"from", "to"}[i], err)
		}
		if err := o.logins[i].read(); err != nil {
			return err
		}
		if o.logins[i].file != "" {
			to.User, to.Password = o.logins[i].user, o.logins[i].password
		}
	}
	if m.config.Target.Database != "" {
		return errors.New("--to takes no database name: each database keeps its name")
	}
	return nil
}

// askPassword prompts on the terminal if a server refuses a login without a password.
func askPassword(ctx context.Context, e *mysqlimport.Endpoint, stderr io.Writer) error {
	out, isFile := stderr.(*os.File)
	if e.Password != "" || !isFile {
		return nil
	}
	terminal := sqlshell.NewTerminal(os.Stdin, out, "")
	if terminal == nil || !mysqlimport.IsAccessDenied(mysqlimport.CheckLogin(ctx, e)) {
		return nil
	}
	var err error
	if e.Password, err = terminal.Password(fmt.Sprintf("Password of %s at %s: ", e.User, e.Address)); err == io.EOF {
		return context.Canceled
	}
	return err
}

func (m *mysqlImport) run(ctx context.Context, stdout, stderr io.Writer) int {
	for _, e := range []*mysqlimport.Endpoint{&m.config.Source, &m.config.Target} {
		if err := askPassword(ctx, e, stderr); err != nil {
			return importFailure(err, stderr)
		}
	}
	context.AfterFunc(ctx, func() { signal.Reset(os.Interrupt, syscall.SIGTERM) }) // a second Ctrl-C ends the process
	var p mysqlimport.Progress
	view := newProgressView(stderr)
	m.config.Note = view.note
	announced := false
	state := func() progressState {
		if p.Phase() == mysqlimport.Following && !announced {
			announced = true
			view.note("the copy is complete, and the target follows the source. Stop the writers, then switch over with Ctrl-C")
		}
		return mysqlImportState(&p)
	}
	began := time.Now()
	var err error
	if m.verify {
		var c mysqlimport.Comparison
		view.during(state, func() { c, err = mysqlimport.Verify(ctx, m.config, &p) })
		return summarizeComparison(&c, err, time.Since(began), stdout, stderr)
	}
	var r mysqlimport.Result
	view.during(state, func() { r, err = mysqlimport.Run(ctx, m.config, &p) })
	if r.Databases+r.Accounts > 0 {
		fmt.Fprintf(stdout, "imported %d databases, %d tables with %d rows (%s), %d views and stored programs, and %d accounts, in %s\n",
			r.Databases, r.Tables, r.Rows, console.Bytes(float64(p.Bytes.Load())), r.Programs, r.Accounts, time.Since(began).Round(time.Millisecond))
	}
	switch {
	case err != nil:
		return importFailure(err, stderr)
	case r.Switched:
		fmt.Fprintf(stdout, "switched over: the target has the source's changes up to %s, and no longer follows the source\n", r.Position)
		printWayBack(&r, stdout)
	case r.Position.File != "":
		fmt.Fprintf(stdout, "the copy corresponds to the source's binlog position %s\n", r.Position)
	case r.Databases+r.Accounts == 0:
		fmt.Fprintln(stdout, "the source has nothing to import")
	}
	if len(r.DisabledEvents) > 0 {
		fmt.Fprintf(stdout, "these events do not run, because they were disabled on the source as on any slave: %s\n"+
			"Use ALTER EVENT to enable those that are enabled on the source's master\n", strings.Join(r.DisabledEvents, ", "))
	}
	if r.Unconfirmed || len(r.DisabledEvents) > 0 {
		return exitPartly
	}
	return config.ExitOK
}

func printWayBack(r *mysqlimport.Result, stdout io.Writer) {
	term := "MASTER"
	if r.SourceIs8 {
		term = "SOURCE"
	}
	if at := r.TargetPosition; at.File != "" {
		fmt.Fprintf(stdout, "to allow switching back, the source can follow the target from %s_LOG_FILE='%s', %[1]s_LOG_POS=%[3]d\n", term, at.File, at.Offset)
	}
	if r.TargetGTIDs != "" && r.SourceIs8 {
		fmt.Fprintf(stdout, "before it follows with SOURCE_AUTO_POSITION=1, the source must skip the copy: SET GLOBAL gtid_purged='+%s'\n", r.TargetGTIDs)
	}
}

func mysqlImportState(p *mysqlimport.Progress) progressState {
	switch p.Phase() {
	case mysqlimport.Checking:
		return progressState{activity: "checking", status: "the schema and the accounts"}
	case mysqlimport.Copying:
		return progressState{activity: "copying rows", done: p.Rows.Load(), total: p.RowsExpected.Load()}
	case mysqlimport.Comparing:
		return progressState{activity: "comparing rows", done: p.Rows.Load(), total: p.RowsExpected.Load()}
	case mysqlimport.Pausing:
		return progressState{activity: "switched over", status: "the source is locked; Ctrl-C unlocks it"}
	case mysqlimport.Switching:
		return progressState{activity: "switching over", status: "press Ctrl-C again to exit at once"}
	}
	status := "stopped or disconnected"
	if lag := p.LagSeconds.Load(); lag >= 0 {
		status = fmt.Sprintf("%d s behind", lag)
	} else if lag == mysqlimport.LagConnecting {
		status = "connecting"
	}
	if at := p.Applied.Load(); at != nil {
		status += ", at " + at.String()
	}
	return progressState{activity: "following", status: status}
}

func importFailure(err error, stderr io.Writer) int {
	switch {
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "panda: import interrupted; run it again to start over")
		return exitInterrupted
	case errors.Is(err, mysqlimport.ErrSourceBusy):
		fmt.Fprintln(stderr, "panda: no switch-over: the source still takes writes, and the target goes on following it. "+
			"Run the import again to continue; with --pause, the import itself blocks the writers")
		return exitInterrupted
	}
	fmt.Fprintf(stderr, "panda: import failed: %v%s\n", err, passwordHint(err))
	return config.ExitFailure
}

func passwordHint(err error) string {
	if mysqlimport.IsAccessDenied(err) {
		return " (--from-auth-file and --to-auth-file take a file with user:password)"
	}
	return ""
}

func summarizeComparison(c *mysqlimport.Comparison, err error, took time.Duration, stdout, stderr io.Writer) int {
	switch {
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "panda: comparison interrupted")
		return exitInterrupted
	case err != nil:
		fmt.Fprintf(stderr, "panda: comparison failed: %v%s\n", err, passwordHint(err))
		return config.ExitFailure
	}
	for _, d := range c.Differences {
		fmt.Fprintln(stdout, d)
	}
	at := ""
	if c.Position.File != "" {
		at = " at " + c.Position.String()
	}
	fmt.Fprintf(stdout, "compared %d tables with %d rows%s, in %s: %d differences\n", c.Tables, c.Rows, at, took.Round(time.Millisecond), len(c.Differences))
	if len(c.Differences) > 0 {
		return exitPartly
	}
	return config.ExitOK
}
