package sql

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A copyAlter is the alterMethod that creates the new table under an intermediate name, fills it, and replaces the old
// table with it.
type copyAlter struct {
	*alterPlan
	made      *planner.Source   // the new table; nil before it is created and after swap has installed it
	noted     *notedCopy        // nil outside a cluster
	log       datadir.ChangeLog // nil unless the copy is online
	mode      eval.Mode         // with which the rows are converted
	copied    uint64
	sorted    bool // replicaCopyOrder determines the order of the rows
	unchecked bool // MySQL 5.5 would leave the rows in place, and so not check their values
}

func (c *copyAlter) build() (err error) {
	if s := c.session; !c.temporary && s.firstAlterLock(c.statement) == mdl.Upgradable {
		if err = s.acquireMDL(c.source.Schema, c.source.Name, c.source.Name, mdl.SharedNoWrite); err == nil {
			err = c.rereadCounter()
		}
	}
	if err != nil {
		return err
	}
	return c.createAndFill()
}

// rereadCounter accounts for the AUTO_INCREMENT values that writers have used since the definition was read.
func (c *copyAlter) rereadCounter() error {
	describer, ok := c.source.Rows.(disk.Describer)
	if !ok || !c.continuesCounter() {
		return nil
	}
	details, err := describer.Details()
	if d := &c.definition.Details; err == nil {
		d.AutoIncrement = max(d.AutoIncrement, details.AutoIncrement)
	}
	return err
}

// continuesCounter reports whether the new table takes over the old one's AUTO_INCREMENT counter. The counter of a
// dropped column does not matter.
func (c *copyAlter) continuesCounter() bool {
	counted := slices.IndexFunc(c.source.Table.Columns, func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement })
	return !c.statement.Options.Given["auto_increment"] && counted >= 0 && slices.Contains(c.definition.Origin, counted)
}

func (c *copyAlter) createAndFill() (err error) {
	s, source, d, q := c.session, c.source, c.definition, c.statement
	order := c.order
	if len(order) > 0 && isInnoDB(&d.Table) && ddl.HasNotNullUniqueKey(&d.Table) {
		s.warn("Warning", &errno.Error{Code: errno.UnknownError, State: "HY000",
			Text: "ORDER BY ignored as there is a user-defined clustered index in the table '" + source.Name + "'"})
		order = nil
	}
	if order == nil {
		order = c.numberingOrder()
	}
	requested := len(order)
	if order, err = s.replicaCopyOrder(source, d, order, q.Ignore, d.IsLikeRC1()); err != nil {
		return err
	}
	c.sorted = len(order) > requested
	d.Table.Name, d.Table.Path = c.copyName, ""
	d.MarkUnchangedForeignKeys(source.Table)
	made, err := s.createFromDefinition(d, c.temporary)
	if err != nil {
		return err
	}
	c.made = made
	if r, ok := s.server.tables.Dir.(tableReplacer); ok && !c.temporary {
		if err := r.CheckNewStorage(source.Table, made.Table, &d.Details); err != nil {
			return err
		}
	}
	if isMergeTable(source.Table) && isMergeTable(&d.Table) { // a MERGE table has no rows of its own
		return nil
	}
	return c.fill(order)
}

// numberingOrder returns the declared order of a descending clustered key, if a new AUTO_INCREMENT column numbers the rows.
// A MySQL server that replicates the statement numbers them in that order.
func (c *copyAlter) numberingOrder() (order []ast.OrderItem) {
	old, d := c.source.Table, c.definition
	counts := func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement }
	i, key := slices.IndexFunc(d.Table.Columns, counts), old.KeyIndex()
	if i < 0 || d.Origin[i] >= 0 && counts(old.Columns[d.Origin[i]]) || key < 0 || !isClusteredByKey(old) ||
		!slices.ContainsFunc(old.Indexes[key].Parts, func(p disk.KeyPart) bool { return p.Descending }) {
		return nil
	}
	for _, p := range old.Indexes[key].Parts {
		order = append(order, ast.OrderItem{Expr: &ast.Column{Name: old.Columns[p.Column].Name}, Descending: p.Descending})
	}
	return order
}

// fill copies the rows.
func (c *copyAlter) fill(order []ast.OrderItem) (err error) {
	s, source, d, q, op := c.session, c.source, c.definition, c.statement, c.partitionOp
	c.unchecked = op != nil && partitions.IsInPlaceAlter(op) || op == nil && order == nil && !d.AddsNotNull(source.Table) && !slices.Contains(d.Origin, -1) && !d.Recomputes(source.Table) &&
		ddl.IsInPlaceAlter(ddl.EffectiveChanges(c.changes, source.Table, &d.Table), &q.Options, source.Table.Transactional())
	if c.unchecked || op != nil && op.Partition == nil && len(c.changes) == 0 { // moving rows between partitions changes no value
		defer func(mode eval.Mode) { s.evalSession.Mode = mode }(s.evalSession.Mode)
		s.evalSession.Mode = s.evalSession.Mode&^eval.ModesOfValues | eval.ModeInvalidDates
	}
	ignore := q.Ignore || op != nil && op.Operation == ast.PartitionReorganize // rows that fit no partition are dropped
	c.mode = s.evalSession.Mode
	c.noted = s.noteCopy(source, c.made, d, order, c.lost, ignore)
	if c.copied, err = s.copyRows(source, c.made, d, c.log, order, c.lost, ignore); err != nil {
		return err
	}
	if s.dmlState.Dropped > 0 && s.variables.ForeignKeyChecks && (dmlHost{s.Session}).IsReferenced(source) { // the duplicates that IGNORE drops may have children
		return errno.New(errno.RowIsReferenced)
	}
	if l := s.binlog; l != nil && l.ddl != nil && l.ddl.InsertID == 0 && c.continuesCounter() { // a slave's counter lacks the rolled-back inserts
		l.ddl.InsertID = s.dmlState.FirstNumber
	}
	if s.server.replica == nil && !c.temporary && c.dependedOnRowOrder() {
		reason := "ALTER TABLE has numbered or dropped rows of " + source.Schema + "." + source.Name + " in an order that the log does not record"
		if r := s.client.replicator; r == nil || r.replay == nil {
			s.server.NoteUnloggedChange(reason)
		} else if err := r.replay.checkRowOrder(reason, c.sorted); err != nil {
			return err
		}
	}
	if r := s.client.replicator; r != nil && r.replaysRC1 && c.copied > 0 && c.convertsValues() {
		if err := r.replay.checkOldConversion(source); err != nil {
			return err
		}
	}
	return c.noted.finish()
}

// reportedRows returns the number of copied rows, or 0 if MySQL makes the change without a copy.
func (c *copyAlter) reportedRows() uint64 {
	copies := !c.unchecked || c.temporary && c.moves()
	switch op := c.partitionOp; {
	case !c.session.evalSession.Personality.AltersOnline():
	case c.temporary:
		copies = true
	case op != nil:
		copies = op.Operation == ast.PartitionBy || op.Operation == ast.PartitionRemove
	case c.source.Table.RowEngine() == disk.InnoDB && c.definition.Table.RowEngine() == disk.InnoDB:
		copies = c.reportsCopy()
	}
	if copies || c.statement.Algorithm == ast.AlgorithmCopy {
		return c.copied
	}
	return 0
}

// convertsValues reports whether a column has changed in any way other than becoming longer.
func (c *copyAlter) convertsValues() bool {
	for i, from := range c.definition.Origin {
		if from < 0 {
			continue
		}
		old, now := values.TypeOf(&c.source.Table.Columns[from]), values.TypeOf(&c.definition.Table.Columns[i])
		if old.Name, old.Length = now.Name, max(old.Length, now.Length); !reflect.DeepEqual(old, now) {
			return true
		}
	}
	return false
}

// dependedOnRowOrder reports whether the copy could have had another result on a server that has replayed the binary
// log. That server has the same rows, but their order is the same only if a key determines it.
func (c *copyAlter) dependedOnRowOrder() bool {
	done := &c.session.dmlState.Progress
	return !isClusteredByKey(c.source.Table) && (done.FirstNumber != 0 && c.copied > 1 || done.Dropped > 0 && c.statement.Ignore)
}

// isClusteredByKey reports whether a table's rows are stored in the order of a unique key.
func isClusteredByKey(t *disk.Table) bool {
	return t.RowEngine() == disk.InnoDB && slices.ContainsFunc(t.Indexes, func(x disk.Index) bool {
		return x.Primary() || x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Prefix || t.Columns[p.Column].Nullable() })
	})
}

func (c *copyAlter) swap() error {
	s, source, made := c.session, c.source, c.made
	if !c.temporary {
		if err := c.lockForSwap(); err != nil {
			return err
		}
	}
	c.made = nil
	return c.noted.note(s.replaceTable(source, made, c.name, c.temporary, c.noted))
}

func (c *copyAlter) discard() error {
	if c.made == nil {
		return nil
	}
	c.session.txn.Abort() // roll back before the table that holds the rows is dropped
	return c.session.dropUnfinishedTable(c.made, c.temporary)
}

// copyName returns a new name for the intermediate table. Followers may still have the intermediate table of the
// session's previous statement.
func (s schemaChange) copyName() string {
	number := uint32(s.server.started.Unix())
	if s.replica != nil {
		number = rand.Uint32() | 1<<31
	}
	return fmt.Sprintf(disk.AlterCopyPrefix+"%x_%x", number, s.client.ID)
}

// dropUnfinishedTable drops a table that was created by a statement which then failed.
func (s schemaChange) dropUnfinishedTable(made *planner.Source, temporary bool) error {
	if temporary {
		s.dropTempTable(tempKey(made.Schema, made.Name))
		return nil
	}
	if s.replica != nil {
		s.replica.endWork()
	}
	return s.dropTable(made.Schema, made.Name)
}

// replaceTable replaces an old table with a new one. The parameter `noted` may be nil.
func (s schemaChange) replaceTable(old, made *planner.Source, name string, temporary bool, noted *notedCopy) error {
	if temporary {
		return s.moveTable(&ast.TableName{Schema: made.Schema, Name: made.Name}, &ast.TableName{Schema: made.Schema, Name: name}, true)
	}
	r, ok := s.server.tables.Dir.(tableReplacer)
	if ok {
		if err := r.CheckNewName(made.Table, name); err != nil {
			s.dropUnfinishedTable(made, false)
			return err
		}
		err := s.withoutCascades(func() error {
			if err := firstError(s.holdCascades(old.Table), noted.seal()); err != nil {
				return err
			}
			return s.server.tables.Replace(old, made, r.Replace)
		}, old, made)
		if _, lost := s.server.tables.Open(old.Schema, old.Name); err != nil && lost == nil {
			s.dropUnfinishedTable(made, false) // the old table is intact
		}
		return err
	}
	triggers, err := s.server.tables.Dir.Triggers(fileNameOf(old)) // the directory has no files, so no crash can come between these steps
	if err == nil {
		err = s.dropTable(old.Schema, old.Name)
	}
	if err == nil && len(triggers) > 0 {
		err = s.server.tables.Dir.SetTriggers(fileNameOf(made), triggers)
	}
	if err != nil {
		return err
	}
	return s.renameTable(&ast.TableName{Schema: made.Schema, Name: made.Name}, &ast.TableName{Schema: old.Schema, Name: name}, restoresName, nil)
}

// A tableReplacer is a Directory that replaces one table with another atomically, keeping the foreign keys that
// reference it.
type tableReplacer interface {
	CheckNewName(t *disk.Table, name string) error
	CheckNewStorage(old, now *disk.Table, details *disk.Details) error
	CheckRename(t *disk.Table, schema, name string) error
	Replace(old, by *disk.Table) error
}

// copyRows copies all rows, converting the values of columns whose type has changed. log may be nil.
func (s schemaChange) copyRows(from, to *planner.Source, d *ddl.Builder, log datadir.ChangeLog, ordered []ast.OrderItem, lost []int, ignore bool) (copied uint64, err error) {
	w, err := s.openWriter(s.newEvalContext(s.newPlanner(nil), nil), to, to.Name, mdl.SharedWrite, ignore)
	if err != nil {
		return 0, err
	}
	c, err := s.scanForCopy(from, log, ordered)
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
func (s schemaChange) scanForCopy(from *planner.Source, log datadir.ChangeLog, ordered []ast.OrderItem) (disk.Cursor, error) {
	if log != nil {
		return log.Snapshot()
	}
	if len(ordered) == 0 {
		lock := disk.LockShared
		if r := s.client.replicator; r != nil && r.ahead { // the row locks of this copy must not block the replication log
			lock = disk.LockNone
		}
		return s.txn.Scan(from.Rows, &disk.Scan{Index: -1}, lock)
	}
	p := s.newPlanner(nil)
	plan, err := p.PlanModify(&ast.TableName{Schema: from.Schema, Name: from.Name}, nil, nil, ordered, nil)
	if err != nil {
		return nil, err
	}
	ctx := s.newEvalContext(p, nil)
	found := executor.CollectRows(ctx, plan.Select, plan.Select.Tables)
	err = ctx.Err
	if err != nil {
		found.Close()
		return nil, err
	}
	return dml.NewFoundCursor(found), nil
}
