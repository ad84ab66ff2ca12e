package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// PersistFolder is the default data folder of `panda serve`.
const PersistFolder = "panda-data"

// Persist holds the persistence settings of the keyspace.
type Persist struct {
	Mode          string        // off, snapshot or log
	Fsync         string        // when the log is synced: always, everysec or no
	Folder        string        //
	SnapshotEvery time.Duration // the interval in mode snapshot; 0 means only on request and at shutdown
	SnapshotBytes int64         // mode log: the log size that triggers a snapshot
	Salvage       bool          // load the intact parts of damaged files
}

// On reports whether persistence is enabled.
func (p *Persist) On() bool { return p.Mode != "off" && p.Mode != "" }

// persistSettings are the settings of the section persist.
var persistSettings = []setting{
	{name: "persist.mode", kind: text, initial: "off", flag: "persist", choices: []string{"off", "snapshot", "log"},
		help:   "Persistence of keys: none, periodic snapshots, or a log of every change. See docs/durability.md.",
		reason: "a cache starts empty, as in memcached; setting persist.folder selects log",
		set:    func(p *parser, v value) error { p.c.Persist.Mode = v.text; return nil }},
	{name: "persist.fsync", kind: text, initial: "everysec", flag: "fsync", choices: []string{"always", "everysec", "no"},
		help:   "When the log is synced to disk: before each reply, every second, or when the system chooses.",
		reason: "as in Redis; a power failure loses at most a second, and killing the process loses at most 20 ms",
		set:    func(p *parser, v value) error { p.c.Persist.Fsync = v.text; return nil }},
	{name: "persist.folder", kind: text, initial: PersistFolder, flag: "data",
		help:   "The data directory for logs and snapshots, on a local disk. A relative path starts at the current directory, or at a systemd unit's StateDirectory=.",
		reason: "the default directory works without any setup",
		set:    func(p *parser, v value) error { p.c.Persist.Folder = v.text; return nil }},
	{name: "persist.snapshot_every", kind: duration, initial: "5m", min: 1, max: secondsMax, zero: "shutdown only",
		help:   "Interval between snapshots in mode snapshot, if data has changed. `panda snapshot` takes one at any time.",
		reason: "as in Redis for a busy keyspace",
		set:    func(p *parser, v value) error { p.c.Persist.SnapshotEvery = v.period(); return nil }},
	{name: "persist.snapshot_after", kind: size, initial: "256MB", min: 1 << 20, max: 1 << 50,
		help:   "In mode log, take a snapshot when the log exceeds both this size and that of the last snapshot.",
		reason: "this is one log segment, which takes a second or two to recover",
		set:    func(p *parser, v value) error { p.c.Persist.SnapshotBytes = v.n; return nil }},
	{name: "persist.salvage", kind: truth, initial: "false", flag: "salvage",
		help:   "If a log or snapshot is damaged, load its intact parts instead of refusing to start.",
		reason: "an operator should decide whether to accept data loss",
		set:    func(p *parser, v value) error { p.c.Persist.Salvage = v.truth; return nil }},
}

// persistSetting returns the persist setting with the given name.
func persistSetting(name string) *setting {
	i := slices.IndexFunc(persistSettings, func(s setting) bool { return s.name == name })
	return &persistSettings[i]
}

// persistDefaults sets the defaults for memcached's command line.
func (p *parser) persistDefaults() {
	for i := range persistSettings {
		row := &persistSettings[i]
		row.set(p, row.initialValue()) // a default is always valid
	}
}

// setPersist returns the setter for an option of -o that maps to a setting.
func setPersist(option, name string) setter {
	return func(p *parser, text string) *Exit {
		row := persistSetting(name)
		v := value{text: text}
		if len(row.choices) > 0 && !slices.Contains(row.choices, text) {
			return fail(ExitUsage, "panda: %s: %q is not one of %s", option, text, strings.Join(row.choices, ", "))
		}
		if err := row.set(p, v); err != nil {
			return fail(ExitUsage, "panda: %s: %v", option, err)
		}
		p.persistOption = option
		p.modeGiven = p.modeGiven || name == "persist.mode"
		p.folderGiven = p.folderGiven || name == "persist.folder" && text != ""
		return nil
	}
}

// finishPersistOptions is finishPersist for memcached's command line.
func (p *parser) finishPersistOptions() *Exit {
	if p.folderGiven && !p.modeGiven {
		p.c.Persist.Mode = "log" // naming a folder implies persistence
	}
	if !p.c.Persist.On() && p.persistOption != "" && p.persistOption != "panda_persist" {
		return fail(ExitUsage, "panda: -o %s requires -o panda_persist=log or panda_persist=snapshot", p.persistOption)
	}
	if err := p.finishPersist(); err != nil {
		return fail(ExitUsage, "panda: %v", err)
	}
	return nil
}

// finishPersist checks the persistence settings against the others.
func (p *parser) finishPersist() error {
	c := &p.c.Persist
	fsync, udp := "persist.fsync = always", "memcache.udp_port"
	if p.c.AsMemcached {
		fsync, udp = "-o panda_fsync=always", "-U"
	}
	switch {
	case !c.On():
		return nil
	case c.Folder == "":
		return errors.New("persist.folder is empty, but persist.mode requires a folder")
	case c.Mode == "log" && c.Fsync == "always" && p.udpPort != 0:
		return fmt.Errorf("%s delays replies, which %s does not support; one of them must be off", fsync, udp)
	}
	return nil
}
