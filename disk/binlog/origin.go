package binlog

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/disk"
)

// A format description has a fixed-size field for the server's version, which ends at its first zero byte. The Origin
// is stored in the rest of that field.
const (
	originUnlogged = "!"
	// unloggedFolder is prefixed to the file name of the stored position once a server has run without the log.
	unloggedFolder = "unlogged/"
)

// An Origin records, for a restore, the conditions under which a file was started.
type Origin struct {
	Settings string // LogOptions.Digest; "": the server has not recorded it
	Unlogged bool   // a server without a log has used the data directory since the previous file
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

// ChangeDigest reports whether digest differs from that of the previous call. The first call compares it with
// LogOptions.Digest.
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
