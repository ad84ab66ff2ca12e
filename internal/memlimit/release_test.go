package memlimit

import (
	"slices"
	"testing"
)

func TestReleaseFollowsLargeBuffers(t *testing.T) {
	var releases []int64
	for ms := int64(100); ms < 30_000; ms += 100 {
		if NoteLarge(largeMin - 1); ms <= 2000 {
			NoteLarge(releaseMin / 4)
		}
		if isReleaseDue(ms) {
			releases = append(releases, ms)
		}
	}
	if want := []int64{2000 + releaseAfterMS, 2000 + releaseAfterMS + releaseAgainMS}; !slices.Equal(releases, want) {
		t.Errorf("releases at %d, want %d", releases, want)
	}
}

func TestNextCapacity(t *testing.T) {
	for _, want := range []int{1, trustedBytes + 1, 100 << 20, 512 << 20} {
		have, sum := 0, 0
		for have < want {
			next := NextCapacity(have, want)
			if next <= have || next > max(trustedBytes, trustFactor*(have+1)) {
				t.Fatalf("%d follows %d on the way to %d", next, have, want)
			}
			have, sum = next, sum+next
		}
		if have != want || sum > want+want/10 {
			t.Errorf("%d bytes are allocated for %d", sum, want)
		}
	}
}
