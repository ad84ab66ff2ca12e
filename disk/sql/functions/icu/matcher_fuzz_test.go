package icu

import (
	"regexp"
	"testing"
)

// FuzzMatcher checks that the matches of any pattern lie within the subject and advance, and that a quoted pattern
// finds itself.
func FuzzMatcher(f *testing.F) {
	f.Add(`(\w+)@(?<host>[^.]*?)\b`, "", "me@example.org, you@there", `$2\u00e4$1`)
	f.Add(`^[[:alpha:]\p{Lu}]{1,3}(?=ß)|[:-]\Q.\E$`, "imn", "Straße\n:.", `\$$0`)
	f.Add(`(?<!a)(b|)*+\1`, "u", "abb", "")
	f.Fuzz(func(t *testing.T, pattern, letters, subject, replacement string) {
		flags, _ := ParseFlags([]byte(letters), false)
		if m, err := Compile([]byte(regexp.QuoteMeta(subject)), flags); err == nil {
			m.Reset([]byte(subject))
			if found, err := m.Next(0); err == nil && !found {
				t.Fatal("the quoted subject does not match itself")
			}
		}
		m, err := Compile([]byte(pattern), flags)
		if err != nil {
			return
		}
		m.Reset([]byte(subject))
		for next := 0; ; {
			if found, err := m.Next(0); !found || err != nil {
				return
			}
			from, to := m.Bounds()
			if from < next || to < from || to > m.Len() {
				t.Fatalf("a match from %d to %d in %d characters; the search was at %d", from, to, m.Len(), next)
			}
			next = max(to, from+1)
			const bytesMax = 1000
			if text, err := m.AppendReplacement(nil, []byte(replacement), bytesMax); err == nil && len(text) > bytesMax {
				t.Fatalf("a replacement of %d bytes", len(text))
			}
		}
	})
}
