package mysqlsql

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// rightsFiles are run on one server, one after the other.
var rightsFiles = []string{"../../../disk/sql/testdata/rights.txt", "../../../disk/sql/testdata/rights-later.txt"}

// TestRights checks that the privilege test files of disk/sql agree with the privilege checks of a real MySQL server.
// With RIGHTS_RECORD=1 it writes MySQL's answers into those files.
func TestRights(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t), "--disable-skip-grant-tables")
	users := map[string]*mysqld.Conn{"root": s.Conn}
	for _, name := range rightsFiles {
		compareRights(t, s, users, name)
	}
}

func compareRights(t *testing.T, s *mysqld.Server, users map[string]*mysqld.Conn, file string) {
	written, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var heard strings.Builder
	for line := range strings.Lines(string(written)) {
		if strings.HasPrefix(line, "\t") {
			continue
		}
		heard.WriteString(line)
		user, statement, ok := strings.Cut(strings.TrimSpace(line), "> ")
		if !ok {
			continue
		}
		if users[user] == nil { // a suffix after # distinguishes the connections of one user
			name, _, _ := strings.Cut(user, "#")
			c, err := s.As(name)
			if err != nil {
				fmt.Fprintf(&heard, "\t%s\n", rightsRefusal(err))
				continue
			}
			t.Cleanup(func() { c.Close() })
			users[user] = c
		}
		fmt.Fprintf(&heard, "\t%s\n", rightsAnswer(users[user], statement))
	}
	if os.Getenv("RIGHTS_RECORD") != "" {
		if err := os.WriteFile(file, []byte(heard.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if heard.String() != string(written) {
		t.Errorf("the server's answers differ:\n%s", heard.String())
	}
}

// rightsAnswer is an error, or the rows on one line.
func rightsAnswer(c *mysqld.Conn, statement string) string {
	var rows []string
	err := c.Each(statement, func(values [][]byte) error {
		rows = append(rows, string(joined(values)))
		return nil
	})
	if err != nil {
		return rightsRefusal(err)
	}
	if strings.HasPrefix(statement, "EXPLAIN") { // the row counts are estimates
		return "ok"
	}
	return strings.ReplaceAll(strings.TrimSpace("ok "+strings.Join(rows, "; ")), "\n", " ")
}

func rightsRefusal(err error) string {
	var refused *mysqld.Error
	if errors.As(err, &refused) {
		return fmt.Sprint(refused.Code, " ", refused.Text)
	}
	return err.Error()
}

func joined(values [][]byte) (line []byte) {
	for i, v := range values {
		if i > 0 {
			line = append(line, '|')
		}
		if v == nil {
			v = []byte("NULL")
		}
		line = append(line, v...)
	}
	return line
}
