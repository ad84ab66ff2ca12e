package object

import "bytes"

// List is an open list. Its elements have indexes from 0 to Len()-1.
type List container

// End is one of a list's ends.
type End uint8

const (
	Head End = iota // Redis's left
	Tail
)

// Len returns the number of elements.
func (l *List) Len() int { return l.main.len() }

// At returns an element, which is borrowed until the next change.
func (l *List) At(index int) []byte { return l.main.key(l.main.place(index)) }

// Push adds an element at an end.
func (l *List) Push(end End, element []byte) error {
	if end == Head {
		return l.Insert(0, element)
	}
	return l.Insert(l.Len(), element)
}

// Pop removes and returns the element at one end of a non-empty list. The result is borrowed until the next Pop or Take
// on the same Space.
func (l *List) Pop(end End) []byte {
	index := 0
	if end == Tail {
		index = l.Len() - 1
	}
	return (*container)(l).take(l.main.place(index))
}

// Insert inserts an element before `index`, or appends it if `index` is Len().
func (l *List) Insert(index int, element []byte) error {
	c := (*container)(l)
	if !c.fits(element) {
		return ErrTooLong
	}
	r := record{key: element}
	if err := c.main.insert(c.main.place(index), &r); err != nil {
		return err
	}
	c.spliced(index, 0, element)
	return nil
}

// Set replaces the element at index.
func (l *List) Set(index int, element []byte) error {
	c := (*container)(l)
	if !c.fits(element) {
		return ErrTooLong
	}
	r := record{key: element}
	if err := c.main.replace(c.main.place(index), &r); err != nil {
		return err
	}
	c.spliced(index, 1, element)
	return nil
}

// Delete removes `count` elements, starting at `index`.
func (l *List) Delete(index, count int) {
	if count > 0 {
		(*container)(l).drop(&l.main, l.main.place(index), count)
	}
}

// Remove removes occurrences of an element, and returns how many it removed. A positive count removes that many from
// the head, a negative count removes that many from the tail, and 0 removes all.
func (l *List) Remove(element []byte, count int) (removed int) {
	back := count < 0
	if count < 0 {
		count = -count
	}
	if count == 0 {
		count = l.Len()
	}
	index, step := 0, 1
	if back {
		index, step = l.Len()-1, -1
	}
	for removed < count {
		index = l.Index(element, index, back)
		if index < 0 {
			break
		}
		l.Delete(index, 1)
		removed++
		if back {
			index += step
		}
	}
	return removed
}

// Index returns the position of the first occurrence of an element, or -1. The search starts at the given index, and
// goes towards the head if `back` is true.
func (l *List) Index(element []byte, index int, back bool) int {
	for e := l.Range(index, l.Len(), back); e.Next(); {
		if bytes.Equal(e.Key(), element) {
			return e.Rank()
		}
	}
	return -1
}

// Range iterates over `count` elements, starting at `index`. It moves towards the head if `back` is true.
func (l *List) Range(index, count int, back bool) Iter { return l.main.iterate(index, count, back) }
