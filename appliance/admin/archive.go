package admin

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/pandabeardb/panda/appliance/status"
)

func archiveDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("panda_archive_"+name, help, []string{"part"}, nil)
}

// archiveMetrics exist for the keys and for the tables.
var archiveMetrics = []struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(*status.Archive) float64
}{
	{archiveDesc("failing", "1 if changes are not being archived, or the scheduled backup fails."), gauge, func(a *status.Archive) float64 { return truth(a.Failure != "") }},
	{archiveDesc("through_timestamp_seconds", "The latest time that can be restored; 0 if nothing has been archived since the node started."), gauge,
		func(a *status.Archive) float64 { return float64(a.ThroughMS) / 1000 }},
	{archiveDesc("backup_timestamp_seconds", "The time of the full copy from which the current log continues."), gauge, func(a *status.Archive) float64 { return float64(a.BackupMS) / 1000 }},
	{archiveDesc("disk_low", "1 if the free space on the archive's disk is below both 5 % and 10 GB."), gauge, func(a *status.Archive) float64 { return truth(a.DiskLow) }},
	{archiveDesc("gaps_total", "Times that a log had a gap, so that a new full copy was needed."), counter, func(a *status.Archive) float64 { return float64(a.Gaps) }},
}

func (s *Source) archived() []status.Archive {
	if s.Archive == nil {
		return nil
	}
	return s.Archive()
}

func addArchive(parts []status.Archive, add adder) {
	for _, m := range archiveMetrics {
		for i := range parts {
			add(m.desc, m.kind, m.value(&parts[i]), parts[i].Part)
		}
	}
}
