package persist

import (
	"bytes"

	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// A Journal is a state that changes too often for SetState. After closing a group, the writer asks for the Journal's
// changes and writes them in that group. So a command's journal entry is durable no later than the command's
// effects.
//
// Recovery may repeat the entries that were made during a snapshot, in their order.
type Journal interface {
	// RestoreJournal receives the entries that earlier processes have logged.
	RestoreJournal(entries []byte)
	// HasJournalEntries reports whether there is anything to log.
	HasJournalEntries() bool
	// TakeJournalEntries appends the new entries to dst. If `replaces` is true, all earlier entries are obsolete.
	TakeJournalEntries(dst []byte) (entries []byte, replaces bool)
}

const (
	journalKeptMax   = 1 << 20  // bounds the buffers that are kept for reuse
	journalRecordMax = 32 << 10 // longer entries are split, so that they fit in the log's buffers
)

var journalKey, journalMoreKey = []byte(record.Journal), []byte(record.JournalMore)

// journalWriter is the writer's state for the Journal.
type journalWriter struct {
	source  Journal
	entries []byte
	batch   *effects.Batch
}

// SetJournal restores j, and logs its entries from now on. The keyspace must have a log, and has at most one Journal.
func (k *Keyspace) SetJournal(j Journal) {
	j.RestoreJournal(bytes.Clone(k.State(record.Journal)))
	k.journal.Store(&journalWriter{source: j, batch: k.stream.NewBatch()})
}

func (k *Keyspace) hasJournalEntries() bool {
	w := k.journal.Load()
	return w != nil && w.source.HasJournalEntries()
}

// addJournalEntries adds the new entries to the group that has just been closed.
func (k *Keyspace) addJournalEntries() {
	if !k.hasJournalEntries() {
		return
	}
	w := k.journal.Load()
	entries, replaces := w.source.TakeJournalEntries(w.entries)
	k.stateMu.Lock()
	key, state := journalMoreKey, k.states[record.Journal]
	if replaces {
		key, state = journalKey, emptyForReuse(state)
	}
	k.states[record.Journal] = append(state, entries...)
	k.stateMu.Unlock()
	w.batch.Clear()
	for rest, first := entries, true; first || len(rest) > 0; key, first = journalMoreKey, false {
		n := min(len(rest), journalRecordMax)
		k.logWritten.Add(int64(w.batch.Put(&record.Record{Kind: record.KindState, Key: key, Value: rest[:n]})))
		rest = rest[n:]
	}
	k.chunks, w.entries = w.batch.AppendChunks(k.chunks), emptyForReuse(entries)
}

// repeatJournal logs the whole journal before the log closes, because Keyspace.resume reads no snapshot.
func (k *Keyspace) repeatJournal() {
	if entries := k.State(record.Journal); len(entries) > 0 || k.hasJournalEntries() {
		k.stream.Put(stateRecord(record.Journal, entries))
	}
}

// resumeJournal restores the journal from the log's records, for a saved store.
func (k *Keyspace) resumeJournal(records []byte) {
	for len(records) > 0 && k.logs() {
		kind, _, n := record.Peek(records)
		if kind == record.KindState {
			r, _ := record.ParseChecked(records)
			if entries, begun := k.states[record.Journal]; begun && string(r.Key) == record.JournalMore {
				k.states[record.Journal] = append(entries, r.Value...)
			} else if string(r.Key) == record.Journal {
				k.states[record.Journal] = bytes.Clone(r.Value)
			}
		}
		records = records[n:]
	}
}

func emptyForReuse(b []byte) []byte {
	if cap(b) > journalKeptMax {
		return nil
	}
	return b[:0]
}
