package snapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/effectlog"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// scanner is the state of the goroutine that locates frames.
type scanner struct {
	header     Header // the file header, or what is known of a damaged one
	identity   uint64
	known      bool     // identity is valid
	trailer    *Trailer // a trailer found at an unexpected offset
	lost       bool     // no frame has been found since the last damage
	reportedAt int64    // offset of a trailer whose damage has been reported, or 0

	rest  []byte // the start of a frame, carried over from the previous span
	large *span  // holds a frame that is larger than a span
	have  int    // bytes of that frame collected so far

	number  uint64 // number of the next frame
	records uint64 // number of records before that frame
	sum     uint32

	frames, total, bytes uint64 // totals of the frames, records and record bytes found
}

// begin starts the scan after the file header. block holds the header's bytes.
func (c *scanner) begin(header Header, block []byte) {
	c.header = header
	c.sum = crc32.Update(0, castagnoli, block[8:12])
}

// setIdentity makes the scanner accept only frames with this identity. Until it is called, the scanner adopts the
// identity of the first frame that it finds.
func (c *scanner) setIdentity(identity uint64) { c.identity, c.known = identity, true }

// run finds the frames, span by span.
func (r *reader) run() {
	defer close(r.found)
	c := &r.scan
	c.rest = make([]byte, 0, r.carry)
	for i := 0; !r.stopped.Load(); i++ {
		s, ok := <-r.loaders[i%loaders].loaded
		if !ok {
			break
		}
		if c.large != nil {
			r.extend(s)
		}
		if n := len(c.rest); n > 0 {
			s.bytes = s.buffer[r.carry-n:][:n+len(s.bytes)]
			s.offset -= int64(n)
			copy(s.bytes, c.rest)
			c.rest = c.rest[:0]
		}
		r.keepRest(s, r.split(s))
		r.found <- s
	}
	for i := range r.loaders { // collect the spans of stopped loaders
		for s := range r.loaders[i].loaded {
			r.free <- s
		}
	}
}

// keepRest saves the start of a frame that does not end in s. `need` is the frame's full size.
func (r *reader) keepRest(s *span, need int) {
	c := &r.scan
	rest := s.bytes[s.size:]
	switch {
	case need == 0:
		return
	case need <= r.carry:
		c.rest = append(c.rest, rest...)
		return
	}
	c.large = <-r.large
	if len(c.large.buffer) < need {
		c.large.buffer = nil // lets the garbage collector free the old buffer first
		c.large.buffer = make([]byte, need)
	}
	c.large.offset = s.offset + int64(s.size)
	c.large.bytes = c.large.buffer[:need]
	c.have = copy(c.large.bytes, rest)
}

// extend appends the start of s to the large frame that is being collected.
func (r *reader) extend(s *span) {
	c := &r.scan
	n := copy(c.large.bytes[c.have:], s.bytes)
	c.have += n
	s.bytes = s.bytes[n:]
	s.offset += int64(n)
	if c.have == len(c.large.bytes) {
		r.split(c.large)
		r.found <- c.large
		c.large = nil
	}
}

// split finds the complete frames in s. If a partial frame follows them, it returns that frame's full size.
func (r *reader) split(s *span) (need int) {
	for s.size < len(s.bytes) {
		rest := s.bytes[s.size:]
		offset := s.offset + int64(s.size)
		f, err := parseFrame(rest)
		if err == nil && r.scan.known && f.identity != r.scan.identity || err == nil && offset+padded(int64(f.size)) > r.end {
			err = ErrFrame
		}
		if err != nil {
			if !r.recordDamage(s, offset, err) {
				return 0
			}
			s.size += dio.BlockSize
			continue
		}
		if need = int(padded(int64(f.size))); need > len(rest) {
			return need
		}
		if !r.place(s, &f, offset) {
			return 0
		}
		s.size += need
	}
	return 0
}

// recordDamage records damage where a frame was expected, and reports whether to search for the next frame.
func (r *reader) recordDamage(s *span, offset int64, err error) bool {
	if !r.scan.lost && offset != r.scan.reportedAt {
		s.damage = append(s.damage, r.at(offset, -1, err))
	}
	r.scan.lost = true
	return !r.ends(err)
}

// The method `ends` reports whether the damage described by err aborts Read, and if so stops the pipeline.
func (r *reader) ends(err error) bool {
	if r.options.Salvage != nil && !laterVersion(err) {
		return false
	}
	r.stopped.Store(true)
	return true
}

// place accepts a complete frame in s, and reports whether to continue. The scan continues if the frame is the expected
// one, or if salvage skips the gap.
func (r *reader) place(s *span, f *frame, offset int64) bool {
	c := &r.scan
	head := s.bytes[s.size:]
	if f.flags&frameTrailer != 0 {
		if t, err := parseTrailer(head[:padded(int64(f.size))]); err == nil && r.trailer == nil && c.trailer == nil {
			c.trailer = t
			return true
		}
		return r.recordDamage(s, offset, ErrFrame)
	}
	if due := f.number == c.number && f.first == c.records; !due && (!c.lost || f.number < c.number) {
		err := fmt.Errorf("%w: found frame %d, expected frame %d", ErrOrder, f.number, c.number)
		s.damage = append(s.damage, r.at(offset, -1, err))
		if r.ends(err) {
			return false
		}
	}
	c.lost = false
	c.setIdentity(f.identity)
	c.number, c.records = f.number+1, f.first+uint64(f.records)
	c.sum = addFrame(c.sum, head)
	c.frames++
	c.total += uint64(f.records)
	c.bytes += uint64(f.size)
	s.frames = append(s.frames, Frame{
		Offset: offset, Number: f.number, First: f.first, Records: int(f.records), Bytes: int(f.size), sum: f.sum, at: s.size,
	})
	return true
}

// runChecks verifies spans until there are no more.
func (r *reader) runChecks() {
	for s := range r.found {
		for i := range s.frames {
			if r.stopped.Load() {
				break
			}
			r.check(s, &s.frames[i])
		}
		r.checked <- s
	}
	close(r.checked)
}

// check verifies each record of a frame, the frame's checksum, and the padding.
func (r *reader) check(s *span, f *Frame) {
	body := s.bytes[f.at+frameHead:][:f.Bytes]
	at, from, count, begin := 0, 0, 0, 0 // offset and index of the current record and of the batch's first record
	for count < f.Records {
		_, n, err := record.Parse(body[at:])
		if err == nil {
			at += n
			count++
			continue
		}
		f.Damage = append(f.Damage, r.at(f.Offset+frameHead+int64(at), int(f.First)+count, err))
		f.batch(body, from, at, count-begin, begin)
		n = skip(body[at:], count+1 == f.Records)
		if n == 0 || r.options.Salvage == nil {
			return
		}
		at += n
		count++
		from, begin = at, count
	}
	f.batch(body, from, at, count-begin, begin)
	switch {
	case at < len(body):
		f.Damage = append(f.Damage, r.at(f.Offset+frameHead+int64(at), int(f.First)+count, record.ErrDamaged))
	case len(f.Damage) == 0 && crc32.Checksum(body, castagnoli) != f.sum || !zero(s.bytes[f.at+frameHead+at:][:padded(int64(at))-frameHead-int64(at)]):
		f.Damage = append(f.Damage, r.at(f.Offset, -1, ErrFrame))
	}
}

// batch adds a Batch of `count` records, which occupy body[from:to]. `first` is the index of the batch's first record
// in the frame.
func (f *Frame) batch(body []byte, from, to, count, first int) {
	if count > 0 {
		f.Batches = append(f.Batches, Batch{
			Records: body[from:to], Count: count, First: f.First + uint64(first), Offset: f.Offset + frameHead + int64(from),
		})
	}
}

// skip returns the length of the damaged record at the start of src, if that length is plausible, and otherwise 0. It
// is plausible if a valid record follows, or if this is the last record and it ends where src ends.
func skip(src []byte, last bool) (n int) {
	if len(src) < 8 {
		return 0
	}
	size := int64(binary.LittleEndian.Uint32(src[4:]))
	if size < 8 || size > int64(len(src)) {
		return 0
	}
	if size == int64(len(src)) && last {
		return int(size)
	}
	if _, n, _ := record.Parse(src[size:]); n == 0 {
		return 0
	}
	return int(size)
}

// laterVersion reports whether err is caused by a later version's format rather than by damage.
func laterVersion(err error) bool {
	return errors.Is(err, ErrVersion) || errors.Is(err, effectlog.ErrVersion)
}
