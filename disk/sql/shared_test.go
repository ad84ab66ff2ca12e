package sql_test

import (
	"slices"
	"testing"
)

// A node that lacks the cluster's time zone must say so, even if it learns of the zone before its log is set.
func TestUnappliedVariableIsLogged(t *testing.T) {
	server := routedServer(t)
	apply := func(zone string) {
		t.Helper()
		if err := server.ApplyShared([]byte("\x01\x09time_zone\x00\x06" + zone + "\x00")); err != nil {
			t.Fatal(err)
		}
	}
	var logged []string
	apply("No/One")
	server.LogUnappliedVariables(func(name string) { logged = append(logged, name) })
	apply("+01:00")
	apply("No/Two")
	if !slices.Equal(logged, []string{"time_zone", "time_zone"}) {
		t.Errorf("logged: %v", logged)
	}
}
