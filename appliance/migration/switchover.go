package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
)

// An import succeeds only if the target has all of the source's data. Before it ends, the import therefore receives the
// source's last changes, checks that the target has lost nothing, and checks that the source has accepted no further
// writes.

// switchover is the moment at which an import asked for the source's last changes.
type switchover struct {
	pingOffset  atomic.Int64 // the offset at which the last PING ends
	askedAt     time.Time
	lastInfo    infoFields // the source's INFO at that moment; nil if the source did not answer
	hasLostKeys bool       // see noteMissing
	// Without INFO, only the source's commands show that its clients still write.
	isWatching, hasLateWrite atomic.Bool
}

// noteCommand records a write that arrives when the source should be idle. Deletions do not count, because they may
// just mean that a key has expired on the source.
func (s *switchover) noteCommand(name string) {
	switch name {
	case "SELECT", "MULTI", "EXEC", "PUBLISH", "SPUBLISH", "DEL", "UNLINK", "HDEL":
	default:
		if s.isWatching.Load() {
			s.hasLateWrite.Store(true)
		}
	}
}

// prepareImport refuses an import that cannot succeed, opens the target and notes its state.
func (m *migration) prepareImport(ctx context.Context) error {
	c := m.config
	info, err := c.Source.info()
	if err := m.openAsOnlyImport(info); err != nil {
		return err
	}
	m.postpones, m.watch = true, watchTarget(m.target)
	_, isCluster := m.target.(*clusterTarget)
	m.splits = isCluster || c.Target.mayHaveOtherOwners(m.watch.before[0])
	m.mayBeClusterNode = err != nil || info["cluster_enabled"] == "1"
	refusesInfo := errors.Is(err, errRefused) && !errors.Is(err, errLogin)
	switch {
	case refusesInfo && c.Pause > 0:
		return fmt.Errorf("%w: --pause needs INFO: %w", ErrSource, err)
	case refusesInfo:
		c.Note("the source refuses INFO. If it is a node of a Redis Cluster, import each master, and move no slots until the last import has ended")
	case info["run_id"] != "" && info["run_id"] == m.watch.before[0]["run_id"]:
		return ErrSameServer
	case info.isReplica() && c.Pause > 0:
		return ErrPauseOnReplica
	case info["cluster_enabled"] == "1":
		if err := m.noteSlots(); err != nil {
			return err
		}
		c.Note("the source is one node of a Redis Cluster: import each of the other masters too, with --overwrite. Move no slots until the last import has ended")
	}
	if info["slave_read_only"] == "0" {
		c.Note("WARNING: the source is a writable replica, which passes on only its master's changes. What clients write to the replica itself from now on is not copied")
	}
	if !c.Overwrite {
		return nil
	}
	warnOfKilledImport(ctx, c)
	return m.listOldKeys(ctx)
}

// openAsOnlyImport opens the target and then checks for another import. In this order, two imports that start together
// always detect each other.
func (m *migration) openAsOnlyImport(source infoFields) (err error) {
	c := m.config
	c.nameConnections(source)
	servers := []Endpoint{c.Target}
	if m.target, err = openTarget(&c.Target, c.Overwrite); err == nil {
		servers = m.target.servers()
	} else if !errors.Is(err, ErrNotEmpty) { // another import may be the reason for ErrNotEmpty
		return err
	}
	for _, server := range servers {
		if err := c.checkOnlyImport(server, source); err != nil {
			return err
		}
	}
	return cmp.Or(m.checkOtherNodes(source), err)
}

// isSingleCopy reports whether the source stays in use after the import, so that its dump is enough.
func (m *migration) isSingleCopy() bool { return m.config.Once && m.config.Pause == 0 }

// wanted returns a channel that receives a value when replication can stop. An error means that changes may be missing.
func (m *migration) wanted(ctx context.Context) <-chan error {
	c, wanted := m.config, make(chan error, 1)
	go func() { // ends when the target has caught up, or with the process
		if !c.Once {
			<-ctx.Done()
		}
		switch {
		case errors.Is(context.Cause(ctx), ErrAbandoned):
			wanted <- ErrAbandoned
		case !c.Replace:
			wanted <- m.receiveLastChanges()
		default:
			wanted <- nil
		}
	}()
	return wanted
}

// receiveLastChanges pauses the source if Config.Pause is set, and waits for all its changes so far.
func (m *migration) receiveLastChanges() error {
	c := m.config
	var before []string
	if m.askedAt = time.Now(); c.Pause > 0 {
		before = []string{"CLIENT", "PAUSE", strconv.FormatInt(c.Pause.Milliseconds(), 10), "WRITE"}
	}
	info, err := c.Source.info(before...)
	switch {
	case info["master_link_status"] == "down":
		return fmt.Errorf("%w: it is a replica that has lost its master", ErrLastChanges)
	case info.isReplica() && c.Pause > 0:
		return fmt.Errorf("%w: %w", ErrLastChanges, ErrPauseOnReplica)
	}
	var hasArrived func() bool
	if m.lastInfo = info; err == nil {
		hasArrived, err = m.askHowFar(info)
	}
	switch {
	case errors.Is(err, errRefused) && !c.Once && c.Pause == 0:
		c.Note(fmt.Sprintf("the source does not report its replication offset (%v). Waiting for its next ping; make sure that no client writes to it", err))
		hasArrived = m.awaitQuietPing()
	case err != nil && m.isSingleCopy():
		c.Note(fmt.Sprintf("the source does not report its replication offset, so the copy may contain only its dump (%v)", err))
		m.lastInfo = nil
		return nil
	case err != nil:
		return fmt.Errorf("%w: %w", ErrLastChanges, err)
	}
	for deadline := time.Now().Add(max(c.Pause, replyTimeout)); !hasArrived(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			return fmt.Errorf("%w: they did not arrive in time", ErrLastChanges)
		}
	}
	if m.lastInfo == nil {
		m.isWatching.Store(true)
		c.Note(fmt.Sprintf("watching the source's commands for %v", c.Watch))
		time.Sleep(c.Watch)
	}
	return nil
}

// askHowFar returns a function that reports whether the source's changes up to the given INFO have arrived.
func (m *migration) askHowFar(info infoFields) (hasArrived func() bool, err error) {
	s := m.source
	if !info.isPanda() {
		id, to := info["master_replid"], info.number("master_repl_offset") // a restart begins another history, with lower offsets
		return func() bool { return (id == "" || id == *s.progress.SourceID.Load()) && s.offset() >= to }, nil
	}
	l, err := m.config.Source.dial()
	if err != nil {
		return nil, err
	}
	defer l.Close()
	// WAIT makes the source send its changes, followed by a request for an acknowledgement. However, a request that
	// arrives may be an older one that another client caused. That is ruled out if all replicas have answered this
	// WAIT, or if the import had nothing left to apply before the WAIT.
	for isCaughtUp, deadline := false, time.Now().Add(replyTimeout); time.Now().Before(deadline); {
		asked, replicas := m.ackRequests.Load(), info["connected_slaves"]
		count, err := l.ask("WAIT", replicas, "100")
		if n, _ := strconv.ParseInt(count, 10, 64); err != nil || isCaughtUp || n >= info.number("connected_slaves") {
			return func() bool { return m.ackRequests.Load() > asked && s.progress.Linked.Load() }, err
		}
		if info, err = l.info("replication"); err != nil {
			return nil, err
		}
		lags := info.importLags()
		isCaughtUp = len(lags) > 0 && slices.Max(lags) == 0
	}
	return nil, errors.New("the source does not confirm that it has sent all changes")
}

// pingQuiet is how long the stream must be silent after a ping. A ping that was delayed arrives together with later
// changes.
const pingQuiet = 300 * time.Millisecond

// awaitQuietPing returns a function that reports whether the last changes have arrived. It is used for a source that
// cannot be asked for its offset.
func (m *migration) awaitQuietPing() (hasArrived func() bool) {
	commands := m.source.commands
	from := commands.came()
	last, lastAt := from, time.Now()
	return func() bool {
		if n := commands.came(); n != last {
			last, lastAt = n, time.Now()
		}
		return last > from && last == m.pingOffset.Load() && time.Since(lastAt) >= pingQuiet
	}
}

// endImport checks both sides, unless err reports that the import has failed. Afterwards it restores the expiry times.
func (m *migration) endImport(err error) error {
	if err == nil {
		err = m.watch.finish(m.progress, m.checked) // check while expiry is still postponed
		m.noteMissing(m.progress.Missing.Load(), int64(len(m.sample)))
	}
	if err == nil {
		err = m.checkSlots()
	}
	restoreErr := m.endPostponing()
	if err == nil {
		err = m.checkSource()
	}
	if m.progress.Complete.Store(err == nil); err == nil {
		m.noteOldKeys()
	}
	return errors.Join(err, restoreErr)
}

// checkSource fails if the source has taken writes since its last changes were received.
func (m *migration) checkSource() error {
	c := m.config
	errWriters := fmt.Errorf("%w: clients still write to it; stop them first, use --pause, or use --once to copy a source that stays in use", ErrLastChanges)
	switch {
	case m.hasLateWrite.Load():
		return errWriters
	case m.lastInfo == nil:
		return m.cannotCount()
	}
	if !c.Once && c.Pause == 0 {
		time.Sleep(time.Until(m.askedAt.Add(c.Watch)))
	}
	info, err := c.Source.info()
	isUnknown := err != nil || info["run_id"] != m.lastInfo["run_id"]
	hasWritten := !isUnknown && info.hasWrittenSince(m.lastInfo)
	left := c.Pause - time.Since(m.askedAt)
	switch {
	case c.Pause > 0 && (hasWritten || isUnknown && (left <= 0 || err == nil)):
		return fmt.Errorf("%w: the pause ended before the import did; choose a longer --pause", ErrLastChanges)
	case hasWritten && !c.Once:
		return errWriters
	case isUnknown || hasWritten:
		if err := m.cannotCount(); err != nil {
			return err
		}
	default:
		m.compareCounts(info)
	}
	if c.Pause > 0 && left > 0 {
		c.Note(fmt.Sprintf("the source takes writes again in %v", left.Round(100*time.Millisecond)))
	} else if c.Pause > 0 {
		c.Note("the pause is over: the source has accepted no writes so far, but later writes will not reach the target")
	}
	return nil
}

// compareCounts compares the target's number of keys with that in the source's INFO.
func (m *migration) compareCounts(source infoFields) {
	copied := m.watch.keys
	if m.watch.mayMissEvictions() { // otherwise old keys could hide evicted ones in the count
		copied -= int64(m.oldKeys.len())
	}
	keys := source.keys() - m.progress.LeftOut.Load()
	if expiring := source.sumOfDatabases("expires"); source.isPanda() && expiring > 0 && keys > copied {
		m.config.Note(fmt.Sprintf("WARNING: the source counts %s more than the target. That need not be a loss: it counts expired keys until it reclaims them, but does not send them",
			keyCount(keys-copied)))
		keys -= expiring
	}
	m.noteMissing(keys-copied, keys)
}

// noteMissing records that the target lacks some of the keys that a check has examined. Clients that have moved to the
// target may have deleted them. They count as lost only if they are the majority, if evictions cannot be ruled out, or
// during a pause, which the clients wait for.
func (m *migration) noteMissing(missing, examined int64) {
	if missing <= 0 {
		return
	}
	p := m.progress
	m.hasLostKeys = m.hasLostKeys || missing > max(1, examined/2) || m.config.Pause > 0 || m.watch.mayMissEvictions()
	p.Missing.Store(max(p.Missing.Load(), missing))
	p.MayBeDeleted.Store(!m.hasLostKeys)
}

// cannotCount returns an error if evictions on the target could only be detected by comparing key counts, and the
// source's count is unknown.
func (m *migration) cannotCount() error {
	if m.watch.mayMissEvictions() {
		return ErrUncounted
	}
	return nil
}
