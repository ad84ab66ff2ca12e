package spill

import "github.com/pandabeardb/panda/disk/extsort"

// A Sorter is a stable external sort of encoded tuples. It needs far less memory per row than a Buffer, but can be
// read only once.
type Sorter struct {
	space  Space
	tuples *extsort.Sorter
}

// NewSorter returns an empty Sorter. See extsort.Options for the parameters.
func NewSorter(space Space, order []func(a, b []byte) int, abbreviate func(tuple [][]byte) uint64) *Sorter {
	return &Sorter{space, extsort.New(extsort.Options{Memory: space.Memory, Order: order, Abbreviate: abbreviate,
		CreateFile: func() (extsort.File, error) { return space.createFile() }})}
}

// Add stores a copy of a tuple.
func (s *Sorter) Add(tuple [][]byte) error {
	if err := s.tuples.Add(tuple); err != nil {
		return toMySQLError(s.space.Dir, err)
	}
	return nil
}

// Next returns the next tuple, or nil at the end. The tuple is valid until the next call.
func (s *Sorter) Next() ([][]byte, error) {
	tuple, err := s.tuples.Next()
	if err != nil {
		return nil, toMySQLError(s.space.Dir, err)
	}
	return tuple, nil
}

// Close releases the memory and the file.
func (s *Sorter) Close() { s.tuples.Close() }
