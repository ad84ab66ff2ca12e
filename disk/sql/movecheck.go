package sql

import (
	"cmp"
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
)

// The rows of MEMORY tables are not in the log, so they are sent while the database is locked.
const (
	movedMemoryRowsMax  = 50_000
	movedMemoryBytesMax = 16 << 20
	tooMuchInMemory     = "its MEMORY tables have more than 50,000 rows or 16 MB; empty them first"
)

// memoryUse is the size of a database's MEMORY tables.
type memoryUse struct{ rows, bytes int64 }

// add counts a table, and reports whether the total is still small enough to move.
func (u *memoryUse) add(source *planner.Source) bool {
	u.rows, u.bytes = u.rows+source.Rows.Count(), u.bytes+source.Rows.Bytes()
	return u.rows <= movedMemoryRowsMax && u.bytes <= movedMemoryBytesMax
}

// An obstacleSearch searches a server for dependencies between databases. Such dependencies prevent a move.
type obstacleSearch struct {
	server *Server
	moving map[string]bool
	found  map[string]string

	inMemory memoryUse // of the database that is being searched
}

// Obstacles finds which of the given databases cannot leave the server, and returns one reason for each.
func (s *Server) Obstacles(databases []string) (map[string]string, error) {
	o := &obstacleSearch{server: s, moving: map[string]bool{}, found: map[string]string{}}
	for _, name := range databases {
		o.moving[name] = true
	}
	schemas, err := s.tables.Dir.Schemas()
	if err != nil {
		return nil, err
	}
	for _, schema := range schemas {
		o.inMemory = memoryUse{}
		names, err := s.tables.Dir.Tables(schema.Name)
		if datadir.ReadFailure(err) != nil {
			return nil, err
		}
		for i := 0; i < len(names) && !s.moves.state(schema.Name).HasLeft(); i++ {
			if err := o.checkTable(names[i]); err != nil && !errno.IsNoSuchTable(err) {
				o.note(schema.Name, fmt.Sprintf("%s cannot be read: %v", names[i], err))
			}
		}
	}
	for _, r := range s.routines.List() {
		o.checkProgram(r.Kind(), r.Schema, r.Name, r.LoggedCreate(false, false), r.Mode, r.Client)
	}
	for _, d := range s.events.List() {
		o.checkProgram("EVENT", d.Schema, d.Name, []byte(d.CreateStatement()), d.Mode, d.Client)
	}
	return o.found, nil
}

func (o *obstacleSearch) note(database, reason string) {
	if o.moving[database] && o.found[database] == "" {
		o.found[database] = reason
	}
}

// noteUse records that an object of one database uses another database.
func (o *obstacleSearch) noteUse(kind, schema, name, used string) {
	if used != "" && used != schema && !o.server.isVirtual(used) {
		reason := fmt.Sprintf("%s %s.%s uses the database %s", kind, schema, name, used)
		o.note(schema, reason)
		o.note(used, reason)
	}
}

func (o *obstacleSearch) checkStatement(kind, schema, name string, statement ast.Statement) {
	c := &nameCollector{current: schema}
	if c.visit(statement); c.needsHome {
		c.add(mysqlSchema)
	}
	for _, used := range c.databases {
		o.noteUse(kind, schema, name, used)
	}
}

// checkProgram records the databases that a stored program uses. It skips a program that cannot be parsed, since such a
// program cannot run either.
func (o *obstacleSearch) checkProgram(kind, schema, name string, create []byte, mode eval.Mode, client uint16) {
	dialect := programs.ParserOptions(mode, client)
	dialect.Personality, dialect.FoldNames = o.server.Personality(), o.server.options.FoldNames
	statement, _, err := parser.Parse(create, dialect)
	if err != nil {
		return
	}
	if trigger, ok := statement.(*ast.CreateTrigger); ok {
		name = trigger.Name
	}
	o.checkStatement(kind, schema, name, statement)
}

func (o *obstacleSearch) checkTable(n datadir.Name) error {
	tables := o.server.tables
	isView, err := tables.IsView(n.Schema, n.Table)
	if err != nil {
		return err
	}
	if !isView {
		triggers, err := tables.Dir.Triggers(n)
		for _, t := range triggers {
			o.checkProgram("TRIGGER", n.Schema, "", []byte(t.Create), eval.Mode(t.SQLMode), collation.DefaultOf(t.ClientCharset))
		}
		if err != nil || !o.moving[n.Schema] {
			return err
		}
	}
	source, err := tables.Open(n.Schema, n.Table)
	switch {
	case err != nil:
		return err
	case source.View != nil:
		o.checkStatement("VIEW", n.Schema, n.Table, &ast.SelectStatement{Query: source.View.Query})
	case isMemoryTable(source.Table):
		if !o.inMemory.add(source) {
			o.note(n.Schema, tooMuchInMemory)
		}
	case source.Table.RowEngine() != disk.InnoDB:
		o.note(n.Schema, fmt.Sprintf("%s has the engine %s", n, partitions.Engine(source.Table)))
	default:
		return o.checkForeignKeys(source)
	}
	return nil
}

func (o *obstacleSearch) checkForeignKeys(source *planner.Source) error {
	const kind = "a foreign key of"
	details, err := detailsOf(source)
	if err != nil {
		return err
	}
	for _, key := range details.ForeignKeys {
		o.noteUse(kind, source.Schema, source.Name, cmp.Or(key.Schema, source.Schema))
	}
	catalog, ok := o.server.tables.Dir.(ddl.ForeignKeyCatalog)
	if !ok {
		return nil
	}
	children, err := catalog.ReferencedBy(source.Table)
	for _, child := range children {
		o.noteUse(kind, child.Schema, child.Table, source.Schema)
	}
	return err
}

func detailsOf(source *planner.Source) (*disk.Details, error) {
	if d, ok := source.Rows.(disk.Describer); ok {
		return d.Details()
	}
	return &disk.Details{}, nil
}
