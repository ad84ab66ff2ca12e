package frm

import (
	"fmt"
	"strconv"
	"strings"
)

// lines are the name=value of a text file that defines a view or triggers.
type lines map[string]string

// parseLines reads such a file, whose first line says what it defines.
func parseLines(data []byte, kind string) (lines, error) {
	text := string(data)
	if strings.HasPrefix(text, "TYPE="+kind+"\r\n") { // it was copied as a text, by way of Windows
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
	if err != nil {
		return 0 // a server that is older does not write the line
	}
	return n
}

// What the server writes for characters that would end a value.
var (
	escaper   = strings.NewReplacer("\\", `\\`, "\n", `\n`, "\x00", `\0`, "\x1a", `\z`, "'", `\'`)
	unescaper = strings.NewReplacer(`\\`, "\\", `\n`, "\n", `\0`, "\x00", `\z`, "\x1a", `\'`, "'")
)

func (l lines) text(name string) string { return unescaper.Replace(l[name]) }

// list splits the value 'one' 'two'.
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
