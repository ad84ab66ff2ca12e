package sqlshell

import (
	"io"
	"slices"
	"strings"
	"testing"
)

func TestFormsOfDelimiter(t *testing.T) {
	for line, want := range map[string]string{
		"DELIMITER //": "//", "DELIMITER\t//": "//", "delimiter \t $$\t-- why": "$$", `DELIMITER "$$"`: "$$", "DELIMITER ';;' ": ";;", `DELIMITER ''`: "''",
		`DELIMITER 'end here'`: "end here", "DELIMITER `a\tb` -- `why`": "a\tb", `DELIMITER "a b`: `"a`,
	} {
		shell := New(nil, io.Discard, "table")
		if done, err := shell.order(line + "\n"); !done || err != nil || shell.parts.delimiter != want {
			t.Errorf("%q: the delimiter is %q, %v", line, shell.parts.delimiter, err)
		}
	}
}

// mysqldump writes views, triggers and events within executable comments.
func TestExecutableCommentsHoldSQL(t *testing.T) {
	for _, first := range []string{
		`/*!50001 VIEW v AS select '*/*' AS a */`,
		"/*!50003 TRIGGER g -- it's\n SET @a = '*/5'; */",
		"/*!50003 TRIGGER g /* it's */ SET @a = '*/5' */",
		"/*!50003 BEGIN a; b; END */",
		`/*!999999\- enable the sandbox mode */ DO 1`,
	} {
		s := statements{delimiter: ";"}
		s.add([]byte(strings.Join([]string{first, "DO 2", ""}, ";\n")))
		var got []string
		for text, _, ok := s.next(); ok; text, _, ok = s.next() {
			got = append(got, string(text))
		}
		if !slices.Equal(got, []string{first, "DO 2"}) {
			t.Errorf("%q is split into %q", first, got)
		}
	}
}
