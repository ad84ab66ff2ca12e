package sql

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// execAlterTable executes ALTER TABLE in place, or by copying the rows into a new table that replaces the old one.
func (s *Session) execAlterTable(q *ast.AlterTable, out Output) error {
	schema := s.resolveSchema(q.Table.Schema)
	s.closeHandlers(schema, q.Table.Name)
	source, err := s.lockAndFind(schema, q.Table.Name, firstAlterLock(q))
	if err != nil {
		return err
	}
	if source.View != nil {
		return errno.New(errno.WrongObject, schema, q.Table.Name, "BASE TABLE")
	}
	renamed, copied := q.Table, uint64(0)
	var changes []ast.AlterSpec
	var ordered []ast.OrderItem
	var change *ast.AlterSpec // the partition operation, if any
	for _, c := range q.Specs {
		switch c.Kind {
		case ast.RenameTo:
			renamed = c.Table
		case ast.DisableKeys, ast.EnableKeys: // indexes are always maintained
			if partitions.Engine(source.Table) == "InnoDB" {
				s.warn("Note", errno.New(errno.IllegalHa, source.Name))
			}
		case ast.OrderBy:
			ordered = c.Order
		case ast.ChangePartitions:
			change = &c
		case ast.DiscardTablespace, ast.ImportTablespace:
			return errno.New(errno.NotSupportedYet, "this change of a table")
		default:
			changes = append(changes, c)
		}
	}
	moves, temporary := renamed.Name != q.Table.Name || s.resolveSchema(renamed.Schema) != schema, s.tempTables[schema+"."+q.Table.Name] != nil
	if moves { // before anything changes
		if triggers, _ := s.loadTriggers(source); len(triggers) > 0 && s.resolveSchema(renamed.Schema) != schema {
			return errno.New(errno.TrgInWrongSchema)
		}
		if err := s.checkReservedName(renamed.Name); err != nil {
			return err
		}
		if err := s.checkMergeMove(source, s.resolveSchema(renamed.Schema)); err != nil && q.Options.Union == nil { // else the move checks the new members
			return err
		}
		if err := s.reserveRenameTarget(renamed, temporary); err != nil {
			return err
		}
		if r, ok := s.server.tables.Dir.(tableReplacer); ok && !temporary {
			if err := r.CheckNewName(source.Table, renamed.Name); err != nil {
				return err
			}
		}
	}
	if change != nil {
		if action, ok := partitions.Maintenance(change.Operation); ok && len(source.Table.Partitions) == 0 {
			return errno.New(errno.PartitionMgmtOnNonpartitioned)
		} else if ok {
			return s.execAdmin(&ast.Admin{Action: action, Tables: []*ast.TableName{q.Table}, Options: change.Options}, out)
		}
	}
	copies := len(changes) > 0 || len(ordered) > 0 || change != nil || q.Options.HasAny() || moves && temporary
	if copies {
		stay := false
		if copied, stay, err = s.alterByCopy(source, changes, ordered, change, q); err != nil {
			return err
		}
		if stay && !(moves && temporary) {
			copied = 0 // MySQL 5.5 would not have copied any rows
		}
	}
	if moves {
		if err := s.moveTable(&ast.TableName{Schema: schema, Name: q.Table.Name}, renamed, temporary); err != nil {
			return err
		}
	}

	st := s.okStatus()
	st.Affected = copied
	if copies && (change == nil || change.Operation != ast.PartitionTruncate) {
		st.Info = fmt.Sprintf("Records: %d  Duplicates: %d  Warnings: %d", copied, s.dmlState.Dropped, s.dmlState.WarningCount)
	}
	s.evalSession.RowCount = int64(copied)
	return out.End(st)
}

// validateAlteredKeys checks the foreign keys from and to a table that is being altered under the name copy.
func (s *Session) validateAlteredKeys(d *ddl.Builder, old *disk.Table, copy string) (err error) {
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

// checkReservedName keeps users of a cluster from giving a table such a name, since its changes would not be replicated.
func (s *Session) checkReservedName(name string) error {
	if s.replica != nil && disk.IsAlterCopy(name) {
		return errno.New(errno.WrongTableName, name)
	}
	return nil
}

// alterByCopy creates the new table under an intermediate name, fills it, and replaces the old table with it. stay
// reports that MySQL 5.5 would leave the rows in place and not check their values. Where InnoDB can do that too, nothing
// is copied.
func (s *Session) alterByCopy(source *planner.Source, changes []ast.AlterSpec, ordered []ast.OrderItem, change *ast.AlterSpec, q *ast.AlterTable) (copied uint64, stay bool, err error) {
	defaults, err := s.tableDefaults(source.Schema)
	if err != nil {
		return 0, false, err
	}
	var details *disk.Details
	if d, ok := source.Rows.(disk.Describer); ok {
		if details, err = d.Details(); err != nil {
			return 0, false, err
		}
	}
	s.pinAlter(details)
	if q.Options.Union != nil && s.locks.lockedTables != nil { // other tables would have to be locked
		return 0, false, errno.New(errno.LockOrActiveTransaction)
	}
	d := ddl.BuilderFrom(source.Table, details, defaults)
	parts, err := partitions.Detach(d)
	if err == nil {
		err = d.Alter(changes, &q.Options)
	}
	if err == nil {
		err = d.Finish()
	}
	var lost []int // partitions that are dropped with their rows
	if err == nil && change != nil {
		parts, lost, err = partitions.Alter(parts, change)
	}
	if err == nil && change != nil && change.Partition != nil {
		_, err = partitions.ChooseEngine(change.Partition, d.Table.Engine)
	}
	if err == nil && parts != nil {
		err = partitions.Attach(d, parts, &s.evalSession)
	}
	if err != nil {
		return 0, false, err
	}
	temporary := s.tempTables[source.Schema+"."+source.Name] == source
	name, copy := d.Table.Name, s.copyName()
	if !temporary && details != nil {
		if err = s.validateAlteredKeys(d, source.Table, copy); err != nil {
			return 0, false, err
		}
	}
	if dir := s.inPlaceAltererFor(source, d, changes, q); dir != nil && !temporary && change == nil && ordered == nil {
		return 0, true, s.alterInPlace(dir, source, &d.Table)
	}
	if !temporary && firstAlterLock(q) != mdl.SharedNoWrite {
		if err = s.excludeWriters(source, d); err != nil {
			return 0, false, err
		}
	}
	if len(ordered) > 0 && isInnoDB(&d.Table) && ddl.HasNotNullUniqueKey(&d.Table) {
		s.warn("Warning", &errno.Error{Code: errno.UnknownError, State: "HY000",
			Text: "ORDER BY ignored as there is a user-defined clustered index in the table '" + source.Name + "'"})
		ordered = nil
	}
	if ordered, err = s.replicaCopyOrder(source, d, ordered, q.Ignore); err != nil {
		return 0, false, err
	}
	d.Table.Name, d.Table.Path = copy, ""
	d.MarkUnchangedForeignKeys(source.Table)
	made, err := s.createFromDefinition(d, temporary)
	if err != nil {
		return 0, false, err
	}
	if isMergeTable(source.Table) && isMergeTable(&d.Table) { // it has no rows of its own
		return 0, false, s.replaceTable(source, made, name, temporary, nil)
	}
	stay = change != nil && partitions.IsInPlaceAlter(change) || change == nil && ordered == nil &&
		ddl.IsInPlaceAlter(ddl.EffectiveChanges(changes, source.Table, &d.Table), &q.Options, partitions.Engine(source.Table) == "InnoDB")
	if stay {
		defer func(mode eval.Mode) { s.evalSession.Mode = mode }(s.evalSession.Mode)
		s.evalSession.Mode = s.evalSession.Mode&^eval.ModesOfValues | eval.ModeInvalidDates
	}
	ignore := q.Ignore || change != nil && change.Operation == ast.PartitionReorganize // rows that fit no partition are dropped
	noted := s.noteCopy(source, made, d.Origin, ordered, lost, ignore)
	copied, err = s.copyRows(source, made, d, ordered, lost, ignore)
	if err == nil && s.dmlState.Dropped > 0 && s.variables.ForeignKeyChecks && (dmlHost{s}).IsReferenced(source) { // the duplicates that IGNORE drops may have children
		err = errno.New(errno.RowIsReferenced)
	}
	if err == nil {
		err = noted.finish()
	}
	if err == nil && !temporary {
		err = s.acquireMDL(source.Schema, source.Name, source.Name, mdl.Exclusive) // until now other sessions could read it
	}
	if err != nil {
		s.txn.Abort() // before the table that holds the rows is dropped
		return copied, stay, errors.Join(err, s.dropUnfinishedTable(made, temporary))
	}
	return copied, stay, noted.note(s.replaceTable(source, made, name, temporary, noted))
}

// copyName returns a name for the intermediate table. Followers may still have the one of the session's last statement.
func (s *Session) copyName() string {
	number := uint32(s.server.started.Unix())
	if s.replica != nil {
		number = rand.Uint32() | 1<<31
	}
	return fmt.Sprintf(disk.AlterCopyPrefix+"%x_%x", number, s.client.ID)
}

// dropUnfinishedTable drops a table that was created by a statement which then failed.
func (s *Session) dropUnfinishedTable(made *planner.Source, temporary bool) error {
	if temporary {
		s.dropTempTable(made.Schema + "." + made.Name)
		return nil
	}
	if s.replica != nil {
		s.replica.endWork()
	}
	return s.dropTable(made.Schema, made.Name)
}

// replaceTable replaces an old table with a new one. noted may be nil.
func (s *Session) replaceTable(old, made *planner.Source, name string, temporary bool, noted *notedCopy) error {
	if temporary {
		return s.moveTable(&ast.TableName{Schema: made.Schema, Name: made.Name}, &ast.TableName{Schema: made.Schema, Name: name}, true)
	}
	r, ok := s.server.tables.Dir.(tableReplacer)
	if ok {
		if err := r.CheckNewName(made.Table, name); err != nil {
			s.dropUnfinishedTable(made, false)
			return err
		}
	}
	if ok && name == old.Name && ddl.StoresRowsInFiles(old.Table) && ddl.StoresRowsInFiles(made.Table) {
		err := s.withoutCascades(func() error {
			if err := firstError(s.holdCascades(old.Table), noted.seal()); err != nil {
				return err
			}
			return s.server.tables.Redefine(old, func() error {
				return s.server.tables.Redefine(made, func() error { return r.Replace(old.Table, made.Table) })
			})
		}, old, made)
		if _, lost := s.server.tables.Open(old.Schema, old.Name); err != nil && lost == nil {
			s.dropUnfinishedTable(made, false) // the old table is intact
		}
		return err
	}
	triggers, err := s.server.tables.Dir.Triggers(fileNameOf(old))
	if err == nil {
		err = s.dropTable(old.Schema, old.Name)
	}
	if err == nil && len(triggers) > 0 {
		err = s.server.tables.Dir.SetTriggers(fileNameOf(made), triggers)
	}
	if err != nil {
		return err
	}
	return s.renameTable(&ast.TableName{Schema: made.Schema, Name: made.Name}, &ast.TableName{Schema: old.Schema, Name: name}, restoresName)
}

// moveTable renames a temporary or permanent table.
func (s *Session) moveTable(from, to *ast.TableName, temporary bool) error {
	if !temporary {
		return s.renameTable(from, to, !restoresName)
	}
	t, schema := s.tempTables[from.Schema+"."+from.Name], s.resolveSchema(to.Schema)
	delete(s.tempTables, from.Schema+"."+from.Name)
	s.dropTempTable(schema + "." + to.Name)
	t.Schema, t.Name, t.Table.Schema, t.Table.Name = schema, to.Name, schema, to.Name
	s.addTempTable(t)
	return nil
}

// A tableReplacer is a Directory that replaces one table with another atomically, keeping the foreign keys that
// reference it.
type tableReplacer interface {
	CheckNewName(t *disk.Table, name string) error
	Replace(old, by *disk.Table) error
}

// isMergeTable reports whether t is a MERGE table.
func isMergeTable(t *disk.Table) bool { return strings.EqualFold(t.Engine, "MRG_MYISAM") }

func isInnoDB(t *disk.Table) bool { return strings.EqualFold(t.Engine, "InnoDB") }

// copyRows copies all rows, converting the values of columns whose type has changed.
func (s *Session) copyRows(from, to *planner.Source, d *ddl.Builder, ordered []ast.OrderItem, lost []int, ignore bool) (copied uint64, err error) {
	w, err := s.openWriter(s.newEvalContext(s.newPlanner(nil), nil), to, to.Name, mdl.SharedWrite, ignore)
	if err != nil {
		return 0, err
	}
	c, err := s.scanForCopy(from, ordered)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	if len(lost) > 0 {
		c = partitions.SkipPartitions(c, lost, from.Table, from.Rows.Form())
	}
	if copied, err = w.CopyRows(from, c, d.Origin); err != nil {
		return copied, err
	}
	return copied, s.txn.Commit()
}

// scanForCopy returns all rows of a table, in the order of ALTER TABLE … ORDER BY if there is one.
func (s *Session) scanForCopy(from *planner.Source, ordered []ast.OrderItem) (disk.Cursor, error) {
	if len(ordered) == 0 {
		lock := disk.LockShared
		if r := s.client.replicator; r != nil && r.ahead { // the log must not wait for its rows
			lock = disk.LockNone
		}
		return s.txn.Scan(from.Rows, &disk.Scan{Index: -1}, lock)
	}
	p := s.newPlanner(nil)
	plan, err := p.PlanModify(&ast.TableName{Schema: from.Schema, Name: from.Name}, nil, nil, ordered, nil)
	if err != nil {
		return nil, err
	}
	f := s.newEvalContext(p, nil)
	found := executor.CollectRows(f, plan.Select, plan.Select.Tables)
	err = f.Err
	if err != nil {
		found.Close()
		return nil, err
	}
	return dml.NewFoundCursor(found), nil
}
