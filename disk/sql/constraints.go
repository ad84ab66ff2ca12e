package sql

import (
	"slices"
	"strings"
	"unicode/utf8"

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
	return s.checkNamesAreFree(d.Table.Schema, &d.Table, d.NewCheckNames)
}

func (s schemaChange) checkNamesAreFree(schema string, owner *disk.Table, names []string) error {
	if len(names) == 0 {
		return nil
	}
	tables, err := s.server.tables.Names(schema)
	for _, table := range tables {
		if table == owner.Name && schema == owner.Schema || disk.IsAlterCopy(table) {
			continue
		}
		other, err := s.server.tables.Dir.Definition(datadir.Name{Schema: schema, Table: table, Path: datadir.PathOf(schema, table)})
		if err != nil { // a view, or a table that is damaged or was just dropped
			continue
		}
		for _, name := range names {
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

// lockRelationships waits for the ALTER TABLE statements of the table's parents and children. Two such statements would
// deadlock, because each keeps the other's definition locked.
func (p *alterPlan) lockRelationships() error {
	s := p.session
	if !s.locks.favorsDDL || s.locks.lockedTables != nil {
		return nil
	}
	var keys []string
	add := func(schema, table string) {
		own, other := p.source.Table.Path, datadir.PathOf(schema, table)
		keys = append(keys, "foreign key "+min(own, other)+" "+max(own, other))
	}
	children, err := s.referencingKeys(p.source)
	for _, by := range children {
		add(by.Schema, by.Table)
	}
	for _, k := range p.definition.Details.ForeignKeys {
		add(k.Schema, k.Table)
	}
	slices.Sort(keys)
	for i := 0; i < len(keys) && err == nil; i++ {
		err = s.locks.acquireUncounted(keys[i], mdl.Upgradable)
	}
	return err
}

// lockParents locks the parents of the new definition, so that they cannot be renamed, dropped or replaced until the
// statement ends. It ignores a deadlock, which an ALTER TABLE under LOCK TABLES would meet again at every retry. The
// session that holds the parent's lock is then waiting for this one.
func (p *alterPlan) lockParents() error {
	locks := &p.session.locks
	for _, k := range p.definition.Details.ForeignKeys {
		key := k.Schema + "." + k.Table
		if k.Schema == p.source.Schema && k.Table == p.source.Name || locks.lockedTables.Needs(key) {
			continue
		}
		if err := locks.acquireForStatement(key, mdl.SharedRead); err != nil && !mdl.IsDeadlock(err) {
			return err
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

// LockChild implements disk.CascadeHost. Without this lock, DDL would wait for the transaction while it keeps
// writers out, and only a timeout would end the deadlock if the transaction used the table again.
func (s txnHost) LockChild(t *disk.Table) error {
	if !s.session.locks.favorsDDL || s.session.locks.lockedTables != nil || disk.IsAlterCopy(t.Name) {
		return nil
	}
	return s.session.locks.acquireUncounted(s.session.locks.keyOf(t.Schema, t.Name), mdl.SharedWrite)
}

// Regenerate implements disk.CascadeHost.
func (s txnHost) Regenerate(t *disk.Table, old, now [][]byte) error {
	return s.session.dmlState.Regenerate(t, old, now)
}

// checkGeneratedNames refuses a table name that makes the generated name of a CHECK constraint too long.
func checkGeneratedNames(t *disk.Table, name string) error {
	const nameMax = 64
	for _, c := range t.Checks {
		if c.AfterTable && utf8.RuneCountInString(c.NameIn(name)) > nameMax {
			return errno.New(errno.TooLongIdent, c.NameIn(name))
		}
	}
	return nil
}

// checkMovedConstraints validates the names that a table's CHECK constraints get when the table is renamed.
func (s schemaChange) checkMovedConstraints(t *disk.Table, schema, name string) error {
	if err := checkGeneratedNames(t, name); err != nil {
		return err
	}
	var names []string
	for _, c := range t.Checks {
		if c.AfterTable || schema != t.Schema {
			names = append(names, c.NameIn(name))
		}
	}
	return s.checkNamesAreFree(schema, t, names)
}
