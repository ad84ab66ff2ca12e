package collation

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestTablesAreFrozen detects a new version of Go or vitess that changes a sort order, a partition hash, a case mapping, a
// conversion or a file name. Stored indexes and partitions depend on them, so testdata/frozen.txt must not change
// without a migration.
func TestTablesAreFrozen(t *testing.T) {
	frozen, err := os.ReadFile("testdata/frozen.txt")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(frozen)), "\n")
	for _, line := range lines {
		if name, _, _ := strings.Cut(line, " "); name != "file_names" && !strings.HasPrefix(name, "charset_") && !Ordered(ByName(name)) {
			t.Errorf("%s has no sort order", name)
		}
	}
	check := func(name string, describe func(h hash.Hash)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := sha256.New()
			describe(h)
			if line := fmt.Sprintf("%s %x", name, h.Sum(nil)[:8]); !slices.Contains(lines, line) {
				t.Errorf("not in frozen.txt: %s", line)
			}
		})
	}
	check("file_names", func(h hash.Hash) {
		for r := range rune(0x10000) {
			h.Write([]byte(FileName(string(r))))
		}
	})
	for i, info := range table {
		if id := uint16(i); info.Name != "" && Ordered(id) {
			if testenv.Long() || info.CharMax == 1 || id == Unicode900 || info.Name == "utf8mb4_general_ci" || info.Name == "ucs2_czech_ci" {
				check(info.Name, func(h hash.Hash) { describeCollation(h, id) })
			}
			if id == DefaultOf(info.Charset) {
				check("charset_"+info.Charset, func(h hash.Hash) { describeCharset(h, CharsetOf(id)) })
			}
		}
	}
}

// codesOf returns the codes of a character set, valid or not: all up to U+FFFF, and a sample of the others.
func codesOf(c *Charset) (codes [][]byte) {
	for i := range 0x10000 {
		two := binary.BigEndian.AppendUint16(nil, uint16(i))
		switch {
		case c.longest == 1:
			if i < 0x100 {
				codes = append(codes, two[1:])
			}
		case c.unit > 1:
			codes = append(codes, append(make([]byte, c.unit-2), two...))
		case c.plain:
			code, _ := c.Encode(rune(i))
			codes = append(codes, code)
		case c.longest == 3 && i >= 0xa000:
			codes = append(codes, two, append([]byte{0x8f}, two...))
		default:
			codes = append(codes, two)
		}
	}
	for r := rune(0x10000); r <= utf8.MaxRune; r += 997 {
		if code, ok := c.Encode(r); ok {
			codes = append(codes, code)
		}
	}
	return codes
}

func describeCharset(h hash.Hash, c *Charset) {
	for _, code := range append(codesOf(c), []byte{0xff}, []byte{0, 0x11, 0, 0}, []byte{0xff, 0xff, 0xff, 0xff}) {
		for _, text := range [][]byte{code, code[:max(len(code)-1, 1)], slices.Concat(code, c.Blank())} {
			converted, exact := c.AppendExact(nil, text)
			fmt.Fprintln(h, string(converted), exact, c.Formed(text), c.Count(text), c.FirstLength(text), len(c.Prefix(text, c.longest)))
		}
	}
	for r := range rune(0x10000) {
		if code, ok := c.Encode(r); ok {
			fmt.Fprintln(h, r, string(code))
		}
	}
}

func describeCollation(h hash.Hash, id uint16) {
	c, compare, random := CharsetOf(id), Comparer(id), rand.NewPCG(1, 2)
	codes := codesOf(c)
	a, _ := c.Encode('a')
	b, _ := c.Encode('b')
	var x, y, out []byte
	for i, code := range codes {
		x, y = append(append(x[:0], code...), a...), append(append(y[:0], code...), b...)
		partition := NewHash()
		partition.Text(id, x)
		out = binary.BigEndian.AppendUint32(out, partition.Value())
		for _, order := range []int{compare(x, y), compare(code, codes[(i+1)%len(codes)]), compare(x, codes[random.Uint64()%uint64(len(codes))])} {
			out = append(out, byte(cmp.Compare(order, 0)))
		}
	}
	for _, upper := range []bool{false, true} {
		if mapping := CaseOf(id, upper); mapping.Bytes != nil {
			out = append(out, mapping.Bytes[:]...)
		} else {
			for r := range rune(0x20000) {
				if other := mapping.Rune(r); other != r {
					out = fmt.Appendln(out, r, other)
				}
			}
		}
	}
	h.Write(out)
}
