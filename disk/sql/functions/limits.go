package functions

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

const (
	// largeResult is the size above which a result is counted against the server's memory.
	largeResult = 1 << 10

	// MySQL 5.5 does not limit HEX, QUOTE, CONVERT and the like by max_allowed_packet. Their results
	// are limited here to resultPackets times max_allowed_packet, or to resultMin if that is larger.
	resultPackets = 4
	resultMin     = 32 << 20

	// convertExpansion is the memory needed to convert one byte to another character set.
	convertExpansion = 6

	// searchStepsMax limits the failed character comparisons of one call, on top of a few per character of its text.
	// Only repetitive texts come near the limit.
	searchStepsMax = 100_000_000
)

// reserveResult checks the size of a result before it is built. A result that exceeds max_allowed_packet becomes NULL,
// with a warning.
func (c *Call) reserveResult(ctx *eval.Context, size int) bool {
	return c.fitsPacket(ctx, size) && (size <= largeResult || ctx.Reserve(size, "the result of a function"))
}

func (c *Call) fitsPacket(ctx *eval.Context, size int) bool {
	most := ctx.Session.Limits.MaxAllowedPacket
	if most == 0 || size <= most {
		return true
	}
	name := c.name
	if name == "cast" && c.typ.Collation == collation.Binary {
		name = "cast_as_binary"
	}
	ctx.Session.ExceededPacket = true
	ctx.Warn(errno.WarnAllowedPacketOverflowed, name, most)
	return false
}

// checkResultSize checks a large result of any function, so that nested calls cannot multiply its size.
func (c *Call) checkResultSize(ctx *eval.Context, size int) bool {
	if ctx.IsKilled() {
		ctx.Fail(disk.ErrKilled)
	}
	if size > resultMax(ctx) && !c.PassesArgument() && !c.fitsPacket(ctx, size) {
		return false
	}
	return ctx.Reserve(size, "the result of a function")
}

func resultMax(ctx *eval.Context) int {
	return max(resultPackets*ctx.Session.Limits.MaxAllowedPacket, resultMin)
}
