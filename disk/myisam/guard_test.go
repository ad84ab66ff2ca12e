package myisam

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func contentOf(t *testing.T, m dio.FS, name string) []byte {
	t.Helper()
	f, err := m.Open(name, dio.ReadOnly)
	must(t, err)
	defer f.Close()
	size, err := f.Size()
	must(t, err)
	data, err := io.ReadAll(io.NewSectionReader(f, 0, size))
	must(t, err)
	return data
}

func replace(t *testing.T, m dio.FS, name string, data []byte) {
	t.Helper()
	must(t, (&Engine{disk: m}).make(name, data))
}

func flip(t *testing.T, m dio.FS, name string, offset int, bits byte) {
	t.Helper()
	data := contentOf(t, m, name)
	data[offset] ^= bits
	replace(t, m, name, data)
}

// kill returns the files as the end of the process leaves them.
func kill(m *diotest.FS) *diotest.FS {
	return m.Crash(diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return true }, Sizes: true, Names: 1})
}

func newMemoryTable(t *testing.T) (*diotest.FS, *disk.Table) {
	_, definition := newTable(t, t.TempDir())
	m := diotest.New()
	must(t, Open(m, Options{Write: true}).Create(definition, nil))
	return m, definition
}

// work opens a table and makes random changes to rows with keys in a range. The caller closes the table.
func work(e *Engine, definition *disk.Table, r *rand.Rand, steps, keys int) (disk.OpenTable, error) {
	rows, err := e.Open(definition)
	if err != nil {
		return nil, err
	}
	tx, err := e.Begin(disk.TransactionOptions{})
	for step := 0; step < steps && err == nil; step++ {
		values := randomRow(r, r.IntN(keys))
		var c disk.Cursor
		var old *disk.Row
		if c, err = rows.Scan(&disk.Scan{Index: 0, Low: values[:1], High: values[:1]}); err == nil {
			old, err = c.Next()
		}
		switch {
		case err != nil:
		case old == nil:
			err = tx.Insert(rows, values)
		case r.IntN(2) == 0:
			err = tx.Update(rows, old, values)
		default:
			err = tx.Delete(rows, old)
		}
		if err == nil && (r.IntN(5) == 0 || step == steps-1) {
			err = tx.Commit()
		}
	}
	return rows, err
}

func workAndClose(t *testing.T, e *Engine, definition *disk.Table, r *rand.Rand, steps, keys int) {
	t.Helper()
	rows, err := work(e, definition, r, steps, keys)
	must(t, err)
	must(t, rows.Close())
}

// answers returns a table's count, and its rows by each index.
func answers(m dio.FS, definition *disk.Table) (all []byte, err error) {
	rows, err := Open(m, Options{Write: true}).Open(definition)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	all = fmt.Append(nil, rows.Count())
	for index := -1; index < len(definition.Indexes); index++ {
		c, err := rows.Scan(&disk.Scan{Index: index})
		for err == nil {
			var row *disk.Row
			if row, err = c.Next(); row == nil {
				break
			}
			all = append(all, bytes.Join(row.Values, []byte{'|'})...)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// The checksums change no byte of the rows, and those that writes maintain equal those of the whole files.
func TestChecksumsAgainstPlainPath(t *testing.T) {
	checked, definition := newMemoryTable(t)
	plain, seed := kill(checked), testenv.Seed(t)
	for round := range uint64(testenv.Scale(10, 100)) {
		workAndClose(t, Open(checked, Options{Write: true}), definition, rand.New(rand.NewPCG(seed, round)), 200, 400)
		workAndClose(t, Open(plain, Options{Write: true, Unchecked: true}), definition, rand.New(rand.NewPCG(seed, round)), 200, 400)
		if !bytes.Equal(contentOf(t, checked, "t.MYD"), contentOf(t, plain, "t.MYD")) {
			t.Fatalf("round %d: the data files differ", round)
		}
		fresh := kill(checked)
		must(t, fresh.Remove("t"+SumsSuffix))
		workAndClose(t, Open(fresh, Options{Write: true}), definition, nil, 0, 0)
		have, want := parseSumFile(contentOf(t, checked, "t"+SumsSuffix)), parseSumFile(contentOf(t, fresh, "t"+SumsSuffix))
		if !slices.Equal(have.data.sums, want.data.sums) || !slices.Equal(have.index.sums, want.index.sums) {
			t.Fatalf("round %d: the checksums are\n%x\nwant\n%x", round, *have, *want)
		}
	}
}

// No crash, at any call of any operation, makes a table fail its checksums.
func TestNoMismatchAfterCrash(t *testing.T) {
	m, definition := newMemoryTable(t)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 2))
	options := Options{Write: true, ForceRepair: true}
	operate := func(m *diotest.FS, seed uint64) {
		e, r := Open(m, options), rand.New(rand.NewPCG(seed, 3))
		for range 2 { // errors are those of the crash
			if rows, _ := work(e, definition, r, r.IntN(8), 300); rows != nil {
				if r.IntN(3) == 0 {
					rows.(*table).AnalyzeKeys(false)
				}
				rows.Close()
			}
			switch r.IntN(12) {
			case 0:
				e.Truncate(definition)
			case 1:
				e.Optimize(definition)
			case 2:
				e.Repair(definition)
			}
		}
	}
	for round := range testenv.Scale(300, 10_000) {
		if round%20 == 0 {
			must(t, Open(m, options).Truncate(definition))
			workAndClose(t, Open(m, options), definition, r, 150, 300)
		}
		trial, seed := kill(m), r.Uint64()
		operate(trial, seed)
		m.StopAt(1 + r.IntN(trial.Calls()+5))
		operate(m, seed)
		tears := diotest.Tears(seed)
		m = m.Crash(tears[r.IntN(len(tears))])
		if r.IntN(2) == 0 { // else the next crash may hit the recovery
			continue
		}
		workAndClose(t, Open(m, options), definition, nil, 0, 0)
		if _, err := answers(m, definition); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
}

// Any changed byte gives the same answers or an error, and Mend makes the table readable again.
func TestEveryDamageIsFound(t *testing.T) {
	pristine, definition := newMemoryTable(t)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 4))
	workAndClose(t, Open(pristine, Options{Write: true}), definition, r, 150, 100)
	want, err := answers(pristine, definition)
	must(t, err)
	h, err := ReadHeader(pristine, "t.MYI")
	must(t, err)
	for _, name := range []string{"t.MYD", "t.MYI", "t" + SumsSuffix} {
		for offset := range contentOf(t, pristine, name) {
			inHeader := name == "t.MYI" && offset < h.Size
			if !inHeader && offset%testenv.Scale(499, 7) != 0 {
				continue
			}
			m, bits := kill(pristine), byte(1)<<r.IntN(8)
			flip(t, m, name, offset, bits)
			have, err := answers(m, definition)
			switch {
			case err == nil && (!bytes.Equal(have, want) || name == "t.MYD"):
				t.Errorf("%s: bits %#x of byte %d: the damage is not found", name, bits, offset)
			case err != nil && name == "t"+SumsSuffix, err != nil && !inHeader && !errors.Is(err, ErrMismatch):
				t.Errorf("%s: byte %d: %v", name, offset, err)
			case errors.Is(err, ErrMismatch):
				warnings, err := Open(m, Options{Write: true}).Mend(definition)
				must(t, err)
				if have, err = answers(m, definition); err != nil || len(warnings) == 0 || name == "t.MYI" && len(have) != len(want) {
					t.Errorf("%s: byte %d: after the repair: %v, warnings %q", name, offset, err, warnings)
				}
			}
		}
	}
}

// newLargeTable returns a closed table of three regions.
func newLargeTable(t *testing.T) (*diotest.FS, *disk.Table) {
	m, definition := newMemoryTable(t)
	e := Open(m, Options{Write: true})
	rows, err := e.Open(definition)
	must(t, err)
	tx, err := e.Begin(disk.TransactionOptions{})
	must(t, err)
	for a := range 50 {
		must(t, tx.Insert(rows, [][]byte{number(a), nil, bytes.Repeat([]byte{'x'}, 60_000)}))
	}
	must(t, errors.Join(tx.Commit(), rows.Close()))
	return m, definition
}

func TestDamageBeforeCrash(t *testing.T) {
	m, definition := newLargeTable(t)
	_, err := work(Open(m, Options{Write: true}), definition, rand.New(rand.NewPCG(1, 5)), 9, 3) // in the first region
	must(t, err)
	m = kill(m)
	_, err = answers(kill(m), definition)
	must(t, err)
	flip(t, m, "t.MYD", 2*regionBytesMin, 1)
	for range 2 { // a refusal changes nothing
		if _, err := answers(m, definition); !errors.Is(err, ErrMismatch) {
			t.Fatalf("the damage gives %v", err)
		}
	}
}

// A write beside a damaged row does not give it a valid checksum.
func TestWriteKeepsMismatch(t *testing.T) {
	pristine, definition := newMemoryTable(t)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 6))
	workAndClose(t, Open(pristine, Options{Write: true}), definition, r, 300, 200)
	size := len(contentOf(t, pristine, "t.MYD"))
	for range 50 {
		m, offset := kill(pristine), r.IntN(size)
		flip(t, m, "t.MYD", offset, 0x55)
		e := Open(m, Options{Write: true})
		rows, _ := work(e, definition, r, 30, 400) // it may meet the damage
		must(t, rows.Close())
		if e.Mismatch(definition) == nil && contentOf(t, m, "t.MYD")[offset] == contentOf(t, pristine, "t.MYD")[offset]^0x55 {
			t.Errorf("the damage of byte %d is accepted", offset)
		}
	}
}

func TestLargeTableLearnsChecksums(t *testing.T) {
	m, definition := newLargeTable(t)
	must(t, m.Remove("t"+SumsSuffix))
	calls := map[string]int{}
	m.Before(func(e diotest.Event) error {
		if e.Call == "sync" || e.Call == "syncfolder" || e.Call == "read" && e.Name == "t.MYD" {
			calls[e.Call]++
		}
		return nil
	})
	for range 2 {
		workAndClose(t, Open(m, Options{Write: true}), definition, nil, 0, 0)
	}
	if len(calls) > 0 {
		t.Errorf("opening it makes the calls %v", slices.Sorted(maps.Keys(calls)))
	}
	_, err := answers(m, definition)
	must(t, err)
	flip(t, m, "t.MYD", 2*regionBytesMin, 1)
	if _, err := answers(m, definition); !errors.Is(err, ErrMismatch) {
		t.Errorf("damage after a scan gives %v", err)
	}
}
