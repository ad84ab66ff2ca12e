package inventory

import (
	"io/fs"
	"path"
	"strings"

	"github.com/pandabeardb/panda/disk/dio"
)

// A tableFS tells an Inventory of the server's own changes, and verifies each file that the server accesses.
type tableFS struct {
	dio.FS
	v *Inventory
}

// A tableFile is a file of a tableFS that is open for writing. It may become a table's file by a rename.
type tableFile struct {
	dio.File
	v    *Inventory
	name string // "": removed; guarded by v.mu
}

// TableFS wraps the directory's file system for everything but InnoDB.
func (v *Inventory) TableFS(folder dio.FS) dio.FS { return &tableFS{folder, v} }

func (d *tableFS) Open(name string, mode dio.Mode) (dio.File, error) {
	name = path.Clean(name)
	v, isFollowed, creates := d.v, isTableFile(name), mode&(dio.Create|dio.New) != 0
	if isFollowed && creates {
		defer v.Own(name)()
	}
	file, err := d.FS.Open(name, mode)
	isWritable := err == nil && mode&dio.ReadOnly == 0
	if !isWritable && !v.active.Load() {
		return file, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if isFollowed && v.active.Load() {
		v.verifyName(name)
	}
	if !isWritable {
		return file, err
	}
	f := &tableFile{file, v, name}
	v.writable[f] = struct{}{}
	return f, nil
}

func (d *tableFS) List(folder string) ([]fs.FileInfo, error) {
	listing, err := d.FS.List(folder)
	if d.v.active.Load() {
		d.v.verifyFolder(path.Clean(folder), listing)
	}
	return listing, err
}

func (d *tableFS) MakeFolder(name string) error {
	if name = path.Clean(name); !strings.Contains(name, "/") && !isIgnored(name) {
		defer d.v.Own(name)()
	}
	return d.FS.MakeFolder(name)
}

func (d *tableFS) Rename(source, target string) error {
	return d.relink(path.Clean(source), path.Clean(target), func() error { return d.FS.Rename(source, target) })
}

func (d *tableFS) Remove(name string) error {
	return d.relink("", path.Clean(name), func() error { return d.FS.Remove(name) })
}

// relink runs the callback `change`, which unlinks `target`. If `source` is not empty, the callback also renames
// `source` to `target`.
func (d *tableFS) relink(source, target string, change func() error) error {
	v := d.v
	v.mu.Lock()
	isDatabase := v.folders["."][target] != nil
	v.mu.Unlock()
	if isTableFile(source) {
		defer v.Own(source)()
	}
	if isTableFile(target) || isDatabase {
		defer v.Own(target)()
	}
	if err := change(); err != nil || source == target {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for f := range v.writable {
		if f.name == target {
			f.name = ""
		} else if f.name == source && source != "" {
			f.name = target
		}
	}
	return nil
}

// beginWrite returns the argument for endWrite.
func (f *tableFile) beginWrite() *entry {
	f.v.mu.Lock()
	defer f.v.mu.Unlock()
	if !isTableFile(f.name) {
		return nil
	}
	e := f.v.entry(f.name)
	f.v.begin(e, false)
	f.v.hold(e)
	return e
}

func (f *tableFile) endWrite(e *entry) {
	if e != nil {
		f.v.mu.Lock()
		defer f.v.mu.Unlock()
		f.v.end(e)
	}
}

func (f *tableFile) WriteAt(p []byte, offset int64) (int, error) {
	defer f.endWrite(f.beginWrite())
	return f.File.WriteAt(p, offset)
}

func (f *tableFile) WriteVec(buffers [][]byte, offset int64) (int, error) {
	defer f.endWrite(f.beginWrite())
	return f.File.WriteVec(buffers, offset)
}

func (f *tableFile) Truncate(size int64) error {
	defer f.endWrite(f.beginWrite())
	return f.File.Truncate(size)
}

func (f *tableFile) Allocate(offset, n int64) error {
	defer f.endWrite(f.beginWrite())
	return f.File.Allocate(offset, n)
}

// Close ends the file's lease.
func (f *tableFile) Close() error {
	v := f.v
	v.mu.Lock()
	delete(v.writable, f)
	v.releaseHeld() // after FLUSH TABLES, an operator may replace the file
	if e := v.folders[path.Dir(f.name)][f.name]; e != nil && e.changing == 0 {
		if e.leaseNS != 0 {
			v.record(e, recent, 0)
		}
		v.forgetIfMissing(e)
	}
	v.mu.Unlock()
	return f.File.Close()
}
