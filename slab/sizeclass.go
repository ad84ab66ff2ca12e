package slab

// Sizes in bytes.
const (
	runShift = 16
	runSize  = 1 << runShift // the unit of allocation for a class: about 500 small items, or 2 of the largest
	minChunk = 32            // header, a short key, a short value
	maxChunk = runSize / 2   // larger items are stored in pieces, see large.go
	// Size classes up to fineMax are 8 bytes apart. Above it, such fine steps would waste more in half-filled runs than
	// they save.
	fineMax = 160
	// Above closeMin, there is one class for every possible number of chunks per run, because steps of an eighth would
	// waste too much.
	closeMin = 3000
)

// maxClasses is an upper bound on the number of size classes.
const maxClasses = 120

// sizeClasses are the chunk sizes. They are 8 bytes apart up to fineMax. Above fineMax, each size is about an eighth
// larger than the previous one, or a sixteenth from closeMin on. Each of these sizes is rounded up so that it divides a
// run evenly.
type sizeClasses struct {
	Count int
	Size  [maxClasses]uint32 // bytes of a chunk
	Cap   [maxClasses]uint16 // chunks in a run
	of    [maxChunk/8 + 1]uint8
}

// newSizeClasses returns the size classes.
func newSizeClasses() *sizeClasses {
	c := new(sizeClasses)
	for want := uint32(minChunk); ; {
		chunks := runSize / want
		size := runSize / chunks &^ 7
		c.Size[c.Count], c.Cap[c.Count] = size, uint16(chunks)
		c.Count++
		if size >= maxChunk {
			break
		}
		switch want = size + size/8&^7; {
		case size < fineMax:
			want = size + 8
		case size > closeMin:
			want = size + size/16&^7
		}
	}
	class := 0
	for units := range c.of {
		for uint32(units)*8 > c.Size[class] {
			class++
		}
		c.of[units] = uint8(class)
	}
	return c
}

// For returns the class of the smallest chunk that holds n bytes (n <= maxChunk).
func (c *sizeClasses) For(n int) uint8 { return c.of[(n+7)>>3] }
