package virtual

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A Table defines a table whose data is stored outside the data directory.
type Table struct {
	Definition string // CREATE TABLE; the first column is the key that Read accepts
	// Read starts a scan of the rows with the given key, or of all rows if key is nil. The callback `wanted` reports which
	// columns the query uses; the others may be NULL. Read must be safe for concurrent use.
	Read func(key []byte, wanted func(column int) bool) Reader
}

// A Schema is a database of virtual tables.
type Schema struct {
	Name    string
	sources map[string]*planner.Source // by lower-case name
	names   []string
}

// New parses the table definitions and returns their Schema.
func New(name string, tables ...Table) (*Schema, error) {
	s := &Schema{Name: name, sources: map[string]*planner.Source{}}
	utf8 := collation.ByName("utf8_general_ci")
	given := &ddl.Defaults{Engine: "MEMORY", Collation: utf8, Warn: func(string, *errno.Error) {}}
	for _, t := range tables {
		statement, _, err := parser.Parse([]byte(t.Definition), &parser.Options{Charset: utf8})
		if err != nil {
			return nil, err
		}
		create := statement.(*ast.CreateTable)
		d := ddl.NewBuilder(name, create.Table.Name, given)
		if err := d.Create(create); err != nil {
			return nil, err
		}
		d.Table.Indexes = []disk.Index{{Name: "names", Parts: []disk.KeyPart{{Column: 0}}}}
		if err := d.Finish(); err != nil {
			return nil, err
		}
		table := new(disk.Table)
		*table = d.Table
		s.sources[strings.ToLower(table.Name)] = &planner.Source{Schema: name, Name: table.Name, Table: table, Rows: &openTable{table, t.Read}}
		s.names = append(s.names, table.Name)
	}
	return s, nil
}

// Find returns a table, or nil.
func (s *Schema) Find(name string) *planner.Source { return s.sources[strings.ToLower(name)] }

// Names returns the names of all tables.
func (s *Schema) Names() []string { return s.names }
