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

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
)

const backupLong = `Copy a running node into the directory TARGET, which must be new or empty. The backup holds
the keys and MySQL's tables, accounts and binlog position, all from the same moment. Clients
can continue to write. In a cluster, the backup holds the keys of all nodes and all MySQL
shards. If this node does not serve the cluster's tables, its own tables are copied instead.

Run it on the node's host, as root or as the node's user. It works for panda serve, and for
panda running as memcached, redis-server or mysqld. Configuration files are not copied.

--verify checks every file and InnoDB page of an existing backup against its checksum, and
needs no node. For an archive, it also prints the time ranges that can be restored and the
gaps between them. To do so, it replays a statement-based binary log on a copy of the tables
in $TMPDIR or /var/tmp.

Exit code: 0 done, 1 failed or damaged, 2 --verify has found no damage, but the archive has
gaps or the backup may be outdated, 64 wrong arguments, 130 interrupted.`

const exitGaps = 2

func (n *nodeChoice) dialer() (backup.Dialer, error) {
	pid, err := n.find(appliance.BackupNodes)
	return func() (net.Conn, error) { return appliance.DialBackup(pid) }, err
}

func onlyFlag(c *cobra.Command, only *string) {
	c.Flags().StringVar(only, "only", "", "keys or tables (default: both)")
	complete(c, "only", "keys", "tables")
}

func parseParts(only string) (backup.Parts, error) {
	if only != "" && only != "keys" && only != "tables" {
		return backup.Parts{}, fmt.Errorf("--only must be keys or tables, not %q", only)
	}
	return backup.Parts{Keys: only != "tables", Tables: only != "keys"}, nil
}

// checkDirectoryArgument rejects an argument that looks like a remote location.
func checkDirectoryArgument(dir string) error {
	if dir == "" || dir == "-" || strings.Contains(dir, "://") {
		return fmt.Errorf("a backup must be a directory on this host, and %q is not", dir)
	}
	return nil
}

func newBackup(code *int, stderr io.Writer) *cobra.Command {
	var node nodeChoice
	var only string
	var parts backup.Parts
	var verify bool
	c := &cobra.Command{
		Use:     "backup TARGET",
		Short:   "Copy the keys and tables of a running node or cluster, or verify such a copy",
		Long:    backupLong,
		Example: "  panda backup /backups/$(date +%F)\n  panda backup --verify /backups/2026-05-01",
		Args:    cobra.ExactArgs(1),
		PreRunE: func(_ *cobra.Command, args []string) (err error) {
			if verify && (node.isGiven() || only != "") {
				return errors.New("--verify checks a whole existing backup, and takes no other flag")
			}
			parts, err = parseParts(only)
			return errors.Join(err, checkDirectoryArgument(args[0]))
		},
		Run: func(c *cobra.Command, args []string) {
			if verify {
				*code = runVerify(c, stderr, args[0])
				return
			}
			*code = runWithProgress(c, stderr, "no backup", func(ctx context.Context, p *backup.Progress, note func(string)) (string, error) {
				return takeBackup(ctx, &node, args[0], parts, p, note)
			})
		},
	}
	c.Flags().BoolVar(&verify, "verify", false, "check the existing backup TARGET")
	onlyFlag(c, &only)
	node.flags(c)
	return c
}

// runWithProgress runs an operation that Ctrl-C cancels, prints its summary or error, and returns the exit code.
func runWithProgress(c *cobra.Command, stderr io.Writer, failure string, operation func(context.Context, *backup.Progress, func(string)) (string, error)) int {
	ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var p backup.Progress
	var summary string
	var err error
	view := newProgressView(stderr)
	view.during(func() progressState {
		s := progressState{activity: p.Activity(), done: p.Done.Load(), total: p.Total.Load(), inBytes: true}
		if s.total == 0 {
			s.status = "working"
		}
		return s
	}, func() { summary, err = operation(ctx, &p, view.note) })
	io.WriteString(c.OutOrStdout(), summary)
	if err == nil {
		return config.ExitOK
	}
	for line := range strings.Lines(strings.Replace(err.Error(), context.Canceled.Error(), "interrupted", 1) + "\n") {
		fmt.Fprintf(stderr, "panda: %s: %s", failure, line)
	}
	if errors.Is(err, context.Canceled) {
		return exitInterrupted
	}
	return config.ExitFailure
}

func takeBackup(ctx context.Context, node *nodeChoice, dir string, parts backup.Parts, p *backup.Progress, note func(string)) (string, error) {
	began := time.Now()
	dial, err := node.dialer()
	if err != nil {
		return "", err
	}
	m, err := backup.Take(ctx, dial, dir, parts, p, note)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("backup written to %s in %s\n%s", dir, time.Since(began).Round(time.Millisecond), describeBackup(m)), nil
}

func runVerify(c *cobra.Command, stderr io.Writer, dir string) int {
	if !isArchive(dir) {
		return verifyBackup(c, stderr, dir)
	}
	var found backup.Findings
	code := runWithProgress(c, stderr, "the archive is not intact", func(ctx context.Context, p *backup.Progress, _ func(string)) (string, error) {
		a, err := backup.OpenArchive(dir)
		if err == nil {
			found, err = a.Verify(ctx, p)
		}
		if err != nil {
			return "", err
		}
		return describeArchive(dir, &found), nil
	})
	if code == config.ExitOK && len(found.Gaps) > 0 {
		return exitGaps
	}
	return code
}

func verifyBackup(c *cobra.Command, stderr io.Writer, dir string) int {
	var warnings []string
	code := runWithProgress(c, stderr, "the backup is not usable", func(ctx context.Context, p *backup.Progress, _ func(string)) (string, error) {
		b, err := backup.Open(dir)
		if err == nil {
			err = b.Verify(ctx, p)
		}
		if err != nil {
			return "", err
		}
		if warnings = b.Warnings(); len(warnings) > 0 {
			return fmt.Sprintf("%s has no damaged file, but may be outdated\n%s%s\n", dir, describeBackup(&b.Manifest), strings.Join(warnings, "\n")), nil
		}
		return fmt.Sprintf("%s is intact\n%s", dir, describeBackup(&b.Manifest)), nil
	})
	if len(warnings) > 0 {
		return exitGaps
	}
	return code
}

func describeArchive(dir string, found *backup.Findings) string {
	var s strings.Builder
	if len(found.Gaps) == 0 {
		fmt.Fprintf(&s, "%s is intact, and can be restored to these times:\n", dir)
	} else {
		fmt.Fprintf(&s, "%s has no damaged file, and covers these times:\n", dir)
	}
	for _, period := range found.Periods {
		fmt.Fprintf(&s, "  %-8s %s\n", period.Part, period)
	}
	if len(found.Gaps) > 0 {
		s.WriteString("but a restore to these times is refused:\n")
	}
	for _, gap := range found.Gaps {
		fmt.Fprintf(&s, "  %-8s %s: %s\n", gap.Part, gap.Period, gap.Reason)
	}
	return s.String()
}

func describeBackup(m *backup.Manifest) string {
	var b strings.Builder
	fmt.Fprintf(&b, "  time     %s\n", m.Time.Local().Format(timeLayout))
	if m.Keys != nil {
		var keys, bytes int64
		for _, n := range m.Keys.Nodes {
			keys, bytes = keys+n.Scanned, bytes+backup.Size(n.Files)
		}
		fmt.Fprintf(&b, "  keys     about %d, %s", keys, console.Bytes(float64(bytes)))
		if len(m.Keys.Nodes) > 1 {
			fmt.Fprintf(&b, ", of %d nodes", len(m.Keys.Nodes))
		}
		b.WriteByte('\n')
		if len(m.Keys.Logins) > 0 {
			fmt.Fprintf(&b, "  logins   needed for %s: keep your configuration, too\n", strings.Join(m.Keys.Logins, " and "))
		}
	}
	if t := m.Tables; t != nil {
		fmt.Fprintf(&b, "  tables   %s\n", console.Bytes(float64(backup.Size(t.Files))))
		if len(m.Shards) > 0 {
			fmt.Fprintf(&b, "  shards  %d besides the home shard, %s; each was copied at a different moment\n", len(m.Shards), console.Bytes(float64(backup.Size(m.ShardFiles()))))
		}
		if t.Binlog != nil {
			fmt.Fprintf(&b, "  binlog   %s\n", t.Binlog)
		}
		if t.Master != nil {
			fmt.Fprintf(&b, "  master   applied up to %s\n", t.Master)
			if len(m.Shards) > 0 {
				b.WriteString("           WARNING: spread databases may have later changes, which a slave that starts there would repeat\n")
			}
		}
		if t.PartlyApplied {
			b.WriteString("           WARNING: the tables may have a part of the master's next transaction, which a slave would repeat\n")
		}
	}
	return b.String()
}

const timeLayout = "2006-01-02 15:04:05 -07:00"
