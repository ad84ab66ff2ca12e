package varbin

import (
	"math"
	"testing"
)

func TestRoundTripAndTruncation(t *testing.T) {
	message := AppendFlags(AppendBytes(AppendInt(AppendUints(nil, math.MaxUint64), math.MinInt64), "text"), false, true)
	for size := range len(message) + 1 {
		r := NewReader(message[:size])
		var text string
		var no, yes bool
		unsigned, signed := r.Uint(), r.Int()
		r.Text(&text)
		r.Flags(&no, &yes)
		if size < len(message) {
			if r.Err() == nil {
				t.Errorf("no error for the first %d bytes", size)
			}
		} else if r.Err() != nil || r.More() || unsigned != math.MaxUint64 || signed != math.MinInt64 || text != "text" || no || !yes {
			t.Errorf("got %d %d %q %v %v, %v", unsigned, signed, text, no, yes, r.Err())
		}
	}
}
