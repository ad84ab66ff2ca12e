package cli

import (
	"testing"
	"time"
)

func TestPOSIXZone(t *testing.T) {
	july := time.Date(2020, 7, 1, 12, 0, 0, 0, time.UTC)
	for rule, hour := range map[string]int{"GMT-3": 15, ":GMT-3": 15, "CET-1CEST,M3.5.0,M10.5.0/3": 14} {
		if zone := posixZone(rule); zone == nil || july.In(zone).Hour() != hour {
			t.Errorf("%s: %v", rule, zone)
		}
	}
	for _, name := range []string{"", "UTC", "Etc/GMT-3", ":/etc/localtime", ":/zones/GMT-3", ":"} {
		if posixZone(name) != nil {
			t.Errorf("%q is accepted as a POSIX TZ rule", name)
		}
	}
}
