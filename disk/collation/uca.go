package collation

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"unicode/utf16"
	"unicode/utf8"

	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A uca orders by the Unicode collation algorithm: a character has any number of weights, and some languages have
// contractions, in which two letters sort as one.
type uca struct {
	known   colldata.Collation
	decode  decoder
	wide    bool // the character set is not UTF-8
	space   uint16
	starts  [0x10001]uint32 // where a character's weights begin
	weights []uint16
	beyond  []uint16                     // the weights of all characters above U+FFFF
	planes  []atomic.Pointer[weightPage] // used instead of u.beyond if those characters have different weights
	graves  map[rune]uint16
	buffers sync.Pool
}

const (
	utf8Unicode          = 192
	replacementWeight520 = 0x110f // the weight of U+FFFD in Unicode 5.2
	noncharacter         = 0xffff // vitess stops at this code point
	derivedWeight        = 0xfbc1 // precedes the code point of a character from U+8000 to U+FFFF that has no weight
)

var noncharacterWeights = []uint16{derivedWeight, noncharacter}

var ucas [len(table)]atomic.Pointer[uca] // registered by newUCA

func newUCA(id uint16, known colldata.Collation, decode decoder) Compare {
	u := &uca{known: known, decode: decode, wide: IsWide(id)}
	u.buffers.New = func() any { return new(weightPair) }
	encode := CharsetOf(id).Encode
	var b []byte
	for r := range rune(0x10000) {
		u.starts[r] = uint32(len(u.weights))
		switch text, ok := encode(r); {
		case r == noncharacter:
			u.weights = append(u.weights, noncharacterWeights...)
		case r == replacement && id == Unicode520:
			u.weights = append(u.weights, replacementWeight520)
		case r == replacement:
			b = colldata.Lookup(utf8Unicode).WeightString(b[:0], utf8.AppendRune(nil, r), 0)
			u.weights = appendWeights(u.weights, b)
		case ok && utf8.ValidRune(r):
			b = known.WeightString(b[:0], text, 0)
			u.weights = appendWeights(u.weights, b)
		default:
			u.weights = append(u.weights, uint16(r))
		}
	}
	u.starts[0x10000] = uint32(len(u.weights))
	u.space = u.weights[u.starts[' ']]
	if text, ok := encode(0x10000); ok {
		u.beyond = appendWeights(nil, known.WeightString(nil, text, 0))
	}
	if id == Unicode520 {
		u.planes = make([]atomic.Pointer[weightPage], utf8.MaxRune/len(weightPage{})+1)
	}
	ucas[id].Store(u)
	if parts := contracted(known, encode); len(parts) > 0 {
		u.graves = gravesOf(parts)
		return u.compareContracted
	}
	ucaHashers.Store(id, Hasher(u.hash))
	return u.compare
}

// gravesOf returns the weights of a backtick followed by a letter, in a collation with contractions. This reproduces a
// bug of MySQL 5.5. MySQL's table of letter pairs covers @ to DEL, and the backtick's row stores flags for the letters
// of contractions. MySQL then mistakes those flags for weights.
func gravesOf(parts map[rune]bool) map[rune]uint16 {
	graves := map[rune]uint16{}
	for r := range parts {
		if r < 0x80 {
			graves['@'+r/2] |= 1 << (r % 2 * 8)
		}
	}
	return graves
}

func appendWeights(dst []uint16, b []byte) []uint16 {
	for ; len(b) >= 2; b = b[2:] {
		dst = append(dst, uint16(b[0])<<8|uint16(b[1]))
	}
	return dst
}

// contracted returns the letters that can be part of a contraction in the collation.
func contracted(known colldata.Collation, encode func(rune) ([]byte, bool)) map[rune]bool {
	parts := map[rune]bool{}
	for _, block := range [][2]rune{{'A', 'z'}, {0x0d80, 0x0dff}} {
		for x := block[0]; x <= block[1]; x++ {
			for y := block[0]; y <= block[1]; y++ {
				a, _ := encode(x)
				b, _ := encode(y)
				apart := slices.Concat(known.WeightString(nil, a, 0), known.WeightString(nil, b, 0))
				if !bytes.Equal(apart, known.WeightString(nil, slices.Concat(a, b), 0)) {
					parts[x], parts[y] = true, true
				}
			}
		}
	}
	return parts
}

// A weighing iterates over the weights of a string.
type weighing struct {
	text    []byte
	weights []uint16 // the unread weights of the current character
}

// next returns the next weight, or 0 at the end.
func (w *weighing) next(u *uca) uint16 {
	for len(w.weights) == 0 {
		r, n := u.decode(w.text)
		if n == 0 {
			return 0
		}
		w.text = w.text[n:]
		if r < 0x10000 {
			w.weights = u.weights[u.starts[r]:u.starts[r+1]]
		} else {
			w.weights = u.weightsBeyond(r)
		}
	}
	first := w.weights[0]
	w.weights = w.weights[1:]
	return first
}

func (u *uca) compare(a, b []byte) int {
	x, y := weighing{text: a}, weighing{text: b}
	for {
		v, w := x.next(u), y.next(u)
		if v == 0 && w == 0 {
			return 0
		}
		if v == 0 {
			v = u.space
		}
		if w == 0 {
			w = u.space
		}
		if v != w {
			return int(v) - int(w)
		}
	}
}

// countTrailingSpaces counts the weights at the end of a string that equal the weight of a space.
func (u *uca) countTrailingSpaces(text []byte) (n int) {
	for w := (weighing{text: text}); ; {
		switch w.next(u) {
		case 0:
			return n
		case u.space:
			n++
		default:
			n = 0
		}
	}
}

type weightPair struct {
	a, b []uint16
	raw  []byte
}

// compareContracted compares strings that may contain contractions, using vitess to find them.
func (u *uca) compareContracted(a, b []byte) int {
	if bytes.Equal(a, b) {
		return 0
	}
	p := u.buffers.Get().(*weightPair)
	defer u.buffers.Put(p)
	p.a, p.b = u.weigh(p.a[:0], a, p), u.weigh(p.b[:0], b, p)
	for i := range max(len(p.a), len(p.b)) {
		v, w := u.space, u.space
		if i < len(p.a) {
			v = p.a[i]
		}
		if i < len(p.b) {
			w = p.b[i]
		}
		if v != w {
			return int(v) - int(w)
		}
	}
	return 0
}

// weigh appends the weights of text. It bypasses vitess for the characters at which vitess would stop.
func (u *uca) weigh(dst []uint16, text []byte, p *weightPair) []uint16 {
	start, at := 0, 0
	for {
		r, n := u.decode(text[at:])
		special := u.weights[:0]
		switch {
		case n == 0:
		case r == noncharacter || r == replacement:
			special = u.weights[u.starts[r]:u.starts[r+1]]
		case u.wide && utf16.IsSurrogate(r):
			special = []uint16{derivedWeight, uint16(r)}
		case r == '`':
			letter, m := u.decode(text[at+n:])
			if weight := u.graves[letter]; m > 0 && weight != 0 {
				special, n = []uint16{weight}, n+m
			}
		}
		if n > 0 && len(special) == 0 {
			at += n
			continue
		}
		p.raw = u.known.WeightString(p.raw[:0], text[start:at], 0)
		dst = appendWeights(dst, p.raw)
		if n == 0 {
			return dst
		}
		dst = append(dst, special...)
		at += n
		start = at
	}
}

// A weightPage holds the weights of consecutive characters.
type weightPage [256][]uint16

// weightsBeyond returns the weights of a character above U+FFFF. They are computed on first use, a page at a time.
func (u *uca) weightsBeyond(r rune) []uint16 {
	at := int(r) / len(weightPage{})
	if at >= len(u.planes) {
		return u.beyond
	}
	page := u.planes[at].Load()
	if page == nil {
		page = new(weightPage)
		for i := range page {
			page[i] = appendWeights(nil, u.known.WeightString(nil, utf8.AppendRune(nil, rune(at*len(page)+i)), 0))
		}
		u.planes[at].Store(page)
	}
	return page[int(r)%len(page)]
}
