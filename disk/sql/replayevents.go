package sql

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/disk/sql/programs"
)

// EventState and EventName describe a scheduled event to an archive.
type (
	EventState = programs.EventState
	EventName  = programs.EventName
)

// EventStates returns the states of all scheduled events. The binary log lacks them.
func (s *Server) EventStates() (states []EventState) {
	for _, d := range s.events.List() {
		states = append(states, d.State())
	}
	return states
}

// RestoreEventStates gives the scheduled events the states that they had on the server. It must be the last call before
// Close. A one-time event that has no known state and was due before `end` may have run. That makes the replay inexact,
// and the event is disabled.
func (r *Replayer) RestoreEventStates(known map[EventName]EventState, end time.Time) error {
	if err := r.applier.Abort(nil); err != nil {
		return err
	}
	s := r.host.server
	for _, d := range s.events.List() {
		replayed := d.State()
		state, ok := known[replayed.EventName]
		if !ok {
			if !d.IsOverdue(end) {
				continue
			}
			reason := fmt.Sprintf("the one-time event %s.%s was due, and the log does not show whether it has run; a restore leaves it disabled", d.Schema, d.Name)
			if err := r.host.options.Inexact(reason); err != nil {
				return err
			}
			state = replayed
			state.Status = "DISABLED"
		}
		if state.Modified = replayed.Modified; state != replayed {
			if err := s.StoreEvent(state.UpdateSQL()); err != nil {
				return err
			}
		}
	}
	return nil
}
