package sqltest

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Output renders results as text: a line of column names, one line per row, or the number of affected rows.
type Output struct {
	strings.Builder
	columns []results.Column
	session *sql.Session
}

func (o *Output) Columns(columns []results.Column) error {
	o.columns = columns
	for i, c := range columns {
		o.cell(i, c.Name)
	}
	o.WriteByte('\n')
	return nil
}

func (o *Output) cell(i int, text string) {
	if i > 0 {
		o.WriteByte('|')
	}
	o.WriteString(text)
}

func (o *Output) Row(row []values.Value) error {
	for i := range row {
		if row[i].IsNull() {
			o.cell(i, "NULL")
		} else {
			o.cell(i, string(o.format(&row[i], &o.columns[i].Type)))
		}
	}
	o.WriteByte('\n')
	return nil
}

// format returns a value in the client's result character set.
func (o *Output) format(v *values.Value, t *values.Type) []byte {
	b := values.AppendText(nil, v, t)
	results := o.session.Results()
	if results == 0 || t.Collation == collation.Binary || t.Class() != values.ClassString {
		return b
	}
	turned, _ := values.ConvertCharset(nil, b, t.Collation, results)
	return turned
}

func (o *Output) End(s *results.Status) error {
	if o.columns == nil && s.Affected > 0 {
		fmt.Fprintf(o, "%d affected\n", s.Affected)
	}
	o.columns = nil
	return nil
}

func (o *Output) File(string, func([]byte) error) error { return fmt.Errorf("there is no file") }

// Run executes statements and returns their results as text. An error is the last line.
func Run(s *sql.Session, text string) string {
	o := &Output{session: s}
	if err := s.Run([]byte(text), o); err != nil {
		fmt.Fprintf(o, "ERROR %v\n", err)
	}
	return o.String()
}

// Connect opens a server on an empty Directory, and a session in the database `test`.
func Connect() (*sql.Session, error) {
	server, err := sql.Open(New())
	if err != nil {
		return nil, err
	}
	return server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Schema: "test", Collation: 33, MultiStatements: true}, func() {})
}
