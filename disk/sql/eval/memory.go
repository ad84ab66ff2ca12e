package eval

import "github.com/pandabeardb/panda/disk/sql/values"

// arena holds the values of the current row. When a chunk is full, a larger one is allocated; the old chunk lives as
// long as values point into it.
type arena struct {
	bytes    []byte
	decimals []values.Decimal
	chunk    int // the number of earlier chunks
}

const (
	chunkMin    = 4 << 10
	chunkMax    = 1 << 20
	decimalsMin = 16
)

// Alloc returns n uninitialized bytes, which are valid until a Release to an earlier Mark.
func (ctx *Context) Alloc(n int) []byte {
	m := &ctx.memory
	at := len(m.bytes)
	if cap(m.bytes)-at < n {
		m.bytes = make([]byte, 0, max(min(2*cap(m.bytes), chunkMax), chunkMin, n))
		m.chunk++
		at = 0
	}
	m.bytes = m.bytes[:at+n]
	return m.bytes[at : at+n : at+n]
}

// Mark is a position in the arena.
type Mark struct{ chunk, bytes, decimals int }

// Mark returns the current position of the arena. A row loop passes the mark to Release after each row.
func (ctx *Context) Mark() Mark {
	return Mark{ctx.memory.chunk, len(ctx.memory.bytes), len(ctx.memory.decimals)}
}

// Release frees everything that was allocated after the mark.
func (ctx *Context) Release(to Mark) {
	m := &ctx.memory
	if m.chunk != to.chunk { // the chunk was allocated after the mark, so all of it is free
		to.bytes = 0
	}
	m.bytes, m.decimals = m.bytes[:to.bytes], m.decimals[:min(to.decimals, len(m.decimals))]
}

// NewDecimal returns a Value for a decimal that is stored in the context's memory.
func (ctx *Context) NewDecimal(d values.Decimal) values.Value {
	m := &ctx.memory
	if len(m.decimals) == cap(m.decimals) {
		m.decimals = make([]values.Decimal, 0, max(2*cap(m.decimals), decimalsMin))
	}
	m.decimals = append(m.decimals, d)
	return values.OfDecimal(&m.decimals[len(m.decimals)-1])
}

// CopyBytes copies a string into the context's memory.
func (ctx *Context) CopyBytes(text []byte) []byte {
	b := ctx.Alloc(len(text))
	copy(b, text)
	return b
}

// Buffer returns an empty slice with capacity for n bytes.
func (ctx *Context) Buffer(n int) []byte { return ctx.Alloc(n)[:0] }

// Reset empties a context for another statement. It keeps some memory, so no value of the last statement may be in use.
func (ctx *Context) Reset() {
	clear(ctx.Rows)
	clear(ctx.DerivedRows)
	kept := arena{}
	if m := &ctx.memory; cap(m.bytes) <= chunkMin && cap(m.decimals) <= decimalsMin {
		kept.bytes, kept.decimals = m.bytes[:0], m.decimals[:0]
	}
	*ctx = Context{Rows: ctx.Rows[:0], ExecState: ExecState{DerivedRows: ctx.DerivedRows[:0]}, memory: kept}
}
