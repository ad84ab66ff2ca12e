package backup

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/binlog"
)

// checkLaterFiles refuses to stop at an event if a later file starts at an earlier time. A server starts such a file
// when its clock is set back. An archive needs no such check, because it records its own times.
func (l *logPlayer) checkLaterFiles(stop *binlog.Header, name string) error {
	if !l.log.seen.IsZero() {
		return nil
	}
	for _, next := range l.log.files[slices.Index(l.log.files, name)+1:] {
		if h, err := readFirstHeader(filepath.Join(l.log.dir, next)); err == nil && int64(h.Timestamp)+1 < int64(stop.Timestamp) {
			return l.inexact(fmt.Sprintf("the log reaches the --until time at %s, but continues with earlier times in %s; the clock may have been set back, so give --until a position instead", l.applied, next))
		}
	}
	return nil
}

func readFirstHeader(path string) (h binlog.Header, err error) {
	file, err := os.Open(path)
	if err != nil {
		return h, err
	}
	defer file.Close()
	header := make([]byte, binlog.HeaderSize)
	if _, err := file.ReadAt(header, int64(len(binlog.Magic))); err != nil {
		return h, err
	}
	return binlog.ParseHeader(header)
}

// checkLaterCommits refuses to stop at l.event if a connection's commits in the rest of its file go back to before
// the stop time. That happens after SET timestamp, or when the clock is set back. Different connections cannot be
// compared, because a commit carries the start time of its statement. A slave logs those of its master as one connection.
func (l *logPlayer) checkLaterCommits(stop *binlog.Header, end mysqld.Position) error {
	if !l.log.seen.IsZero() {
		return nil
	}
	file, err := os.Open(filepath.Join(l.log.dir, end.File))
	if err != nil {
		return err
	}
	defer file.Close()
	at := end.Offset - uint64(stop.Size)
	if _, err := file.Seek(int64(at), io.SeekStart); err != nil {
		return err
	}
	in, committed := bufio.NewReaderSize(file, copyBytes), map[uint32]uint32{} // the time of each connection's last commit
	var event []byte
	var q binlog.Query
	for known := false; l.ctx.Err() == nil; {
		h, err := readEvent(in, at, &event)
		if err != nil {
			return nil // the restore does not need the rest of the file
		}
		at += uint64(h.Size)
		commits := h.Type == binlog.XIDEvent
		if h.Type == binlog.QueryEvent {
			known = q.Parse(l.format.Trim(event)) == nil
			commits = string(q.Text) == "COMMIT"
		}
		if !commits || !known || h.ServerID != l.serverID {
			continue
		}
		if h.Timestamp < committed[q.ThreadID] && int64(h.Timestamp)+1 < l.log.time.Unix() {
			return l.inexact(fmt.Sprintf("the log reaches the --until time at %s, but continues with earlier times; "+
				"a session may have used SET timestamp, or the clock was set back, so give --until a position instead", l.applied))
		}
		committed[q.ThreadID] = h.Timestamp
	}
	return l.ctx.Err()
}
