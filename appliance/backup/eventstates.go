package backup

import (
	"maps"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
)

// eventStates holds the states of a shard's scheduled events. The binary log does not say when an event has run, so the
// journal records each state that has changed.
type eventStates map[sql.EventName]sql.EventState

// executionSecondsMin is the shortest time between two journaled executions of a recurring event. The
// scheduler does not need the executions in between, and they would make the journal grow with each execution.
const executionSecondsMin = 60

// statusDropped is the status with which the journal records that an event no longer exists.
const statusDropped = "DROPPED"

// changes returns what the journal must record, given the states of all events.
func (m eventStates) changes(states []sql.EventState) (changed []sql.EventState) {
	dropped := maps.Clone(m)
	for _, s := range states {
		delete(dropped, s.EventName)
		old := m[s.EventName]
		if s.Status == "ENABLED" && old.Executed < s.Executed && s.Executed < old.Executed+executionSecondsMin {
			old.Executed = s.Executed
		}
		if old != s {
			changed = append(changed, s)
		}
	}
	for name := range dropped {
		changed = append(changed, sql.EventState{EventName: name, Status: statusDropped})
	}
	return changed
}

// add applies states that were read after the time `previous`, and before the time `read`. It leaves out what happened at
// or after `until`, unless `until` is zero.
func (m eventStates) add(states []sql.EventState, previous, read, until time.Time) {
	isEarly := until.IsZero() || read.Before(until)
	for _, s := range states {
		old := m[s.EventName]
		switch {
		case isEarly && s.Status == statusDropped:
			delete(m, s.EventName)
		case isEarly:
			m[s.EventName] = s
		case s.Status == statusDropped || s.Modified >= until.Unix(): // the event's state just before `until` is unknown
			if old.LastSeen == 0 {
				old.LastSeen = previous.Unix()
				m[s.EventName] = old
			}
		case s.Executed < until.Unix():
			m[s.EventName] = s
		default: // the event ran at or after `until`, so it was enabled
			if s.Status, s.Executed = "ENABLED", old.Executed; old.Modified != s.Modified {
				s.Executed = sql.ExecutedUnknown
			}
			m[s.EventName] = s
		}
	}
}
