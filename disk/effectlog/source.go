package effectlog

import (
	"errors"
	"io"
	"sync"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// chunkBytes is the size of one read. Larger reads do not increase a disk's throughput.
	chunkBytes = 4 << 20
	// carryBytes is how much of a chunk can be copied into the next chunk's window, so that a frame of the usual size
	// is contiguous there.
	carryBytes = stageBytes + dio.BlockSize
	// windowsMax allows one window each for reading, checking and visiting, and one in transit: 20 MiB in all.
	windowsMax = 4
)

// A window is a buffer for one chunk, preceded by space for the remainder of the previous chunk.
type window struct{ buffer []byte }

// windows is the pool of windows of one Read.
type windows struct {
	free  chan *window
	made  int // owned by the fetch goroutine, of which only one runs at a time
	carry int
	chunk int
}

// newWindows returns a pool for files of up to the given size.
func newWindows(largest int64) *windows {
	chunk := min(chunkBytes, padded(largest))
	return &windows{free: make(chan *window, windowsMax), carry: int(min(carryBytes, chunk)), chunk: int(chunk)}
}

// take waits for a free window. It returns nil if `stop` is closed first.
func (ws *windows) take(stop <-chan struct{}) *window {
	select {
	case w := <-ws.free:
		return w
	default:
	}
	if ws.made < windowsMax {
		ws.made++
		return &window{dio.Aligned(ws.carry + ws.chunk)}
	}
	select {
	case w := <-ws.free:
		return w
	case <-stop:
		return nil
	}
}

// fetched is the result of reading one chunk.
type fetched struct {
	window *window
	offset int64
	n      int
	err    error
}

// A source prefetches the contents of one file for a single consumer.
type source struct {
	file    dio.File
	size    int64
	windows *windows
	quit    <-chan struct{}
	release func(*window)                       // receives each window that the consumer has finished with
	broken  func(offset int64, err error) error // called for an unreadable block; if it returns nil, the block reads as zeros

	window *window
	data   []byte // a slice of window
	from   int64  // file offset of data
	next   int64  // file offset of the next chunk

	ahead chan fetched // chunks from the fetch goroutine
	stop  chan struct{}
	ended sync.WaitGroup
}

// seek restarts reading at offset, which must be a multiple of the block size.
func (s *source) seek(offset int64) {
	s.close()
	s.from, s.next, s.data = offset, offset, nil
	s.ahead, s.stop = make(chan fetched, windowsMax), make(chan struct{})
	s.ended.Go(func() { s.fetch(offset) })
}

// fetch reads chunks from offset to the end of the file.
func (s *source) fetch(offset int64) {
	defer close(s.ahead)
	for offset < s.size {
		w := s.windows.take(s.stop)
		if w == nil {
			return
		}
		n, err := s.file.ReadAt(w.buffer[s.windows.carry:], offset)
		if err == io.EOF {
			err = nil
			if offset+int64(n) < s.size { // the file has shrunk
				err = io.ErrUnexpectedEOF
			}
		}
		c := fetched{w, offset, n, err}
		s.ahead <- c // never blocks, since the channel has room for all windows
		select {
		case <-s.stop:
			return
		default:
		}
		offset += int64(s.windows.chunk)
	}
}

// close stops the read-ahead.
func (s *source) close() {
	if s.window != nil {
		s.release(s.window)
		s.window, s.data = nil, nil
	}
	if s.stop == nil {
		return
	}
	close(s.stop)
	s.ended.Wait()
	s.stop = nil
	for c := range s.ahead {
		s.windows.free <- c.window
	}
}

// bytes returns n bytes of the file at offset, which must be a multiple of the block size. Bytes past the end of the
// file are zero. The result is valid until the window is released.
func (s *source) bytes(offset int64, n int) ([]byte, error) {
	if s.stop == nil || offset < s.from || offset > s.next {
		s.seek(offset)
	}
	for {
		have := s.data[min(offset-s.from, int64(len(s.data))):]
		switch {
		case len(have) >= n:
			return have[:n], nil
		case s.next >= s.size:
			return append(make([]byte, 0, n), have...)[:n], nil
		case len(have) > s.windows.carry:
			return s.large(have, n)
		}
		if err := s.advance(have); err != nil {
			return nil, err
		}
	}
}

// large copies a range that does not fit in a window into a new buffer.
func (s *source) large(have []byte, n int) ([]byte, error) {
	b := append(make([]byte, 0, n), have...)
	for len(b) < n && s.next < s.size {
		if err := s.advance(nil); err != nil {
			return nil, err
		}
		b = append(b, s.data[:min(len(s.data), n-len(b))]...)
	}
	return b[:n], nil
}

// advance moves to the next chunk, and carries over `have`, the remainder of the previous chunk.
func (s *source) advance(have []byte) error {
	var c fetched
	select {
	case c = <-s.ahead:
	case <-s.quit: // the visitor no longer returns windows
		return errQuit
	}
	carry := s.windows.carry
	end := carry + int(padded(int64(c.n)-frameHead)) // to the end of the block
	if c.err != nil {
		end = carry + s.windows.chunk
		if err := s.rereadBlocks(c); err != nil {
			s.windows.free <- c.window
			return err
		}
	} else {
		clear(c.window.buffer[carry+c.n : end])
	}
	copy(c.window.buffer[carry-len(have):], have)
	if s.window != nil {
		s.release(s.window)
	}
	s.window = c.window
	s.data = c.window.buffer[carry-len(have) : end]
	s.from, s.next = c.offset-int64(len(have)), c.offset+int64(s.windows.chunk)
	return nil
}

// rereadBlocks reads a failed chunk again, block by block.
func (s *source) rereadBlocks(c fetched) error {
	all := c.window.buffer[s.windows.carry:]
	for at := 0; at < len(all); at += dio.BlockSize {
		block := all[at : at+dio.BlockSize]
		offset := c.offset + int64(at)
		if offset >= s.size {
			clear(block)
			continue
		}
		n, err := s.file.ReadAt(block, offset)
		if err != nil && !(errors.Is(err, io.EOF) && offset+int64(n) >= s.size) {
			if err := s.broken(offset, err); err != nil {
				return err
			}
			n = 0
		}
		clear(block[n:])
	}
	return nil
}
