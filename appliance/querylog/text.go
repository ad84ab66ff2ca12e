package querylog

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// Trim returns a statement's text without surrounding blanks and the final semicolon.
func Trim(text []byte) string {
	const blanks = " \t\r\n\v\f"
	return strings.TrimRight(strings.TrimLeft(string(text), blanks), blanks+";")
}

// Filled returns the text of a prepared statement with its parameter values substituted.
func Filled(text string, parameters []values.Value) string {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '?' && len(parameters) > 0:
			b.WriteString(shown(&parameters[0]))
			parameters = parameters[1:]
			continue
		case c == '\'' || c == '"' || c == '`':
			end := i + 1
			for end < len(text) && text[end] != c {
				if text[end] == '\\' && c != '`' {
					end++
				}
				end++
			}
			end = min(end+1, len(text))
			b.WriteString(text[i:end])
			i = end - 1
			continue
		case c == '/' && i+1 < len(text) && text[i+1] == '*':
			end := strings.Index(text[i:], "*/")
			if end < 0 {
				end = len(text) - i
			}
			b.WriteString(text[i : i+end])
			i += end - 1
			continue
		}
		b.WriteByte(c)
	}
	return b.String()
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`, "\r", `\r`, "\x00", `\0`, "\x1a", `\Z`)

func shown(v *values.Value) string {
	if v.IsNull() {
		return "NULL"
	}
	text := string(v.Text(nil))
	if v.Kind == values.String || v.IsTemporal() {
		return "'" + escapes.Replace(text) + "'"
	}
	return text
}
