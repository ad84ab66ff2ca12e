package extsort

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strconv"
	"testing"
)

func TestSortIsStable(t *testing.T) {
	byKey := []func(a, b []byte) int{bytes.Compare}
	firstByte := func(tuple [][]byte) uint64 {
		if len(tuple[0]) == 0 {
			return 0
		}
		return uint64(tuple[0][0]) * 0x0101
	}
	order := func(a, b [][]byte) int {
		if a[0] == nil || b[0] == nil {
			return notNull(a[0]) - notNull(b[0])
		}
		return bytes.Compare(a[0], b[0])
	}
	for name, o := range map[string]Options{
		"in memory":      {Memory: 8 << 20, Order: byKey, Abbreviate: firstByte},
		"one merge":      {Memory: 512 << 10, Order: byKey, Abbreviate: firstByte},
		"several merges": {Memory: 4 << 10, Order: byKey},
		"spool":          {Memory: 4 << 10},
	} {
		o.CreateFile = func() (File, error) { return os.CreateTemp(t.TempDir(), "") }
		r, s := rand.New(rand.NewPCG(1, 1)), New(o)
		var want [][][]byte
		for i := range 20000 {
			tuple := [][]byte{[]byte(strconv.Itoa(r.IntN(3000))), []byte(strconv.Itoa(i)), {}, nil}
			if i%50 == 0 {
				tuple[0] = nil
			}
			if i%7000 == 0 { // longer than a buffer
				tuple[3] = bytes.Repeat([]byte{byte(i)}, 100000)
			}
			if err := s.Add(tuple); err != nil {
				t.Fatal(err)
			}
			want = append(want, tuple)
		}
		if o.Order != nil {
			slices.SortStableFunc(want, order)
		}
		for i, tuple := range append(want, nil) {
			if got, err := s.Next(); err != nil || !reflect.DeepEqual(got, tuple) {
				t.Fatalf("%s: tuple %d is %.20q, want %.20q: %v", name, i, got, tuple, err)
			}
		}
		s.Close()
	}
}

func notNull(value []byte) int {
	if value == nil {
		return 0
	}
	return 1
}

func TestFileErrorsAreReported(t *testing.T) {
	full := errors.New("full")
	s := New(Options{Memory: 1, CreateFile: func() (File, error) { return nil, full }})
	defer s.Close()
	if err := errors.Join(s.Add([][]byte{{1}}), s.Add([][]byte{{2}})); !errors.Is(err, full) {
		t.Fatalf("got %v", err)
	}
}
