package diotest

import (
	"errors"
	"io"
	"io/fs"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
)

// A change is an unsynced modification of a file: bytes written at an offset or, if bytes is nil, a new size.
type change struct {
	offset   int64
	bytes    []byte
	size     int64
	doubtful bool // a Sync that covered it failed, so no later Sync makes it durable
}

func (c change) apply(data *content) {
	if c.bytes == nil {
		data.resize(c.size)
	} else {
		data.write(c.bytes, c.offset)
	}
}

func (n *node) change(c change) {
	c.apply(&n.data)
	n.pending = append(n.pending, c)
}

// file is a dio.File.
type file struct {
	fs      *FS
	node    *node
	name    string
	aligned bool
	reads   bool // the file is read-only
	closed  bool
	failed  error // error of the first failed Sync
}

// begin starts a call. It takes the file system's lock unless it returns an error.
func (f *file) begin(call string, size int) error {
	if err := f.fs.begin(call, f.name, size); err != nil {
		return err
	}
	if f.closed {
		f.fs.lock.Unlock()
		return fail(call, f.name, fs.ErrClosed)
	}
	return nil
}

// refuse returns an error if the arguments or an earlier failed Sync forbid the call.
func (f *file) refuse(write bool, buffers [][]byte, offset int64) error {
	if offset < 0 {
		return errors.New("negative offset")
	}
	if write && f.reads {
		return syscall.EBADF
	}
	if write && f.failed != nil {
		return errors.Join(dio.ErrSyncFailed, f.failed)
	}
	for _, b := range buffers {
		if err := dio.CheckAligned(b, offset); f.aligned && err != nil {
			return err
		}
	}
	return nil
}

func (f *file) ReadAt(p []byte, offset int64) (int, error) { return f.ReadVec([][]byte{p}, offset) }

func (f *file) WriteAt(p []byte, offset int64) (int, error) { return f.WriteVec([][]byte{p}, offset) }

func (f *file) ReadVec(buffers [][]byte, offset int64) (n int, err error) {
	if err := f.begin("read", total(buffers)); err != nil {
		return 0, err
	}
	defer f.fs.lock.Unlock()
	if err := f.refuse(false, buffers, offset); err != nil {
		return 0, fail("read", f.name, err)
	}
	for _, b := range buffers {
		had := f.node.data.read(b, offset+int64(n))
		n += had
		if had < len(b) {
			return n, io.EOF
		}
	}
	return n, nil
}

func (f *file) WriteVec(buffers [][]byte, offset int64) (n int, err error) {
	err = f.begin("write", total(buffers))
	broken := err != nil
	if broken {
		f.fs.lock.Lock()
	}
	defer f.fs.lock.Unlock()
	if refusal := f.refuse(true, buffers, offset); refusal != nil {
		return 0, fail("write", f.name, refusal)
	}
	p := make([]byte, 0, total(buffers))
	for _, b := range buffers {
		p = append(p, b...)
	}
	if broken {
		p = p[:storedOnFailure(len(p), offset)]
	}
	if len(p) == 0 || f.closed || f.fs.dead() {
		return 0, err
	}
	if full := f.fs.room(f.node, offset+int64(len(p))); full != nil {
		return 0, fail("write", f.name, full)
	}
	f.node.change(change{offset: offset, bytes: p})
	if broken {
		return 0, err
	}
	return len(p), nil
}

// storedOnFailure returns how many bytes a failed write stores. Redo logs rewrite their last sector in place, and rely on
// the kernel and the disk not to split it.
func storedOnFailure(size int, offset int64) int {
	const sector = 512
	if size%sector == 0 && offset%sector == 0 {
		return (size/sector + 1) / 2 * sector
	}
	return size / 2
}

func total(buffers [][]byte) (n int) {
	for _, b := range buffers {
		n += len(b)
	}
	return n
}

func (f *file) Size() (int64, error) {
	if err := f.begin("size", 0); err != nil {
		return 0, err
	}
	defer f.fs.lock.Unlock()
	return f.node.data.size, nil
}

func (f *file) Truncate(size int64) error {
	if err := f.begin("truncate", 0); err != nil {
		return err
	}
	defer f.fs.lock.Unlock()
	err := f.refuse(true, nil, size)
	if err == nil {
		err = f.fs.room(f.node, size)
	}
	if err != nil {
		return fail("truncate", f.name, err)
	}
	f.node.change(change{size: size})
	return nil
}

func (f *file) Allocate(offset, n int64) error {
	if err := f.begin("allocate", int(n)); err != nil {
		return err
	}
	defer f.fs.lock.Unlock()
	err := f.refuse(true, nil, offset)
	if err == nil && n <= 0 {
		err = syscall.EINVAL
	}
	if err != nil {
		return fail("allocate", f.name, err)
	}
	size := offset + n
	if err = f.fs.room(f.node, size); err != nil { // keep the partial allocation, as ext4 does
		size = (f.node.data.size + f.fs.space - f.fs.used()) &^ (dio.BlockSize - 1)
		err = fail("allocate", f.name, err)
	}
	if size > f.node.data.size {
		f.node.change(change{size: size})
	}
	return err
}

func (f *file) Sync() error {
	err := f.begin("sync", 0)
	if err != nil {
		f.fs.lock.Lock()
	}
	defer f.fs.lock.Unlock()
	if refusal := f.refuse(true, nil, 0); refusal != nil {
		return fail("sync", f.name, refusal)
	}
	if errors.Is(err, ErrStopped) { // the process has died before the call, and its successor can still sync the changes
		return err
	}
	if err != nil {
		f.failed = err
		for i := range f.node.pending {
			f.node.pending[i].doubtful = true
		}
		return err
	}
	var doubtful []change
	for _, c := range f.node.pending {
		if c.doubtful {
			doubtful = append(doubtful, c)
			continue
		}
		c.apply(&f.node.durable)
	}
	f.node.pending = doubtful
	return nil
}

func (f *file) Direct() bool { return f.aligned }

func (f *file) Close() error {
	if err := f.begin("close", 0); err != nil {
		return err
	}
	defer f.fs.lock.Unlock()
	f.closed = true
	return nil
}
