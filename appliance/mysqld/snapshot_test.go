package mysqld

import (
	"log/slog"
	"os"
	"strings"
	"testing"
)

func TestSnapshotWaitsForACopyOfTheReplica(t *testing.T) {
	m, err := open(withInitFile(t, ""), nil, slog.New(slog.DiscardHandler), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	other, err := m.dir.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	s, err := m.Snapshot(t.Context(), 0, false, func() {}, func(cause string) error {
		if !strings.Contains(cause, "copied") {
			t.Errorf("waiting for %s", cause)
		}
		if err := m.engine.runAlone([]byte("SET lock_wait_timeout = 1; CREATE DATABASE d")); err != nil {
			t.Errorf("a write during the wait: %v", err)
		}
		return other.Close()
	})
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
}

// A node gives up a directory without tables when it joins a cluster.
func TestUnlistableDirectoryMayHaveTables(t *testing.T) {
	m, err := open(withInitFile(t, ""), nil, slog.New(slog.DiscardHandler), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	if m.HasUserTables() {
		t.Error("a new directory has tables")
	}
	dir := m.DataDir()
	if err := os.Rename(dir, dir+".away"); err != nil {
		t.Fatal(err)
	}
	defer os.Rename(dir+".away", dir)
	if !m.HasUserTables() {
		t.Error("a directory that cannot be listed counts as empty")
	}
}
