package sqlshell

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"golang.org/x/term"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// A Terminal reads interactive input.
type Terminal struct {
	in      *os.File
	lines   *term.Terminal
	history *history
}

// NewTerminal returns a Terminal, or nil unless both the input and the output are terminals. historyFile may be empty.
func NewTerminal(in, out *os.File, historyFile string) *Terminal {
	if !term.IsTerminal(int(in.Fd())) || !term.IsTerminal(int(out.Fd())) {
		return nil
	}
	t := &Terminal{in: in, history: readHistory(historyFile)}
	t.lines = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, out}, "")
	t.lines.History = t.history
	if width, height, err := term.GetSize(int(out.Fd())); err == nil && width > 0 { // a pty whose size was never set reports 0
		t.lines.SetSize(width, height)
	}
	return t
}

// raw calls the given function with the terminal in raw mode. Outside raw mode, Ctrl-C raises a signal.
func (t *Terminal) raw(do func() error) error {
	before, err := term.MakeRaw(int(t.in.Fd()))
	if err != nil {
		return err
	}
	return errors.Join(do(), term.Restore(int(t.in.Fd()), before))
}

// Password prompts for a password without echo.
func (t *Terminal) Password(prompt string) (password string, err error) {
	err = t.raw(func() error {
		password, err = t.lines.ReadPassword(prompt)
		return err
	})
	return password, err
}

// Talk runs interactive statements until the user quits. The callback `stop` interrupts a running statement.
func (s *Shell) Talk(t *Terminal, stop func()) error {
	s.printsStatus = true
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	go func() {
		for range interrupts {
			stop()
		}
	}()
	defer close(interrupts)
	words := &completer{conn: s.conn}
	t.lines.AutoCompleteCallback = words.complete
	for {
		t.lines.SetPrompt("sql> ")
		if !s.parts.empty() {
			t.lines.SetPrompt("  -> ")
		}
		var line string
		err := t.raw(func() (err error) {
			if line, err = t.lines.ReadLine(); errors.Is(err, term.ErrPasteIndicator) {
				return nil
			}
			return err
		})
		switch {
		case errors.Is(err, io.EOF) && !s.parts.empty(): // Ctrl-C discards the statement
			s.parts.rest()
			s.out.WriteString("\n")
			s.out.Flush()
			continue
		case errors.Is(err, io.EOF):
			return s.out.Flush()
		case err != nil:
			return err
		}
		words.forget(line)
		var serverErr *client.Error
		var file *fs.PathError
		switch err := s.line(line + "\n"); {
		case errors.Is(err, ErrQuit):
			return nil
		case errors.As(err, &serverErr), errors.As(err, &file), errors.Is(err, errDelimiter), errors.Is(err, errEncoding):
			s.parts.rest() // discard the statements after the failed one
			s.out.WriteString(err.Error() + "\n")
			s.out.Flush()
		case err != nil:
			return err
		}
	}
}

const historyMax = 2000 // lines

// history holds the typed lines, oldest first, and saves them to a file.
type history struct {
	lines []string
	file  string
}

func readHistory(name string) *history {
	h := &history{file: name}
	f, err := os.Open(name)
	if err != nil {
		return h
	}
	defer f.Close()
	for in := bufio.NewScanner(f); in.Scan(); {
		h.lines = append(h.lines, in.Text())
	}
	if len(h.lines) > 2*historyMax { // trim it only occasionally
		h.lines = h.lines[len(h.lines)-historyMax:]
		os.WriteFile(name, []byte(strings.Join(h.lines, "\n")+"\n"), 0o600)
	}
	return h
}

// Add keeps a line, unless the line may contain a password.
func (h *history) Add(line string) {
	small := strings.ToLower(line)
	if strings.TrimSpace(line) == "" || strings.Contains(small, "password") || strings.Contains(small, "identified") ||
		len(h.lines) > 0 && h.lines[len(h.lines)-1] == line {
		return
	}
	h.lines = append(h.lines, line)
	if h.file == "" {
		return
	}
	f, err := os.OpenFile(h.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY|syscall.O_CLOEXEC, 0o600)
	if err != nil {
		h.file = "" // stop saving the history
		return
	}
	io.WriteString(f, line+"\n")
	f.Close()
}

func (h *history) Len() int        { return len(h.lines) }
func (h *history) At(i int) string { return h.lines[len(h.lines)-1-i] }
