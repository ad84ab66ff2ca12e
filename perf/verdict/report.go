package verdict

import (
	"fmt"
	"strings"
)

// A Report is a list of lines with figures and verdicts.
type Report struct {
	lines  []string
	failed int
}

// Say adds a line.
func (r *Report) Say(format string, args ...any) {
	r.lines = append(r.lines, fmt.Sprintf(format, args...))
}

// Hold adds a line with the verdict on a figure.
func (r *Report) Hold(held bool, format string, args ...any) {
	mark := "ok  "
	if !held {
		mark = "FAIL"
		r.failed++
	}
	r.Say(mark+" "+format, args...)
}

// Held reports whether all figures met their thresholds.
func (r *Report) Held() bool { return r.failed == 0 }

// String returns the report as text. Each line ends with a newline.
func (r *Report) String() string { return strings.Join(r.lines, "\n") + "\n" }
