package sql

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/recorder"
)

// DDL and changes to MyISAM tables cannot be held in memory until a majority has acknowledged them. Instead the leader
// marks its directory, does the work, and proposes the entry while it still holds its locks. The entry removes the
// mark. If the entry is lost, the next term finds the mark, and the replica continues only if the work has left no
// trace or can be undone.

// leaderMarks are the marks of a session's running statement.
type leaderMarks struct {
	ddlMark, rowsMark uint64   // 0 if there is no mark, or if its entry has been proposed
	proposed          []uint64 // marks whose entries have been proposed; those entries should have removed them
	note              replicaNote
}

func newMarkID() uint64 { return rand.Uint64() | 1 }

// confirmMajority commits an empty entry to confirm the leadership, because the lease may be a second old.
func (r *Replica) confirmMajority() error {
	err := r.log.Binlog().Write(&binlog.Group{})
	if errors.Is(err, disk.ErrCommitUnknown) {
		return ErrNotLeader
	}
	return err
}

// setMark marks the directory. It first confirms the leadership. The check is worthwhile: if the statement's entry were
// lost after the work, the whole directory would have to be copied again.
func (rs *replicaSession) setMark(id *uint64, in *binlog.Intent) error {
	if *id == 0 {
		if err := rs.confirmMajority(); err != nil {
			return err
		}
		*id = newMarkID()
	}
	return rs.log.SetMark(replicated.Mark{ID: *id, Intent: *in})
}

// beforeWrite is called when a statement opens a table to change its rows.
func (rs *replicaSession) beforeWrite(source *planner.Source) error {
	s := rs.session
	if source.Table.Transactional() || s.isTemporary(source.Schema, source.Name) || disk.IsAlterCopy(source.Name) {
		return nil
	}
	if !isReplicatedTable(source) {
		return checkReplicatedRows(source)
	}
	if rs.leaderTerm == nil {
		return s.checkWritable()
	}
	if rs.rowsMark != 0 {
		return nil
	}
	return rs.setMark(&rs.rowsMark, &binlog.Intent{Remedy: remedyRows, Objects: []binlog.ObjectState{{Kind: objectTable, Schema: source.Schema, Name: source.Name}}})
}

// Annotate implements recorder.Host.
func (l *sessionLog) Annotate(g *binlog.Group, kind recorder.GroupKind) {
	rs := l.session.replica
	note, mark := &replicaNote{Remedy: remedyRows}, &rs.rowsMark
	if kind != recorder.GroupNonTransactional {
		note, mark = rs.describeDefinition(l.ddl), &rs.ddlMark
		rs.carrySource(g, kind)
	} else if *mark == 0 { // MEMORY tables
		return
	}
	g.Note, _ = json.Marshal(note) // these types always encode
	if *mark == 0 {
		return
	}
	if err := rs.dir.SyncMyISAM(); err != nil {
		rs.warn(fmt.Sprintf("the system tables cannot be synced: %v", err))
	} else {
		g.Mark = *mark
	}
	rs.proposed, *mark = append(rs.proposed, *mark), 0
}

// carrySource adds a slave's position to the entry of a DDL statement, so that the next leader neither repeats nor
// skips the statement.
func (rs *replicaSession) carrySource(g *binlog.Group, kind recorder.GroupKind) {
	switch r := rs.session.client.replicator; {
	case r == nil || r.running == nil || r.running.End == nil:
	case kind == recorder.GroupCreatesTable:
		rs.session.txn.CarrySource(*r.running.End, false)
	default:
		g.Source = r.running.End
	}
}

// describeDefinition completes the note of DDL that has done its work.
func (rs *replicaSession) describeDefinition(d *loggedDDL) *replicaNote {
	s, note := rs.session, rs.note
	note.Engine, note.Now, note.Zone = s.variables.Engine, s.evalSession.Now.UnixNano(), describeZone(time.Local, s.evalSession.Personality)
	if d == nil {
		return &note
	}
	if note.Catalog {
		note.System = *rs.captured.Load()
	}
	if note.Remedy, note.Advice = d.intent.Remedy, d.advice; rs.ddlMark != 0 {
		note.Objects = rs.outcomeOf(d.intent.Objects)
	}
	if !note.Catalog && !note.Advice && rs.log.SendsResults() {
		note.Steps, note.Zone = append([]definitionStep{}, d.steps...), nil
		note.Work = rs.sharedWork.Load()
	}
	return &note
}

// outcomeOf returns the objects with digests of their state after the statement. The digests can be compared across
// replicas.
func (r *Replica) outcomeOf(before []binlog.ObjectState) []binlog.ObjectState {
	after := slices.Clone(before)
	for i := range after {
		o := &after[i]
		if o.Digest = ""; o.Kind == objectTable || o.Kind == objectSchema {
			o.Digest = r.server.digest(o)
		}
		if r.server.tableID(o) != o.TableID {
			o.Digest += " of another table"
		}
		o.TableID = 0
	}
	return after
}

// tableID returns InnoDB's ID of an object, which distinguishes tables with the same definition. It returns 0 outside a
// cluster.
func (s *Server) tableID(o *binlog.ObjectState) uint64 {
	if s.replica == nil || o.Kind != objectTable {
		return 0
	}
	source, err := s.tables.Open(o.Schema, o.Name)
	if err != nil || source.Table == nil {
		return 0
	}
	return s.replica.dir.TableID(source.Table)
}

// failsEverywhere reports whether followers can repeat DDL that failed halfway. If not, the DDL is not proposed, and
// only this replica has its partial work.
func (rs *replicaSession) failsEverywhere(d *loggedDDL, err error) bool {
	if code := toMySQLError(err).Code; disk.IOErrno(err) != 0 || code == errno.GetErrno || code == errno.UnknownError {
		return false
	}
	return rs.note.Catalog || d.compose != nil || rs.log.SendsResults() || !isTemporaryFailure(err) // in the first three cases, only completed work is logged
}

// endDefinition is called when DDL has ended with err, before its locks are released.
func (rs *replicaSession) endDefinition(d *loggedDDL, err error) {
	if rs.note.Catalog {
		rs.captured.Store(nil)
	}
	rs.endAhead()
	id := rs.ddlMark
	rs.ddlMark, rs.note = 0, replicaNote{}
	traceless := rs.server.countChanged(d.intent.Objects) == 0 && (d.intent.Remedy != remedyRepeat || disk.IOErrno(err) == 0) && rs.dir.Failed() == nil
	if id != 0 && (!traceless || rs.log.RemoveMark(id) != nil) {
		rs.warn(fmt.Sprintf("a statement has failed, but may already have changed the directory: %v", err))
		rs.proposed = append(rs.proposed, id)
	}
	rs.checkProposed()
}

// settleMarks is called at the end of each statement.
func (rs *replicaSession) settleMarks() {
	if id := rs.rowsMark; id != 0 && (rs.session.binlog.Lost || rs.log.RemoveMark(id) != nil) {
		rs.proposed = append(rs.proposed, id)
	}
	rs.rowsMark, rs.session.binlog.Lost = 0, false
	rs.checkProposed()
}

// checkProposed ends the leader term if the directory is ahead of the log.
func (rs *replicaSession) checkProposed() {
	if slices.ContainsFunc(rs.proposed, func(id uint64) bool { return rs.log.FindMark(id) != nil }) {
		rs.leftChanges = true
		rs.doubtful.Store(true)
		for _, reader := range rs.sessionsOf(nil) {
			reader.Interrupt()
		}
		rs.abdicate()
	}
	rs.proposed = rs.proposed[:0]
}

// lockCatalogs takes the locks of all catalogs, and captures the statements that change their tables from now on.
func (rs *replicaSession) lockCatalogs(held *[]string) error {
	locks := &rs.session.locks
	for _, name := range []string{programsLock, accountsLock} {
		if err := locks.manager.Acquire(&locks.owner, name, mdl.Exclusive, held); err != nil {
			return err
		}
	}
	rs.note.Catalog = true
	rs.captured.Store(new([][]byte))
	return nil
}

// captureSystemWrite notes a statement that has changed a system table.
func (s *Server) captureSystemWrite(statement string) {
	if s.replica == nil {
		return
	}
	if all := s.replica.captured.Load(); all != nil {
		*all = append(*all, []byte(statement))
	}
}

// replicateSystemWrites runs a change of events or plugins that is not written to the binary log, and proposes its
// statements. The caller holds programsLock. No mark is needed: if the entry is lost, this replica differs only in an
// event's last execution time or in a plugin, and later statements replace or delete whole rows.
func (s *Server) replicateSystemWrites(change func() error) error {
	r := s.replica
	if r == nil {
		return change()
	}
	note := &replicaNote{Catalog: true, Zone: describeZone(time.Local, r.server.Personality())}
	r.captured.Store(&note.System)
	err := change()
	if r.captured.Store(nil); len(note.System) == 0 {
		return err
	}
	text, _ := json.Marshal(note) // this type always encodes
	return cmp.Or(err, r.dir.SyncMyISAM(), r.log.Binlog().Write(&binlog.Group{Note: text}))
}

// settleMarks resolves the remaining marks when a term begins. No later entry can remove them.
func (r *Replica) settleMarks() error {
	for _, m := range r.log.Marks() {
		in := &m.Intent
		if in.Remedy == remedyDrop {
			if err := r.dropCreated(in); err != nil {
				return err
			}
		}
		if in.Remedy == remedyRepeat || in.Remedy == remedyRows || r.server.countChanged(in.Objects) > 0 {
			o := in.Objects[0]
			return fmt.Errorf("%w: while it was the leader, it changed %s %s.%s, and the change was not committed", replicated.ErrDiverged, o.Kind, o.Schema, o.Name)
		}
		if err := r.log.RemoveMark(m.ID); err != nil {
			return err
		}
	}
	r.doubtful.Store(false)
	return nil
}

// dropCreated undoes CREATE TABLE.
func (r *Replica) dropCreated(in *binlog.Intent) error {
	o := in.Objects[0]
	if o.Digest != "" {
		return nil
	}
	if isOrphan, err := r.server.tables.IsOrphan(o.Schema, o.Name); err != nil || isOrphan { // if an orphan table has the name, CREATE TABLE has failed
		return err
	}
	return r.server.RunInternal("SET foreign_key_checks = 0; DROP TABLE IF EXISTS " + frm.QuoteIdentifier(o.Schema) + "." + frm.QuoteIdentifier(o.Name))
}

// imposeMarks keeps uncommitted work when no other replica could supply a copy of the directory. The work is logged for
// slaves, as it would be after a crash of a standalone server. The other replicas are then copied from this one.
func (r *Replica) imposeMarks() error {
	marks, note := r.log.Marks(), &replicaNote{}
	for _, m := range marks {
		note.Imposes = append(note.Imposes, m.ID)
	}
	if err := r.announce(note, nil); err != nil {
		return err
	}
	for _, m := range marks {
		var err error
		if m.Intent.Remedy == remedyRows {
			r.log.Binlog().ReportLostEvents(errors.New("a change of " + m.Intent.Objects[0].Schema + "." + m.Intent.Objects[0].Name + " was interrupted"))
		} else {
			err = r.server.resolveIntent(&m.Intent, r.warn)
		}
		if err = cmp.Or(err, r.dir.SyncMyISAM()); err == nil {
			err = r.log.RemoveMark(m.ID)
		}
		if err != nil {
			return err
		}
	}
	r.doubtful.Store(false)
	return nil
}

// afterPanic ends the leader term if a statement that has panicked may have changed the directory.
func (rs *replicaSession) afterPanic() {
	if rs.depth = 0; rs.leaderTerm == nil {
		return
	}
	if rs.note.Catalog {
		rs.captured.Store(nil)
	}
	rs.endAhead()
	rs.proposed = append(rs.proposed, rs.ddlMark, rs.rowsMark)
	rs.checkProposed()
}
