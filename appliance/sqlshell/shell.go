package sqlshell

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// A Shell runs statements as their text arrives.
type Shell struct {
	conn         *client.Conn
	out          *bufio.Writer
	format       string
	printsStatus bool // print each statement's status, for interactive use
	parts        statements
	depth        int // nesting depth of source commands

	Warnings     io.Writer // where the server's warnings are shown; nil: nowhere
	pending      pendingWarnings
	lineNumber   int // in the running script
	lastLine     int // see LastLine
	charsetNamed bool
}

// Formats lists the output formats.
var Formats = []string{"table", "csv", "json"}

// New makes a Shell that writes results in one of the Formats.
func New(conn *client.Conn, out io.Writer, format string) *Shell {
	return &Shell{conn: conn, out: bufio.NewWriterSize(out, 64<<10), format: format, parts: statements{delimiter: ";"}}
}

var errDelimiter = errors.New("delimiter: name the string that ends statements")

// ErrQuit means that the user has asked to quit.
var ErrQuit = errors.New("quit")

// Run runs all statements of a text. The last one needs no delimiter.
func (s *Shell) Run(text io.Reader) error {
	in, err := decodeScript(text)
	if err != nil {
		return err
	}
	outer := s.lineNumber
	defer func() { s.lineNumber = outer }()
	s.lineNumber = 0
	if err = s.runLines(in); err == nil || errors.Is(err, ErrQuit) {
		err = cmp.Or(s.showWarnings(nil), err)
	}
	return err
}

// LastLine returns the line of its script at which the last statement ended.
func (s *Shell) LastLine() int { return s.lastLine }

func (s *Shell) runLines(in *bufio.Reader) error {
	inDump := false
	for {
		line, err := in.ReadString('\n')
		if line != "" {
			s.lineNumber++
			inDump = isInDump(line, inDump)
			if bare, ok := strings.CutSuffix(line, "\r\n"); ok { // as the mysql client does; dumps write \r as an escape
				line = bare + "\n"
			}
			if err := s.line(line); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
	}
	if inDump && s.Warnings != nil {
		fmt.Fprintln(s.Warnings, `Warning: the dump may be cut off: it ends without the line "-- Dump completed"`)
	}
	if rest := s.parts.rest(); len(rest) > 0 {
		return s.statement(rest, false)
	}
	return nil
}

// The comments around the SQL of `panda export`. The last one is also mysqldump's.
const (
	ExportStart = "-- Exported by panda export"
	DumpEnd     = "-- Dump completed"
)

// isInDump reports whether a dump's first comment has been read, but not its last. `before` is the result for the
// previous line.
func isInDump(line string, before bool) bool {
	if strings.HasPrefix(line, "-- MySQL dump ") || strings.HasPrefix(line, "-- MariaDB dump ") || strings.HasPrefix(line, ExportStart) {
		return true
	}
	return before && !strings.HasPrefix(line, DumpEnd)
}

// line takes one line, and runs the statements that end in it.
func (s *Shell) line(line string) error {
	if s.parts.empty() {
		if done, err := s.order(line); done || err != nil {
			return err
		}
	}
	s.parts.add([]byte(line))
	for {
		statement, upright, ok := s.parts.next()
		if !ok {
			return nil
		}
		if len(statement) == 0 {
			continue
		}
		if err := s.statement(statement, upright); err != nil {
			return err
		}
	}
}

const help = `Statements end with ; or with \G, which prints each column on its own line.
  delimiter X   statements end with X
  source FILE   run the statements of a file
  quit          leave, as Ctrl-D does
The tab key completes names and words.
`

const filesMax = 16 // the nesting limit of source commands

// order runs a line if it is a shell command rather than SQL.
func (s *Shell) order(line string) (done bool, err error) {
	word, rest := command(line)
	switch word {
	case "quit", "exit", `\q`, "quit;", "exit;":
		return true, ErrQuit
	case "help", `\h`, "?", "help;":
		if rest != "" {
			return false, nil // the server's HELP statement
		}
		s.out.WriteString(help)
		return true, s.out.Flush()
	case "delimiter", `\d`:
		if rest == "" {
			return true, errDelimiter
		}
		s.parts.delimiter = readDelimiter(rest)
		return true, nil
	case "use":
		if !strings.Contains(rest, s.parts.delimiter) {
			return true, s.statement([]byte(strings.TrimSpace(line)), false)
		}
	case "source", `\.`:
		f, err := os.Open(strings.TrimSuffix(rest, ";"))
		if err != nil {
			return true, err
		}
		defer f.Close()
		if s.depth++; s.depth > filesMax {
			return true, errors.New("source: files are nested too deeply")
		}
		defer func() { s.depth-- }()
		return true, s.Run(f)
	}
	return false, nil
}

// statement runs a statement and writes its results.
func (s *Shell) statement(text []byte, upright bool) error {
	s.lastLine = s.lineNumber
	if err := cmp.Or(s.showWarnings(text), s.checkEncoding(text)); err != nil {
		return err
	}
	start := time.Now()
	out := &results{Writer: s.out, parts: &s.parts, printsStatus: s.printsStatus, took: func() time.Duration { return time.Since(start) }}
	switch {
	case upright:
		out.format = &uprightFormat{}
	case s.format == "csv":
		out.format = &csvFormat{}
	case s.format == "json":
		out.format = &jsonFormat{}
	default:
		out.format = &tableFormat{}
	}
	err := s.conn.Run(text, out)
	if serverErr := (*client.Error)(nil); errors.As(err, &serverErr) { // the message may quote other users' data
		serverErr.Text = shown(serverErr.Text)
	}
	if err = errors.Join(err, s.out.Flush()); err != nil {
		return err
	}
	if s.pending = (pendingWarnings{out.warnings, s.lineNumber}); s.printsStatus {
		return s.showWarnings(nil)
	}
	return nil
}

// results writes the results of one statement.
type results struct {
	*bufio.Writer
	parts        *statements // the splitter that holds the remaining input
	format       format
	printsStatus bool
	took         func() time.Duration
	rows         int
	inRows       bool
	warnings     int // of the last result
}

func (r *results) Columns(columns []client.Column) error {
	r.rows, r.inRows = 0, true
	return r.format.begin(r.Writer, columns)
}

func (r *results) Row(values [][]byte) error {
	r.rows++
	return r.format.row(r.Writer, values)
}

func (r *results) End(s client.Status) error {
	r.parts.plain, r.warnings = s.PlainBackslash, s.Warnings
	if r.inRows {
		if err := r.format.end(r.Writer); err != nil {
			return err
		}
	}
	if r.printsStatus {
		r.printStatus(s)
	}
	r.inRows = false
	return r.Flush()
}

// printStatus prints the status of a finished statement.
func (r *results) printStatus(s client.Status) {
	seconds := r.took().Seconds()
	switch {
	case !r.inRows:
		fmt.Fprintf(r, "OK, %s", counted(int(s.Affected), "row", "affected"))
	case r.rows == 0:
		r.WriteString("No rows")
	default:
		r.WriteString(strings.TrimSpace(counted(r.rows, "row", "")))
	}
	if s.Warnings > 0 {
		fmt.Fprintf(r, ", %s", strings.TrimSpace(counted(s.Warnings, "warning", "")))
	}
	fmt.Fprintf(r, " (%.2f s)\n", seconds)
	if s.Info != "" {
		fmt.Fprintln(r, s.Info)
	}
	r.WriteByte('\n')
}

func counted(n int, noun, behind string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s %s", n, noun, behind)
}
