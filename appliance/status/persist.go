package status

import (
	"fmt"
	"time"

	"github.com/pandabeardb/panda/appliance/console"
)

// Persist is the state of a persistent keyspace.
type Persist struct {
	Mode  string `json:"mode"`            // log, snapshot
	Fsync string `json:"fsync,omitempty"` // always, everysec or no; only in mode log

	PendingBytes      int64    `json:"pending_bytes"`    // changes that are not in the log yet
	UndurableBytes    int64    `json:"undurable_bytes"`  // in the log but not synced
	UndurableEpochs   uint64   `json:"undurable_epochs"` // epochs that are closed but not yet durable
	UndurableMS       float64  `json:"undurable_ms"`     // age of the oldest write that is not durable
	Waiting           int64    `json:"waiting_connections"`
	Deferred          uint64   `json:"deferred"` // requests that were retried because the log was behind
	LogBytes          uint64   `json:"log_bytes_written"`
	Segments          int64    `json:"segments"`
	SegmentBytes      int64    `json:"segment_bytes"`
	Syncs             *Latency `json:"syncs,omitempty"`
	Waits             *Latency `json:"waits,omitempty"` // how long each group's first reply waited, with fsync always
	DiskFree          int64    `json:"disk_free"`
	DiskTotal         int64    `json:"disk_total"`
	DiskLow           bool     `json:"disk_low"`
	DiskFull          bool     `json:"disk_full"` // writes are waiting for disk space
	DiskFullTimes     uint64   `json:"disk_full_times"`
	Snapshot          Snapshot `json:"snapshot"`
	RecoverySeconds   float64  `json:"recovery_seconds"`
	RecoveredSnapshot int64    `json:"recovered_snapshot_records"`
	RecoveredLog      int64    `json:"recovered_log_records"`
}

// Snapshot is the state of a keyspace's snapshots.
type Snapshot struct {
	Running  bool    `json:"running"`
	Done     int64   `json:"done_items"` // items written by the running snapshot; the field Of holds the estimated total
	Of       int64   `json:"of_items"`
	TimeMS   int64   `json:"time_ms,omitempty"` // when the newest snapshot was taken; omitted if there is none
	Seconds  float64 `json:"seconds"`           // the newest snapshot's duration; 0 if an earlier process took it
	Bytes    int64   `json:"bytes"`
	Items    int64   `json:"items"`
	Taken    uint64  `json:"taken"` // since the start
	Failures uint64  `json:"failures"`
	Failing  bool    `json:"failing,omitempty"` // the last attempt failed
}

// Share returns the progress of the running snapshot, from 0 to 1.
func (s *Snapshot) Share() float64 {
	if !s.Running || s.Of <= 0 {
		return 0
	}
	return min(1, float64(s.Done)/float64(s.Of))
}

// PersistRates describes persistence during an interval.
type PersistRates struct {
	LogBytes float64    `json:"log_bytes"` // per second
	Syncs    float64    `json:"syncs"`     // per second
	Sync     *Quantiles `json:"sync,omitempty"`
	Wait     *Quantiles `json:"wait,omitempty"` // how long each group's first reply waited, with fsync always
}

// persist compares two readings.
func (p *Report) persist(before, now *Persist) {
	if now == nil {
		return
	}
	if before == nil {
		before = &Persist{}
	}
	syncs := now.Syncs.since(before.Syncs)
	p.Persist = now
	p.PersistRates = &PersistRates{
		LogBytes: p.per(before.LogBytes, now.LogBytes),
		Sync:     syncs.quantiles(),
		Wait:     now.Waits.since(before.Waits).quantiles(),
	}
	if syncs != nil {
		p.PersistRates.Syncs = float64(syncs.Count) / p.IntervalSeconds
	}
}

// persistTable shows the persistence mode and how far the disk is behind.
func (p *Report) persistTable() *console.Table {
	t := console.NewTable(console.Column{Name: "persist", Left: true}, console.Column{Name: "not durable"}, console.Column{Name: "for"},
		console.Column{Name: "waiting"}, console.Column{Name: "log/s"}, console.Column{Name: "syncs/s"}, console.Column{Name: "p99"},
		console.Column{Name: "log"}, console.Column{Name: "snapshot"}, console.Column{Name: "age"}, console.Column{Name: "disk free"})
	k, r := p.Persist, p.PersistRates
	if k == nil {
		return t
	}
	mode, behind, since, p99 := k.Mode, "-", "-", "-"
	if k.Fsync != "" {
		mode += ", " + k.Fsync
		behind = console.Bytes(float64(k.PendingBytes + k.UndurableBytes))
	}
	if k.UndurableMS > 0 {
		since = console.Duration(time.Duration(k.UndurableMS * float64(time.Millisecond)))
	}
	if r.Sync != nil {
		p99 = console.Duration(time.Duration(r.Sync.P99))
	}
	t.Row(mode, behind, since, console.Count(float64(k.Waiting)), console.Bytes(r.LogBytes), console.Count(r.Syncs), p99,
		console.Bytes(float64(k.SegmentBytes)), p.snapshotCell(), p.snapshotAge(), console.Bytes(float64(k.DiskFree)))
	return t
}

// snapshotCell describes the newest snapshot, or the progress of the running one.
func (p *Report) snapshotCell() string {
	s := &p.Persist.Snapshot
	switch {
	case s.Running:
		return fmt.Sprintf("%.0f %%", 100*s.Share())
	case s.TimeMS == 0:
		return "none"
	}
	return console.Bytes(float64(s.Bytes))
}

func (p *Report) snapshotAge() string {
	if p.Persist.Snapshot.TimeMS == 0 {
		return "-"
	}
	return console.Span(max(0, p.TimeMS-p.Persist.Snapshot.TimeMS) / 1000)
}
