package redis

import (
	"strings"
	"testing"
)

// The digest matches that of Redis 7.2, which formats scores in their shortest form.
func TestDigestOfScores(t *testing.T) {
	c := newRig(t).as72().dial()
	c.call(strings.Fields("zadd a 0.1 a 100000000 b -inf c 0 d 1234 e 1700000000000 f 1e-9 g")...)
	if got := c.call("debug", "digest"); got != "+9217d019267ff5941a4bf53b1ee57813f8626825\r\n" {
		t.Errorf("the digest is %q", got)
	}
}
