package sql

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

const (
	// mergedBytesMax limits the event bytes of the entries that a follower commits together. Larger sets of scattered
	// changes often exceed one redo group, and their commit must then be retried with undo records.
	mergedBytesMax = 48 << 10
	// A session that blocks the log for blockedChecksMax consecutive checks is disconnected.
	blockedCheckInterval = time.Second
	blockedChecksMax     = 5
)

// A follower is a session that applies committed entries, or that prepares work for a future entry.
type follower struct {
	*replicator
	replica *Replica
	rows    *applier.RowApplier
	applied replicated.Applied
	warned  map[string]time.Time // when a difference was last reported, by table

	// The state of the entry that is being applied.
	hasResults bool
	later      []replicated.Entry // the entries after it in the same commit
	prepared   *preparation       // nil if nothing was prepared, or if a step has used the result
}

// idempotentSettings allow row events to be applied again after a crash has left them partly applied.
var idempotentSettings = sync.OnceValue(func() *variables.Global {
	g := variables.NewGlobal(nil)
	g.Configure("slave_exec_mode", "IDEMPOTENT") // a valid value
	return g
})

func (r *Replica) openFollower() (*follower, error) {
	if r.follower != nil {
		return r.follower, nil
	}
	f, err := r.connectFollower(nil)
	if err != nil {
		return nil, err
	}
	r.dir.AllowSpilling(true)
	r.follower, f.rows = f, applier.NewRowApplier(f, applier.RowOptions{Variables: defaultSettings(), Differs: f.warnOfDifference,
		Checks: f.isChecked, Conflict: f.resolveConflict, Upcoming: f.laterEvents})
	return f, nil
}

func (f *follower) laterEvents(yield func([]byte) bool) {
	for i := range f.later {
		for event := range binlog.Events(f.later[i].Events) {
			if !yield(event) {
				return
			}
		}
	}
}

// warnOfDifference warns, at most once a minute per table, that a row of an unchecked table differed from the leader's
// row. The entry then overwrites the row, so no later comparison could find the difference.
func (f *follower) warnOfDifference(t *disk.Table) {
	name := t.Schema + "." + t.Name
	if !isCompared(t.Schema, t.Name) || time.Since(f.warned[name]) < time.Minute {
		return
	}
	f.warned[name] = time.Now()
	f.replica.warn("a row of " + name + " differed from the leader's row, and was overwritten by the leader's change. If all followers report this, the leader had lost a change; " +
		"the binary log has the row's history. Run `panda cluster slots --check`")
}

func (r *Replica) connectFollower(kill func()) (*follower, error) {
	session, err := r.server.connectReplicator(&replicator{connections: &replicatedConnections{}}, true, kill)
	if err != nil {
		return nil, err
	}
	v := session.session.variables
	v.RowLockWait, v.MaxHeapTableSize, v.Isolation = v.TableLockWait, math.MaxInt64, uint8(disk.ReadCommitted)
	return &follower{replicator: session, replica: r, warned: map[string]time.Time{}}, nil
}

func (r *Replica) closeFollower() {
	if r.follower != nil {
		r.follower.Close()
		r.follower = nil
		r.dir.AllowSpilling(false)
	}
}

// Apply applies committed entries in order. After an error, Log().Applied() returns the last one applied.
func (r *Replica) Apply(entries []replicated.Entry) error {
	defer r.watchBlockers()()
	defer r.watchProgress()()
	for limit, workers := mergedBytesMax, int(r.server.variables.Number("slave_parallel_workers")); len(entries) > 0; {
		n := r.countMerged(entries, limit)
		r.disputedTable = ""
		err := r.applyMerged(entries[:n], workers)
		parallel := r.follower != nil && r.follower.rows.HasUsedWorkers()
		if err != nil {
			r.closeFollower()
		}
		switch {
		case err == nil:
			entries = entries[n:]
		case parallel && !r.Broken(): // only the serial path handles conflicts
			workers = 0
		case n > 1 && !r.Broken(): // the merged entries may be too large for one commit
			limit = -1
		case r.disputedTable != "" && !r.Broken():
			return &DisputeError{entries[0].Index, r.disputedTable}
		case errors.Is(err, replicated.ErrDiverged) || errors.Is(err, replicated.ErrUnknownEntry) || r.Broken() || isTemporaryFailure(err):
			return err
		default:
			return fmt.Errorf("%w: entry %d: %w", replicated.ErrDiverged, entries[0].Index, err)
		}
	}
	if len(r.log.Marks()) == 0 {
		r.doubtful.Store(false)
	}
	return nil
}

// isTemporaryFailure reports whether an entry may succeed later on the same directory.
func isTemporaryFailure(err error) bool {
	if datadir.IsDamage(err) && disk.IOErrno(err) == 0 || errors.Is(err, disk.ErrDuplicateForeignKey) {
		return false
	}
	switch toMySQLError(err).Code {
	case errno.GetErrno, errno.RecordFileFull, errno.ErrorOnWrite, errno.LockWaitTimeout, errno.LockDeadlock, errno.QueryInterrupted, errno.OutOfResources:
		return true
	}
	return disk.IOErrno(err) != 0
}

// countMerged returns how many of the leading entries can be applied together.
func (r *Replica) countMerged(entries []replicated.Entry, limit int) int {
	size := 0
	for i := range entries {
		e := &entries[i]
		if size += len(e.Events); e.IsControl() || len(e.Note) > 0 || size > limit || r.log.HasRows(e.Index) != r.log.HasRows(entries[0].Index) {
			return max(i, 1)
		}
	}
	return len(entries)
}

func (r *Replica) applyMerged(entries []replicated.Entry, workers int) error {
	e := &entries[0]
	var note *replicaNote
	if len(e.Note) > 0 && !r.log.HasRows(e.Index) {
		note = &replicaNote{}
		decoder := json.NewDecoder(bytes.NewReader(e.Note))
		if decoder.DisallowUnknownFields(); decoder.Decode(note) != nil {
			return replicated.ErrUnknownEntry
		}
	}
	switch {
	case e.IsControl():
		return r.applyControl(e, note)
	case r.log.HasRows(e.Index):
		return r.log.Replay(entries)
	}
	f, err := r.openFollower()
	if err != nil {
		return err
	}
	if note != nil {
		return f.applyNoted(entries, note)
	}
	if !slices.ContainsFunc(entries, func(e replicated.Entry) bool { return !e.HasResults }) {
		f.rows.UseWorkers(workers, true)
	}
	if err = f.commitRows(entries, f.rows); err == nil {
		f.rows.UseWorkers(0, false)
	}
	return err
}

func (r *Replica) applyControl(e *replicated.Entry, note *replicaNote) error {
	switch name, content := e.SharedFile(); {
	case name == SharedStateFile && !r.log.HasRows(e.Index):
		if err := r.applyShared(content); err != nil {
			return err
		}
	case name == sharedMovesFile && !r.log.HasRows(e.Index):
		if err := r.server.moves.load(content); err != nil {
			return err
		}
	case note == nil:
	case note.BeginsTerm:
		r.preparations.discard(anyWork)
		if err := r.settleMarks(); err != nil {
			return err
		}
	case note.Imposes != nil && r.log.FindMark(note.Imposes[0]) == nil:
		return fmt.Errorf("%w: the leader has kept the changes of an interrupted statement", replicated.ErrDiverged)
	case note.Prevails && !r.merges.Load():
		return fmt.Errorf("%w: the operator has chosen another replica", replicated.ErrDiverged)
	case note.Sum != nil:
		r.sumAsFollower(note.Sum)
	}
	return r.log.Control(e)
}

// OpenForRows implements applier.RowHost. It skips the tables that are local to each replica.
func (f *follower) OpenForRows(schema, name string) (*planner.Source, error) {
	source, err := f.rowHost.OpenForRows(schema, name)
	if err == nil && !source.Table.Transactional() && !isReplicatedTable(source) {
		return nil, applier.ErrSkipTable
	}
	return source, err
}

// RunRows implements applier.RowHost. commitRows has begun the statement.
func (f *follower) RunRows(h binlog.Header, flags uint16, do func() error) error {
	if f.hasResults {
		flags |= binlog.RowsNoForeignKeyChecks
	}
	return f.rowHost.RunRows(h, flags, do)
}

// commitRows applies the row events of entries, and commits them together with the entries. If the parameter `rows` is
// nil, it only commits.
func (f *follower) commitRows(entries []replicated.Entry, rows *applier.RowApplier) error {
	var failure error // the full error; the statement keeps only its code
	err := f.session.runAsStatement(rowEventText, func() error {
		f.session.txn.Begin(false) // Begin can fail only if it takes a snapshot
		for i := 0; i < len(entries) && rows != nil && failure == nil; i++ {
			f.hasResults, f.later = entries[i].HasResults, entries[i+1:]
			failure = rows.ApplyAll(entries[i].Events, entries[i].Cascades)
		}
		if failure == nil && rows != nil {
			failure = rows.ApplyQueued()
		}
		if f.later = nil; failure == nil && len(entries[0].Note) > 0 {
			failure = f.replica.dir.SyncMyISAM()
		}
		if failure != nil {
			f.session.txn.Rollback()
			return failure
		}
		for i := range entries {
			if p := entries[i].Source; p != nil {
				f.session.txn.CarrySource(*p, true)
			}
		}
		f.applied.Entries = entries
		f.session.txn.CarryRecord(&f.applied)
		failure, f.applied.Entries = f.session.txn.Commit(), nil
		return failure
	})
	return firstError(failure, err)
}

// applyNoted applies one entry whose work cannot be rolled back.
func (f *follower) applyNoted(entries []replicated.Entry, note *replicaNote) error {
	r, e := f.replica, &entries[0]
	var held []string
	defer f.session.locks.manager.Release(&f.session.locks.owner, &held)
	err := f.session.runAsStatement(rowEventText, func() error { // no global read lock may be granted between doing the work and storing its position
		err := f.session.locks.manager.Acquire(&f.session.locks.owner, mdl.GlobalKey, mdl.SharedWrite, &held)
		if err == nil && note.Remedy == remedyDrop && len(note.Objects) > 0 && r.log.FindMark(e.Mark) == nil { // readers must not see the new table without its rows
			err = f.session.locks.manager.Acquire(&f.session.locks.owner, note.Objects[0].Schema+"."+note.Objects[0].Name, mdl.Exclusive, &held)
		}
		return err
	})
	if err != nil {
		return err
	}
	rows, err := f.doMarkedWork(e, note)
	if err == nil {
		err = f.commitRows(entries, rows)
	}
	if err != nil {
		return err
	}
	r.server.tables.EmptyMemoryTables() // ALTER TABLE may have filled a MEMORY table
	return r.dir.Commits().Sync()       // sync now, so that crash recovery rarely finds the mark
}

// doMarkedWork sets a mark, and runs an entry's statements unless the directory already has their effects. It returns
// the applier for the entry's rows, or nil if the rows are already stored.
func (f *follower) doMarkedWork(e *replicated.Entry, note *replicaNote) (*applier.RowApplier, error) {
	r := f.replica
	m := r.log.FindMark(e.Mark)
	switch {
	case m == nil && e.Mark != 0:
		in := binlog.Intent{Remedy: note.Remedy, Objects: slices.Clone(note.Objects)}
		for i := range in.Objects {
			o := &in.Objects[i]
			o.Digest, o.TableID = r.server.digest(o), r.server.tableID(o)
		}
		if note.Remedy == remedyRows {
			in.Objects = []binlog.ObjectState{{Kind: objectTable, Schema: mysqlSchema}}
		}
		if err := r.log.SetMark(replicated.Mark{ID: e.Mark, Follower: true, Intent: in}); err != nil {
			return nil, err
		}
	case m == nil:
	case m.Intent.Remedy == remedyDrop:
		if err := r.dropCreated(&m.Intent); err != nil {
			return nil, err
		}
	case !m.Follower: // this replica did the work as the leader, and then proposed the entry
		return nil, nil
	case note.Remedy == remedyRows:
		return applier.NewRowApplier(f, applier.RowOptions{Variables: idempotentSettings()}), nil
	case r.server.countChanged(m.Intent.Objects) > 0:
		return nil, f.finishInterrupted(e, note, &m.Intent)
	}
	return f.rows, f.runStatements(e, note)
}

// finishInterrupted completes an entry's statement that had begun to take effect before a crash.
func (f *follower) finishInterrupted(e *replicated.Entry, note *replicaNote, in *binlog.Intent) error {
	if note.Catalog { // except for account renames, these statements can be repeated, because they replace or delete rows
		if slices.ContainsFunc(note.System, func(text []byte) bool {
			return bytes.HasPrefix(text, []byte("UPDATE ")) && !bytes.HasPrefix(text, []byte("UPDATE mysql.event "))
		}) {
			return fmt.Errorf("%w: a crash interrupted the renaming of accounts", replicated.ErrDiverged)
		}
		return f.runStatements(e, note)
	}
	if note.Remedy == remedyFinish || note.Remedy == remedyRepeat {
		if err := f.runStatements(e, note); isTemporaryFailure(err) { // other errors only report objects that are already dropped
			return err
		}
	}
	if !slices.Equal(f.replica.outcomeOf(in.Objects), note.Objects) {
		return fmt.Errorf("%w: a crash interrupted a statement on %s.%s", replicated.ErrDiverged, in.Objects[0].Schema, in.Objects[0].Name)
	}
	return nil
}

// runStatements repeats what the leader has done for an entry, except for its rows.
func (f *follower) runStatements(e *replicated.Entry, note *replicaNote) error {
	if note.Steps != nil {
		return f.applySteps(note.Steps, note.Work)
	}
	if !note.Catalog && !note.Advice && len(note.Objects) == 0 {
		return nil
	}
	zone, err := zoneOf(note.Zone)
	if err != nil {
		return err
	}
	if note.Catalog {
		return f.replica.runSystemWrites(note, zone)
	}
	for events := e.Events; len(events) > 0 && err == nil; {
		var event []byte
		if event, events, err = binlog.CutEvent(events); err == nil && binlog.TypeOfEvent(event) == binlog.QueryEvent {
			err = f.runDefinition(event, note, zone)
		}
	}
	if note.Advice {
		return nil
	}
	return err
}

func (f *follower) runDefinition(event []byte, note *replicaNote, systemZone *time.Location) (err error) {
	q := &applier.Statement{}
	if q.Header, err = binlog.ParseHeader(event); err == nil {
		err = q.Parse(event)
	}
	if err != nil || q.IsBegin() || q.IsCommit() || q.Header.Flags&binlog.FlagSuppressUse != 0 && bytes.HasPrefix(q.Text, []byte("SAVEPOINT")) {
		return err
	}
	q.Admit = func(ast.Statement) (bool, error) {
		if f.session.variables.Engine = note.Engine; q.TimeZone == "" || sameName(q.TimeZone, "SYSTEM") {
			f.session.variables.Zone = systemZone
		}
		return true, nil
	}
	f.note = note
	defer func() { f.note = nil }()
	clear(f.schemaCollations)
	err = f.RunQuery(q)
	switch {
	case err == nil && q.ErrorCode != 0:
		return fmt.Errorf("'%.200s' succeeded here, but failed on the leader with error %d", q.Text, q.ErrorCode)
	case err != nil && toMySQLError(err).Code != errno.Code(q.ErrorCode):
		return fmt.Errorf("'%.200s': %w", q.Text, err)
	}
	return nil
}

// runSystemWrites changes the system tables as the leader did.
func (r *Replica) runSystemWrites(note *replicaNote, zone *time.Location) error {
	err := r.server.withInternalSession(func(own *Session) error {
		own.variables.Timestamp, own.variables.Zone = uint64(note.Now/int64(time.Second)), zone
		for _, statement := range note.System {
			if err := own.Run(statement, results.Discard{}); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.reloadCatalogs()
}

// reloadCatalogs reads accounts, routines, events and plugins from the system tables again.
func (r *Replica) reloadCatalogs() (err error) {
	s := r.server
	if a := s.accounts.Load(); a != nil && s.hasSystemTable("user") {
		err = s.loadAccounts(a)
	}
	for _, load := range []func() error{s.loadRoutines, s.loadEvents, s.readPlugins} {
		if failed := load(); lacksColumn(failed) { // all replicas have this problem, so neither a new copy nor a failover would help
			r.warn(fmt.Sprintf("the table of routines, events or plugins cannot be read: %v", failed))
		} else {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// watchBlockers disconnects sessions whose locks block the log for too long. It runs until the returned function is
// called.
func (r *Replica) watchBlockers() (stop func()) {
	done := make(chan struct{})
	timer := time.AfterFunc(blockedCheckInterval, func() {
		for checks := map[uint64]int{}; ; {
			checks = r.checkBlockers(checks)
			select {
			case <-done:
				return
			case <-time.After(blockedCheckInterval):
			}
		}
	})
	return func() {
		timer.Stop()
		close(done)
	}
}

// checkBlockers returns, for each session, the number of consecutive checks in which it has blocked the log. It
// disconnects the sessions that reach the limit.
func (r *Replica) checkBlockers(before map[uint64]int) map[uint64]int {
	s, now := r.server, map[uint64]int{}
	for _, w := range append(s.MetadataLockWaits(), r.dir.LockWaits()...) {
		s.mu.Lock()
		waiter, blocker := s.sessions[w.Waiter], s.sessions[w.Blocker]
		s.mu.Unlock()
		if waiter != nil && waiter.replica != nil || blocker == nil || blocker.client.follower {
			continue
		}
		if now[w.Blocker] = before[w.Blocker] + 1; now[w.Blocker] >= blockedChecksMax {
			r.warn(fmt.Sprintf("closing connection %d, because its locks keep this replica from applying the log", w.Blocker))
			if blocker.disconnect != nil { // disconnect before interrupting, as in endSessions
				blocker.disconnect()
			}
			blocker.Interrupt()
		}
	}
	return now
}
