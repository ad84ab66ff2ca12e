package snapshot

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/dio"
)

// A Batch is a run of valid records.
type Batch struct {
	Records []byte // consecutive verified records, ready for record.ParseChecked
	Count   int
	First   uint64 // number of earlier records in the file
	Offset  int64  // file offset of the first record
}

// ReadOptions configures Read.
type ReadOptions struct {
	// Progress receives the number of bytes read so far and the total, on Read's goroutine.
	Progress func(done, total int64)
	// Salvage is called on Read's goroutine for each damaged place. If Salvage is nil, Read stops at the first damage.
	// Otherwise all valid records are visited, some possibly twice.
	Salvage func(*DamageError)

	header func(*Header) // set by Inspect
}

const (
	// spanBytes is the size of one read, which is large enough to keep a disk busy.
	spanBytes = 4 << 20
	// carryBytes is the space for a frame of the usual size that crosses two spans.
	carryBytes = stageBytes
	// loaders is the number of concurrent reads. While one loader waits for a processor that the checker keeps busy,
	// the disk works for the other.
	loaders = 2
	// spans counts the spans being read, the one being scanned, the one being checked and the one being visited.
	spans = loaders + 3
)

// Read visits the records of the named snapshot in batches, in the order of the file, on which the parts of a
// container depend. It calls visit on the caller's goroutine, and a Batch is valid until visit returns. Batches are visited before the whole file has been
// verified, so they form a snapshot only if Read returns no error. Corruption is returned as a *DamageError. If salvage
// finds the trailer damaged, the returned Trailer has no Seqs or End, and counts what was visited.
func Read(disk dio.FS, name string, options ReadOptions, visit func(*Batch) error) (*Trailer, error) {
	return read(disk, name, options, func(f *Frame) error {
		for i := range f.Batches {
			if err := visit(&f.Batches[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

// An Inspector receives the content of a file in order, except that damage to the trailer comes first. The arguments
// are valid only until the callback returns.
type Inspector struct {
	Header func(*Header) // not called for a damaged header
	Frame  func(*Frame)
	Damage func(*DamageError) // damage within a frame is reported before the frame
}

// Inspect scans a file and continues past damage. It changes nothing. If the file has no valid trailer, the returned
// Trailer has no Seqs and counts what was found.
func Inspect(disk dio.FS, name string, visit *Inspector) (*Trailer, error) {
	options := ReadOptions{Salvage: visit.Damage, header: visit.Header}
	return read(disk, name, options, func(f *Frame) error {
		visit.Frame(f)
		return nil
	})
}

// A Frame describes a frame as it was found in the file.
type Frame struct {
	Offset  int64
	Number  uint64         // frame number
	First   uint64         // number of earlier records in the file
	Records int            // the count in its header
	Bytes   int            // total size of its records
	Batches []Batch        // its valid records; a single batch unless there is damage
	Damage  []*DamageError // damage within the frame

	sum uint32
	at  int // offset of its header in the span
}

// A span is a part of the file in memory, with the frames that it contains completely.
type span struct {
	buffer []byte // carryBytes+spanBytes long, or the size of one large frame
	bytes  []byte // the part of buffer in use
	offset int64  // file offset of bytes
	size   int    // bytes up to the start of the next span's first frame
	large  bool   // the span holds a single frame larger than carryBytes
	frames []Frame
	damage []*DamageError // damage between frames
}

// loader is a goroutine that reads spans. A loader cannot run ahead of the others, because the pipeline would deadlock
// if it took all the spans.
type loader struct {
	loaded chan *span // unbuffered
	err    error      // the I/O error, valid once loaded is closed
}

// reader reads one file through a pipeline. The loaders read spans, the scanner finds the frames, the checker verifies
// them, and the caller's goroutine visits them and recycles the spans. Each stage exits after the last span.
type reader struct {
	file    dio.File
	name    string
	options ReadOptions
	visit   func(*Frame) error
	end     int64 // file offset at which the frames end
	trailer *Trailer
	damaged bool // some damage was reported
	done    int64
	size    int64
	carry   int // space at the start of a span's buffer for a partial frame

	free    chan *span // idle spans; this channel and the next two have room for all spans
	found   chan *span
	checked chan *span
	large   chan *span // the span for large frames
	loaders [loaders]loader
	stopped atomic.Bool // the rest need not be read

	scan scanner
}

func read(disk dio.FS, name string, options ReadOptions, visit func(*Frame) error) (*Trailer, error) {
	f, err := disk.Open(name, dio.Direct|dio.ReadOnly)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r := &reader{file: f, name: name, options: options, visit: visit}
	if err := r.readEnds(); err != nil {
		return nil, err
	}
	r.start()
	for s := range r.checked {
		if err == nil {
			if err = r.take(s); err != nil {
				r.stopped.Store(true)
			}
		}
		r.release(s)
	}
	for i := range r.loaders {
		if err == nil {
			err = r.loaders[i].err
		}
	}
	if err == nil {
		err = r.compare()
	}
	if err != nil {
		return nil, err
	}
	return r.trailer, nil
}

// ReadEnds returns the named snapshot's trailer (which includes the header) and file size. It reads no records.
// Corruption is returned as a *DamageError.
func ReadEnds(disk dio.FS, name string) (t *Trailer, size int64, err error) {
	f, err := disk.Open(name, dio.Direct|dio.ReadOnly)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	r := &reader{file: f, name: name}
	if err := r.readEnds(); err != nil {
		return nil, 0, err
	}
	return r.trailer, r.size, nil
}

// readEnds reads the file's header and trailer.
func (r *reader) readEnds() (err error) {
	if r.size, err = r.file.Size(); err != nil {
		return err
	}
	r.end = r.size &^ (dio.BlockSize - 1)
	block := dio.Aligned(dio.BlockSize)
	header, err := readHeader(r.file, r.name, block)
	var damage *DamageError
	if err != nil && !errors.As(err, &damage) {
		err = r.at(0, -1, err)
	}
	if err := r.report(err); err != nil {
		return err
	}
	whole := !r.damaged
	if whole && r.options.header != nil {
		r.options.header(&header)
	}
	offset := max(r.size-trailerBytes, 0)
	t, err := r.readTrailer(offset)
	if err == nil {
		r.end = offset
		r.trailer = t
		t.Logged = header.Logged // the trailer does not repeat it
		if whole && t.Header != header {
			err = fmt.Errorf("%w: the trailer belongs to another file", ErrTrailer)
		}
	}
	if err != nil {
		r.scan.reportedAt = offset
		if err := r.report(r.at(offset, -1, err)); err != nil {
			return err
		}
	}
	r.scan.begin(header, block)
	switch {
	case whole && r.trailer != nil && t.Identity != header.Identity: // the frames will show which identity is right
	case whole:
		r.scan.setIdentity(header.Identity)
	case r.trailer != nil:
		r.scan.setIdentity(t.Identity)
	}
	r.done = dio.BlockSize + r.size - r.end
	return nil
}

// readTrailer reads the trailer at offset, which is where the trailer starts if the file is complete.
func (r *reader) readTrailer(offset int64) (*Trailer, error) {
	if r.size%dio.BlockSize != 0 || offset < dio.BlockSize {
		return nil, fmt.Errorf("%w: the file is truncated", ErrTrailer)
	}
	b := dio.Aligned(trailerBytes)
	if _, err := r.file.ReadAt(b, offset); err != nil {
		return nil, err
	}
	return parseTrailer(b)
}

// start starts the goroutines.
func (r *reader) start() {
	r.free = make(chan *span, spans)
	r.found = make(chan *span, spans+1)
	r.checked = make(chan *span, spans+1)
	r.large = make(chan *span, 1)
	r.large <- &span{large: true}
	bytes := int(min(max(r.end-dio.BlockSize, 0), spanBytes+1))
	if bytes > spanBytes { // frames may cross spans
		r.carry = carryBytes
		bytes = carryBytes + spanBytes
	}
	for range spans {
		r.free <- &span{buffer: dio.Aligned(bytes)}
	}
	for i := range r.loaders {
		r.loaders[i].loaded = make(chan *span)
		go r.load(i)
	}
	go r.run()
	go r.runChecks()
}

// release returns a span to the loaders.
func (r *reader) release(s *span) {
	*s = span{buffer: s.buffer, large: s.large, frames: s.frames[:0]}
	if s.large {
		r.large <- s
	} else {
		r.free <- s
	}
}

// take reports the damage in a span and visits its frames.
func (r *reader) take(s *span) error {
	for _, damage := range s.damage {
		if err := r.report(damage); err != nil {
			return err
		}
	}
	for i := range s.frames {
		for _, damage := range s.frames[i].Damage {
			if err := r.report(damage); err != nil {
				return err
			}
		}
		if err := r.visit(&s.frames[i]); err != nil {
			return err
		}
	}
	r.done += int64(s.size)
	if r.options.Progress != nil {
		r.options.Progress(min(r.done, r.size), r.size)
	}
	return nil
}

// compare checks that the trailer matches the data that was read. If the file has no matching trailer, compare
// substitutes one that describes what was found.
func (r *reader) compare() error {
	s := &r.scan
	if r.trailer == nil || s.known && r.trailer.Identity != s.identity {
		if r.trailer = s.trailer; r.trailer == nil {
			r.trailer = &Trailer{Header: s.header, Frames: s.frames, Records: s.total, Bytes: s.bytes}
		}
		return nil
	}
	if t := r.trailer; !r.damaged && (t.Frames != s.number || t.Records != s.records || t.Bytes != s.bytes || t.sum != s.sum) {
		return r.report(r.at(r.end, -1, fmt.Errorf("%w: found %d frames, expected %d", ErrOrder, s.number, t.Frames)))
	}
	return nil
}

func (r *reader) at(offset int64, record int, err error) *DamageError {
	return &DamageError{File: r.name, Offset: offset, Record: record, Err: err}
}

// report returns err. When salvaging, it passes damage to Salvage and returns nil instead.
func (r *reader) report(err error) error {
	var damage *DamageError
	if err == nil || r.options.Salvage == nil || !errors.As(err, &damage) || laterVersion(err) {
		return err
	}
	r.damaged = true
	r.options.Salvage(damage)
	return nil
}

// load reads span i, then span i+loaders, and so on.
func (r *reader) load(i int) {
	l := &r.loaders[i]
	defer close(l.loaded)
	for offset := dio.BlockSize + int64(i)*spanBytes; offset < r.end && !r.stopped.Load(); offset += loaders * spanBytes {
		s := <-r.free
		n := int(min(spanBytes, r.end-offset))
		s.offset = offset
		s.bytes = s.buffer[r.carry:][:n]
		if l.err = r.read(s, s.bytes, offset); l.err != nil {
			r.stopped.Store(true)
			return
		}
		l.loaded <- s
	}
}

// read fills b from offset. When salvaging, it zeroes unreadable blocks and records them as damage.
func (r *reader) read(s *span, b []byte, offset int64) error {
	n, err := r.file.ReadAt(b, offset)
	switch {
	case n == len(b):
		return nil
	case err == io.EOF:
		return fmt.Errorf("%s: %w", r.name, io.ErrUnexpectedEOF)
	case r.options.Salvage == nil:
		return err
	}
	for at := 0; at < len(b); at += dio.BlockSize {
		block := b[at:][:dio.BlockSize]
		if n, err := r.file.ReadAt(block, offset+int64(at)); n < len(block) {
			clear(block)
			s.damage = append(s.damage, r.at(offset+int64(at), -1, err))
		}
	}
	return nil
}
