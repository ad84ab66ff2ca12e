package spill

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func randomRow(r *rand.Rand, number int) []values.Value {
	d := values.DecimalOfInt(r.Int64N(1000))
	row := []values.Value{values.OfInt(r.Int64N(50)), values.OfInt(int64(number)), {}, values.OfString([]byte{}), values.OfDouble(r.Float64()),
		values.OfString(fmt.Appendf(nil, "text %d", r.IntN(1e9))), values.OfEnum([]byte("red"), 3).WithoutWarning(), values.OfDecimal(&d)}
	return row
}

func show(row []values.Value) (text string) {
	for _, v := range row {
		text += fmt.Sprintf("%d %q %v %d|", v.Kind, v.Text(nil), v.IsEnum(), v.Uint64())
	}
	return text
}

// TestOrder checks that rows are returned intact and in order, however many of them fit in memory.
func TestOrder(t *testing.T) {
	byFirst := func(a, b []values.Value) int { return cmp.Compare(a[0].Int(), b[0].Int()) }
	for _, memory := range []int{1, 2000, 50_000, 100 << 20} {
		for _, order := range []func(a, b []values.Value) int{nil, byFirst} {
			r := rand.New(rand.NewPCG(1, uint64(memory)))
			dir := t.TempDir()
			rows := NewBuffer(Space{Dir: dir, Memory: memory}, order)
			var want [][]values.Value
			for i := range 300 {
				row := randomRow(r, i)
				want = append(want, row)
				if err := rows.Add(row); err != nil {
					t.Fatal(err)
				}
			}
			if order != nil {
				slices.SortStableFunc(want, order)
			}
			for range 2 { // a Buffer can be read repeatedly
				reader, err := rows.NewReader()
				if err != nil {
					t.Fatal(err)
				}
				for i := range want {
					got, err := reader.Next()
					if err != nil || show(got) != show(want[i]) {
						t.Fatalf("memory %d, row %d: %v %v, want %v", memory, i, got, err, want[i])
					}
				}
				if got, err := reader.Next(); got != nil || err != nil {
					t.Fatal("the reader returned an extra row")
				}
			}
			if left, _ := os.ReadDir(dir); len(left) > 0 {
				t.Errorf("%s is left", left[0].Name())
			}
			if err := rows.Close(); err != nil || rows.Len() != len(want) {
				t.Error(err, rows.Len())
			}
		}
	}
}

func TestSpillDirectoryMissing(t *testing.T) {
	rows := NewBuffer(Space{Dir: "/nowhere", Memory: 1}, nil)
	if err := rows.Add([]values.Value{values.OfInt(1)}); err == nil || err.Error() == "" {
		t.Error("spilling to a missing directory succeeded")
	}
}

// TestTopRows checks that a top-N sort returns the first rows of the stable sort, both in memory and from a file.
func TestTopRows(t *testing.T) {
	const count, top = 5000, 70
	for _, memory := range []int{1 << 20, 4 << 10} {
		rows := NewBuffer(Space{Dir: t.TempDir(), Memory: memory}, func(a, b []values.Value) int { return cmp.Compare(a[0].Int(), b[0].Int()) }).KeepTop(top)
		var want []int64
		for i := range int64(count) {
			want = append(want, i*7919%100*count+i)
			if row := []values.Value{values.OfInt(i * 7919 % 100), values.OfInt(i)}; !rows.Rejects(row) {
				if err := rows.Add(row); err != nil {
					t.Fatal(err)
				}
			}
		}
		slices.Sort(want)
		reader, err := rows.NewReader()
		if err != nil {
			t.Fatal(err)
		}
		for i := range top {
			if row, err := reader.Next(); err != nil || row[0].Int()*count+row[1].Int() != want[i] {
				t.Fatalf("memory %d, row %d: %v, %v", memory, i, row, err)
			}
		}
		rows.Close()
	}
}

// TestHashTable checks that the entries of each hash are returned in insertion order, both in memory and from a file.
func TestHashTable(t *testing.T) {
	const count, hashes = 6000, 700
	for _, memory := range []int{1 << 20, 8 << 10} {
		table := NewHashTable(Space{Dir: t.TempDir(), Memory: memory})
		want := map[uint64][]string{}
		for i := range uint64(count) {
			hash := i * i % hashes << 40 // many hashes share a bucket
			if i%3 == 0 {
				hash = 1 // one hash fills several blocks
			}
			want[hash] = append(want[hash], fmt.Sprint(i))
			if err := table.Add(hash, fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
		}
		if err := table.Seal(); err != nil || (table.file != nil) != (memory < 1<<20) {
			t.Fatalf("memory %d: file %v, %v", memory, table.file, err)
		}
		want[2] = nil
		for hash, entries := range want {
			var have []string
			if _, err := table.Find(hash, func(entry []byte) bool { have = append(have, string(entry)); return true }); err != nil || !slices.Equal(have, entries) {
				t.Fatalf("memory %d, hash %d: %v, want %v; %v", memory, hash, have, entries, err)
			}
		}
		table.Close()
	}
}

// TestWideQueuedRow stores the values of an UPDATE with the most assignments that the parser allows.
func TestWideQueuedRow(t *testing.T) {
	q := NewRowQueue(Space{Dir: t.TempDir(), Memory: 1 << 20})
	defer q.Close()
	if err := q.Add(&disk.Row{Values: make([][]byte, 1<<16)}, nil, &disk.Row{Values: [][]byte{[]byte("last")}}); err != nil {
		t.Fatal(err)
	}
	rows, err := q.Next()
	if err != nil || len(rows) != 3 || len(rows[0].Values) != 1<<16 || rows[1] != nil || string(rows[2].Values[0]) != "last" {
		t.Errorf("the rows have changed; error %v", err)
	}
}
