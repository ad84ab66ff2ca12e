package sqlshell

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

// FuzzStatements checks that a script is split in the same way at once and line by line.
func FuzzStatements(f *testing.F) {
	f.Add([]byte("-- a;\nSELECT 'a\\';\n', `;`; /* ; */ /*!1 x */\\G # end"), ";", false)
	f.Add([]byte("BEGIN a; END//\n\"\\\"//"), "//", true)
	f.Fuzz(func(t *testing.T, script []byte, delimiter string, plain bool) {
		if delimiter == "" || bytes.ContainsRune([]byte(delimiter), '\n') {
			return
		}
		split := func(pieces ...[]byte) (all []string) {
			s := &statements{delimiter: delimiter, plain: plain}
			for _, piece := range pieces {
				s.add(piece)
				for text, upright, ok := s.next(); ok; text, upright, ok = s.next() {
					all = append(all, fmt.Sprint(string(text), upright))
				}
			}
			return append(all, string(s.rest()))
		}
		if whole, byLine := split(script), split(slices.Collect(bytes.Lines(script))...); !slices.Equal(whole, byLine) {
			t.Fatalf("at once: %q; line by line: %q", whole, byLine)
		}
	})
}
