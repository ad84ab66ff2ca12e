package fingerprint

import (
	"cmp"
	"math/bits"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// entriesMax is several times the number of fingerprints of a typical application. An application that generates table
// or column names would exceed any limit.
const entriesMax = 2000

// Fingerprints that stand for more than one text.
const (
	Others      ID = 0 // statements that came when the table was full
	Unparseable ID = 1 // syntax errors, whose text may be anything
)

// Counts are the statistics of a fingerprint.
type Counts struct {
	Count    uint64        `json:"count"`
	Errors   uint64        `json:"errors"`
	Time     time.Duration `json:"time_ns"`
	Longest  time.Duration `json:"longest_ns"`
	RowsRead uint64        `json:"rows_read"`
}

func (c *Counts) add(o *Counts) {
	c.Count += o.Count
	c.Errors += o.Errors
	c.Time += o.Time
	c.Longest = max(c.Longest, o.Longest)
	c.RowsRead += o.RowsRead
}

// An Entry is a fingerprint with its statistics.
type Entry struct {
	ID          ID     `json:"id,string"`
	Schema      string `json:"schema"`
	Text        string `json:"text"`
	Explainable bool   `json:"explainable"` // Table.Example has a statement
	Counts
}

const (
	bucketShift = 12 // the first bucket ends at 4 µs
	// Buckets is the length of Totals.Durations. The second-to-last bucket ends at 69 s.
	Buckets = 26
)

// BucketBound returns the upper bound of a bucket of Totals.Durations, or 0 for the last one.
func BucketBound(i int) time.Duration {
	if i == Buckets-1 {
		return 0
	}
	return 1 << (bucketShift + i)
}

// Totals are the statistics of all statements since the start. Reset leaves them alone.
type Totals struct {
	Counts
	Durations [Buckets]uint64
}

// A stripe holds the counters of the statements that ran on one processor.
type stripe struct {
	mu     sync.Mutex
	counts map[ID]*Counts
	totals Totals
	recent [recentCount]recent // by skeleton
	_      [64]byte            // padding against false sharing
}

// recentCount is several times the number of statements that a typical application runs frequently.
const recentCount = 1024

type recent struct {
	skeleton uint64
	counts   *Counts
}

// A description is what a Table stores about a fingerprint besides its counts.
type description struct{ schema, text, example string }

// A Table holds statistics by fingerprint. It is safe for concurrent use.
type Table struct {
	stripes []stripe
	local   sync.Pool // a pool of *stripe, which returns to each processor the stripe that it used before
	next    atomic.Uint32

	mu    sync.Mutex
	known map[ID]description
	since time.Time
	full  atomic.Pointer[map[ID]description] // the map t.known, once it can no longer change
}

// NewTable returns an empty Table.
func NewTable() *Table {
	t := &Table{stripes: make([]stripe, 2*runtime.GOMAXPROCS(0))}
	t.local.New = func() any { return &t.stripes[int(t.next.Add(1)%uint32(len(t.stripes)))] }
	t.Reset()
	return t
}

// Reset forgets all fingerprints.
func (t *Table) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.known = map[ID]description{Others: {text: "(statements beyond the limit of fingerprints)"}, Unparseable: {text: "(syntax errors)"}}
	t.since = time.Now()
	t.full.Store(nil)
	for i := range t.stripes {
		s := &t.stripes[i]
		s.mu.Lock()
		s.counts = map[ID]*Counts{}
		clear(s.recent[:])
		s.mu.Unlock()
	}
}

// An Execution is one run of a statement.
type Execution struct {
	Took     time.Duration
	RowsRead uint64
	Failed   bool
}

// Record counts an execution whose ID is already computed. It calls the function `statement` only for a new
// fingerprint.
func (t *Table) Record(id ID, e Execution, statement func() Statement) {
	s := t.local.Get().(*stripe)
	s.mu.Lock()
	s.count(t.countsOf(s, id, statement), e)
	s.mu.Unlock()
	t.local.Put(s)
}

// RecordText counts an execution of a statement text. It normalizes the text only if the stripe has not seen the text's
// skeleton recently.
func (t *Table) RecordText(statement Statement, e Execution) {
	skeleton := statement.skeleton()
	s := t.local.Get().(*stripe)
	s.mu.Lock()
	r := &s.recent[skeleton%recentCount]
	if r.skeleton != skeleton || r.counts == nil {
		s.mu.Unlock() // normalizing a long text is slow
		id := statement.ID()
		s.mu.Lock()
		counts := t.countsOf(s, id, func() Statement { return statement })
		*r = recent{skeleton, counts}
	}
	s.count(r.counts, e)
	s.mu.Unlock()
	t.local.Put(s)
}

// countsOf returns a stripe's counters for a fingerprint. The caller holds the stripe's lock, which is released while a
// new fingerprint is admitted.
func (t *Table) countsOf(s *stripe, id ID, statement func() Statement) *Counts {
	if c := s.counts[id]; c != nil {
		return c
	}
	s.mu.Unlock()
	id = t.admit(id, statement)
	s.mu.Lock()
	if s.counts[id] == nil {
		s.counts[id] = &Counts{}
	}
	return s.counts[id]
}

func (s *stripe) count(c *Counts, e Execution) {
	one := Counts{Count: 1, Time: e.Took, Longest: e.Took, RowsRead: e.RowsRead}
	if e.Failed {
		one.Errors = 1
	}
	c.add(&one)
	s.totals.add(&one)
	s.totals.Durations[min(bits.Len64(uint64(max(e.Took, 1)-1)>>bucketShift), Buckets-1)]++
}

// admit returns the fingerprint under which a statement is counted. If the fingerprint is new, admit first stores its
// description.
func (t *Table) admit(id ID, statement func() Statement) ID {
	if full := t.full.Load(); full != nil {
		if _, ok := (*full)[id]; ok {
			return id
		}
		return Others
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.known[id]; ok {
		return id
	}
	if len(t.known) >= entriesMax {
		full := t.known
		t.full.Store(&full)
		return Others
	}
	s := statement()
	t.known[id] = description{strings.Clone(s.Schema), s.Normalized(), s.explainable()}
	return id
}

// Entries returns the fingerprints, sorted by decreasing total time, and the time at which counting began.
func (t *Table) Entries() (entries []Entry, since time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	sums := make(map[ID]Counts, len(t.known))
	for i := range t.stripes {
		s := &t.stripes[i]
		s.mu.Lock()
		for id, c := range s.counts {
			sum := sums[id]
			sum.add(c)
			sums[id] = sum
		}
		s.mu.Unlock()
	}
	entries = make([]Entry, 0, len(sums))
	for id, sum := range sums {
		if d, ok := t.known[id]; ok { // the description is missing if recording raced with Reset
			entries = append(entries, Entry{id, d.schema, d.text, d.example != "", sum})
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return cmp.Or(cmp.Compare(b.Time, a.Time), cmp.Compare(a.Text, b.Text)) })
	return entries, t.since
}

// Example returns a SELECT with the literals of the fingerprint's first execution, or "".
func (t *Table) Example(id ID) (schema, text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.known[id].schema, t.known[id].example
}

// Totals sums over the stripes.
func (t *Table) Totals() (sum Totals) {
	for i := range t.stripes {
		s := &t.stripes[i]
		s.mu.Lock()
		sum.add(&s.totals.Counts)
		for b, n := range s.totals.Durations {
			sum.Durations[b] += n
		}
		s.mu.Unlock()
	}
	return sum
}
