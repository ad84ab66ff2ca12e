package persist

import (
	"bytes"
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A HistoryReader receives the content of a data folder. The records are borrowed, and may be overwritten.
type HistoryReader interface {
	// Snapshot receives some records of the snapshot.
	Snapshot(records []byte) error
	// Changes receives whole groups of the log, in order. The time `closed` is zero if an earlier release wrote the
	// groups.
	Changes(closed time.Time, records []byte) error
}

// A History describes what ReadHistory has read.
type History struct {
	// From is the time at which the snapshot was completed. The snapshot is consistent only after all changes up to
	// that time have been applied.
	From time.Time
	Last record.Group // the reader received this group and all earlier ones
}

var errEnoughRead = errors.New("the rest of the log is not wanted")

// ReadHistory reads the newest snapshot, and the log up to the group that is open now, while the keyspace is in use.
// It fails if another snapshot replaces those files meanwhile. The keyspace must have a log.
func (k *Keyspace) ReadHistory(r HistoryReader) (h History, err error) {
	name, _, found, err := snapshot.Newest(k.disk, ".")
	if err != nil {
		return h, err
	}
	h.Last = k.stream.Open() // at or after the snapshot's last group
	if err := k.Sync(); err != nil {
		return h, err
	}
	ends := &snapshot.Trailer{}
	if found {
		if ends, err = snapshot.Read(k.disk, name, snapshot.ReadOptions{}, func(b *snapshot.Batch) error { return r.Snapshot(bytes.Clone(b.Records)) }); err != nil {
			return h, err
		}
		h.From = time.UnixMilli(ends.CreatedMS + 1)
	}
	var parts effectlog.Batch // collects the batches of the same groups
	pass := func() error {
		var closed time.Time
		if parts.TimeNS != 0 {
			closed = time.Unix(0, parts.TimeNS)
		}
		if parts.Group <= ends.End && closed.After(h.From) {
			h.From = closed
		}
		if h.Last = max(h.Last, parts.Group); len(parts.Records) == 0 {
			return nil
		}
		return r.Changes(closed, parts.Records)
	}
	_, err = effectlog.Read(k.disk, ".", effectlog.ReadOptions{After: ends.Begin}, func(b *effectlog.Batch) error {
		if b.Group != parts.Group {
			if b.First > h.Last {
				return errEnoughRead
			}
			if err := pass(); err != nil {
				return err
			}
			parts = effectlog.Batch{First: b.First, Group: b.Group, TimeNS: b.TimeNS, Records: parts.Records[:0]}
		}
		parts.Records = append(parts.Records, b.Records...)
		return nil
	})
	if err == nil || errors.Is(err, errEnoughRead) {
		err = pass()
	}
	if err != nil {
		return h, err
	}
	if now, _, _, err := snapshot.Newest(k.disk, "."); err != nil || now != name {
		return h, errors.Join(errors.New("a snapshot has replaced the files that were being read"), err)
	}
	return h, nil
}
