package window

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// A summarizer describes an aggregate whose state S for adjacent rows can be combined. The zero S stands for no rows.
type summarizer[S any] struct {
	single  func(v values.Value) S // v is not NULL
	combine func(earlier, later S) S
	result  func(S) values.Value
	rounds  bool // the last digit of the result depends on the order of combining
}

// A slider aggregates a moving frame without ever removing a row from a state, which MIN cannot do and which would
// lose the precision of a DOUBLE. It splits the frame in two:
//
//	from            middle           to
//	 |---- front ----|----- back -----|
//
// New rows join the state of the back. For the front, it knows the state from each row up to the middle. When `from`
// passes the middle, the whole frame becomes the front. To save memory, the front's states are kept only for every
// blockRows-th row, and for the rows of the first block. Each row is read at most three times.
type slider[S any] struct {
	summarizer[S]
	head, tail       *reader
	from, middle, to int
	back             S
	blocks           []S // blocks[i] covers the i*blockRows rows before the middle
	front            []S // front[i] covers i more rows than the last element of blocks
	recent           []S // if rounds is set: the states of the last single rows before `to`
}

const (
	blockRows = 1024
	// orderedRowsMax is the largest moving frame whose DOUBLE values are added from first to last, as MySQL adds them.
	orderedRowsMax = 128
)

func newSlider[S any](p *partition, w *Window, input int, how summarizer[S]) result {
	s, rows := &slider[S]{summarizer: how, head: p.newReader(input), tail: p.newReader(input)}, p.newFrame(w)
	var v values.Value
	return func() values.Value {
		from, to := rows()
		switch {
		case p.row > 0 && from == s.from && to == s.to:
			return v
		case p.row == 0 || from < s.from || to < s.to || from >= s.to:
			s.restart(from)
		}
		v = s.result(s.move(from, to))
		return v
	}
}

func (s *slider[S]) restart(row int) {
	var none S
	s.from, s.middle, s.to, s.back, s.recent = row, row, row, none, s.recent[:0]
}

func (s *slider[S]) read(r *reader, row int) (state S) {
	if v := r.at(row); !v.IsNull() {
		state = s.single(v)
	}
	return state
}

// move advances both ends of the frame, and returns its state.
func (s *slider[S]) move(from, to int) (state S) {
	for s.from = from; s.to < to; s.to++ {
		one := s.read(s.head, s.to)
		if s.back = s.combine(s.back, one); s.rounds {
			s.remember(one)
		}
	}
	switch {
	case from == s.middle:
		return s.back
	case s.rounds && to-from <= orderedRowsMax:
		for _, one := range s.recent[len(s.recent)-(to-from):] {
			state = s.combine(state, one)
		}
		return state
	case from > s.middle:
		s.makeFront()
	}
	return s.combine(s.frontState(), s.back)
}

func (s *slider[S]) remember(one S) {
	if len(s.recent) == 2*orderedRowsMax {
		s.recent = slices.Delete(s.recent, 0, orderedRowsMax)
	}
	s.recent = append(s.recent, one)
}

// makeFront turns the whole frame into the front.
func (s *slider[S]) makeFront() {
	var state S
	s.middle, s.back, s.blocks, s.front = s.to, state, append(s.blocks[:0], state), s.front[:0]
	for end := s.to; end-blockRows >= s.from; end -= blockRows {
		for row := end - 1; row >= end-blockRows; row-- {
			state = s.combine(s.read(s.tail, row), state)
		}
		s.blocks = append(s.blocks, state)
	}
}

func (s *slider[S]) frontState() S {
	block, rest := (s.middle-s.from)/blockRows, (s.middle-s.from)%blockRows
	if len(s.front) == 0 || block < len(s.blocks)-1 {
		s.blocks, s.front = s.blocks[:block+1], append(s.front[:0], s.blocks[block])
		for i := range rest {
			s.front = append(s.front, s.combine(s.read(s.tail, s.from+rest-1-i), s.front[i]))
		}
	}
	return s.front[rest]
}
