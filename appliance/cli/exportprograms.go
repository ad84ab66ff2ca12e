package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	stored "github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An exportProgram is a trigger, procedure, function or event: its statement, and the session settings that are stored
// with it.
type exportProgram struct {
	create     string // in UTF-8
	source     string // the same in its creator's character set
	client     uint16 // a collation of that character set; 0: not recorded
	mode       uint64
	connection string // the collation of its literals; "": not recorded
	schema     string // the default collation of its database when it was created, which its variables have; "": not recorded
	zone       string // the time zone of an event
}

// modesLeft are the SQL modes that MySQL 8 still has. MySQL 8 rejects the other modes, but they do not affect what a
// program does: they are the names of other products, and options of SHOW CREATE TABLE and GRANT.
const modesLeft = 1<<32 - 1 - (0x3ff00 | 1<<28)

// introducer matches the start of a string literal whose bytes the server does not convert.
var introducer = regexp.MustCompile(`(?i)\b(_[a-z0-9]+\s*|n)['"]`)

// statement returns the CREATE statement and its character set. That is the creator's if UTF-8 could change a literal.
func (p *exportProgram) statement() (text, charset string) {
	client, known := collation.Lookup(p.client)
	switch {
	case !known || values.IsASCII([]byte(p.source)) || stored.FromClient(p.source, p.client) != p.create:
	case p.source == p.create:
		return p.source, client.Charset
	case client.CharMax > 1: // the mysql client would take the second byte of a character for a backslash or a backtick
	case introducer.MatchString(p.create) || p.connection == "binary" || stored.ToClient(p.create, p.client) != p.source:
		return p.source, client.Charset
	}
	return p.create, "utf8mb4"
}

// write writes the program into the stream's current database.
func (p *exportProgram) write(out *exportStream) error {
	if p.schema != "" && out.collation != "" && p.schema != out.collation {
		const alter = "ALTER DATABASE %s COLLATE %s;\n"
		fmt.Fprintf(out, alter, frm.QuoteIdentifier(out.schema), p.schema)
		defer fmt.Fprintf(out, alter, frm.QuoteIdentifier(out.schema), out.collation)
	}
	text, charset := p.statement()
	_, err := fmt.Fprintf(out, "DELIMITER ;;\n"+
		"SET @mode = @@sql_mode, @collation = @@collation_connection, @zone = @@time_zone;;\n"+
		"SET sql_mode = %d /*!80000 & %d */, character_set_client = '%s', collation_connection = '%s', time_zone = '%s';;\n"+
		"%s\n;;\n"+ // the statement may end with a comment
		"SET sql_mode = @mode, character_set_client = utf8mb4, collation_connection = @collation, time_zone = @zone;;\n"+
		"DELIMITER ;\n", p.mode, modesLeft, charset, cmp.Or(p.connection, "utf8_general_ci"), cmp.Or(p.zone, "+00:00"), text)
	return err
}

// addPrograms adds the stored programs of the databases that are exported whole. The server keeps those programs in its
// system tables.
func (e *exporter) addPrograms(chosen *exportChoice) error {
	if len(chosen.schemas) == 0 {
		return nil
	}
	add := func(schema, file, create, source string, c *stored.Attributes, zone string) {
		i := schemaNamed(chosen.all, schema)
		if i < 0 || !chosen.isWhole(chosen.all[i].Schema) {
			return
		}
		_, connection, ofSchema := c.Collations()
		p := exportProgram{create: create, source: source, client: c.Client, mode: uint64(c.Mode), connection: connection, schema: ofSchema, zone: zone}
		e.add(schema+"."+file, func(out *exportStream) error {
			if err := e.use(out, chosen.all[i]); err != nil {
				return err
			}
			out.WriteByte('\n')
			return p.write(out)
		})
	}
	err := e.eachKept(stored.SelectRoutines, func(row []values.Value) {
		r := stored.RoutineFromRow(row)
		add(r.Schema, r.Name+"."+strings.ToLower(r.Kind()), r.ShowCreate(), string(r.LoggedCreate(false, false)), &r.Attributes, "")
	})
	return errors.Join(err, e.eachKept(stored.SelectEvents, func(row []values.Value) {
		d := stored.EventFromRow(row)
		add(d.Schema, d.Name+".event", d.ShowCreate(), d.CreateStatement(), &d.Attributes, d.Zone)
	}))
}

// eachKept calls the given function with the queried columns of each row of a system table. A missing table is treated
// as empty.
func (e *exporter) eachKept(query string, do func(row []values.Value)) (err error) {
	columns, from, _ := strings.Cut(strings.TrimPrefix(query, "SELECT "), " FROM mysql.")
	name := datadir.Name{Schema: "mysql", Table: from, Path: "mysql/" + from}
	t, err := e.dir.Definition(name)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		if isOrphan, _ := e.dir.IsOrphan(name); !isOrphan {
			return nil // the folder has no system tables, or is from a server before 5.0
		}
	}
	if err != nil {
		return fmt.Errorf("the stored programs in %s are not exported: %w", name, err)
	}
	rows, err := e.dir.Open(t)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	cursor, err := rows.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return err
	}
	defer cursor.Close()
	names := strings.Split(columns, ",")
	for {
		row, err := cursor.Next()
		if err != nil || row == nil {
			return err
		}
		do(keptValues(t, row, names))
	}
}

// keptValues returns the values of the named columns; name+0 gives a SET's number.
func keptValues(t *disk.Table, row *disk.Row, names []string) []values.Value {
	kept := make([]values.Value, len(names))
	for i, name := range names {
		name, number := strings.CutSuffix(name, "+0")
		at := t.Column(name)
		if at < 0 || row.Values[at] == nil { // an older server has fewer columns
			continue
		}
		c, value := &t.Columns[at], row.Values[at]
		if number {
			kept[i] = values.OfUint(row.Form.Uint(value))
		} else {
			v := values.FromColumn(c, row.Form, value, time.UTC)
			kept[i] = v.Clone()
		}
	}
	return kept
}
