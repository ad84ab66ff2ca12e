package conf

import (
	"math"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A BufferLimit limits the unread output of one class of clients. The output may never exceed the hard limit, and may
// exceed the soft limit only for softMS. A limit of 0 is disabled.
type BufferLimit struct {
	hard, soft int64
	softMS     int64

	Least int64 // the lowest enabled limit; below it, Over need not be called
}

// NewBufferLimit reads the limits of a class from client-output-buffer-limit.
func NewBufferLimit(text, class string) *BufferLimit {
	words := strings.Fields(text)
	for i := 0; i+3 < len(words); i += 4 {
		if words[i] == class {
			var n [3]int64
			for j := range n {
				n[j], _ = resp.ParseInt([]byte(words[i+1+j])) // checkBufferLimits has validated the number
			}
			l := &BufferLimit{hard: n[0], soft: n[1], softMS: n[2] * 1000, Least: math.MaxInt64}
			for _, bytes := range n[:2] {
				if bytes > 0 {
					l.Least = min(l.Least, bytes)
				}
			}
			return l
		}
	}
	return &BufferLimit{Least: math.MaxInt64}
}

// Hard returns the hard limit, or 0 if there is none.
func (l *BufferLimit) Hard() int64 { return l.hard }

// Over reports whether n bytes exceed the limit. It maintains *sinceMS: the time at which the output rose above the
// soft limit, or 0.
func (l *BufferLimit) Over(n, nowMS int64, sinceMS *int64) bool {
	switch {
	case l.hard > 0 && n > l.hard:
		return true
	case l.soft == 0 || n <= l.soft:
		*sinceMS = 0
	case *sinceMS == 0:
		*sinceMS = nowMS
	default:
		return nowMS-*sinceMS > l.softMS
	}
	return false
}
