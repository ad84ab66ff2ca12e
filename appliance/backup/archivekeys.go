package backup

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/pandabeardb/panda/internal/durable"
)

// archiveKeys writes a series of keys. It stores the node's frames as they arrive.
func (a *Archiver) archiveKeys(ctx context.Context, j *job) (err error) {
	since := a.endOfEarlierKeys(j)
	c, err := a.dial.call(ctx, request{Op: opKeyLog, Node: j.node, Slots: j.slots, Since: since})
	if err != nil {
		return err
	}
	defer c.close()
	ended := make(chan struct{})
	defer close(ended)
	go func() {
		select {
		case <-j.finish:
			writeMessage(c.conn, request{Op: opCut}) // the reader reports a broken connection
		case <-ended:
		}
	}()
	w := &changesWriter{dir: a.newSeriesDir(keysPart, j.node), job: j, extent: extent{Name: changesName}}
	defer func() { err = errors.Join(err, w.close()) }()
	for {
		kind, payload, err := c.in.next()
		var r report
		if err == nil && kind == frameMessage {
			err = json.Unmarshal(payload, &r)
		}
		switch {
		case err != nil || r.Done:
			return c.wrap(err)
		case !r.Through.IsZero():
			err = w.commitIfOwner(ctx, r.Through)
		default:
			if r.Keys != nil && w.from.IsZero() { // the first keyState marks the end of the scan
				w.from = r.Keys.Time
				a.noteDowntimeGap(j.part, since, w.from)
			}
			err = w.add(kind, payload)
		}
		if err != nil {
			return err
		}
	}
}

// noteDowntimeGap reports a gap if the first series after a restart begins later than its predecessor ends.
func (a *Archiver) noteDowntimeGap(p *part, end, begin time.Time) {
	if end.IsZero() || !begin.After(end) {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.noteGap(p, end, errors.New("the data folder lacks the changes made around the restart, for example after a snapshot or a flush"))
}

// endOfEarlierKeys returns the time at which the previous process stopped archiving. Only the first job gets that time,
// so if the data folder cannot be read, the next job falls back to a scan.
func (a *Archiver) endOfEarlierKeys(j *job) time.Time {
	if a.triedHistory.Swap(true) || a.service.table() != nil {
		return time.Time{}
	}
	l, _ := listSeries(a.Dir, keysPart) // prune reports any error
	if periods := l.ofEra(j.era.Number).periods(keysPart); len(periods) > 0 {
		return periods[len(periods)-1].Through
	}
	return time.Time{}
}

// A changesWriter writes the files of a series of keys.
type changesWriter struct {
	dir       string
	job       *job
	from      time.Time
	through   time.Time // the Through time of the last journal entry
	reached   time.Time // the time of the last journal entry, confirmed or not
	file      *os.File  // nil until the first frame
	out       *bufio.Writer
	extent    extent
	committed int64
	journal   *journal  // nil until the scan is complete
	confirmAt time.Time // the earliest time at which the voters are asked again
}

func (w *changesWriter) add(kind byte, payload []byte) (err error) {
	if w.file == nil {
		if err := markUnfinished(w.dir); err != nil {
			return err
		}
		if err := durable.MkdirAll(w.dir, dirMode); err != nil {
			return err
		}
		if w.file, err = os.OpenFile(filepath.Join(w.dir, changesName), os.O_WRONLY|os.O_APPEND|os.O_CREATE|os.O_EXCL, fileMode); err != nil {
			return err
		}
		w.out = bufio.NewWriterSize(io.MultiWriter(w.file, &w.extent), 2*bufferBytes)
	}
	return writeFrame(w.out, kind, payload)
}

// confirmWaitMax bounds the wait for the voters, during which the node's changes queue up. A pause of the same length
// follows each failure.
const confirmWaitMax = time.Second

var errUnconfirmed = errors.New("no majority of the voters confirms who owns the keys, so a restore of the latest changes needs --allow-inexact; see panda cluster status")

// commitIfOwner asks the voters whether the job's node still has its slots, because an owner that is cut off does not
// know that it was replaced. Without an answer, it commits the changes as unconfirmed.
func (w *changesWriter) commitIfOwner(ctx context.Context, through time.Time) error {
	j, s, confirmed := w.job, w.job.archiver.service, false
	if !time.Now().Before(w.confirmAt) {
		ctx, cancel := context.WithTimeout(ctx, confirmWaitMax)
		defer cancel()
		if confirmed = s.refreshTable(ctx, j.node); !confirmed {
			w.confirmAt = time.Now().Add(confirmWaitMax)
		}
	}
	t := s.table()
	if t != nil && slices.ContainsFunc(j.slots, func(slot uint16) bool { return t.Owner(slot) != j.node }) {
		return errors.New("its slots have another owner")
	}
	return w.commit(through, confirmed && (t != nil || j.node == 0))
}

func (w *changesWriter) commit(through time.Time, confirmed bool) error {
	if w.from.IsZero() {
		return errProtocol
	}
	if through.Before(w.reached.Add(-clockStepMin)) { // the times come from the clock of the node that owns the keys
		w.job.archiver.clock.endEra(w.job.era)
	}
	w.reached = through
	err := cmp.Or(w.job.checkClock(), w.out.Flush())
	if err == nil {
		err = checkNotLost(w.file.Name(), w.extent.Size)
	}
	e := &entry{At: time.Now(), Through: through}
	if !confirmed {
		e.Through, e.Unconfirmed = w.through, through
	}
	if err == nil && w.extent.Size > w.committed {
		e.Files, err = []extent{w.extent}, w.file.Sync()
	}
	if err == nil && w.journal == nil {
		w.journal, err = createJournal(w.dir, seriesHead{From: w.from, Slots: bitsOf(w.job.slots), Era: w.job.era, Follows: w.job.follows})
	}
	if err == nil {
		err = w.journal.add(e)
	}
	if err != nil {
		return err
	}
	if w.committed, w.through = w.extent.Size, e.Through; confirmed {
		w.job.progress(w.from, through, nil)
	} else {
		w.job.noteUnconfirmed()
	}
	return nil
}

// close closes the files. It removes the series if the series has no journal entry.
func (w *changesWriter) close() (err error) {
	if w.file != nil {
		err = w.file.Close()
	}
	if w.committed == 0 {
		removeUnfinished(w.dir) // if this fails, the next start removes it
	}
	return err
}
