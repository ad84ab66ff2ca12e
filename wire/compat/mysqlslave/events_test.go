package mysqlslave

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The pattern `incidental` matches the fields that differ between two servers that log the same events: the numbers
// that they assign, and their version.
var incidental = regexp.MustCompile(`xid=\d+|table_id: \d+|file_id=\d+|Server ver: [^,]+`)

// The method `logged` runs a statement, and describes its outcome and the events that it has added to the log.
func (n *node) logged(statement string) string {
	n.t.Helper()
	var b strings.Builder
	file, offset := n.end()
	var refused *mysqld.Error
	switch answer, err := n.Ask(statement); {
	case errors.As(err, &refused):
		fmt.Fprintln(&b, "error", refused.Code)
	case err != nil:
		n.t.Fatal(err)
	case answer.Warnings > 0:
		for _, w := range n.lines("SHOW WARNINGS", "%s") {
			if strings.HasPrefix(w, "Note 1592") {
				fmt.Fprintln(&b, w)
			}
		}
	}
	for _, event := range n.Query(fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %s", file, offset)) {
		fmt.Fprintf(&b, "%s %s\n", event[2], incidental.ReplaceAll(event[5], []byte("#")))
	}
	return b.String()
}

// TestEventsMatchMySQL compares the events that panda and MySQL 5.5.9 log for the statements of testdata/events.sql.
func TestEventsMatchMySQL(t *testing.T) {
	script, err := os.ReadFile("testdata/events.sql")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "rows.txt")
	if err := os.WriteFile(file, []byte("1\t2\n3\t4\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	options := []string{"--log-bin=log", "--skip-grant-tables=0"}
	original, panda := start(t, mysqld.Start, 1, options...), start(t, mysqld.StartPanda, 1, options...)
	for _, format := range []string{"STATEMENT", "MIXED", "ROW"} {
		for _, n := range []*node{original, panda} {
			n.Must("DROP DATABASE IF EXISTS test; CREATE DATABASE test; USE test; SET binlog_format = %s; RESET MASTER", format)
		}
		for line := range strings.Lines(strings.ReplaceAll(string(script), "{file}", file)) {
			if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
				continue
			}
			want, have := original.logged(line), panda.logged(line)
			if strings.HasPrefix(line, "XA COMMIT") { // panda's recovery needs the XID event
				want = strings.Replace(want, "Query COMMIT", "Xid COMMIT /* # */", 1)
			}
			if format == "MIXED" && strings.HasPrefix(line, "XA COMMIT") { // a branch may be committed after a restart
				want = "Query BEGIN\nTable_map # (test.i)\nWrite_rows # flags: STMT_END_F\nXid COMMIT /* # */\n"
			}
			if format == "MIXED" && strings.HasPrefix(line, "CALL fill(") { // logging the statement as text would turn the procedure's DATE variable into a string
				want = "Query BEGIN\nTable_map # (test.i)\nWrite_rows # flags: STMT_END_F\nXid COMMIT /* # */\n"
			}
			if format == "STATEMENT" && strings.HasPrefix(line, "CALL fill(") { // panda also logs that variable's type
				const bindings = "User var @`panda_bindings`=_binary 0x0074B401016401640680808080808493CC01000001640E0A1F003F0500000040 COLLATE binary\n"
				want = strings.Replace(want, "Query use", bindings+"Query use", 1)
			}
			if have != want {
				t.Errorf("%s: %s\nMySQL:\n%spanda:\n%s", format, line, want, have)
			}
		}
	}
}
