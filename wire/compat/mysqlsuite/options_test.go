package mysqlsuite

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// optionGroups are the sections of an option file, with each line as NAME or NAME=VALUE.
type optionGroups map[string][]string

// read adds the options from a file and from the files that it includes.
func (g optionGroups) read(t *testing.T, s *suite, file string) {
	group := ""
	for line := range strings.Lines(readText(t, file)) {
		line = strings.TrimSpace(line)
		switch included, includes := strings.CutPrefix(line, "!include "); {
		case line == "" || line[0] == '#':
		case includes:
			beside := filepath.Join(filepath.Dir(file), included)
			if _, err := os.Stat(beside); err != nil {
				beside = filepath.Join(s.dir, included)
			}
			g.read(t, s, beside)
		case line[0] == '[':
			group = strings.Trim(line, "[]")
			g[group] = append(g[group], []string{}...)
		default:
			if name, value, ok := strings.Cut(line, "="); ok {
				line = strings.TrimSpace(name) + "=" + strings.TrimSpace(value)
			}
			g[group] = append(g[group], line)
		}
	}
}

var (
	word = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|[^\s"'])+`)
	// runnerOption matches the options that are meant for MySQL's test runner, and the options of the performance schema,
	// which would only slow down a server's start.
	runnerOption = regexp.MustCompile(`^--(force-restart|testcase-timeout|timezone|loose-.*performance-schema)`)
)

// splitWords splits at spaces outside quotes, and removes the quotes.
func splitWords(text string) []string {
	words := word.FindAllString(text, -1)
	for i, w := range words {
		words[i] = strings.NewReplacer(`"`, "", "'", "").Replace(w)
	}
	return words
}

var sourceLine = regexp.MustCompile(`(?mi)^\s*(?:--\s*)?source\s+([\w./-]+)`)

// The method `included` adds the base names of all files that a test includes, directly or not.
func (s *suite) included(file string, names map[string]bool) {
	text, _ := os.ReadFile(file)
	for _, m := range sourceLine.FindAllSubmatch(text, -1) {
		if name := filepath.Base(string(m[1])); !names[name] {
			names[name] = true
			s.included(filepath.Join(s.dir, string(m[1])), names)
		}
	}
}
