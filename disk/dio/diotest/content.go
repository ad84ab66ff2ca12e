package diotest

import (
	"bytes"
	"slices"
)

const blockSize = 16 << 10

var zeros [blockSize]byte

// content holds the bytes of a file. It is sparse and copy-on-write, because tests crash a file system with large,
// mostly empty files thousands of times. The bytes of the last block that lie beyond size are zero.
type content struct {
	size   int64
	blocks []block
}

type block struct {
	bytes  *[blockSize]byte // nil for a hole
	shared bool             // another content may use the same bytes
}

// writable returns bytes that only this block uses.
func (b *block) writable() []byte {
	if b.bytes == nil {
		*b = block{bytes: new([blockSize]byte)}
	} else if b.shared {
		*b = block{bytes: (*[blockSize]byte)(bytes.Clone(b.bytes[:]))}
	}
	return b.bytes[:]
}

func (c *content) clone() content {
	for i := range c.blocks {
		c.blocks[i].shared = true
	}
	return content{c.size, slices.Clone(c.blocks)}
}

func (c *content) resize(size int64) {
	n := int((size + blockSize - 1) / blockSize)
	if n > len(c.blocks) {
		c.blocks = append(c.blocks, make([]block, n-len(c.blocks))...)
	}
	c.blocks = slices.Delete(c.blocks, n, len(c.blocks))
	if tail := size % blockSize; size < c.size && tail != 0 {
		clear(c.blocks[n-1].writable()[tail:])
	}
	c.size = size
}

// write stores p, and extends the content if necessary.
func (c *content) write(p []byte, offset int64) {
	c.resize(max(c.size, offset+int64(len(p))))
	for len(p) > 0 {
		b, start := &c.blocks[offset/blockSize], int(offset%blockSize)
		n := min(len(p), blockSize-start)
		if b.bytes != nil || !bytes.Equal(p[:n], zeros[:n]) {
			copy(b.writable()[start:], p[:n])
		}
		p, offset = p[n:], offset+int64(n)
	}
}

// read fills p as far as the content reaches, and returns the number of bytes.
func (c *content) read(p []byte, offset int64) (n int) {
	p = p[:min(int64(len(p)), max(c.size-offset, 0))]
	for n < len(p) {
		at := offset + int64(n)
		source := c.blocks[at/blockSize].bytes
		if source == nil {
			source = &zeros
		}
		n += copy(p[n:], source[at%blockSize:])
	}
	return n
}
