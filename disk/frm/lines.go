package frm

import (
	"fmt"
	"strconv"
	"strings"
)

// lines holds the name=value pairs of a view or trigger file.
type lines map[string]string

// parseLines parses a view or trigger file, whose first line names its kind.
func parseLines(data []byte, kind string) (lines, error) {
	text := string(data)
	if strings.HasPrefix(text, "TYPE="+kind+"\r\n") { // the file was copied in text mode through Windows
		text = strings.ReplaceAll(text, "\r\n", "\n")
	}
	text, ok := strings.CutPrefix(text, "TYPE="+kind+"\n")
	if !ok {
		return nil, fmt.Errorf("%w: it does not begin with TYPE=%s", ErrFormat, kind)
	}
	if !strings.HasSuffix(text, "\n") { // MySQL refuses it, too
		return nil, fmt.Errorf("%w: the file ends inside a line; restore it", ErrDamaged)
	}
	l := lines{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "="); ok {
			l[name] = value
		}
	}
	return l, nil
}

func (l lines) number(name string) int {
	n, err := strconv.Atoi(l[name])
	if err != nil || n < 0 {
		return 0 // older servers do not write this line
	}
	return n
}

// MySQL's escapes for the characters that would end a value.
var (
	escaper   = strings.NewReplacer("\\", `\\`, "\n", `\n`, "\x00", `\0`, "\x1a", `\z`, "'", `\'`)
	unescaper = strings.NewReplacer(`\\`, "\\", `\n`, "\n", `\0`, "\x00", `\z`, "\x1a", `\'`, "'")
)

func (l lines) text(name string) string { return unescaper.Replace(l[name]) }

// list splits a value of the form 'one' 'two'.
func (l lines) list(name string) (list []string) {
	value := l[name]
	for {
		start := strings.IndexByte(value, '\'') + 1
		if start == 0 {
			return list
		}
		end := start
		for end < len(value) && value[end] != '\'' {
			if value[end] == '\\' {
				end++
			}
			end++
		}
		end = min(end, len(value))
		list = append(list, unescaper.Replace(value[start:end]))
		value = value[min(end+1, len(value)):]
	}
}

func appendList(dst []byte, name string, list []string) []byte {
	dst = append(append(dst, name...), '=')
	for i, text := range list {
		if i > 0 {
			dst = append(dst, ' ')
		}
		dst = append(append(append(dst, '\''), escaper.Replace(text)...), '\'')
	}
	return append(dst, '\n')
}
