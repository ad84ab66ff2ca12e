package myisam

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// After a kill between statements, a table whose data file was altered in any way is refused until it is repaired.
func TestDamageAfterKill(t *testing.T) {
	running, definition := newMemoryTable(t)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 8))
	options := Options{Write: true, ForceRepair: true, Boot: 1}
	for round := range testenv.Scale(10, 200) {
		rows, err := work(Open(running, options), definition, r, 100, 300)
		must(t, err)
		data := contentOf(t, running, "t.MYD")
		flipped := slices.Clone(data)
		flipped[r.IntN(len(data))] ^= 1 << r.IntN(8)
		for name, damaged := range map[string][]byte{"flipped": flipped, "shortened": data[:len(data)-1], "extended": append(slices.Clone(data), 0), "emptied": nil} {
			m := kill(running)
			replace(t, m, "t.MYD", damaged)
			e := Open(m, options)
			_, openErr := e.Open(definition)
			for _, err := range []error{openErr, e.Mismatch(definition), e.CheckRecovery(definition)} {
				if !isInData(err) {
					t.Fatalf("round %d: the %s file gives %v", round, name, err)
				}
			}
			if warnings, err := e.Mend(definition); err != nil || len(warnings) == 0 {
				t.Fatalf("round %d: the repair of the %s file gives %v, and warnings %q", round, name, err, warnings)
			}
			workAndClose(t, e, definition, nil, 0, 0)
		}
		if r.IntN(2) == 0 {
			must(t, rows.Close())
		}
		running = kill(running)
	}
}

// Neither a kill at any call, nor a power failure, makes a table fail its digest check.
func TestDigestAfterCrash(t *testing.T) {
	pristine, definition := newMemoryTable(t)
	seed := testenv.Seed(t)
	workAndClose(t, Open(pristine, Options{Write: true}), definition, rand.New(rand.NewPCG(seed, 9)), 20, 20)
	for call, isDone := 1, false; !isDone; call++ {
		m := kill(pristine)
		m.StopAt(call)
		rows, err := work(Open(m, Options{Write: true, Boot: 1}), definition, rand.New(rand.NewPCG(seed, 10)), 15, 20)
		isDone = err == nil && rows.Close() == nil
		recovers := func(m *diotest.FS, boot uint32) {
			rows, err := Open(m, Options{Write: true, ForceRepair: true, Boot: boot}).Open(definition)
			if err != nil {
				t.Fatalf("a crash at call %d, and a start in boot %d: %v", call, boot, err)
			}
			must(t, rows.Close())
		}
		recovers(kill(m), 1)
		for _, tear := range diotest.Tears(seed) {
			recovers(m.Crash(tear), 2)
		}
	}
}

// MySQL keeps the digest's bytes when it changes a table, but overwrites the stamp, or sets stateChanged first.
func TestDigestAfterOtherWriter(t *testing.T) {
	for _, at := range []int{stateAt + 2, stampAt} {
		m, definition := newMemoryTable(t)
		options := Options{Write: true, Boot: 1}
		_, err := work(Open(m, options), definition, rand.New(rand.NewPCG(1, 11)), 9, 100)
		must(t, err)
		m = kill(m)
		replace(t, m, "t.MYD", append(contentOf(t, m, "t.MYD"), bytes.Repeat([]byte{0}, 4)...))
		if err := Open(m, options).Mismatch(definition); !errors.Is(err, ErrMismatch) {
			t.Fatalf("the changed file gives %v", err)
		}
		flip(t, m, "t.MYI", at, stateChanged)
		workAndClose(t, Open(m, options), definition, nil, 0, 0)
	}
}
