package spill

import (
	"sync"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Block is reusable memory for the first rows of a sort or of DISTINCT. Most of these operations handle at most a few
// hundred rows, for which allocation would cost more than the comparisons.
type Block struct {
	Rows   [256][]values.Value
	Values [512]values.Value
	Bytes  [32 << 10]byte
}

var blocks = sync.Pool{New: func() any { return new(Block) }}

// TakeBlock returns a Block whose Rows and Values are zero.
func TakeBlock() *Block { return blocks.Get().(*Block) }

// Release returns a Block to its pool. The parameters are upper bounds on the number of rows and values used. No
// pointer into the Block may remain.
func (b *Block) Release(rows, values int) {
	clear(b.Rows[:min(rows, len(b.Rows))])
	clear(b.Values[:min(values, len(b.Values))])
	blocks.Put(b)
}

// UseBlock makes an empty Buffer store its first rows in a Block. Those rows become invalid after Close.
func (r *Buffer) UseBlock() {
	r.block = TakeBlock()
	r.rows, r.rowArena, r.arena = r.block.Rows[:0], r.block.Values[:0], r.block.Bytes[:0]
}
