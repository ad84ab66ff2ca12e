package applier

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

// The rewrite keeps the length of any text, and never changes a string literal.
func FuzzExecutedText(f *testing.F) {
	f.Add("/*!50600 it's */", false)
	f.Add("*/ /*M!100100 ALGORITHM=COPY */ \\", true)
	f.Fuzz(func(t *testing.T, text string, fromMariaDB bool) {
		rewrite := func(text string) (string, error) {
			s := &Statement{Query: binlog.Query{Text: []byte(text), Newer: true}, FromMariaDB: fromMariaDB}
			got, err := s.ExecutedText(func() *parser.Options { return new(parser.Options) })
			if string(s.Text) != text || err == nil && len(got) != len(text) {
				t.Fatalf("%q became %q, and the input is now %q", text, got, s.Text)
			}
			return string(got), err
		}
		_, _ = rewrite(text) // it may be invalid
		literal := "'" + strings.NewReplacer(`'`, `''`, `\`, `\\`).Replace(text) + "'"
		if got, err := rewrite("DO 1 /*!50600 , " + literal + " */"); err != nil || got != "DO 1 /*!      , "+literal+" */" {
			t.Errorf("%s: got %q, %v", literal, got, err)
		}
	})
}
