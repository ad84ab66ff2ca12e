package collation

import (
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// TestCompare checks well-known and documented properties of collations. Other tests compare the rest with a MySQL
// server.
func TestCompare(t *testing.T) {
	for _, c := range []struct {
		collation, a, b string
		want            int
	}{
		{"latin1_swedish_ci", "a", "A  ", 0},
		{"latin1_swedish_ci", "a\x01", "a", -1},
		{"latin1_swedish_ci", "a", "ab", -1},
		{"latin1_bin", "a", "A", 1},
		{"latin1_german2_ci", "stra\xdfe", "strasse", 0},
		{"latin1_german2_ci", "\xe4", "ae", 0},
		{"latin1_german1_ci", "\xe4", "a", 0},
		{"utf8_general_ci", "straße", "strase", 0},
		{"utf8_general_ci", "straße", "strasse", -1},
		{"utf8_unicode_ci", "straße", "strasse ", 0},
		{"utf8_spanish2_ci", "chz", "ci", 1},
		{"utf8_swedish_ci", "ö", "z", 1},
		{"utf8_bin", "ä", "a", 1},
		{"utf8_tolower_ci", "a_", "AB", -1},
		{"utf8_tolower_ci", "Ä", "ä ", 0},
		{"utf8_tolower_ci", "ä", "z", 1},
		{"utf8mb4_general_ci", "😀", "🐼", 0},
		{"binary", "a", "a ", -1},
	} {
		compare := Comparer(ByName(c.collation))
		have, back := compare([]byte(c.a), []byte(c.b)), compare([]byte(c.b), []byte(c.a))
		if max(min(have, 1), -1) != c.want || max(min(back, 1), -1) != -c.want {
			t.Errorf("%s: %q and %q: %d and %d, want %d", c.collation, c.a, c.b, have, back, c.want)
		}
	}
}

func TestCompareAllocatesNothing(t *testing.T) {
	a, b := []byte("some text, żółw"), []byte("some text, Żółwie")
	for _, name := range []string{"latin1_swedish_ci", "utf8_general_ci", "utf8_unicode_ci", "utf8_bin"} {
		compare := Comparer(ByName(name))
		alloctest.Zero(t, name, func() { compare(a, b) })
	}
}

func TestFileNames(t *testing.T) {
	if have := TableName("a@002db@0020c"); have != "a-b c" {
		t.Errorf("a@002db@0020c is read as %q", have)
	}
	for _, name := range []string{"plain_1", "a-b c", "ßüé", "żółw", "日本", "a@b", "α.β/γ"} {
		if file := FileName(name); TableName(file) != name {
			t.Errorf("%q becomes %s, which is read as %q", name, file, TableName(file))
		}
	}
}

// The codes are those that 5.5.9 gives for CONVERT(… USING …).
func TestAsianTexts(t *testing.T) {
	for charset, texts := range map[uint16]map[string]string{
		1:  {"中文 a": "\xa4\xa4\xa4\xe5 a"},
		28: {"中文 a": "\xd6\xd0\xce\xc4 a"},
		18: {"กข a": "\xa1\xa2 a"},
	} {
		c := CharsetOf(charset)
		for text, want := range texts {
			var have []byte
			for _, r := range text {
				b, ok := c.Encode(r)
				if !ok {
					t.Errorf("%s: no code for %c", c.Name(), r)
				}
				have = append(have, b...)
			}
			if string(have) != want {
				t.Errorf("%s: %q has the codes %x, want %x", c.Name(), text, have, want)
			}
			if back := c.AppendUTF8(nil, have); string(back) != text {
				t.Errorf("%s: %x reads as %q, want %q", c.Name(), have, back, text)
			}
		}
	}
}
