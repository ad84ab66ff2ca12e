package stats

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// ErrorStats counts error replies by their first word.
type ErrorStats struct {
	mu     sync.Mutex
	counts map[string]int64
	total  int64
}

// errorCodesMax limits the number of distinct error codes, because scripts can invent new ones.
const errorCodesMax = 128

// Note counts an error by its code.
func (e *ErrorStats) Note(code string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.total++
	if e.counts == nil {
		e.counts = map[string]int64{}
	}
	if _, known := e.counts[code]; known || len(e.counts) < errorCodesMax {
		e.counts[code]++
	}
}

// NoteText counts an error by the first word of its text.
func (e *ErrorStats) NoteText(text string) {
	code, _, _ := strings.Cut(text, " ")
	e.Note(code)
}

// NoteReply counts a reply if it is an error.
func (e *ErrorStats) NoteReply(reply []byte) {
	if len(reply) > 0 && reply[0] == '-' {
		e.NoteText(string(reply[1:min(len(reply), 64)]))
	}
}

// Reset sets all counters to zero.
func (e *ErrorStats) Reset() {
	e.mu.Lock()
	defer e.mu.Unlock()
	clear(e.counts)
	e.total = 0
}

// All calls f with each code and its count, in sorted order.
func (e *ErrorStats) All(f func(code string, n int64)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, code := range slices.Sorted(maps.Keys(e.counts)) {
		f(code, e.counts[code])
	}
}

// Total returns the number of errors.
func (e *ErrorStats) Total() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.total
}
