package sql

import (
	"errors"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

const (
	// A switch blocks the users of a database. It is aborted unless it gets its locks within switchLockMax, and the
	// target's confirmation within switchPauseMax. That leaves time to update the topology within a total of two
	// seconds.
	switchLockMax  = 700 * time.Millisecond
	switchPauseMax = 1300 * time.Millisecond
	// A switch is tried only when the target can apply all queued changes within caughtUpAfter.
	caughtUpAfter = 200 * time.Millisecond
	// readersWaitMax is how long the followers may take to report their read-port sessions.
	readersWaitMax = time.Second
	// An aborted switch is retried after switchRetryPause, until switchPatience has elapsed.
	switchRetryPause = 2 * time.Second
	switchPatience   = 30 * time.Second
)

// A busyError gives the reason why a switch was aborted. The copy stays valid.
type busyError struct{ reason string }

func (e *busyError) Error() string { return e.reason }

var (
	errInUse      = &busyError{"a long-running transaction, statement or lock is using it"}
	errTargetSlow = &busyError{"its new shard takes too long to apply the last changes"}
)

// switchWhenFree retries the switch until no session blocks it.
func (d *departure) switchWhenFree() error {
	if err := d.catchUp(); err != nil {
		return err
	}
	if _, err := d.send(&Delivery{Action: deliverComplete}); err != nil {
		return err
	}
	for deadline := time.Now().Add(switchPatience); ; {
		err := d.statement("waiting for transactions", d.awaitUsers)
		if err == nil {
			err = d.findPinnedReader()
		}
		if err == nil {
			err = d.catchUp()
		}
		if err == nil {
			err = d.trySwitch()
		}
		if _, busy := errors.AsType[*busyError](err); !busy || time.Now().After(deadline) {
			return err
		}
		select {
		case <-d.ctx.Done():
			return d.ctx.Err()
		case <-time.After(switchRetryPause):
		}
	}
}

// catchUp sends changes until few are left. If the backlog never gets that small, catchUp fails when the spool is full.
func (d *departure) catchUp() error {
	for {
		began := time.Now()
		if err := d.sendChanges(d.changes.position()); err != nil || time.Since(began) < caughtUpAfter {
			return err
		}
	}
}

// lockKeys returns the locks that exclude all use of the database, in the order in which sessions take them.
func (d *departure) lockKeys() ([]string, error) {
	keys := []string{d.gate, d.database + "."}
	exists, err := d.session.session.server.hasSchema(d.database)
	if err != nil || !exists {
		return keys, err
	}
	names, err := d.session.session.server.tables.Names(d.database)
	for _, name := range names {
		keys = append(keys, d.database+"."+name)
	}
	return keys, err
}

// waitUntil sets a deadline for the next lock wait, and turns a failed wait into errInUse.
func (d *departure) waitUntil(deadline time.Time, wait func() error) error {
	v := d.session.session.variables
	defer func(before time.Duration) { v.TableLockWait = before }(v.TableLockWait)
	v.TableLockWait = time.Until(deadline)
	err := wait()
	if e, ok := err.(*errno.Error); ok && e.Code == errno.LockWaitTimeout || mdl.IsDeadlock(err) {
		return errInUse
	}
	return err
}

// awaitUsers waits for the current users of the database without blocking new ones. A long transaction thus causes no
// useless pause.
func (d *departure) awaitUsers() error {
	l := &d.session.session.locks
	keys, err := d.lockKeys()
	for i := 0; i < len(keys) && err == nil; i++ {
		var held []string
		err = d.waitUntil(time.Now().Add(switchLockMax), func() error {
			if err := l.manager.Acquire(&l.owner, keys[i], mdl.Upgradable, &held); err != nil {
				return err
			}
			return l.manager.WaitForHolders(&l.owner, keys[i], mdl.Exclusive)
		})
		l.manager.Release(&l.owner, &held)
	}
	return firstError(d.findOlderUser(), err)
}

// trySwitch locks the database, waits for the target to complete its copy, and commits the move.
func (d *departure) trySwitch() error {
	began, l := time.Now(), &d.session.session.locks
	var sent chan error
	err := d.statement("switching", func() error {
		d.switching.Store(true)
		defer d.switching.Store(false)
		var held []string
		defer l.manager.Release(&l.owner, &held)
		if err := d.lockAll(began.Add(switchLockMax), &held); err != nil {
			return err
		}
		last, err := d.describeRest(began)
		if err != nil {
			return err
		}
		sent = make(chan error, 1)
		go func() { sent <- d.sendRest(last) }()
		select {
		case <-time.After(time.Until(began.Add(switchPauseMax))):
			return errTargetSlow
		case err = <-sent:
		}
		if sent = nil; err != nil {
			return err
		}
		return d.Update(func(all *Moves) { all.States[d.database] = MoveSwitched })
	})
	if sent != nil { // clients are not blocked during this wait
		return firstError(<-sent, err)
	}
	return err
}

// lockAll locks the database, its routines and its events against all changes, and checks that the copy's definitions
// are current.
func (d *departure) lockAll(deadline time.Time, held *[]string) error {
	s := d.session
	s.session.locks.owner.Yields = true
	defer func() { s.session.locks.owner.Yields = false }()
	lock := func(key string) error {
		return d.waitUntil(deadline, func() error { return s.session.locks.manager.Acquire(&s.session.locks.owner, key, mdl.Exclusive, held) })
	}
	keys, err := d.lockKeys() // DDL that invalidates these keys sets d.redefined
	if err == nil {
		err = lock(keys[0])
	}
	for ; err == nil && s.session.server.events.IsRunning(d.database); time.Sleep(sessionPollInterval) {
		if time.Now().After(deadline) {
			err = &busyError{"one of its events runs too long"}
		}
	}
	for keys = append(keys[1:], programsLock); len(keys) > 0 && err == nil; keys = keys[1:] {
		err = lock(keys[0])
	}
	switch {
	case err != nil:
		return err
	case d.redefined.Load():
		return errRedefined
	case s.session.server.status.Count(variables.SlaveOpenTempTables) > 0:
		return &busyError{"the slave has temporary tables"}
	}
	return d.findOlderUser()
}

// describeRest collects the state that is not in the log: the rows of MEMORY tables, counters, and the last run times
// of events.
func (d *departure) describeRest(began time.Time) (*Delivery, error) {
	s := d.session.session.server
	last := &Delivery{Action: deliverRest, Counters: map[string]uint64{}, MemoryLimits: map[string]uint64{}, Events: s.eventRows(d.database), EventsHeld: began,
		Term: d.leaderTerm.term}
	var inMemory memoryUse
	for _, name := range slices.Concat(d.tables, d.memoryTables) {
		source, err := s.tables.Open(d.database, name)
		if err != nil {
			return nil, err
		}
		details, err := detailsOf(source)
		if err == nil && isMemoryTable(source.Table) {
			err = d.describeMemoryTable(last, source, &inMemory)
		}
		if err != nil {
			return nil, err
		}
		if details.AutoIncrement > 1 {
			last.Counters[name] = details.AutoIncrement
		}
	}
	return last, nil
}

func (d *departure) describeMemoryTable(last *Delivery, source *planner.Source, total *memoryUse) error {
	if !total.add(source) {
		return &busyError{tooMuchInMemory}
	}
	last.MemoryLimits[source.Name] = 0
	if m, ok := source.Rows.(*memory.Table); ok {
		last.MemoryLimits[source.Name] = m.Limit()
	}
	return d.encodeRows(source, func(c Change) error {
		last.Changes = append(last.Changes, c)
		return nil
	})
}

func (d *departure) sendRest(last *Delivery) error {
	if err := d.sendChanges(d.changes.position()); err != nil {
		return err
	}
	r, err := d.send(last)
	if err != nil {
		return err
	}
	if err := d.awaitSlave(r.Position); err != nil {
		return err
	}
	if p := d.session.session.server.moves.unconfirmed.Load(); p != nil {
		return d.awaitSlave(*p)
	}
	return nil
}

// awaitSlave waits until the slave's position has reached the position that the target has stored. Until then the
// target would skip the events that the slave replays, and some of those may belong to this database.
func (d *departure) awaitSlave(target disk.LogPosition) error {
	s := d.session.session.server
	for deadline := time.Now().Add(caughtUpAfter); s.slave != nil; time.Sleep(time.Millisecond) {
		stored, err := s.forwardedPosition()
		if own := inSeries(s.slave.Series(), stored); err != nil || own.File != target.File || own.Offset >= target.Offset {
			return err
		}
		if time.Now().After(deadline) {
			return &busyError{"the slave must first repeat an interrupted transaction"}
		}
	}
	return nil
}
