package config

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/pandabeardb/panda/internal/textfile"
)

const (
	// fileMax is the maximum size of a config file, over a hundred times the output of --print-config.
	fileMax = 1 << 20

	// problemsMax is the maximum number of errors reported for one file.
	problemsMax = 20

	// nestingMax bounds the reader's recursion. No valid section is nested that deeply.
	nestingMax = 100
)

// problem is a mistake in a config file.
type problem struct {
	line int
	text string
}

// given holds the explicitly set values, by setting name.
type given map[string]value

// readFile parses a config file. It returns only the settings that the file contains, and their line numbers.
func readFile(data []byte) (values given, lines map[string]int, problems []problem) {
	if len(data) > fileMax {
		return nil, nil, []problem{{1, fmt.Sprintf("the file has %d bytes; at most %d are read", len(data), fileMax)}}
	}
	data, err := textfile.Decode(data)
	if err != nil {
		return nil, nil, []problem{{1, err.Error()}}
	}
	if line := badLine(data); line > 0 {
		return nil, nil, []problem{{line, "the file contains invalid UTF-8; save the file as UTF-8"}}
	}
	if deep := nesting(data); deep > nestingMax {
		return nil, nil, []problem{{1, fmt.Sprintf("brackets are nested %d deep; at most %d are read", deep, nestingMax)}}
	}
	var tree map[string]any
	if toml.Unmarshal(data, &tree) != nil {
		data, tree = quoteBare(data), nil
	}
	if err := toml.Unmarshal(data, &tree); err != nil {
		line := 1
		var where *toml.DecodeError
		if errors.As(err, &where) {
			line, _ = where.Position()
		}
		return nil, nil, []problem{{line, strings.TrimPrefix(err.Error(), "toml: ")}}
	}
	r := fileReader{lines: keyLines(data), out: given{}}
	r.table("", tree)
	sort.SliceStable(r.problems, func(i, j int) bool { return r.problems[i].line < r.problems[j].line })
	return r.out, r.lines, r.problems
}

// nesting returns an upper bound for the nesting depth of brackets.
func nesting(data []byte) (deepest int) {
	depth := 0
	for _, c := range data {
		switch c {
		case '[', '{':
			depth++
			deepest = max(deepest, depth)
		case ']', '}':
			depth = max(depth-1, 0)
		}
	}
	return deepest
}

// fileReader walks over a file's values.
type fileReader struct {
	lines    map[string]int // of the keys, by dotted name
	out      given
	problems []problem
}

func (r *fileReader) complain(name, format string, args ...any) {
	r.problems = append(r.problems, problem{r.lines[name], fmt.Sprintf(format, args...)})
}

// table reads a table; name is its dotted name, "" for the file.
func (r *fileReader) table(name string, tree map[string]any) {
	keys := make([]string, 0, len(tree))
	for k := range tree {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for _, key := range keys {
		full := join(name, strings.ToLower(key))
		s := settingNamed(full)
		inner, isTable := tree[key].(map[string]any)
		switch {
		case s != nil:
			r.setting(s, tree[key])
		case isTable && isSection(full):
			r.table(full, inner)
		case isSection(full):
			r.complain(full, "%s is a section, [%s], and has no value of its own", full, full)
		default:
			r.complain(full, "unknown setting %s%s", full, suggest(full))
		}
	}
}

// join returns a dotted name, quoting the parts that are not bare keys.
func join(table, key string) string {
	bare := key != "" && !strings.ContainsFunc(key, func(c rune) bool {
		return c != '_' && c != '-' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
	})
	if !bare {
		key = strconv.Quote(key)
	}
	if table == "" {
		return key
	}
	return table + "." + key
}

func isSection(name string) bool {
	for i := range settings {
		if strings.HasPrefix(settings[i].name, name+".") {
			return true
		}
	}
	return false
}

// shortenedMin is the minimum length of an abbreviation that gets a suggestion.
const shortenedMin = 3

// suggest returns the setting that the user probably meant: one with the same name in another section, one that differs
// in up to two letters, or one that the name abbreviates.
func suggest(name string) string {
	last := name[strings.LastIndexByte(name, '.')+1:]
	best, fewest := "", 3
	for i := range settings {
		known := settings[i].name
		d := distance(name, known)
		if known[strings.LastIndexByte(known, '.')+1:] == last {
			d = min(d, 1)
		}
		if len(last) >= shortenedMin && strings.HasPrefix(known, name) {
			d = min(d, 2)
		}
		if d < fewest {
			best, fewest = known, d
		}
	}
	if best == "" {
		return ""
	}
	return "; did you mean " + best + "?"
}

// Nearest returns the known name that the user probably meant: one that differs in up to two letters, or one that
// `name` abbreviates. It returns "" if none is close.
func Nearest(name string, known []string) (best string) {
	fewest := 3
	for _, k := range known {
		d := distance(name, k)
		if len(name) >= shortenedMin && strings.HasPrefix(k, name) {
			d = min(d, 2)
		}
		if d < fewest && d < len(name) {
			best, fewest = k, d
		}
	}
	return best
}

// distance returns the edit distance between two names. Very long names count as far from every setting.
func distance(a, b string) int {
	if len(a) > 2*len(b) {
		return len(a)
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		before := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := before
			if a[i] != b[j] {
				cost++
			}
			before = row[j+1]
			row[j+1] = min(cost, row[j]+1, before+1)
		}
	}
	return row[len(b)]
}

// setting reads one value.
func (r *fileReader) setting(s *setting, raw any) {
	v, err := s.read(raw)
	if err != nil {
		r.complain(s.name, "%s: %v", s.name, err)
		return
	}
	if _, twice := r.out[s.name]; twice {
		r.complain(s.name, "%s is given twice; names are not case-sensitive", s.name)
		return
	}
	r.out[s.name] = v
}

// read converts a TOML value to the setting's kind.
func (s *setting) read(raw any) (v value, err error) {
	fits := false
	switch s.kind {
	case truth:
		if v.truth, fits = raw.(bool); !fits {
			if t, isText := raw.(string); isText {
				return s.parse(t)
			}
		}
	case integer:
		v.n, fits = raw.(int64)
	case fraction:
		if v.f, fits = raw.(float64); !fits {
			var n int64
			n, fits = raw.(int64)
			v.f = float64(n)
		}
		fits = fits && !math.IsInf(v.f, 0) && !math.IsNaN(v.f)
	case text:
		if v.text, fits = raw.(string); fits {
			return s.parse(v.text)
		}
	case size, duration:
		var t string
		if t, fits = raw.(string); fits {
			return s.parse(t)
		}
	case list:
		v.list, fits = texts(raw)
	}
	if !fits {
		return v, s.wrong(describe(raw))
	}
	return v, s.check(v)
}

func texts(raw any) (list []string, ok bool) {
	array, ok := raw.([]any)
	if !ok {
		return nil, false
	}
	for _, e := range array {
		t, ok := e.(string)
		if !ok {
			return nil, false
		}
		list = append(list, strings.TrimSpace(t))
	}
	return list, true
}

// describe describes a value of the wrong type for an error message.
func describe(raw any) string {
	switch v := raw.(type) {
	case string:
		return "the text " + quoteShort(v)
	case int64, float64:
		return fmt.Sprintf("the number %v", v)
	case bool:
		return fmt.Sprintf("%v", v)
	case []any:
		return "a list"
	case map[string]any:
		return "a table"
	}
	return "a date or a time"
}

// quoteShort quotes a string, and truncates it to keep the message readable.
func quoteShort(s string) string {
	if len(s) > 60 {
		s = s[:60] + "…"
	}
	return strconv.Quote(s)
}

// keyLines finds the line of every key and table of a file that was read.
func keyLines(data []byte) map[string]int {
	lines := map[string]int{}
	var p unstable.Parser
	p.Reset(data)
	table := ""
	for p.NextExpression() {
		e := p.Expression()
		switch e.Kind {
		case unstable.Table, unstable.ArrayTable:
			table = noteKey(&p, lines, "", e)
		case unstable.KeyValue:
			noteValue(&p, lines, table, e)
		}
	}
	return lines
}

// noteKey records the line of a dotted key and of its enclosing tables, and returns the key's full name.
func noteKey(p *unstable.Parser, lines map[string]int, table string, e *unstable.Node) string {
	for it := e.Key(); it.Next(); {
		part := it.Node()
		table = join(table, strings.ToLower(string(part.Data)))
		if _, known := lines[table]; !known {
			lines[table] = p.Shape(part.Raw).Start.Line
		}
	}
	return table
}

// noteValue records a key and its value, which may be an inline table.
func noteValue(p *unstable.Parser, lines map[string]int, table string, e *unstable.Node) {
	name := noteKey(p, lines, table, e)
	if v := e.Value(); v.Kind == unstable.InlineTable {
		for it := v.Children(); it.Next(); {
			noteValue(p, lines, name, it.Node())
		}
	}
}
