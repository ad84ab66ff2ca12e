package programs

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// Evaluating and converting a value allocate. SET and DECLARE … DEFAULT must add nothing to that.
func TestAssignmentsInLoopAddNoAllocation(t *testing.T) {
	alloctest.SkipUnderRace(t)
	h := newHost()
	if failed := h.answer("CREATE PROCEDURE p(n INT) WHILE n > 0 DO BEGIN DECLARE d INT DEFAULT n - 1; SET n = d; END; END WHILE"); failed != "" {
		t.Fatal(failed)
	}
	count := func(rounds int) float64 {
		call := fmt.Sprintf("CALL p(%d)", rounds)
		return testing.AllocsPerRun(5, func() {
			if failed := h.answer(call); failed != "" {
				t.Fatal(failed)
			}
		})
	}
	const evaluations, conversions = 3, 2
	if n := (count(200) - count(100)) / 100; n > evaluations+conversions+0.5 { // other goroutines may allocate a little
		t.Errorf("%v allocations in each round", n)
	}
}
