package values

import (
	"fmt"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // the host may lack a time zone database

	"github.com/pandabeardb/panda/disk/personality"
)

// The range of a time zone's offset, in minutes. MySQL 8 allows one more hour on each side.
const (
	zoneOffsetMin = -(12*60 + 59)
	zoneOffsetMax = 13 * 60
)

// zonePartsMax is the maximum number of parts in a zone's name, as in posix/America/Indiana/Knox.
const zonePartsMax = 4

// ParseTimeZone accepts SYSTEM, an offset such as +01:30, or a zone name. It also returns the canonical spelling.
func ParseTimeZone(name string) (*time.Location, string, bool) { return parseTimeZone(name, 60) }

// ParseTimeZoneFor is like ParseTimeZone, but accepts only the offsets that a personality allows.
func ParseTimeZoneFor(p personality.Personality, name string) (*time.Location, string, bool) {
	if p.HasWideZoneOffsets() {
		return ParseTimeZone(name)
	}
	return parseTimeZone(name, 0)
}

func parseTimeZone(name string, extraMinutes int) (*time.Location, string, bool) {
	if strings.EqualFold(name, "SYSTEM") {
		return time.Local, "SYSTEM", true
	}
	if name == "" || strings.EqualFold(name, "Local") || path.Clean(name) != name || strings.Count(name, "/") >= zonePartsMax {
		return nil, "", false
	}
	if name[0] != '+' && name[0] != '-' {
		zone := findZone("", name)
		return zone, zone.String(), zone != nil
	}
	hours, minutes, found := strings.Cut(name[1:], ":")
	h, err := strconv.ParseUint(hours, 10, 8)
	m, err2 := strconv.ParseUint(minutes, 10, 8)
	offset := int(h)*60 + int(m)
	if name[0] == '-' {
		offset = -offset
	}
	if !found || err != nil || err2 != nil || m >= 60 || offset < zoneOffsetMin-extraMinutes || offset > zoneOffsetMax+extraMinutes {
		return nil, "", false
	}
	name = fmt.Sprintf("%c%02d:%02d", name[0], h, m)
	return time.FixedZone(name, offset*60), name, true
}

// findZone looks a zone up in the time zone database, from which MySQL's time zone tables are also loaded. MySQL
// ignores case, so each part of the name is also tried in its usual spellings.
func findZone(folder, name string) *time.Location {
	part, rest, more := strings.Cut(name, "/")
	usual := []byte(strings.ToLower(part))
	for i, c := range usual { // New_York
		if 'a' <= c && c <= 'z' && (i == 0 || usual[i-1] == '_') {
			usual[i] -= 'a' - 'A'
		}
	}
	for _, spelling := range [...]string{part, string(usual), strings.ToUpper(part)} {
		var zone *time.Location
		if more {
			zone = findZone(folder+spelling+"/", rest)
		} else {
			zone = loadZone(folder + spelling)
		}
		if zone != nil {
			return zone
		}
	}
	return nil
}

// loadedZones caches zones, so that CONVERT_TZ does not read two files for each row. It holds only names that exist.
var loadedZones sync.Map

func loadZone(name string) *time.Location {
	if zone, ok := loadedZones.Load(name); ok {
		return zone.(*time.Location)
	}
	zone, err := time.LoadLocation(name)
	if err == nil {
		loadedZones.Store(name, zone)
	}
	return zone
}

// firstOccurrence returns the earlier of the two moments that have t's wall clock time when the clocks go back.
func firstOccurrence(t time.Time) time.Time {
	start, _ := t.ZoneBounds()
	if start.IsZero() || t.Sub(start) >= 24*time.Hour {
		return t
	}
	_, offset := t.Zone()
	_, before := start.Add(-time.Second).Zone()
	if repeated := time.Duration(before-offset) * time.Second; t.Sub(start) < repeated {
		return t.Add(-repeated)
	}
	return t
}
