package sqlshell

import (
	"fmt"
	"regexp"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// pendingWarnings counts the last statement's warnings that have not been shown yet.
type pendingWarnings struct{ count, line int }

// readsCounters matches statements whose result would change if SHOW WARNINGS ran before them.
var readsCounters = regexp.MustCompile(`(?i)\b(row_count|found_rows)\s*\(`)

// showWarnings writes the pending warnings to Warnings; `next` is the statement that follows, or nil. Notes, such as
// that of DROP TABLE IF EXISTS, are shown only in interactive use.
func (s *Shell) showWarnings(next []byte) error {
	pending := s.pending
	s.pending = pendingWarnings{}
	if pending.count == 0 || s.Warnings == nil {
		return nil
	}
	out := &warningRows{shell: s}
	if !s.printsStatus {
		out.place = fmt.Sprintf(" at line %d", pending.line)
	}
	if readsCounters.Match(next) {
		_, err := fmt.Fprintf(s.Warnings, "%s%s\n", counted(pending.count, "warning", "or note"), out.place)
		return err
	}
	return s.conn.Run([]byte("SHOW WARNINGS"), out)
}

// warningRows writes the rows of SHOW WARNINGS.
type warningRows struct {
	shell *Shell
	place string
}

func (*warningRows) Columns([]client.Column) error { return nil }
func (*warningRows) End(client.Status) error       { return nil }

func (w *warningRows) Row(row [][]byte) error {
	if len(row) < 3 || string(row[0]) == "Note" && !w.shell.printsStatus {
		return nil
	}
	_, err := fmt.Fprintln(w.shell.Warnings, shown(fmt.Sprintf("%s %s%s: %s", row[0], row[1], w.place, row[2])))
	return err
}
