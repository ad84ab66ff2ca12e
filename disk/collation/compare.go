package collation

import (
	"bytes"
	"encoding/binary"
	"strings"
	"sync"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A Compare orders two strings of one collation as MySQL does in indexes: the shorter is compared as if padded with
// spaces, unless IsNoPad. It does not allocate.
type Compare func(a, b []byte) int

var comparers sync.Map // by number

// Comparer returns the comparison function of a collation. If Ordered is false for the collation, the function compares
// bytes.
func Comparer(id uint16) Compare {
	if c, ok := comparers.Load(id); ok {
		return c.(Compare)
	}
	c := newComparer(id)
	if c == nil {
		c = compareBytes
	}
	comparers.Store(id, c)
	return c
}

// EqualWithoutPadding takes two strings that the collation's Compare has found equal, and reports whether they are also
// equal if the shorter is not padded. Padding equates a space with a character that has no weight, such as NUL.
func EqualWithoutPadding(id uint16, a, b []byte) bool {
	info, _ := Lookup(id)
	if u := ucas[info.ID].Load(); u != nil {
		return u.countTrailingSpaces(a) == u.countTrailingSpaces(b)
	}
	if info.CharMax == 1 && id != latin1German2 { // each byte has one weight
		return len(a) == len(b)
	}
	space := wideSpace[len(wideSpace)-info.CharMin:]
	for bytes.HasSuffix(a, space) && bytes.HasSuffix(b, space) {
		a, b = a[:len(a)-len(space)], b[:len(b)-len(space)]
	}
	return IsNoPad(id) || !bytes.HasSuffix(a, space) && !bytes.HasSuffix(b, space)
}

var wideSpace = []byte{0, 0, 0, ' '}

// Ordered reports whether the collation's order is implemented.
func Ordered(id uint16) bool { return newComparer(id) != nil }

// byteWise lists the character sets whose multibyte characters are compared byte by byte, as if each byte were a
// letter.
var byteWise = map[string]bool{"euckr": true, "ujis": true, "gb2312": true, "eucjpms": true}

// newComparer builds the comparison function for the collation's family. It returns nil if the family is unknown.
func newComparer(id uint16) Compare {
	info, ok := Lookup(id)
	known := colldata.Lookup(collations.ID(id))
	decode := decoders[info.Charset]
	switch {
	case !ok:
		return nil
	case id == Binary, IsNoPad(id) && info.BinaryOrder():
		return bytes.Compare
	case IsNoPad(id):
		return uca900Of(id).compare
	case info.BinaryOrder() && decode != nil && !strings.HasPrefix(info.Charset, "utf8"):
		return wideBinary(decode)
	case info.BinaryOrder():
		return compareBytes
	case id == ToLower:
		return general(decode, lowerWeights())
	case id == latin1German2:
		return compareGerman2
	case info.Charset == "big5", info.Charset == "gbk":
		return chineseSets()[info.Charset].compare
	case known == nil:
		return nil
	case info.CharMax == 1 || byteWise[info.Charset]:
		return singleBytes(known, info.CharMax > 1)
	case strings.Contains(info.Name, "_general_ci") && decode != nil:
		return general(decode, generalWeights())
	case decode != nil:
		return newUCA(id, known, decode)
	}
	return severalBytes(known, CharsetOf(id))
}

// blank compares the remainder of the longer string against padding spaces.
func blank(tail []byte) int {
	for _, c := range tail {
		if c != ' ' {
			return int(c) - ' '
		}
	}
	return 0
}

// compareBytes orders by bytes.
func compareBytes(a, b []byte) int {
	n := min(len(a), len(b))
	if c := bytes.Compare(a[:n], b[:n]); c != 0 {
		return c
	}
	return blank(a[n:]) - blank(b[n:])
}

func byteWeights(known colldata.Collation, several bool) (weights [256]byte) {
	for i := range weights {
		weights[i] = byte(i)
		if w := known.WeightString(nil, []byte{byte(i)}, 0); len(w) == 1 && (i < 128 || !several) {
			weights[i] = w[0]
		}
	}
	return weights
}

// alike returns the length of the common ASCII prefix of two strings, in steps of eight bytes. Adjacent keys often
// share such a prefix.
func alike(a, b []byte) (n int) {
	for ; n+8 <= min(len(a), len(b)); n += 8 {
		if x := binary.LittleEndian.Uint64(a[n:]); x != binary.LittleEndian.Uint64(b[n:]) || x&0x8080808080808080 != 0 {
			break
		}
	}
	return n
}

// singleBytes orders by a weight for each byte.
func singleBytes(known colldata.Collation, several bool) Compare {
	weights := byteWeights(known, several)
	return func(a, b []byte) int {
		n := min(len(a), len(b))
		for i := alike(a, b); i < n; i++ {
			if x, y := weights[a[i]], weights[b[i]]; x != y {
				return int(x) - int(y)
			}
		}
		sign := 1
		if len(b) > n {
			a, sign = b, -1
		}
		for _, c := range a[n:] {
			if weights[c] != weights[' '] {
				return sign * (int(weights[c]) - int(weights[' ']))
			}
		}
		return 0
	}
}

// severalBytes orders ASCII characters by weight, and multibyte characters by their bytes.
func severalBytes(known colldata.Collation, charset *Charset) Compare {
	var weights [128]byte
	for i := range weights {
		weights[i] = byte(i)
		if w := known.WeightString(nil, []byte{byte(i)}, 0); len(w) == 1 {
			weights[i] = w[0]
		}
	}
	return func(a, b []byte) int {
		n := min(len(a), len(b))
		for i := alike(a, b); i < n; {
			x, y := a[i], b[i]
			if x < 128 && y < 128 {
				if x, y = weights[x], weights[y]; x != y {
					return int(x) - int(y)
				}
				i++
				continue
			}
			if x != y {
				return int(x) - int(y)
			}
			_, width := charset.codec.DecodeRune(a[i:])
			end := min(i+max(width, 1), n)
			if c := bytes.Compare(a[i:end], b[i:end]); c != 0 {
				return c
			}
			i = end
		}
		return blank(a[n:]) - blank(b[n:])
	}
}

const latin1German2 = 31

// german2 maps each byte to its sort key in latin1_german2_ci: a letter without its accent, or two letters
// (ä is ae, ß is ss).
var german2 = sync.OnceValue(func() *[256][2]byte {
	const letters = "AAAAAA\\CEEEEIIIIDNOOOOO\xd7\xd8UUUUY\xdeS"
	w := new([256][2]byte)
	for i := range w {
		w[i][0] = byte(i)
		if i >= 'a' && i <= 'z' {
			w[i][0] -= 'a' - 'A'
		}
	}
	for i := range len(letters) {
		w[0xc0+i][0], w[0xe0+i][0] = letters[i], letters[i]
	}
	w[0xf7][0], w[0xff][0] = 0xf7, 'Y'
	for _, letter := range []byte("\xc4\xe4\xd6\xf6\xdc\xfc") {
		w[letter][1] = 'E'
	}
	w[0xdf][1] = 'S'
	return w
})

func compareGerman2(a, b []byte) int {
	table := german2()
	var x, y expanded
	for (x.second != 0 || x.at < len(a)) && (y.second != 0 || y.at < len(b)) {
		if p, q := x.next(a, table), y.next(b, table); p != q {
			return int(p) - int(q)
		}
	}
	if x.second != 0 || y.second != 0 {
		return int(x.second) - int(y.second)
	}
	return blank(a[x.at:]) - blank(b[y.at:])
}

// expanded iterates over the weights of a string.
type expanded struct {
	at     int
	second byte // the pending weight of a letter that expands to two
}

func (e *expanded) next(text []byte, table *[256][2]byte) (weight byte) {
	if e.second != 0 {
		weight, e.second = e.second, 0
		return weight
	}
	w := table[text[e.at]]
	e.at++
	e.second = w[1]
	return w[0]
}
