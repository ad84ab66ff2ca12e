package memlimit

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/pandabeardb/panda/internal/invariant"
)

// This test precedes TestLimit, after which the package controls the runtime's settings.
func TestMakeRoomCollectsOnlyGarbageOfAFullHeap(t *testing.T) {
	const mb = 1 << 20
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	for _, c := range []struct {
		liveMB, garbageMB int
		collections       int64
	}{{10, 30, 0}, {90, 0, 0}, {60, 30, 1}} {
		kept := make([]byte, c.liveMB*mb)
		runtime.GC()
		runtime.KeepAlive(make([]byte, c.garbageMB*mb))
		before := readHeap().forced
		makeRoom(2*mb, 100*mb)
		makeRoom(2*mb, 100*mb)
		if have := readHeap().forced - before; have != c.collections {
			t.Errorf("%+v: %d collections", c, have)
		}
		runtime.KeepAlive(kept)
	}
}

func TestLimit(t *testing.T) {
	if invariant.On {
		t.Skip("the race detector's memory counts against the process")
	}
	if !Fits(1 << 50) {
		t.Fatal("an allocation was refused before Start")
	}
	t.Setenv("GOMEMLIMIT", "")
	t.Setenv("GOGC", "")
	const total, chunk = 200 << 20, 1 << 20
	Start(total)
	if limit := debug.SetMemoryLimit(-1); limit > total/10*9 || limit < total/10*7 {
		t.Fatalf("the runtime's limit is %d MB", limit>>20)
	}
	var kept [][]byte
	var meter Meter
	for meter.Add(chunk) && len(kept) < total/chunk {
		kept = append(kept, make([]byte, chunk))
	}
	if n := len(kept) * chunk; n < total/10*4 || n > total/10*8 {
		t.Errorf("%d MB were admitted", n>>20)
	}
	runtime.KeepAlive(kept)
	if !Fits(total / 4) {
		t.Error("garbage was not counted as available memory")
	}
	before := Available()
	if PlanCache(total / 2); before-Available() < total/3 {
		t.Errorf("a cache leaves %d of %d MB", Available()>>20, before>>20)
	}
}

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		liveMB, cacheMB int64
		want            int
	}{{0, 0, 400}, {10, 0, 400}, {36, 24, 100}, {256, 250, 100}, {2000, 0, 100}, {8000, 7990, 12}} {
		if got := gcPercent(c.liveMB<<20, c.cacheMB<<20); got != c.want {
			t.Errorf("%d MB live, %d of them cache: %d", c.liveMB, c.cacheMB, got)
		}
	}
}

func TestStackFull(t *testing.T) {
	var descend func(levels int) bool
	descend = func(levels int) bool { return levels == 0 && StackFull() || levels > 0 && descend(levels-1) }
	if descend(framesMax/2) || !descend(framesMax) {
		t.Error("the stack limit is wrong")
	}
}
