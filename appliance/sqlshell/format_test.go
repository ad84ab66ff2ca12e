package sqlshell

import (
	"bufio"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// TestColumnNamesAreEscaped checks that column names are escaped, since the table's creator controls them.
func TestColumnNamesAreEscaped(t *testing.T) {
	for _, f := range []format{&tableFormat{}, &uprightFormat{}} {
		var out strings.Builder
		w := bufio.NewWriter(&out)
		f.begin(w, []client.Column{{Name: "a\x1b[2J"}})
		f.row(w, [][]byte{[]byte("b\x1b[2J")})
		f.end(w)
		w.Flush()
		if strings.Contains(out.String(), "\x1b") || strings.Count(out.String(), `\x1b[2J`) != 2 {
			t.Errorf("%q", out.String())
		}
	}
}
