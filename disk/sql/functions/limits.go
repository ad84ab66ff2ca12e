package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

const (
	// largeResult is the size from which a result is counted against the server's memory.
	largeResult = 1 << 10

	// MySQL 5.5 does not limit HEX, QUOTE, CONVERT and the like by max_allowed_packet. Their results
	// may be resultPackets times as large, or resultMin if that is more.
	resultPackets = 4
	resultMin     = 32 << 20

	// convertExpansion is the memory that converting one byte to another character set takes.
	convertExpansion = 6

	// searchStepsMax limits the failed character comparisons of one call, on top of a few per character of its text.
	// Only repetitive texts come near it.
	searchStepsMax = 100_000_000
)

// reserveResult checks the size of a result before it is built. One that exceeds max_allowed_packet is NULL,
// with a warning.
func (c *Call) reserveResult(f *eval.Context, size int) bool {
	return c.fitsPacket(f, size) && (size <= largeResult || f.Reserve(size, "the result of a function"))
}

func (c *Call) fitsPacket(f *eval.Context, size int) bool {
	most := f.Session.Limits.MaxAllowedPacket
	if most == 0 || size <= most {
		return true
	}
	name := c.name
	if name == "cast" && c.typ.Collation == collation.Binary {
		name = "cast_as_binary"
	}
	f.Session.ExceededPacket = true
	f.Warn(errno.WarnAllowedPacketOverflowed, name, most)
	return false
}

// checkResultSize checks a large result of any function, so that nested calls cannot multiply its size.
func (c *Call) checkResultSize(f *eval.Context, size int) bool {
	if f.IsKilled() {
		f.Fail(disk.ErrKilled)
	}
	if size > resultMax(f) && !c.PassesArgument() && !c.fitsPacket(f, size) {
		return false
	}
	return f.Reserve(size, "the result of a function")
}

func resultMax(f *eval.Context) int {
	return max(resultPackets*f.Session.Limits.MaxAllowedPacket, resultMin)
}
