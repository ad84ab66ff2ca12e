package cli

import (
	"io"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/pandabeardb/panda/appliance/console"
)

// An exportProgress shows a progress bar of the bytes read, on a terminal.
type exportProgress struct {
	stop, stopped chan struct{}
}

func (e *exporter) showProgress(w io.Writer) *exportProgress {
	p := &exportProgress{}
	if !console.Terminal(w) {
		return p
	}
	p.stop, p.stopped = make(chan struct{}), make(chan struct{})
	go e.runProgress(w, p) // ends with p.end
	return p
}

func (p *exportProgress) end() {
	if p.stop != nil {
		close(p.stop)
		<-p.stopped
	}
}

func (e *exporter) runProgress(w io.Writer, p *exportProgress) {
	defer close(p.stopped)
	total := int64(0)
	for _, t := range e.tables { // the writer reports errors
		if e.definitionOnly(&t) {
			continue
		}
		if rows, err := e.dir.Open(t.table); err == nil {
			total += rows.Bytes()
			rows.Close()
		}
	}
	bar := progressbar.NewOptions64(total, progressbar.OptionSetWriter(w), progressbar.OptionSetDescription("exporting"),
		progressbar.OptionFullWidth(), progressbar.OptionShowBytes(true), progressbar.OptionClearOnFinish())
	bar.RenderBlank() // starts the bar's timer
	ticks := time.NewTicker(barEvery)
	defer ticks.Stop()
	for {
		select {
		case <-p.stop:
			bar.Clear()
			return
		case <-ticks.C:
			done := e.done.Load()
			bar.ChangeMax64(max(total, done) + 1) // a full bar would stop updating
			bar.Set64(done)
		}
	}
}
