package sql

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/programs"
)

// EventState and EventName describe a scheduled event to an archive.
type (
	EventState = programs.EventState
	EventName  = programs.EventName
)

// ExecutedUnknown, as EventState.Executed, makes RestoreEventStates keep the value that the replay has left.
const ExecutedUnknown = -1

// EventStates returns the states of all scheduled events. The binary log lacks them.
func (s *Server) EventStates() (states []EventState) {
	for _, d := range s.events.List() {
		states = append(states, d.State())
	}
	return states
}

// RestoreEventStates gives the scheduled events the states that they had on the server. It must be the last call before
// Close. A one-time event that has no known state and was due before `end` may have run. That makes the replay inexact,
// and the event is disabled. The same holds for an event whose known state may be wrong.
func (r *Replayer) RestoreEventStates(end time.Time) error {
	if err := r.applier.Abort(nil); err != nil {
		return err
	}
	s := r.host.session.server
	for _, d := range s.events.List() {
		replayed := d.State()
		state, ok := r.host.options.EventStates[replayed.EventName]
		if lastSeen := state.LastSeen; ok && state.Status == "" {
			state = replayed
			state.LastSeen = lastSeen
		}
		if !ok {
			if !d.IsOverdue(end) {
				continue
			}
			if err := r.host.reportOverdue(d); err != nil {
				return err
			}
			state = replayed
			state.Status = "DISABLED"
		} else if state.MayBeWrong(*d, end) {
			reason := fmt.Sprintf("the event %s.%s was altered or dropped so close to the restore point that the archive lacks its status; a restore leaves it disabled", d.Schema, d.Name)
			if err := r.host.options.Inexact(reason); err != nil {
				return err
			}
			state.Status = "DISABLED"
		}
		if state.Executed == ExecutedUnknown {
			state.Executed = replayed.Executed
		}
		if state.Modified, state.LastSeen = replayed.Modified, 0; state != replayed {
			if err := s.StoreEvent(state.UpdateSQL()); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkReschedule is called before each statement, with the statement's timestamp. An ALTER EVENT that sets a schedule
// but no status keeps the event's current status, which is DISABLED if a one-time event has run. After that statement
// the event no longer looks overdue.
func (h *replayHost) checkReschedule(statement ast.Statement, when time.Time) error {
	q, ok := statement.(*ast.CreateEvent)
	if !ok || !q.Alter || q.Status != "" || q.At == nil && q.Every == nil || h.options.EventStates != nil {
		return nil
	}
	if d := h.session.server.events.Get(h.session.resolveSchema(q.Schema), q.Name); d != nil && d.IsOverdue(when.Add(time.Second)) {
		q.Status = "DISABLE"
		return h.reportOverdue(d)
	}
	return nil
}

func (h *replayHost) reportOverdue(d *programs.EventDefinition) error {
	h.refusal = h.options.Inexact(fmt.Sprintf("the one-time event %s.%s was due, and the log does not show whether it has run; a restore leaves it disabled", d.Schema, d.Name))
	return h.refusal
}
