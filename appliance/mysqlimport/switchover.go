package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// quietFor is how long the source's binary log must be idle before a switch-over without a pause.
const quietFor = time.Second

const noSwitchOver = "no switch-over, and the target continues to follow"

// ErrSourceBusy means that the switch-over was not made. The target goes on following the source.
var ErrSourceBusy = errors.New("the source still takes writes")

// switchOver waits for the source's last changes and ends replication.
func (im *importer) switchOver(ctx context.Context, s *state) error {
	source, err := connect(ctx, "source", &im.config.Source)
	if err != nil {
		return im.switchWithoutSource(ctx, s, err)
	}
	defer source.close()
	source.forTarget8 = im.target.is8
	im.result.DisabledEvents, err = im.disabledEvents(source)
	if err := cmp.Or(err, im.checkMasters(source, func(string) {}), im.checkSourceLog(ctx)); err != nil { // endReplicationAt gives the warnings
		return fmt.Errorf("%s: %w", noSwitchOver, err)
	}
	at, err := im.catchUp(ctx, source)
	if err != nil {
		return err
	}
	if err := im.checkSourceLog(ctx); err != nil { // a database may have been spread during the wait
		return fmt.Errorf("%s: %w", noSwitchOver, err)
	}
	if im.config.Pause == 0 {
		if err := im.settleIdle(ctx, s, source, at); err != nil {
			return err
		}
		return im.endReplicationAt(at, source)
	}
	if err := im.switchLocked(ctx, s, source, 2*max(im.config.Pause, lockedComparisonMax)); err != nil {
		return err
	}
	im.progress.begin(Pausing, 0)
	im.config.Note(fmt.Sprintf("the target has everything. Move the clients now: the source takes no writes for %s", im.config.Pause))
	time.Sleep(im.config.Pause)
	return nil
}

// switchLocked blocks the source's writers, and ends replication when the target has the source's data. After the limit,
// it closes both connections, which releases the writers even if the target does not answer.
func (im *importer) switchLocked(ctx context.Context, s *state, source *server, limit time.Duration) error {
	if err := source.lockGlobally(); err != nil {
		return err
	}
	watchdog := time.AfterFunc(limit, func() {
		source.socket.Close()
		im.target.socket.Close()
	})
	outcome := noSwitchOver
	at, err := im.settleLocked(ctx, s, source)
	if err == nil {
		outcome = "the target may have stopped following, and the source takes writes again; keep the clients on the source"
		err = im.endReplicationAt(at, source)
	}
	if !watchdog.Stop() {
		return fmt.Errorf("the source's writers were blocked for %s without a result; see SHOW PROCESSLIST on the target: %s", limit, outcome)
	}
	return err
}

// endReplicationAt ends replication if the target lacks none of the source's transactions.
func (im *importer) endReplicationAt(at Position, source *server) error {
	if err := im.checkMasters(source, im.config.Note); err != nil { // the source's own replication may have stopped during the wait
		return fmt.Errorf("%s: %w", noSwitchOver, err)
	}
	if err := im.checkGTIDsApplied(source); err != nil {
		return err
	}
	return im.endReplication(at, source)
}

// settleLocked returns when the target has the data of the locked source.
func (im *importer) settleLocked(ctx context.Context, s *state, source *server) (at Position, err error) {
	if at, err = im.catchUp(ctx, source); err != nil {
		return at, err
	}
	if err := im.compareBeforeSwitch(ctx, s, source); err != nil {
		return at, err
	}
	if err := source.awaitCurrent(); err != nil {
		return at, err
	}
	return im.catchUp(ctx, source) // FLUSH and dropped temporary tables are logged despite the lock
}

// settleIdle confirms that the source stays at the position that the target has reached, and that their data is equal.
func (im *importer) settleIdle(ctx context.Context, s *state, source *server, at Position) error {
	time.Sleep(quietFor)
	if err := source.checkIdleSince(at); err != nil {
		return err
	}
	differs := im.compareBeforeSwitch(ctx, s, source)
	return cmp.Or(source.checkIdleSince(at), differs) // a write during the comparison invalidates its result
}

// checkIdleSince fails if the server has logged anything after a position, or is idle only because it does not keep up with a master.
func (s *server) checkIdleSince(at Position) error {
	if err := s.checkCurrent(); err != nil {
		return err
	}
	if now, err := s.masterPosition(); err != nil || now != at {
		return cmp.Or(err, ErrSourceBusy)
	}
	return nil
}

// endReplication stops the slave permanently. If the argument `source` is not nil, each event gets the status that it
// has on the source.
func (im *importer) endReplication(at Position, source *server) (err error) {
	if err := cmp.Or(im.confirmLock(), im.checkNonePending()); err != nil {
		return err
	}
	if source == nil {
		if err := im.stopUnlessBeyond(at); err != nil {
			return err
		}
	} else {
		resume, failed := im.pauseScheduler()
		if failed != nil {
			return failed
		}
		defer func() { err = cmp.Or(err, resume()) }()
		if err := im.enableEvents(source); err != nil {
			return err
		}
	}
	if err := im.target.exec("STOP SLAVE; " + im.target.forgetMaster() + "; USE mysql"); err != nil { // USE selects a cluster's home shard, for its log position
		return err
	}
	im.result.Position, im.result.Switched = at, true
	if err := removeState(im.target.conn); err != nil {
		return err
	}
	status, err := im.target.record(im.target.inOwnTerms("SHOW MASTER STATUS")) // the position and the GTIDs of one moment
	own := parsePosition(status["file"], status["position"])
	if err != nil || own.File == "" || im.noteNoWayBack() {
		return err
	}
	if err := im.checkOneLog(); err != nil {
		im.config.Note(fmt.Sprintf("switching back will not be possible, because the source cannot follow the target: %v", err))
		return nil
	}
	im.result.TargetPosition, im.result.SourceIs8 = own, im.source.is8
	im.result.TargetGTIDs, err = im.ownGTIDs(source, status["executed_gtid_set"])
	return err
}

// pauseScheduler keeps the imported events from writing before the position from which the source may follow the target.
func (im *importer) pauseScheduler() (resume func() error, err error) {
	needed, err := im.target.value("@@log_bin AND @@event_scheduler = 'ON' FROM information_schema.EVENTS WHERE STATUS LIKE '%SIDE_DISABLED' LIMIT 1")
	if needed != "1" {
		return func() error { return nil }, err
	}
	return func() error { return im.target.exec("SET GLOBAL event_scheduler = ON") }, im.target.exec("SET GLOBAL event_scheduler = OFF")
}

// enableEvents enables the disabled events by recreating them. ALTER EVENT would replace their definers and modes.
func (im *importer) enableEvents(source *server) error {
	events, err := im.target.records("SELECT e.EVENT_SCHEMA AS db, e.EVENT_NAME AS name, s.DEFAULT_COLLATION_NAME AS c FROM information_schema.EVENTS e " +
		"JOIN information_schema.SCHEMATA s ON BINARY s.SCHEMA_NAME = BINARY e.EVENT_SCHEMA WHERE e.STATUS LIKE '%SIDE_DISABLED'")
	if err != nil {
		return err
	}
	for _, r := range events {
		n := objectName{"EVENT", r["db"], r["name"]}
		sc := &schema{databases: []database{{n.database, oldCharsetName(r["c"])}}}
		const noSuchEvent = 1539
		if err := source.readProgram(sc, n); hasCode(err, noSuchEvent) {
			continue // the event did not come from the source
		} else if err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
		if err := im.target.exec("DROP EVENT " + n.quoted()); err != nil {
			return err
		}
		c := &creator{conn: im.target.conn, schema: sc}
		if err := c.createProgram(sc.programs[0], sc.programs[0].create); err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
	}
	return nil
}
