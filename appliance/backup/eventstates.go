package backup

import (
	"time"

	"github.com/pandabeardb/panda/disk/sql"
)

// eventStates holds the states of a shard's scheduled events. The binary log does not say when an event has run, so the
// journal records each state that has changed.
type eventStates map[sql.EventName]sql.EventState

// changes returns the given states that differ from those in m.
func (m eventStates) changes(states []sql.EventState) (changed []sql.EventState) {
	for _, s := range states {
		if m[s.EventName] != s {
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
		case s.Modified < until.Unix() && m[s.EventName].Modified != s.Modified: // this definition first ran after the limit
			s.Executed, s.Status = 0, "ENABLED"
			m[s.EventName] = s
		}
	}
}
