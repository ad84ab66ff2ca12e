package sql

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// checkConstraintNames rejects a new CHECK constraint whose name another table of the database uses.
func (s schemaChange) checkConstraintNames(d *ddl.Builder) error {
	if len(d.NewCheckNames) == 0 {
		return nil
	}
	tables, err := s.server.tables.Names(d.Table.Schema)
	for _, table := range tables {
		if table == d.Table.Name || disk.IsAlterCopy(table) {
			continue
		}
		other, err := s.server.tables.Dir.Definition(datadir.Name{Schema: d.Table.Schema, Table: table, Path: datadir.PathOf(d.Table.Schema, table)})
		if err != nil { // a view, or a table that is damaged or was just dropped
			continue
		}
		for _, name := range d.NewCheckNames {
			if other.Check(name) >= 0 {
				return errno.New(errno.CheckDupName, name)
			}
		}
	}
	return err
}

// checkRepeatableDefaults rejects a new column whose values would differ on the servers that repeat the statement.
func (p *alterPlan) checkRepeatableDefaults() error {
	s := p.session
	isLogged := s.replica != nil || s.binlog != nil && s.variables.BinaryLog
	for _, c := range p.changes {
		if isLogged && c.Kind == ast.AddColumn && !computed.IsRepeatable(c.Column.DefaultExpr) {
			return errno.New(errno.BinlogUnsafeSystemFunction)
		}
	}
	return nil
}

// lockChildrenOfRenamed excludes changes of the tables whose foreign keys refer to a column that is being renamed.
func (p *alterPlan) lockChildrenOfRenamed() error {
	renames := p.definition.Details.RenamedColumns
	if len(renames) == 0 {
		return nil
	}
	keys, err := p.session.referencingKeys(p.source)
	for _, by := range keys {
		if err == nil && slices.ContainsFunc(by.Key.References, func(name string) bool { return renames.NewName(name) != name }) {
			err = p.session.locks.acquire(by.Schema+"."+by.Table, mdl.SharedNoWrite)
		}
	}
	return err
}

// checkDropAll fails unless DROP TABLE can drop all its tables, which may refer to each other.
func (s schemaChange) checkDropAll(q *ast.DropTable) error {
	var missing []string
	var referenced error
	for _, t := range q.Tables {
		schema := s.resolveSchema(t.Schema)
		if s.isTemporary(schema, t.Name) {
			continue
		}
		source, err := s.lockForRemoval(schema, t.Name)
		switch {
		case errno.IsNoSuchTable(err) || err == nil && source.View != nil:
			missing = append(missing, schema+"."+t.Name)
		case err != nil:
			return err
		case referenced == nil && s.variables.ForeignKeyChecks:
			referenced = s.checkChildrenAmong(source, q.Tables)
		}
	}
	if len(missing) > 0 && !q.IfExists {
		return errno.New(errno.BadTableError, strings.Join(missing, ","))
	}
	return referenced
}

// checkChildrenAmong fails if a table that is not being dropped refers to a parent.
func (s schemaChange) checkChildrenAmong(parent *planner.Source, dropped []*ast.TableName) error {
	keys, err := s.referencingKeys(parent)
	for _, by := range keys {
		isChild := func(t *ast.TableName) bool { return t.Name == by.Table && s.resolveSchema(t.Schema) == by.Schema }
		if !slices.ContainsFunc(dropped, isChild) || s.isTemporary(by.Schema, by.Table) {
			return errno.New(errno.FkCannotDropParent, parent.Name, by.Key.Name, by.Table)
		}
	}
	return err
}
