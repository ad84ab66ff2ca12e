package console

import (
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// widthOfFiles is the width of output that does not go to a terminal. It is so wide that no key is truncated.
const widthOfFiles = 200

// Screen shows pages on a terminal, where each replaces the previous one, or appends them to a file.
type Screen struct {
	w    io.Writer
	fd   int  // of the terminal
	live bool // a terminal that can move its cursor
	bold bool
	open bool // the terminal shows its alternate screen
	last *Page
}

// NewScreen returns a Screen that writes to w. The environment gives the terminal's capabilities.
func NewScreen(w io.Writer, getenv func(string) string) *Screen {
	s := &Screen{w: w, fd: terminal(w)}
	if s.fd < 0 {
		return s
	}
	s.live = getenv("TERM") != "" && getenv("TERM") != "dumb"
	s.bold = s.live && getenv("NO_COLOR") == ""
	return s
}

// Terminal reports whether w is a terminal.
func Terminal(w io.Writer) bool { return terminal(w) >= 0 }

// terminal returns w's descriptor, or -1 if w is not a terminal.
func terminal(w io.Writer) (fd int) {
	f, ok := w.(*os.File)
	if !ok {
		return -1
	}
	if _, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ); err != nil {
		return -1
	}
	return int(f.Fd())
}

// Live reports whether a page can be redrawn in place.
func (s *Screen) Live() bool { return s.live }

// size returns the terminal's current size.
func (s *Screen) size() Size {
	if s.fd >= 0 {
		if ws, err := unix.IoctlGetWinsize(s.fd, unix.TIOCGWINSZ); err == nil && ws.Col > 0 {
			return Size{Width: int(ws.Col), Height: int(ws.Row)}
		}
		return Size{Width: 80}
	}
	return Size{Width: widthOfFiles}
}

// Show appends a page to the output.
func (s *Screen) Show(p *Page) error {
	size := s.size()
	size.Height = 0
	return p.Print(s.w, size, s.bold)
}

// Draw replaces the previous page.
func (s *Screen) Draw(p *Page) error {
	if !s.live {
		return s.Show(p)
	}
	var b strings.Builder
	if !s.open {
		b.WriteString("\x1b[?1049h\x1b[?25l") // switch to the alternate screen, and hide the cursor
		s.open = true
	}
	s.last = p
	size := s.size()
	size.Height = max(size.Height-1, 0) // writing the last line would scroll
	b.WriteString("\x1b[H")
	for _, line := range p.lines(size, s.bold) {
		b.WriteString(line + "\x1b[K\r\n")
	}
	b.WriteString("\x1b[J")
	_, err := io.WriteString(s.w, b.String())
	return err
}

// Close restores the terminal, and leaves the last page on it.
func (s *Screen) Close() error {
	if !s.open {
		return nil
	}
	s.open = false
	if _, err := io.WriteString(s.w, "\x1b[?25h\x1b[?1049l"); err != nil {
		return err
	}
	return s.Show(s.last)
}
