package warmup

import "sync/atomic"

// An Outcome is the result of importing one listed key.
type Outcome uint8

const (
	Stored      Outcome = iota
	Kept                // the target had the key already
	Vanished            // gone from the source before it was asked for
	Expiring            // expires within the current second
	Stale               // marked stale in the source
	Unreachable         // the key cannot be sent in any command
	Unreadable          // its line in the dump is malformed
	Unanswered          // the source answered with an error
	TooLarge            // for the target
	NoMemory            // in the target
	Refused             // by the target, for another reason
	outcomes
)

// outcomeTexts describes each Outcome for the summary.
var outcomeTexts = [outcomes]string{
	Stored:      "stored",
	Kept:        "kept: the target had the key already",
	Vanished:    "gone from the source meanwhile",
	Expiring:    "about to expire",
	Stale:       "marked stale in the source",
	Unreachable: "binary keys too long for the protocol",
	Unreadable:  "lines of the dump that could not be read",
	Unanswered:  "answered with an error by the source",
	TooLarge:    "too large for the target",
	NoMemory:    "the target is out of memory",
	Refused:     "refused by the target",
}

// String describes the outcome.
func (o Outcome) String() string { return outcomeTexts[o] }

// Skips returns all Outcomes except Stored, the harmless ones first.
func Skips() []Outcome {
	all := make([]Outcome, 0, outcomes-1)
	for o := Stored + 1; o < outcomes; o++ {
		all = append(all, o)
	}
	return all
}

// Failed reports whether an outcome needs the operator's attention.
func (o Outcome) Failed() bool { return o >= Unreachable }

// Progress counts the work done so far. Any goroutine may read it at any time.
type Progress struct {
	expected atomic.Int64 // items in the source when the import began
	listed   atomic.Int64 // distinct keys of the dumps
	complete atomic.Bool  // the last dump has been read to its end
	unlisted atomic.Int64
	evicted  atomic.Int64
	bytes    atomic.Int64 // of the values copied
	counts   [outcomes]atomic.Int64
	refusal  atomic.Pointer[string] // the first error that the source or the target returned for an item
	spill    atomic.Pointer[error]  // why keys could not go to a file
}

// Expected returns the estimated number of items. It is exact once the last dump is complete.
func (p *Progress) Expected() int64 {
	if p.complete.Load() {
		return p.listed.Load()
	}
	return max(p.expected.Load(), p.listed.Load())
}

// Done returns the number of keys that have an outcome.
func (p *Progress) Done() (n int64) {
	for o := range p.counts {
		n += p.counts[o].Load()
	}
	return n
}

// Count returns the number of keys with outcome o.
func (p *Progress) Count(o Outcome) int64 { return p.counts[o].Load() }

// Unlisted estimates how many of the source's items the import has missed, if the last dump still had keys that the
// others had omitted. Otherwise it returns 0.
func (p *Progress) Unlisted() int64 { return p.unlisted.Load() }

// Evicted returns the number of items that the target has evicted during the import. It is set at the end.
func (p *Progress) Evicted() int64 { return p.evicted.Load() }

// Bytes returns the number of value bytes copied.
func (p *Progress) Bytes() int64 { return p.bytes.Load() }

// Refusal is the first error that either side gave for an item, or "".
func (p *Progress) Refusal() string {
	if text := p.refusal.Load(); text != nil {
		return *text
	}
	return ""
}

// Spill returns the error that kept keys from being spooled to a file, or nil. Without the file, the source must wait.
func (p *Progress) Spill() error {
	if err := p.spill.Load(); err != nil {
		return *err
	}
	return nil
}

func (p *Progress) add(o Outcome, n int64) { p.counts[o].Add(n) }

// refuse counts an error that either side gave for an item.
func (p *Progress) refuse(o Outcome, text []byte) {
	p.add(o, 1)
	if p.refusal.Load() == nil {
		s := string(text)
		p.refusal.CompareAndSwap(nil, &s)
	}
}
