package sql

import (
	"encoding/json"
	"math"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/personality"
)

func TestDescribedZoneHasTheSameOffsets(t *testing.T) {
	// A zone of the embedded database lists few changes, and leaves the later ones to its rule. This one has only the rule.
	header := "TZif2" + string(make([]byte, 15+3*4)) + "\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x04"
	const rest = "\x00\x00\x00\x00\x0e\x10\x00\x00CET\x00"
	ruled, err := time.LoadLocationFromTZData("rule", []byte(header+string(make([]byte, 4))+rest[1:]+header+string(make([]byte, 8))+rest[1:]+"\nCET-1CEST,M3.5.0,M10.5.0/3\n"))
	if err != nil {
		t.Fatal(err)
	}
	zones := []*time.Location{time.UTC, time.FixedZone("", -3600), ruled}
	for _, name := range []string{"America/New_York", "Australia/Lord_Howe", "Asia/Jerusalem", "Africa/Casablanca", "Asia/Kolkata"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		zones = append(zones, zone)
	}
	if _, offset := time.Date(2050, 7, 1, 0, 0, 0, 0, ruled).Zone(); offset != 7200 {
		t.Fatalf("the zone's rule gives the offset %d", offset)
	}
	for _, zone := range zones {
		for p, last := range map[personality.Personality]int64{personality.MySQL55: math.MaxInt32, personality.MySQL84: newYear(lastZoneYear + 1)} {
			spans := describeZone(zone, p)
			if text, _ := json.Marshal(spans); p == personality.MySQL55 && json.Unmarshal(text, new([][2]int32)) != nil {
				t.Errorf("release 1.0.0-rc1 cannot read the description of %s", zone)
			}
			described, err := zoneOf(spans)
			if err != nil {
				t.Fatal(err)
			}
			for at := int64(0); at < last; at += 5*24*3600 + 1801 {
				_, got := time.Unix(at, 0).In(described).Zone()
				if _, want := time.Unix(at, 0).In(zone).Zone(); got != want {
					t.Fatalf("%s at %s: the offset is %d, want %d", zone, time.Unix(at, 0).UTC(), got, want)
				}
			}
		}
	}
}
