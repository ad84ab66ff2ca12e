package variables

import (
	"math/bits"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// Status holds the global status variables: sums of the sessions' counters, and values that are computed on demand.
type Status struct {
	stripes  [stripeCount]stripe
	sessions atomic.Uint32 // session counter, for assigning stripes round-robin
	computed [counterCount]func() string
	numbers  [pointReads + 1]func() uint64 // the functions set by SetFunc
	plugins  []func(f func(name, value string))
}

// stripeCount is the number of sessions that can update counters without writing to the same cache line.
const stripeCount = 64

// pointReads is a hidden counter of point selects that found their row. It counts as one increment of each counter in
// includesPointReads, which saves two atomic additions per point select.
const pointReads = counterCount

func includesPointReads(c Counter) bool {
	return c == HandlerReadKey || c == InnodbRowsRead || c == TableLocksImmediate
}

// A stripe holds a share of each global counter.
type stripe struct {
	counts [pointReads + 1]atomic.Uint64
	_      [128]byte
}

// NewStatus returns a Status whose counters are zero, and whose non-numeric variables have their constant values.
func NewStatus() *Status {
	st := &Status{}
	for c, word := range map[Counter]string{
		Compression: "OFF", InnodbHaveAtomicBuiltins: "ON", LastQueryCost: "0.000000",
		RplStatus: "AUTH_MASTER", SlaveHeartbeatPeriod: "0.000", SlaveRunning: "OFF", InnodbPageSize: "16384",
	} {
		st.computed[c] = func() string { return word }
	}
	return st
}

// SetFunc sets the function that computes a counter on demand. SetFunc must be called before the server accepts
// clients.
func (st *Status) SetFunc(c Counter, number func() uint64) {
	st.numbers[c], st.computed[c] = number, func() string { return strconv.FormatUint(number(), 10) }
}

// SetTextFunc is SetFunc for a status variable that is not an integer.
func (st *Status) SetTextFunc(c Counter, text func() string) { st.computed[c] = text }

// Add increments a global counter for an event that belongs to no session.
func (st *Status) Add(c Counter, n uint64) { st.stripes[0].counts[c].Add(n) }

// Count returns the global value of a counter.
func (st *Status) Count(c Counter) (sum uint64) {
	if st.numbers[c] != nil {
		return st.numbers[c]()
	}
	for i := range st.stripes {
		sum += st.stripes[i].counts[c].Load()
	}
	if includesPointReads(c) {
		sum += st.Count(pointReads)
	}
	return sum
}

func (st *Status) text(c Counter) string {
	if st.computed[c] != nil {
		return st.computed[c]()
	}
	return strconv.FormatUint(st.Count(c), 10)
}

const touchedWords = int(pointReads)/64 + 1

// SessionStatus holds a session's counters. Add costs a few instructions; Publish adds the increments to the global
// counters.
type SessionStatus struct {
	server  *Status
	stripe  *stripe
	counts  [pointReads + 1]uint64
	pending [pointReads + 1]uint64 // not yet published
	touched [touchedWords]uint64   // bitmap of the nonzero pending counters

	compressed bool // the session uses the compressed protocol
}

// NewSession returns the counters of a new session.
func (st *Status) NewSession(compressed bool) *SessionStatus {
	return &SessionStatus{server: st, stripe: &st.stripes[st.sessions.Add(1)%stripeCount], compressed: compressed}
}

// Add increments a counter of the session and, after Publish, of the server.
func (k *SessionStatus) Add(c Counter, n uint64) {
	k.pending[c] += n
	k.touched[c/64] |= 1 << (c % 64)
}

// AddReads counts the rows that a statement has read or sorted.
func (k *SessionStatus) AddReads(r *eval.HandlerStats) {
	if r.Point {
		k.Add(pointReads, 1)
		return
	}
	for _, c := range [...]struct {
		counter Counter
		n       uint32
	}{
		{HandlerReadFirst, r.First}, {HandlerReadKey, r.Key}, {HandlerReadNext, r.Next}, {HandlerReadRndNext, r.RndNext},
		{HandlerReadLast, r.Last}, {HandlerReadPrev, r.Prev}, {SortRows, r.SortRows}, {SortScan, r.Sorts},
		{InnodbRowsRead, r.InnodbRows},
	} {
		if c.n > 0 {
			k.Add(c.counter, uint64(c.n))
		}
	}
	if r.SortFiles+r.TableFiles > 0 {
		k.Add(SortMergePasses, uint64(r.SortFiles))
		k.Add(CreatedTmpFiles, uint64(r.SortFiles))
		k.Add(CreatedTmpDiskTables, uint64(r.TableFiles))
	}
	if p := r.Plans; p != (eval.PlanUsage{}) {
		k.Add(SelectScan, uint64(p.Scans))
		k.Add(SelectRange, uint64(p.Ranges))
		k.Add(SelectFullJoin, uint64(p.FullJoins))
		k.Add(CreatedTmpTables, uint64(p.TempTables))
	}
}

// Publish adds the pending increments to the totals. It is called after each command.
func (k *SessionStatus) Publish() {
	for word := range k.touched {
		for ; k.touched[word] != 0; k.touched[word] &= k.touched[word] - 1 {
			c := Counter(word*64 + bits.TrailingZeros64(k.touched[word]))
			k.counts[c] += k.pending[c]
			k.stripe.counts[c].Add(k.pending[c])
			k.pending[c] = 0
		}
	}
}

// Reset zeroes the session's counters and those of the binary log's caches, for FLUSH STATUS.
func (k *SessionStatus) Reset() {
	k.Publish()
	clear(k.counts[:])
	for _, c := range [...]Counter{BinlogCacheUse, BinlogCacheDiskUse, BinlogStmtCacheUse, BinlogStmtCacheDiskUse} {
		k.stripe.counts[c].Add(-k.server.Count(c)) // this makes the stripes add up to zero
	}
}

// sessionPrefixes are the name prefixes of the counters that have session values.
var sessionPrefixes = []string{"Bytes_", "Com_", "Created_tmp_disk", "Created_tmp_tables", "Handler_", "Opened_table", "Questions", "Select_", "Slow_queries", "Sort_"}

var sessionCounters = func() (own [counterCount]bool) {
	for c, name := range counterNames {
		for _, prefix := range sessionPrefixes {
			own[c] = own[c] || strings.HasPrefix(name, prefix)
		}
	}
	return own
}()

// Each calls f for each row of SHOW STATUS, in order.
func (k *SessionStatus) Each(scope ast.Scope, f func(name, value string)) {
	k.Publish()
	for c := range counterCount {
		if c == RplStatus {
			for _, each := range k.server.plugins {
				each(f)
			}
		}
		if c == Compression && k.compressed { // also in SHOW GLOBAL STATUS
			f(counterNames[c], "ON")
		} else if scope != ast.ScopeGlobal && sessionCounters[c] {
			n := k.counts[c]
			if includesPointReads(c) {
				n += k.counts[pointReads]
			}
			f(counterNames[c], strconv.FormatUint(n, 10))
		} else {
			f(counterNames[c], k.server.text(c))
		}
	}
}
