package resp

import (
	"strconv"
	"testing"
)

// TestLongRequestInParts checks that a request with many short arguments is not copied each time another part of it
// arrives.
func TestLongRequestInParts(t *testing.T) {
	args := []string{"sadd", "s"}
	for i := range 100_000 {
		args = append(args, strconv.Itoa(i))
	}
	in := AppendRequest(nil, args...)
	var r Request
	grown, before := 0, 0
	for rest := in; ; {
		n, whole, err := r.Parse(rest[:min(len(rest), 16<<10)])
		if err != nil {
			t.Fatal(err)
		}
		if rest = rest[n:]; cap(r.held) != before {
			before = cap(r.held)
			grown++
		}
		if whole {
			break
		}
	}
	if len(r.Args) != len(args) || string(r.Args[len(args)-1]) != "99999" {
		t.Errorf("%d arguments, the last one is %q", len(r.Args), r.Args[len(r.Args)-1])
	}
	if grown > 20 {
		t.Errorf("the buffer was reallocated %d times", grown)
	}
}
