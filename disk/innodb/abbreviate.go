package innodb

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// abbreviatorFor returns an extsort.Options.Abbreviate for the keys of an index, or nil.
func abbreviatorFor(t *disk.Table, x *index) func(key [][]byte) uint64 {
	if bytewise := len(bytewiseWidths(t, x)); bytewise > 0 {
		return func(key [][]byte) uint64 { return leadingBytes(key[:bytewise]) }
	}
	if c := &t.Columns[x.fields[0].column]; c.Type.IsString() && c.IsText() {
		if c.Collation == collation.Unicode900 {
			abbreviate := collation.Abbreviator()
			return func(key [][]byte) uint64 {
				if c.Type == disk.TypeString {
					return abbreviate(c.TrimPadding(key[0]))
				}
				return abbreviate(key[0])
			}
		}
		if r := newCharacterRanks(c.Collation); r != nil {
			return func(key [][]byte) uint64 { return r.abbreviate(key[0]) }
		}
	}
	return nil
}

// bytewiseWidths returns the lengths of the leading key fields that have a fixed length and sort by their bytes.
func bytewiseWidths(t *disk.Table, x *index) (widths []int) {
	for _, f := range x.fields[:x.keyFieldCount] {
		if f.Fixed == 0 || f.column >= 0 && !sortsByBytes(&t.Columns[f.column]) {
			break
		}
		widths = append(widths, f.Fixed)
	}
	return widths
}

func sortsByBytes(c *disk.Column) bool {
	return c.Type != disk.TypeFloat && c.Type != disk.TypeDouble && c.Type != disk.TypeOldDecimal && !(c.Type.IsString() && c.IsText())
}

// leadingBytes returns the first eight bytes of some fields, up to the first NULL.
func leadingBytes(fields [][]byte) (n uint64) {
	shift := 56
	for _, f := range fields {
		if f == nil {
			break
		}
		for _, b := range f {
			if n |= uint64(b) << shift; shift == 0 {
				return n
			}
			shift -= 8
		}
	}
	return n
}

// characterRanks orders the characters of a collation that compares one character at a time. Printable ASCII characters
// have odd ranks. Any character that equals none of them gets the even rank between its two ASCII neighbours, so
// several characters can share an even rank.
type characterRanks struct {
	compare   collation.Compare
	multibyte bool     // UTF-8
	classes   [][]byte // one printable character for each odd rank
	ofByte    [256]byte
}

// newCharacterRanks returns the ranks for a collation. It supports only the common collations without expansions and
// contractions, and returns nil for others.
func newCharacterRanks(id uint16) *characterRanks {
	info, _ := collation.Lookup(id)
	charset, order, _ := strings.Cut(info.Name, "_")
	multibyte := charset == "utf8" || charset == "utf8mb4"
	if !multibyte && charset != "latin1" && charset != "ascii" || order != "general_ci" && order != "bin" && info.Name != "latin1_swedish_ci" {
		return nil
	}
	r := &characterRanks{compare: collation.Comparer(id), multibyte: multibyte}
	for b := byte(' '); b <= '~'; b++ {
		r.classes = append(r.classes, []byte{b})
	}
	slices.SortFunc(r.classes, r.compare)
	r.classes = slices.CompactFunc(r.classes, func(a, b []byte) bool { return r.compare(a, b) == 0 })
	for b := range r.ofByte {
		r.ofByte[b] = r.search([]byte{byte(b)})
	}
	return r
}

func (r *characterRanks) search(character []byte) byte {
	at, found := slices.BinarySearchFunc(r.classes, character, r.compare)
	if found {
		return byte(2*at + 1)
	}
	return byte(2 * at)
}

// abbreviate returns the ranks of the first eight characters of a text, padding a shorter text with blanks. It stops at
// the first even rank.
func (r *characterRanks) abbreviate(text []byte) (n uint64) {
	if text == nil {
		return 0
	}
	for shift, rank := 56, byte(1); shift >= 0 && rank%2 == 1; shift -= 8 {
		switch {
		case len(text) == 0:
			rank = r.ofByte[' ']
		case text[0] < utf8.RuneSelf || !r.multibyte:
			rank, text = r.ofByte[text[0]], text[1:]
		default:
			_, size := utf8.DecodeRune(text)
			rank, text = r.search(text[:size]), text[size:]
		}
		n |= uint64(rank) << shift
	}
	return n
}
