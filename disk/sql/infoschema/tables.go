package infoschema

import (
	"embed"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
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

// Tables are the information_schema tables, as one Server fills them.
type Tables struct {
	*catalog
	server Server
}

// A catalog holds the table definitions of one personality.
type catalog struct {
	personality personality.Personality
	tables      map[string]*disk.Table // by upper-case name
	names       []string
	layouts     map[*disk.Table]layout // of the definitions that differ from MySQL 5.5's
	performance []*disk.Table          // the tables of PerformanceSchema

	laterColumns *disk.Table // COLUMNS, if panda_reported_version is after 5.5
}

type catalogKey struct {
	personality personality.Personality
	foldNames   bool
}

// catalogs maps a catalogKey to its *catalog. Catalogs are immutable, so the servers of a process share them.
var catalogs sync.Map

// New returns the tables of a personality. foldNames is lower_case_table_names=1.
func New(p personality.Personality, foldNames bool) *Tables {
	key := catalogKey{p, foldNames}
	c, found := catalogs.Load(key)
	if !found {
		c, _ = catalogs.LoadOrStore(key, newCatalog(p, foldNames))
	}
	return &Tables{catalog: c.(*catalog)}
}

// newCatalog parses the recorded table definitions.
func newCatalog(p personality.Personality, foldNames bool) *catalog {
	c := &catalog{personality: p, tables: map[string]*disk.Table{}}
	err := c.load()
	if err == nil && p.HasDictionaryCatalog() {
		err = c.loadDictionary(foldNames)
	}
	if err == nil && p.HasVariableTables() {
		err = c.loadPerformanceSchema()
	}
	if err != nil {
		panic("BUG: information: " + err.Error())
	}
	return c
}

// load adds the definitions of MySQL 5.5.
func (c *catalog) load() error {
	tables, err := parseDefinitions(Schema, append(recordedFile("tables.sql"), columnStatistics...), personality.MySQL55)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if c.tables[t.Name] = t; t.Name != "COLUMN_STATISTICS" {
			c.names = append(c.names, t.Name)
		}
	}
	c.laterColumns, err = laterDefinition(c.tables["COLUMNS"])
	return err
}

func recordedFile(name string) []byte {
	data, err := recorded.ReadFile("recorded/" + name)
	if err != nil {
		panic("BUG: information: " + err.Error())
	}
	return data
}

func tableDefaults() *ddl.Defaults {
	return &ddl.Defaults{Engine: "MEMORY", Collation: utf8, EvalDefault: defaultValue, Warn: func(string, *errno.Error) {}}
}

// parseDefinitions parses a list of CREATE TABLE statements.
func parseDefinitions(schema string, text []byte, p personality.Personality) (tables []*disk.Table, err error) {
	for !parser.IsBlank(text) {
		statement, rest, err := parser.Parse(text, &parser.Options{Charset: utf8})
		if err != nil {
			return nil, err
		}
		create := statement.(*ast.CreateTable)
		defaults := tableDefaults()
		defaults.Personality = p
		d := ddl.NewBuilder(schema, create.Table.Name, defaults)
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
		tables, text = append(tables, &d.Table), rest
	}
	return tables, nil
}

// columnStatistics is a MySQL 8 table that the mysqldump of MySQL 8 reads. It is always empty, and not listed.
const columnStatistics = "CREATE TABLE COLUMN_STATISTICS (SCHEMA_NAME varchar(64) NOT NULL, TABLE_NAME varchar(64) NOT NULL," +
	" COLUMN_NAME varchar(64) NOT NULL, HISTOGRAM json NOT NULL) ENGINE=MyISAM"

// addLaterColumns adds the columns of MySQL 5.7 that dump tools and frameworks ask for.
func addLaterColumns(d *ddl.Builder) error {
	if d.Table.Name != "COLUMNS" || d.Table.Column("DATETIME_PRECISION") >= 0 {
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
func laterDefinition(t *disk.Table) (*disk.Table, error) {
	d := ddl.BuilderFrom(t, nil, tableDefaults())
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
	{"VIEW_SCHEMA", "VIEW_NAME"}, {"TABLE_SCHEMA", "TABLE_NAME"}, {"TRIGGER_SCHEMA", "EVENT_OBJECT_TABLE"}, {"CONSTRAINT_SCHEMA", "TABLE_NAME"},
	{"ROUTINE_SCHEMA", "ROUTINE_NAME"}, {"EVENT_SCHEMA", "EVENT_NAME"}, {"SPECIFIC_SCHEMA", "SPECIFIC_NAME"}, {"SCHEMA_NAME", ""},
}

// byTableName is the position of the index for a question that names a table but no database.
const byTableName = 1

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
		if at >= 0 && strings.Contains(pair[1], "TABLE") && slices.Contains(tablesOfObjects, t.Name) {
			t.Indexes = append(t.Indexes, disk.Index{Name: "table name", Parts: []disk.KeyPart{{Column: at}}})
		}
		return
	}
}

// Find returns a table, or nil.
func (t *Tables) Find(name string) *planner.Source {
	found := t.tables[strings.ToUpper(name)]
	if found == nil {
		return nil
	}
	if s, ok := t.server.(VersionReporter); ok && found.Name == "COLUMNS" && t.laterColumns != nil && s.ReportsLaterVersion() {
		found = t.laterColumns
	}
	return t.source(found)
}

func (t *Tables) source(table *disk.Table) *planner.Source {
	return &planner.Source{Schema: table.Schema, Name: table.Name, Table: table, NamesResults: t.layouts[table].isView, Coercibility: t.layouts[table].coercibility,
		Rows: &generatedTable{catalog: t.catalog, table: table, server: t.server}}
}

// Names returns the names of all tables.
func (t *Tables) Names() []string { return t.names }

// WithServer returns the same tables, filled from another session's view of the server.
func (t *Tables) WithServer(server Server) *Tables {
	return &Tables{t.catalog, server}
}

// A VersionReporter is a Server that may present itself as a MySQL version later than 5.5.
type VersionReporter interface{ ReportsLaterVersion() bool }
