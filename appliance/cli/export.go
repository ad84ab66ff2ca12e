package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/myisam"
)

const exportLong = `Export the tables of a stopped MySQL 5.0 to 5.5 server directly from its files.

DIR is its data directory, any folder that contains tables, or one file of a table. A table
needs only its .frm file and either its .ibd or its .MYD and .MYI files. By default, all
databases except mysql and performance_schema are exported. Further arguments name databases
(db) or tables (db.table, or table alone). Nothing in DIR is changed.

SQL output is what mysqldump would write, and can be loaded with the mysql client. It creates
databases, tables, triggers and views; for whole databases, it also creates procedures,
functions and events. CSV and JSON (one object per line) contain only rows, in UTF-8. All
formats write binary data as 0x…. With --output FOLDER, each table goes to its own file in
FOLDER. Tables are exported in parallel, one per processor. The name of an incomplete
file ends in .part, unless --force has only skipped damage in it.

Exit code: 0 everything was written, 1 something could not be read or written, 64 wrong arguments.`

// exportOptions are the flags of `panda export`.
type exportOptions struct {
	format string
	output string
	force  bool
	mark   bool
}

// errUsage marks an error in the command line.
var errUsage = errors.New("wrong arguments")

func newExport(code *int, stderr io.Writer) *cobra.Command {
	var o exportOptions
	c := &cobra.Command{
		Use:     "export DIR [db[.table]]...",
		Short:   "Export the tables in a MySQL data directory as SQL, CSV or JSON",
		Long:    exportLong,
		Example: "  panda export /var/lib/mysql | mysql -h new-server\n  panda export /var/lib/mysql shop.orders --format csv > orders.csv",
		Args:    cobra.MinimumNArgs(1),
		Run: func(c *cobra.Command, args []string) {
			if err := o.run(args[0], args[1:], c.OutOrStdout(), stderr); err != nil {
				said := map[string]bool{} // print each line once, even if the error affects all tables
				for _, line := range strings.Split(err.Error()+o.advice(err), "\n") {
					if !said[line] {
						fmt.Fprintf(stderr, "panda: export: %s\n", line)
					}
					said[line] = true
				}
				*code = config.ExitFailure
				if errors.Is(err, errUsage) {
					*code = config.ExitUsage
				}
			}
		},
	}
	f := c.Flags()
	f.StringVar(&o.format, "format", "sql", "sql, csv or json (one object per line)")
	f.StringVarP(&o.output, "output", "o", "", "write one file per table into this folder (default: standard output)")
	f.BoolVar(&o.force, "force", false, "read files even if they are damaged or were not closed cleanly")
	f.BoolVar(&o.mark, "bom", false, "make CSV safe for spreadsheets: write a byte order mark, and put ' before text that begins with = + - or @")
	complete(c, "format", "sql", "csv", "json")
	if err := c.MarkFlagDirname("output"); err != nil {
		panic("BUG: cli: " + err.Error())
	}
	return c
}

// advice returns an extra line with advice about an error.
func (o *exportOptions) advice(err error) string {
	switch {
	case errors.Is(err, myisam.ErrDefinition):
		return "\nput back the .frm and .MYI files that belong to this table"
	case o.force:
	case errors.Is(err, myisam.ErrOpen): // restarting the server is not enough to close the table
		return "\nstart that server, run mysqlcheck --all-databases, and stop it; or read its files as they are, with --force: rows may be missing or old"
	case errors.Is(err, innodb.ErrPrepared):
		return "\nor read the files as they are, with --force: the uncommitted changes are then included"
	case errors.Is(err, innodb.ErrUnclean):
		return "\nstart that server once, and stop it; or read its files as they are, with --force: rows may be missing or old"
	case datadir.IsDamage(err):
		return "\n--force skips the damaged parts and exports the rest"
	}
	return ""
}

func (o *exportOptions) run(path string, args []string, stdout, stderr io.Writer) error {
	if !slices.Contains([]string{"sql", "csv", "json"}, o.format) {
		return fmt.Errorf("%w: --format must be sql, csv or json, not %q", errUsage, o.format)
	}
	folder, schema, table, err := exportPath(path)
	if err != nil {
		return err
	}
	if table != "" && len(args) > 0 {
		return fmt.Errorf("%w: %s is the file of a single table, so no table name can follow it", errUsage, path)
	}
	var lost atomic.Int64
	dir, err := datadir.Open(folder, datadir.Options{Force: o.force, Damaged: func(err error) {
		if lost.Add(1) <= lostShown {
			fmt.Fprintf(stderr, "panda: skipped: %v\n", err)
		}
	}})
	if err != nil {
		return err
	}
	defer dir.Close()
	var chosen *exportChoice
	if table == "" {
		chosen, err = chooseExport(dir, schema, args)
	} else {
		chosen, err = chooseTable(dir, schema, table)
	}
	if err != nil {
		return err
	}
	if o.force {
		if err := dir.Unclean(); err != nil {
			fmt.Fprintf(stderr, "panda: rows may be missing, old, or not committed: %v\n", err)
		}
	}
	e, err := newExporter(o, chosen)
	if err != nil {
		return err
	}
	if o.output == "" && o.format != "sql" && len(e.tables) != 1 {
		return fmt.Errorf("%w: %d tables: name one table, or use --output to write all of them into a folder", errUsage, len(e.tables))
	}
	if o.format == "sql" && slices.ContainsFunc(e.tables, func(t exportTable) bool { return dir.LacksDictionary(t.table) }) {
		fmt.Fprintln(stderr, "panda: the InnoDB tables are exported without their foreign keys, which are in ibdata1")
	}
	show := e.showProgress(stderr)
	if o.output != "" {
		err = e.toFolder(o.output)
	} else {
		err = e.toStream(stdout)
	}
	show.end()
	if n := lost.Load(); n > 0 {
		err = errors.Join(err, fmt.Errorf("%d damaged places were skipped; rows may be missing", n))
	}
	return err
}

// lostShown is the maximum number of damaged places that are listed.
const lostShown = 100

// exportPath splits a path into the folder to read, and the database and table that it names.
func exportPath(path string) (folder, schema, table string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", "", "", err
	}
	if !info.IsDir() {
		if sharedFile.MatchString(filepath.Base(path)) {
			return filepath.Dir(path), "", "", nil
		}
		file := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
		file, _, _ = strings.Cut(file, "#P#") // a partition's file selects its table
		if !hasDefinition(filepath.Dir(path), file) {
			return "", "", "", fmt.Errorf("%s: the table's definition, %s.frm, is not in the same folder", path, file)
		}
		table = collation.TableName(file)
		path = filepath.Dir(path)
	}
	full, err := filepath.Abs(path)
	if err != nil || !inDataDirectory(full) {
		return path, "", table, err
	}
	return filepath.Dir(full), collation.TableName(filepath.Base(full)), table, nil // the database's tables may have their rows in ibdata1
}

// hasDefinition reports whether a table's .frm file is in a folder, ignoring case.
func hasDefinition(folder, file string) bool {
	files, err := os.ReadDir(folder)
	return err != nil || slices.ContainsFunc(files, func(f os.DirEntry) bool { return strings.EqualFold(f.Name(), file+".frm") })
}

// inDataDirectory reports whether a folder is a database within a complete data directory.
func inDataDirectory(folder string) bool {
	_, err := os.Stat(filepath.Join(filepath.Dir(folder), "ibdata1"))
	own, _ := filepath.Glob(filepath.Join(folder, "ibdata*"))
	return err == nil && len(own) == 0
}
