package strings

import (
	"slices"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// commonOptions holds the options of LCS.
type commonOptions struct {
	length, index, lengths bool
	least                  int64
}

// A commonRange is a substring of both strings, given by its first and last byte in each.
type commonRange struct{ a, aEnd, b, bEnd int }

func longestCommon(c *command.Call) {
	a, _, errA := c.Space.String(c.Args[1])
	x := slices.Clone(a.Bytes())
	b, _, errB := c.Space.String(c.Args[2])
	if errA == object.ErrElsewhere || errB == object.ErrElsewhere {
		c.Fail(object.ErrElsewhere)
		return
	}
	if errA != nil || errB != nil {
		c.Error("ERR The specified keys must contain string values")
		return
	}
	y := b.Bytes()
	o, ok := parseCommon(c)
	if !ok {
		return
	}
	if uint64(len(x)+1)*uint64(len(y)+1)*4 > tableMax {
		c.Error("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len")
		return
	}
	if o.length {
		c.Int(int64(commonLength(x, y)))
		return
	}
	t := commonTable(x, y)
	total := int(t[len(t)-1])
	text, ranges := walkCommon(t, x, y, total)
	if !o.index {
		c.Bulk(text)
		return
	}
	c.Map(2)
	c.BulkString("matches")
	mark, n := c.Mark(), 0
	for _, r := range ranges {
		size := int64(r.aEnd - r.a + 1)
		if size < o.least {
			continue
		}
		n++
		if o.lengths {
			c.Array(3)
		} else {
			c.Array(2)
		}
		c.Array(2)
		c.Int(int64(r.a))
		c.Int(int64(r.aEnd))
		c.Array(2)
		c.Int(int64(r.b))
		c.Int(int64(r.bEnd))
		if o.lengths {
			c.Int(size)
		}
	}
	c.InsertArray(mark, n)
	c.BulkString("len")
	c.Int(int64(total))
}

// tableMax limits the size of the table to Redis's default proto-max-bulk-len.
const tableMax = 512 << 20

func parseCommon(c *command.Call) (o commonOptions, ok bool) {
	for i := 3; i < len(c.Args); i++ {
		switch {
		case c.Is(i, "idx"):
			o.index = true
		case c.Is(i, "len"):
			o.length = true
		case c.Is(i, "withmatchlen"):
			o.lengths = true
		case c.Is(i, "minmatchlen") && i+1 < len(c.Args):
			i++
			if o.least, ok = c.IntArg(i); !ok {
				return o, false
			}
		default:
			c.Syntax()
			return o, false
		}
	}
	if o.index && o.length {
		c.Error("ERR If you want both the length and indexes, please just use IDX.")
		return o, false
	}
	return o, true
}

// commonTable returns a table whose entry i*(len(y)+1)+j is the length of the longest common subsequence of x[:i] and
// y[:j].
func commonTable(x, y []byte) []uint32 {
	w := len(y) + 1
	t := make([]uint32, (len(x)+1)*w)
	for i := 1; i <= len(x); i++ {
		above, row := t[(i-1)*w:i*w], t[i*w:(i+1)*w]
		for j := 1; j <= len(y); j++ {
			if x[i-1] == y[j-1] {
				row[j] = above[j-1] + 1
			} else {
				row[j] = max(above[j], row[j-1])
			}
		}
	}
	return t
}

// commonLength computes the last entry of commonTable, with only one row in memory.
func commonLength(x, y []byte) uint32 {
	if len(y) > len(x) {
		x, y = y, x
	}
	row, left := make([]uint32, len(y)), uint32(0)
	for _, a := range x {
		diagonal := uint32(0)
		left = 0
		for j, above := range row {
			if a == y[j] {
				diagonal++
			}
			left = max(left, above, diagonal)
			row[j], diagonal = left, above
		}
	}
	return left
}

// walkCommon backtracks through the table. It returns the common subsequence, and its ranges from last to first.
func walkCommon(t []uint32, x, y []byte, total int) (text []byte, ranges []commonRange) {
	text = make([]byte, total)
	w := len(y) + 1
	open := false
	for i, j := len(x), len(y); i > 0 && j > 0; {
		if x[i-1] == y[j-1] {
			total--
			text[total] = x[i-1]
			if r := len(ranges) - 1; open && ranges[r].a == i && ranges[r].b == j {
				ranges[r].a, ranges[r].b = i-1, j-1
			} else {
				ranges, open = append(ranges, commonRange{i - 1, i - 1, j - 1, j - 1}), true
			}
			i, j = i-1, j-1
			continue
		}
		if t[(i-1)*w+j] > t[i*w+j-1] {
			i--
		} else {
			j--
		}
	}
	return text, ranges
}
