package infoschema

import (
	"embed"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

//go:embed recorded
var recorded embed.FS

// Schema is the database's name.
const Schema = "information_schema"

// Tables holds the definitions of the information_schema tables.
type Tables struct {
	server Server
	tables map[string]*disk.Table // by upper-case name
	names  []string

	laterColumns *disk.Table // COLUMNS, for a server that reports a version after 5.5
}

const versionID = 50509 // the MySQL version that versioned comments are compared with

// New parses the recorded table definitions.
func New(server Server) (*Tables, error) {
	text, err := recorded.ReadFile("recorded/tables.sql")
	if err != nil {
		return nil, err
	}
	text = append(text, columnStatistics...)
	utf8 := collation.ByName("utf8_general_ci")
	t := &Tables{server: server, tables: map[string]*disk.Table{}}
	given := &ddl.Defaults{Engine: "MEMORY", Collation: utf8, EvalDefault: defaultValue, Warn: func(string, *errno.Error) {}}
	for len(strings.TrimSpace(string(text))) > 0 {
		statement, rest, err := parser.Parse(text, &parser.Options{Charset: utf8, Version: versionID})
		if err != nil {
			return nil, err
		}
		create := statement.(*ast.CreateTable)
		d := ddl.NewBuilder(Schema, create.Table.Name, given)
		if err := d.Create(create); err != nil {
			return nil, err
		}
		if err := addLaterColumns(d); err != nil {
			return nil, err
		}
		addLookupIndex(&d.Table)
		for i := range d.Table.Columns { // the server fills all columns
			d.Table.Columns[i].Flags &^= disk.FlagNoDefault
		}
		if err := d.Finish(); err != nil {
			return nil, err
		}
		if t.tables[create.Table.Name] = &d.Table; create.Table.Name == "COLUMNS" {
			if t.laterColumns, err = laterDefinition(&d.Table, given); err != nil {
				return nil, err
			}
		}
		if create.Table.Name != "COLUMN_STATISTICS" {
			t.names = append(t.names, create.Table.Name)
		}
		text = rest
	}
	return t, nil
}

// columnStatistics is a MySQL 8 table that the mysqldump of MySQL 8 reads. It is always empty, and not listed.
const columnStatistics = "CREATE TABLE COLUMN_STATISTICS (SCHEMA_NAME varchar(64) NOT NULL, TABLE_NAME varchar(64) NOT NULL," +
	" COLUMN_NAME varchar(64) NOT NULL, HISTOGRAM json NOT NULL) ENGINE=MyISAM"

// addLaterColumns adds the columns of MySQL 5.7 that dump tools and frameworks ask for.
func addLaterColumns(d *ddl.Builder) error {
	if d.Table.Name != "COLUMNS" {
		return nil
	}
	for _, c := range []ast.ColumnDefinition{
		{Name: "DATETIME_PRECISION", Type: ast.DataType{Name: "bigint", Length: 21, Decimals: -1, Unsigned: true}},
		{Name: "GENERATION_EXPRESSION", Type: ast.DataType{Name: "longtext", Length: -1, Decimals: -1}, NotNull: true},
	} {
		at := len(d.Table.Columns)
		if err := d.AddColumn(&c, at); err != nil {
			return err
		}
		d.Table.Columns[at].Hidden = true
	}
	return nil
}

// laterDefinition returns the definition of COLUMNS with all its columns visible, and with room in EXTRA for
// CURRENT_TIMESTAMP(n).
func laterDefinition(t *disk.Table, given *ddl.Defaults) (*disk.Table, error) {
	d := ddl.BuilderFrom(t, nil, given)
	for i := range d.Table.Columns {
		d.Table.Columns[i].Hidden = false
	}
	d.Table.Columns[t.Column("EXTRA")].Length += len("(6)") * utf8BytesMax
	return &d.Table, d.Finish()
}

const utf8BytesMax = 3

// defaultValue converts a literal default to a column's type.
func defaultValue(e ast.Expr, c *disk.Column) ([]byte, error) {
	v := values.OfString(e.(*ast.Literal).Text)
	t := values.Type{Column: disk.TypeVarString, Collation: collation.ByName("utf8_general_ci")}
	value, _, err := values.Store(nil, &v, &t, c, disk.FormRow, values.StoreOptions{})
	return value, err
}

// lookupColumns lists the pairs of columns that select a database and a table in it.
var lookupColumns = [][2]string{
	{"TABLE_SCHEMA", "TABLE_NAME"}, {"TRIGGER_SCHEMA", "EVENT_OBJECT_TABLE"}, {"CONSTRAINT_SCHEMA", "TABLE_NAME"},
	{"ROUTINE_SCHEMA", "ROUTINE_NAME"}, {"EVENT_SCHEMA", "EVENT_NAME"}, {"SPECIFIC_SCHEMA", "SPECIFIC_NAME"}, {"SCHEMA_NAME", ""},
}

// addLookupIndex gives a table an index on its name columns, so that the optimizer requests only the databases and
// tables that a query needs.
func addLookupIndex(t *disk.Table) {
	for _, pair := range lookupColumns {
		at := t.Column(pair[0])
		if at < 0 {
			continue
		}
		x := disk.Index{Name: "names", Parts: []disk.KeyPart{{Column: at}}}
		if at = t.Column(pair[1]); at >= 0 {
			x.Parts = append(x.Parts, disk.KeyPart{Column: at})
		}
		t.Indexes = []disk.Index{x}
		return
	}
}

// Find returns a table, or nil.
func (t *Tables) Find(name string) *planner.Source {
	found := t.tables[strings.ToUpper(name)]
	if found == nil {
		return nil
	}
	if s, ok := t.server.(VersionReporter); ok && found.Name == "COLUMNS" && s.ReportsLaterVersion() {
		found = t.laterColumns
	}
	return &planner.Source{Schema: Schema, Name: found.Name, Table: found, Rows: &generatedTable{table: found, server: t.server}}
}

// Names returns the names of all tables.
func (t *Tables) Names() []string { return t.names }

// WithServer returns the same tables, filled from another session's view of the server.
func (t *Tables) WithServer(server Server) *Tables {
	return &Tables{server: server, tables: t.tables, names: t.names, laterColumns: t.laterColumns}
}

// A VersionReporter is a Server that may present itself as a MySQL version later than 5.5.
type VersionReporter interface{ ReportsLaterVersion() bool }
