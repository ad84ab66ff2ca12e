package page

import "math/bits"

// lineSize is the unit in which a Draft copies a page: one cache line.
const lineSize = 64

// A Draft is a changed version of a page. A partial draft copies only the lines that it touches, so that changing one
// record neither copies nor compares the whole page.
type Draft struct {
	// Data has the size of a page. In a partial draft, only the headers and the loaded ranges are valid.
	Data []byte

	base     []byte // the unchanged page; nil: the draft is whole
	loaded   [Size / lineSize / 64]uint64
	removals []removal
}

// A removal is a record that a partial draft has deleted, with its neighbours at that time.
type removal struct{ previous, origin, next int }

// Begin starts a partial draft of a page, or a whole one with undefined contents if the page is nil.
func (d *Draft) Begin(base []byte) {
	d.base, d.removals = base, d.removals[:0]
	clear(d.loaded[:])
	d.Load(0, heapRedundant)
}

// Base returns the unchanged page of a partial draft, or nil if the draft is whole.
func (d *Draft) Base() []byte { return d.base }

// Rebase tells the draft that its unchanged page is now at another address.
func (d *Draft) Rebase(base []byte) {
	if d.base != nil {
		d.base = base
	}
}

// Load makes a range of Data valid, for reading and writing.
func (d *Draft) Load(from, to int) {
	if d.base != nil {
		d.load(max(from, 0), min(to, Size))
	}
}

func (d *Draft) load(from, to int) {
	for line := uint(from) / lineSize; int(line*lineSize) < to; line++ {
		if word, bit := &d.loaded[line/64], uint64(1)<<(line%64); *word&bit == 0 {
			*word |= bit
			*(*[lineSize]byte)(d.Data[line*lineSize:]) = [lineSize]byte(d.base[line*lineSize:])
		}
	}
}

// Whole makes all of Data valid, and returns it.
func (d *Draft) Whole() []byte {
	if d.base != nil {
		at := 0
		for from, to := range d.Ranges {
			copy(d.Data[at:from], d.base[at:])
			at = to
		}
		copy(d.Data[at:], d.base[at:])
		d.base = nil
	}
	return d.Data
}

// Ranges yields the valid ranges of Data in ascending order. They contain all changes.
func (d *Draft) Ranges(yield func(from, to int) bool) {
	if d.base == nil {
		yield(0, Size)
		return
	}
	for i, word := range d.loaded {
		for word != 0 {
			first := bits.TrailingZeros64(word)
			end := first + bits.TrailingZeros64(^(word >> first))
			if !yield((64*i+first)*lineSize, (64*i+end)*lineSize) {
				return
			}
			word = word >> end << end
		}
	}
}

// ApplyTo writes the changes to the unchanged page.
func (d *Draft) ApplyTo(p []byte) {
	for from, to := range d.Ranges {
		copy(p[from:to], d.Data[from:to])
	}
}

// LoadRecord makes a record valid, and returns its bounds. l has the fields that Layout.Records needs.
func (d *Draft) LoadRecord(l *Layout, origin int) (start, end int, err error) {
	d.Load(origin-redundantExtra-l.NullBytes-2*(len(l.Fields)+1), origin)
	start, end, err = l.recordBounds(d.Data, origin)
	d.Load(start, end)
	return start, end, err
}

// loadHeader makes the fixed header of a record valid, and returns its origin.
func (d *Draft) loadHeader(origin int) int {
	d.Load(origin-redundantExtra, origin)
	return origin
}

// loadDirectory makes the page directory valid, with room for one more slot.
func (d *Draft) loadDirectory() { d.Load(slotOffset(Slots(d.Data)), Size) }

func slotOffset(slot int) int { return Size - TrailerSize - slotSize*(slot+1) }

// next returns the record after one whose header is loaded, and loads its header too.
func (d *Draft) next(origin int) int { return d.loadHeader(formatOf(d.Data).next(d.Data, origin)) }

// Relocate translates the position after a record of the unchanged page to the partial draft. `kept` means that the same
// record still follows. If ok is false, the draft has inserted records there, and the caller must search the whole draft.
func (d *Draft) Relocate(previous int) (_ int, kept, ok bool) {
	next := formatOf(d.base).next(d.base, previous)
	kept = true
	for _, r := range d.removals { // in their order, because a later record may have reused the space of an earlier one
		if r.origin == previous {
			previous = r.previous
		} else if r.origin == next {
			next, kept = r.next, false
		}
	}
	return previous, kept, d.next(d.loadHeader(previous)) == next
}

// removalsMax bounds the work of Relocate. With more deletions, a whole copy is cheaper.
const removalsMax = 16

func (d *Draft) noteRemoval(previous, origin int) {
	if len(d.removals) == removalsMax {
		d.Whole()
	}
	if d.base != nil {
		d.removals = append(d.removals, removal{previous, origin, d.next(origin)})
	}
}
