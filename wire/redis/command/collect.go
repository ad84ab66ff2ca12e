package command

import (
	"encoding/binary"
	"iter"
)

// Strings holds copies of strings, for a result that may replace one of its sources.
type Strings struct {
	packed []byte // each string is preceded by its length
	n      int
}

// Add appends a copy of b.
func (l *Strings) Add(b []byte) {
	l.packed = binary.AppendUvarint(l.packed, uint64(len(b)))
	l.packed = append(l.packed, b...)
	l.n++
}

// Len returns the number of strings.
func (l *Strings) Len() int { return l.n }

// All returns the strings in the order in which they were added.
func (l *Strings) All() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := l.packed; len(rest) > 0; {
			n, head := binary.Uvarint(rest)
			end := head + int(n)
			if !yield(rest[head:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}

// LimitArg parses the LIMIT option of SINTERCARD and ZINTERCARD; 0 means no limit. It returns false after writing an
// error.
func (c *Call) LimitArg(arg int) (limit int, ok bool) {
	for ; arg < len(c.Args); arg += 2 {
		if arg+1 == len(c.Args) || !c.Is(arg, "limit") {
			c.Syntax()
			return 0, false
		}
		if limit, ok = c.CountArg(arg+1, 0, "ERR LIMIT can't be negative"); !ok {
			return 0, false
		}
	}
	return limit, true
}
