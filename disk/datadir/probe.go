package datadir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
)

// ioFailure returns err if a file could not be examined, so that nothing is known about it. It returns nil for an error
// that is an answer: there is no such file, or its content is damaged.
func ioFailure(err error) error {
	for _, absent := range []error{fs.ErrNotExist, fs.ErrInvalid, syscall.ENOTDIR, syscall.EISDIR, syscall.ENAMETOOLONG, syscall.ELOOP} {
		if errors.Is(err, absent) {
			return nil
		}
	}
	if _, ok := errors.AsType[*fs.PathError](err); !ok {
		return nil
	}
	return err
}

// ReadFailure returns err if it must end a search through the directory. It returns nil for what a search skips: a missing
// or damaged file, and one that the server may not read, such as another program's folder.
func ReadFailure(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return ioFailure(err)
}

// exists reports whether a file exists.
func (d *Dir) exists(name string) (bool, error) {
	f, err := d.disk.Open(name, dio.ReadOnly)
	if err == nil {
		f.Close()
		return true, nil
	}
	if err = ioFailure(err); err != nil && d.path != "" { // stat needs neither a descriptor nor the permission to read
		if _, failed := os.Stat(filepath.Join(d.path, name)); ioFailure(failed) == nil {
			return failed == nil, nil
		}
	}
	return false, err
}

// A probe examines several files for one decision, and keeps the first ioFailure. Its answers are valid only while err is
// nil, so the caller checks err before it acts on them.
type probe struct {
	dir *Dir
	err error
}

func (p *probe) note(err error) { p.err = cmp.Or(p.err, ioFailure(err)) }

// has reports whether a file exists.
func (p *probe) has(name string) bool {
	exists, err := p.dir.exists(name)
	p.note(err)
	return exists
}

// read returns the content of a small file, or nil if there is none.
func (p *probe) read(name string) []byte {
	data, err := p.dir.readFile(name)
	p.note(err)
	return data
}
