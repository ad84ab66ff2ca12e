package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
)

const restoreLong = `Restore a backup that panda backup has written, or an archive (archive.folder).
Name one destination:

--data DIR           keys and tables, into a new or empty folder for panda serve --data DIR
--mysql-datadir DIR  tables, into a new or empty data directory for panda or MySQL 5.5
--live               keys, into the running node on this host, or into its cluster;
                     the number of nodes may differ from the backup's

An archive needs --until: a time ("2026-05-01 14:30:00" in this host's zone, or RFC 3339),
or end. Keys, tables and users are restored as they were when that second began.

With a backup, --until applies the server's binary log to the tables. Its value is a time, a
position (bin.000007:1234), or end. With a time, the replay stops before the first transaction
at or after that time. Keys stay as they were at the backup.

The restore fails if the backup is damaged or incomplete, the log has a gap, or the
destination has data. It also fails if the result might differ from the server's data,
unless you pass --allow-inexact.

Exit code: 0 done, 1 failed, 64 wrong arguments, 130 interrupted.`

// restoreOptions are the flags of `panda restore`.
type restoreOptions struct {
	data, mysqlDataDir string
	live, overwrite    bool
	inexact            bool
	only               string
	until, binlogDir   string
	node               nodeChoice
	destination        backup.Destination
}

func newRestore(code *int, stderr io.Writer) *cobra.Command {
	var o restoreOptions
	c := &cobra.Command{
		Use:   "restore (BACKUP | ARCHIVE) (--data DIR | --mysql-datadir DIR | --live)",
		Short: "Restore a backup or an archive into a new folder, or its keys into a running node or cluster",
		Long:  restoreLong,
		Example: "  panda restore /backups/2026-05-01 --data /var/lib/panda/panda-data\n  panda restore /backups/2026-05-01 --live\n" +
			`  panda restore /var/lib/panda-archive --data /var/lib/panda/panda-data --until "2026-05-01 14:29:00"`,
		Args: cobra.ExactArgs(1),
		PreRunE: func(_ *cobra.Command, args []string) error {
			return cmp.Or(checkDirectoryArgument(args[0]), o.check(args[0]))
		},
		Run: func(c *cobra.Command, args []string) {
			*code = runWithProgress(c, stderr, "not restored", func(ctx context.Context, p *backup.Progress, note func(string)) (string, error) {
				if a, err := backup.OpenArchive(args[0]); err == nil {
					return o.restoreArchive(ctx, a, p, note)
				} else if isArchive(args[0]) {
					return "", err
				}
				b, err := backup.Open(args[0])
				if err != nil {
					return "", err
				}
				if o.live {
					return o.restoreLive(ctx, b, p, note)
				}
				return o.restoreFiles(ctx, b, p, note)
			})
		},
	}
	f := c.Flags()
	f.StringVar(&o.data, "data", "", "restore keys and tables into this new data folder")
	f.StringVar(&o.mysqlDataDir, "mysql-datadir", "", "restore the tables into this new MySQL data directory")
	f.BoolVar(&o.live, "live", false, "restore the keys into the running node or its cluster")
	f.BoolVar(&o.overwrite, "overwrite", false, "with --live: replace keys of the same names, and keep the others")
	f.StringVar(&o.until, "until", "", "replay the logs up to this time, FILE:POSITION, or end")
	f.StringVar(&o.binlogDir, "binlog-dir", "", "directory of the binary log files (default: where the server kept them)")
	f.BoolVar(&o.inexact, "allow-inexact", false, "warn instead of failing if the result may differ from the server's data")
	complete(c, "until", "end")
	onlyFlag(c, &o.only)
	o.node.flags(c)
	if err := errors.Join(c.MarkFlagDirname("data"), c.MarkFlagDirname("binlog-dir"), c.MarkFlagDirname("mysql-datadir")); err != nil {
		panic("BUG: cli: " + err.Error())
	}
	return c
}

// isArchive reports whether a directory is meant to be an archive, although it may be damaged.
func isArchive(dir string) bool {
	_, err := backup.OpenArchive(dir)
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.ENOTDIR)
}

func (o *restoreOptions) check(source string) error {
	archive := isArchive(source)
	parts, err := parseParts(o.only)
	o.destination = backup.Destination{Dir: o.data + o.mysqlDataDir, TablesOnTop: o.mysqlDataDir != "", Parts: parts, Inexact: o.inexact,
		OwnerOfParent: filepath.Base(o.data) == config.PersistFolder}
	switch {
	case err != nil:
		return err
	case o.data != "" && o.mysqlDataDir != "" || o.live == (o.destination.Dir != ""):
		return errors.New("name one destination: --data DIR, --mysql-datadir DIR or --live")
	case !o.live && o.overwrite:
		return errors.New("--overwrite requires --live; a directory is never overwritten, so move the old one away")
	case !o.live && o.node.isGiven():
		return errors.New("--pid and --pid-file require --live")
	case o.live && !parts.Keys:
		return errors.New("--live restores keys; tables are restored into a directory")
	case archive && (o.until == "" || logPosition.MatchString(o.until) || o.binlogDir != ""):
		return errors.New("an archive needs --until with a time or with end, and does not take --binlog-dir")
	case o.live && o.until != "" && !archive:
		return errors.New("--until replays the binary log, which has no keys")
	case o.until == "" && o.binlogDir != "":
		return errors.New("--binlog-dir needs --until; --until end replays the whole log")
	case o.until != "":
		o.destination.Replay, err = parseUntil(o.until, o.binlogDir)
	}
	return err
}

var logPosition = regexp.MustCompile(`^([^/]+\.\d{6,}):(\d{1,18})$`)

func parseUntil(text, dir string) (*backup.Replay, error) {
	r := &backup.Replay{Dir: dir}
	if m := logPosition.FindStringSubmatch(text); m != nil {
		r.Position.File = m[1]
		r.Position.Offset, _ = strconv.ParseUint(m[2], 10, 64) // the pattern admits only numbers that fit
		return r, nil
	}
	for _, layout := range []string{time.DateTime, timeLayout, time.RFC3339, "2006-01-02T15:04:05", "2006-01-02 15:04"} {
		if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			if wall := t.Format(layout); wall == t.Add(time.Hour).Format(layout) || wall == t.Add(-time.Hour).Format(layout) {
				return nil, fmt.Errorf("%s occurs twice in this host's zone; add the offset, as in %s", text, t.Format(time.RFC3339))
			}
			r.Time = t.Truncate(time.Second) // the log's precision
			return r, nil
		}
	}
	if text != "end" {
		return nil, fmt.Errorf(`--until must be a time such as "2026-05-01 14:30:00", a position such as bin.000007:1234, or end; not %q`, text)
	}
	return r, nil
}

var loginAdvice = map[string]string{
	"Redis":    "Set requirepass or the ACL users in the file that redis.config names.",
	"memcache": "Set memcache.auth_file or memcache.sasl.",
}

func (o *restoreOptions) restoreLive(ctx context.Context, b *backup.Backup, p *backup.Progress, note func(string)) (string, error) {
	dial, err := o.node.dialer()
	if err != nil {
		return "", err
	}
	r, err := b.RestoreLive(ctx, dial, o.overwrite, o.inexact, p)
	if err != nil {
		return "", err
	}
	if b.Tables != nil && o.only == "" {
		note("the backup also has tables; restore them with --mysql-datadir DIR")
	}
	return describeLive(&r, b.Time, note)
}

func describeLive(r *backup.Restored, asOf time.Time, note func(string)) (string, error) {
	for _, protocol := range r.Unprotected {
		note("WARNING: " + protocol + " needed a login when the backup was taken, and needs none here: any client can use the keys. " + loginAdvice[protocol])
	}
	for _, warning := range r.Warnings {
		note(warning)
	}
	if r.Evicted > 0 {
		return "", fmt.Errorf("the node has too little memory: %d keys were sent, and %d were evicted meanwhile", r.Keys, r.Evicted)
	}
	return fmt.Sprintf("restored %d keys as of %s\n", r.Keys, asOf.Local().Format(timeLayout)), nil
}

func (o *restoreOptions) restoreArchive(ctx context.Context, a *backup.Archive, p *backup.Progress, note func(string)) (string, error) {
	if o.live {
		dial, err := o.node.dialer()
		if err != nil {
			return "", err
		}
		r, err := a.RestoreLive(ctx, o.destination.Replay.Time, dial, o.overwrite, o.inexact, p)
		if err != nil {
			return "", err
		}
		return describeLive(&r, r.KeysTime, note)
	}
	r, err := a.Restore(ctx, o.destination, p)
	if err != nil {
		return "", err
	}
	var parts []string
	if !r.KeysTime.IsZero() {
		parts = append(parts, "the keys as of "+r.KeysTime.Local().Format(timeLayout))
	}
	if r.Tables {
		parts = append(parts, "the tables as of "+r.TablesTime.Local().Format(timeLayout))
	}
	return fmt.Sprintf("restored %s into %s\n%s", strings.Join(parts, " and "), o.destination.Dir, o.describe(&r, note)), nil
}

func (o *restoreOptions) restoreFiles(ctx context.Context, b *backup.Backup, p *backup.Progress, note func(string)) (string, error) {
	r, err := b.Restore(ctx, o.destination, p)
	if err != nil {
		return "", err
	}
	if o.destination.TablesOnTop && b.Keys != nil && o.only == "" {
		note("the backup also has keys; restore them with --data DIR or --live")
	}
	return fmt.Sprintf("restored the backup of %s into %s\n%s", b.Time.Local().Format(timeLayout), o.destination.Dir, o.describe(&r, note)), nil
}

// describe says what a restored directory holds, and how to serve it.
func (o *restoreOptions) describe(r *backup.Restored, note func(string)) string {
	to := o.destination
	for _, text := range r.Warnings {
		note(text)
	}
	var s strings.Builder
	start := "panda serve --data " + to.Dir
	if to.TablesOnTop {
		start = "panda mysqld --datadir=" + to.Dir
	} else if r.Tables {
		start += " --mysql"
	}
	if r.Keys > 0 {
		memory := max(r.KeyBytes+r.KeyBytes/2, r.NodeBytes) // with the default limit, the node would evict keys right after loading them
		start += fmt.Sprintf(" --memory %dMB", (memory+1<<20-1)>>20)
		fmt.Fprintf(&s, "  keys     %d, which take about %s of memory\n", r.Keys, console.Bytes(float64(r.KeyBytes)))
	}
	if r.Users {
		fmt.Fprintf(&s, "  users    Redis's users are in %s; set it as aclfile in the file that redis.config names\n", filepath.Join(to.Dir, backup.UsersFile))
	}
	if r.Tables {
		fmt.Fprintf(&s, "  tables   %s\n", console.Bytes(float64(r.TableBytes)))
	}
	if r.Shards > 0 {
		fmt.Fprintf(&s, "  shards  %d besides the home shard\n", r.Shards)
		note("the spread databases are served once the node has --cluster-listen and you run panda cluster init --mysql")
	}
	if r.FoldsNames {
		note("the tables need lower_case_table_names=1")
	}
	if r.Tables && to.Replay != nil {
		fmt.Fprintf(&s, "  replayed %d transactions, up to %s", r.Replayed.Transactions, r.Replayed.Position)
		if r.Replayed.Transactions > 0 {
			fmt.Fprintf(&s, "; the last is from %s", r.Replayed.Last.Format(timeLayout))
		}
		s.WriteByte('\n')
	}
	for _, protocol := range r.Unprotected {
		note("WARNING: " + protocol + " needed a login, but a backup does not contain the passwords. Without your configuration, any client can use the keys. " + loginAdvice[protocol])
	}
	if len(r.Unprotected) > 0 {
		fmt.Fprintf(&s, "start it with the configuration that has the passwords: %s --config FILE\n", start)
	} else {
		fmt.Fprintf(&s, "start it with your configuration, or with: %s\n", start)
	}
	return s.String()
}
