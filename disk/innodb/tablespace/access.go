package tablespace

import "github.com/pandabeardb/panda/disk/innodb/page"

// At returns the bytes at an address, for modification. After an error they are scratch space.
func (a *Allocator) At(place page.Address) []byte { return a.at(place) }

// DropSegment frees a segment and its pages.
func (a *Allocator) DropSegment(s page.Segment) { a.dropSegment(s) }
