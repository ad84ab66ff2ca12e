package backup

import (
	"bytes"
	"cmp"
	"context"
	"reflect"
	"time"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// A historySender sends a data folder's snapshot and log as the full copy of a series. Unlike a scan, those files also
// describe the past, so the series can begin where the archive of the previous process ends.
type historySender struct {
	*sender
	ctx    context.Context
	from   time.Time         // the time from which the series is exact
	last   time.Time         // the time of the latest group
	states map[string][]byte // the values of persist.Keyspace.SetState so far
}

func (s *sender) sendHistory(ctx context.Context, states *stateWatch) error {
	keys := s.service.Keys
	state := states.read()
	state.CacheMarks = keys.Store.CacheMarks() // the files still have the flushed items
	states.last = new(state)
	h := &historySender{sender: s, ctx: ctx, from: s.request.Since, states: map[string][]byte{}}
	read, err := keys.ReadHistory(h)
	if err != nil {
		return err
	}
	s.queue.sent = read.Last
	state.Time = later(h.from, read.From)
	if now := states.read(); !reflect.DeepEqual(&now, states.last) || later(state.Time, h.last).After(time.Now()) {
		if err := s.sendOpenGroup(ctx); err != nil {
			return err
		}
		state, states.last = now, &now // the time of the change is unknown
		state.Time = later(time.Now(), h.last)
	}
	return writeMessage(s.out, report{Keys: &state})
}

// Snapshot implements persist.HistoryReader.
func (h *historySender) Snapshot(records []byte) error {
	if _, err := h.changesState(records); err != nil {
		return err
	}
	return cmp.Or(h.ctx.Err(), h.sendRecords(frameScan, records))
}

// Changes implements persist.HistoryReader.
func (h *historySender) Changes(closed time.Time, records []byte) error {
	changed, err := h.changesState(records)
	switch {
	case err != nil:
		return err
	case time.Until(closed) > clockStepMin: // the series could not begin before that time, so the next job scans the keys
		return errClockSetBack
	case closed.IsZero():
		h.from, closed = time.Now(), h.last
	case closed.Before(h.last): // the clock was set back
		closed = h.last
		fallthrough
	case changed:
		h.from = later(h.from, closed)
	}
	h.last = later(closed, time.Unix(0, 0))
	return cmp.Or(h.ctx.Err(), h.sendGroup(h.last, records))
}

// changesState reports whether the records change the keyState. Only the current keyState is known, not its history.
func (h *historySender) changesState(records []byte) (changed bool, err error) {
	err = eachRecord(records, func(r *record.Record, _ []byte) error {
		isJournal := string(r.Key) == record.Journal || string(r.Key) == record.JournalMore // not included in a backup
		if r.Kind == record.KindState && !isJournal && !bytes.Equal(h.states[string(r.Key)], r.Value) {
			changed, h.states[string(r.Key)] = true, bytes.Clone(r.Value)
		}
		changed = changed || r.Kind == record.KindSet && r.DB == databaseTable
		return nil
	})
	return changed, err
}
