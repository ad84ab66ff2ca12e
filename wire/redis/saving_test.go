package redis

import "testing"

func TestChangesWithoutKeysCountTowardSavePoints(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	for _, args := range [][]string{
		{"swapdb", "0", "1"},
		{"function", "load", "#!lua name=l\nredis.register_function('f', function() end)"},
		{"function", "delete", "l"},
	} {
		before := r.server.changes()
		if reply := c.call(args...); r.server.changes() == before {
			t.Errorf("%q: %q, and no change was counted", args, reply)
		}
	}
}
