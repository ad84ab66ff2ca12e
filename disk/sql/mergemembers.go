package sql

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// mergeMembers returns the members that a MERGE table would have in the given database. The database matters because
// the table's file omits the database name for members that are in the table's own database. mergeMembers fails if the
// user lacks the required privileges on the members. Tables of other engines have no members.
func (s schemaChange) mergeMembers(table *planner.Source, schema string) (members []*ast.TableName, insertInto string, err error) {
	of, ok := table.Rows.(disk.Describer)
	if !ok || !isMergeTable(table.Table) {
		return nil, "", nil
	}
	details, err := of.Details()
	if err != nil {
		return nil, "", err
	}
	for _, file := range details.Union {
		n := datadir.MergeChildName(schema, file)
		members = append(members, &ast.TableName{Schema: n.Schema, Name: n.Table})
	}
	if g := s.privilegeChecker(); g != nil {
		err = g.CheckMergeMembers(members)
	}
	return members, details.InsertInto, err
}

// copyMergeMembers copies the members of the source table into the new definition, for CREATE TABLE … LIKE.
func (s schemaChange) copyMergeMembers(d *ddl.Builder, model *planner.Source) error {
	members, insertInto, err := s.mergeMembers(model, model.Schema)
	d.SetMergeTables(members)
	d.Details.InsertInto = insertInto
	return err
}

// checkMergeMove checks the privileges on the tables that a MERGE table will use after a move to another database.
func (s schemaChange) checkMergeMove(table *planner.Source, schema string) (err error) {
	if schema != table.Schema && s.privilegeChecker() != nil {
		_, _, err = s.mergeMembers(table, schema)
	}
	return err
}
