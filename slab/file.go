package slab

import (
	"errors"
	"os"

	"github.com/pandabeardb/panda/slab/pages"
)

// arenaFile is the file that backs the arena. See Config.File.
type arenaFile struct {
	pages.File
	name string
}

// system returns the system calls for a file-backed arena. They allocate file space before memory is used, because
// touching an unallocated page raises SIGBUS when the file system is full.
func (f *arenaFile) system(m pages.Mapping) *system {
	offset := func(b []byte) int64 { return pages.OffsetIn(m.Bytes, b) }
	allocate := func(b []byte) error {
		return os.NewSyscallError("fallocate", f.Allocate(offset(b), int64(len(b))))
	}
	return &system{
		open:   allocate,
		reopen: allocate,
		populate: func(b []byte) error {
			if err := allocate(b); err != nil {
				return err
			}
			return pages.Populate(b)
		},
		discard: func(b []byte) error { return f.Punch(offset(b), b) },
		spare:   func(int) (pages.Mapping, error) { return pages.Mapping{}, nil }, // the file does not compete with the Go runtime for memory
		strict:  true,
	}
}

// Errors of New with Config.File or Config.Handover.
var (
	// ErrFileKind means that the memory file is not a regular file.
	ErrFileKind = pages.ErrFileKind
	// ErrFileInUse means that another process is using the memory file.
	ErrFileInUse = pages.ErrFileInUse
	// ErrFileSpace means that the file system is too small for the memory limit.
	ErrFileSpace = pages.ErrFileSpace
	// ErrMetadata means that a file exists under the metadata file's name, but is not a metadata file.
	ErrMetadata = errors.New("slab: corrupt metadata file")
	// ErrMisfit means that Config.MustFit is set and the saved items cannot be restored.
	ErrMisfit = errors.New("the saved items do not fit this version or its settings")
)
