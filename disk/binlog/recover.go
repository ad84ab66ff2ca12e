package binlog

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
)

// A tailScan is what recovery finds in a file that was not closed.
type tailScan struct {
	keep      uint64 // the end of the last group that stays
	reached   uint64 // the end of the last complete group
	discarded bool   // a group after the offset `keep` has changes that the engine's recovery did not undo
}

const lostCommitsMessage = "committed transactions are missing from the binary log after a crash"

// recover handles a last file that was not closed: it truncates the file to its committed groups, and returns the new
// end. If the log and the tables disagree, `incident` is the message that must stop the slaves; otherwise it is empty.
func (l *Log) recover(store func(disk.LogPosition) error) (crashed disk.LogPosition, incident string, err error) {
	last, err := l.files.Last()
	if last.Name == "" {
		return crashed, "", err
	}
	r, err := NewReader(l.files, last.Name)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, logfiles.ErrBadMagic) {
		l.options.Warn(fmt.Sprintf("the last binary log in the index, %s, cannot be read: %v", last.Path, err))
		return crashed, "", nil
	}
	if err != nil {
		return crashed, "", err
	}
	defer r.Close()
	format, err := r.Next()
	l.numbering.checksum = r.format.Checksum
	if isDamage(err) || err == nil && format[FlagsOffset]&FlagInUse == 0 {
		return crashed, "", nil
	}
	if err != nil {
		return crashed, "", err
	}
	stored, _, err := l.options.Commits.StoredPositions()
	if err != nil {
		return crashed, "", err
	}
	intents, err := l.readIntents()
	if err != nil {
		return crashed, "", err
	}
	known := path.Base(stored.File) == last.Name
	committed, proven := uint64(last.Size), uint64(0)
	if known {
		committed, proven = stored.Offset, stored.Offset
	}
	scan, err := scanTail(r, committed, slices.ContainsFunc(intents, func(in *Intent) bool { return len(in.Objects) > 0 }))
	if err != nil {
		return crashed, "", err
	}
	truncated, err := l.files.HadIrreversible(last.Name, scan.reached)
	if err != nil {
		return crashed, "", err
	}
	switch {
	case known && scan.reached < committed:
		incident = lostCommitsMessage
	case scan.discarded || truncated:
		incident = "non-transactional changes are missing from the binary log after a crash"
	}
	if incident != "" {
		l.options.Warn(incident + "; slaves will stop and need a new copy. sync_binlog=1 and innodb_flush_log_at_trx_commit=1 prevent this")
	}
	if scan.discarded { // the truncation removes the evidence, and this start may fail before it writes the incident
		if err := store(disk.LogPosition{File: lostFolder + last.Name, Offset: committed}); err != nil {
			return crashed, "", err
		}
	}
	if !truncated { // otherwise the checksums remain as evidence until the incident is written
		err = l.files.EndChecksumsAt(last.Name, scan.keep, proven)
	}
	if err == nil && scan.keep < uint64(last.Size) {
		l.options.Warn(fmt.Sprintf("crash recovery cuts the binary log %s from %d to %d bytes, the end of its last committed group", last.Name, last.Size, scan.keep))
		err = l.truncate(last.Name, int64(scan.keep))
	}
	return disk.LogPosition{File: last.Name, Offset: scan.keep}, incident, err
}

// closeRecovered completes the checksums of a file that was sealed at a position, and marks the file as closed.
func (l *Log) closeRecovered(at disk.LogPosition) error {
	f, err := l.files.OpenFile(at.File, 0)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err == nil {
		err = errors.Join(l.files.EndChecksumsAt(at.File, at.Offset, 0), l.files.EndChecksumsAt(at.File, uint64(size), 0), clearInUse(f))
	}
	return errors.Join(err, f.Close())
}

// seal ends a recovered file with a rotate event, so that a restore can distinguish it from a truncated copy. If the
// next file is never created, the next recovery removes the event. The event's timestamp is the time of the file's last
// write, by which time all its groups had been committed.
func (l *Log) seal(name string, written time.Time) {
	h := l.Header()
	if written.Unix() > 0 {
		h.Timestamp = uint32(written.Unix())
	}
	next, err := l.files.NextName()
	if err == nil {
		err = l.appendTo(name, AppendRotate(nil, h, next, logfiles.FirstOffset))
	}
	if err != nil {
		l.options.Warn(fmt.Sprintf("the end of the binary log %s could not be marked, so a restore cannot replay beyond it; take a new backup: %v", name, err))
	}
}

func (l *Log) appendTo(name string, event []byte) error {
	f, err := l.files.OpenFile(name, 0)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	event, _ = AppendPlaced(nil, event, uint64(size), l.HasChecksums()) // the event is whole
	if _, err = f.WriteAt(event, size); err != nil {
		return errors.Join(err, f.Truncate(size), f.Close())
	}
	return errors.Join(f.Sync(), f.Close())
}

// isDamage reports whether a reader's error is due to the content of its file.
func isDamage(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, ErrCorrupt) ||
		errors.Is(err, logfiles.ErrTruncated) || errors.Is(err, logfiles.ErrBogus) || errors.Is(err, logfiles.ErrTooLarge)
}

// scanTail reads a file up to its first damaged event, and decides which groups to keep. Beyond the offset `committed`,
// it keeps groups only up to the first one whose commit point is in InnoDB. If ddlPending is set, every statement
// outside a transaction counts as such a group.
func scanTail(r *Reader, committed uint64, ddlPending bool) (s tailScan, err error) {
	s.keep = r.Position().Offset
	s.reached = s.keep
	var q Query
	inTransaction := false
	for {
		event, err := r.Next()
		if isDamage(err) {
			return s, nil
		}
		if err != nil {
			return s, err
		}
		end := r.Position().Offset
		h, err := ParseHeader(event)
		if err != nil || h.End != uint32(end) || h.Type == QueryEvent && q.Parse(event) != nil {
			return s, nil
		}
		if h.Type == QueryEvent && end > committed && event[len(event)-1] == 0 { // the file grew, but the text was not written
			return s, nil
		}
		atomic := false
		switch {
		case h.Type == XIDEvent:
			inTransaction, atomic = false, true
		case h.Type == RotateEvent: // the next file was never created
			return s, nil
		case h.Type == IncidentEvent || h.Type == StopEvent || h.Type == PreviousGTIDsEvent:
		case h.Type != QueryEvent:
			continue
		case q.IsBegin():
			inTransaction = true
		case q.IsCommit() || q.IsRollback():
			inTransaction = false
		default:
			atomic = ddlPending
		}
		switch {
		case inTransaction:
			continue
		case s.keep == s.reached && (end <= committed || !atomic):
			s.keep = end
		case !atomic:
			s.discarded = true
		}
		s.reached = end
	}
}

func (l *Log) truncate(name string, size int64) error {
	f, err := l.files.OpenFile(name, 0)
	if err != nil {
		return err
	}
	if err = f.Truncate(size); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
