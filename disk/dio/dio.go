package dio

import (
	"io"
	"io/fs"
	"reflect"
)

// BlockSize is the alignment for direct I/O. It is the page size of the page cache, and a multiple of the logical block
// size of all common disks (512 and 4,096 bytes).
const BlockSize = 4096

// Mode selects how a file is opened. By default, it is opened for reading and writing.
type Mode uint8

const (
	// Create creates the file if it does not exist.
	Create Mode = 1 << iota
	// New fails with fs.ErrExist if the file exists. It implies Create.
	New
	// Direct bypasses the page cache where that is possible.
	Direct
	// ReadOnly makes writes fail with syscall.EBADF. Another process may be using the file.
	ReadOnly
	// Concurrent says that many goroutines read and write at once. With Direct, they wait for the disk without a thread each.
	Concurrent
)

// An FS is one folder. Names are relative to it and separated by slashes, and their parent folders must exist. Errors
// are of type *fs.PathError and match fs.ErrNotExist and fs.ErrExist. A full disk gives syscall.ENOSPC.
type FS interface {
	Open(name string, mode Mode) (File, error)
	// Rename atomically replaces `target` if it exists.
	Rename(source, target string) error
	Remove(name string) error
	// MakeFolder creates a folder. It succeeds if the folder already exists.
	MakeFolder(name string) error
	// List returns the entries of the folder `name` ("." for the FS itself), sorted by name. A link to a file has
	// the mode of the link, and the size and time of the file.
	List(name string) ([]fs.FileInfo, error)
	// SyncFolder makes the creation, renaming and removal of the folder's entries durable.
	SyncFolder(name string) error
	// Lock locks a whole file, creating it if necessary. It returns ErrInUse if another process or another Lock call
	// holds the lock. Close releases it.
	Lock(name string) (io.Closer, error)
	// Space returns the available and the total space in bytes.
	Space() (free, total int64, err error)
}

// A File is one open file.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// ReadVec fills the buffers in order, starting at offset. It returns io.EOF if the file ends before they are full.
	// n is the total number of bytes read.
	ReadVec(buffers [][]byte, offset int64) (n int, err error)
	// WriteVec writes the buffers in order, starting at offset.
	WriteVec(buffers [][]byte, offset int64) (n int, err error)
	Size() (int64, error)
	Truncate(size int64) error
	// Allocate reserves disk space for n bytes at offset, so that writing there cannot fail with a full disk. A shorter
	// file is extended with zeros. On a file system without preallocation, Allocate only extends the file.
	Allocate(offset, n int64) error
	// Sync makes writes, allocations and truncations durable. Like fdatasync, it does not sync the file's timestamps.
	Sync() error
	// Direct reports whether the page cache is bypassed.
	Direct() bool
}

// TransferEach implements ReadVec or WriteVec with a ReadAt or WriteAt.
func TransferEach(transfer func([]byte, int64) (int, error), buffers [][]byte, offset int64) (total int, err error) {
	for i := 0; i < len(buffers) && err == nil; i++ {
		n := 0
		n, err = transfer(buffers[i], offset+int64(total))
		total += n
	}
	return total, err
}

// hugePage is the size of a huge page on amd64, and on arm64 with pages of 4 KiB.
const hugePage = 2 << 20

// Aligned allocates a buffer of n bytes that is aligned for direct I/O. The garbage collector frees it.
func Aligned(n int) []byte { return alignedTo(BlockSize, n) }

// AlignedHuge is like Aligned, but uses huge pages for buffers of 2 MiB or more if the system has them. For a write of
// 256 KiB the kernel then pins one page instead of 64, which saves 10 to 30 % of its CPU time. The buffer takes 2 MiB
// of extra heap, and the madvise setting outlives the buffer, so use AlignedHuge only for buffers that live as long as
// the process.
func AlignedHuge(n int) []byte {
	b := alignedTo(hugePage, n)
	if whole := n &^ (hugePage - 1); whole > 0 {
		adviseHuge(b[:whole])
	}
	return b
}

func alignedTo(unit, n int) []byte {
	b := make([]byte, n+unit-1)
	skip := -int(address(b)) & (unit - 1)
	return b[skip : skip+n : skip+n]
}

// address returns the address of b. The address is stable, because Go moves only stacks, and passing b to package
// reflect keeps it off the stack.
func address(b []byte) uintptr { return reflect.ValueOf(&b[0]).Pointer() }

// CheckAligned returns ErrUnaligned unless buffer and offset are aligned for direct I/O.
func CheckAligned(buffer []byte, offset int64) error {
	if (int64(len(buffer))|offset)&(BlockSize-1) != 0 {
		return ErrUnaligned
	}
	if len(buffer) > 0 && address(buffer)&(BlockSize-1) != 0 {
		return ErrUnaligned
	}
	return nil
}
