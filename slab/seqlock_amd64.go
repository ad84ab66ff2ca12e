package slab

// amd64 does not reorder stores with other stores, or loads with other loads, so a seqLock needs neither atomic
// increments nor fences.

const hasFence = true

func (l *seqLock) advance() { l.version++ }

func fence() {}
