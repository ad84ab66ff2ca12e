package jsondoc

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"
)

func mustParse(t testing.TB, text string) Value {
	t.Helper()
	v, err := Parse([]byte(text))
	if err != nil {
		t.Fatalf("%.100s: %v", text, err)
	}
	return v
}

const sample = `{"b": [1, 70000, true], "aa": "x"}`

func TestBinaryFormat(t *testing.T) {
	want := strings.Join([]string{
		"00", "0200", "2800", // a small object: count, size
		"1200", "0100", "1300", "0200", // keys: offset, length
		"02", "1500", "0c", "2600", // values: a small array, a string
		"62", "6161",
		"0300", "1100", "05", "0100", "07", "0d00", "04", "0100", "70110100",
		"01", "78",
	}, "")
	if have := hex.EncodeToString(mustParse(t, sample).AppendBinary(nil)); have != want {
		t.Errorf("have %s\nwant %s", have, want)
	}
}

func TestLargeContainersKeepTheirValues(t *testing.T) {
	text := `{"a": [-1, -70000, 65535, null, "` + strings.Repeat("x", 1<<16) + `"], "b": -2}`
	v, err := Open(mustParse(t, text).AppendBinary(nil))
	if have := string(v.AppendText(nil)); err != nil || v.tag != tagLargeObject || have != text {
		t.Errorf("type %d, %.60s, %v", v.tag, have, err)
	}
}

func TestDepthIsLimited(t *testing.T) {
	if _, err := Parse(bytes.Repeat([]byte(`[{"a":`), 1<<16)); !errors.Is(err, ErrTooDeep) {
		t.Error(err)
	}
	v := Value{}
	for range 2 * DepthMax {
		v = OfArray([]Member{{Value: v}})
	}
	if _, err := Open(v.AppendBinary(nil)); !errors.Is(err, ErrCorrupt) {
		t.Error(err)
	}
}

func TestTruncatedDocumentsAreRefused(t *testing.T) {
	stored := mustParse(t, sample).AppendBinary(nil)
	for n := 1; n < len(stored); n++ {
		if _, err := Open(stored[:n]); err == nil {
			t.Errorf("%d bytes are accepted", n)
		}
	}
}

func TestLookupDoesNotAllocate(t *testing.T) {
	stored := mustParse(t, sample).AppendBinary(nil)
	path, _ := ParsePath([]byte("$.b[1]"))
	if n := testing.AllocsPerRun(10, func() {
		doc, _ := Open(stored)
		if v, _ := doc.Lookup(path); v.Int() != 70000 {
			t.Fatal(v)
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// FuzzParse checks that accepted texts are JSON and survive both formats, and that any path can be applied to them.
func FuzzParse(f *testing.F) {
	f.Add([]byte(sample), []byte("$.b[1]"))
	f.Add([]byte(`["\ud83d\ude00\n", -0.5e3, 18446744073709551615, {}]`), []byte(`$**."a"[*]`))
	f.Fuzz(func(t *testing.T, text, pathText []byte) {
		v, err := Parse(text)
		if err != nil {
			return
		}
		if !bytes.Contains(text, []byte{0}) && !(json.Valid(text) && utf8.Valid(text)) { // MySQL stops reading at a NUL
			t.Fatal("accepted")
		}
		stored, err := Open(v.AppendBinary(nil))
		if err != nil || Compare(stored, mustParse(t, string(v.AppendStyled(nil, Style{Pretty: true})))) != 0 || !v.Contains(v) {
			t.Fatalf("%s: %v", v.AppendText(nil), err)
		}
		if path, err := ParsePath(pathText); err == nil && len(v.Select(path)) == 1 && !path.HasWildcard() {
			if found, _ := v.Set(path, OfBool(true), true, true).Lookup(path); Compare(found, OfBool(true)) != 0 {
				t.Fatalf("Set produced %s", found.AppendText(nil))
			}
		}
	})
}

// FuzzOpen checks that whatever Open accepts can be printed, compared and rebuilt.
func FuzzOpen(f *testing.F) {
	f.Add(mustParse(f, sample).AppendBinary(nil))
	f.Add([]byte{tagOpaque, 246, 4, 3, 2, 0x81, 0x32})
	f.Fuzz(func(t *testing.T, stored []byte) {
		v, err := Open(stored)
		if err != nil {
			return
		}
		if again := OfArray([]Member{{Value: v}}).At(0); Compare(v, again) != 0 || !bytes.Equal(v.AppendText(nil), again.AppendText(nil)) {
			t.Fatalf("%s", v.AppendText(nil))
		}
		Compare(v, OfDouble(1))
	})
}
