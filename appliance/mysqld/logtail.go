package mysqld

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/sql"
)

// tailBytesMax roughly limits the data that one call of LogTail.Read delivers, so that an archive stores its progress
// often.
const tailBytesMax = 16 << 20

// unloggedPause is the period after an unlogged change (for example, with sql_log_bin = 0) during which more such
// changes are expected.
const unloggedPause = 2 * time.Second

// ErrLogGap means that a copy of a binary log can never be continued from the server's log.
var ErrLogGap = errors.New("the binary log does not continue from where the archive ends")

// damagedLogAdvice is appended to errors about a damaged log file. Every new backup begins in the active file.
const damagedLogAdvice = "; if that is the active file of the binary log, run FLUSH BINARY LOGS"

// A LogCursor says how much of a binary log was copied, and identifies that log.
type LogCursor struct {
	Next Position `json:"next"` // zero: the log's very beginning
	// Mark is the result of MarkOfLog at the position Marked, or empty.
	Marked Position `json:"marked"`
	Mark   string   `json:"mark"`
	// Inexact means that an exact restore is not possible, according to a note that the server logged before position Next.
	Inexact bool `json:"inexact,omitempty"`
}

// A LogTail reads a shard's binary log for an archive. Until the LogTail is closed, the server keeps the last cursor's
// file and all later files.
type LogTail struct {
	server   *Server
	settings string
	hold     *logfiles.Reader
	// EventStates are the states of the scheduled events, as of the end of the log that the last Read saw.
	EventStates []sql.EventState
}

// TailLog returns a LogTail for the node's own server, or for its replica of a shard. `settings` is the digest of the
// settings in the base backup.
func (s *Service) TailLog(shard int, settings string) (*LogTail, error) {
	m := s.server(shard)
	switch {
	case m == nil:
		return nil, fmt.Errorf("the node does not have shard %d at the moment", shard)
	case m.engine.BinaryLog() == nil:
		return nil, errors.New("the binary log is not open")
	}
	return &LogTail{server: m, settings: settings}, nil
}

// Read passes the events after a cursor to the callback `write`, with the name of their file. A file's first piece is
// its magic number. The result `complete` means that the events include every commit that was acknowledged before the
// call.
func (t *LogTail) Read(ctx context.Context, from LogCursor, write func(file string, data []byte) error) (next LogCursor, complete bool, err error) {
	m := t.server
	if m.closed.Load() {
		return from, false, errors.New("the data directory was closed")
	}
	if err := m.catchUp(ctx); err != nil {
		return from, false, err
	}
	files := m.engine.BinaryLog().Files()
	r, err := t.open(files, from)
	if err != nil {
		return from, false, err
	}
	defer r.Close()
	end := Position(files.End())
	t.EventStates = m.engine.EventStates()                                         // read after the log's end position, so that a scheduled event whose changes are copied counts as executed
	if m.sharers.Load() == 0 && m.engine.ReplaySettings().Digest() != t.settings { // a cluster logs only rows
		return from, false, fmt.Errorf("%w: the server's options have changed", ErrLogGap)
	}
	next = from
	if next.Inexact, err = copyEvents(files, r, from, end, write); err != nil {
		return from, false, err
	}
	if next.Next = Position(r.Position()); next.Next != from.Next && (next.Next.File != from.Marked.File || next.Next.Offset > from.Marked.Offset) {
		next.Marked = next.Next
		next.Mark, err = MarkOfLog(filepath.Join(m.binlogDir(), next.Marked.File), next.Marked.Offset)
	}
	return next, next.Next == end, err
}

// IsUnlogging reports whether tables have changed without being logged in the last few seconds, so that a new copy would
// probably be outdated at once.
func (t *LogTail) IsUnlogging() bool {
	return time.Since(t.server.engine.LastUnloggedChange()) < unloggedPause
}

// catchUp waits until a replica has all acknowledged commits.
func (m *Server) catchUp(ctx context.Context) error {
	if m.sharers.Load() == 0 {
		return nil
	}
	session, err := m.connectForBackup(func() {})
	if err != nil {
		return err
	}
	defer session.Close()
	if err := session.Run([]byte("SHOW MASTER STATUS"), nowhere{}); err != nil {
		return withoutStaleReadsAdvice(err)
	}
	return ctx.Err()
}

// open validates a cursor, moves the purge hold to it, and returns a Reader at that position.
func (t *LogTail) open(files *logfiles.Set, from LogCursor) (*logfiles.Reader, error) {
	if t.hold != nil && errors.Is(t.hold.MoveTo(logfiles.FirstOffset), logfiles.ErrReset) { // the mark cannot detect a reset if the log was empty
		return nil, fmt.Errorf("%w: RESET MASTER has removed it", ErrLogGap)
	}
	offset := max(from.Next.Offset, logfiles.FirstOffset)
	hold, err := files.NewReader(from.Next.File, offset)
	if errors.Is(err, logfiles.ErrNotInIndex) || errors.Is(err, logfiles.ErrBadOffset) || errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: it no longer has %s, as after a restore, a purge, a reset or a crash", ErrLogGap, from.Next)
	} else if errors.Is(err, logfiles.ErrBadMagic) {
		return nil, fmt.Errorf("%w: %s: %w%s", ErrLogGap, from.Next.File, err, damagedLogAdvice)
	} else if err != nil {
		return nil, err
	}
	t.Close()
	t.hold = hold
	name := hold.Position().File
	if from.Next.File == "" && !strings.HasSuffix(name, ".000001") {
		return nil, fmt.Errorf("%w: the files before %s were purged", ErrLogGap, name)
	}
	if from.Mark != "" {
		mark, err := MarkOfLog(filepath.Join(t.server.binlogDir(), from.Marked.File), from.Marked.Offset)
		if _, unreadable := errors.AsType[*fs.PathError](err); unreadable && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		} else if mark != from.Mark {
			return nil, fmt.Errorf("%w: the events before %s have changed, for example because of RESET MASTER or a restore", ErrLogGap, from.Marked)
		}
	}
	return files.NewReader(name, offset)
}

// copyEvents reads events until it reaches the position `end` or has read about tailBytesMax. It returns the value for
// LogCursor.Inexact.
func copyEvents(files *logfiles.Set, r *logfiles.Reader, from LogCursor, end Position, write func(string, []byte) error) (inexact bool, _ error) {
	inexact = from.Inexact
	sums := logChecksums{files: files}
	defer sums.close()
	atStart, ended := from.Next.Offset == 0, false // of a file
	for sent := 0; Position(r.Position()) != end && (sent < tailBytesMax || ended || atStart); {
		at := r.Position()
		if atStart {
			if err := write(at.File, []byte(binlog.Magic)); err != nil {
				return false, err
			}
		}
		event, err := r.Next()
		switch atStart = false; {
		case err == io.EOF && ended:
			if atStart, ended, err = true, false, r.NextFile(); err == nil {
				continue
			}
			fallthrough
		case err == io.EOF, errors.Is(err, logfiles.ErrTruncated), errors.Is(err, logfiles.ErrBogus), errors.Is(err, logfiles.ErrTooLarge), errors.Is(err, logfiles.ErrReset):
			return false, fmt.Errorf("%w: it ends unexpectedly at %s: %w%s", ErrLogGap, Position(at), err, damagedLogAdvice)
		case err != nil:
			return false, err
		}
		h, err := binlog.ParseHeader(event)
		afterBackup := at.File != from.Marked.File || at.Offset >= from.Marked.Offset
		if afterBackup || at.Offset == logfiles.FirstOffset { // a restore skips the other events
			if err := sums.verify(Position(at), len(event)); err != nil {
				return false, err
			}
		}
		switch ended = h.Type == binlog.RotateEvent || h.Type == binlog.StopEvent; {
		case err != nil || h.End != uint32(r.Position().Offset):
			return false, fmt.Errorf("%w: the event at %s is damaged%s", ErrLogGap, Position(at), damagedLogAdvice)
		case afterBackup && lacksChanges(h, event):
			return false, fmt.Errorf("%w: it lacks changes at %s, as after a power failure, a run without the log, or a return to an older data directory", ErrLogGap, Position(at))
		case afterBackup && sql.ReplayNote(h, event) != "":
			inexact = true
		case h.Type == binlog.FormatEvent:
			binlog.SetFlags(event, h.Flags&^binlog.FlagInUse)
		}
		if err := write(at.File, event); err != nil {
			return false, err
		}
		sent += len(event)
	}
	return inexact, nil
}

// logChecksums verifies the events of consecutive files.
type logChecksums struct {
	files    *logfiles.Set
	name     string
	verifier *logfiles.Verifier
}

func (c *logChecksums) verify(at Position, size int) (err error) {
	if at.File != c.name {
		c.close()
		if c.verifier, err = c.files.NewVerifier(at.File); err != nil {
			return err
		}
		c.name = at.File
	}
	if err = c.verifier.Verify(at.Offset, at.Offset+uint64(size)); errors.Is(err, logfiles.ErrChecksum) {
		return fmt.Errorf("%w: %s: %w%s", ErrLogGap, at.File, err, damagedLogAdvice)
	}
	return err
}

func (c *logChecksums) close() { c.verifier.Close() }

// lacksChanges reports whether an event indicates that the log is missing changes to the tables.
func lacksChanges(h binlog.Header, event []byte) bool {
	if h.Type != binlog.FormatEvent {
		return h.Type == binlog.IncidentEvent
	}
	format, _ := binlog.ParseFormat(event) // a restore reports damage
	return format.Origin.Unlogged || format.IsForeign()
}

// Close lets the server purge the files again.
func (t *LogTail) Close() {
	if t.hold != nil {
		t.hold.Close()
		t.hold = nil
	}
}
