package slave

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	// A slave whose backlog is at least mergeBacklogMin commits many groups at once: up to mergeBytesMax of events, for
	// up to mergeTimeMax. These limits bound the commit's memory use and the time that clients wait for its locks.
	mergeBacklogMin = 16 << 10
	mergeBytesMax   = 256 << 10
	mergeTimeMax    = 500 * time.Millisecond
	// A batch that has taken mergeTimeMin continues only until it has taken mergeTimeFactor times as long as a commit.
	mergeTimeMin    = 50 * time.Millisecond
	mergeTimeFactor = 4
	// serialBytes of events are applied without workers after a batch with workers has failed, to limit the wasted work.
	serialBytes = 4 * mergeBytesMax

	// stopGrace is how long STOP SLAVE waits for the rest of a group that cannot be rolled back.
	stopGrace         = time.Minute
	interruptInterval = 20 * time.Millisecond
	retryPauseMax     = 5 * time.Second
	// ddlWaitMax is how long STOP SLAVE lets DDL wait for a lock. A brief wait at its end must not waste a long ALTER TABLE.
	ddlWaitMax = time.Second

	stateReading  = "Reading event from the relay log"
	stateDelaying = "Waiting until MASTER_DELAY seconds after master executed event"
	stateCaughtUp = "Slave has read all relay log; waiting for the slave I/O thread to update it"
)

// errUntil ends the SQL thread at the position of START SLAVE UNTIL.
var errUntil = errors.New("the UNTIL position is reached")

// A sqlThread feeds the relay log to an applier.
type sqlThread struct {
	*Slave
	applier  *applier.Applier
	reader   *logfiles.Reader
	boundary disk.LogPosition // the end of the last complete group in the relay log
	purged   string           // the files before this one have been removed
	time     uint32           // the published Slave.eventTime

	// Only with an UNTIL position: where the last event ends in the master's log, and the size of the checksum that the
	// receiver has removed from the events.
	previousEnd, checksumBytes uint32

	untilGTIDs gtid.Set
	begunGTIDs gtid.Accumulator // only for SQL_AFTER_GTIDS

	mergeStart  time.Time
	mergeBytes  int
	commitTime  time.Duration    // of the last commit between groups
	merging     bool             // a group has been waiting for its commit since mergeStart
	origin      uint32           // the server ID of the last event
	mergeAfter  disk.LogPosition // groups up to here are committed one by one, because one of them has failed
	commitAt    disk.LogPosition // the beginning of the last group that has failed
	serialTo    disk.LogPosition // groups up to here use no workers
	failedTries uint64
	lastWarning time.Time // time of the last warning about an order-dependent statement

	repeatedBatches uint64
}

// applyRelayLog is the SQL thread.
func (s *Slave) applyRelayLog(ctx context.Context, session Session) *errno.Error {
	t := &sqlThread{Slave: s}
	o := &s.options
	s.mu.Lock()
	t.applier = applier.New(session, applier.Options{
		RowOptions: applier.RowOptions{Variables: o.Variables, Filter: o.Filter, SkipErrors: o.SkipErrors, FoldNames: o.FoldNames, Foreign: true, Upcoming: t.upcomingEvents},
		Start:      s.applied.master, StoresPosition: true, AtomicDDL: o.Replicated, Skip: s.skip, LoadDir: o.Variables.Text("slave_load_tmpdir"), Committed: t.publish,
		Logged: o.Variables.Number("log_slave_updates") != 0, OrderDependent: t.warnOrderDependent, Forwarder: session.Forwarder(), GTIDs: session,
	})
	t.untilGTIDs, _ = gtid.Parse(s.until.gtids()) // Start has checked it
	s.mu.Unlock()
	ended := make(chan struct{})
	defer close(ended)
	go t.interruptOnStop(ctx, session, ended)
	defer s.update(func() { s.starved = false })
	defer s.applying.Store(false)
	if _, err := os.Stat(o.Variables.Text("slave_load_tmpdir")); err != nil {
		const errorNoDirectory = 12 // EE_DIR
		return &errno.Error{Code: errorNoDirectory, Text: "Unable to use slave's temporary directory: " + err.Error()}
	}
	if err := session.Attach(t.applier); err != nil {
		return &errno.Error{Code: session.MySQLError(err).Code, Text: "Slave SQL thread aborted. Can't execute init_slave query: " + err.Error()}
	}
	for {
		err := t.run(ctx)
		merged, parallel, repeatable, refused := t.merging, t.applier.HasUsedWorkers(), t.applier.Repeatable(), t.applier.Refused()
		failed := t.applier.Abort(err)
		if parallel && ctx.Err() == nil && (failed != nil || !errors.Is(err, errUntil)) {
			t.noteRepeatedBatch()
			continue
		}
		if failed != nil && !errors.Is(failed, applier.ErrInterrupted) {
			o.Log.Error("[mysql] Slave SQL: the position cannot be stored", "error", failed)
		}
		s.update(func() { s.applied.master.Mark = t.applier.Position().Mark })
		if errors.Is(err, errUntil) || errors.Is(err, applier.ErrInterrupted) || parallel {
			return nil
		}
		if !repeatable || !t.shouldRetry(ctx, err, merged) {
			o.Log.Error("[mysql] Slave SQL: stopped; fix the problem, and restart the thread with START SLAVE", "file", s.applied.master.File, "position", s.applied.master.Offset)
			s.update(func() { s.refused = refused }) // a refusal counts only if the operator sees it
			return describe(err)
		}
	}
}

// noteRepeatedBatch logs the first, second, fourth and so on of the batches that are repeated without workers.
func (t *sqlThread) noteRepeatedBatch() {
	if t.repeatedBatches++; t.repeatedBatches&(t.repeatedBatches-1) == 0 {
		t.options.Log.Info("[mysql] Slave SQL: repeating a batch without workers, because of an error, a row that differs from the master's, or a non-transactional table",
			"batches", t.repeatedBatches, "file", t.applied.master.File, "position", t.applied.master.Offset)
	}
}

// warnOrderDependent writes at most one warning a minute to the error log.
func (t *sqlThread) warnOrderDependent(q *applier.Statement) {
	if time.Since(t.lastWarning) < time.Minute {
		return
	}
	t.lastWarning = time.Now()
	t.options.Log.Warn("[mysql] Slave SQL: a statement depends on the order in which rows are read, so its result may differ from the master's; "+
		"compare the affected table with the master's, and set binlog_format=ROW on the master", "database", q.Schema, "statement", fmt.Sprintf("%.200s", q.Text))
}

// interruptOnStop waits for a request to stop the thread, and then ends the current group as soon as the group can be
// rolled back. A group that cannot be rolled back continues, but does not wait for clients or slaves if that is avoidable.
func (t *sqlThread) interruptOnStop(ctx context.Context, session Session, ended <-chan struct{}) {
	for wake := ctx.Done(); ; wake = nil {
		var again <-chan time.Time
		if wake == nil {
			if again = time.After(interruptInterval); t.applier.Interrupt() {
				session.Interrupt()
			} else if session.InterruptSemiSync(); session.LockWaitTime() >= ddlWaitMax {
				t.applier.AbandonDDL(session.Interrupt)
			}
		}
		select {
		case <-ended:
			return
		case <-wake:
		case <-again:
		}
	}
}

// shouldRetry decides whether the thread applies a failed group again.
func (t *sqlThread) shouldRetry(ctx context.Context, err error, merged bool) bool {
	if merged && describe(err).Code != errno.SlaveFatalError { // the other groups may be the cause
		return true
	}
	if !applier.Temporary(err) || t.failedTries >= t.options.Variables.Number("slave_transaction_retries") {
		return false
	}
	sleep(ctx, min(time.Duration(t.failedTries)*time.Second, retryPauseMax))
	t.failedTries++
	t.update(func() { t.retries++ })
	return true
}

// describe returns Last_SQL_Errno and Last_SQL_Error for the error that stopped the thread.
func describe(err error) *errno.Error {
	if e := (*errno.Error)(nil); errors.As(err, &e) {
		return &errno.Error{Code: e.Code, Text: err.Error()}
	}
	return &errno.Error{Code: errno.SlaveRelayLogReadFailure, Text: fmt.Sprintf("Relay log read failure: Could not parse relay log event entry: %v. "+
		"The master's binary log or the relay log is damaged; mysqlbinlog shows which. To fetch the relay log again, use STOP SLAVE and "+
		"CHANGE MASTER TO with Relay_Master_Log_File and Exec_Master_Log_Pos.", err)}
}

// run applies events from the committed position on, and returns why it stopped.
func (t *sqlThread) run(ctx context.Context) (err error) {
	t.boundary, t.merging = t.applied.relay, false // while this thread runs, nothing else changes the applied position
	if t.reader, err = t.relay.files.NewReader(t.boundary.File, t.boundary.Offset); err != nil {
		return err
	}
	defer func() {
		t.limitMerging(t.reader.Position())
		t.reader.Close()
	}()
	for {
		if !t.applier.InGroup() {
			if err := t.betweenGroups(ctx); err != nil {
				return err
			}
		}
		event, err := t.nextEvent(ctx)
		if err == nil && !t.applier.InGroup() {
			if err = t.delay(ctx, event); err == nil {
				err = t.beginGroup(ctx)
			}
		}
		if err == nil {
			err = t.apply(event)
		}
		if err != nil {
			return err
		}
	}
}

// limitMerging is called after a failure. The next attempt uses no workers, or else commits before the group that has
// failed. If a commit has failed, or that did not help, any of the groups may be the cause.
func (t *sqlThread) limitMerging(failedAt disk.LogPosition) {
	if t.applier.HasUsedWorkers() {
		t.serialTo = disk.LogPosition{File: failedAt.File, Offset: failedAt.Offset + serialBytes}
	} else if failedAt != t.boundary && t.boundary.Compare(t.commitAt) > 0 {
		t.commitAt = t.boundary
	} else if failedAt.Compare(t.mergeAfter) > 0 {
		t.mergeAfter = failedAt
	}
}

// betweenGroups commits the applied groups, unless the next group can join the same commit, and checks whether to stop.
func (t *sqlThread) betweenGroups(ctx context.Context) (stop error) {
	a := t.applier
	t.applying.Store(false)
	t.boundary = t.reader.Position()
	switch reached, comparable := t.until.reached(progress{t.boundary, a.Position()}); {
	case !comparable:
		stop = errno.New(errno.BadSlaveUntilCond)
	case reached:
		stop = errUntil
	case ctx.Err() != nil:
		stop = applier.ErrInterrupted
	}
	switch {
	case a.Merged() == 0:
		t.publish()
	case stop != nil || !t.mayMerge():
		began := time.Now()
		if err := a.Commit(); err != nil {
			return err
		}
		t.commitTime = time.Since(began)
	default:
		t.merging = true
	}
	if stop == nil && t.passedUntilGTIDs() {
		return errUntil
	}
	return stop
}

// delay waits until the group that an event begins is as old as MASTER_DELAY.
func (t *sqlThread) delay(ctx context.Context, event []byte) error {
	if t.master.DelaySeconds == 0 { // the setting changes only while no thread runs
		return nil
	}
	h, err := binlog.ParseHeader(event)
	if err != nil || h.Type == binlog.FormatEvent || h.Type == binlog.RotateEvent || h.Type == binlog.PreviousGTIDsEvent {
		return err
	}
	t.mu.Lock()
	end := time.Unix(int64(h.Timestamp)+t.clockSkew+int64(t.master.DelaySeconds), 0)
	t.mu.Unlock()
	if time.Until(end) <= 0 {
		return nil
	}
	if t.applier.Merged() > 0 {
		if err := t.applier.Commit(); err != nil {
			return err
		}
	}
	t.update(func() { t.sql.state, t.delayEnd, t.eventTime = stateDelaying, end, h.Timestamp })
	defer t.update(func() { t.sql.state = stateReading })
	if !sleep(ctx, time.Until(end)) {
		return applier.ErrInterrupted
	}
	return nil
}

// mayMerge reports whether the commit can wait for the next group.
func (t *sqlThread) mayMerge() bool {
	if t.applier.Merged() == 1 {
		t.mergeStart, t.mergeBytes = time.Now(), 0
	}
	return !t.applier.MustCommit() && t.relay.hasBacklog(t.boundary, mergeBacklogMin) && t.mergeBytes < mergeBytesMax &&
		t.boundary.Compare(t.mergeAfter) > 0 && t.boundary != t.commitAt && time.Since(t.mergeStart) < min(max(mergeTimeFactor*t.commitTime, mergeTimeMin), mergeTimeMax) &&
		!t.commitsSingly && !t.commitPassesUntilGTIDs()
}

// publish makes the end of the last complete group the applied position, and purges the relay log up to that position.
func (t *sqlThread) publish() {
	at := progress{t.boundary, t.applier.Position()}
	t.merging = false
	if at.master.LogPosition != t.applied.master.LogPosition {
		t.failedTries = 0
	}
	if at.relay.File != t.purged && t.options.Variables.Number("relay_log_purge") != 0 {
		t.purged = at.relay.File
		if err := t.relay.purgeBefore(t.purged); err != nil {
			t.options.Log.Warn("[mysql] Slave SQL: the relay log cannot be purged", "error", err)
		}
	}
	t.update(func() { t.applied, t.skip = at, t.applier.SkipCounter() })
}

// nextEvent returns the next event of the relay log, and waits for one if necessary.
func (t *sqlThread) nextEvent(ctx context.Context) ([]byte, error) {
	for {
		event, err := t.reader.Next()
		switch {
		case errors.Is(err, io.EOF):
			err = t.reader.NextFile()
		case errors.Is(err, logfiles.ErrCaughtUp):
			err = t.awaitEvents(ctx)
		default:
			return event, err
		}
		if err != nil {
			return nil, err
		}
	}
}

// upcomingEvents yields the backlog in the current file. A table ID keeps its meaning within a file.
func (t *sqlThread) upcomingEvents(yield func([]byte) bool) {
	at := t.reader.Position()
	if !t.relay.hasBacklog(at, 0) {
		return
	}
	r, err := t.relay.files.NewReader(at.File, at.Offset)
	if err != nil {
		return
	}
	defer r.Close()
	for r.SizeMax = mergeBytesMax; ; {
		if event, err := r.Next(); err != nil || !yield(event) {
			return
		}
	}
}

func (t *sqlThread) awaitEvents(ctx context.Context) error {
	t.time = 0
	changed := t.reader.Changed()
	t.update(func() { t.sql.state, t.eventTime, t.starved, t.inGroup = stateCaughtUp, 0, true, t.applier.InGroup() })
	defer t.update(func() { t.sql.state, t.starved = stateReading, false })
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
	}
	if !t.applier.Irreversible() {
		return applier.ErrInterrupted
	}
	select {
	case <-changed:
		return nil
	case <-time.After(stopGrace):
		return errno.New(errno.SlaveFatalError, "The slave SQL thread stopped in the middle of an event group that has changed a non-transactional "+
			"table. Check the tables before START SLAVE, which repeats the group.")
	}
}

func (t *sqlThread) apply(event []byte) error {
	h, err := binlog.ParseHeader(event)
	if err != nil {
		return err
	}
	own := h.ServerID == uint32(t.options.Variables.Number("server_id"))
	if h.Flags&binlog.FlagRelayLog != 0 || own && (!t.options.SameServerID || h.Type == binlog.StopEvent) { // these events describe the relay log itself
		return nil
	}
	if t.beginsAfterUntil(h) || t.beginsUntilGTID(h, event) {
		return errUntil
	}
	if h.Timestamp != t.time && h.Timestamp != 0 && h.Type != binlog.FormatEvent && h.Type != binlog.RotateEvent {
		t.time = h.Timestamp
		t.mu.Lock()
		t.eventTime = t.time
		t.mu.Unlock()
	}
	if h.ServerID != t.origin && !t.applier.InGroup() && t.applier.Merged() > 0 { // other shards log a commit as one group, with one origin
		if err := t.applier.Commit(); err != nil {
			return err
		}
	}
	if !t.applier.InGroup() && t.applier.Merged() == 0 {
		t.applier.UseWorkers(t.countWorkers())
	}
	t.origin = h.ServerID
	t.mergeBytes += len(event)
	return t.applier.Apply(event)
}

// countWorkers returns the number of workers for the next commit.
func (t *sqlThread) countWorkers() int {
	if t.commitsSingly || !t.relay.hasBacklog(t.boundary, mergeBacklogMin) || t.boundary.Compare(t.serialTo) <= 0 {
		return 0
	}
	return int(t.options.Variables.Number("slave_parallel_workers"))
}

// beginsAfterUntil reports whether an event begins a group at or after the UNTIL position. That position need not be
// the end of an applied group, since the relay log lacks the events of ignored servers.
func (t *sqlThread) beginsAfterUntil(h binlog.Header) bool {
	if t.until.master.File == "" || h.End < h.Size || h.Type == binlog.RotateEvent {
		return false
	}
	at := t.applier.Position()
	if !t.applier.InGroup() {
		t.previousEnd = uint32(at.Offset)
	}
	if gap := h.End - h.Size - t.previousEnd; gap == 0 || gap == crc32.Size { // a missing event would leave a larger gap
		t.checksumBytes = gap
	}
	t.previousEnd = h.End
	at.Offset = max(at.Offset, uint64(h.End-h.Size-t.checksumBytes))
	reached, comparable := t.until.reached(progress{t.boundary, at})
	return reached && comparable && !t.applier.InGroup()
}
