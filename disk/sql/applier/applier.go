package applier

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// StartOfLog represents the empty file name in a stored position. An empty name means the master's oldest file.
const StartOfLog = "/"

// Options configure an Applier.
type Options struct {
	RowOptions
	// Start is the position of the first event. If its Mark is set, the group at that position is in doubt: it may have
	// been partly applied.
	Start disk.SourcePosition
	// StoresPosition makes each commit store the position, so that the applier can resume after a crash.
	StoresPosition bool
	// AtomicDDL is set if the host stores Statement.End atomically with DDL. DDL then needs no mark.
	AtomicDDL bool
	Logged    bool   // log_slave_updates
	Skip      uint64 // sql_slave_skip_counter
	LoadDir   string // for the files of LOAD DATA
	// Committed is called when all complete groups have been committed. It may be nil.
	Committed func()
	// Forwarder is set to the host if some of the host's databases are in other shards. Otherwise it is nil.
	Forwarder Forwarder
	// GTIDs is set to the host of a slave. If it is nil, GTIDs are ignored.
	GTIDs GTIDHost
	// OrderDependent is called for a statement whose result may differ from the master's if the query plans differ. It
	// may be nil.
	OrderDependent func(*Statement)
}

// States of the current group. Interrupt changes the state concurrently.
const (
	groupReversible   = iota // a rollback undoes all changes of the group
	groupIrreversible        // the group has made a change that a rollback cannot undo
	groupInterrupted
)

// An Applier applies the events of one log in order.
type Applier struct {
	host    Host
	options Options
	rows    RowApplier
	query   Statement
	loads   loadFiles
	held    heldEvents
	payload binlog.PayloadReader
	outcome outcome
	ddl     abandonableDDL

	announced bool    // the current group began with a GTID event
	owned     gtid.ID // the current group's GTID
	executed  bool    // the server has executed the current group's GTID, so the group is skipped up to its boundary
	boundary  binlog.Boundary

	committed disk.LogPosition
	applied   disk.LogPosition // the end of the last complete group
	next      disk.LogPosition // the end of the current event
	doubt     uint64           // a group that begins before this offset in the current file may be partly applied
	refused   bool

	inTransaction bool // between BEGIN and its end
	inStatement   bool // the events of a statement have begun, but the statement has not ended
	inPayload     bool // the current event is part of a compressed transaction, and shares its position with the others
	started       bool // the current group has work in the session's transaction
	forwarded     bool // the current group has work in other shards
	forwardedDDL  bool // the group is irreversible only because of DDL in another shard
	mayResend     bool // forwardedDDL was true when a link to a shard was lost
	groupStart    disk.Savepoint
	state         atomic.Int32
	marked        bool // the mark of the current group is stored
	ranDDL        bool // the next commit must be synced, like the DDL that it follows
	merged        int  // complete groups that wait for the commit
	mustCommit    bool
}

// New returns an Applier that expects the first event of a group.
func New(host Host, o Options) *Applier {
	at := o.Start.LogPosition
	a := &Applier{host: host, options: o, committed: at, applied: at, next: at, doubt: o.Start.Mark, loads: loadFiles{dir: o.LoadDir}}
	a.rows = RowApplier{host: host, options: o.RowOptions, applier: a, forwarder: o.Forwarder}
	a.query.Admit, a.query.Personality = a.admit, o.Variables.Personality()
	return a
}

// Position returns the end of the last complete group, and the mark that still applies to the following events.
func (a *Applier) Position() disk.SourcePosition {
	return disk.SourcePosition{LogPosition: a.applied, Mark: a.doubt}
}

// InGroup reports whether the last event left a group incomplete.
func (a *Applier) InGroup() bool { return a.inTransaction || a.inStatement }

// IsFromRC1 reports whether release 1.0.0-rc1 has written the last format description.
func (a *Applier) IsFromRC1() bool { return a.query.FromRC1 }

// Irreversible reports whether the current group has made a change that Abort cannot undo.
func (a *Applier) Irreversible() bool { return a.state.Load() == groupIrreversible }

// Repeatable reports whether the caller may apply the current group again after Abort.
func (a *Applier) Repeatable() bool { return !a.Irreversible() || a.mayResend }

// SkipCounter returns how many events are still to be skipped.
func (a *Applier) SkipCounter() uint64 { return a.options.Skip }

// Merged returns the number of complete groups that wait for Commit.
func (a *Applier) Merged() int { return a.merged }

// MustCommit reports whether the caller has to call Commit before it applies the next group.
func (a *Applier) MustCommit() bool { return a.mustCommit }

// Interrupt makes the current group fail with ErrInterrupted, unless the group is irreversible. If Interrupt returns
// true, the caller may kill the session's statement. Any goroutine may call Interrupt.
func (a *Applier) Interrupt() bool {
	return a.state.CompareAndSwap(groupReversible, groupInterrupted) || a.interrupted()
}

func (a *Applier) interrupted() bool { return a.state.Load() == groupInterrupted }

// Apply applies one event, which must not include a checksum. After an error the caller must call Abort. If the event
// cannot be read, the error wraps binlog.ErrCorrupt. Any other error is ErrInterrupted or wraps an *errno.Error.
func (a *Applier) Apply(event []byte) error {
	h, err := binlog.ParseHeader(event)
	if err != nil {
		return err
	}
	if h.End != 0 && h.Type != binlog.RotateEvent {
		a.next.Offset = h.EndAfter(a.next.Offset)
	}
	switch h.Type {
	case binlog.FormatEvent:
		err = a.applyFormat(event)
	case binlog.RotateEvent:
		err = a.applyRotate(event)
	case binlog.GTIDEvent, binlog.AnonymousGTIDEvent, binlog.TaggedGTIDEvent:
		err = a.applyGTID(h, event)
		a.countSkipped(err)
	case binlog.RowsQueryEvent:
		if a.InGroup() {
			a.countSkipped(nil)
		}
	case binlog.StopEvent, binlog.HeartbeatEvent, binlog.IgnorableEvent, binlog.TransactionContextEvent, binlog.ViewChangeEvent,
		binlog.PreviousGTIDsEvent, binlog.AnnotateRowsEvent, binlog.CheckpointEvent, binlog.GTIDListEvent:
	default:
		err = a.applyCounted(h, event)
	}
	if a.interrupted() { // a killed statement may have succeeded with a different result
		return ErrInterrupted
	}
	if a.rows.queue.hasFailed { // even if a handler or slave_skip_errors has hidden the error
		return errRepeatSingly
	}
	if err == nil && !a.InGroup() {
		a.endGroup(h)
	}
	return err
}

// applyCounted applies or skips an event of a group's content.
func (a *Applier) applyCounted(h binlog.Header, event []byte) (err error) {
	if h.End == 0 && a.query.FromMariaDB { // MariaDB 11.4 omits positions within a group, but other shards need increasing ones
		a.next.Offset += uint64(h.Size)
	}
	if a.executed {
		a.inStatement = !a.boundary.IsEnd(event)
	} else {
		err = a.applyChange(h, event, a.options.Skip > 0)
	}
	a.countSkipped(err)
	return err
}

// countSkipped lowers sql_slave_skip_counter after an event. Skipping stops only at the end of a group.
func (a *Applier) countSkipped(err error) {
	if err == nil && (a.options.Skip > 1 || a.options.Skip == 1 && !a.InGroup()) {
		a.options.Skip--
		a.mustCommit = true // a retry must not go back to this group
	}
}

func (a *Applier) applyChange(h binlog.Header, event []byte, skip bool) error {
	switch {
	case a.held.isActive():
		return a.hold(h, event)
	case h.Type.IsRows() || h.Type == binlog.TableMapEvent:
		return a.applyRows(h, event, skip)
	}
	if err := a.rows.Flush(); err != nil {
		return err
	}
	switch h.Type {
	case binlog.QueryEvent, binlog.ExecuteLoadEvent:
		return a.applyQuery(h, event, skip)
	case binlog.XIDEvent:
		_, err := binlog.ParseXID(event)
		a.inTransaction, a.inStatement = false, false
		return err
	case binlog.PayloadEvent:
		return a.applyPayload(h, event, skip)
	case binlog.XAPrepareEvent: // its XA START was skipped, or the master is MariaDB
		a.inTransaction, a.inStatement = false, false
	case binlog.MariaGTIDEvent:
		a.query.FromMariaDB = true
		if begins, err := binlog.ParseMariaGTID(event); err != nil || !begins {
			a.inStatement = true
			return err
		}
		return a.beginTransaction()
	case binlog.IntVarEvent, binlog.RandEvent, binlog.UserVarEvent:
		a.inStatement = true
		return a.applyContext(h, event)
	case binlog.BeginLoadEvent, binlog.AppendBlockEvent, binlog.DeleteFileEvent:
		if a.inStatement = h.Type != binlog.DeleteFileEvent; skip {
			return nil
		}
		return a.loads.apply(h, event)
	case binlog.IncidentEvent:
		a.inStatement = false
		message, err := binlog.ParseIncident(event)
		if err != nil || skip {
			return err
		}
		if message == "" {
			message = "<none>"
		}
		return errno.New(errno.SlaveIncident, "LOST_EVENTS", message)
	}
	switch {
	case skip || h.Flags&binlog.FlagIgnorable != 0:
		return nil
	case h.Type.String() == "Unknown":
		return fmt.Errorf("%w: its type is %d", binlog.ErrCorrupt, h.Type)
	}
	return errno.New(errno.NotSupportedYet, "replicating "+h.Type.String()+" events")
}

func (a *Applier) applyRows(h binlog.Header, event []byte, skip bool) (err error) {
	if skip {
		var r binlog.Rows
		if h.Type.IsRows() {
			err = r.Parse(event)
		}
		a.inStatement = r.Flags&binlog.RowsStatementEnd == 0
		return err
	}
	a.startWork()
	ended, err := a.rows.Add(event)
	a.inStatement = !ended
	return err
}

// applyPayload applies a compressed transaction.
func (a *Applier) applyPayload(outer binlog.Header, event []byte, skip bool) error {
	a.inPayload = true
	defer func() { a.inPayload = false }()
	return a.payload.Read(event, func(event []byte) error {
		binlog.SetEnd(event, outer.End)
		switch h, _ := binlog.ParseHeader(event); { // Read has checked it
		case a.interrupted():
			return ErrInterrupted
		case h.Type == binlog.PayloadEvent || !a.InGroup():
			return fmt.Errorf("%w: a compressed transaction is not a single group", binlog.ErrCorrupt)
		case h.Type != binlog.RowsQueryEvent:
			return a.applyChange(h, event, skip)
		}
		return nil
	})
}

// applyRotate follows the master to another position. No group continues at the beginning of a file.
func (a *Applier) applyRotate(event []byte) (err error) {
	if a.next.File, a.next.Offset, err = binlog.ParseRotate(event); err == nil && a.announced && a.next.Offset == uint64(len(binlog.Magic)) {
		if a.Irreversible() {
			a.doubt = max(a.doubt, a.applied.Offset+1)
		}
		err = a.abandonGroup()
	}
	a.mustCommit = a.mustCommit || !a.InGroup()
	return err
}

// applyFormat handles the beginning of a file. A master that was restarted has lost its temporary tables, and has
// rolled back any transaction whose end it did not write.
func (a *Applier) applyFormat(event []byte) error {
	f, err := binlog.ParseFormat(event)
	if err != nil {
		return err
	}
	if a.query.FromRC1 = f.IsFromRC1(); f.Created == 0 {
		return nil
	}
	if err := a.abandonGroup(); err != nil {
		return err
	}
	if a.options.Forwarder != nil {
		if err := a.options.Forwarder.ForwardRestart(); err != nil {
			cause := a.host.MySQLError(err)
			return failure(cause, "Error '%s' on dropping the temporary tables of a restarted master", cause.Text)
		}
	}
	a.host.DropTemporaryTables()
	return nil
}

func (a *Applier) applyContext(h binlog.Header, event []byte) (err error) {
	q := &a.query
	switch h.Type {
	case binlog.RandEvent:
		q.Seeds[0], q.Seeds[1], err = binlog.ParseRand(event)
		q.HasSeeds = true
	case binlog.UserVarEvent:
		var v binlog.UserVar
		v, err = binlog.ParseUserVar(event)
		v.Value = bytes.Clone(v.Value)
		q.UserVars = append(q.UserVars, v)
	default:
		var kind uint8
		var value uint64
		if kind, value, err = binlog.ParseIntVar(event); kind == binlog.InsertID {
			q.InsertID = value
		} else {
			q.LastInsertID, q.HasLastInsertID = value, true
		}
	}
	return err
}

func (a *Applier) beginTransaction() error {
	if a.inTransaction {
		return fmt.Errorf("%w: a transaction begins within another one", binlog.ErrCorrupt)
	}
	a.inTransaction = true
	return nil
}

// startWork opens the session's transaction before a statement of the current group.
func (a *Applier) startWork() {
	t := a.host.Txn()
	if !t.Active() {
		t.Begin(false) // Begin can fail only if it takes a snapshot
	}
	if !a.started && a.merged > 0 {
		a.groupStart = t.Savepoint()
	}
	a.started = true
}

// undoGroup rolls the current group back and keeps the complete ones before it.
func (a *Applier) undoGroup() {
	switch {
	case a.merged == 0:
		a.host.Rollback()
	case a.started:
		a.host.Txn().Undo(a.groupStart) // non-transactional changes stay
		a.host.DiscardGroup()
	}
	a.started = false
}

func (a *Applier) forgetGroup() {
	a.inTransaction, a.inStatement, a.started, a.forwarded, a.query.FromMariaDB = false, false, false, false, false
	a.query.clearContext()
	a.rows.reset()
	a.loads.close()
	a.held.close()
	a.announced, a.executed = false, false
}

func (a *Applier) endGroup(last binlog.Header) {
	if a.next.File != a.applied.File || a.next.Offset >= a.doubt {
		a.doubt = 0
	}
	a.mustCommit = !a.host.EndGroup(last) || a.mustCommit || a.next.File != a.applied.File || a.Irreversible()
	a.applied, a.marked, a.owned = a.next, false, gtid.ID{}
	a.merged++
	a.forgetGroup()
}

// BeforeWrite is called before a change that a rollback does not undo. `durable` is false if the change is lost when
// the process exits.
func (a *Applier) BeforeWrite(durable bool) error {
	if err := a.becomeIrreversible(); err != nil || a.marked || !a.options.StoresPosition {
		return err
	}
	if a.inDoubt() && a.query.Text != nil && !a.ranDDL { // a MEMORY table keeps the changes of a group that a lost connection has cut off
		return a.refuseInDoubt(fmt.Sprintf("the statement '%.400s'", a.query.Text))
	}
	if !durable {
		return nil
	}
	a.marked = true // non-transactional tables are not synced, so the mark needs no sync either
	return a.host.StorePosition(storable(a.committed, max(a.next.Offset, a.doubt)), true)
}

// becomeIrreversible records that Abort cannot undo the current group. It fails if the caller must repeat the group first.
func (a *Applier) becomeIrreversible() error {
	a.forwardedDDL, a.mayResend = false, false
	if a.HasUsedWorkers() { // the transaction must stay repeatable
		a.rows.queue.hasFailed = true
		return disk.ErrDeadlock
	}
	if a.options.Logged && a.merged > 0 { // the change could reach our binary log before the waiting groups; the caller repeats and commits them first
		return disk.ErrDeadlock
	}
	if !a.state.CompareAndSwap(groupReversible, groupIrreversible) && a.interrupted() {
		return disk.ErrKilled
	}
	return nil
}

// BeforeUnloggedID is called before a statement takes an AUTO_INCREMENT value from the table's counter, because the log
// lacks that value. After a rollback the statement would get another one. The group therefore gets a commit of its own,
// so that neither other groups nor workers can make the caller repeat it.
func (a *Applier) BeforeUnloggedID() error {
	switch {
	case a.Irreversible(): // the caller cannot repeat the group
	case a.merged > 0 || a.HasUsedWorkers():
		return disk.ErrDeadlock
	}
	a.mustCommit, a.rows.queue.Workers = true, 0
	return nil
}

func (a *Applier) inDoubt() bool { return a.applied.Offset < a.doubt }

// Refused reports whether the current group has failed because it is in doubt. It fails again until the mark is removed.
// Abort resets Refused.
func (a *Applier) Refused() bool { return a.refused }

// refuseInDoubt returns the error for work that cannot be repeated safely.
func (a *Applier) refuseInDoubt(what string) error {
	a.refused = true
	e := errno.New(errno.SlaveFatalError, "")
	e.Text += "a crash or a lost connection has interrupted " + what + ", which cannot be rolled back and may be complete, partial or missing. " +
		"Check the tables, then repeat it with START SLAVE, or first skip it with SET GLOBAL sql_slave_skip_counter = 1"
	return e
}

func storable(p disk.LogPosition, mark uint64) disk.SourcePosition {
	if p.File == "" {
		p.File = StartOfLog
	}
	return disk.SourcePosition{LogPosition: p, Mark: mark}
}

// Commit commits the complete groups. It must not be called within a group. After an error the caller must call Abort.
func (a *Applier) Commit() error {
	err := a.commit(a.doubt)
	if err == nil {
		a.state.CompareAndSwap(groupIrreversible, groupReversible)
	}
	return err
}

func (a *Applier) commit(mark uint64) error {
	var stored *disk.SourcePosition
	if a.options.StoresPosition {
		p := storable(a.applied, mark)
		stored = &p
	}
	err := a.applyQueued()
	if err == nil {
		err = a.host.Commit(stored, !a.ranDDL) // if a crash loses the commit, it loses the position too, so the events are fetched again
	}
	a.merged, a.mustCommit, a.ranDDL, a.started = 0, false, false, false
	if err != nil {
		a.applied = a.committed
		a.host.Rollback() // the commit may not have begun
		if a.interrupted() {
			return ErrInterrupted
		}
		cause := a.host.MySQLError(err)
		return failure(cause, "Error '%s' on commit", cause.Text)
	}
	a.rows.queue.reset()
	if a.committed = a.applied; a.options.Committed != nil {
		a.options.Committed()
	}
	return nil
}

// Abort rolls back the current group, which failed with the error `cause`. Abort commits the complete groups, unless
// they were rolled back too. The applier then expects the event at Position, which is the committed position.
func (a *Applier) Abort(cause error) (err error) {
	var e *errno.Error
	isTemporary := errors.As(cause, &e) && mayEndTransaction(e.Code)
	if isTemporary || errors.Is(cause, ErrInterrupted) || a.interrupted() || a.forwarded || a.started && a.HasUsedWorkers() {
		a.applied, a.merged = a.committed, 0
	}
	a.undoGroup()
	a.forgetGroup()
	a.releaseGTID()
	if a.merged > 0 {
		err = a.Commit()
	} else if a.options.StoresPosition && (!isTemporary || a.marked || a.ranDDL || a.Irreversible()) { // remove the group's mark, because a group that is known to have failed is not in doubt
		err = a.host.StorePosition(storable(a.committed, a.doubt), false)
	}
	a.rows.queue.reset()
	a.next, a.marked, a.ranDDL, a.mustCommit, a.refused = a.applied, false, false, false, false
	a.state.CompareAndSwap(groupIrreversible, groupReversible)
	return err
}

// The method `skips` reports whether slave_skip_errors covers an error. An error that may have rolled back other groups
// is not skipped; the caller retries those groups without merging.
func (a *Applier) skips(c errno.Code) bool {
	return a.options.SkipErrors.Has(c) && !a.interrupted() && c != errno.SlaveFatalError && !((a.merged > 0 || a.HasUsedWorkers()) && mayEndTransaction(c))
}
