package steps

import (
	"cmp"
	"math/bits"
	"slices"
)

const lineBytes = 64

// A Trace records the work of one call.
type Trace struct {
	Receiver     uint64         // the call's first argument
	Instructions map[string]int // by function
	Locked       int            // instructions that lock a cache line, outside the runtime
	Allocations  int
	Calls        []uint64 // numbers of the system calls

	lines map[uint64]lineUse
}

// A lineUse records a call's accesses to a cache line. The masks have one bit per byte.
type lineUse struct {
	used, written uint64
	writer        string // the last function that wrote to the line
}

func (t *Trace) access(address uint64, size int, writes bool, function string) {
	for end := address + uint64(size); address < end; address++ {
		line, bit := address&^(lineBytes-1), uint64(1)<<(address%lineBytes)
		use := t.lines[line]
		if use.used |= bit; writes {
			use.written, use.writer = use.written|bit, function
		}
		t.lines[line] = use
	}
}

// A Line is a cache line that would move between two cores, because one core writes it and the other accesses it.
type Line struct {
	Address uint64
	Writer  string
	// Words is the number of 8-byte words in the line that both calls access. 0 means false sharing, which can depend
	// on where the allocator happened to place the variables.
	Words int
}

// Shared returns the cache lines that are written by one call and accessed by the other.
func Shared(a, b *Trace) (shared []Line) {
	for address, x := range a.lines {
		y, both := b.lines[address]
		if !both || x.written|y.written == 0 {
			continue
		}
		line := Line{Address: address, Writer: cmp.Or(x.writer, y.writer)}
		for common := x.written&y.used | y.written&x.used; common != 0; line.Words++ {
			common &^= 0xff << (bits.TrailingZeros64(common) &^ 7)
		}
		shared = append(shared, line)
	}
	slices.SortFunc(shared, func(p, q Line) int { return cmp.Or(cmp.Compare(p.Writer, q.Writer), cmp.Compare(p.Address, q.Address)) })
	return shared
}
