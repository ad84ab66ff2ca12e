package planner

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
	"github.com/pandabeardb/panda/disk/sql/values"
)

const (
	keyBytesMax = 3072 // of one value in an index
	boundBytes  = 320  // the memory of a range's bound, without its text
)

// appendLike appends the range of strings that contains all matches of a LIKE pattern with a literal prefix.
// Both bounds are as wide as the column, so they can take far more memory than the statement.
func (x *keyExtractor) appendLike(found []keyrange.Condition, e *expressions.Like) []keyrange.Condition {
	c, p := x.column(e.X), x.table.planner
	if c == nil || e.Not || !c.Definition.Type.IsString() || !p.isKnown(e.Pattern) {
		return found
	}
	id := c.Definition.Collation
	info, ok := collation.Lookup(id)
	if !ok || info.CharMin > 1 { // % is not one byte
		return found
	}
	ctx := p.contextFor(e.Pattern)
	pattern, _ := ctx.EvalString(e.Pattern)
	prefix, whole := e.PlainPrefix(pattern)
	if ctx.Err != nil || len(prefix) == 0 {
		return found
	}
	if by := e.Collation(); by.ID != id && (!by.BinaryOrder() || slices.Max(prefix) >= utf8.RuneSelf) { // a range also works for an ASCII prefix that is compared bytewise, because equal bytes are equal in any collation
		return found
	}
	width := c.Definition.Length
	if c.Definition.Type.IsBlob() {
		width = keyBytesMax
	}
	if collation.IsNoPad(id) { // a bound that the column has to cut gives no range
		width = len(prefix) + (width/info.CharMax-utf8.RuneCount(prefix))*len(collation.Last(id))
	}
	if p.omitsLikeRanges = p.omitsLikeRanges || !p.likeRanges.Add(2*(boundBytes+width)); p.omitsLikeRanges {
		return found
	}
	filled := func(with []byte) eval.Expression {
		text := bytes.Clone(prefix)
		for len(with) > 0 && len(text)+len(with) <= width {
			text = append(text, with...)
		}
		return eval.NewLiteral(values.OfString(text), values.TypeOf(c.Definition))
	}
	var first, last []byte
	if id != collation.Binary && !collation.IsNoPad(id) { // a string is compared as if padded with spaces, and some characters sort before a space
		first = collation.First(id)
	}
	appendBound := func(op keyrange.Op, fill []byte) {
		at := len(found)
		if found = x.appendLeaf(found, c, op, filled(fill)); len(found) > at {
			found[at].OfLike = true
		}
	}
	appendBound(keyrange.GreaterOrEqual, first)
	if !whole {
		if last = collation.Last(id); last == nil {
			return found
		}
	}
	appendBound(keyrange.LessOrEqual, last)
	return found
}
