package mysqlsuite

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

const (
	// iterationsMax limits the iterations of a loop in a test file. Long loops only fill tables or wait.
	iterationsMax = 300
	includesMax   = 16 // maximum nesting depth
)

// An interpreter executes the language of mysqltest as far as is needed to determine which statements are sent. It runs
// no programs, never sleeps, and ignores the commands that only shape the output. A statement that is started with
// "send" runs at the matching "reap", so that a file is a serial history.
type interpreter struct {
	dir       string             // mysql-test
	do        func(step) *answer // runs a step; a nil result ends the file
	variables map[string]string
	delimiter string
	wide      *regexp.Regexp // matches a two-byte character whose second byte may look like a backslash
	current   string         // name of the current connection
	sent      map[string]step
	sendNext  bool
	sortNext  bool // the test declares that the next result has no fixed order
	skipNext  bool // the next statement only tests for a feature
	disabled  bool // set by disable_parsing
	ended     bool
	depth     int
}

// A source is a test file that is being read.
type source struct {
	prefix  string // prefix of step.Place for this file's statements; empty for the main file
	dir     string
	text    string
	at      int
	line    int
	started int // the line of the last command
}

type block struct {
	active     bool
	loop       *source // the position of its `while` command
	iterations int
}

func (s *source) advance(n int) string {
	text := s.text[s.at : s.at+n]
	s.at += n
	s.line += strings.Count(text, "\n")
	return text
}

func (s *source) restOfLine() string {
	line, _, _ := strings.Cut(s.text[s.at:], "\n")
	return s.advance(len(line))
}

// The method `until` skips a here document and returns it.
func (s *source) until(end string) string {
	s.restOfLine()
	document, _, found := strings.Cut(s.text[s.at:], "\n"+end)
	if s.advance(len(document)); found {
		s.advance(1 + len(end))
	}
	return strings.TrimPrefix(document+"\n", "\n")
}

var blockStart = regexp.MustCompile(`^(?i:if|while)\s*\(`)

// next returns the next command, or "" at the end. The result `dashed` reports whether the command was written with
// "--".
func (in *interpreter) next(s *source) (command string, dashed bool) {
	for s.at < len(s.text) {
		rest := s.text[s.at:]
		s.started = s.line
		switch {
		case rest[0] <= ' ':
			s.advance(1)
		case strings.HasPrefix(rest, in.delimiter):
			s.advance(len(in.delimiter))
		case rest[0] == '{' || rest[0] == '}':
			return s.advance(1), false
		case strings.HasPrefix(rest, "--"):
			if command = strings.TrimSpace(s.restOfLine()[2:]); command != "" {
				return command, true
			}
		case rest[0] == '#' || rest[0] == '-':
			s.restOfLine()
		default:
			length, skip := in.commandLength(rest)
			command = s.advance(length)
			s.advance(skip)
			return command, false
		}
	}
	return "", false
}

// commandLength finds the first delimiter outside quotes, or the brace of a block.
func (in *interpreter) commandLength(text string) (length, delimiter int) {
	opensBlock := blockStart.MatchString(text[:min(len(text), 20)])
	var quote byte
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c >= 0x80 && in.wide != nil && in.wide.MatchString(fmt.Sprintf("%x", c)), c == '\\' && quote != 0:
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case strings.HasPrefix(text[i:], in.delimiter):
			return i, len(in.delimiter)
		case c == '{' && opensBlock:
			return i, 0
		case c == '\'' || c == '"' || c == '`':
			quote = c
		}
	}
	return len(text), 0
}

var commandWord = regexp.MustCompile(`^\w*`)

// runFile executes a test file or an included one.
func (in *interpreter) runFile(path string) {
	text, err := os.ReadFile(path)
	if err != nil || in.depth == includesMax {
		return
	}
	s := &source{dir: filepath.Dir(path), text: string(text), line: 1}
	if in.depth > 0 {
		s.prefix = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) + ":"
	}
	in.depth++
	defer func() { in.depth-- }()
	blocks, iterations := []block{{active: true}}, 0
	for !in.ended {
		before := *s
		command, dashed := in.next(s)
		word := commandWord.FindString(command)
		name, argument := strings.ToLower(word), strings.TrimSpace(command[len(word):])
		top := blocks[len(blocks)-1]
		switch {
		case command == "":
			return
		case command == "{":
		case command == "}" && len(blocks) > 1:
			if blocks = blocks[:len(blocks)-1]; top.active && top.loop != nil {
				*s, iterations = *top.loop, top.iterations+1
			}
		case blockStart.MatchString(command) && (dashed || strings.HasPrefix(strings.TrimSpace(s.text[s.at:]), "{")):
			b := block{active: top.active && !in.disabled && iterations < iterationsMax && in.holds(s, argument), iterations: iterations}
			if name == "while" {
				b.loop = &before
			}
			blocks, iterations = append(blocks, b), 0
		case name == "delimiter":
			in.delimiter = argument
		case name == "enable_parsing" || name == "disable_parsing" || name == "enable_testcase" || name == "disable_testcase":
			in.disabled = name[0] == 'd'
		case name == "perl" || name == "write_file" || name == "append_file":
			in.hereDocument(s, name, strings.Fields(in.expand(argument)), top.active && !in.disabled)
		case top.active && !in.disabled && !in.execute(s, name, argument) && !dashed:
			in.query(s, command)
		}
	}
}

func (in *interpreter) hereDocument(s *source, name string, arguments []string, active bool) {
	file, end := "", "EOF"
	if name != "perl" && len(arguments) > 0 {
		file, arguments = arguments[0], arguments[1:]
	}
	if len(arguments) > 0 {
		end = arguments[0]
	}
	if text := s.until(end); active && file != "" {
		in.emit(s, step{Action: name, Name: file, Text: text})
	}
}

var (
	ignoredCommand = regexp.MustCompile(`^((en|dis)able_\w+|echo|error|execw?|exec_in_background|system|(real_)?sleep|replace_(result|column|regex|numeric_round)|` +
		`(partially_sorted|lowercase)_result|skip_if_hypergraph|assert|(vertical|horizontal)_results|die|ping|chmod|(copy|move|cat)_file|file_exists|(list|diff)_files\w*|` +
		`remove_files_wildcard|(mk|rm)dir|shutdown_server|send_quit|result_format|(start|end)_timer|sync_\w+|save_master_pos)$`)
	// waitingInclude matches the included files that wait for other sessions or restart the server.
	waitingInclude = regexp.MustCompile(`(\b|_)wait_|count_sessions|restart_|show_binlog|/have_|/not_|check_events_off`)
	leadBytes      = map[string]*regexp.Regexp{"sjis": shiftJIS, "cp932": shiftJIS, "gbk": chinese, "big5": chinese}
	shiftJIS       = regexp.MustCompile(`^[89ef]`)
	chinese        = regexp.MustCompile(`^[89a-f]`)
)

// execute runs a command of mysqltest, and returns false if there is no command with that name.
func (in *interpreter) execute(s *source, name, argument string) bool {
	switch name {
	case "let":
		variable, value, _ := strings.Cut(argument, "=")
		in.variables[strings.Trim(variable, "$ \t\n")] = in.value(s, strings.TrimSpace(value))
	case "inc", "dec":
		variable := strings.Trim(argument, "$;")
		n, _ := strconv.Atoi(strings.TrimSpace(in.variables[variable]))
		in.variables[variable] = strconv.Itoa(n + map[string]int{"inc": 1, "dec": -1}[name])
	case "source":
		if file := strings.Trim(in.expand(argument), `"; `); !waitingInclude.MatchString(file) {
			path := filepath.Join(in.dir, strings.TrimPrefix(file, in.dir))
			if _, err := os.Stat(path); err != nil {
				path = filepath.Join(s.dir, file)
			}
			in.runFile(path)
		}
	case "eval":
		in.query(s, in.expand(argument))
	case "query", "query_vertical", "query_horizontal":
		in.query(s, argument)
	case "send", "send_eval":
		if in.sendNext = true; name == "send_eval" {
			argument = in.expand(argument)
		}
		if argument != "" {
			in.query(s, argument)
		}
	case "reap":
		if sent, ok := in.sent[in.current]; ok {
			delete(in.sent, in.current)
			in.run(sent)
		}
	case "connect":
		fields := splitArguments(in.expand(argument), 5)
		if in.emit(s, step{Action: name, Conn: fields[0], Name: fields[2], Password: fields[3], Text: fields[4]}).Code == 0 {
			in.current = fields[0]
		}
	case "change_user":
		fields := splitArguments(in.expand(argument), 3)
		in.emit(s, step{Action: "connect", Conn: in.current, Name: fields[0], Password: fields[1], Text: fields[2]})
	case "connection":
		in.current = strings.TrimSuffix(in.expand(argument), ";")
	case "disconnect", "dirty_close":
		in.emit(s, step{Action: "disconnect", Conn: in.expand(argument)})
	case "remove_file":
		in.emit(s, step{Action: name, Name: in.expand(argument)})
	case "character_set":
		in.wide = leadBytes[argument]
	case "sorted_result":
		in.sortNext = true
	case "require":
		in.skipNext = true
	case "skip", "exit":
		in.ended = true
	default:
		return ignoredCommand.MatchString(name)
	}
	return true
}

func splitArguments(text string, count int) []string {
	fields := append(strings.Split(strings.Trim(text, "(); "), ","), make([]string, count)...)
	for i, field := range fields {
		fields[i] = strings.Trim(field, " \t\n\"'")
	}
	return fields
}

func (s *source) place() string { return s.prefix + strconv.Itoa(s.started) }

func (in *interpreter) emit(s *source, st step) *answer {
	st.Place = s.place()
	return in.run(st)
}

func (in *interpreter) run(st step) *answer {
	a := in.do(st)
	if a == nil {
		in.ended = true
		return new(answer)
	}
	if st.Action == "query" {
		in.variables["mysql_errno"] = strconv.Itoa(a.Code)
	}
	return a
}

func (in *interpreter) query(s *source, text string) {
	st := step{Action: "query", Place: s.place(), Conn: in.current, Text: text, AnyOrder: in.sortNext}
	switch {
	case in.skipNext:
	case in.sendNext:
		in.sent[in.current] = st
	default:
		in.run(st)
	}
	in.skipNext, in.sendNext, in.sortNext = false, false, false
}

var reference = regexp.MustCompile(`\\[\\$"]|\$\{\w+\}|\$\w+`)

// expand replaces variables by their values.
func (in *interpreter) expand(text string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == `\"` {
			return match
		}
		if match[0] == '\\' {
			return match[1:]
		}
		return in.variables[strings.Trim(match, "${}")]
	})
}

var getValue = regexp.MustCompile(`(?s)^query_get_value\s*\((.*),\s*([^,]*?)\s*,\s*(\d+)\s*\)$`)

// value evaluates the right side of a `let` command, which may be a query.
func (in *interpreter) value(s *source, text string) string {
	ask := func(query string) *answer {
		return in.emit(s, step{Action: "query", Conn: in.current, Text: in.expand(query)})
	}
	if m := getValue.FindStringSubmatch(text); m != nil {
		a := ask(strings.Trim(m[1], `" `))
		row, _ := strconv.Atoi(m[3])
		for i, column := range a.Columns {
			if column == m[2] && row >= 1 && row <= len(a.Rows) && i < len(a.Rows[row-1]) {
				return a.Rows[row-1][i]
			}
		}
		return "No such row"
	}
	if end := strings.LastIndexByte(text, '`'); end > 0 && text[0] == '`' {
		if a := ask(text[1:end]); len(a.Rows) > 0 {
			return strings.ReplaceAll(strings.Join(a.Rows[0], "\t"), null, "")
		}
		return ""
	}
	return in.expand(text)
}

var comparison = regexp.MustCompile(`^(\$\w+)\s*(==|!=|<=|>=|<|>)\s*(.*)$`)

// The method `holds` evaluates the condition of an `if` or `while` command.
func (in *interpreter) holds(s *source, condition string) bool {
	condition = strings.TrimSpace(condition[1:max(1, strings.LastIndexByte(condition, ')'))])
	if rest, negated := strings.CutPrefix(condition, "!"); negated {
		return !in.holds(s, "("+rest+")")
	}
	m := comparison.FindStringSubmatch(condition)
	if m == nil {
		value := strings.TrimSpace(in.value(s, condition))
		return value != "" && value != "0"
	}
	left, right := in.expand(m[1]), strings.Trim(in.value(s, m[3]), `'"`)
	a, _ := strconv.Atoi(left)
	b, _ := strconv.Atoi(right)
	return map[string]bool{"==": left == right, "!=": left != right, "<": a < b, "<=": a <= b, ">": a > b, ">=": a >= b}[m[2]]
}
