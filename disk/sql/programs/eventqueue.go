package programs

import (
	"slices"
	"strings"
	"sync"
	"time"
)

// An EventQueue holds the events of all databases and their next execution times. It is safe for concurrent use.
type EventQueue struct {
	// Holds reports whether the events of a database must wait although they are due. It may be nil.
	Holds func(schema string) bool

	mu      sync.Mutex
	all     map[string]*queuedEvent
	changed chan struct{}  // closed when an event is added; nil if no scheduler waits
	running map[string]int // executions, by database
}

// A queuedEvent is an event with its next execution time, which is zero if there is none.
type queuedEvent struct {
	*EventDefinition
	at time.Time
}

func eventKey(schema, name string) string { return schema + "\x00" + strings.ToLower(name) }

// Get returns an event, or nil.
func (e *EventQueue) Get(schema, name string) *EventDefinition {
	e.mu.Lock()
	defer e.mu.Unlock()
	if found := e.all[eventKey(schema, name)]; found != nil {
		return found.EventDefinition
	}
	for _, one := range e.all {
		if one.Schema == schema && isSameName(one.Name, name) {
			return one.EventDefinition
		}
	}
	return nil
}

// Put adds an event or replaces the one of the same name. The definition must not be modified afterwards.
func (e *EventQueue) Put(d *EventDefinition, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.all == nil {
		e.all = map[string]*queuedEvent{}
	}
	e.all[eventKey(d.Schema, d.Name)] = &queuedEvent{d, d.nextDue(now)}
	e.wake()
}

// DueTime returns the time of an event's next execution, or zero if there is none.
func (e *EventQueue) DueTime(d *EventDefinition) time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	if found := e.all[eventKey(d.Schema, d.Name)]; found != nil {
		return found.at
	}
	return time.Time{}
}

// SkipMissed cancels the executions of recurring events that were due before t. It also reschedules the events that
// last ran under a wrong clock.
func (e *EventQueue) SkipMissed(t time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for key, one := range e.all {
		if !one.at.IsZero() && (one.at.Before(t) || one.ranInFuture(t)) {
			e.all[key] = &queuedEvent{one.EventDefinition, one.nextDue(t)}
		}
	}
}

// Resume schedules the executions that have been due since t and have not run. Each event runs at most once for them.
func (e *EventQueue) Resume(t time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for key, one := range e.all {
		since := t
		if one.Modified.After(since) && one.Modified.Before(time.Now()) { // SET timestamp can put it into the future
			since = one.Modified
		}
		e.all[key] = &queuedEvent{one.EventDefinition, one.nextDue(since)}
	}
	e.wake()
}

// Drop removes the event with d's name, even if it has run since d was looked up.
func (e *EventQueue) Drop(d *EventDefinition) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.all, eventKey(d.Schema, d.Name))
}

// wake wakes all schedulers. There are two for a moment if one is stopped and another is started.
func (e *EventQueue) wake() {
	if e.changed != nil {
		close(e.changed)
		e.changed = nil
	}
}

// nextChange returns a channel that the next call of Put closes.
func (e *EventQueue) nextChange() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.changed == nil {
		e.changed = make(chan struct{})
	}
	return e.changed
}

// List returns all events, sorted by name.
func (e *EventQueue) List() (all []*EventDefinition) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, one := range e.all {
		all = append(all, one.EventDefinition)
	}
	slices.SortFunc(all, func(a, b *EventDefinition) int {
		return strings.Compare(a.Schema+"\x00"+strings.ToLower(a.Name), b.Schema+"\x00"+strings.ToLower(b.Name))
	})
	return all
}

// nextDue returns the first execution time at or after the current second, or zero if there is none. A one-time event
// that was missed is due at once.
func (d *EventDefinition) nextDue(now time.Time) time.Time {
	if d.Status != "ENABLED" {
		return time.Time{}
	}
	if !d.At.IsZero() {
		if d.LastExecuted.IsZero() {
			return d.At
		}
		return time.Time{}
	}
	after := now.Truncate(time.Second).Add(-1)
	if d.LastExecuted.After(after) && !d.ranInFuture(now) {
		after = d.LastExecuted
	}
	next, ok := d.Next(after)
	if !ok {
		return time.Time{}
	}
	return next
}

// clockSkewMax is how far ahead of the clock a recorded execution may be and still keep its event waiting, so that the
// execution is not repeated.
const clockSkewMax = time.Hour

// ranInFuture reports whether the last execution is far ahead of both t and the clock.
func (d *EventDefinition) ranInFuture(t time.Time) bool {
	return d.LastExecuted.Sub(t) > clockSkewMax && time.Until(d.LastExecuted) > clockSkewMax
}

// earliest returns the event that is due first, or nil. The result `held` reports that some events were skipped because
// they are on hold.
func (e *EventQueue) earliest() (first *queuedEvent, held bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, one := range e.all {
		switch {
		case one.at.IsZero() || first != nil && !one.at.Before(first.at):
		case e.holds(one.Schema):
			held = true
		default:
			first = one
		}
	}
	return first, held
}

func (e *EventQueue) holds(schema string) bool { return e.Holds != nil && e.Holds(schema) }

// Begin records that an event of a database is running, until the returned function is called.
func (e *EventQueue) Begin(schema string) (end func()) {
	add := func(n int) {
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.running == nil {
			e.running = map[string]int{}
		}
		if e.running[schema] += n; e.running[schema] == 0 {
			delete(e.running, schema)
		}
	}
	add(1)
	return func() { add(-1) }
}

// IsRunning reports whether an event of a database is starting or running. Once it returns false, it keeps returning
// false as long as the callback Holds returns true for the database.
func (e *EventQueue) IsRunning(schema string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.running[schema] > 0
}

// IsAnyRunning is like IsRunning, for all databases.
func (e *EventQueue) IsAnyRunning() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.running) > 0
}

// heldSleep is how often the scheduler asks whether events are still held.
const heldSleep = 100 * time.Millisecond

// idleSleep is how long the scheduler sleeps when no event is scheduled.
const idleSleep = 24 * time.Hour

// clockSleep is how often the scheduler reads the clock while an event is scheduled, since a timer ignores its steps.
const clockSleep = 5 * time.Second

// A Claim records the execution of a due event, and returns the updated definition to store. It returns nil if the
// event has been changed, claimed or put on hold meanwhile, or if the scheduler has been stopped. The result `last`
// means that the event must be dropped after this execution.
type Claim func() (d *EventDefinition, last bool)

// Serve calls the callback `turn` for each event that becomes due, until the channel `stop` is closed. The callback
// must claim the execution, and return quickly.
func (e *EventQueue) Serve(stop <-chan struct{}, turn func(Claim)) {
	for {
		changed := e.nextChange()
		next, held := e.earliest()
		wait := idleSleep
		if held {
			wait = heldSleep
		}
		if next != nil {
			wait = min(time.Until(next.at), wait, clockSleep)
		}
		timer := time.NewTimer(wait)
		select {
		case <-stop:
			timer.Stop()
			return
		case <-changed:
			timer.Stop()
		case <-timer.C:
			if next != nil && !time.Now().Before(next.at) {
				e.start(next, stop, turn)
			}
		}
	}
}

func (e *EventQueue) start(next *queuedEvent, stop <-chan struct{}, turn func(Claim)) {
	defer e.Begin(next.Schema)() // count the execution before calling Holds, so that IsRunning cannot miss it
	if e.holds(next.Schema) {
		return
	}
	turn(func() (*EventDefinition, bool) {
		select {
		case <-stop: // `turn` may have waited for a lock
			return nil, false
		default:
			return e.markExecuted(next, time.Now())
		}
	})
}

// markExecuted records an execution and reschedules the event. It returns nil if the event has been changed or
// put on hold meanwhile.
func (e *EventQueue) markExecuted(next *queuedEvent, now time.Time) (ran *EventDefinition, last bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	key := eventKey(next.Schema, next.Name)
	if e.all[key] != next || e.holds(next.Schema) {
		return nil, false
	}
	d := *next.EventDefinition
	d.LastExecuted = now
	at := d.nextDue(now)
	if at.IsZero() {
		d.Status = "DISABLED"
	}
	e.all[key] = &queuedEvent{&d, at}
	return &d, at.IsZero() && !d.Preserve
}
