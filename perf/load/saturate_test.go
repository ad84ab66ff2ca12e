package load

import "testing"

// TestSaturate uses more connections than fit in one system call, and values too large for one write.
func TestSaturate(t *testing.T) {
	c := Config{Network: "unix", Address: new(fake).serve(t, "unix"), Connections: 11, KeyCount: 22, ValueSize: 300_000, Sequential: true, SetShare: 1, Saturate: true}
	if r, err := Run(t.Context(), c); err != nil || r.Stores != 22 {
		t.Fatalf("sets: %+v, %v", r, err)
	}
	c.SetShare = 0
	if r, err := Run(t.Context(), c); err != nil || r.Hits != 22 {
		t.Fatalf("gets: %+v, %v", r, err)
	}
}
