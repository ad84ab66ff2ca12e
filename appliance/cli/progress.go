package cli

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/pandabeardb/panda/appliance/console"
)

// A progressState is what a long command is doing at one moment.
type progressState struct {
	activity    string // "": nothing to show
	done, total int64
	inBytes     bool
	status      string // shown in the place of a bar
}

func (s progressState) line() string {
	switch {
	case s.status != "":
		return s.activity + ": " + s.status
	case s.inBytes:
		return fmt.Sprintf("%s: %s of about %s", s.activity, console.Bytes(float64(s.done)), console.Bytes(float64(max(s.total, s.done))))
	}
	return fmt.Sprintf("%s: %d of about %d", s.activity, s.done, max(s.total, s.done))
}

// A progressView shows a progress bar on a terminal, and otherwise prints a line periodically. Any goroutine may call
// its note method.
type progressView struct {
	w          io.Writer
	onTerminal bool

	mu       sync.Mutex
	activity string
	bar      *progressbar.ProgressBar // nil: none is drawn
	shownAt  time.Time
}

func newProgressView(w io.Writer) *progressView {
	return &progressView{w: w, onTerminal: console.Terminal(w), shownAt: time.Now()}
}

// during displays the progress while the function `work` runs.
func (v *progressView) during(state func() progressState, work func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()
	ticks := time.NewTicker(barEvery)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
			v.show(state())
		case <-done:
			v.show(progressState{})
			return
		}
	}
}

func (v *progressView) note(text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.clear()
	fmt.Fprintln(v.w, "panda:", text)
}

func (v *progressView) clear() {
	if v.onTerminal && v.activity != "" {
		io.WriteString(v.w, "\r\x1b[K")
	}
}

func (v *progressView) show(s progressState) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if s.activity != v.activity {
		v.clear()
		v.activity, v.bar = s.activity, nil
	}
	switch {
	case s.activity == "":
	case !v.onTerminal:
		if time.Since(v.shownAt) >= lineEvery {
			v.shownAt = time.Now()
			fmt.Fprintln(v.w, "panda:", s.line())
		}
	case s.status != "":
		v.clear()
		io.WriteString(v.w, s.line())
	default:
		total := max(s.total, s.done) + 1 // a full bar would stop updating
		if v.bar == nil {
			v.bar = progressbar.NewOptions64(total, progressbar.OptionSetWriter(v.w), progressbar.OptionSetDescription(s.activity),
				progressbar.OptionFullWidth(), progressbar.OptionShowCount(), progressbar.OptionShowBytes(s.inBytes))
		}
		v.bar.ChangeMax64(total)
		v.bar.Set64(s.done)
	}
}
