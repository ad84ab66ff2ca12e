package load

// schedule is the plan of an open loop. Request i is due at start + i*interval, regardless of earlier replies. In a
// burst, all requests share the first one's due time. Times are in nanoseconds.
type schedule struct {
	start    int64
	interval float64
	index    int64 // index of the next request
	count    int64 // number of requests in the plan
	burst    int64 // requests that are due together
}

// newSchedule returns one worker's part of a plan. count and perSecond are totals for all workers, which take the
// requests in round-robin order.
func newSchedule(count int64, perSecond float64, worker, workers int) schedule {
	interval := 1e9 / perSecond
	return schedule{
		start:    int64(interval * float64(worker)),
		interval: interval * float64(workers),
		count:    quota(count, worker, workers),
		burst:    1,
	}
}

// quota returns one worker's share of `count` requests when they are distributed in round-robin order. The other
// parameters are the worker's index and the number of workers.
func quota(count int64, one, of int) int64 {
	return (count - int64(one) + int64(of) - 1) / int64(of)
}

// The method `due` returns the scheduled time of the next request. The time is computed from the index, not from the
// previous request, so that rounding errors do not accumulate.
func (s *schedule) due() int64 {
	return s.start + int64(float64(s.index-s.index%s.burst)*s.interval)
}

// The method `begins` reports whether the next request is the first of a burst.
func (s *schedule) begins() bool { return s.index%s.burst == 0 }

func (s *schedule) done() bool { return s.index >= s.count }

// issue adds the next request to st if the request is due and st has room. Otherwise it returns false, and the request
// keeps its due time.
func (s *schedule) issue(st *stream, now int64) bool {
	due := s.due()
	if s.done() || due > now || st.full() {
		return false
	}
	st.request(due)
	s.index++
	return true
}
