package sql

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/pandabeardb/panda/disk/personality"
)

// A time zone travels to other nodes and into backups as a list of offsets, because their zone databases may differ.

// A zoneSpan holds the time, in seconds, at which a UTC offset takes effect, and the offset itself.
type zoneSpan [2]int64

// MySQL 8.4 converts times until lastZoneYear. A description ends with 28 model years instead, which contain every
// calendar and follow only a zone's permanent rule.
const (
	firstModelYear = 2101
	lastModelYear  = firstModelYear + 27
	lastZoneYear   = 3001
)

func newYear(year int) int64 { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).Unix() }

// describeZone returns the offsets that a zone has at the times that a personality converts. Those of 5.5 fit in 32
// bits, as release 1.0.0-rc1 requires.
func describeZone(zone *time.Location, p personality.Personality) (spans []zoneSpan) {
	last := int64(math.MaxInt32)
	if p.HasRevisedFunctions() {
		last = newYear(lastModelYear+1) - 1
	}
	for at := time.Unix(0, 0).In(zone); !at.IsZero() && at.Unix() <= last; {
		if _, offset := at.Zone(); spans == nil || spans[len(spans)-1][1] != int64(offset) {
			spans = append(spans, zoneSpan{at.Unix(), int64(offset)})
		}
		if _, end := at.ZoneBounds(); end.IsZero() || end.After(at) {
			at = end
		} else { // on the last day of a leap year, ZoneBounds can return the start of that day
			at = at.Add(24 * time.Hour)
		}
	}
	return spans
}

// withLaterYears repeats the changes of the model years in the later years that have the same calendar.
func withLaterYears(spans []zoneSpan) []zoneSpan {
	type calendar struct{ weekday, seconds int64 }
	calendarOf := func(year int) calendar {
		return calendar{newYear(year) / (24 * 3600) % 7, newYear(year+1) - newYear(year)}
	}
	byYear := map[int][]zoneSpan{}
	for _, span := range spans {
		if year := time.Unix(span[0], 0).UTC().Year(); year >= firstModelYear {
			byYear[year] = append(byYear[year], zoneSpan{span[0] - newYear(year), span[1]})
		}
	}
	models := map[calendar][]zoneSpan{}
	for year, changes := range byYear {
		models[calendarOf(year)] = changes
	}
	spans = spans[:len(spans):len(spans)]
	for year := lastModelYear + 1; year <= lastZoneYear && len(models) > 0; year++ {
		for _, change := range models[calendarOf(year)] {
			spans = append(spans, zoneSpan{newYear(year) + change[0], change[1]})
		}
	}
	return spans
}

// zoneOf is the inverse of describeZone. The time package builds zones only from the format of RFC 8536.
func zoneOf(spans []zoneSpan) (*time.Location, error) {
	var times, kinds, types []byte
	known := map[int64]byte{}
	for _, span := range withLaterYears(spans) {
		if _, ok := known[span[1]]; !ok {
			known[span[1]] = byte(len(known))
			types = append(binary.BigEndian.AppendUint32(types, uint32(span[1])), 0, 0)
		}
		times, kinds = binary.BigEndian.AppendUint64(times, uint64(span[0])), append(kinds, known[span[1]])
	}
	const names, reservedBytes = "SYSTEM\x00", 15
	var data []byte
	for _, counts := range [2][6]int{{}, {0, 0, 0, len(kinds), len(known), len(names)}} { // the part with 32-bit times is empty
		data = append(append(data, "TZif2"...), make([]byte, reservedBytes)...)
		for _, count := range counts {
			data = binary.BigEndian.AppendUint32(data, uint32(count))
		}
	}
	return time.LoadLocationFromTZData("SYSTEM", append(append(append(append(data, times...), kinds...), types...), names...))
}
