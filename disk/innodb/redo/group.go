package redo

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// Redo record types (MLOG_…).
const (
	kindNew   = 29 // initializes a page without reading it from its file
	kindWrite = 30 // writes a byte range
	kindEnd   = 31 // ends a group

	// GroupMax fits in MySQL's recovery parse buffer of 2 MiB, less the margin that MySQL keeps free.
	GroupMax = 3 << 19
)

// A Group holds the redo records of one mini-transaction.
type Group struct {
	records []byte
}

// appendNumber appends a number in 1 to 5 bytes (mach_write_compressed).
func appendNumber(dst []byte, n uint32) []byte {
	switch {
	case n < 1<<7:
		return append(dst, byte(n))
	case n < 1<<14:
		return append(dst, byte(n>>8)|0x80, byte(n))
	case n < 1<<21:
		return append(dst, byte(n>>16)|0xc0, byte(n>>8), byte(n))
	case n < 1<<28:
		return append(dst, byte(n>>24)|0xe0, byte(n>>16), byte(n>>8), byte(n))
	}
	return append(dst, 0xf0, byte(n>>24), byte(n>>16), byte(n>>8), byte(n))
}

// Write logs that data was written to a page at an offset.
func (g *Group) Write(space, no uint32, offset int, data []byte) {
	g.records = appendNumber(appendNumber(append(g.records, kindWrite), space), no)
	g.records = append(g.records, byte(offset>>8), byte(offset), byte(len(data)>>8), byte(len(data)))
	g.records = append(g.records, data...)
}

var blank [page.Size]byte

// InitPage logs the contents of a newly allocated page, independently of what its file holds.
func (g *Group) InitPage(space, no uint32, data []byte) {
	g.records = appendNumber(appendNumber(append(g.records, kindNew), space), no)
	g.Diff(space, no, blank[:], data, 0, page.Size)
}

func wordAt(p []byte, at int) uint64 { return binary.LittleEndian.Uint64(p[at : at+8 : at+8]) }

// endOfChange returns the offset at which a change ends: the next 8 bytes of a and b are equal. Shorter gaps stay in one
// record, because a second record header would take as much space.
func endOfChange(a, b []byte, at int) int {
	for at+8 <= len(a) {
		differs := wordAt(a, at) ^ wordAt(b, at)
		switch {
		case differs == 0:
			return at
		case differs>>56 != 0: // a predicted branch, so that the next word of a long change is loaded at once
			at += 8
		default:
			at += 8 - bits.LeadingZeros64(differs)/8
		}
	}
	return len(a)
}

// firstDifference returns the first offset, starting at `at`, where a and b differ. It is fast for long equal
// stretches, since most of a page is unchanged.
func firstDifference(a, b []byte, at int) int {
	const run = 256 // bytes compared at once
	for at+run <= len(a) && bytes.Equal(a[at:at+run], b[at:at+run]) {
		at += run
	}
	for ; at+8 <= len(a); at += 8 {
		if differs := wordAt(a, at) ^ wordAt(b, at); differs != 0 {
			return at + bits.TrailingZeros64(differs)/8
		}
	}
	for at < len(a) && a[at] == b[at] {
		at++
	}
	return at
}

// Diff logs the differences between two images of a page, within a range.
func (g *Group) Diff(space, no uint32, before, after []byte, from, to int) {
	for _, part := range page.Logged {
		if part = [2]int{max(part[0], from), min(part[1], to)}; part[0] >= part[1] {
			continue
		}
		a, b := before[part[0]:part[1]], after[part[0]:part[1]]
		for at := 0; at < len(a); {
			if at = firstDifference(a, b, at); at == len(a) {
				break
			}
			end := endOfChange(a, b, at+1)
			g.Write(space, no, part[0]+at, b[at:end])
			at = end
		}
	}
}

// Add appends the records of another group.
func (g *Group) Add(other *Group) { g.records = append(g.records, other.records...) }

// Empty reports whether the group has no records.
func (g *Group) Empty() bool { return len(g.records) == 0 }

// Len returns the group's current length in bytes.
func (g *Group) Len() int { return len(g.records) }

// Grow makes room for more bytes.
func (g *Group) Grow(bytes int) { g.records = slices.Grow(g.records, bytes) }

// Reset empties the group and keeps its memory.
func (g *Group) Reset() { g.records = g.records[:0] }

// finish returns the complete group in its log format. The result is valid until the next call of any method.
func (g *Group) finish() ([]byte, error) {
	if len(g.records) >= GroupMax {
		return nil, ErrGroupTooLarge
	}
	whole := append(g.records, kindEnd)
	g.records = whole[:len(g.records)]
	return whole, nil
}
