package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
)

const checkLong = `Verify the files of a stopped MySQL or panda server.

DIR is its data directory. By default, the command checks every table and InnoDB's system
tablespace. Further arguments limit it to the named databases (db) or tables (db.table).

For InnoDB, it checks the checksum of every page in use, every B-tree and long value, the
lists of free and used pages, and that each index matches the rows. For MyISAM, it checks the
rows, their checksum, each index, and the lists of deleted rows and free pages. For CSV and
ARCHIVE, it checks every row. It reports data whose .frm file is missing, and missing or damaged
trigger files. It also lists tables that MySQL 5.5 cannot open because they use a feature of
MySQL 5.6 or 5.7.

Nothing is changed, except that --repair rebuilds damaged MyISAM tables from the rows that
can be read. It keeps each old data file as TABLE-TIME.BAK.

Exit code: 0 intact or repaired, 1 damage found, 64 wrong arguments.`

// problemsShown limits the number of problems printed for one table.
const problemsShown = 10

func newCheck(code *int, stderr io.Writer) *cobra.Command {
	var repair bool
	c := &cobra.Command{
		Use:     "check DIR [db[.table]]...",
		Short:   "Verify the tables in a MySQL data directory, and repair MyISAM tables",
		Long:    checkLong,
		Example: "  panda check /var/lib/mysql\n  panda check /var/lib/mysql shop.log --repair",
		Args:    cobra.MinimumNArgs(1),
		Run: func(c *cobra.Command, args []string) {
			run := &checkRun{repair: repair, out: c.OutOrStdout(), view: newProgressView(stderr)}
			if err := run.checkDirectory(args[0], args[1:]); err != nil {
				fmt.Fprintf(stderr, "panda: check: %v\n", err)
				*code = config.ExitFailure
				if errors.Is(err, errUsage) {
					*code = config.ExitUsage
				}
			}
		},
	}
	c.Flags().BoolVar(&repair, "repair", false, "rebuild damaged MyISAM tables")
	return c
}

// A checkRun is one execution of `panda check`.
type checkRun struct {
	repair  bool
	out     io.Writer
	view    *progressView
	dir     *datadir.Dir
	checker *datadir.Checker
	done    atomic.Int64 // bytes

	problems []error // of the current table
	more     int     // the number of problems beyond problemsShown
	tables   int
	damaged  int
	repaired int
}

func (r *checkRun) noteDamage(err error) {
	if len(r.problems) < problemsShown {
		r.problems = append(r.problems, err)
	} else {
		r.more++
	}
}

func (r *checkRun) print(format string, args ...any) {
	r.view.mu.Lock()
	defer r.view.mu.Unlock()
	r.view.clear()
	fmt.Fprintf(r.out, format+"\n", args...)
}

// printProblems prints and clears the recorded problems, and reports whether there were any.
func (r *checkRun) printProblems(name string) bool {
	any := len(r.problems) > 0
	if any {
		r.print("%s: DAMAGED", name)
	}
	for _, err := range r.problems {
		r.print("  %v", err)
	}
	if r.more > 0 {
		r.print("  and %d more", r.more)
	}
	r.problems, r.more = nil, 0
	return any
}

func (r *checkRun) checkDirectory(path string, args []string) (err error) {
	folder, schema, table, err := exportPath(path)
	if err != nil {
		return err
	}
	if r.dir, err = datadir.Open(folder, datadir.Options{Force: true, Damaged: r.noteDamage}); err != nil {
		return err
	}
	defer r.dir.Close()
	if err := r.dir.Unclean(); errors.Is(err, datadir.ErrRunning) {
		return errors.New("a server is running on this directory; stop it, or use CHECK TABLE")
	} else if errors.Is(err, innodb.ErrPrepared) {
		return err
	} else if err != nil && !datadir.IsDamage(err) {
		return fmt.Errorf("%w; start the server once and stop it, which recovers the files", err)
	} else if err != nil {
		r.noteDamage(err)
	}
	everything := len(args) == 0 && schema == "" && table == ""
	var names, schemas []datadir.Name
	switch {
	case everything:
		if schemas, err = r.dir.SchemaNames(); err == nil {
			names, err = r.dir.Tables("")
		}
	case table != "" && len(args) > 0:
		err = fmt.Errorf("%w: %s is the file of a single table, so no table name can follow it", errUsage, path)
	default:
		var chosen *exportChoice
		if table == "" {
			chosen, err = chooseExport(r.dir, schema, args)
		} else {
			chosen, err = chooseTable(r.dir, schema, table)
		}
		if err == nil {
			names, schemas = chosen.tables, chosen.schemas
		}
	}
	lost, failed := r.dir.FindLosses(schemas, everything)
	if len(lost.Orphans)+len(lost.Schemas) > 0 && errors.Is(err, datadir.ErrNoTables) {
		err = nil
	}
	if err = cmp.Or(err, failed); err == nil {
		r.checker, err = r.dir.NewChecker(func(bytes int64) { r.done.Add(bytes) })
	}
	if err != nil {
		return err
	}
	system := r.printProblems("InnoDB's dictionary")
	total := r.dir.FileBytes(func(path string) bool {
		return everything || slices.ContainsFunc(names, func(n datadir.Name) bool { return n.Path == path })
	})
	r.view.during(func() progressState {
		return progressState{activity: "checking", done: r.done.Load(), total: total, inBytes: true}
	}, func() {
		for _, n := range names {
			r.checkTable(n)
		}
		for _, o := range lost.Orphans {
			r.noteDamage(o)
			r.printProblems(o.String())
			r.tables, r.damaged = r.tables+1, r.damaged+1
		}
		for _, err := range lost.Schemas {
			r.noteDamage(err)
		}
		r.printProblems("databases")
		if everything {
			if err := r.dir.CheckSystemFiles(names); err != nil {
				r.noteDamage(err)
			}
			r.checker.CheckSystem(r.noteDamage)
			system = r.printProblems("InnoDB's system tablespace") || system
		}
	})
	switch {
	case r.damaged > 0:
		return fmt.Errorf("%d of %d tables are damaged; --repair rebuilds MyISAM tables, and `panda export --force` saves the readable rows of any table", r.damaged, r.tables)
	case system:
		return errors.New("InnoDB's system tablespace is damaged; `panda export --force` saves the readable rows")
	case len(lost.Schemas) > 0:
		return errors.New("a database lacks files")
	case r.repaired > 0:
		r.print("%d of %d tables repaired, no damage is left", r.repaired, r.tables)
	default:
		r.print("%d tables, no damage", r.tables)
	}
	return nil
}

func (r *checkRun) checkTable(n datadir.Name) {
	t, err := r.dir.Definition(n)
	if errors.Is(err, frm.ErrView) {
		if _, err = r.dir.View(n); err == nil {
			return
		}
	}
	r.tables++
	for _, file := range r.checker.CheckTriggers(n, r.noteDamage) {
		r.print("%s: %s is missing; panda writes it again when it starts", n, file)
	}
	rows, status := int64(0), "ok"
	if err != nil {
		r.noteDamage(err)
	} else {
		rows = r.checker.CheckTable(t, r.noteDamage)
	}
	if r.printProblems(n.String()) {
		if r.damaged++; !r.repair || t == nil {
			return
		}
		notes, err := r.checker.Repair(t)
		for _, note := range notes {
			r.print("  %s", note)
		}
		if err != nil {
			r.print("  not repaired: %v", err)
			return
		}
		r.checker.CheckTriggers(n, r.noteDamage)
		if rows = r.checker.CheckTable(t, r.noteDamage); r.printProblems(n.String() + ", after the repair") {
			return
		}
		r.damaged, r.repaired, status = r.damaged-1, r.repaired+1, "repaired"
	}
	later := ""
	// MySQL 5.5 never opens a directory that records another personality.
	if features := frm.LaterFeatures(t); len(features) > 0 && !r.dir.Personality().IsRecorded() {
		later = "; MySQL 5.5 cannot open it: " + strings.Join(features, ", ")
	}
	r.print("%s: %s, %d rows%s", n, status, rows, later)
}
