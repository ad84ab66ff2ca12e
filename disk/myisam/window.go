package myisam

import (
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/memlimit"
)

const (
	windowScan   = 1 << 20 // large enough for a disk's full throughput
	windowLookup = 16 << 10
)

// A window is a cursor's read buffer over a file.
type window struct {
	file  dio.File
	name  string
	size  int64 // the length of the table's data in the file
	chunk int   // size of one read
	start int64
	data  []byte // the buffered data
	room  []byte
	side  *window // see aside
}

// aside returns a window for small reads elsewhere in the file, which would otherwise replace a scan's large buffer.
func (w *window) aside() *window {
	if w.chunk <= chunkLookup {
		return w
	}
	if w.side == nil {
		w.side = &window{file: w.file, name: w.name, chunk: chunkLookup}
	}
	w.side.size = w.size
	return w.side
}

// discard drops the buffered data, because the file has changed.
func (w *window) discard() { w.data, w.side = nil, nil }

// at returns n bytes of the file, which are valid until the next call.
func (w *window) at(offset int64, n int) ([]byte, error) {
	if in := offset - w.start; in >= 0 && in+int64(n) <= int64(len(w.data)) {
		return w.data[in : in+int64(n) : in+int64(n)], nil
	}
	if offset < 0 || n < 0 || offset > w.size-int64(n) {
		return nil, &PlaceError{w.name, offset, errors.Join(ErrDamaged, io.ErrUnexpectedEOF)}
	}
	w.start = offset / dio.BlockSize * dio.BlockSize
	need := (int(offset-w.start) + max(n, 1) + dio.BlockSize - 1) / dio.BlockSize * dio.BlockSize
	rest := (int(min(w.size-w.start, windowScan)) + dio.BlockSize - 1) / dio.BlockSize * dio.BlockSize
	want := max(need, min(w.chunk, rest))
	if len(w.room) < want {
		if want > windowScan {
			memlimit.MakeRoom(int64(want))
		}
		w.room = dio.Aligned(want)
	}
	got, err := w.file.ReadAt(w.room[:want], w.start)
	if err != nil && !errors.Is(err, io.EOF) && want > need { // retry a shorter read, so that a bad sector does not affect its neighbours
		got, err = w.file.ReadAt(w.room[:need], w.start)
	}
	w.data = w.room[:got]
	if in := int(offset - w.start); in+n <= got {
		return w.data[in : in+n : in+n], nil
	}
	if errors.Is(err, ErrMismatch) { // the error already has the offset
		return nil, err
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = errors.Join(ErrDamaged, io.ErrUnexpectedEOF)
	}
	return nil, &PlaceError{w.name, offset, err}
}

// upTo is like window.at, but returns fewer bytes if the file ends first.
func (w *window) upTo(offset int64, n int) ([]byte, error) {
	return w.at(offset, int(max(min(int64(n), w.size-offset), 0)))
}
