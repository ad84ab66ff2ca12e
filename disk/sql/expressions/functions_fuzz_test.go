package expressions

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

// decodingCalls are the expressions that parse their arguments, with a valid value for $a and $b. If a row has a second
// expression, it must give the same result wherever both have one.
var decodingCalls = []struct{ call, same, a, b string }{
	{"str_to_date($a, $b)", "", "Thu 29th Feb 24 11:05:09.25 PM", "%a %D %b %y %h:%i:%s.%f %p"},
	{"str_to_date($a, $b)", "", "2024 09 Monday 060", "%X %V %W %j"},
	{"date_format($a, $b)", "", "2024-02-29 01:02:03", "%a%b%D%j%M%r%U%u%V%v%W%X%x"},
	{"time_format($a, $b)", "", "-100:02:03.5", "%H%k%h%f%T"},
	{"concat_ws(' ', dayname($a), monthname($a), last_day($a), yearweek($a, $b), to_seconds($a), unix_timestamp($a), from_days($b))", "", "2024-02-29", "3"},
	{"concat_ws(' ', addtime($a, $b), timediff($a, $b), timestamp($a, $b), timestampdiff(month, $a, $b), maketime($b, $b, $a))", "", "2024-02-29 01:02:03", "1 2:3:4.5"},
	{"concat_ws(' ', $a + interval $b day_microsecond, $a - interval $b year_month, $a + interval $b second, $a + interval $b quarter)", "", "2024-02-29", "-1-2"},
	{"concat_ws(' ', convert_tz($a, $b, '+01:00'), from_unixtime($a), sec_to_time($a), makedate($a, $b), period_add($a, $b))", "", "2024-03-31 02:30:00", "Europe/Berlin"},
	{"concat_ws(' ', cast($a as decimal(65, 30)), cast($a as unsigned), cast($a as time), cast($a as datetime), format($a, $b), round($a, $b))", "", "12.5e1", "2"},
	{"concat_ws(' ', cast($a as decimal(65, 20)) * cast($b as decimal(40, 30)), cast($a as decimal(65, 20)) / cast($b as decimal(40, 30)), $a div $b)", "", "12.5", "-0.003"},
	{"conv(conv($a, $b, 7), 7, 10)", "conv($a, abs(cast($b as signed)), 10)", "zz", "36"},
	{"from_base64(to_base64(from_base64($a)))", "from_base64($a)", "YWJj\nZA==", ""},
	{"inet6_aton(inet6_ntoa(inet6_aton($a)))", "inet6_aton($a)", "::ffff:1.2.3.4", ""},
	{"inet_aton(inet_ntoa(inet_aton($a)))", "inet_aton($a)", "10.5.9", ""},
	{"uuid_to_bin(bin_to_uuid(uuid_to_bin($a, 1), 1))", "uuid_to_bin($a)", "{6ccd780c-baba-1026-9564-5b8c656024db}", ""},
	{"concat_ws(' ', soundex($a), quote($a), upper($a), reverse($a), find_in_set($b, $a), substring_index($a, $b, -2), $a like $b, locate($b, $a))", "", "ä,b'", "%_b"},
	{"concat_ws(' ', upper(convert(binary $a using sjis)), soundex(convert(binary $a using utf16)), lpad(convert(binary $a using ujis), 9, $b))", "", "\x83\x5cab", "x"},
	{"json_extract(json_pretty($a), $b)", "json_extract($a, $b)", `{"a": [1, {"b": 2.5}, 3]}`, "$**[last-1 to last]"},
	{"concat_ws(' ', json_remove($a, $b), json_array_insert($a, $b, 1), json_array_append($a, $b, 1), json_keys($a, $b), json_value($a, $b))", "", `[[1], {"a": 2}]`, "$[1]"},
	{"concat_ws(' ', json_unquote($b), json_search($a, 'all', $b), json_merge_patch($a, $b), json_overlaps($a, $b))", "", `{"a": ["\"x\""]}`, `"\u00e4"`},
	{"concat_ws(' ', extractvalue($a, $b), updatexml($a, $b, '<c/>'))", "", "<a><b k='1'>ä</b></a>", "//b[contains(., substring(., 1, 1))]"},
	{"concat_ws(' ', regexp_replace($a, $b, '$0', 2, 1), regexp_instr($a, $b, 1, 2, 1), regexp_substr($a, $b, 2))", "", "aäa", "a|ä*"},
	{"concat_ws(' ', astext(centroid(geomfromtext($a))), area(geomfromtext($a)), astext(interiorringn(geomfromtext($a), $b)))", "", "POLYGON((0 0,4 0,4 4,0 0))", "1"},
	{"concat_ws(' ', astext($a), area($a), astext(centroid($a)), isclosed($a), glength($a), astext(envelope($a)), astext(endpoint($a)), astext(exteriorring($a)))", "", storedLine, ""},
	{"concat_ws(' ', st_asgeojson($a), st_length($a), st_astext(st_envelope($a)))", "", storedLine, ""},
	{"concat_ws(' ', st_asgeojson($a), st_area($a), st_astext(st_centroid($a)), st_astext(st_envelope($a)))", "", storedPolygon, ""},
	{"concat_ws(' ', st_distance(st_geomfromtext($a), st_geomfromtext($b)), st_contains(st_geomfromtext($a), st_geomfromtext($b)))", "", "MULTIPOLYGON(((0 0,4 0,4 4,0 0)))", "POINT(2 1)"},
	{"st_distance_sphere(st_geomfromtext($a, 4326), st_geomfromtext($b, 4326, 'axis-order=long-lat'))", "", "POINT(1 2)", "POINT(3 4)"},
}

// Geometries as columns store them, with the points (0 0, 2 0, 0 2, 0 0).
var (
	storedPoints  = "\x04\x00\x00\x00" + strings.Repeat(strings.Repeat("\x00", 23)+"\x40", 2) + strings.Repeat("\x00", 16)
	storedLine    = "\x00\x00\x00\x00\x01\x02\x00\x00\x00" + storedPoints
	storedPolygon = "\x00\x00\x00\x00\x01\x03\x00\x00\x00\x01\x00\x00\x00" + storedPoints
)

// FuzzFunctions gives any strings to the functions that parse their arguments, in both personalities.
func FuzzFunctions(f *testing.F) {
	for i, c := range decodingCalls {
		_, old := evaluate(f, personality.MySQL55, c.call, c.a, c.b)
		if _, later := evaluate(f, personality.MySQL84, c.call, c.a, c.b); !old && !later {
			f.Errorf("%s has no result for its seed", c.call)
		}
		f.Add(uint8(i), c.a, c.b)
	}
	f.Fuzz(func(t *testing.T, which uint8, a, b string) {
		c := decodingCalls[int(which)%len(decodingCalls)]
		for p := range personality.Personality(personality.Count) {
			if got, ok := evaluate(t, p, c.call, a, b); ok && c.same != "" {
				if want, ok := evaluate(t, p, c.same, a, b); ok && got != want {
					t.Fatalf("%s is %q, but %s is %q", c.call, got, c.same, want)
				}
			}
		}
	})
}

// evaluate returns the result of an expression. ok is false for NULL or an error.
func evaluate(t testing.TB, p personality.Personality, call, a, b string) (result string, ok bool) {
	literal := func(text string) string { return fmt.Sprintf("convert(x'%x' using utf8mb4)", text) }
	if strings.Contains(call, "envelope($a)") { // a stored geometry is not text
		literal = func(text string) string { return fmt.Sprintf("x'%x'", text) }
	}
	tree, err := parser.ParseExpr([]byte(strings.NewReplacer("$a", literal(a), "$b", literal(b)).Replace(call)), &parser.Options{Charset: 45, Personality: p})
	if err != nil {
		t.Fatal(err)
	}
	s := eval.NewSession(0, 45, 45)
	s.Personality, s.Zone = p, time.UTC
	e, err := Compile(tree, sessionScope{session: s})
	if err != nil {
		return "", false
	}
	ctx := &eval.Context{Session: s}
	text, ok := ctx.EvalString(e)
	return string(text), ok && ctx.Err == nil
}

// A sessionScope is a scope without columns.
type sessionScope struct {
	table
	session *eval.Session
}

func (s sessionScope) Session() *eval.Session                    { return s.session }
func (sessionScope) Column(*ast.Column) (eval.Expression, error) { return nil, errors.ErrUnsupported }

// FuzzRegexp compares the translation of MySQL 5.5's patterns with Go's own parser, on the syntax that they share.
func FuzzRegexp(f *testing.F) {
	f.Add("^(a|b.)*[^c-e]{1,3}[[:digit:]x-]?$", "abxf1", false)
	f.Add(`[[:<:]][[.tilde.][=a=]]+\.[[:>:]](a{200}){0,9}`, "~A. \xe4", true)
	info := eval.CollationInfo(collation.DefaultOf("latin1"))
	differs := regexp.MustCompile(`[^ -~]|\\|\[[.=]|\(\?|\{(\d*,)?0\d|\^[*+?{]`)
	f.Fuzz(func(t *testing.T, pattern, text string, fold bool) {
		compiled, err := compileRegexp([]byte(pattern), fold, info)
		if err != nil {
			return
		}
		ctx := &eval.Context{Session: testSession}
		got := compiled.match(ctx, []byte(text))
		tree, err := syntax.Parse(pattern, syntax.OneLine|syntax.MatchNL|map[bool]syntax.Flags{true: syntax.FoldCase}[fold])
		if err != nil || ctx.Err != nil || differs.MatchString(pattern) || strings.ContainsFunc(text, func(r rune) bool { return r > '~' }) {
			return
		}
		if want, err := regexp.MatchString(tree.String(), text); err == nil && got != want {
			t.Fatalf("the result is %v", got)
		}
	})
}
