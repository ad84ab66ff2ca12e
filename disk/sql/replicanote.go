package sql

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
)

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

// A zoneSpan holds the time, in seconds, at which a UTC offset takes effect, and the offset itself.
type zoneSpan [2]int32

// describeZone returns the offsets that a zone has within the range of TIMESTAMP.
func describeZone(zone *time.Location) (spans []zoneSpan) {
	for at := time.Unix(0, 0); !at.IsZero() && at.Unix() <= math.MaxInt32; {
		_, offset := at.In(zone).Zone()
		spans = append(spans, zoneSpan{int32(at.Unix()), int32(offset)})
		_, at = at.In(zone).ZoneBounds()
	}
	return spans
}

// zoneOf is the inverse of describeZone. The time package builds zones only from the format of RFC 8536.
func zoneOf(spans []zoneSpan) (*time.Location, error) {
	var times, kinds, types []byte
	known := map[int32]byte{}
	for _, span := range spans {
		if _, ok := known[span[1]]; !ok {
			known[span[1]] = byte(len(known))
			types = append(binary.BigEndian.AppendUint32(types, uint32(span[1])), 0, 0)
		}
		times, kinds = binary.BigEndian.AppendUint32(times, uint32(span[0])), append(kinds, known[span[1]])
	}
	const names, reservedBytes = "SYSTEM\x00", 16
	data := append([]byte("TZif"), make([]byte, reservedBytes)...)
	for _, count := range []int{0, 0, 0, len(spans), len(known), len(names)} {
		data = binary.BigEndian.AppendUint32(data, uint32(count))
	}
	return time.LoadLocationFromTZData("SYSTEM", append(append(append(append(data, times...), kinds...), types...), names...))
}
