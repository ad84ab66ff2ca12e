package logfiles

import (
	"encoding/binary"
	"errors"
	"io"
	"path"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

const (
	// FirstOffset is where the first event of a file starts.
	FirstOffset = uint64(len(magic))

	headerSize   = 19
	lengthOffset = 9
	readAhead    = 128 << 10
	// eventSizeMax is the largest max_allowed_packet, plus room for an event's headers.
	eventSizeMax = 1<<30 + 1<<20
)

var (
	// ErrCaughtUp means that a Reader has reached the published end of the active file.
	ErrCaughtUp = errors.New("there are no more events yet")
	// ErrReset means that all files were removed while a Reader was open.
	ErrReset = errors.New("the log was reset")
	// ErrBadMagic means that a file is not a log file.
	ErrBadMagic = errors.New("the file does not start with the magic number of a binary log")
	// ErrBadOffset means that a position is outside its file.
	ErrBadOffset = errors.New("the position is outside the log file")
	// ErrTruncated means that a file ends within an event.
	ErrTruncated = errors.New("the log file ends in the middle of an event")
	// ErrBogus means that an event is shorter than its header.
	ErrBogus = errors.New("the event has an impossible length")
	// ErrTooLarge means that an event is longer than Reader.SizeMax.
	ErrTooLarge = errors.New("the event is too large")
)

// A Reader reads the events of a Set in order, and follows the active file as it grows.
type Reader struct {
	SizeMax int // maximum size of one event

	set        *Set
	generation int
	name       string // written under set.mu
	file       dio.File
	offset     int64  // offset of the next event
	limit      int64  // the file is known to be readable up to here
	buffer     []byte // backing array of r.ahead
	ahead      []byte // bytes already read, starting at r.offset
}

// NewReader starts to read a file at an offset. An empty name means the oldest file.
func (s *Set) NewReader(name string, offset uint64) (*Reader, error) {
	r := &Reader{SizeMax: eventSizeMax, set: s}
	s.mu.Lock()
	r.generation = s.generation
	s.mu.Unlock()
	err := r.open(func(paths []string) int {
		if name == "" && len(paths) > 0 {
			return 0
		}
		return find(paths, name)
	})
	if err == nil {
		err = r.MoveTo(offset)
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// open moves to the first event of the file that the callback `choose` picks from the index.
func (r *Reader) open(choose func(paths []string) int) error {
	s := r.set
	s.mu.Lock()
	paths, reset := s.paths, r.generation != s.generation
	i := choose(paths)
	if i >= 0 && !reset {
		r.name, s.readers[r] = path.Base(paths[i]), struct{}{}
	}
	s.mu.Unlock()
	switch {
	case reset:
		return ErrReset
	case i < 0:
		return ErrNotInIndex
	}
	if r.file != nil {
		r.file.Close()
	}
	var err error
	r.offset, r.limit, r.ahead = int64(FirstOffset), 0, nil
	if r.file, err = s.openPath(paths[i], dio.ReadOnly); err != nil {
		return err
	}
	var start [len(magic)]byte
	if _, err = r.file.ReadAt(start[:], 0); errors.Is(err, io.EOF) || err == nil && string(start[:]) != magic {
		return ErrBadMagic
	}
	return err
}

// MoveTo continues at another offset of the current file.
func (r *Reader) MoveTo(offset uint64) error {
	if _, err := r.updateLimit(); err != nil {
		return err
	}
	if offset < FirstOffset || offset > uint64(r.limit) {
		return ErrBadOffset
	}
	r.offset, r.ahead = int64(offset), nil
	return nil
}

// NextFile moves to the file after the current one. It returns ErrNotInIndex if there is none.
func (r *Reader) NextFile() error {
	return r.open(func(paths []string) int {
		if i := find(paths, r.name); i >= 0 && i+1 < len(paths) {
			return i + 1
		}
		return -1
	})
}

// Position returns the position of the next event.
func (r *Reader) Position() disk.LogPosition {
	return disk.LogPosition{File: r.name, Offset: uint64(r.offset)}
}

// updateLimit finds out how far the file can be read, and whether it can still grow.
func (r *Reader) updateLimit() (active bool, err error) {
	s := r.set
	s.mu.Lock()
	end, reset := s.end, r.generation != s.generation
	s.mu.Unlock()
	switch {
	case reset:
		return false, ErrReset
	case end.File == r.name:
		r.limit = int64(end.Offset)
		return true, nil
	}
	r.limit, err = r.file.Size()
	return false, err
}

// Next returns the next event, which the caller may modify and which is valid until the next call. It returns io.EOF
// at the end of a finished file, and ErrCaughtUp at the published end of the active one.
func (r *Reader) Next() ([]byte, error) {
	if err := r.fill(headerSize); err != nil {
		return nil, err
	}
	size := int64(binary.LittleEndian.Uint32(r.ahead[lengthOffset:]))
	switch {
	case size < headerSize:
		return nil, ErrBogus
	case size > int64(r.SizeMax):
		return nil, ErrTooLarge
	}
	if err := r.fill(int(size)); err != nil {
		return nil, err
	}
	event := r.ahead[:size:size]
	r.ahead, r.offset = r.ahead[size:], r.offset+size
	return event, nil
}

// fill reads until the n bytes that start at r.offset are in memory.
func (r *Reader) fill(n int) error {
	if len(r.ahead) >= n {
		return nil
	}
	if r.offset+int64(n) > r.limit {
		active, err := r.updateLimit()
		switch {
		case err != nil:
			return err
		case r.offset == r.limit && active:
			if len(r.buffer) > readAhead { // an idle reader does not keep the memory of a large event
				r.buffer, r.ahead = nil, nil
			}
			return ErrCaughtUp
		case r.offset == r.limit:
			return io.EOF
		case r.offset+int64(n) > r.limit:
			return ErrTruncated
		}
	}
	want := int(min(int64(max(n, readAhead)), r.limit-r.offset))
	if len(r.buffer) < want {
		r.buffer = make([]byte, max(want, readAhead))
	}
	have := copy(r.buffer, r.ahead)
	r.ahead = r.buffer[:have]
	if _, err := r.file.ReadAt(r.buffer[have:want], r.offset+int64(have)); errors.Is(err, io.EOF) {
		return ErrTruncated
	} else if err != nil {
		return err
	}
	r.ahead = r.buffer[:want]
	return nil
}

var closed = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// Changed returns a channel that is closed once Next may return something other than ErrCaughtUp.
func (r *Reader) Changed() <-chan struct{} {
	s := r.set
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.end != r.Position() || r.generation != s.generation {
		return closed
	}
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return s.changed
}

// Close releases the file, and allows it to be purged.
func (r *Reader) Close() {
	r.set.mu.Lock()
	delete(r.set.readers, r)
	r.set.mu.Unlock()
	if r.file != nil {
		r.file.Close()
		r.file = nil
	}
}
