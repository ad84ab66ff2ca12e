package binlog

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
)

// History returns the server's GTIDs.
func (l *Log) History() *History { return l.options.History }

// End returns the published end of the log, and the IDs that are executed at exactly that position.
func (l *Log) End() (disk.LogPosition, gtid.Set) {
	l.publishing.Lock()
	defer l.publishing.Unlock()
	return l.files.End(), l.History().Executed()
}

// PublishEvents makes the batch's events and GTIDs visible. The caller is in the pipeline.
func (l *Log) PublishEvents() {
	l.sealEvents()
	l.publishSealed()
}

func (l *Log) sealEvents() {
	l.sealNumbers(true)
	l.files.Seal()
}

func (l *Log) publishSealed() {
	l.publishing.Lock()
	defer l.publishing.Unlock()
	if l.IsNewer() {
		l.History().publishSealed()
	}
	l.files.PublishSealed()
}

// LoggedGTIDs returns the IDs that the files have, or had before a purge.
func (l *Log) LoggedGTIDs() gtid.Set {
	logged, _ := l.History().sets()
	return logged
}

// PreviousGTIDs returns the IDs that were logged before a file. It fails for a file in 5.5's format.
func (l *Log) PreviousGTIDs(name string) (gtid.Set, error) {
	r, err := NewReader(l.files, name)
	if err != nil {
		return gtid.Set{}, err
	}
	defer r.Close()
	return r.previousGTIDs()
}

// previousGTIDs reads the first two events.
func (r *Reader) previousGTIDs() (none gtid.Set, err error) {
	if _, err = r.Next(); err != nil {
		return none, err
	}
	event, err := r.Next()
	if err != nil {
		return none, err
	}
	if TypeOfEvent(event) != PreviousGTIDsEvent {
		return none, ErrCorrupt
	}
	return ParsePreviousGTIDs(event)
}

// PurgedGTIDs returns gtid_purged: the executed IDs that are in none of the files.
func (l *Log) PurgedGTIDs() gtid.Set {
	logged, stored := l.History().sets()
	executed := logged.Union(stored)
	if executed.IsEmpty() {
		return executed
	}
	for _, name := range l.files.Names() {
		if previous, err := l.PreviousGTIDs(name); err == nil {
			return executed.Subtract(logged.Subtract(previous))
		}
	}
	return executed
}

// AddPurged durably marks IDs as executed without logging them. The callback chooses them between two commits.
func (l *Log) AddPurged(choose func() (gtid.Set, error)) error {
	if l.sequencer != nil {
		return l.sequencer.AddPurged(choose)
	}
	return l.options.Commits.Pause(func(func(disk.LogPosition) error) error {
		more, err := choose()
		if err != nil {
			return err
		}
		return l.History().Add(more)
	})
}

// recoverGTIDs reads the logged IDs from the last file, which has only committed groups by now. IDs that damage hides
// count as purged, because the store got them when the file was closed.
func (l *Log) recoverGTIDs() error {
	files := l.files.Names()
	if !l.IsNewer() || len(files) == 0 {
		return nil
	}
	r, err := NewReader(l.files, files[len(files)-1])
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, logfiles.ErrBadMagic) {
		return nil
	} else if err != nil {
		return err
	}
	defer r.Close()
	previous, err := r.previousGTIDs()
	logged := gtid.Accumulate(previous)
	for err == nil {
		var event []byte
		if event, err = r.Next(); err == nil && TypeOfEvent(event) == GTIDEvent {
			var g GTID
			if g, err = ParseGTID(event); err == nil {
				logged.Add(g.ID)
			}
		}
	}
	if !isDamage(err) {
		return err
	}
	_, stored := l.History().sets()
	l.History().replace(logged.Set(), stored)
	return nil
}

// lostGTIDs reports whether the file that was active at a crash is gone or unreadable. Only that file had its IDs.
func (l *Log) lostGTIDs() bool {
	active := l.History().continuedIn
	return active != "" && l.options.Settings().AssignsGTIDs && !slices.ContainsFunc(l.files.Names(), func(name string) bool {
		if (disk.LogPosition{File: name}).Compare(disk.LogPosition{File: active}) < 0 {
			return false
		}
		_, err := l.PreviousGTIDs(name)
		return err == nil
	})
}

// storeGTIDs copies the logged IDs to the store, so that they outlast the files. The parameter `active` is empty if the log
// has ended. The pipeline is paused.
func (l *Log) storeGTIDs(active string) {
	if err := l.History().continueIn(active); err != nil {
		l.options.Warn(err.Error())
	}
}

// incident returns a group that stops slaves. Its GTID has a source of its own: a slave may have received transactions
// that the log has lost, and would skip a group that gets one of their numbers.
func (l *Log) incident(message string) *Group {
	g := &Group{Head: AppendIncident(nil, l.Header(), message)}
	switch settings := l.options.Settings(); {
	case !settings.AssignsGTIDs:
	case message == lostCommitsMessage: // as a slave, this server must not ask for those transactions again
		g.GTID = gtid.NewLossMark(settings.Source)
	default:
		g.GTID = gtid.ID{Source: gtid.NewUUID(), Number: 1}
	}
	return g
}
