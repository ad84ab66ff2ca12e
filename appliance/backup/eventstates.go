package backup

import (
	"time"

	"github.com/pandabeardb/panda/disk/sql"
)

// eventStates holds the states of a shard's scheduled events. The binary log does not say when an event has run, so the
// journal records each state that has changed.
type eventStates map[sql.EventName]sql.EventState

// executionSecondsMin is the shortest time between two executions of a recurring event that the journal records. The
// scheduler does not need the others, and they would make the journal grow with each execution.
const executionSecondsMin = 60

// changes returns the given states that the journal must record.
func (m eventStates) changes(states []sql.EventState) (changed []sql.EventState) {
	for _, s := range states {
		old := m[s.EventName]
		if s.Status == "ENABLED" && old.Executed < s.Executed && s.Executed < old.Executed+executionSecondsMin {
			old.Executed = s.Executed
		}
		if old != s {
			changed = append(changed, s)
		}
	}
	return changed
}

// add applies states that were read at time `read`. It leaves out what happened at or after `until`, unless that is zero.
func (m eventStates) add(states []sql.EventState, read, until time.Time) {
	for _, s := range states {
		switch {
		case until.IsZero() || read.Before(until) || max(s.Modified, s.Executed) < until.Unix():
			m[s.EventName] = s
		case s.Modified < until.Unix() && m[s.EventName].Modified != s.Modified: // the first state of this definition is from after the limit
			s.Executed, s.Status = sql.ExecutedUnknown, "ENABLED"
			m[s.EventName] = s
		}
	}
}
