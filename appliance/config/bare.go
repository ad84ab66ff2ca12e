package config

import (
	"bytes"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"
)

// Users often write values in the syntax of other config files. Unambiguous ones are accepted: level = INFO, limit =
// 64MB, flush = no, and a list on the command line with or without brackets and quotes.

// bareValue matches a line whose value is unquoted or in typographic quotes, neither of which is valid TOML.
var bareValue = regexp.MustCompile(`^(\s*[A-Za-z0-9_.-]+\s*=\s*)(?:[“”„]([^"“”„\\]*)[“”]|([^\s"'“”„#\[\]{},=\\](?:[^"'“”„#\[\]{},=\\]*[^\s"'“”„#\[\]{},=\\])?))(\s*(?:#.*)?)$`)

// quoteBare adds quotes to the values that need them to be valid TOML. Line numbers do not change.
func quoteBare(data []byte) []byte {
	lines := bytes.Split(data, []byte("\n"))
	for i, line := range lines {
		line = bytes.ReplaceAll(line, []byte("\u00a0"), []byte(" ")) // no-break spaces, as copied from a web page
		lines[i] = line
		parts := bareValue.FindSubmatch(line)
		var one map[string]any
		if parts == nil || toml.Unmarshal(append([]byte("x = "), line[len(parts[1]):]...), &one) == nil {
			continue
		}
		lines[i] = bytes.Join([][]byte{parts[1], []byte(`"`), parts[2], parts[3], []byte(`"`), parts[4]}, nil)
	}
	return bytes.Join(lines, []byte("\n"))
}

// badLine returns the number of the first line that is not UTF-8, or 0.
func badLine(data []byte) int {
	for number, line := range bytes.Split(data, []byte("\n")) {
		if !utf8.Valid(line) {
			return number + 1
		}
	}
	return 0
}

// parseList parses a list in any of the forms a,b or ["a", "b"] or [a, b]. An empty string, [] and [ ] are the empty
// list; [::1] is an address.
func parseList(text string) (list []string, ok bool) {
	text = strings.TrimSpace(text)
	if inner, isList := strings.CutPrefix(text, "["); isList {
		inner = strings.TrimSpace(inner)
		first, _, several := strings.Cut(inner, ",")
		switch {
		case inner == "]":
			return nil, true
		case inner == "" || inner[0] == '"' || inner[0] == '\'':
			var in struct{ List []string }
			err := toml.Unmarshal([]byte("List = "+text), &in)
			return in.List, err == nil && !strings.Contains(text, "\n")
		case several && (!strings.Contains(first, "]") || inner[0] == '[') && strings.HasSuffix(inner, "]"):
			text = strings.TrimSuffix(inner, "]")
		}
	}
	for word := range strings.SplitSeq(text, ",") {
		if word = strings.TrimSpace(word); word != "" {
			list = append(list, word)
		}
	}
	return list, true
}

// ListText joins a list that was given in several parts into one string.
func ListText(parts []string) string {
	var all []string
	for _, part := range parts {
		list, ok := parseList(part)
		if !ok {
			return part // so that the caller rejects it
		}
		all = append(all, list...)
	}
	return "[" + strings.Join(quoted(all), ", ") + "]"
}
