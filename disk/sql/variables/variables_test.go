package variables

import (
	"bufio"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// literal parses an SQL literal of the test file.
func literal(text string) *values.Value {
	v := values.Value{}
	switch {
	case text == "DEFAULT":
		return nil
	case text == "NULL":
	case text[0] == '\'':
		v = values.OfString([]byte(text[1 : len(text)-1]))
	case strings.Contains(text, "."):
		d, _, _ := values.ParseDecimal([]byte(text))
		v = values.OfDecimal(&d)
	case text[0] == '-':
		v = values.OfInt(-1)
	default:
		n, _ := parseUint(text)
		v = values.OfUint(n)
	}
	return &v
}

// TestSet repeats the statements with which testdata/set.txt was recorded.
func TestSet(t *testing.T) {
	file, err := os.Open("testdata/set.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var inputs []string
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		scopeName, rest, _ := strings.Cut(lines.Text(), " ")
		if scopeName == "values" {
			inputs = strings.Split(rest, "|")
		}
		scope := map[string]ast.Scope{"session": ast.ScopeSession, "global": ast.ScopeGlobal}[scopeName]
		if scope == ast.ScopeDefault {
			continue
		}
		name, answers, _ := strings.Cut(rest, " ")
		want := strings.Split(answers, "|")
		s := NewGlobal(nil).NewSession(1)
		for i, input := range inputs {
			got := answer(s, name, scope, literal(input))
			if expected := want[min(i, len(want)-1)]; got != expected {
				t.Errorf("SET %s %s = %s: %s, the server: %s", scopeName, name, input, got, expected)
			}
		}
	}
}

func answer(s *Session, name string, scope ast.Scope, v *values.Value) string {
	warnings, err := s.Set(name, scope, v)
	if err != nil {
		return fmt.Sprintf("E%d", err.(*errno.Error).Code)
	}
	now, err := s.Get(name, scope)
	if err != nil {
		return err.Error()
	}
	text := "None"
	if !now.IsNull() {
		text = string(now.Text(nil))
	}
	if now.Kind == values.Double && !strings.Contains(text, ".") {
		text += ".0"
	}
	if slices.ContainsFunc(warnings, func(w *errno.Error) bool { return w.Code == errno.TruncatedWrongValue }) {
		text += "~"
	}
	return text
}

func assign(t *testing.T, s *Session, name, value string) {
	t.Helper()
	if _, err := s.Set(name, ast.ScopeDefault, literal(value)); err != nil {
		t.Fatal(err)
	}
}

func shown(t *testing.T, s *Session, name string) string {
	t.Helper()
	v, err := s.Get(name, ast.ScopeDefault)
	if err != nil {
		t.Fatal(err)
	}
	return string(v.Text(nil))
}

// TestFields checks that SET updates the fields that statements read.
func TestFields(t *testing.T) {
	g := NewGlobal(nil)
	s, other := g.NewSession(7), g.NewSession(8)
	if !s.Autocommit || s.Isolation != 2 || s.Limits.MaxAllowedPacket != 1<<20 || s.SelectLimit != unlimited || s.Zone == nil {
		t.Fatalf("%+v", s)
	}
	assign(t, s, "AUTOCOMMIT", "0")
	assign(t, s, "sql_mode", "'ANSI'")
	assign(t, s, "collation_connection", "'utf8_bin'")
	assign(t, s, "time_zone", "'+1:30'")
	assign(t, s, "max_join_size", "1001")
	if s.Autocommit || FormatMode(s.Mode) != "REAL_AS_FLOAT,PIPES_AS_CONCAT,ANSI_QUOTES,IGNORE_SPACE,ANSI" || s.Connection != 83 || s.BigSelects {
		t.Fatalf("%+v", s)
	}
	if got := shown(t, s, "character_set_connection") + shown(t, s, "time_zone"); got != "utf8+01:30" {
		t.Fatal(got)
	}
	if !other.Autocommit || other.Connection != 8 || shown(t, other, "pseudo_thread_id") != "8" {
		t.Fatalf("%+v", other)
	}
	assign(t, s, "autocommit", "DEFAULT")
	if !s.Autocommit {
		t.Fatal("autocommit")
	}
	for _, now := range []uint64{0, 1, 2} { // the global value also applies to existing sessions
		if _, err := s.Set("innodb_flush_log_at_trx_commit", ast.ScopeGlobal, new(values.OfUint(now))); err != nil || other.DefersLogFlush() != (now != 1) {
			t.Fatal(now, err)
		}
	}
}

func TestOptimizerSwitch(t *testing.T) {
	s := NewGlobal(nil).NewSession(1)
	for _, c := range [][2]string{
		{"'index_merge=off'", "index_merge=off,index_merge_union=on,index_merge_sort_union=on,index_merge_intersection=on,engine_condition_pushdown=on"},
		{"'default'", "index_merge=on,index_merge_union=on,index_merge_sort_union=on,index_merge_intersection=on,engine_condition_pushdown=on"},
		{"'index_merge_union=off,default,index_merge=off'", "index_merge=off,index_merge_union=off,index_merge_sort_union=on,index_merge_intersection=on,engine_condition_pushdown=on"},
	} {
		assign(t, s, "optimizer_switch", c[0])
		if got := shown(t, s, "optimizer_switch"); got != c[1] {
			t.Errorf("%s: %s", c[0], got)
		}
	}
}

func TestOptimizerSwitchDefaultsToTheGlobalValue(t *testing.T) {
	s := NewGlobal(nil).NewSession(1)
	if _, err := s.Set("optimizer_switch", ast.ScopeGlobal, literal("'index_merge=off'")); err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]string{
		"DEFAULT":                     "index_merge=off,index_merge_union=on",
		"'default'":                   "index_merge=off,index_merge_union=on",
		"'default,index_merge=on'":    "index_merge=on,index_merge_union=on",
		"'index_merge=default'":       "index_merge=off,index_merge_union=off",
		"'index_merge_union=default'": "index_merge=on,index_merge_union=on",
	} {
		assign(t, s, "optimizer_switch", "'index_merge=on,index_merge_union=off'")
		assign(t, s, "optimizer_switch", value)
		if got := shown(t, s, "optimizer_switch"); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", value, got)
		}
	}
}

func TestSessionsBeginWithGlobals(t *testing.T) {
	var names []string
	g := NewGlobal(func(name string) { names = append(names, name) })
	before := g.NewSession(1)
	if err := g.Configure("max-allowed-packet", "16M"); err != nil {
		t.Fatal(err)
	}
	if _, err := before.Set("storage_engine", ast.ScopeGlobal, literal("'myisam'")); err != nil {
		t.Fatal(err)
	}
	after := g.NewSession(2)
	if before.Limits.MaxAllowedPacket != 1<<20 || after.Limits.MaxAllowedPacket != 16<<20 || after.Engine != "MyISAM" || before.Engine != "InnoDB" {
		t.Fatal(before.Limits, after.Limits, after.Engine)
	}
	if strings.Join(names, " ") != "max_allowed_packet default_storage_engine" {
		t.Fatal(names)
	}
	rows := 0
	after.Each(ast.ScopeGlobal, func(string, string) { rows++ })
	if rows != 309 {
		t.Fatal(rows)
	}
	if err := g.Configure("no_such", "1"); err == nil {
		t.Fatal("an unknown variable was accepted")
	}
}

// TestNamedZone checks that time zone names are case-insensitive, and that daylight saving time applies.
func TestNamedZone(t *testing.T) {
	for given, want := range map[string]string{"europe/berlin": "Europe/Berlin", "America/New_York": "America/New_York", "utc": "UTC", "nowhere": "", "Local": "", "": "", "../etc": ""} {
		if _, name, ok := values.ParseTimeZone(given); ok != (want != "") || ok && name != want {
			t.Errorf("%q is %q, %v", given, name, ok)
		}
	}
	berlin, _, _ := values.ParseTimeZone("Europe/Berlin")
	if _, offset := time.Unix(1310000000, 0).In(berlin).Zone(); offset != 2*3600 {
		t.Errorf("in July the offset from UTC is %d s", offset)
	}
}
