package object

// Each type can be opened in two ways. If the key does not exist, Read… returns nil, and Edit… creates an empty
// container, which is discarded if it stays empty. Both return ErrWrongType if the key has another type. An open
// container is valid until End or Unlock, or until its key is removed, renamed or set to a string.

// ReadHash opens a hash to be read.
func (s *Space) ReadHash(name []byte) (*Hash, error) {
	c, err := s.openAs(name, TypeHash, false)
	return (*Hash)(c), err
}

// EditHash opens a hash to be changed.
func (s *Space) EditHash(name []byte) (*Hash, error) {
	c, err := s.openAs(name, TypeHash, true)
	return (*Hash)(c), err
}

// ReadSet opens a set to be read.
func (s *Space) ReadSet(name []byte) (*Set, error) {
	c, err := s.openAs(name, TypeSet, false)
	return (*Set)(c), err
}

// EditSet opens a set to be changed.
func (s *Space) EditSet(name []byte) (*Set, error) {
	c, err := s.openAs(name, TypeSet, true)
	return (*Set)(c), err
}

// ReadSortedSet opens a sorted set to be read.
func (s *Space) ReadSortedSet(name []byte) (*SortedSet, error) {
	c, err := s.openAs(name, TypeSortedSet, false)
	return (*SortedSet)(c), err
}

// EditSortedSet opens a sorted set to be changed.
func (s *Space) EditSortedSet(name []byte) (*SortedSet, error) {
	c, err := s.openAs(name, TypeSortedSet, true)
	return (*SortedSet)(c), err
}

// ReadList opens a list to be read.
func (s *Space) ReadList(name []byte) (*List, error) {
	c, err := s.openAs(name, TypeList, false)
	return (*List)(c), err
}

// EditList opens a list to be changed.
func (s *Space) EditList(name []byte) (*List, error) {
	c, err := s.openAs(name, TypeList, true)
	return (*List)(c), err
}

// ReadStream opens a stream to be read.
func (s *Space) ReadStream(name []byte) (*Stream, error) {
	c, err := s.openAs(name, TypeStream, false)
	return (*Stream)(c), err
}

// EditStream opens a stream to be changed. A new stream is kept only if it is modified.
func (s *Space) EditStream(name []byte) (*Stream, error) {
	c, err := s.openAs(name, TypeStream, true)
	return (*Stream)(c), err
}
