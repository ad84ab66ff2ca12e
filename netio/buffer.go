package netio

import (
	"math/bits"

	"github.com/pandabeardb/panda/wire"
)

// Connection buffers have sizes in powers of two, from 512 bytes (enough for a partial command line) to twice restMax.
const (
	bufferShiftMin = 9
	bufferShiftMax = 21
	bufferClasses  = bufferShiftMax - bufferShiftMin + 1
	poolBytesMax   = 2 << 20  // bytes that a loop keeps for reuse: enough for a hundred connections that yield in one batch
	outsKeepMax    = 1 << 10  // Outs kept for reuse, within poolBytesMax
	outKeepBufMax  = 64 << 10 // a larger Buf is not kept
	poolTrimShift  = 6        // each tick frees 1/64 of the pool, so it shrinks within seconds after a burst
)

// bufferPool holds a loop's unused buffers.
type bufferPool struct {
	free  [bufferClasses][][]byte
	bytes int
}

func bufferClass(size int) int {
	return max(bits.Len(uint(size-1)), bufferShiftMin) - bufferShiftMin
}

// get returns a buffer whose length is at least `size`.
func (p *bufferPool) get(size int) []byte {
	k := bufferClass(size)
	if len(p.free[k]) == 0 {
		return make([]byte, 1<<(k+bufferShiftMin))
	}
	return p.take(k)
}

func (p *bufferPool) take(k int) []byte {
	last := len(p.free[k]) - 1
	b := p.free[k][last]
	p.free[k][last] = nil
	p.free[k] = p.free[k][:last]
	p.bytes -= len(b)
	return b
}

// put takes a buffer back.
func (p *bufferPool) put(b []byte) {
	if p.bytes+len(b) > poolBytesMax {
		return
	}
	k := bufferClass(len(b))
	p.free[k] = append(p.free[k], b)
	p.bytes += len(b)
}

// trim releases a fraction of the pool to the garbage collector.
func (p *bufferPool) trim() {
	for k := range p.free {
		for range (len(p.free[k]) + 1<<poolTrimShift - 1) >> poolTrimShift {
			p.take(k)
		}
	}
}

// outPool holds a loop's unused Outs.
type outPool struct {
	free  []*wire.Out
	bytes int // total capacity of their Bufs
}

// get returns an empty Out whose Cap is `limit`.
func (p *outPool) get(limit int) *wire.Out {
	if len(p.free) == 0 {
		return &wire.Out{Cap: limit}
	}
	o := p.take()
	o.Cap = limit
	return o
}

func (p *outPool) take() *wire.Out {
	last := len(p.free) - 1
	o := p.free[last]
	p.free[last] = nil
	p.free = p.free[:last]
	p.bytes -= cap(o.Buf)
	return o
}

// put takes an empty Out back.
func (p *outPool) put(o *wire.Out) {
	size := cap(o.Buf)
	if len(p.free) < outsKeepMax && size <= outKeepBufMax && p.bytes+size <= poolBytesMax {
		p.free = append(p.free, o)
		p.bytes += size
	}
}

// trim releases a fraction of the pool to the garbage collector.
func (p *outPool) trim() {
	for range (len(p.free) + 1<<poolTrimShift - 1) >> poolTrimShift {
		p.take()
	}
}
