package sql

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/recorder"
)

// replayNote is the prefix of a comment that a server logs when its log no longer allows an exact replay.
const replayNote = "/* panda restore: "

func (s *Server) logReplayNote(text string) {
	if log := s.master.shared; log != nil && !log.Replicated {
		if err := s.logOwnStatement("", replayNote+strings.ReplaceAll(text, "*/", "* /")+" */"); err != nil {
			log.Log.ReportLostEvents(err)
		}
		_ = s.SyncBinaryLog() // the server exits if the disk fails
	}
}

// noteReplayVariable is called when a global variable was set.
func (s *Server) noteReplayVariable(name string) {
	if s.master.shared == nil || !slices.Contains(replayVariables, name) {
		return
	}
	if s.master.shared.Log.ChangeDigest(s.ReplaySettings().Digest()) {
		s.logReplayNote("SET GLOBAL has changed " + name + ", which affects later statements")
	}
}

// ReplayNote returns the reason if an event marks the log as insufficient for an exact replay. Otherwise it returns "".
func ReplayNote(h binlog.Header, event []byte) string {
	var q binlog.Query
	if h.Type != binlog.QueryEvent || q.Parse(event) != nil || !bytes.HasPrefix(q.Text, []byte(replayNote)) {
		return ""
	}
	note, _, _ := strings.Cut(string(q.Text[len(replayNote):]), " */") // a checksum may follow
	return note
}

// MayBeInexact reports whether a Replayer may refuse an event, depending on the tables. It returns true for a row
// change that is logged as text, and for a statement that may convert a MEMORY table.
func MayBeInexact(h binlog.Header, event []byte) bool {
	var q binlog.Query
	if h.Type != binlog.QueryEvent {
		return h.Type == binlog.ExecuteLoadEvent
	} else if q.Parse(event) != nil {
		return true
	} else if text := string(q.Text); text == "BEGIN" || text == "COMMIT" || bytes.HasPrefix(q.Text, []byte(replayNote)) {
		return false
	}
	statement, _, err := parser.Parse(q.Text, &parser.Options{Charset: q.ClientCharset})
	switch s := statement.(type) {
	case *ast.Insert, *ast.Update, *ast.Delete, *ast.LoadData, *ast.SelectStatement, *ast.Do:
		return true
	case *ast.CreateTable:
		if s.Query != nil {
			return true
		}
	case *ast.AlterTable:
		if s.Options.Engine != "" {
			return true
		}
	case *ast.DropTable:
		return false
	}
	return err != nil || h.Flags&binlog.FlagThreadSpecific != 0
}

// NoteNextUnloggedChange arranges for a note to be logged when the next unlogged change occurs. It is called for each
// backup, and at each start of a server that has been backed up.
func (s *Server) NoteNextUnloggedChange() {
	if log := s.master.shared; log != nil {
		log.Unlogged.ReportNext(func(reason string) {
			if s.logReplayNote(reason); log.Warn != nil {
				log.Warn(reason + "; a restore to a later time needs a new backup")
			}
		})
	}
}

// NoteUnloggedChange records that tables have changed in a way that replaying the log would not repeat.
func (s *Server) NoteUnloggedChange(reason string) {
	if log := s.master.shared; log != nil {
		log.Unlogged.Note(func() string { return reason })
	}
}

// SyncBinaryLog makes the logged events durable, whatever sync_binlog is. The server must have a log.
func (s *Server) SyncBinaryLog() error { return s.master.shared.Log.SyncPublished() }

// LastUnloggedChange returns the time of the latest unlogged change. The server must have a log.
func (s *Server) LastUnloggedChange() time.Time { return s.master.shared.Unlogged.Last() }

// runUnlogged runs DDL that is not logged. It records the unlogged change twice, because a backup may start after the
// first record but before the statement takes its locks.
func (l *sessionLog) runUnlogged(out Output, run func(Output) error) error {
	if !l.Enabled() {
		const reason = "a definition or an account" + recorder.WithoutLog
		l.session.server.NoteUnloggedChange(reason)
		defer l.session.server.NoteUnloggedChange(reason)
	}
	return run(out)
}

// AffectsLogStart reports whether a global variable must have its value before the log's first file is written.
func AffectsLogStart(name string) bool {
	return slices.Contains(replayVariables, name) || name == "gtid_mode" || name == "enforce_gtid_consistency" || name == "binlog_checksum"
}
