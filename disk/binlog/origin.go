package binlog

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
)

// A format description has a fixed-size field for the server's version. The version ends at its first zero byte. The
// Origin is stored in the rest of that field.
const (
	originUnlogged = "!"
	// unloggedFolder is prefixed to the file name of the stored position once a server has run without the log.
	unloggedFolder = "unlogged/"
	// lostFolder is prefixed to that file name while an incident must be logged but the log has no room for it.
	lostFolder = "lost/"
)

// An Origin records, for a restore, the conditions under which a file was started.
type Origin struct {
	Settings string // LogOptions.Digest; empty if the server recorded no digest
	Unlogged bool   // after the previous file ended, log files were lost, or the data directory was replaced or used without the log
}

func (o Origin) appendTo(version string) string {
	if o.Settings == "" {
		return version
	}
	if version += "\x00" + o.Settings; o.Unlogged {
		version += originUnlogged
	}
	return version
}

func parseOrigin(padding []byte) (o Origin) {
	o.Settings, o.Unlogged = strings.CutSuffix(string(bytes.TrimRight(padding, "\x00")), originUnlogged)
	return o
}

// isAheadOf reports whether the log has changes after the position that the data directory has stored. If so, the
// directory is an older copy. The position moves with each new file and each commit of InnoDB.
func (l *Log) isAheadOf(stored disk.LogPosition) bool {
	files := l.files.Names()
	at := slices.Index(files, path.Base(stored.File))
	return at >= 0 && l.hasEvent(files[at], stored.Offset, XIDEvent) ||
		slices.ContainsFunc(files[at+1:], func(name string) bool { return l.hasEvent(name, logfiles.FirstOffset, QueryEvent) })
}

// reusesNameOf reports whether the next file reuses the name of a lost file: its number is not above that of the stored
// position's file. A restore could not see the loss from the files' numbers. The first file of a new log does not
// count, because it continues no earlier file.
func (l *Log) reusesNameOf(stored disk.LogPosition) bool {
	next, err := l.files.NextName()
	stored.File = path.Base(stored.File)
	return err == nil && path.Ext(next) != ".000001" && strings.HasPrefix(stored.File, strings.TrimRight(next, "0123456789")) &&
		stored.Compare(disk.LogPosition{File: next}) >= 0
}

// IsForeign reports whether another program has written the file. Such a program would not have recorded that it made
// unlogged changes.
func (f Format) IsForeign() bool { return !strings.Contains(f.ServerVersion, "panda") }

// IsFromRC1 reports whether release 1.0.0-rc1 has written the file. That release recorded no Origin. The result is
// meaningless for a relay log and for a cluster's log.
func (f Format) IsFromRC1() bool { return !f.IsForeign() && f.Origin.Settings == "" }

// hasEvent reports whether a file has an event of the given type at or after an offset. Read errors are left for a
// restore to report.
func (l *Log) hasEvent(name string, offset uint64, kind EventType) bool {
	r, err := l.files.NewReader(name, offset)
	if err != nil {
		return false
	}
	defer r.Close()
	for {
		event, err := r.Next()
		if err != nil {
			return false
		}
		if h, err := ParseHeader(event); err == nil && h.Type == kind {
			return true
		}
	}
}

// ChangeDigest reports whether `digest` differs from the digest passed to the previous call. The first call compares it
// with LogOptions.Digest.
func (l *Log) ChangeDigest(digest string) bool {
	if last := l.lastDigest.Swap(&digest); last != nil {
		return *last != digest
	}
	return l.options.Digest != digest
}

// NoteUnlogged records that a data directory which had a binary log is now used without one.
func NoteUnlogged(commits disk.CommitPipeline) error {
	stored, _, err := commits.StoredPositions()
	if err != nil || stored.File == "" || strings.HasPrefix(stored.File, unloggedFolder) {
		return err
	}
	stored.File = unloggedFolder + stored.File[strings.LastIndexByte(stored.File, '/')+1:]
	return commits.Pause(func(store func(disk.LogPosition) error) error { return store(stored) })
}
