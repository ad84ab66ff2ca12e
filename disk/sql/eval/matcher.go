package eval

import (
	"bytes"
	"encoding/binary"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Matcher splits and compares characters under a collation.
type Matcher struct {
	Info    *collation.Info
	Charset *collation.Charset
	compare collation.Compare
	classes *ByteClasses // computed on first use
}

func NewMatcher(info *collation.Info) Matcher {
	return Matcher{Info: info, Charset: collation.CharsetOf(info.ID), compare: collation.Comparer(info.ID)}
}

func (m *Matcher) Next(text []byte) []byte { return values.NextCharacter(text, m.Charset, m.Info) }

// Equal reports whether two characters or substrings are equal under the collation. Neither is padded with spaces.
func (m *Matcher) Equal(a, b []byte) bool {
	return bytes.Equal(a, b) || m.Info.ID != collation.Binary && m.compare(a, b) == 0 && collation.EqualWithoutPadding(m.Info.ID, a, b)
}

// MatchesInPattern is Equal for LIKE. The UCA 4.0 collations give all characters beyond U+FFFF one weight, but LIKE tells
// them apart.
func (m *Matcher) MatchesInPattern(a, b []byte) bool {
	supplementary := len(a) == 4 && (m.Info.Charset == "utf8mb4" || m.Info.Charset == "utf16" || m.Info.Charset == "utf32" && a[1] != 0)
	if supplementary && m.Info.ID != collation.Unicode520 && !collation.IsNoPad(m.Info.ID) && !strings.HasSuffix(m.Info.Name, "_general_ci") {
		return bytes.Equal(a, b)
	}
	return m.Equal(a, b)
}

// ByteClasses groups the single-byte characters that a collation treats as equal.
type ByteClasses struct {
	First [256]byte // the first byte of each byte's class
	other [256]byte // indexed by a class's first byte: another byte of the class, or the first byte if there is no other
	more  [256]bool // indexed by a class's first byte: whether the class has more than two bytes
}

// seekBytes is the size of the blocks in which Seek searches for one byte of a class and then the other.
const seekBytes = 64

// Seek returns the offset of the next byte that belongs to a class, or len(text) if there is none. The class is
// identified by its first byte, `first`.
func (c *ByteClasses) Seek(text []byte, from int, first byte) int {
	if c.more[first] {
		for from < len(text) && c.First[text[from]] != first {
			from++
		}
		return from
	}
	for other := c.other[first]; from < len(text); from += seekBytes {
		part := text[from:min(from+seekBytes, len(text))]
		at := bytes.IndexByte(part, first)
		if at >= 0 {
			part = part[:at]
		}
		if other != first {
			if before := bytes.IndexByte(part, other); before >= 0 {
				at = before
			}
		}
		if at >= 0 {
			return from + at
		}
	}
	return len(text)
}

var classes sync.Map // cache of each collation's *ByteClasses

// IsSingleByte reports whether every character of a string is one byte long.
func (m *Matcher) IsSingleByte(text []byte) bool {
	if m.Info.CharMax == 1 {
		return true
	}
	if m.Info.CharMin > 1 {
		return false
	}
	for ; len(text) >= 8; text = text[8:] {
		if binary.LittleEndian.Uint64(text)&0x8080808080808080 != 0 {
			return false
		}
	}
	for _, c := range text {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// Classes returns the byte classes of the collation.
func (m *Matcher) Classes() *ByteClasses {
	if m.classes != nil {
		return m.classes
	}
	if known, ok := classes.Load(m.Info.ID); ok {
		m.classes = known.(*ByteClasses)
		return m.classes
	}
	made := new(ByteClasses)
	for i := range made.First {
		b := []byte{byte(i)}
		made.First[i], made.other[i] = b[0], b[0]
		if !m.IsSingleByte(b) {
			continue
		}
		for j := range i {
			if m.Equal([]byte{byte(j)}, b) {
				made.First[i] = byte(j)
				made.more[j], made.other[j] = int(made.other[j]) != j, b[0]
				break
			}
		}
	}
	classes.Store(m.Info.ID, made)
	return made
}
