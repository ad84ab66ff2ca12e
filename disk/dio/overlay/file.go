package overlay

import (
	"io"
	"syscall"

	"github.com/pandabeardb/panda/disk/dio"
)

const blockSize = dio.BlockSize

// A file is the first baseSize bytes of a stored file, then zeros, with the written blocks on top. FS.mu guards it.
type file struct {
	origin         string // its name in the folder; "" for a new file
	size, baseSize int64
	blocks         map[int64][]byte // by offset
}

// A handle implements dio.File.
type handle struct {
	*file
	fs   *FS
	base dio.File // nil for a new file
}

func (h *handle) readBase(p []byte, offset int64) error {
	stored := min(max(h.baseSize-offset, 0), int64(len(p)))
	clear(p[stored:])
	err := h.fs.spend(&h.fs.readLeft, len(p))
	if err == nil && stored > 0 {
		_, err = h.base.ReadAt(p[:stored], offset)
	}
	return err
}

func (h *handle) ReadAt(p []byte, offset int64) (int, error) {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if offset < 0 {
		return 0, syscall.EINVAL
	}
	n := min(max(h.size-offset, 0), int64(len(p)))
	if err := h.readBase(p[:n], offset); err != nil {
		return 0, err
	}
	for at := offset; at < offset+n; at += blockSize - at%blockSize {
		if block := h.blocks[at-at%blockSize]; block != nil {
			copy(p[at-offset:n], block[at%blockSize:])
		}
	}
	if int(n) < len(p) {
		return int(n), io.EOF
	}
	return len(p), nil
}

func (h *handle) WriteAt(p []byte, offset int64) (n int, err error) {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if offset < 0 {
		return 0, syscall.EINVAL
	}
	if h.blocks == nil {
		h.blocks = map[int64][]byte{}
	}
	for n < len(p) {
		at := offset + int64(n)
		start := at - at%blockSize
		block := h.blocks[start]
		if err = h.fs.spend(&h.fs.writeLeft, blockSize); err == nil && block == nil {
			block = make([]byte, blockSize)
			err = h.readBase(block, start)
		}
		if err != nil {
			return n, err
		}
		n += copy(block[at-start:], p[n:])
		h.blocks[start], h.size = block, max(h.size, offset+int64(n))
	}
	return n, nil
}

func (h *handle) ReadVec(buffers [][]byte, offset int64) (int, error) {
	return dio.TransferEach(h.ReadAt, buffers, offset)
}

func (h *handle) WriteVec(buffers [][]byte, offset int64) (int, error) {
	return dio.TransferEach(h.WriteAt, buffers, offset)
}

func (h *handle) Size() (int64, error) {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	return h.size, nil
}

func (h *handle) Truncate(size int64) error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	h.size, h.baseSize = size, min(h.baseSize, size)
	for start, block := range h.blocks {
		clear(block[min(max(size-start, 0), blockSize):])
	}
	return nil
}

func (h *handle) Allocate(offset, n int64) error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	h.size = max(h.size, offset+n)
	return nil
}

func (h *handle) Close() error {
	h.fs.mu.Lock()
	defer h.fs.mu.Unlock()
	if _, isOpen := h.fs.handles[h]; !isOpen {
		return nil
	}
	delete(h.fs.handles, h)
	return h.base.Close()
}

func (h *handle) Sync() error  { return nil }
func (h *handle) Direct() bool { return false }
