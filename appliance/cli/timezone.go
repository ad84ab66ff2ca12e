package cli

import (
	"os"
	"strings"
	"time"
)

// applyPOSIXZone sets the local time zone from a TZ value such as GMT-3 or CET-1CEST,M3.5.0,M10.5.0/3, as the C library
// does for mysqld. Go knows only the names of zone files, and would silently use UTC.
func applyPOSIXZone() {
	if zone := posixZone(os.Getenv("TZ")); zone != nil {
		time.Local = zone
	}
}

// posixZone parses a POSIX TZ rule. It returns nil if the rule has no offset or is the name of a zone.
func posixZone(rule string) *time.Location {
	rule = strings.TrimPrefix(rule, ":")
	if _, err := time.LoadLocation(rule); err == nil || !strings.ContainsAny(rule, "0123456789") || rule[0] == '/' {
		return nil
	}
	// Build a zone file (RFC 8536) that has no transitions and has the rule as its footer. The data block has one zone
	// type, and is repeated for each format version.
	block := "TZif2" + strings.Repeat("\x00", 15+4*4) + "\x00\x00\x00\x01\x00\x00\x00\x04" + "\x00\x00\x00\x00\x00\x00UTC\x00"
	zone, _ := time.LoadLocationFromTZData("Local", []byte(block+block+"\n"+rule+"\n"))
	return zone
}
