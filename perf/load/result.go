package load

import "time"

// NewResult returns an empty Result, for a generator of another protocol.
func NewResult() *Result { return &Result{Latency: newHistogram()} }

// Count adds a request with its latency.
func (r *Result) Count(took time.Duration) {
	r.Requests++
	_ = r.Latency.RecordValue(min(int64(took), latencyMax)) // cannot fail, because the value is within the histogram's bounds
}
