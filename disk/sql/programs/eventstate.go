package programs

import (
	"fmt"
	"time"
)

// An EventName identifies an event.
type EventName struct {
	Schema string `json:"schema"`
	Name   string `json:"name"`
}

// An EventState holds the attributes of an event that replaying the binary log does not reproduce. The scheduler and a
// slave set them without logging the change. The times are Unix seconds.
type EventState struct {
	EventName
	Modified   int64  `json:"modified"`           // modification time of the definition to which the state belongs
	Executed   int64  `json:"executed,omitempty"` // 0: never
	Status     string `json:"status"`
	Originator uint32 `json:"originator"`
	// LastSeen, unless 0, is the last time at which the state is known to have been current. A restore sets LastSeen for
	// an event that was altered or dropped before the archive next read the event states. Status is "" if the archive had
	// not seen the event by then.
	LastSeen int64 `json:"-"`
}

// State returns the event's state.
func (d *EventDefinition) State() EventState {
	s := EventState{EventName: EventName{d.Schema, d.Name}, Modified: d.Modified.Unix(), Status: d.Status, Originator: d.Originator}
	if !d.LastExecuted.IsZero() {
		s.Executed = d.LastExecuted.Unix()
	}
	return s
}

// IsOverdue reports whether a one-time event was due before t, and has yet to run.
func (d *EventDefinition) IsOverdue(t time.Time) bool {
	return !d.At.IsZero() && d.At.Before(t) && !d.nextDue(t).IsZero()
}

// MayBeWrong reports whether the event d may have had a different state at the time `end`. d is the definition that
// results from a replay up to that time.
func (s EventState) MayBeWrong(d EventDefinition, end time.Time) bool {
	if s.LastSeen == 0 {
		return s.Modified > d.Modified.Unix() && s.Modified >= end.Unix()-1 // the state was read before ALTER EVENT reached the log
	}
	d.Status = s.Status
	_, runsAgain := d.Next(end.Add(-1))
	wasPending := !d.nextDue(time.Unix(s.LastSeen-1, 0)).IsZero()
	return d.Modified.Unix() >= s.LastSeen || wasPending && !runsAgain
}

// UpdateSQL returns the statement that stores the state in mysql.event.
func (s EventState) UpdateSQL() string {
	executed := "NULL"
	if s.Executed != 0 {
		executed = quoteString(time.Unix(s.Executed, 0).UTC().Format(time.DateTime))
	}
	return fmt.Sprintf("UPDATE mysql.event SET last_executed=%s, status=%s, originator=%d, created=created, modified=modified WHERE db=%s AND name=%s",
		executed, quoteString(s.Status), s.Originator, quoteString(s.Schema), quoteString(s.Name))
}
