package config

import (
	"strings"
	"testing"
	"time"
)

// TestPersistOptions checks that the options of -o match panda serve's settings and defaults.
func TestPersistOptions(t *testing.T) {
	want := Persist{Mode: "off", Fsync: "everysec", Folder: "panda-data", SnapshotEvery: 5 * time.Minute, SnapshotBytes: 256 << 20}
	if got := parse(t, "").Persist; got != want || got.On() {
		t.Errorf("%+v, want %+v", got, want)
	}
	want.Mode, want.Fsync, want.Folder = "log", "always", "/var/lib/panda"
	if got := parse(t, "-o panda_persist=log,panda_fsync=always,panda_data=/var/lib/panda").Persist; got != want || !got.On() {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := parse(t, "-o panda_persist=snapshot -e /dev/shm/memory").Persist; got.Mode != "snapshot" {
		t.Errorf("%+v", got)
	}
	wantExit(t, "-o panda_persist=yes", ExitUsage, `panda: panda_persist: "yes" is not one of off, snapshot, log`)
	wantExit(t, "-o panda_persist=log,panda_fsync=1s", ExitUsage, `panda: panda_fsync: "1s" is not one of always, everysec, no`)
	wantExit(t, "-o panda_fsync=always", ExitUsage, "panda: -o panda_fsync requires -o panda_persist=log or panda_persist=snapshot")
	wantExit(t, "-o panda_persist=off,panda_data=/x", ExitUsage, "panda: -o panda_data requires -o panda_persist=log or panda_persist=snapshot")
	wantExit(t, "-U 11211 -o panda_persist=log,panda_fsync=always", ExitUsage, "panda: -o panda_fsync=always delays replies, which -U does not support; one of them must be off")
	parse(t, "-U 11211 -o panda_persist=log")
	parse(t, "-o panda_persist=off")
}

// TestFolderIsUsed checks that naming a data folder turns persistence on, unless persist.mode says otherwise.
func TestFolderIsUsed(t *testing.T) {
	if got := parse(t, "-o panda_data=/x").Persist; got.Mode != "log" || got.Folder != "/x" {
		t.Errorf("-o panda_data=/x: %+v", got)
	}
	for text, want := range map[string]struct {
		mode    string
		ignored string
	}{
		"persist.folder = \"/x\"":                                 {mode: "log"},
		"persist.folder = \"/x\"\npersist.mode = \"snapshot\"":    {mode: "snapshot"},
		"persist.folder = \"/x\"\npersist.mode = \"off\"":         {mode: "off", ignored: "persist.folder"},
		"persist.fsync = \"always\"":                              {mode: "off", ignored: "persist.fsync"},
		"persist.folder = \"panda-data\"\npersist.mode = \"off\"": {mode: "off"},
		"": {mode: "off"},
	} {
		c, exit := read(text)
		warnings := strings.Join(c.Warnings, "\n")
		if exit != nil || c.Persist.Mode != want.mode || (warnings != "") != (want.ignored != "") || !strings.HasPrefix(warnings, want.ignored) {
			t.Errorf("%q: mode %s, warnings %q, %v", text, c.Persist.Mode, warnings, exit)
		}
	}
	c, exit := read("", Override{"--persist", "persist.mode", "off"}, Override{"--data", "persist.folder", "panda-data"})
	if exit != nil || c.Persist.On() || len(c.Warnings) != 1 {
		t.Errorf("--persist off --data panda-data: %+v, %q, %v", c.Persist, c.Warnings, exit)
	}
}
