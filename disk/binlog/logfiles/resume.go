package logfiles

import (
	"errors"
	"fmt"
	"path"

	"github.com/pandabeardb/panda/disk"
)

// Resume reopens a file that the index lists, truncates it at the given position, and makes it the active file. It
// removes all later files.
func (s *Set) Resume(at disk.LogPosition) error {
	s.indexMu.Lock()
	defer s.indexMu.Unlock()
	paths := s.index()
	i := find(paths, at.File)
	if i < 0 {
		return fmt.Errorf("%s: %w", at.File, ErrNotInIndex)
	}
	kept, later := paths[:i+1:i+1], paths[i+1:]
	if len(later) > 0 {
		if err := s.startRemoval(later, kept); err != nil {
			return err
		}
		if err := s.finishRemoval(later); err != nil {
			return err
		}
	}
	f, err := s.openPath(paths[i], 0)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err == nil && size < int64(at.Offset) {
		err = fmt.Errorf("%s has %d bytes instead of %d: %w", at.File, size, at.Offset, ErrBadOffset)
	}
	if err == nil && size > int64(at.Offset) {
		err = f.Truncate(int64(at.Offset))
	}
	if err == nil {
		s.Close()
		s.sums, err = s.resumeChecksums(at.File, int64(at.Offset), 0, int64(at.Offset))
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	s.active, s.written, s.sealed = f, int64(at.Offset), int64(at.Offset)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paths, s.end = kept, at
	return nil
}

// CreateNamed is like Create, but uses a name that another server has chosen. It overwrites an existing file if the
// index does not list that file.
func (s *Set) CreateNamed(name string, head []byte) error {
	dir, _ := path.Split(s.options.Base)
	if find(s.index(), name) >= 0 || name != path.Base(name) {
		return fmt.Errorf("%q cannot be the name of the next log file", name)
	}
	if err := s.remove(dir + name); err != nil {
		return err
	}
	return s.create(name, head)
}

// IsRead reports whether any Reader is currently reading the named file.
func (s *Set) IsRead(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.readers {
		if r.name == name && r.generation == s.generation {
			return true
		}
	}
	return false
}
