package config

import (
	"time"
)

// Archive says where and how a node keeps backups and logs for point-in-time recovery.
type Archive struct {
	Folder      string // "": none
	BackupEvery time.Duration
	Keep        time.Duration
}

var archiveSettings = []setting{
	{name: "archive.folder", kind: text, initial: "", flag: "archive", zero: "none",
		help:   "Keep backups and logs of this node or its whole cluster in this directory, for `panda restore --until`. The archive covers the tables, and the keys unless persist.mode is off. This setting implies mysql.binary_log. A relative path is resolved as for persist.folder.",
		reason: "the archive should be on another disk, which you must choose",
		set:    func(p *parser, v value) error { p.c.Archive.Folder = v.text; return nil }},
	{name: "archive.backup_every", kind: duration, initial: "1d", min: 1, max: secondsMax,
		help:   "Interval between the archive's full copies.",
		reason: "a restore then replays at most a day of changes",
		set:    func(p *parser, v value) error { p.c.Archive.BackupEvery = v.period(); return nil }},
	{name: "archive.keep", kind: duration, initial: "7d", min: 1, max: secondsMax,
		help:   "How far back a restore must be able to go. Copies and logs that are needed only for earlier times are deleted.",
		reason: "most accidents are noticed within a week",
		set:    func(p *parser, v value) error { p.c.Archive.Keep = v.period(); return nil }},
}

// finishArchive checks the archive's settings against the others.
func (p *parser) finishArchive() {
	c := &p.c
	c.MySQL.Archived = c.Archive.Folder != ""
	if c.Archive.Folder != "" && !c.Persist.On() && !c.MySQL.Enabled && c.MySQL.DataDir == "" {
		c.Warnings = append(c.Warnings, "archive.folder has nothing to archive: persist.mode is off, and MySQL is not served")
	}
}
