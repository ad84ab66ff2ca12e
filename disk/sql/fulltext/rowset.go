package fulltext

import (
	"slices"
	"sort"
)

// A rowSet holds positions of rows in ascending order. It is split into chunks, so that a change to the set of a
// common word moves little memory.
type rowSet struct {
	chunks [][]int64 // none is empty
	count  int
}

const chunkMax = 512

// find returns the chunk in which a row is or belongs, and its place there. The set must not be empty.
func (s *rowSet) find(row int64) (chunk, at int, found bool) {
	chunk = sort.Search(len(s.chunks)-1, func(i int) bool { return s.chunks[i+1][0] > row })
	at, found = slices.BinarySearch(s.chunks[chunk], row)
	return chunk, at, found
}

// add reports whether the row is new.
func (s *rowSet) add(row int64) bool {
	if s.count == 0 {
		s.chunks, s.count = [][]int64{{row}}, 1
		return true
	}
	i, at, found := s.find(row)
	if found {
		return false
	}
	s.count++
	c := slices.Insert(s.chunks[i], at, row)
	if s.chunks[i] = c; len(c) > chunkMax {
		s.chunks = slices.Replace(s.chunks, i, i+1, slices.Clone(c[:chunkMax/2]), slices.Clone(c[chunkMax/2:]))
	}
	return true
}

func (s *rowSet) remove(row int64) {
	if s.count == 0 {
		return
	}
	i, at, found := s.find(row)
	if !found {
		return
	}
	s.count--
	if s.chunks[i] = slices.Delete(s.chunks[i], at, at+1); len(s.chunks[i]) == 0 {
		s.chunks = slices.Delete(s.chunks, i, i+1)
	}
}

func (s *rowSet) appendTo(rows []int64) []int64 {
	for _, c := range s.chunks {
		rows = append(rows, c...)
	}
	return rows
}
