package applier

import (
	"fmt"
	"iter"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/namecase"
)

const (
	// pendingBytesMax bounds the size of a batch of row events. A table without an index is scanned once per batch.
	pendingBytesMax = 16 << 20
	// pendingBytesKept is the size of the largest buffer that is kept for the next statement.
	pendingBytesKept = 256 << 10
	// tableMapsMax limits the number of tables in one statement, including those of its triggers.
	tableMapsMax = 4096
)

// RowOptions configure a RowApplier.
type RowOptions struct {
	Variables  *variables.Global // for slave_exec_mode and slave_type_conversions
	Filter     Filter
	SkipErrors ErrorSet
	FoldNames  bool // lower_case_table_names=1
	// Foreign says that another server wrote the events, whose version and tables may differ from ours. It is not set
	// for a restore or for the followers of a cluster.
	Foreign bool
	// Differs is called for a row that matches a before image in its key but not in its other values. The change is
	// applied anyway. Differs may be nil.
	Differs func(*disk.Table)
	// Checks, if not nil, reports whether a table's changes are checked for conflicts with its rows. Conflict is called
	// for each conflict. If it returns no error, the change is merged: an update sets only the columns that it changed,
	// a missing row stays missing, and a row with the same key is deleted.
	Checks   func(*disk.Table) bool
	Conflict func(Conflict) error
	// Upcoming, if not nil, yields events that will follow those passed to Add or ApplyAll. It must not wait.
	Upcoming iter.Seq[[]byte]
}

// A RowApplier collects the table maps and row events of a statement, and applies them when the statement ends.
type RowApplier struct {
	host    RowHost
	options RowOptions
	applier *Applier // nil for the BINLOG statement

	maps    []*mappedTable // table maps of the current statement; elements beyond the length are reused
	pending []rowEvent
	images  []byte // backing memory for the pending events
	writer  rowWriter
	window  window
	queue   changeQueue
	unread  []byte // the rest of the argument of ApplyAll
	mode    WriterMode
	control binlog.Query // reused by ApplyAll

	forwarder Forwarder // nil unless the applier's host is a shard
	outgoing  []outgoingRows
}

// A mappedTable is a table map to which the filters have been applied.
type mappedTable struct {
	binlog.TableMap
	filtered bool

	elsewhere bool // the table is in another shard
	shard     int
	event     []byte
}

type rowEvent struct {
	binlog.Rows
	header binlog.Header
	table  *mappedTable
}

// hasRows reports whether the event changes a row. The minimal image of a row that consists of defaults has no bytes.
func (e *rowEvent) hasRows() bool {
	if len(e.Images) > 0 {
		return true
	}
	for i := range e.Columns {
		if e.After.Has(i) {
			return false
		}
	}
	return e.Type == binlog.WriteRowsEvent && e.Columns > 0
}

// NewRowApplier returns an applier for the row events that a client sends.
func NewRowApplier(host RowHost, o RowOptions) *RowApplier {
	return &RowApplier{host: host, options: o}
}

// Add accepts a table map or a row event, and reports whether the event ended its statement.
func (r *RowApplier) Add(event []byte) (ended bool, err error) {
	h, err := binlog.ParseHeader(event)
	if err != nil {
		return false, err
	}
	if h.Type == binlog.TableMapEvent {
		return false, r.addTableMap(event)
	}
	e, err := r.parseRows(event)
	if err != nil {
		return false, err
	}
	if e.table != nil && e.table.elsewhere && e.hasRows() {
		if err := r.collect(e.table, event); err != nil {
			return false, err
		}
		e.Images, e.Columns = nil, 0
	}
	return r.addRows(e)
}

func (r *RowApplier) parseRows(event []byte) (e rowEvent, err error) {
	if e.header, err = binlog.ParseHeader(event); err == nil {
		err = e.Parse(event)
	}
	e.table = r.findMap(e.TableID)
	r.window.remaining--
	return e, err
}

func (r *RowApplier) addRows(e rowEvent) (ended bool, err error) {
	ended = e.Flags&binlog.RowsStatementEnd != 0
	switch {
	case !e.hasRows(): // the event only ends the statement
	case e.table == nil || e.Columns != len(e.table.Columns):
		return false, fmt.Errorf("%w: a %s event has no matching table map", binlog.ErrCorrupt, e.header.Type)
	case !e.table.filtered:
		if len(r.pending) > 0 && (r.pending[0].Flags^e.Flags)&^binlog.RowsStatementEnd != 0 {
			if err := r.flush(true); err != nil {
				return false, err
			}
		}
		e.Before, e.After, e.Images = r.keep(e.Before), r.keep(e.After), r.keep(e.Images)
		r.pending = append(r.pending, e)
	}
	if ended || len(r.images) >= pendingBytesMax {
		err = r.flush(!ended)
	}
	if ended {
		r.reset()
	}
	return ended, err
}

// keep copies a part of an event.
func (r *RowApplier) keep(b []byte) []byte {
	r.images = append(r.images, b...)
	return r.images[len(r.images)-len(b):]
}

func (r *RowApplier) addTableMap(event []byte) error {
	n := len(r.maps)
	if n == tableMapsMax {
		return fmt.Errorf("%w: a statement has more than %d table maps", binlog.ErrCorrupt, tableMapsMax)
	}
	if n == cap(r.maps) || r.maps[:n+1][n] == nil {
		r.maps = append(r.maps, &mappedTable{})[:n]
	}
	m := r.maps[:n+1][n]
	if err := m.Parse(event); err != nil {
		return err
	}
	if r.options.FoldNames {
		m.Schema, m.Name = namecase.Lower(m.Schema), namecase.Lower(m.Name)
	}
	f := &r.options.Filter
	m.Schema = f.rewrite(m.Schema)
	m.filtered = !f.PassesRows(m.Schema, m.Name)
	r.maps = r.maps[:n+1]
	return r.locate(m, event)
}

func (r *RowApplier) findMap(id uint64) *mappedTable {
	for i := len(r.maps) - 1; i >= 0; i-- {
		if r.maps[i].ID == id {
			return r.maps[i]
		}
	}
	return nil
}

func (r *RowApplier) reset() {
	r.maps, r.outgoing = r.maps[:0], nil
	r.dropPending()
}

func (r *RowApplier) dropPending() {
	clear(r.pending)
	if r.pending, r.images = r.pending[:0], r.images[:0]; cap(r.images) > pendingBytesKept {
		r.pending, r.images, r.writer = nil, nil, rowWriter{}
	}
}

// Flush applies the collected events as one statement.
func (r *RowApplier) Flush() error { return r.flush(false) }

// The method `flush` is like Flush. The parameter `continues` says that the master's statement has further events.
func (r *RowApplier) flush(continues bool) error {
	if err := r.forward(); err != nil || len(r.pending) == 0 {
		return err
	}
	defer r.dropPending()
	var described error // kept here, because the session returns only the underlying cause
	err := r.host.RunRows(r.pending[0].header, r.pending[0].Flags, func() (cause error) {
		described, cause = r.applyPending(continues)
		return cause
	})
	if described != nil {
		return described
	}
	return err
}

// applyPending returns the description of a failure, and the engine's error, which decides how much is rolled back.
func (r *RowApplier) applyPending(continues bool) (described, cause error) {
	w := &r.writer
	w.begin(r)
	session := r.host.EvalSession() // the recorder passes its mode on
	defer func(own eval.Mode) { session.Mode = own }(session.Mode)
	session.Mode = r.mode.applyTo(session.Mode)
	if described, cause = r.openTables(continues); cause != nil {
		return described, cause
	}
	for i := range r.pending {
		e := &r.pending[i]
		if !w.switchTo(e.table) {
			continue
		}
		if err := w.announce(); r.skipsTable(err) {
			continue
		} else if err != nil {
			return r.describeOpening(err), err
		}
		if err := w.queueOrApply(r.pending[i:]); err != nil {
			return r.describe(e, err), err
		}
	}
	return nil, nil
}

// openTables opens and checks the statement's tables, except those that are skipped. That precedes the first change,
// because a restarted slave repeats the statement, and a MyISAM table would get its rows twice.
func (r *RowApplier) openTables(continues bool) (described, cause error) {
	w, irreversible := &r.writer, false
	for i := range r.pending {
		e := &r.pending[i]
		switch err := w.open(e.table); {
		case r.skipsTable(err):
			continue
		case err != nil:
			return r.describeOpening(err), err
		}
		if err := w.checkRepeatable(e); err != nil {
			return r.describe(e, err), err
		}
		irreversible = irreversible || !w.table.Transactional()
	}
	for i := 0; continues && irreversible && i < len(r.maps); i++ { // later events can change any mapped table
		if m := r.maps[i]; !m.filtered && !m.elsewhere {
			if err := w.open(m); err != nil && !r.skipsTable(err) {
				return r.describeOpening(err), err
			}
		}
	}
	return nil, nil
}

func (r *RowApplier) skipsTable(err error) bool {
	return err != nil && (err == ErrSkipTable || r.skips(err))
}

func (r *RowApplier) describeOpening(err error) error {
	cause := r.host.MySQLError(err)
	if cause.Code == errno.SlaveConversionFailed {
		return err
	}
	return failure(cause, "Error '%s' on opening tables", cause.Text)
}

func (r *RowApplier) skips(err error) bool {
	code := r.host.MySQLError(err).Code
	if r.applier == nil {
		return r.options.SkipErrors.Has(code) && !mayEndTransaction(code) && code != errno.QueryInterrupted
	}
	return r.applier.skips(code)
}

// handlerErrors holds the names that MySQL's engines use for row-level errors.
var handlerErrors = map[errno.Code]string{
	errno.DupEntry: "HA_ERR_FOUND_DUPP_KEY", errno.KeyNotFound: "HA_ERR_KEY_NOT_FOUND", errno.NoReferencedRow2: "HA_ERR_NO_REFERENCED_ROW",
	errno.RowIsReferenced2: "HA_ERR_ROW_IS_REFERENCED", errno.LockWaitTimeout: "HA_ERR_LOCK_WAIT_TIMEOUT", errno.LockDeadlock: "HA_ERR_LOCK_DEADLOCK",
	errno.RecordFileFull: "HA_ERR_RECORD_FILE_FULL", errno.SlaveCorruptEvent: "HA_ERR_CORRUPT_EVENT", errno.NoPartitionForGivenValue: "HA_ERR_NO_PARTITION_FOUND",
}

func (r *RowApplier) describe(e *rowEvent, err error) error {
	cause := r.host.MySQLError(err)
	if r.applier == nil || cause.Code == errno.SlaveFatalError {
		return cause
	}
	if cause.Code == errno.TransCacheFull || cause.Code == errno.StmtCacheFull {
		cause = &errno.Error{Code: errno.BinlogRowLoggingFailed, Text: cause.Text}
	}
	handler := handlerErrors[cause.Code]
	if handler == "" {
		handler = "<unknown>"
	}
	return failure(cause, "Could not execute %s event on table %s.%s; %s, Error_code: %d; handler error %s; the event's master log %s, end_log_pos %d",
		e.Type, e.table.Schema, e.table.Name, cause.Text, cause.Code, handler, r.applier.next.File, e.header.End)
}
