package textfile

import (
	"errors"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// encode writes a text as UTF-16.
func encode(text string, big, mark bool) (out []byte) {
	units := utf16.Encode([]rune(text))
	if mark {
		units = append([]uint16{0xfeff}, units...)
	}
	for _, u := range units {
		if big {
			out = append(out, byte(u>>8), byte(u))
		} else {
			out = append(out, byte(u), byte(u>>8))
		}
	}
	return out
}

func TestDecode(t *testing.T) {
	const text = "user:pässword 🐼\nnext = 1\n"
	const windows = "user:pässword 🐼\r\nnext = 1\r\n"
	for name, data := range map[string][]byte{
		"clean": []byte(text), "mark": []byte("\ufeff" + text), "windows": []byte(windows),
		"mac":                         []byte("user:pässword 🐼\rnext = 1\r"),
		"little":                      encode(windows, false, true),
		"big":                         encode(text, true, true),
		"little-endian without a BOM": encode(text, false, false),
		"big-endian without a BOM":    encode(windows, true, false),
	} {
		if got, err := Decode(data); string(got) != text || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestDecodeRefusesDamage(t *testing.T) {
	for want, data := range map[error][]string{
		ErrUTF32: {"\xff\xfe\x00\x00a\x00\x00\x00", "\x00\x00\xfe\xff\x00\x00\x00a"},
		ErrUTF16: {"\xff\xfea\x00b", "\xff\xfe\x00\xd8a\x00"},
	} {
		for _, d := range data {
			if _, err := Decode([]byte(d)); !errors.Is(err, want) {
				t.Errorf("%q: %v, want %v", d, err, want)
			}
		}
	}
}

// TestDecodeLeavesBytes checks that a password encoded in a legacy code page, or a text without line breaks, is
// unchanged.
func TestDecodeLeavesBytes(t *testing.T) {
	for _, s := range []string{"", "a", "a\x00b", "u:p\xe4ss\n", "a\rb\nc\n"} {
		if got, err := Decode([]byte(s)); string(got) != s || err != nil {
			t.Errorf("%q became %q, %v", s, got, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("a = 1\r\n"))
	f.Add(encode("a:b\n", true, true))
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := Decode(data)
		if err == nil && utf8.Valid(data) && !utf8.Valid(got) {
			t.Errorf("%q became %q", data, got)
		}
	})
}
