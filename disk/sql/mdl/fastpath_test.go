package mdl

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestFastPathGrantsTheSame checks that the same random requests have the same results with and without the fast path.
func TestFastPathGrantsTheSame(t *testing.T) {
	random := rand.New(rand.NewPCG(testenv.Seed(t), 1))
	fast, plain := New(), New()
	var owners [4][2]*Owner
	for i := range owners {
		for j := range owners[i] {
			owners[i][j] = &Owner{WaitLimit: func() (time.Duration, <-chan struct{}) { return 0, nil }}
		}
		fast.Register(owners[i][0])
	}
	private := 0
	for step := range 5000 {
		pair, key, mode := owners[random.IntN(len(owners))], strconv.Itoa(random.IntN(3+step%2*2*privateLocksMax)), SharedRead+Mode(random.IntN(3))
		holds := func(h *Owner) *[]string { return [...]*[]string{&h.TransactionLocks, &h.StatementLocks}[len(key)-1] }
		switch random.IntN(12) {
		case 0, 1, 2:
			fast.Release(pair[0], holds(pair[0]))
			plain.Release(pair[1], holds(pair[1]))
		case 3:
			if a, b := fast.CountOwners(key), plain.CountOwners(key); a != b {
				t.Fatalf("step %d: %d owners, want %d", step, a, b)
			}
		case 4:
			mode = ReadLocal + Mode(random.IntN(4))
			fallthrough
		default:
			if a, b := fast.Acquire(pair[0], key, mode, holds(pair[0])), plain.Acquire(pair[1], key, mode, holds(pair[1])); (a == nil) != (b == nil) {
				t.Fatalf("step %d: %v, want %v", step, a, b)
			}
		}
		private += len(pair[0].private.locks)
	}
	for _, pair := range owners {
		fast.Release(pair[0], &pair[0].TransactionLocks)
		fast.Release(pair[0], &pair[0].StatementLocks)
	}
	for i := range fast.strong {
		if n := fast.strong[i].Load(); n != 0 {
			t.Errorf("%d strong locks are still counted", n)
		}
	}
	if private == 0 || len(fast.granted) > 0 {
		t.Errorf("%d private locks were seen, and %d keys are still locked", private, len(fast.granted))
	}
}
