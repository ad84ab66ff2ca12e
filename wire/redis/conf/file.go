package conf

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A Directive is a line of the configuration that does not set a parameter.
type Directive struct {
	Name string // user, rename-command, loadmodule
	Args []string
}

var directives = []string{"user", "rename-command", "loadmodule"}

// includesMax limits the nesting of includes, so that a file that includes itself is refused.
const includesMax = 16

// A LineError reports an invalid line, which prevents the server from starting.
type LineError struct {
	File string
	Line int
	Text string
	Why  error
}

// Error returns the message that Redis prints.
func (e *LineError) Error() string {
	return fmt.Sprintf("\n*** FATAL CONFIG FILE ERROR (Redis "+Version72+") ***\nReading the configuration file, at line %d\n>>> '%s'\n%v\n", e.Line, e.Text, e.Why)
}

// Read applies the contents of a configuration file. `name` identifies the file in errors.
func (s *Set) Read(name string, data []byte) error {
	return s.read(name, data, map[string]bool{}, includesMax)
}

func (s *Set) read(name string, data []byte, seen map[string]bool, depth int) error {
	for i, line := range strings.Split(plain(data), "\n") {
		line = strings.Trim(line, " \t\r\n")
		if line == "" || line[0] == '#' {
			continue
		}
		if err := s.line(line, seen, depth); err != nil {
			var inner *LineError
			if errors.As(err, &inner) {
				return err
			}
			return &LineError{name, i + 1, line, err}
		}
	}
	return nil
}

// The function `plain` converts a file's text to UTF-8 without a byte order mark.
func plain(data []byte) string {
	switch {
	case bytes.HasPrefix(data, []byte("\xef\xbb\xbf")):
		return string(data[3:])
	case bytes.HasPrefix(data, []byte("\xff\xfe")), bytes.HasPrefix(data, []byte("\xfe\xff")):
		units := make([]uint16, 0, len(data)/2)
		low := int(data[0]) & 1 // fe ff: the high byte comes first
		for i := 2; i+1 < len(data); i += 2 {
			units = append(units, uint16(data[i+1-low])|uint16(data[i+low])<<8)
		}
		return string(utf16.Decode(units))
	}
	return string(data)
}

func (s *Set) line(line string, seen map[string]bool, depth int) error {
	words, ok := resp.AppendWords(nil, []byte(line))
	if !ok {
		return resp.ErrorText("Unbalanced quotes in configuration line")
	}
	if len(words) == 0 {
		return nil
	}
	args := make([]string, len(words)-1)
	for i := range args {
		args[i] = string(words[i+1])
	}
	name := strings.ToLower(string(words[0]))
	if s.inArguments || depth < includesMax {
		s.noteOverride(name)
	}
	if name == "include" && len(args) == 1 {
		return s.include(args[0], seen, depth)
	}
	if name == "user" && len(args) > 0 {
		return s.addUser(args, seen, depth < includesMax)
	}
	if slices.Contains(directives, name) {
		s.Directives = append(s.Directives, Directive{name, args})
		return nil
	}
	i, ok := byName[name]
	if !ok {
		return resp.ErrorText("Bad directive or wrong number of arguments")
	}
	r := &all[i]
	if len(args) == 0 {
		return errNumber
	}
	if r.name == "dir" && s.Beside {
		s.SkippedDir = true
		return nil
	}
	if len(args) == 1 && r.hasWords() {
		if words := strings.Fields(args[0]); len(words) > 1 { // an empty argument is a value, and is not split
			args = words
		}
	}
	value, err := r.parse(args)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case r.name == "save" && seen["save"] && value != "":
		value = strings.TrimSpace(s.values[i] + " " + value)
	case r.many:
		value = r.merge(s.values[i], value)
	}
	seen[r.name] = true
	s.values[i], s.given[i] = value, true
	s.version.Add(1)
	if r.name == "dir" {
		return os.Chdir(value)
	}
	return nil
}

// addUser refuses a second definition of a user, unless the main file overrides an included one, or the command line
// overrides a file. CONFIG REWRITE appends all users to the main file, and the server must be able to start with the result.
func (s *Set) addUser(args []string, seen map[string]bool, included bool) error {
	key := "included user " + args[0]
	isSame := func(d Directive) bool { return d.Name == "user" && len(d.Args) > 0 && d.Args[0] == args[0] }
	if wasIncluded, defined := seen[key]; defined && (included || !wasIncluded) {
		return resp.ErrorText("Error in user declaration '" + args[0] + "': Duplicate user found. A user can only be defined once in config files")
	}
	s.Directives, seen[key] = append(slices.DeleteFunc(s.Directives, isSame), Directive{"user", args}), included
	return nil
}

// include reads the files that match pattern, in the order of their names.
func (s *Set) include(pattern string, seen map[string]bool, depth int) error {
	if depth == 0 {
		return errors.New("includes are nested too deeply")
	}
	names, err := configfiles.Glob(pattern)
	if err != nil || len(names) == 0 && !strings.ContainsAny(pattern, "*?[") {
		return resp.ErrorText("Fatal error, can't open config file '" + pattern + "'")
	}
	for _, name := range names {
		data, err := configfiles.Read(name, os.ReadFile)
		if err != nil {
			return err
		}
		if err := s.read(name, data, seen, depth-1); err != nil {
			return err
		}
	}
	return nil
}

// Quote quotes a word for a configuration file.
func Quote(word string) string { return resp.Quote(word) }

// Text converts a file's text to UTF-8 without a byte order mark.
func Text(data []byte) string { return plain(data) }
