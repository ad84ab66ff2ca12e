package status

import (
	"time"

	"github.com/pandabeardb/panda/appliance/console"
)

// Archive describes the keys or the tables in a node's archive.
type Archive struct {
	Part      string `json:"part"`
	ThroughMS int64  `json:"through_ms"` // the latest time to which the data can be restored; 0: none since the start
	BackupMS  int64  `json:"backup_ms"`  // the time of the full copy whose log is being archived
	Failure   string `json:"failure,omitempty"`
	Gaps      uint64 `json:"gaps"`              // gaps in a log since the start
	Copying   bool   `json:"copying,omitempty"` // a full copy is being taken, or is due
	DiskFree  int64  `json:"disk_free,omitempty"`
	DiskLow   bool   `json:"disk_low,omitempty"`
}

func (p *Report) archiveProblems() {
	for _, a := range p.Archive {
		if a.Failure != "" {
			p.problem("archive_"+a.Part, critical, "Remove the cause; archiving then resumes automatically. Until then, new changes may not be restorable.",
				"Archiving of the %s is failing: %s", a.Part, a.Failure)
		}
	}
	if len(p.Archive) > 0 && p.Archive[0].DiskLow { // the parts share the disk
		p.problem("archive_disk", warning, "Enlarge the disk of archive.folder, or lower archive.keep.", "The archive's disk has only %s free", console.Bytes(float64(p.Archive[0].DiskFree)))
	}
}

func (p *Report) archiveTable() *console.Table {
	t := console.NewTable(console.Column{Name: "archive", Left: true}, console.Column{Name: "restores up to"}, console.Column{Name: "full copy"}, console.Column{Name: "gaps"})
	format := func(ms int64) string {
		if ms == 0 {
			return "-"
		}
		return time.UnixMilli(ms).Format(time.DateTime)
	}
	for _, a := range p.Archive {
		t.Row(a.Part, format(a.ThroughMS), format(a.BackupMS), console.Count(float64(a.Gaps)))
	}
	return t
}
