package inventory

import (
	"time"

	"github.com/pandabeardb/panda/disk/dio"
)

// An innodbFS keeps one lease for all of InnoDB's files.
type innodbFS struct {
	dio.FS
	v *Inventory
}

type innodbFile struct {
	dio.File
	v *Inventory
}

// InnoDBFS wraps the directory's file system for InnoDB.
func (v *Inventory) InnoDBFS(folder dio.FS) dio.FS { return &innodbFS{folder, v} }

// renewInnoDBLease is called before each write, and afterwards in case the write was delayed.
func (v *Inventory) renewInnoDBLease() {
	if !v.active.Load() {
		return
	}
	v.beginStoreOnce()
	if now := time.Now().UnixNano(); needsRenewal(v.store.innodbLeaseNS.Load(), now) {
		v.store.renewInnoDBLease(now)
	}
}

// Open does not wrap the redo log, so commits do not pass through the inventory.
func (d *innodbFS) Open(name string, mode dio.Mode) (dio.File, error) {
	if mode&dio.ReadOnly != 0 || !isInnoDBFile(name) && !isIgnored(name) { // a temporary table may later get a permanent name
		return d.FS.Open(name, mode)
	}
	if mode&(dio.Create|dio.New) != 0 {
		d.v.renewInnoDBLease()
		defer d.v.renewInnoDBLease()
	}
	f, err := d.FS.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return &innodbFile{f, d.v}, nil
}

func (f *innodbFile) WriteAt(p []byte, offset int64) (int, error) {
	f.v.renewInnoDBLease()
	defer f.v.renewInnoDBLease()
	return f.File.WriteAt(p, offset)
}

func (f *innodbFile) WriteVec(buffers [][]byte, offset int64) (int, error) {
	f.v.renewInnoDBLease()
	defer f.v.renewInnoDBLease()
	return f.File.WriteVec(buffers, offset)
}

func (f *innodbFile) Truncate(size int64) error {
	f.v.renewInnoDBLease()
	defer f.v.renewInnoDBLease()
	return f.File.Truncate(size)
}

func (f *innodbFile) Allocate(offset, n int64) error {
	f.v.renewInnoDBLease()
	defer f.v.renewInnoDBLease()
	return f.File.Allocate(offset, n)
}
