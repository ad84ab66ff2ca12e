package spill

import (
	"sync"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Block is reusable memory for the first rows of a sort or of DISTINCT. Most of those have a few hundred rows at most, and
// new memory for them would cost more than comparing them.
type Block struct {
	Rows   [256][]values.Value
	Values [512]values.Value
	Bytes  [32 << 10]byte
}

var blocks = sync.Pool{New: func() any { return new(Block) }}

// TakeBlock returns a Block whose Rows and Values are zero.
func TakeBlock() *Block { return blocks.Get().(*Block) }

// Release returns a Block to its pool. rows and values are upper bounds of what was used. Nothing may point into it any
// more.
func (b *Block) Release(rows, values int) {
	clear(b.Rows[:min(rows, len(b.Rows))])
	clear(b.Values[:min(values, len(b.Values))])
	blocks.Put(b)
}

// UseBlock makes an empty Buffer store its first rows in a Block. They are then invalid after Close.
func (r *Buffer) UseBlock() {
	r.block = TakeBlock()
	r.rows, r.rowArena, r.arena = r.block.Rows[:0], r.block.Values[:0], r.block.Bytes[:0]
}
