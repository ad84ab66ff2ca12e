package cli

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An exportStream is an output file, with the current database of its statements.
type exportStream struct {
	*bufio.Writer
	schema    string
	collation string // the database's default; "": unspecified
}

// stream starts a file with SET statements, so that the exported SQL has the same meaning as on the old server.
func (e *exporter) stream(w io.Writer) *exportStream {
	out := &exportStream{Writer: bufio.NewWriterSize(w, 1<<20)}
	if e.o.format == "sql" {
		out.WriteString("SET NAMES utf8mb4, autocommit=1, time_zone='+00:00', foreign_key_checks=0, unique_checks=0, sql_mode='ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO';\n")
	}
	return out
}

// failed reports whether a write has failed. After one failure, all later writes fail too.
func (s *exportStream) failed() bool {
	_, err := s.Write(nil)
	return err != nil
}

// use writes the statements that create and select a database.
func (e *exporter) use(out *exportStream, name datadir.Name) error {
	if out.schema == name.Schema {
		return nil
	}
	id, err := e.dir.SchemaCollation(name)
	if err != nil {
		return err
	}
	out.schema, out.collation = name.Schema, ""
	quoted := frm.Identifier(nil, name.Schema)
	fmt.Fprintf(out, "\nCREATE DATABASE IF NOT EXISTS %s", quoted)
	if info, ok := collation.Lookup(id); ok {
		fmt.Fprintf(out, " DEFAULT CHARACTER SET %s COLLATE %s", info.Charset, info.Name)
		out.collation = info.Name
	}
	fmt.Fprintf(out, ";\nUSE %s;\n", quoted)
	return nil
}

// sqlTable writes the table's definition.
func (e *exporter) sqlTable(out *exportStream, t *exportTable, rows disk.OpenTable, columns []columnWriter) (*sqlFormat, error) {
	if err := e.use(out, t.name); err != nil {
		return nil, err
	}
	var details *disk.Details
	if describer, ok := rows.(disk.Describer); ok {
		var err error
		if details, err = describer.Details(); err != nil && !e.o.force {
			return nil, err
		}
	}
	if details != nil && t.table.RowEngine() == disk.Archive && rows.Count() != 0 { // ARCHIVE refuses rows below its counter
		plain := *details
		plain.AutoIncrement, details = 0, &plain
	}
	out.WriteByte('\n')
	out.Write(frm.Format{Personality: e.dir.Personality(), Exact: true}.AppendCreate(nil, t.table, details))
	out.WriteString(";\n")
	insert := append(frm.Identifier([]byte("INSERT INTO "), t.table.Name), insertColumns(t.table)+" VALUES\n"...)
	return &sqlFormat{columns: columns, insert: insert}, nil
}

// insertColumns returns the column list of an INSERT, which only a table with invisible columns needs.
func insertColumns(t *disk.Table) string {
	var names []string
	needed := false
	for _, c := range t.Columns {
		if !c.Functional {
			names, needed = append(names, frm.QuoteIdentifier(c.Name)), needed || c.Hidden
		}
	}
	if !needed {
		return ""
	}
	return " (" + strings.Join(names, ",") + ")"
}

// triggers writes a table's triggers. They follow its rows, so that loading the rows does not fire them.
func (e *exporter) triggers(out *exportStream, name datadir.Name) error {
	if e.o.format != "sql" {
		return nil
	}
	triggers, err := e.dir.Triggers(name)
	if err != nil || len(triggers) == 0 {
		return err
	}
	for _, t := range triggers {
		client := collation.DefaultOf(t.ClientCharset)
		p := exportProgram{
			create: string(collation.CharsetOf(client).AppendUTF8(nil, []byte(t.Create))), source: t.Create, client: client,
			mode: t.SQLMode, connection: t.ConnectionCollation, schema: t.SchemaCollation,
		}
		if err = p.write(out); err != nil {
			return err
		}
	}
	return nil
}

// view writes a view, with the collation of its literals.
func (e *exporter) view(out *exportStream, v *exportView) error {
	if err := e.use(out, v.name); err != nil {
		return err
	}
	out.WriteByte('\n')
	create := frm.AppendCreateView(nil, v.View, v.name.Schema, v.name.Table)
	if info, ok := collation.Lookup(collation.ByName(v.ConnectionCollation)); ok {
		if text := frm.HexIntroduced(create); needsOwnCharset(text, info) { // PREPARE converts the statement to the connection's character set
			fmt.Fprintf(out, "SET @view = %s;\n", appendSQL(nil, text))
			create = fmt.Appendf(nil, "SET character_set_client = %s;\nPREPARE view FROM @view;\nEXECUTE view;\nSET character_set_client = utf8mb4", info.Charset)
		}
		fmt.Fprintf(out, "SET @collation = @@collation_connection, collation_connection = '%s';\n", info.Name)
		defer out.WriteString("SET collation_connection = @collation;\n")
	}
	out.Write(create)
	_, err := out.WriteString(";\n")
	return err
}

// needsOwnCharset reports whether a CREATE VIEW must, and can, be sent in the character set of its literals. MySQL 5.5
// stores the literals in the connection's character set, but reads them back in the client's.
func needsOwnCharset(create []byte, literals *collation.Info) bool {
	isASCII := !slices.ContainsFunc(create, func(b byte) bool { return b >= utf8.RuneSelf })
	if isASCII || literals.CharMin > 1 || strings.HasPrefix(literals.Charset, "utf8") {
		return false
	}
	id := collation.ByName(literals.Name)
	converted, _ := values.ConvertCharset(nil, create, utf8mb4, id)
	return bytes.Equal(collation.CharsetOf(id).AppendUTF8(nil, converted), create)
}
