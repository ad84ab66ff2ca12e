package sql

import "github.com/pandabeardb/panda/disk/binlog"

// A replicaNote is the data that an entry carries in addition to its events. It is stored in the log as JSON.
type replicaNote struct {
	// These fields are for DDL. Followers apply the steps. An entry without results has no steps; if such an entry
	// lists objects, followers run its statement instead.
	Steps   []definitionStep     `json:",omitzero"`
	Work    *sharedWork          `json:",omitempty"` // followers must first discard all other prepared work
	Objects []binlog.ObjectState `json:",omitempty"` // with the digests that outcomeOf gave after the statement
	Remedy  string               `json:",omitempty"`
	Advice  bool                 `json:",omitempty"` // the statement changes no data, like ANALYZE or FLUSH; followers run it and ignore errors
	Engine  string               `json:",omitempty"` // the session's default engine
	Now     int64                `json:",omitempty"` // in nanoseconds
	Zone    []zoneSpan           `json:",omitempty"` // the leader's system time zone
	Counter uint64               `json:",omitempty"` // AUTO_INCREMENT of the table before ALTER TABLE
	// Session variables that decide how ALTER TABLE numbers rows.
	InsertID   uint64 `json:",omitempty"`
	SortLength int    `json:",omitempty"`

	// For a change of accounts, routines, events or plugins. Followers run these statements instead of the logged one.
	Catalog bool     `json:",omitempty"`
	System  [][]byte `json:",omitempty"`

	// For entries without events.
	BeginsTerm bool        `json:",omitempty"`
	Imposes    []uint64    `json:",omitempty"` // marks whose work the leader keeps; a replica without that work must be copied again
	Prevails   bool        `json:",omitempty"` // the leader has merged conflicting entries, so every other replica must be copied again
	Sum        *sumRequest `json:",omitempty"`
}

// remedyRows is the remedy of a mark for row changes in MyISAM tables. Recovery cannot tell from the tables whether
// such changes were made.
const remedyRows = "rows"
