package admin

import (
	"testing"
	"time"
)

func TestRefusedWriteMarksMemoryFullTemporarily(t *testing.T) {
	var r refusals
	for _, c := range []struct {
		second int64
		count  uint64
		recent bool
	}{{0, 0, false}, {1, 5, true}, {10, 5, true}, {11, 5, false}, {12, 0, false}, {13, 1, true}} {
		now := time.Unix(c.second, 0)
		if r.observe(c.count, now); r.areRecent(now) != c.recent {
			t.Errorf("%+v", c)
		}
	}
}
