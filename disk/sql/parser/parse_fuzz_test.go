package parser

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func FuzzParse(f *testing.F) {
	for i, s := range read(f, statementsFile) {
		f.Add([]byte(s), uint16(i%4), uint8(i))
		f.Add([]byte(s), uint16(i%4), uint8(i)^64)
	}
	charsets := []uint16{33, 8, 28, 13}
	f.Fuzz(func(t *testing.T, text []byte, charset uint16, settings uint8) {
		o := &Options{Charset: charsets[charset%4], AnsiQuotes: settings&1 != 0, PipesAsConcat: settings&2 != 0,
			NoBackslashEscapes: settings&4 != 0, IgnoreSpace: settings&8 != 0, HighNotPrecedence: settings&16 != 0, Program: settings&32 != 0}
		if settings&64 != 0 {
			o.Personality = personality.MySQL84
		}
		for len(text) > 0 {
			s, rest, err := Parse(text, o)
			var e *errno.Error
			if err != nil && !errors.As(err, &e) {
				t.Fatalf("the error has no MySQL code: %v", err)
			}
			if err == nil && s == nil || len(rest) >= len(text) {
				t.Fatalf("%q gives %v and leaves %q", text, s, rest)
			}
			text = rest
		}
	})
}
