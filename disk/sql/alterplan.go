package sql

import (
	"cmp"
	"errors"
	"reflect"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// An alterPlan is the new definition that an ALTER TABLE gives a table.
type alterPlan struct {
	session   schemaChange
	statement *ast.AlterTable
	source    *planner.Source
	temporary bool

	newName     *ast.TableName  // the old name, unless the statement renames the table
	changes     []ast.AlterSpec // of columns, keys and constraints
	order       []ast.OrderItem // of ORDER BY
	enablesKeys bool            // some keys are disabled, and a copy enables them all
	partitionOp *ast.AlterSpec  // nil if there is none

	definition   *ddl.Builder
	lost         []int  // the partitions whose rows are deleted
	lostSubparts []int  // instead of `lost`: the file numbers of the subpartitions to truncate
	name         string // the table name in p.definition
	copyName     string // name of the intermediate table, if one is needed

	outgoing []disk.ForeignKey // the keys of the old definition
}

// An alterMethod is one way to give a table its new definition: in place, by partition or by copy.
type alterMethod interface {
	// build does the long part of the work, while other sessions can still read the table.
	build() error
	// swap takes the exclusive lock, and installs the new definition.
	swap() error
	// discard frees whatever `build` created and `swap` did not use.
	discard() error
}

// runAlter runs the phases of a method.
func runAlter(m alterMethod) error {
	err := m.build()
	if err == nil {
		err = m.swap()
	}
	if failed := m.discard(); failed != nil {
		return errors.Join(err, failed)
	}
	return err
}

// run alters the table, and returns the number of rows that MySQL reports as copied.
func (p *alterPlan) run() (copied uint64, err error) {
	if err := p.define(); err != nil {
		return 0, err
	}
	if err := p.checkAlgorithm(); err != nil {
		return 0, err
	}
	m, err := p.chooseMethod()
	if err == nil {
		err = runAlter(m)
	}
	switch c := m.(type) {
	case *copyAlter:
		copied = c.reportedRows()
	case *onlineCopy:
		if p.session.evalSession.Personality.AltersOnline() || !mustAdmitWriters(p.statement) {
			copied = c.reportedRows()
		}
	}
	return copied, err
}

// define builds and validates the new definition.
func (p *alterPlan) define() error {
	s, q := p.session, p.statement
	defaults, err := s.tableDefaults(p.source.Schema)
	if err != nil {
		return err
	}
	var details *disk.Details
	if d, ok := p.source.Rows.(disk.Describer); ok {
		if details, err = d.Details(); err != nil {
			return err
		}
		p.outgoing = slices.Clone(details.ForeignKeys)
	}
	s.pinAlter(details)
	if q.Options.Union != nil && s.locks.lockedTables != nil { // other tables would have to be locked
		return errno.New(errno.LockOrActiveTransaction)
	}
	d := ddl.BuilderFrom(p.source.Table, details, defaults)
	parts, err := partitions.Detach(d)
	if err == nil {
		err = d.Alter(p.changes, &q.Options)
	}
	if err == nil {
		err = d.Finish()
	}
	if err == nil && p.partitionOp != nil {
		parts, err = p.alterPartitioning(parts)
	}
	if err == nil && p.partitionOp != nil && p.partitionOp.Partition != nil {
		_, err = partitions.ChooseEngine(p.partitionOp.Partition, d.Table.Engine)
	}
	if err == nil && parts != nil {
		err = partitions.Attach(d, parts, &s.evalSession)
	}
	p.definition, p.name, p.copyName = d, d.Table.Name, s.copyName()
	if err == nil && !p.temporary {
		err = cmp.Or(p.checkRepeatableDefaults(), s.checkConstraintNames(d), p.lockRelationships(), p.lockChildrenOfRenamed())
	}
	if err == nil && !p.temporary && p.moves() {
		err = firstError(s.checkMovedConstraints(&d.Table, s.resolveSchema(p.newName.Schema), p.newName.Name), s.checkAsParent(p.source, &d.Table, p.newName))
	}
	if err != nil || p.temporary || details == nil {
		return err
	}
	if err = p.lockParents(); err == nil && len(p.outgoing) > 0 {
		details, err = p.source.Rows.(disk.Describer).Details()
		if err == nil && !reflect.DeepEqual(details.ForeignKeys, p.outgoing) { // a parent was renamed during the wait
			return p.define()
		}
	}
	if err != nil {
		return err
	}
	return s.validateAlteredKeys(d, p.source.Table, p.copyName)
}

// lockForSwap takes the exclusive lock. Until then, other tables can get foreign keys to the old definition.
func (p *alterPlan) lockForSwap() error {
	s, old := p.session, p.source
	err := s.acquireMDL(old.Schema, old.Name, old.Name, mdl.Exclusive)
	if keys := s.foreignKeyCatalog(old.Table); err == nil && keys != nil {
		err = keys.RevalidateChildren(p.definition, old.Table, p.copyName)
	}
	return err
}

// chooseMethod returns the cheapest method that can make the change.
func (p *alterPlan) chooseMethod() (alterMethod, error) {
	switch {
	case p.temporary || p.order != nil || p.statement.Algorithm == ast.AlgorithmCopy:
	case p.partitionOp != nil:
		if m, err := p.byPartition(); m != nil || err != nil {
			return m, err
		}
	default:
		if dir := p.inPlaceAlterer(); dir != nil {
			return &inPlaceAlter{plan: p, session: p.session, dir: dir, source: p.source, now: &p.definition.Table}, nil
		}
	}
	if p.lostSubparts != nil {
		return nil, errno.New(errno.NotSupportedYet, "truncating a subpartition by a copy")
	}
	return p.chooseCopy()
}

// validateAlteredKeys checks the outgoing and incoming foreign keys of a table that is being altered. The parameter
// `copy` is the name of the intermediate table.
func (s schemaChange) validateAlteredKeys(d *ddl.Builder, old *disk.Table, copy string) (err error) {
	was, becomes := s.foreignKeyCatalog(old), s.foreignKeyCatalog(&d.Table)
	if was != nil {
		err = was.ValidateExisting(d, old, copy)
	} else if becomes != nil {
		err = becomes.ValidateAsParent(&d.Table, errno.New(errno.ErrorOnRename, "./"+d.Table.Schema+"/"+copy, "./"+old.Path, ddl.CannotAddConstraint))
	}
	if err == nil && becomes != nil {
		err = becomes.ValidateNew(d, copy)
	}
	return err
}
