package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"github.com/pandabeardb/panda/appliance/sqlshell"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/partitions"
)

// An exporter writes tables. Its methods may be called by several goroutines.
type exporter struct {
	dir    *datadir.Dir
	o      *exportOptions
	tables []exportTable
	parts  []exportPart // everything to write, in an order in which a server can load it
	broken error        // definitions that are lost or could not be read

	done atomic.Int64 // bytes of the tables' files
}

// An exportPart is a unit of output that gets its own file.
type exportPart struct {
	file  string // without the extension
	write func(*exportStream) error
}

type exportTable struct {
	name  datadir.Name
	table *disk.Table
}

func newExporter(o *exportOptions, chosen *exportChoice) (*exporter, error) {
	e := &exporter{dir: chosen.dir, o: o, broken: findLosses(chosen)}
	var views []exportView
	filled := map[string]bool{} // the databases that have tables or views
	for _, name := range chosen.tables {
		filled[name.Schema] = true
		t, err := e.dir.Definition(name)
		switch {
		case errors.Is(err, frm.ErrView):
			v, err := e.dir.View(name)
			if err != nil {
				e.broken = errors.Join(e.broken, err)
			} else {
				views = append(views, exportView{name, v})
			}
		case err != nil:
			e.broken = errors.Join(e.broken, err)
		default:
			e.tables = append(e.tables, exportTable{name, t})
		}
	}
	sql := o.format == "sql"
	if sql {
		for _, s := range chosen.schemas {
			if !filled[s.Schema] {
				e.add(s.Schema, func(out *exportStream) error { return e.use(out, s) })
			}
		}
	}
	for i := range e.tables {
		t := &e.tables[i]
		e.add(t.name.String(), func(out *exportStream) error { return e.table(out, t) })
	}
	if sql {
		e.broken = errors.Join(e.broken, e.addPrograms(chosen))
		for _, v := range sortViews(views, chosen.tables) { // views come after the programs, because a view may call a function
			e.add(v.name.String(), func(out *exportStream) error { return e.view(out, &v) })
		}
	}
	switch {
	case len(e.parts) > 0:
	case e.broken != nil:
		return nil, e.broken
	case len(views) > 0:
		return nil, fmt.Errorf("%w: %s is a view, which only --format sql can export", errUsage, views[0].name)
	default:
		return nil, datadir.ErrNoTables
	}
	return e, nil
}

// findLosses returns an error if the chosen databases have data that the export cannot list.
func findLosses(chosen *exportChoice) error {
	lost, err := chosen.dir.FindLosses(chosen.schemas, chosen.unnamed)
	for _, o := range lost.Orphans {
		err = errors.Join(err, o)
	}
	return errors.Join(err, errors.Join(lost.Schemas...))
}

func (e *exporter) add(file string, write func(*exportStream) error) {
	e.parts = append(e.parts, exportPart{file, write})
}

// toStream writes the parts in order to one stream. SQL has a first and a last comment, by which a reader recognizes an
// incomplete export.
func (e *exporter) toStream(w io.Writer) error {
	out := e.stream(w)
	if e.o.format == "sql" {
		out.WriteString(sqlshell.ExportStart + "\n")
	}
	err := e.broken
	for _, p := range e.parts {
		if err = errors.Join(err, p.write(out)); out.failed() {
			break
		}
	}
	if e.o.format == "sql" && err == nil {
		out.WriteString("\n" + sqlshell.DumpEnd + "\n")
	}
	return errors.Join(err, out.Flush())
}

// table writes one table.
func (e *exporter) table(out *exportStream, t *exportTable) (err error) {
	rows, err := e.dir.Open(t.table)
	if err != nil && e.o.force && e.o.format == "sql" {
		_, failed := e.sqlTable(out, t, nil, nil) // the definition is known
		return errors.Join(err, failed)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.checkPartitions(t), rows.Close()) }()
	var f tableFormat
	columns := newColumnWriters(t.table)
	switch e.o.format {
	case "csv":
		f = &csvFormat{columns: columns, mark: e.o.mark}
	case "json":
		f = newJSONFormat(t.table, columns)
	default:
		if f, err = e.sqlTable(out, t, rows, columns); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, e.triggers(out, t.name)) }()
		if e.definitionOnly(t) {
			return nil
		}
	}
	err = e.rows(out, rows, f)
	for _, w := range columns {
		if w.damaged > 0 {
			err = errors.Join(err, fmt.Errorf("%d documents in column %s are damaged, and were written as JSON's null", w.damaged, w.column.Name))
		}
		if w.replaced > 0 {
			err = errors.Join(err, fmt.Errorf("%d values in column %s have bytes without a Unicode character, which were replaced; --format sql keeps them", w.replaced, w.column.Name))
		}
	}
	if err == nil || errors.Is(err, datadir.ErrUnsupportedEngine) { // the error names the table
		return err
	}
	return fmt.Errorf("%s: %w", t.name, err)
}

// checkPartitions fails if a table has lost a partition. Without the .par file, only the definition shows that.
func (e *exporter) checkPartitions(t *exportTable) error {
	if len(t.table.Partitions) == 0 {
		return nil
	}
	defined, err := partitions.FromTable(t.table)
	if err != nil {
		return nil // the rows can be read without that clause
	}
	have, err := e.dir.CountParts(t.table)
	if want := len(defined.FileSuffixes()); err == nil && have < want {
		err = fmt.Errorf("%s: only %d of its %d partitions were found", t.name, have, want)
	}
	return err
}

// definitionOnly reports whether a table is exported without rows. An example is a MERGE table, whose rows belong to
// other tables.
func (e *exporter) definitionOnly(t *exportTable) bool {
	return e.o.format == "sql" && strings.EqualFold(t.table.Engine, "MRG_MYISAM")
}

func (e *exporter) rows(out *exportStream, rows disk.OpenTable, f tableFormat) error {
	cursor, err := rows.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return err
	}
	defer cursor.Close()
	read, all := int64(0), rows.Bytes()
	defer func() { e.done.Add(all - read) }()
	buffer := f.begin(nil)
	for {
		row, err := cursor.Next()
		if err != nil {
			out.Write(f.end(buffer)) // the rows read so far are complete
			return err
		}
		if row == nil {
			break
		}
		buffer = f.row(buffer, row)
		if len(buffer) > 64<<10 {
			if out.Write(buffer); out.failed() {
				return nil // the caller's flush reports the error
			}
			buffer = buffer[:0]
			now := min(cursor.Bytes(), all)
			e.done.Add(now - read)
			read = now
		}
	}
	out.Write(f.end(buffer))
	return nil
}
