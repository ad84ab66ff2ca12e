package collation

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"encoding/binary"
	"io"
	"sync"
	"unicode/utf8"
)

// chineseTables holds three delta-encoded tables, recorded from MySQL 5.5.9: the Unicode character of each big5 code
// and of each gbk code (0: none), and the sort position of each gbk code.
//
//go:embed chinese.gz
var chineseTables []byte

// A codec decodes and encodes one character at a time.
type codec interface {
	EncodeRune(dst []byte, r rune) int
	DecodeRune(text []byte) (rune, int)
}

const (
	trailFirst = 0x40 // lowest second byte of a code
	trails     = 0xff - trailFirst
)

// A chinese character set consists of ASCII and two-byte codes.
type chinese struct {
	lead    byte // lowest first byte of a two-byte code
	high    byte // the second byte is below 0x7f, or is at least this value
	runes   []uint16
	places  []uint16 // sort positions; nil: codes sort by their value
	codes   map[rune]uint16
	letters [utf8.RuneSelf]byte // sort weights of ASCII
}

var chineseSets = sync.OnceValue(func() map[string]*chinese {
	unpacked, err := gzip.NewReader(bytes.NewReader(chineseTables))
	if err != nil {
		panic("BUG: chinese.gz: " + err.Error())
	}
	table := func(leads int) []uint16 {
		data, all, last := make([]byte, 2*leads*trails), make([]uint16, leads*trails), uint16(0)
		if _, err := io.ReadFull(unpacked, data); err != nil {
			panic("BUG: chinese.gz: " + err.Error())
		}
		for i := range all {
			last += binary.BigEndian.Uint16(data[2*i:])
			all[i] = last
		}
		return all
	}
	sets := map[string]*chinese{}
	for _, s := range []struct {
		name              string
		first, last, high byte
		equal             map[byte]byte // characters that compare equal to another
	}{{"big5", 0xa1, 0xf9, 0xa1, map[byte]byte{'~': 'Y', '`': 'E'}}, {"gbk", 0x81, 0xfe, 0x80, map[byte]byte{'~': 'Y'}}} {
		leads := int(s.last-s.first) + 1
		c := &chinese{lead: s.first, high: s.high, runes: table(leads), codes: map[rune]uint16{}}
		if s.name == "gbk" {
			c.places = table(leads)
		}
		for i, r := range c.runes {
			if r > 0 {
				c.codes[rune(r)] = uint16(i)
			}
		}
		for i := range c.letters {
			c.letters[i] = byte(i)
			if i >= 'a' && i <= 'z' {
				c.letters[i] -= 'a' - 'A'
			}
		}
		c.letters['['], c.letters['\\'], c.letters[']'] = '\\', ']', '[' // ] sorts first
		for letter, as := range s.equal {
			c.letters[letter] = as
		}
		sets[s.name] = c
	}
	return sets
})

// code returns the table index of the first character of text, or a negative number if that character is not a two-byte
// code.
func (c *chinese) code(text []byte) int {
	if len(text) < 2 || text[0] < c.lead || text[1] < trailFirst {
		return -1
	}
	at := int(text[0]-c.lead)*trails + int(text[1]-trailFirst)
	if at >= len(c.runes) || text[1] == 0xff || text[1] >= 0x7f && text[1] < c.high {
		return -1
	}
	return at
}

func (c *chinese) DecodeRune(text []byte) (rune, int) {
	at := c.code(text)
	switch {
	case at >= 0 && c.runes[at] > 0:
		return rune(c.runes[at]), 2
	case at >= 0:
		return utf8.RuneError, 2
	case len(text) > 0 && text[0] < utf8.RuneSelf:
		return rune(text[0]), 1
	}
	return utf8.RuneError, 1
}

func (c *chinese) EncodeRune(dst []byte, r rune) int {
	if r < utf8.RuneSelf {
		dst[0] = byte(r)
		return 1
	}
	at, ok := c.codes[r]
	if !ok {
		return -1
	}
	dst[0], dst[1] = c.lead+byte(at/trails), trailFirst+byte(at%trails)
	return 2
}

func (c *chinese) weight(b byte) byte {
	if b < utf8.RuneSelf {
		return c.letters[b]
	}
	return b
}

// compare orders two-byte characters by their sort positions, and all others byte by byte.
func (c *chinese) compare(a, b []byte) int {
	n := min(len(a), len(b))
	for i := 0; i < n; i++ {
		if x, y := c.code(a[i:]), c.code(b[i:]); x >= 0 && y >= 0 {
			if x != y && c.places != nil {
				return int(c.places[x]) - int(c.places[y])
			} else if x != y {
				return x - y
			}
			i++
			continue
		}
		if x, y := c.weight(a[i]), c.weight(b[i]); x != y {
			return int(x) - int(y)
		}
	}
	return blank(a[n:]) - blank(b[n:])
}

// thai is the single-byte character set tis620.
type thai struct{}

const thaiFirst = 0x0e00 - 0xa0 // a letter's code point minus its byte

func (thai) DecodeRune(text []byte) (rune, int) {
	switch b := text[0]; {
	case b < 0xa0:
		return rune(b), 1
	case b == 0xa0, b > 0xda && b < 0xdf, b > 0xfb:
		return utf8.RuneError, 1
	default:
		return thaiFirst + rune(b), 1
	}
}

func (t thai) EncodeRune(dst []byte, r rune) int {
	if r >= 0xa0 {
		r -= thaiFirst
	}
	if r < 0 || r > 0xff {
		return -1
	}
	dst[0] = byte(r)
	return 1
}
