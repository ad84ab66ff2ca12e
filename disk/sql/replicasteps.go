package sql

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// Followers do not run the text of DDL. The leader records each change that the statement makes to its directory, along
// with the files that it stores. Followers then make the same changes without validating them.

// The actions of steps. They are stored in the log.
const (
	stepPutSchema    = "put schema"
	stepDropPrograms = "drop programs" // the routines and events of a database
	stepDropSchema   = "drop schema"
	stepCreate       = "create"
	stepDrop         = "drop"
	stepRename       = "rename"
	stepTruncate     = "truncate"
	stepRedefine     = "redefine"   // in place
	stepCopy         = "copy"       // the rows go into ToName, which then replaces the table
	stepPartitions   = "partitions" // partitions are added, dropped or emptied
	stepPutTriggers  = "put triggers"
	stepPutView      = "put view"
	stepDropView     = "drop view"
)

// A definitionStep is one change of the directory. It is stored in the log as JSON.
type definitionStep struct {
	Action           string
	Schema           string
	Name             string `json:",omitempty"`
	ToSchema, ToName string `json:",omitempty"`
	File             []byte `json:",omitempty"` // a .frm or .TRG file
	Collation        uint16 `json:",omitempty"` // of a database

	// Properties that a .frm file does not store.
	AutoIncrement  uint64            `json:",omitempty"`
	MayCompress    bool              `json:",omitempty"`
	ForeignKeys    []disk.ForeignKey `json:",omitempty"`
	RenamedColumns disk.Renames      `json:",omitempty"`
	Partitions     []string          `json:",omitempty"`

	Emptied  []string      `json:",omitempty"` // partitions
	Copy     *copySettings `json:",omitempty"`
	Sum      string        `json:",omitempty"` // checksum of the rows in the leader's copy
	Prepared uint64        `json:",omitempty"` // the ID under which followers were asked to do the work in advance

	// Programs lists what the leader has dropped. A follower may know more programs, because it loads rows that a client
	// writes to mysql.proc or mysql.event at once, while the leader waits until that client has released its locks.
	Programs []binlog.ObjectState `json:",omitempty"`
}

// copySettings are all the settings that determine how ALTER TABLE converts the old rows. They are logged instead of
// the rows, which could exceed the size limit of an entry.
type copySettings struct {
	Origin         []int        // for each new column, the index of its old column, or -1
	Order          []copyColumn `json:",omitempty"`
	LostPartitions []int        `json:",omitempty"`
	Ignore         bool         `json:",omitempty"`
	LikeRC1        bool         `json:",omitempty"` // the statement began before the last node was upgraded

	Mode                   uint64
	Now                    int64      // in nanoseconds
	Zone                   []zoneSpan // the session's time zone
	ExplicitTimestamps     bool       `json:",omitempty"`
	InsertID, Step, Offset uint64     // for AUTO_INCREMENT
	SortLength             int
	PacketBytes            int // max_allowed_packet, which limits the results of functions
}

type copyColumn struct {
	Name       string
	Descending bool `json:",omitempty"`
}

// notedSteps returns the steps of the running statement, or nil unless the session is running DDL as a leader.
func (s schemaChange) notedSteps() *[]definitionStep {
	if s.replica == nil || s.binlog == nil || s.binlog.ddl == nil {
		return nil
	}
	return &s.binlog.ddl.steps
}

// noteStep records a step if err is nil. It returns err.
func (s schemaChange) noteStep(step definitionStep, err error) error {
	if steps := s.notedSteps(); steps != nil && err == nil {
		*steps = append(*steps, step)
	}
	return err
}

// noteDefinition is noteStep for a table's new definition. details may be nil.
func (s schemaChange) noteDefinition(action string, t *disk.Table, details *disk.Details, err error) error {
	if s.notedSteps() == nil || err != nil {
		return err
	}
	step, err := definitionOf(action, t, details)
	return s.noteStep(step, err)
}

func definitionOf(action string, t *disk.Table, details *disk.Details) (step definitionStep, err error) {
	step = definitionStep{Action: action, Schema: t.Schema, Name: t.Name}
	if d := details; d != nil {
		step.AutoIncrement, step.MayCompress, step.ForeignKeys, step.Partitions = d.AutoIncrement, d.MayCompress, d.ForeignKeys, d.Partitions
		step.RenamedColumns = d.RenamedColumns
	}
	step.File, err = frm.Append(nil, t)
	return step, err
}

// noteCopy is called when ALTER TABLE has created the table into which it copies the rows.
func (s schemaChange) noteCopy(old, made *planner.Source, d *ddl.Builder, ordered []ast.OrderItem, lost []int, ignore bool) *notedCopy {
	steps := s.notedSteps()
	if steps == nil || s.isTemporary(old.Schema, old.Name) {
		return nil
	}
	e, v := &s.evalSession, s.variables
	c := &copySettings{Origin: d.Origin, LostPartitions: lost, Ignore: ignore, LikeRC1: d.IsLikeRC1(),
		Mode: uint64(e.Mode), PacketBytes: e.Limits.MaxAllowedPacket, Now: e.Now.UnixNano(), Zone: describeZone(e.Zone, e.Personality),
		ExplicitTimestamps: v.ExplicitTimestamps, InsertID: v.InsertID, Step: v.AutoIncrementStep, Offset: v.AutoIncrementOffset, SortLength: v.SortLength}
	for _, o := range ordered {
		if column, ok := o.Expr.(*ast.Column); ok { // the other items were added by replicaCopyOrder
			c.Order = append(c.Order, copyColumn{column.Name, o.Descending})
		}
	}
	noted := &notedCopy{session: s.Session, made: made, at: len(*steps), step: definitionStep{Action: stepCopy, Schema: old.Schema, Name: old.Name, ToName: made.Name, Copy: c}}
	noted.share(old)
	return noted
}

// putView creates or replaces a view whose name is locked.
func (s schemaChange) putView(schema, name string, v *frm.View) error {
	return s.noteStep(definitionStep{Action: stepPutView, Schema: schema, Name: name, File: frm.AppendView(nil, v)}, s.server.tables.PutView(schema, name, v))
}

// dropView removes a view whose name is locked.
func (s schemaChange) dropView(schema, name string) error {
	return s.noteStep(definitionStep{Action: stepDropView, Schema: schema, Name: name}, s.server.tables.DropView(schema, name))
}

// putSchema creates a locked database, or changes its collation.
func (s schemaChange) putSchema(name string, id uint16) error {
	err := s.server.tables.Dir.CreateSchema(name, id)
	if dir, ok := s.server.tables.Dir.(*datadir.Dir); ok && err == nil && (!dir.IsReplica() || s.isClusterUpgraded()) {
		dir.RequireSchemaFile(name)
	}
	return s.noteStep(definitionStep{Action: stepPutSchema, Schema: name, Collation: id}, err)
}

// isClusterUpgraded reports whether all nodes are known to be newer than 1.0.0-rc1. That release cannot drop a database
// that contains unknown files.
func (s *Session) isClusterUpgraded() bool {
	return s.replica != nil && (s.replica.log.HasResults() || s.schemaChange().notedSteps() != nil && s.replica.log.SendsResults())
}

// applySteps makes the changes of one statement. Dropping a missing object succeeds, because the steps may be repeated
// after a crash.
func (f *follower) applySteps(steps []definitionStep, work *sharedWork) error {
	f.session.variables.ForeignKeyChecks = false
	ps := &f.replica.preparations
	ps.refuse(func(w *alterWork) bool { return work.hasEnded(w) || slices.ContainsFunc(steps, w.concerns) })
	defer ps.refuse(nil)
	ps.discard(work.hasEnded)
	var failure error // the full error; the statement keeps only its code
	err := f.session.runAsStatement(definitionText, func() error {
		defer f.dropUnusedBuild()
		if f.prepared, failure = f.takePrepared(steps); failure == nil {
			failure = f.lockNames(steps)
		}
		for i := 0; i < len(steps) && failure == nil; i++ {
			step := &steps[i]
			err := f.applyStep(step)
			if err != nil && toMySQLError(err).Code == errno.DupEntry && !f.replica.merges.Load() { // a duplicate in a new unique key
				err = f.refuseEntry(step.Schema, step.Name)
			}
			if err != nil {
				failure = fmt.Errorf("%s %s.%s: %w", step.Action, step.Schema, step.Name, err)
			}
		}
		return failure
	})
	return firstError(failure, err)
}

// dropUnusedBuild frees prepared indexes whose step has failed early. A prepared table copy is left for the next
// attempt to drop.
func (f *follower) dropUnusedBuild() {
	if p := f.prepared; p != nil && p.build != nil {
		p.build.Close() // if Close cannot free the pages, they are freed at the next start
	}
	f.prepared = nil
}

var definitionText = []byte("applying DDL")

// lockNames takes all locks before the first change, so that a failed wait leaves nothing half done. ALTER TABLE takes
// its own locks instead, because it allows readers until its work is done.
func (f *follower) lockNames(steps []definitionStep) (err error) {
	if slices.ContainsFunc(steps, func(s definitionStep) bool { return s.Action == stepCopy || s.Action == stepRedefine }) {
		return nil
	}
	for _, step := range steps {
		if step.Name != "" && err == nil {
			err = f.session.locks.acquire(step.Schema+"."+step.Name, mdl.Exclusive)
		}
		if step.ToName != "" && err == nil {
			err = f.session.locks.acquire(step.ToSchema+"."+step.ToName, mdl.Exclusive)
		}
	}
	return err
}

func (f *follower) applyStep(step *definitionStep) error {
	schema, name := step.Schema, step.Name
	switch step.Action {
	case stepPutSchema:
		err := f.session.schemaChange().putSchema(schema, step.Collation)
		if err == nil { // a leader sends steps only when no node runs 1.0.0-rc1
			f.replica.dir.RequireSchemaFile(schema)
		}
		return err
	case stepDropPrograms:
		return f.session.schemaChange().withProgramsOf(schema, func() error { return f.session.schemaChange().dropPrograms(step.Programs) })
	case stepDropSchema:
		return f.dropEmptiedSchema(schema)
	case stepCreate:
		if f.prepared != nil {
			return nil
		}
		return f.createStored(step)
	case stepDrop:
		return ignoreMissing(f.session.schemaChange().dropTable(schema, name))
	case stepPutView:
		v, err := frm.ParseView(step.File)
		if err != nil {
			return err
		}
		return f.session.schemaChange().putView(schema, name, v)
	case stepDropView:
		if _, err := f.session.server.tables.ResolveName(schema, name); err != nil {
			return ignoreMissing(err)
		}
		return f.session.schemaChange().dropView(schema, name)
	case stepRedefine:
		return f.redefineStored(step)
	case stepPartitions:
		return f.alterStoredPartitions(step)
	case stepCopy:
		return f.copyStored(step)
	case stepRename, stepTruncate, stepPutTriggers:
		return f.changeStored(step)
	}
	return replicated.ErrUnknownEntry
}

func ignoreMissing(err error) error {
	if errno.IsNoSuchTable(err) {
		return nil
	}
	return err
}

// dropEmptiedSchema removes a database. If the database's folder has stray files that exist only on this replica, they
// are moved to the top of the data directory.
func (f *follower) dropEmptiedSchema(schema string) error {
	if exists, err := f.session.server.hasSchema(schema); err != nil || !exists {
		return err
	}
	if tables, err := f.session.server.tables.Names(schema); err != nil || len(tables) > 0 {
		return cmp.Or(err, errors.New("the database has tables that the leader lacks"))
	}
	for _, path := range f.replica.dir.StrayFiles(schema) {
		kept, err := f.replica.strayName(path)
		if err == nil {
			err = f.replica.folder.Rename(path, kept)
		}
		if err != nil {
			return err
		}
		f.replica.warn(fmt.Sprintf("the dropped database had the file %s, which is kept as %s", path, kept))
	}
	return f.session.server.tables.Dir.DropSchema(schema)
}

// strayNameBytesMax leaves room for a number within the 255 bytes of a file's name.
const strayNameBytesMax = 240

// strayName returns an unused name at the top of the directory for a file of a dropped database.
func (r *Replica) strayName(path string) (string, error) {
	files, err := r.folder.List(".")
	base := "stray-" + strings.Replace(path, "/", "-", 1)
	base = strings.ToValidUTF8(base[:min(len(base), strayNameBytesMax)], "")
	name := base
	for n := 2; slices.ContainsFunc(files, func(f fs.FileInfo) bool { return f.Name() == name }); n++ {
		name = fmt.Sprintf("%s.%d", base, n)
	}
	return name, err
}

// table returns the definition in a step's file.
func (step *definitionStep) table() (*disk.Table, error) {
	t, err := frm.Parse(step.File)
	if err == nil {
		t.Schema, t.Name = step.Schema, step.Name
	}
	return t, err
}

func (step *definitionStep) details() *disk.Details {
	return &disk.Details{AutoIncrement: step.AutoIncrement, MayCompress: step.MayCompress, ForeignKeys: step.ForeignKeys, Partitions: step.Partitions,
		RenamedColumns: step.RenamedColumns}
}

func (f *follower) createStored(step *definitionStep) error {
	t, err := step.table()
	if err == nil && disk.IsAlterCopy(step.Name) { // an earlier attempt may have left this copy behind
		err = ignoreMissing(f.session.schemaChange().dropTable(step.Schema, step.Name))
	}
	if err != nil {
		return err
	}
	return f.session.server.tables.Dir.Create(t, step.details())
}

func (f *follower) changeStored(step *definitionStep) error {
	source, err := f.session.schemaChange().lockForDrop(step.Schema, step.Name)
	switch {
	case err != nil:
		return err
	case source.View != nil:
		return errno.New(errno.WrongObject, step.Schema, step.Name, "BASE TABLE")
	case step.Action == stepRename:
		return f.session.schemaChange().renameFiles(source, step.ToSchema, step.ToName)
	case step.Action == stepTruncate:
		return f.session.schemaChange().truncateFiles(source)
	case len(step.File) == 0:
		return f.session.schemaChange().setTriggers(source, nil)
	}
	triggers, err := frm.ParseTriggers(step.File)
	if err != nil {
		return err
	}
	return f.session.schemaChange().setTriggers(source, triggers)
}

func (f *follower) redefineStored(step *definitionStep) error {
	now, err := step.table()
	if err != nil {
		return err
	}
	source, err := f.session.lockAndFind(step.Schema, step.Name, mdl.Upgradable)
	if err != nil {
		return err
	}
	if p := f.prepared; p != nil {
		f.prepared = nil
		defer p.build.Close() // if Close cannot free the pages, they are freed at the next start
		return f.session.schemaChange().finishInPlace(f.replica.dir, source, p.table, p.build, nil)
	}
	if source.View != nil || !f.replica.dir.CanAlterInPlace(source.Rows, now) {
		return errOtherDefinition
	}
	return runAlter(&inPlaceAlter{session: f.session.schemaChange(), dir: f.replica.dir, source: source, now: now})
}

func (f *follower) copyStored(step *definitionStep) error {
	old, err := f.session.lockAndFind(step.Schema, step.Name, mdl.SharedNoWrite)
	if err != nil {
		return err
	}
	made, err := f.session.findPermanentTable(step.Schema, step.ToName)
	if err != nil {
		return err
	}
	if f.prepared == nil {
		var sum *rowSum
		if sum, err = f.copyAsLeader(old, made, step.Copy); err == nil && step.Sum != "" && (sum == nil || sum.String() != step.Sum) {
			err = f.dispute(step.Schema, step.Name, fmt.Sprintf("after ALTER TABLE, the row count and checksum are%v on this replica, but%s on the leader", sum, step.Sum))
		}
	}
	if err == nil {
		err = f.session.acquireMDL(old.Schema, old.Name, old.Name, mdl.Exclusive)
	}
	if f.prepared = nil; err != nil {
		f.session.txn.Abort()
		return errors.Join(err, f.session.schemaChange().dropUnfinishedTable(made, false))
	}
	return f.session.schemaChange().replaceTable(old, made, old.Name, false, nil)
}

// copyAsLeader copies the rows of a table with the settings of the leader's session, and returns their checksum. The
// checksum is nil if only the leader has the table's rows.
func (f *follower) copyAsLeader(old, made *planner.Source, c *copySettings) (sum *rowSum, err error) {
	if old.View != nil || c == nil || len(c.Origin) != len(made.Table.Columns) || slices.Max(c.Origin) >= len(old.Table.Columns) {
		return nil, errOtherDefinition
	}
	if !isReplicatedTable(old) || !isReplicatedTable(made) {
		return nil, nil
	}
	zone, err := zoneOf(c.Zone)
	if err != nil {
		return nil, err
	}
	v := f.session.variables
	v.Mode, v.Zone, v.ExplicitTimestamps, v.SortLength = eval.Mode(c.Mode), zone, c.ExplicitTimestamps, c.SortLength
	v.InsertID, v.AutoIncrementStep, v.AutoIncrementOffset = c.InsertID, cmp.Or(c.Step, 1), c.Offset
	defer func(own int) { v.Limits.MaxAllowedPacket = own }(v.Limits.MaxAllowedPacket) // for the statements of later entries
	v.Limits.MaxAllowedPacket = cmp.Or(c.PacketBytes, v.Limits.MaxAllowedPacket)
	f.session.syncEvalSession()
	f.session.evalSession.Now = time.Unix(0, c.Now).In(zone)
	var ordered []ast.OrderItem
	for _, o := range c.Order {
		ordered = append(ordered, ast.OrderItem{Expr: &ast.Column{Name: o.Name}, Descending: o.Descending})
	}
	d := &ddl.Builder{Table: *made.Table, Origin: c.Origin}
	if ordered, err = f.session.schemaChange().replicaCopyOrder(old, d, ordered, c.Ignore, c.LikeRC1); err == nil {
		_, err = f.session.schemaChange().copyRows(old, made, d, nil, ordered, c.LostPartitions, c.Ignore)
	}
	if err != nil {
		return nil, err
	}
	f.session.reportAltered()
	return f.session.schemaChange().sumCopy(made)
}
