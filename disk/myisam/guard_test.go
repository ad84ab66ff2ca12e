package myisam

import (
	"bytes"
	"errors"
	"fmt"
	"io"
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

// kill returns the files as they would be if the process were killed now.
func kill(m *diotest.FS) *diotest.FS {
	return m.Crash(diotest.Tear{Sector: 512, Keep: func(int, int, int) bool { return true }, Sizes: true, Names: 1})
}

func newMemoryTable(t *testing.T) (*diotest.FS, *disk.Table) {
	_, definition := newTable(t, t.TempDir())
	m := diotest.New()
	must(t, Open(m, Options{Write: true}).Create(definition, &disk.Details{AutoIncrement: 1000}))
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

// protect does what CHECK TABLE does.
func protect(t *testing.T, m dio.FS, definition *disk.Table) {
	t.Helper()
	e := Open(m, Options{Write: true})
	rows, err := e.Open(definition)
	must(t, err)
	must(t, errors.Join(e.Protect(definition), rows.Close()))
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

// checkCopy passes a table's files to a CopyCheck.
func checkCopy(t *testing.T, m dio.FS) (err error) {
	if _, err := m.Open("t"+SumsSuffix, dio.ReadOnly); err != nil {
		return nil
	}
	c := &CopyCheck{Path: "t"}
	c.Begin(func(head []byte) { copy(head, contentOf(t, m, "t"+SumsSuffix)) })
	for i, take := range []func([]byte) error{c.Data, c.Index, c.Sums} {
		for piece := range slices.Chunk(contentOf(t, m, "t"+[]string{".MYD", ".MYI", SumsSuffix}[i]), 1500) {
			err = errors.Join(err, take(piece))
		}
	}
	return err
}

// TestChecksumsAgainstPlainPath checks that checksums do not change the data file, and that the incrementally updated
// checksums equal those computed from the whole files.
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
		protect(t, fresh, definition)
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
		for range 2 { // any errors are caused by the crash
			if rows, _ := work(e, definition, r, r.IntN(8), 300); rows != nil {
				if r.IntN(3) == 0 {
					rows.(*table).AnalyzeKeys(false)
				}
				if r.IntN(3) == 0 {
					e.Protect(definition)
				}
				if r.IntN(2) == 0 && e.Sync() == nil {
					if again, _ := work(e, definition, r, r.IntN(8), 300); again != nil {
						again.Close()
					}
				}
				rows.Close()
			}
			switch r.IntN(12) {
			case 0:
				e.Truncate(definition)
			case 1:
				e.Optimize(definition, nil)
			case 2:
				e.Repair(definition)
			}
		}
	}
	for round := range testenv.Scale(120, 10_000) {
		if round%20 == 0 {
			must(t, Open(m, options).Truncate(definition))
			workAndClose(t, Open(m, options), definition, r, 150, 300)
		}
		if r.IntN(10) == 0 {
			m.Remove("t" + SumsSuffix) // a crash may have lost it already
		}
		trial, seed := kill(m), r.Uint64()
		operate(trial, seed)
		m.StopAt(1 + r.IntN(trial.Calls()+5))
		operate(m, seed)
		tears := diotest.Tears(seed)
		m = m.Crash(tears[r.IntN(len(tears))])
		must(t, checkCopy(t, m))
		if r.IntN(2) == 0 { // else the next crash may hit the recovery
			continue
		}
		workAndClose(t, Open(m, options), definition, nil, 0, 0)
		if _, err := answers(m, definition); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
}

// After any byte is changed, reads must return either the original results or an error, and Mend must make the table
// readable again.
func TestEveryDamageIsFound(t *testing.T) {
	pristine, definition := newMemoryTable(t)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 4))
	workAndClose(t, Open(pristine, Options{Write: true}), definition, r, 150, 100)
	want, err := answers(pristine, definition)
	must(t, err)
	h, err := ReadHeader(pristine, "t.MYI")
	must(t, err)
	isSpare := func(name string, at int) bool { // flags, the stamp, the digest, times and statistics, and the padding after the header
		return name == "t"+SumsSuffix || name == "t.MYI" && (at >= stateAt && at < countsAt || at >= stampAt && at < rootsAt ||
			at >= h.State.digestAt() && at < h.State.digestAt()+digestBytes || at >= h.State.keyMapAt()+8 && at < h.baseAt || at >= h.Size && at < keyBlockUnit)
	}
	for _, name := range []string{"t.MYD", "t.MYI", "t" + SumsSuffix} {
		for offset := range contentOf(t, pristine, name) {
			inHeader := name == "t.MYI" && offset < h.Size
			if !inHeader && offset%testenv.Scale(499, 7) != 0 {
				continue
			}
			m, bits := kill(pristine), byte(1)<<r.IntN(8)
			if name == "t.MYI" && offset == sizeAt-1 && bits == optionCompress { // the data file then has the wrong format
				bits <<= 1
			}
			flip(t, m, name, offset, bits)
			copyErr := checkCopy(t, m)
			have, err := answers(m, definition)
			switch {
			case err == nil && !bytes.Equal(have, want), !isSpare(name, offset) && (copyErr == nil || inHeader && err == nil):
				t.Errorf("%s: bits %#x of byte %d: the damage was not detected", name, bits, offset)
			case err != nil && name == "t"+SumsSuffix, err != nil && !inHeader && !errors.Is(err, ErrMismatch):
				t.Errorf("%s: byte %d: %v", name, offset, err)
			case errors.Is(err, ErrMismatch):
				warnings, err := Open(m, Options{Write: true}).Mend(definition)
				must(t, err)
				if have, err = answers(m, definition); err != nil || len(warnings) == 0 || name == "t.MYI" && len(have) != len(want) {
					t.Errorf("%s: byte %d: after the repair: %v, warnings %q", name, offset, err, warnings)
				}
				if after, _ := ReadHeader(m, "t.MYI"); after.State.AutoIncrement != h.State.AutoIncrement || after.State.KeyMap != h.State.KeyMap {
					t.Errorf("%s: byte %d: the repair leaves the state %+v", name, offset, after.State)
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
	if err := checkCopy(t, m); !errors.Is(err, ErrMismatch) {
		t.Errorf("checking a copy returned %v", err)
	}
	for range 2 { // a refusal changes nothing
		if _, err := answers(m, definition); !errors.Is(err, ErrMismatch) {
			t.Fatalf("the damaged table returned %v", err)
		}
	}
}

// A replica has no digests, and its recovery drops unreadable rows. Synced rows must have checksums nevertheless.
func TestDamageAfterSync(t *testing.T) {
	running, definition := newMemoryTable(t)
	options, r := Options{Write: true, ForceRepair: true}, rand.New(rand.NewPCG(1, 13))
	e := Open(running, options)
	for range 3 {
		_, err := work(e, definition, r, 20, 30)
		must(t, errors.Join(err, e.Sync()))
		m := kill(running)
		must(t, Open(m, options).Mismatch(definition))
		flip(t, m, "t.MYD", len(contentOf(t, m, "t.MYD"))-1, 1)
		if err := Open(m, options).Mismatch(definition); !isInData(err) {
			t.Fatalf("the changed file gives %v", err)
		}
	}
}

// TestOtherWriterCrashed simulates another program that crashes during its first change, after writing only the
// header's flags. That program's recovery then resets the open count.
func TestOtherWriterCrashed(t *testing.T) {
	for _, wasInUse := range []bool{false, true} {
		for openCount := range byte(3) {
			m, definition := newLargeTable(t)
			if wasInUse {
				_, err := work(Open(m, Options{Write: true}), definition, rand.New(rand.NewPCG(1, 5)), 9, 3)
				must(t, err)
				m = kill(m)
			}
			index := contentOf(t, m, "t.MYI")
			copy(index[stateAt:], []byte{0, openCount, stateChanged})
			replace(t, m, "t.MYI", index)
			flip(t, m, "t.MYD", 2*regionBytesMin, 1)
			_, err := work(Open(m, Options{Write: true}), definition, rand.New(rand.NewPCG(2, 5)), 9, 3) // the old checksums stay invalid
			must(t, err)
			_, err = answers(kill(m), definition)
			must(t, err)
		}
	}
}

// An earlier release's repair crashes between its two renames.
func TestOtherRepairCrashed(t *testing.T) {
	m, definition := newLargeTable(t)
	_, err := work(Open(m, Options{Write: true}), definition, rand.New(rand.NewPCG(1, 5)), 9, 3)
	must(t, err)
	m = kill(m)
	flip(t, m, "t.MYD", 2*regionBytesMin, 1)
	replace(t, m, "t"+RepairSuffix+".MYI", nil)
	_, err = answers(m, definition)
	must(t, err)
}

// A repair that crashes between its two renames leaves its index file, which turns off the table's checksums in every later
// recovery. That file must go, even if the old index file happens to fit the new data file.
func TestIndexOfCrashedRepairIsRemoved(t *testing.T) {
	const leftover = "t" + RepairSuffix + ".MYI"
	for _, wasOpen := range []bool{true, false} {
		m, definition := newMemoryTable(t)
		e := Open(m, Options{Write: true})
		workAndClose(t, e, definition, rand.New(rand.NewPCG(1, 12)), 9, 100)
		want, err := answers(m, definition)
		must(t, err)
		index := contentOf(t, m, "t.MYI")
		replace(t, m, leftover, index)
		if wasOpen {
			copy(index[stateAt:], []byte{0, 1})
			replace(t, m, "t.MYI", index)
		}
		e.DiscardRepair("t")
		if _, err := m.Open(leftover, dio.ReadOnly); (err == nil) != wasOpen {
			t.Errorf("was open: %t: before the recovery, opening the leftover gives %v", wasOpen, err)
		}
		m.SetSpace(1) // the recovery must not copy the table
		if got, err := answers(m, definition); err != nil || !bytes.Equal(got, want) {
			t.Errorf("was open: %t: the answers have changed (%v)", wasOpen, err)
		}
		if _, err := m.Open(leftover, dio.ReadOnly); err == nil {
			t.Errorf("was open: %t: the leftover remains", wasOpen)
		}
	}
}

// Without a readable header, the start cannot tell whether the table's recovery needs the leftover.
func TestIndexOfCrashedRepairStaysBesideADamagedOne(t *testing.T) {
	m, _ := newMemoryTable(t)
	replace(t, m, "t"+RepairSuffix+".MYI", contentOf(t, m, "t.MYI"))
	replace(t, m, "t.MYI", nil)
	Open(m, Options{Write: true}).DiscardRepair("t")
	_, err := m.Open("t"+RepairSuffix+".MYI", dio.ReadOnly)
	must(t, err)
}

// If just one of a closed table's files was replaced by an older version, the table is refused until it is repaired.
func TestOlderFileIsRefused(t *testing.T) {
	for _, name := range []string{"t.MYD", "t.MYI"} {
		m, definition := newMemoryTable(t)
		older := contentOf(t, m, name)
		e := Open(m, Options{Write: true})
		workAndClose(t, e, definition, rand.New(rand.NewPCG(1, 12)), 9, 100)
		replace(t, m, name, older)
		if _, err := e.Open(definition); !errors.Is(err, ErrMismatch) || !e.IsSuspect(definition) {
			t.Fatalf("an older %s gives %v", name, err)
		}
		_, err := e.Mend(definition)
		must(t, err)
		rows, err := e.Open(definition)
		must(t, err)
		if (rows.Count() > 0) != (name == "t.MYI") {
			t.Errorf("with an older %s, the repair leaves %d rows", name, rows.Count())
		}
	}
}

func TestRecoveryNeedsOnlyTheHeader(t *testing.T) {
	m, definition := newMemoryTable(t)
	before, err := work(Open(m, Options{Write: true}), definition, rand.New(rand.NewPCG(1, 14)), 9, 100)
	must(t, err)
	m = kill(m)
	h, err := ReadHeader(m, "t.MYI")
	must(t, err)
	replace(t, m, "t.MYI", contentOf(t, m, "t.MYI")[:h.Size])
	after, err := Open(m, Options{Write: true}).Open(definition)
	if must(t, err); after.Count() != before.Count() {
		t.Errorf("%d of %d rows are left", after.Count(), before.Count())
	}
}

// A write next to a damaged row must not give that row a valid checksum.
func TestWriteKeepsMismatch(t *testing.T) {
	pristine, definition := newMemoryTable(t)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 6))
	workAndClose(t, Open(pristine, Options{Write: true}), definition, r, 300, 200)
	size := len(contentOf(t, pristine, "t.MYD"))
	for range 50 {
		m, offset := kill(pristine), r.IntN(size)
		flip(t, m, "t.MYD", offset, 0x55)
		e := Open(m, Options{Write: true})
		rows, _ := work(e, definition, r, 30, 400) // the changes may fail on the damaged row
		must(t, rows.Close())
		if e.Mismatch(definition) == nil && contentOf(t, m, "t.MYD")[offset] == contentOf(t, pristine, "t.MYD")[offset]^0x55 {
			t.Errorf("the damage of byte %d is accepted", offset)
		}
	}
}

func TestReadingChangesNothing(t *testing.T) {
	m, definition := newLargeTable(t)
	for range 2 { // with checksums, and without
		m.Before(func(e diotest.Event) error {
			if !slices.Contains([]string{"open", "read", "size", "close"}, e.Call) {
				t.Errorf("a read-only access made the call %s %s", e.Call, e.Name)
			}
			return nil
		})
		_, err := answers(m, definition)
		must(t, err)
		m = kill(m)
		m.Remove("t" + SumsSuffix)
	}
}

func TestTableGetsChecksums(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 7))
	for name, use := range map[string]func(*diotest.FS, *disk.Table){
		"check": func(m *diotest.FS, definition *disk.Table) { protect(t, m, definition) },
		"scan and write": func(m *diotest.FS, definition *disk.Table) {
			rows, err := work(Open(m, Options{Write: true}), definition, r, 1, 1)
			must(t, errors.Join(err, rows.(*table).store.guard.readAll(), rows.Close()))
		},
		"recovery": func(m *diotest.FS, definition *disk.Table) {
			_, err := work(Open(m, Options{Write: true}), definition, r, 1, 1)
			must(t, err)
			workAndClose(t, Open(m, Options{Write: true}), definition, nil, 0, 0)
		},
	} {
		m, definition := newLargeTable(t)
		must(t, m.Remove("t"+SumsSuffix))
		use(m, definition)
		flip(t, m, "t.MYD", 2*regionBytesMin, 1)
		if _, err := answers(m, definition); !errors.Is(err, ErrMismatch) {
			t.Errorf("damage after a %s gives %v", name, err)
		}
	}
}
