package tablespace

import (
	"errors"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// fileBytesMin is the size below which MySQL refuses a table's file.
const fileBytesMin = 4 * page.Size

// Create creates and syncs a table's file with only its first page initialized, and opens it. A file of that name is
// overwritten. The caller makes the name durable.
func Create(pool *buffer.Pool, disk dio.FS, name string, header page.SpaceHeader, lsn uint64) (*Space, error) {
	j := &Files{compressed: page.CompressedSize(header.Flags)}
	f, err := disk.Open(name, dio.Create|j.openMode())
	if err != nil {
		return nil, err
	}
	j.files, j.sizes = []dio.File{f}, []int64{j.bytesFor(header.Pages)}
	if size, failed := f.Size(); failed != nil || size > 0 {
		err = f.Truncate(0)
	}
	first := dio.Aligned(page.Size)
	page.NewSpace(first, header.Space, header.Pages, header.Flags)
	if page.SetLSN(first, lsn); j.compressed > 0 {
		page.StampCompressed(first[:j.compressed])
	} else {
		page.Stamp(first, lsn)
	}
	if err == nil {
		err = f.Allocate(0, j.sizes[0])
	}
	if err == nil {
		err = errors.Join(j.Write(0, first[:j.PageSize()]), f.Sync())
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), disk.Remove(name))
	}
	return newSpace(pool, j, name, header, false)
}

// PageSize returns the size of a page in the files.
func (j *Files) PageSize() int {
	if j.compressed > 0 {
		return j.compressed
	}
	return page.Size
}

// directMode is the usual mode of a tablespace's file.
const directMode = dio.Direct | dio.Concurrent

// openMode returns directMode, unless pages are too small to be written that way.
func (j *Files) openMode() dio.Mode {
	if j.PageSize() < dio.BlockSize {
		return 0
	}
	return directMode
}

// bytesFor returns the size of a file with the given number of pages. A compressed file above 1 MB is rounded up to
// whole megabytes, because its extents may end within a megabyte, and MySQL would round the size down.
func (j *Files) bytesFor(pages uint32) int64 {
	const megabyte = 1 << 20
	size := max(int64(pages)*int64(j.PageSize()), fileBytesMin)
	if j.compressed > 0 && size > megabyte {
		size = (size + megabyte - 1) / megabyte * megabyte
	}
	return size
}

// pagesFor returns how many pages a file has that must hold the given number.
func (j *Files) pagesFor(pages uint32) uint32 { return uint32(j.bytesFor(pages) / int64(j.PageSize())) }

// useFlags configures a table's file from the flags in its first page. It reopens the file if its pages are too small
// for direct I/O.
func (j *Files) useFlags(disk dio.FS, name string, mode dio.Mode, flags uint32) error {
	if j.compressed = page.CompressedSize(flags); j.openMode() == directMode {
		return nil
	}
	f, err := disk.Open(name, mode)
	if err != nil {
		return err
	}
	j.files[0], f = f, j.files[0]
	return f.Close()
}
