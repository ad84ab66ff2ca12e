package strings

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/internal/simd"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

func combineBits(c *command.Call) {
	var op simd.Op
	var combine func(result []byte, offset int, sources []object.String) // nil: use op
	switch {
	case c.Is(1, "and"):
		op = simd.And
	case c.Is(1, "or"):
		op = simd.Or
	case c.Is(1, "xor"):
		op = simd.Xor
	case c.Is(1, "not"):
		if op = simd.Not; len(c.Args) != 4 {
			c.Error("ERR BITOP NOT must be called with a single source key.")
			return
		}
	case c.Is(1, "one"):
		combine = combineOne
	case c.Is(1, "diff"), c.Is(1, "diff1"), c.Is(1, "andor"):
		if len(c.Args) < 5 {
			c.Error("ERR BITOP " + string(bytes.ToUpper([]byte(c.Word(1)))) + " must be called with at least two source keys.")
			return
		}
		combine = firstAndOthers{c.Is(1, "diff1"), c.Is(1, "diff")}.combine
	default:
		c.Syntax()
		return
	}
	sources, longest := make([]object.String, 0, 4), 0
	for _, key := range c.Args[3:] {
		v, _, err := c.Space.String(key)
		if err != nil {
			c.Fail(err)
			return
		}
		sources, longest = append(sources, v), max(longest, v.Len())
	}
	target := c.Args[2]
	if longest == 0 {
		if c.Space.Remove(target) {
			c.Notify(command.ClassGeneric, "del", target)
		}
	} else {
		err := c.Space.BuildString(target, longest, func(piece []byte, at int) {
			if combine == nil {
				combineSources(op, piece, at, sources)
			} else {
				combine(piece, at, slices.Clone(sources)) // so that the slice `sources` stays on the stack
			}
		})
		if err != nil {
			c.Fail(err)
			return
		}
		c.Notify(command.ClassString, "set", target)
	}
	c.Int(int64(longest))
}

// zeros supplies the bytes after the end of a source. Its length keeps a step of BITOP within the processor's cache.
var zeros [16 << 10]byte

// combineSources computes the part of the result that begins at offset. It reads the sources in place.
func combineSources(op simd.Op, result []byte, offset int, sources []object.String) {
	piece := func(v object.String) []byte {
		if offset >= v.Len() {
			return zeros[:]
		}
		return v.Piece(offset)
	}
	for len(result) > 0 {
		n := min(len(result), len(zeros))
		for _, v := range sources {
			n = min(n, len(piece(v)))
		}
		part, left := result[:n], piece(sources[0])
		if op == simd.Not {
			simd.Combine(op, part, left, left)
		} else if len(sources) == 1 {
			copy(part, left)
		}
		for _, v := range sources[1:] {
			simd.Combine(op, part, left, piece(v))
			left = part
		}
		result, offset = result[n:], offset+n
	}
}

// stepBytes is the number of result bytes computed at a time by operations that need intermediate values.
const stepBytes = 4 << 10

// firstAndOthers is DIFF, DIFF1 or ANDOR: the AND of the first source with the OR of the others, where one of these two
// operands may be negated.
type firstAndOthers struct{ negatesFirst, negatesOthers bool }

func (x firstAndOthers) combine(result []byte, offset int, sources []object.String) {
	var buffer [stepBytes]byte
	for part := range slices.Chunk(result, stepBytes) {
		first := buffer[:len(part)]
		combineSources(simd.Or, first, offset, sources[:1])
		combineSources(simd.Or, part, offset, sources[1:])
		if x.negatesFirst {
			simd.Combine(simd.Not, first, first, first)
		}
		if x.negatesOthers {
			simd.Combine(simd.Not, part, part, part)
		}
		simd.Combine(simd.And, part, part, first)
		offset += len(part)
	}
}

// combineOne is ONE: the bits that are set in exactly one source.
func combineOne(result []byte, offset int, sources []object.String) {
	var buffers [3][stepBytes]byte
	for seen := range slices.Chunk(result, stepBytes) {
		next, both, twice := buffers[0][:len(seen)], buffers[1][:len(seen)], buffers[2][:len(seen)]
		clear(seen)
		clear(twice)
		for i := range sources {
			combineSources(simd.Or, next, offset, sources[i:i+1])
			simd.Combine(simd.And, both, seen, next)
			simd.Combine(simd.Or, twice, twice, both)
			simd.Combine(simd.Or, seen, seen, next)
		}
		simd.Combine(simd.Xor, seen, seen, twice)
		offset += len(seen)
	}
}
