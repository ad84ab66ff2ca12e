package mysqld

import (
	"strings"
	"testing"
)

func TestBinlogDoDBWithoutDefaultDatabase(t *testing.T) {
	for version, want := range map[string]bool{"5.5": false, "8.4": true} {
		s := startWith(t, "--no-defaults", "--datadir="+t.TempDir(), "--panda-mysql-version="+version, "--log-bin=bin", "--binlog-do-db=d")
		s.expect("root", "CREATE DATABASE d; CREATE DATABASE other; CREATE TABLE d.qualified (n INT); USE other; CREATE TABLE d.omitted (n INT)", "")
		if events := s.ask("root", "SHOW BINLOG EVENTS"); strings.Contains(events, "qualified") != want || strings.Contains(events, "omitted") {
			t.Errorf("%s: %s", version, events)
		}
	}
}
