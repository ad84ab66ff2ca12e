package optionfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

// An Option is an option from a file or the command line.
type Option struct {
	Name    string // with underscores, without its dashes
	Value   string
	Given   bool   // there is a value, which may be empty
	Where   string // "my.cnf, line 5" or "the command line"
	Written string // as --print-defaults shows it
}

// CommandLine is the Where of options that come from no file.
const CommandLine = "the command line"

// ChoosesFiles reports whether an argument selects the option files to read.
func ChoosesFiles(arg string) bool {
	arg = strings.ReplaceAll(arg, "_", "-")
	return arg == "--no-defaults" || strings.HasPrefix(arg, "--defaults-")
}

// includesMax limits the number of included files.
const includesMax = 64

// A reader collects options.
type reader struct {
	groups   []string
	options  []Option
	includes int
}

// Read reads the option files that the arguments name, or the default files, and then the arguments themselves. It uses
// only the named groups of a file. The result `rest` holds the arguments that are not options.
func Read(args []string, groups []string) (options []Option, rest []string, err error) {
	files := []string{"/etc/my.cnf", "/etc/mysql/my.cnf"}
	if home := os.Getenv("MYSQL_HOME"); home != "" {
		files = append(files, filepath.Join(home, "my.cnf"))
	}
	own := ""
	if home, err := os.UserHomeDir(); err == nil {
		own = filepath.Join(home, ".my.cnf")
	}
	r := &reader{groups: slices.Clone(groups)}
	must := "" // the file that must exist
	for len(args) > 0 {
		name, value, _ := strings.Cut(args[0], "=")
		switch strings.ReplaceAll(name, "_", "-") { // valid only before all other options
		case "--no-defaults":
			files, own = nil, ""
		case "--defaults-file":
			files, own, must = []string{value}, "", value
		case "--defaults-extra-file":
			files, must = append(files, value), value
		case "--defaults-group-suffix":
			for _, g := range groups {
				r.groups = append(r.groups, g+value)
			}
		default:
			return r.read(append(files, own), must, args)
		}
		args = args[1:]
	}
	return r.read(append(files, own), must, nil)
}

func (r *reader) read(files []string, must string, args []string) (options []Option, rest []string, err error) {
	for _, name := range files {
		if name == "" {
			continue
		}
		if err := r.file(name); err != nil && (name == must || !errors.Is(err, fs.ErrNotExist)) {
			return nil, nil, err
		}
	}
	rest = r.arguments(args)
	return r.options, rest, nil
}

// arguments parses the command line. A short option such as -P takes the next argument as its value.
func (r *reader) arguments(args []string) (rest []string) {
	const where = CommandLine
	for i := 0; i < len(args); i++ {
		arg := args[i]
		switch {
		case strings.HasPrefix(arg, "--") && arg != "--":
			r.add(arg[2:], where)
		case len(arg) > 1 && arg[0] == '-' && arg != "--":
			name, wants := letters[arg[1]], true
			if name == "" {
				name = arg[1:]
			}
			if name, wants = strings.CutSuffix(name, "="); !wants {
				r.options = append(r.options, Option{Name: name, Where: where, Written: arg})
				continue
			}
			value := arg[2:]
			if value == "" && i+1 < len(args) {
				i++
				value = args[i]
			}
			r.options = append(r.options, Option{name, value, true, where, arg[:2] + value})
		default:
			rest = append(rest, arg)
		}
	}
	return rest
}

// letters maps the server's short options to their names; those with = take a value.
var letters = map[byte]string{
	'?': "help", 'V': "version", 'v': "verbose", 'a': "ansi", 'b': "basedir=", 'h': "datadir=", 'P': "port=", 'u': "user=",
	't': "tmpdir=", 'L': "language=", 'C': "character_set_server=", 'T': "exit_info=", 'W': "log_warnings=", 'r': "chroot=", 's': "symbolic_links",
}

func (r *reader) add(text, where string) {
	name, value, given := strings.Cut(text, "=")
	name, value = strings.TrimSpace(name), unquote(strings.TrimSpace(value))
	written := "--" + name
	if given {
		written += "=" + value
	}
	r.options = append(r.options, Option{strings.ReplaceAll(name, "-", "_"), value, given, where, written})
}

func (r *reader) file(name string) error {
	if r.includes++; r.includes > includesMax {
		return fmt.Errorf("%s: more than %d option files include each other", name, includesMax)
	}
	text, err := configfiles.Read(name, os.ReadFile)
	if err != nil {
		return err
	}
	if text, err = textfile.Decode(text); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	grouped, mine, line := false, false, 0
	for s := range strings.SplitSeq(string(text), "\n") {
		line++
		where := fmt.Sprintf("%s, line %d", name, line)
		s = strings.TrimSpace(s)
		switch {
		case s == "" || s[0] == '#' || s[0] == ';':
		case s[0] == '!':
			if err := r.include(s, where); err != nil {
				return err
			}
		case s[0] == '[':
			group, _, ok := strings.Cut(s[1:], "]")
			if !ok {
				return fmt.Errorf("%s: a group's name must end with ]", where)
			}
			group = strings.TrimSpace(group)
			grouped, mine = true, slices.ContainsFunc(r.groups, func(g string) bool { return strings.EqualFold(g, group) })
		case !grouped:
			return fmt.Errorf("%s: this option is not preceded by a group, such as [mysqld]", where)
		case mine:
			r.add(uncomment(s), where)
		}
	}
	return nil
}

// include handles !include FILE, and !includedir FOLDER, which includes the folder's .cnf files.
func (r *reader) include(s, where string) error {
	word, path := s, ""
	if at := strings.IndexAny(s, " \t"); at > 0 {
		word, path = s[:at], strings.TrimSpace(s[at:])
	}
	switch word {
	case "!include":
		if err := r.file(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	case "!includedir":
		names, err := configfiles.List(path)
		if err != nil {
			return err
		}
		for _, name := range names {
			if ending := filepath.Ext(name); ending != ".cnf" {
				continue
			}
			if err := r.file(filepath.Join(path, name)); err != nil {
				return err
			}
		}
		return nil
	}
	return fmt.Errorf("%s: there is no %s", where, word)
}

// uncomment removes a # comment after a value, unless the # is quoted.
func uncomment(s string) string {
	var quote byte
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '\\':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '\'' || c == '"':
			quote = c
		case c == '#' && i > 0 && (s[i-1] == ' ' || s[i-1] == '\t'):
			return strings.TrimSpace(s[:i])
		}
	}
	return s
}

// unquote removes quotes, and decodes escapes such as \n.
func unquote(s string) string {
	if n := len(s); n >= 2 && s[0] == s[n-1] && (s[0] == '"' || s[0] == '\'') {
		s = s[1 : n-1]
	}
	if !strings.Contains(s, `\`) {
		return s
	}
	return strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\r`, "\r", `\b`, "\b", `\s`, " ", `\"`, `"`, `\'`, `'`).Replace(s)
}
