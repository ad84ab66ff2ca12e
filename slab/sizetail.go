package slab

// A large value fills as many whole runs as it can, and the remainder is its tail. The tail is stored in one or two
// chunks.
const (
	markSize = 8                   // bytes of the owner's mark, with which each tail chunk begins
	maxTail  = maxChunk - markSize // maximum bytes of a tail in one chunk
	// secondTailChunkCost is the number of bytes that a second chunk must save, to pay for its reference and for another
	// piece to read and write.
	secondTailChunkCost = 512
)

// tailFirsts[n] is how much of a tail of size n goes into the first chunk. Both sizes are in units of 8 bytes. The
// entry is 0 if a single chunk fits equally well. Large size classes are far apart, so two chunks often fit better than
// one.
var tailFirsts = func() (firsts [2*maxTail/8 + 1]uint16) {
	c := newSizeClasses()
	chunkFor := func(n int) int { return int(c.Size[c.For(n+markSize)]) }
	for n := 1; n < len(firsts); n++ {
		best := 2 * runSize
		if n*8 <= maxTail {
			best = chunkFor(n * 8)
		}
		for class := range c.Count {
			first := int(c.Size[class]-markSize) / 8
			if rest := n - first; first > 0 && rest > 0 && rest*8 <= maxTail {
				if size := int(c.Size[class]) + chunkFor(rest*8) + secondTailChunkCost; size < best {
					best, firsts[n] = size, uint16(first)
				}
			}
		}
	}
	return firsts
}()

// splitTail returns how many bytes of a tail go into the first chunk and into the second.
func splitTail(tail int) (first, second int) {
	if tail <= 0 {
		return 0, 0
	}
	if first = int(tailFirsts[(tail+7)>>3]) * 8; first == 0 {
		return tail, 0
	}
	return first, tail - first
}
