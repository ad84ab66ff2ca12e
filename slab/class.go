package slab

// Sizes of the arena's parts, in bytes.
const (
	segShift = 10
	segSize  = 1 << segShift // one index segment
)

// Values of run.class beyond the size classes.
const (
	classFree    = 255 // in the arena's free list
	classIndex   = 254 // divided into index segments
	classPiece   = 253 // one whole piece of a large item
	classReserve = 252 // run 0, so that no valid reference is zero
	classGhost   = 251 // holds the ghost table (ghost.go)
	classBare    = 250 // free, and not backed by memory
)
