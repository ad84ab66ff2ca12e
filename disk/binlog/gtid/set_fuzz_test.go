package gtid

import (
	"bytes"
	"testing"
)

// FuzzSets reads two sets as text or in binary. Both forms must read back, and the set operations must agree with Has
// at the ends of every range.
func FuzzSets(f *testing.F) {
	const a, b = "3e11fa47-71ca-11e1-9e33-c80aa9429562", "00000000-0000-0000-0000-000000000001"
	set, err := Parse(a + ":4-8:11")
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(a+":1-5:7:6, "+b+":9223372036854775806,\n"+a+":20-30"), set.Encode())
	f.Fuzz(func(t *testing.T, first, second []byte) {
		x, y := readSet(t, first), readSet(t, second)
		union, rest := x.Union(y), x.Subtract(y)
		checkForms(t, union)
		checkForms(t, rest)
		if x.Contains(y) != y.Subtract(x).IsEmpty() {
			t.Fatalf("Contains returns %v", x.Contains(y))
		}
		for _, set := range []Set{x, y} {
			spans, _ := decodeSpans(set.Encode())
			for _, s := range spans {
				for _, n := range []int64{max(s.first-1, 1), s.first, s.last, min(s.last+1, NumberMax)} {
					id := ID{Source: s.source, Number: n}
					if union.Has(id) != (x.Has(id) || y.Has(id)) || rest.Has(id) != (x.Has(id) && !y.Has(id)) || x.Has(x.NextFree(id)) {
						t.Fatalf("%v is wrong in the union %v, the difference %v, or NextFree", id, union, rest)
					}
				}
			}
		}
	})
}

func readSet(t *testing.T, data []byte) Set {
	s, err := Parse(string(data))
	if err != nil {
		s, _ = Decode(data)
	}
	checkForms(t, s)
	return s
}

func checkForms(t *testing.T, s Set) {
	if parsed, err := Parse(s.String()); err != nil || !bytes.Equal(parsed.Encode(), s.Encode()) {
		t.Fatalf("the text %q reads back as %q, %v", s, parsed, err)
	}
	if decoded, err := Decode(s.Encode()); err != nil || decoded.String() != s.String() {
		t.Fatalf("the encoding of %q reads back as %q, %v", s, decoded, err)
	}
}
