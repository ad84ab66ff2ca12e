package sql

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

const (
	// deliveryBytes is the size of the rows that the target commits together.
	deliveryBytes = 512 << 10
	// yieldCheckInterval is how often a copy checks whether it blocks DDL. Blocked DDL would in turn block other
	// sessions.
	yieldCheckInterval = 250 * time.Millisecond
)

var (
	errRedefined = errors.New("its definitions were changed during the copy")
	errYielded   = errors.New("DDL or LOCK TABLES needed a table while it was being copied")
)

// A departure is one attempt to move a database. It copies a snapshot, sends the changes logged since the snapshot,
// compares the copy with the original, and switches.
type departure struct {
	*Mover
	ctx      context.Context
	abort    context.CancelCauseFunc
	session  *replicator
	link     Link
	database string
	gate     string
	began    time.Time

	changes   *spool
	marker    []byte      // the database's name as encoded in a table map event
	redefined atomic.Bool // the log has DDL for the database
	switching atomic.Bool

	tables, memoryTables []string // the InnoDB tables and the MEMORY tables
}

// Move copies a waiting database to its target shard and switches the database over to that shard. After an error the
// database may or may not be switched.
func (m *Mover) Move(ctx context.Context, database string) error {
	return m.withSession(ctx, func(ctx context.Context, s *replicator) (err error) {
		d := &departure{Mover: m, session: s, database: database, gate: gateKey(database), marker: nameInTableMap(database)}
		d.ctx, d.abort = context.WithCancelCause(ctx)
		defer d.abort(nil)
		if d.link, err = m.clearTarget(d.ctx, database); err != nil {
			return err
		}
		defer d.link.Close()
		if d.changes, err = newSpool(m.replica.dir.Path()); err != nil {
			return err
		}
		defer d.changes.file.Close()
		d.began = time.Now()
		s.session.server.moves.current.Store(d)
		defer s.session.server.moves.current.Store(nil)
		defer m.replica.log.Observe(d.observe)()
		if err = d.run(); err != nil && d.ctx.Err() != nil {
			return context.Cause(d.ctx)
		}
		return err
	})
}

func nameInTableMap(name string) []byte { return append(append([]byte{byte(len(name))}, name...), 0) }

func (d *departure) run() error {
	if err := d.sendDefinitions(); err != nil {
		return err
	}
	if err := d.inSnapshot(d.changes.clear, d.sendRows); err != nil {
		return err
	}
	if err := d.compare(); err != nil {
		return err
	}
	return d.switchWhenFree()
}

var programTableMaps = [][]byte{
	append(nameInTableMap(mysqlSchema), nameInTableMap("proc")...), append(nameInTableMap(mysqlSchema), nameInTableMap("event")...),
}

// observe is called in the commit pipeline, with each entry that the group has committed.
func (d *departure) observe(e *replicated.Entry) {
	if bytes.Contains(e.Events, d.marker) || bytes.Contains(e.Cascades, d.marker) {
		d.changes.add(Change{e.Events, e.Cascades})
	}
	if len(e.Note) > 0 && d.isRedefinedBy(e) {
		d.redefined.Store(true)
		d.abort(errRedefined)
	}
}

func (d *departure) isRedefinedBy(e *replicated.Entry) bool {
	var note replicaNote
	if json.Unmarshal(e.Note, &note) != nil {
		return true
	}
	if note.Remedy == remedyRows {
		return slices.ContainsFunc(programTableMaps, func(names []byte) bool { return bytes.Contains(e.Events, names) })
	}
	return slices.ContainsFunc(note.Objects, func(o binlog.ObjectState) bool { return o.Schema == d.database }) ||
		slices.ContainsFunc(note.Steps, func(s definitionStep) bool { return s.Schema == d.database || s.ToSchema == d.database })
}

// statement runs a step of the move as a statement of the session.
func (d *departure) statement(what string, do func() error) error {
	var failure error // the full error; the statement keeps only its code
	err := d.session.session.runAsStatement([]byte("moving "+d.database+": "+what), func() error {
		defer d.session.session.txn.Rollback()
		if failure = d.ctx.Err(); failure == nil {
			failure = do()
		}
		return failure
	})
	return firstError(failure, err)
}

func (d *departure) send(delivery *Delivery) (*Receipt, error) {
	delivery.Database = d.database
	return d.link.Send(delivery)
}

// withTable calls the callback while a table's definition is locked. If the lock would block other sessions, withTable
// aborts the attempt instead.
func (d *departure) withTable(name string, do func(*planner.Source) error) error {
	s := d.session
	var held []string
	defer s.session.locks.manager.Release(&s.session.locks.owner, &held)
	if err := s.session.locks.manager.Acquire(&s.session.locks.owner, d.database+"."+name, mdl.SharedRead, &held); err != nil {
		return err
	}
	done := make(chan struct{})
	defer close(done)
	go d.yieldUntil(done)
	source, err := s.session.server.tables.Open(d.database, name)
	switch {
	case errno.IsNoSuchTable(err):
		return errRedefined
	case err != nil:
		return fmt.Errorf("%s.%s: %w", d.database, name, err)
	}
	return do(source)
}

func (d *departure) yieldUntil(done <-chan struct{}) {
	s := d.session
	for blocked := false; ; {
		select {
		case <-done:
			return
		case <-time.After(yieldCheckInterval):
		}
		blocks := slices.ContainsFunc(s.session.server.MetadataLockWaits(), func(w disk.LockWait) bool { return w.Blocker == s.session.client.ID })
		if blocks && blocked {
			d.abort(errYielded)
		}
		blocked = blocks
	}
}

// inSnapshot calls the callback `each` for every InnoDB table. It uses a snapshot that contains exactly the entries
// committed before the callback `taken` is called.
func (d *departure) inSnapshot(taken func(), each func(*planner.Source) error) error {
	return d.statement("reading rows", func() error {
		var viewErr error
		err := d.replica.announce(&replicaNote{}, func() {
			viewErr = d.session.session.txn.Begin(true)
			taken()
		})
		err = firstError(err, viewErr)
		for i := 0; i < len(d.tables) && err == nil; i++ {
			err = d.withTable(d.tables[i], each)
		}
		return err
	})
}

func (d *departure) sendRows(source *planner.Source) error {
	return d.encodeRows(source, func(c Change) error {
		_, err := d.send(&Delivery{Action: deliverChanges, Changes: []Change{c}})
		return err
	})
}

// encodeRows passes the rows of a table to the callback `emit`, as events that insert them.
func (d *departure) encodeRows(source *planner.Source, emit func(Change) error) error {
	if source.View != nil {
		return errRedefined
	}
	c, err := d.session.session.txn.Scan(source.Rows, &disk.Scan{Index: -1}, disk.LockNone)
	if err != nil {
		return err
	}
	defer c.Close()
	t, h := source.Table, binlog.Header{Type: binlog.WriteRowsEvent}
	tableMap := binlog.AppendTableMap(nil, h, 0, t)
	head := slices.Clip(binlog.AppendRowsHeader(tableMap, h, 0, binlog.RowsStatementEnd, len(t.Columns)))
	for events := head; ; {
		row, err := c.Next()
		if err = firstError(err, d.ctx.Err()); err != nil {
			return err
		}
		if row != nil {
			events = binlog.AppendRow(events, t, source.Rows.Form(), row.Values)
		}
		if len(events) > len(head) && (row == nil || len(events) >= deliveryBytes) {
			binlog.SetSize(events[len(tableMap):])
			err, events = emit(Change{Events: events}), head
		}
		if row == nil || err != nil {
			return err
		}
	}
}

// sendChanges sends the spooled changes that precede a position.
func (d *departure) sendChanges(before int64) error {
	for {
		changes, err := d.changes.take(before, deliveryBytes)
		if len(changes) == 0 || err != nil {
			return err
		}
		if _, err = d.send(&Delivery{Action: deliverChanges, Changes: changes}); err != nil {
			return err
		}
	}
}

// compare fails unless the target has the same rows as this shard, as of the same log entry.
func (d *departure) compare() error {
	if err := d.sendChanges(d.changes.position()); err != nil {
		return err
	}
	var position int64
	sums := map[string]string{}
	err := d.inSnapshot(func() { position = d.changes.position() }, func(source *planner.Source) (err error) {
		if source.View != nil {
			return errRedefined
		}
		sums[source.Name], err = d.session.session.sumRows(d.ctx, source)
		return err
	})
	if err == nil {
		err = d.sendChanges(position)
	}
	for i := 0; i < len(d.tables) && err == nil; i++ {
		var r *Receipt
		if r, err = d.send(&Delivery{Action: deliverSum, Table: d.tables[i]}); err == nil && r.Sum != sums[d.tables[i]] {
			err = fmt.Errorf("the copy of %s.%s differs from the original", d.database, d.tables[i])
		}
	}
	return err
}
