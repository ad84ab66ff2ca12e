package values

import (
	"bytes"
	"math/big"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
)

// FuzzNumbers compares the parsers of numbers with math/big and strconv.
func FuzzNumbers(f *testing.F) {
	for _, text := range []string{"0", " -12.50e+2x", ".5", "18446744073709551615", "-9223372036854775808", "1e400", "0.000000000123456789e-70", strings.Repeat("9", 81)} {
		f.Add(text, int8(2))
	}
	f.Fuzz(func(t *testing.T, text string, scale int8) {
		if want, ok := new(big.Int).SetString(text, 10); ok && (want.IsInt64() || want.IsUint64()) {
			if n, unsigned, lost := ParseInt([]byte(text)); lost || unsigned == want.IsInt64() || unsigned && n != want.Uint64() || !unsigned && int64(n) != want.Int64() {
				t.Fatalf("ParseInt returns %d, %v, %v", n, unsigned, lost)
			}
		}
		x, _ := ParseDouble([]byte(text))
		d, n, lost := ParseDecimal([]byte(text))
		number := strings.TrimSpace(text[:n])
		if want, err := strconv.ParseFloat(number, 64); err == nil && x != want {
			t.Fatalf("ParseDouble returns %v, want %v", x, want)
		}
		if exponent := scanNumber([]byte(text)).exponent; n == 0 || lost || max(exponent, -exponent) > 1000 {
			return
		}
		want, ok := new(big.Rat).SetString(number)
		if !ok || ratOf(&d).Cmp(want) != 0 {
			t.Fatalf("%q is read as %s", number, d.AppendText(nil))
		}
		if scale >= 0 && d.IntDigits < 65 {
			rounded := d.Round(int(scale))
			if want.SetString(want.FloatString(int(scale))); ratOf(&rounded).Cmp(want) != 0 {
				t.Fatalf("%s is rounded to %s", d.AppendText(nil), rounded.AppendText(nil))
			}
		}
	})
}

func ratOf(d *Decimal) *big.Rat {
	r, _ := new(big.Rat).SetString(string(d.AppendText(nil)))
	return r
}

// FuzzTemporal reads its input as a date, a time and a time zone. What is accepted must read back from its printed form.
func FuzzTemporal(f *testing.F) {
	for _, text := range []string{
		"2024-02-29 23:59:59.123456", "99/1/2", "20240229T010203", "0000-00-00", "-34 22:59:59.5", "838:59:59", "1234", "+05:30", "europe/berlin",
	} {
		f.Add(text, uint8(AllowZeroParts))
	}
	f.Fuzz(func(t *testing.T, text string, flags uint8) {
		rules := DateMode(flags) % requireDateTime
		m, kind, flaw := ParseDateTime([]byte(text), rules)
		if want, err := time.Parse(time.DateTime, text); err == nil && want.Year() > 0 && want.Format(time.DateTime) == text {
			if flaw != TimeOK || string(m.AppendText(nil, kind)) != text {
				t.Fatalf("a valid date is read as %+v, %v", m, flaw)
			}
		}
		if kind == Date || kind == DateTime {
			if again, _, flaw := ParseDateTime(m.AppendText(nil, kind), rules); again != m || flaw != TimeOK {
				t.Fatalf("the date %+v reads back as %+v, %v", m, again, flaw)
			}
		}
		if m, kind, _ = ParseTime([]byte(text)); kind == Time {
			m.FoldDays()
			if again, _, flaw := ParseTime(m.AppendTime(nil)); again != m || flaw != TimeOK {
				t.Fatalf("the time %+v reads back as %+v, %v", m, again, flaw)
			}
		}
		if _, name, ok := ParseTimeZone(text); ok {
			if _, again, _ := ParseTimeZone(name); again != name {
				t.Fatalf("the zone %q reads back as %q", name, again)
			}
		}
	})
}

// FuzzCharsets decodes any bytes in any character set. The ways to count characters must agree, text that converts
// exactly must convert back, and the collation must be an order.
func FuzzCharsets(f *testing.F) {
	for _, charset := range []string{"latin1", "utf8", "utf8mb4", "ucs2", "utf16", "utf32", "sjis", "ujis", "gbk", "big5", "euckr", "tis620"} {
		id := collation.DefaultOf(charset)
		text, _ := ConvertCharset(nil, []byte("aß 日本ก😀"), collation.UTF8MB4Binary, id)
		f.Add(id, text, text[:len(text)-1])
	}
	f.Fuzz(func(t *testing.T, id uint16, text, other []byte) {
		info, ok := collation.Lookup(id)
		charset := collation.CharsetOf(id)
		if !ok || id == collation.Binary || !charset.Known() {
			return
		}
		count := 0
		for rest := text; len(rest) > 0; count++ {
			rest = rest[len(NextCharacter(rest, charset, info)):]
		}
		if n := CharLength(text, id); n != count || !bytes.Equal(Prefix(text, count, id), text) {
			t.Fatalf("%s: the length is %d, but there are %d characters", info.Name, n, count)
		}
		if wide, exact := ConvertCharset(nil, text, id, collation.UTF8MB4Binary); exact && utf8.Valid(wide) {
			back, exact := ConvertCharset(nil, wide, collation.UTF8MB4Binary, id)
			if again, _ := ConvertCharset(nil, back, id, collation.UTF8MB4Binary); exact && !bytes.Equal(again, wide) {
				t.Fatalf("%s: %q becomes %q", info.Name, wide, again)
			}
		}
		compare := collation.Comparer(id)
		if a, b := compare(text, other), compare(other, text); compare(text, text) != 0 || a < 0 != (b > 0) || a > 0 != (b < 0) {
			t.Fatalf("%s: the comparisons return %d and %d", info.Name, a, b)
		}
	})
}
