package lexer

import (
	"strings"
	"testing"
)

// kinds scans a text and returns the values of its tokens, separated by |.
func kinds(text string, d Dialect) (out string) {
	d.Version = 50509
	var r Scanner
	r.Init([]byte(text), d)
	for r.Next(); !r.Is(EOF) && !r.Is(Illegal); r.Next() {
		out += string(r.Value()) + "|"
	}
	if r.Is(Illegal) {
		out += "!"
	}
	return out
}

func TestTokens(t *testing.T) {
	for text, want := range map[string]string{
		"a.b . c":                              "a|.|b|.|c|",
		"1.5e3 .5 5a 0x41 0xg":                 "1.5e3|.5|5a|41|0xg|",
		"'a''b' \"c\\n\" `d``e`":               "a'b|c\n|d`e|",
		"x'41' b'01' x'4'":                     "41|01|!",
		"a /* b */ c -- d\n# e\nf":             "a|c|f|",
		"/*!50509 a */ /*!50510 b */ /*! c */": "a|c|",
		"/*! a":                                "a|!",
		"/* a":                                 "!",
		"@@a.b @c.d":                           "@|@|a|.|b|@|c.d|",
		"a<=>b<<c!=d":                          "a|<=>|b|<<|c|!=|d|",
		"=!":                                   "!",
		"'a":                                   "!",
		"WITH ROLLUP":                          "WITH|",
		"select.a":                             "select|.|a|",
	} {
		if got := kinds(text, Dialect{}); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestWords(t *testing.T) {
	for _, words := range [][]word{reservedWords, startingWords, freeWords} {
		for _, w := range words {
			for _, text := range []string{w.text, strings.ToLower(w.text)} {
				if k := lookupKeyword([]byte(text), false); k != w.kind {
					t.Errorf("%s is not found", text)
				}
			}
		}
	}
	if lookupKeyword([]byte("count"), false) != 0 || lookupKeyword([]byte("count"), true) != Count {
		t.Error("COUNT must be a keyword only before a parenthesis")
	}
}

func TestNextAllocatesNothing(t *testing.T) {
	text := []byte("SELECT a FROM t WHERE b = 'c' AND d > 5")
	var r Scanner
	if n := testing.AllocsPerRun(100, func() {
		r.Init(text, Dialect{})
		for r.Next(); !r.Is(EOF); r.Next() {
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
