package acl

import "sync"

// An Entry records a denied request.
type Entry struct {
	ID                   int64
	Count                int
	Reason               Reason
	Context              string // toplevel, multi, lua
	Object, User, Client string
	CreatedMS, UpdatedMS int64
}

// mergeMS is the time within which a repeated denial increments an entry's count instead of adding an entry.
const mergeMS = 60_000

// A Log holds the most recent denials.
type Log struct {
	mu      sync.Mutex
	nextID  int64
	entries []Entry // the newest first
}

// Add records a denial, and trims the log to the given number of entries.
func (l *Log) Add(e Entry, nowMS int64, most int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.entries {
		have := &l.entries[i]
		if have.Reason == e.Reason && have.Context == e.Context && have.Object == e.Object && have.User == e.User && nowMS-have.UpdatedMS <= mergeMS {
			e.ID, e.Count, e.CreatedMS, e.UpdatedMS = have.ID, have.Count+1, have.CreatedMS, nowMS
			copy(l.entries[1:], l.entries[:i])
			l.entries[0] = e
			return
		}
	}
	e.ID, e.Count, e.CreatedMS, e.UpdatedMS = l.nextID, 1, nowMS, nowMS
	l.nextID++
	l.entries = append([]Entry{e}, l.entries[:min(len(l.entries), max(most-1, 0))]...)
	l.entries = l.entries[:min(len(l.entries), most)]
}

// Latest returns up to the given number of entries, newest first.
func (l *Log) Latest(most int) []Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]Entry(nil), l.entries[:min(most, len(l.entries))]...)
}

// Reset removes all entries.
func (l *Log) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = nil
}
