package persist

import "testing"

// Buffered effects pin large values, so the buffers are limited to a small part of a small store.
func TestBufferLimitForSmallStore(t *testing.T) {
	for _, c := range []struct {
		limit int64
		loops int
		want  int64
	}{
		{64 << 20, 2, 2 << 20}, {1 << 20, 2, 32 << 10}, {1 << 40, 2, loopBytesDefault}, {1 << 40, 0, loopBytesDefault},
	} {
		if n := loopBytes(c.limit, c.loops); n != c.want {
			t.Errorf("loopBytes(%d, %d) = %d, want %d", c.limit, c.loops, n, c.want)
		}
	}
}
