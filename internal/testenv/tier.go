package testenv

import (
	"fmt"
	"hash/maphash"
	"math"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
)

// gateSeed is the seed of every random test in the default tier (`make test`).
const gateSeed = 1

func tier() string {
	name := os.Getenv("PANDA_TEST")
	if name != "" && name != "long" && name != "bench" {
		panic(fmt.Sprintf("PANDA_TEST is %q; it must be long, bench or unset", name))
	}
	return name
}

// Long reports whether tests run at full size.
func Long() bool { return tier() == "long" }

// Bench reports whether tests may assert durations and ratios.
func Bench() bool { return tier() == "bench" }

// LongOnly skips the test unless PANDA_TEST is long.
func LongOnly(t testing.TB) {
	t.Helper()
	if !Long() {
		t.Skip("runs in make test-long")
	}
}

// Slow is like LongOnly, but also runs the test under the race detector, which `make test-long` uses with the gate's
// sizes.
func Slow(t testing.TB) {
	t.Helper()
	if !invariant.On {
		LongOnly(t)
	}
}

// BenchOnly skips the test unless PANDA_TEST is bench.
func BenchOnly(t testing.TB) {
	t.Helper()
	if !Bench() {
		t.Skip("runs in make bench")
	}
}

// RequireTime fails a long test at its start if -timeout leaves it less time than it needs.
func RequireTime(t *testing.T, needed time.Duration) {
	t.Helper()
	if deadline, ok := t.Deadline(); ok && time.Until(deadline) < needed {
		t.Fatalf("the test needs at least %v, but -timeout leaves %v", needed, time.Until(deadline).Round(time.Second))
	}
}

// Scale returns the size of a test: the first argument in the default tier (`make test`), and the second in the other
// tiers.
func Scale(gate, long int) int {
	n := long
	if tier() == "" {
		n = gate
	}
	text := os.Getenv("PANDA_TEST_SCALE")
	if text == "" {
		return n
	}
	factor, err := strconv.ParseFloat(text, 64)
	if err != nil || !(factor > 0) {
		panic(fmt.Sprintf("PANDA_TEST_SCALE is %q; it must be a positive number", text))
	}
	return int(math.Ceil(float64(n) * factor))
}

// Seed returns the seed of a random test: PANDA_TEST_SEED if that is set, in the long tier a new one for each test
// and process (so -count repeats it), and otherwise a fixed one. The seed is logged, so a failure can be replayed.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(gateSeed)
	if text := os.Getenv("PANDA_TEST_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("PANDA_TEST_SEED: %v", err)
		}
	} else if Long() {
		seed = uint64(uint32(maphash.String(longSeeds, t.Name())))
	}
	t.Logf("PANDA_TEST_SEED=%d", seed)
	return seed
}

// longSeeds gives each test one seed per process, so that one value replays a test that calls Seed in several places.
var longSeeds = maphash.MakeSeed()

// PinnedSeed is like Seed, but returns `long` in the long tier. It is for comparisons in which most new seeds find an
// accident of the original that has no name yet. PANDA_TEST_SEED still starts a search, whose findings a person must read.
func PinnedSeed(t testing.TB, long uint64) uint64 {
	t.Helper()
	if Long() && os.Getenv("PANDA_TEST_SEED") == "" {
		t.Logf("PANDA_TEST_SEED=%d", long)
		return long
	}
	return Seed(t)
}

// Within logs how long something took. In the bench tier, it fails the test if the duration exceeds `limit`.
func Within(t testing.TB, what string, took, limit time.Duration) {
	t.Helper()
	if Bench() && took > limit {
		t.Errorf("%s took %v, want at most %v", what, took, limit)
	} else {
		t.Logf("%s took %v", what, took)
	}
}
