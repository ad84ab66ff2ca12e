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
	Gaps      uint64 `json:"gaps"` // gaps in a log since the start
}

func (p *Report) archiveProblems() {
	for _, a := range p.Archive {
		if a.Failure != "" {
			p.problem("archive_"+a.Part, critical, "Changes since the failure cannot be restored. Archiving resumes automatically once the cause is removed.",
				"Archiving of the %s is failing: %s", a.Part, a.Failure)
		}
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
