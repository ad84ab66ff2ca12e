package sql

import (
	"fmt"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/programs"
)

// A schedulerHost is the server that the scheduler runs events for.
type schedulerHost interface {
	NextID() uint64
	// StoreEvent runs a statement that changes the table of events.
	StoreEvent(statement string) error
	// LockEvents runs a change, and blocks CREATE, ALTER and DROP EVENT in the meantime.
	LockEvents(change func() error) error
	// RunEvent runs an event's body and passes its warnings to the callback.
	RunEvent(d *programs.EventDefinition, say func(what any)) error
	// LogDroppedEvent writes to the binary log that an event has expired.
	LogDroppedEvent(d *programs.EventDefinition) error
	// Interrupt kills all running statements.
	Interrupt()
}

// An eventScheduler holds a server's events and runs them while it is enabled.
type eventScheduler struct {
	programs.EventQueue
	host    schedulerHost
	mu      sync.Mutex // held while the scheduler starts or stops
	serving bool
	paused  bool          // event_scheduler is OFF while the server is serving
	stop    chan struct{} // nil while stopped
	process infoschema.Process
	running sync.WaitGroup
	log     func(text string)
}

// Serve enables events, which then run whenever the scheduler is on. The callback `log` receives their warnings and
// errors.
func (s *eventScheduler) Serve(host schedulerHost, log func(text string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.host, s.serving, s.log = host, true, log
}

// SetEnabled starts or stops the scheduler.
func (s *eventScheduler) SetEnabled(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if on = on && s.serving; on && s.paused {
		s.SkipMissed(time.Now().Add(-time.Second)) // do not skip an event that the previous statement created
	}
	s.paused = s.serving && !on
	switch {
	case on && s.stop == nil:
		s.stop = make(chan struct{})
		s.process = infoschema.Process{ID: s.host.NextID(), User: "event_scheduler", Host: "localhost", Command: "Daemon", Since: time.Now(), State: "Waiting for next activation"}
		stop := s.stop
		s.running.Go(func() { s.EventQueue.Serve(stop, s.runDueEvent) })
	case !on && s.stop != nil:
		close(s.stop)
		s.stop = nil
	}
}

// Processes returns the scheduler's row of SHOW PROCESSLIST, if it is running.
func (s *eventScheduler) Processes() []infoschema.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop == nil {
		return nil
	}
	return []infoschema.Process{s.process}
}

const eventInterruptInterval = 100 * time.Millisecond

// Close stops the scheduler and kills the running events.
func (s *eventScheduler) Close() {
	s.mu.Lock()
	s.serving = false
	host := s.host
	s.mu.Unlock()
	if host == nil { // no event ever ran
		return
	}
	s.SetEnabled(false)
	ended := make(chan struct{})
	go func() {
		s.running.Wait()
		close(ended)
	}()
	for {
		select {
		case <-ended:
			return
		case <-time.After(eventInterruptInterval):
			host.Interrupt()
		}
	}
}

// DropEvent removes an event from mysql.event and from the queue.
func (s *eventScheduler) DropEvent(host schedulerHost, d *programs.EventDefinition) error {
	if err := host.StoreEvent(d.DeleteSQL()); err != nil {
		return err
	}
	s.Drop(d)
	return nil
}

// runDueEvent runs an event that is due, and drops it after its last execution.
func (s *eventScheduler) runDueEvent(claim programs.Claim) {
	var d *programs.EventDefinition
	var last bool
	err := s.host.LockEvents(func() error { // otherwise ALTER EVENT could put back a copy that has not run
		if d, last = claim(); d == nil {
			return nil
		}
		return s.host.StoreEvent(d.ReplaceSQL())
	})
	if d == nil && err != nil { // the event runs even if its execution cannot be recorded
		d, last = claim()
	}
	if d == nil {
		return
	}
	say := func(what any) {
		s.log(fmt.Sprintf("Event Scheduler: [%s][%s.%s] %v", d.Definer, d.Schema, d.Name, what))
	}
	if err != nil {
		say(err)
	}
	s.running.Add(1)
	end := s.Begin(d.Schema)
	go func() {
		defer s.running.Done()
		defer end()
		if err := s.host.RunEvent(d, say); err != nil {
			say(err)
			say("event execution failed.")
		}
		if !last {
			return
		}
		if err := s.host.LockEvents(func() error { return s.expire(d) }); err != nil {
			say(err)
		}
	}()
}

// expire drops an event after its last execution, unless a statement has altered or dropped it meanwhile.
func (s *eventScheduler) expire(d *programs.EventDefinition) error {
	if s.Get(d.Schema, d.Name) != d {
		return nil
	}
	if err := s.DropEvent(s.host, d); err != nil {
		return err
	}
	return s.host.LogDroppedEvent(d)
}
