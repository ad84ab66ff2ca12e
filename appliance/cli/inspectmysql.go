package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
)

// A mysqlInspector shows one kind of MySQL file.
type mysqlInspector struct {
	use, short, long string
	run              func(f *mysqlFile, l *damageLister) error
}

const inspectDamage = `

Damage is reported in lines that begin with "damaged". --json prints one object per line.
Exit code: 0 no damage, 1 damaged or unreadable, 64 wrong arguments.`

var mysqlInspectors = []mysqlInspector{
	{"ibd FILE [PAGE]", "Show the pages and indexes of an InnoDB table's .ibd file", `Show the file of an InnoDB table: a letter for each page, and each index with its levels, rows
and page fill. With a page number, show that page's bytes and their meaning. Row values are
decoded if the table's .frm file is in the same folder.`, inspectSpace},
	{"ibdata FILE... [PAGE]", "Show the tables, pages and indexes of InnoDB's system tablespace", `Show InnoDB's system tablespace: the tables in its dictionary, a letter for each page, and each
index. Its other files, such as ibdata2, must be in the same folder as ibdata1. With a page
number, show that page's bytes and their meaning.`, inspectSpace},
	{"frm FILE", "Show the definition of a table or view", `Show what a .frm file defines, as SHOW CREATE TABLE would, and how its rows are stored.`, inspectDefinition},
	{"myi FILE [OFFSET]", "Show a MyISAM table's index file", `Show a MyISAM table's state. For each index, show the number of keys, the page fill, and whether
the keys are in order. With an offset, show the bytes of the page at that offset.`, inspectMyISAM},
	{"myd FILE [OFFSET]", "Show a MyISAM table's rows", `Show the number of rows, deleted blocks and split rows in a MyISAM table's data file. With an
offset, show the bytes at that offset.`, inspectMyISAM},
	{"redo FILE [BLOCK]", "Show an InnoDB redo log file", `Show an ib_logfile: its checkpoints and the range of blocks in use. With a block number, show
that block's bytes.`, inspectRedo},
}

// newInspectMySQL returns the subcommands for MySQL's files.
func newInspectMySQL(code *int, stderr io.Writer) (commands []*cobra.Command) {
	for _, in := range mysqlInspectors {
		var o inspectOptions
		c := &cobra.Command{
			Use:   in.use,
			Short: in.short,
			Long:  in.long + inspectDamage,
			Args:  cobra.RangeArgs(1, 2),
			PreRunE: func(_ *cobra.Command, args []string) error {
				if len(args) < 2 {
					return nil
				}
				if _, err := strconv.ParseUint(args[1], 0, 63); err != nil {
					return fmt.Errorf("%q is not a number", args[1])
				}
				return nil
			},
			Run: func(c *cobra.Command, args []string) {
				l := &damageLister{lister: o.lister(c.OutOrStdout())}
				if err := inspectMySQL(args, in.run, l); err != nil {
					fmt.Fprintf(stderr, "panda: inspect: %v\n", err)
					*code = config.ExitFailure
				}
			},
		}
		c.Flags().BoolVar(&o.json, "json", false, "print JSON, one object per line")
		commands = append(commands, c)
	}
	return commands
}

func inspectMySQL(args []string, run func(*mysqlFile, *damageLister) error, l *damageLister) error {
	f, err := openMySQLFile(args)
	if err != nil {
		return err
	}
	err = cmp.Or(run(f, l), l.flush())
	if err == nil && l.count > 0 {
		err = fmt.Errorf("%s: damaged places: %d", args[0], l.count)
	}
	return err
}

// A mysqlFile is the inspected file, and the table that it belongs to.
type mysqlFile struct {
	folder string
	schema string // the folder's own name
	name   string
	place  int64 // the second argument; -1: there is none
	table  *disk.Table
	view   *frm.View
	format frm.Format
	failed error // why the table's definition is not known
}

func openMySQLFile(args []string) (*mysqlFile, error) {
	f := &mysqlFile{place: -1}
	f.folder, f.name = filepath.Split(args[0])
	f.folder = filepath.Clean(f.folder)
	full, err := filepath.Abs(f.folder)
	if err != nil {
		return nil, err
	}
	f.schema = collation.TableName(filepath.Base(full))
	f.format.Personality, _ = datadir.ReadPersonality(filepath.Dir(full)) // the file may be outside a data directory
	if len(args) > 1 {
		if f.place, err = strconv.ParseInt(args[1], 0, 64); err != nil {
			return nil, err
		}
	}
	dir, err := datadir.Open(f.folder, datadir.Options{Force: true})
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	base := strings.TrimSuffix(f.name, filepath.Ext(f.name))
	base, _, _ = strings.Cut(base, "#P#")
	name := datadir.Name{Schema: f.schema, Table: collation.TableName(base), Path: base}
	if f.table, f.failed = dir.Definition(name); errors.Is(f.failed, frm.ErrView) {
		f.view, f.failed = dir.View(name)
	}
	return f, nil
}

// A damageLister is a lister that counts damage.
type damageLister struct {
	*lister
	count int
}

type damageLine struct {
	Type  string `json:"type"`
	Error string `json:"error"`
}

func (l *damageLister) damaged(err error) {
	l.count++
	l.print(damageLine{"damage", err.Error()}, "damaged: %v", err)
}

// A bytesLine describes a range of bytes.
type bytesLine struct {
	Type  string `json:"type"`
	At    int64  `json:"at"`
	Bytes string `json:"bytes"`
	Text  string `json:"text,omitempty"`
}

const hexBytes = 16 // per line

// hex prints a hex dump, with text as the description on its first line.
func (l *damageLister) hex(at int64, data []byte, text string) {
	if len(data) == 0 {
		l.print(bytesLine{"bytes", at, "", text}, "%06x  %-48s %s", at, "", text)
	}
	for len(data) > 0 {
		n := min(hexBytes, len(data))
		l.print(bytesLine{"bytes", at, fmt.Sprintf("%x", data[:n]), text}, "%06x  %-48s %s", at, fmt.Sprintf("% x", data[:n]), cmp.Or(text, printable(data[:n])))
		data, at, text = data[n:], at+int64(n), ""
	}
}

// printable returns bytes as ASCII, with a dot for each unprintable byte.
func printable(data []byte) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '.'
		}
		return r
	}, string(latin1(data)))
}

func latin1(data []byte) []rune {
	runes := make([]rune, len(data))
	for i, b := range data {
		runes[i] = rune(b)
	}
	return runes
}

// inspectDefinition shows a .frm file.
func inspectDefinition(f *mysqlFile, l *damageLister) error {
	switch {
	case f.failed != nil:
		return f.failed
	case f.view != nil:
		text := string(frm.AppendCreateView(nil, f.view, f.schema, collation.TableName(strings.TrimSuffix(f.name, ".frm"))))
		l.print(map[string]any{"type": "view", "create": text}, "%s", text)
		return nil
	}
	t := f.table
	create := f.format.AppendCreate(nil, t, nil)
	l.print(map[string]any{"type": "table", "engine": t.Engine, "version": t.Version, "row_bytes": t.RowLength, "create": string(create)},
		"engine %s, made by version %d, rows of %d bytes in memory\n%s", t.Engine, t.Version, t.RowLength, create)
	for i := range t.Columns {
		c := &t.Columns[i]
		l.print(map[string]any{"type": "column", "name": c.Name, "offset": c.Offset, "bytes": c.Pack, "null_bit": c.NullBit},
			"  %5d  %5d bytes  %s", c.Offset, c.Pack, c.Name)
	}
	return nil
}
