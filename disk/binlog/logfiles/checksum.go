package logfiles

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path"
	"sort"

	"github.com/pandabeardb/panda/disk/dio"
)

const (
	recordSize      = 8 + 8 + 4 + 4
	irreversibleBit = 1 << 63 // set in a record's end offset
	holeBit         = 1 << 62 // set in a record's end offset
	syncedBit       = 1 << 61 // set in a record's end offset
	sectorSize      = 512

	// The in-use flag is cleared when a file is closed, so checksums treat it as zero.
	inUseOffset = int64(len(magic) + 17)
	inUseFlag   = 1
)

// ErrChecksum means that a log file has changed since it was written.
var ErrChecksum = errors.New("the checksum is wrong")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ChecksumPath returns the path of a log file's checksums. Patterns such as base.0* do not match it.
func ChecksumPath(file string) string {
	number := len(file) - max(len(path.Ext(file))-1, 0)
	return file[:number] + "crc-" + file[number:]
}

// A record is the checksum of a range of a log file.
type record struct {
	start, end   int64
	sum          uint32
	irreversible bool // see Set.MarkIrreversible
	hole         bool // recovery computed the checksum, and the range may have lost a sector; see hasHole
	synced       bool // see Set.PromiseSyncs
}

// hasHole reports whether a range of a log overlaps a sector that has only zeros. A power failure leaves such sectors if
// the disk has stored later writes first. Without a checksum, they cannot be distinguished from zeros that a client has
// stored.
func hasHole(log io.ReaderAt, start, end int64) (bool, error) {
	var sector, zeros [sectorSize]byte
	for at := start - start%sectorSize; at < end; at += sectorSize {
		if n, err := log.ReadAt(sector[:], at); n < sectorSize && errors.Is(err, io.EOF) {
			break
		} else if n < sectorSize {
			return false, err
		} else if sector == zeros {
			return true, nil
		}
	}
	return false, nil
}

func holeError(start, end int64) error {
	return fmt.Errorf("a crash may have replaced bytes between offsets %d and %d with zeros: %w or was lost", start, end, ErrChecksum)
}

// add extends the range with the bytes that follow it.
func (r *record) add(data []byte) {
	at := inUseOffset - r.end
	if r.end += int64(len(data)); at >= 0 && at < int64(len(data)) {
		r.sum = crc32.Update(r.sum, castagnoli, append(data[:at:at], data[at]&^inUseFlag))
		data = data[at+1:]
	}
	r.sum = crc32.Update(r.sum, castagnoli, data)
}

// readTo extends the range up to an offset. It returns io.EOF if the log ends earlier.
func (r *record) readTo(end int64, log *bufio.Reader) error {
	for r.end < end {
		data, err := log.Peek(int(min(end-r.end, int64(log.Size()))))
		if err != nil {
			return err
		}
		r.add(data)
		log.Discard(len(data))
	}
	return nil
}

func (r *record) encode(b *[recordSize]byte) {
	end := uint64(r.end)
	if r.irreversible {
		end |= irreversibleBit
	}
	if r.hole {
		end |= holeBit
	}
	if r.synced {
		end |= syncedBit
	}
	binary.LittleEndian.PutUint64(b[0:], uint64(r.start))
	binary.LittleEndian.PutUint64(b[8:], end)
	binary.LittleEndian.PutUint32(b[16:], r.sum)
	binary.LittleEndian.PutUint32(b[20:], crc32.Checksum(b[:20], castagnoli))
}

// parseRecord returns the zero record, which covers nothing, if the bytes are damaged.
func parseRecord(b []byte) record {
	if binary.LittleEndian.Uint32(b[20:]) != crc32.Checksum(b[:20], castagnoli) {
		return record{}
	}
	end := binary.LittleEndian.Uint64(b[8:])
	r := record{int64(binary.LittleEndian.Uint64(b)), int64(end &^ (irreversibleBit | holeBit | syncedBit)), binary.LittleEndian.Uint32(b[16:]),
		end&irreversibleBit != 0, end&holeBit != 0, end&syncedBit != 0}
	if r.start < 0 || r.start > r.end {
		return record{}
	}
	return r
}

// A Verifier compares a log file with the checksums that it had when the Verifier was opened.
type Verifier struct {
	Skipped bool // Verify has skipped some bytes before End, because their record is missing or damaged

	log, sums dio.File
	sumsSize  int64
	count     int   // number of records
	end       int64 // end offset of the last record
	failed    error // the first I/O error

	page      []byte // cached records
	pageStart int    // index of the first cached record
	in        *bufio.Reader
	inOffset  int64 // the position of v.in in the log

	next    int   // the record that Verify examines next
	reached int64 // Verify has nothing to do before this offset
}

// OpenVerifier opens a log file and its checksums. The checksums may be missing.
func OpenVerifier(folder dio.FS, name string) (_ *Verifier, err error) {
	v := &Verifier{in: bufio.NewReaderSize(nil, readAhead), inOffset: -1}
	if v.log, err = folder.Open(name, dio.ReadOnly); err != nil {
		return nil, err
	}
	sums, err := folder.Open(ChecksumPath(name), dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return v, nil
	} else if err != nil {
		return nil, errors.Join(fmt.Errorf("%w; fix this error, or remove the checksum file to use the log without verification", err), v.log.Close())
	}
	size, err := sums.Size()
	v.sums, v.sumsSize, v.count, v.failed = sums, size, int(size/recordSize), err
	if v.dropAfter(1<<63 - 1); v.isStale() {
		v.count, v.end = 0, 0
	}
	if v.failed != nil {
		v.Close()
		return nil, v.failed
	}
	return v, nil
}

// NewVerifier returns a Verifier for a file that the index lists.
func (s *Set) NewVerifier(name string) (*Verifier, error) {
	folder, name, err := s.locateIndexed(name)
	if err != nil {
		return nil, err
	}
	return OpenVerifier(folder, name)
}

// isStale reports whether the checksums belong to an earlier file of the same name, which a server without checksums
// has replaced. In that case no checksum matches. Damage would look the same only if it affected all sampled records
// but not the magic number.
func (v *Verifier) isStale() bool {
	for _, i := range [...]int{0, 1, v.count / 2, v.count - 1} {
		if r := v.record(i); r.end > 0 && v.compare(r) == nil {
			return false
		}
	}
	return true
}

// record returns the i-th record, or the zero record if that record is missing or damaged.
func (v *Verifier) record(i int) record {
	const pageRecords = 256
	if i < 0 || i >= v.count || v.failed != nil {
		return record{}
	}
	if start := i - i%pageRecords; v.page == nil || start != v.pageStart {
		v.page, v.pageStart = append(v.page[:0], make([]byte, pageRecords*recordSize)...), start
		if _, err := v.sums.ReadAt(v.page, int64(start)*recordSize); !errors.Is(err, io.EOF) {
			v.failed = err
		}
	}
	return parseRecord(v.page[(i-v.pageStart)*recordSize:])
}

// dropAfter forgets the records that end after an offset, and reports whether any was irreversible.
func (v *Verifier) dropAfter(offset int64) (irreversible bool) {
	for v.end = 0; v.count > 0; v.count-- {
		r := v.record(v.count - 1)
		if r.end > 0 && r.end <= offset {
			v.end = r.end
			break
		}
		irreversible = irreversible || r.irreversible
	}
	return irreversible
}

// compare checks a record's checksum against the log. It returns io.EOF if the log lacks a part of the record's range.
func (v *Verifier) compare(want record) error {
	if v.inOffset != want.start {
		v.in.Reset(io.NewSectionReader(v.log, want.start, v.end-want.start))
	}
	have := record{start: want.start, end: want.start}
	err := have.readTo(want.end, v.in)
	switch v.inOffset = have.end; {
	case err == nil && have.sum != want.sum:
		return fmt.Errorf("the events between offsets %d and %d are damaged: %w", want.start, want.end, ErrChecksum)
	case err != nil && !errors.Is(err, io.EOF):
		v.failed = err
	}
	return err
}

// Verify checks the records that overlap a range of the log, and returns ErrChecksum for a mismatch. Ranges must be
// passed in ascending order. Verify accepts bytes that have no intact record, unless they precede End and may have lost
// a sector. It also accepts a record whose range extends past the end of the log.
func (v *Verifier) Verify(start, end uint64) error {
	if int64(start) > v.reached && v.next < v.count {
		v.next = sort.Search(v.count, func(i int) bool { r := v.record(i); return r.end == 0 || r.end > int64(start) })
	}
	for v.reached < int64(end) && v.next < v.count {
		r := v.record(v.next)
		if from := max(v.reached, int64(start)); r.start > from {
			v.Skipped, v.reached = true, min(r.start, int64(end))
			if !r.synced {
				if err := v.findHole(from, v.reached); err != nil {
					return err
				}
			}
		}
		if r.start >= int64(end) {
			break
		} else if v.next++; r.end > int64(start) {
			v.reached = r.end
			if err := v.compare(r); errors.Is(err, ErrChecksum) {
				return err
			} else if r.hole {
				return holeError(r.start, r.end)
			}
		}
	}
	return v.failed
}

// VerifyTail returns ErrChecksum if the part of a range after End may have lost a sector. It is for the files of a server
// that has crashed and has not recovered yet. A log without a checksum file passes.
func (v *Verifier) VerifyTail(start, end uint64) error {
	if v.sums == nil || int64(end) <= v.end {
		return nil
	}
	return v.findHole(max(int64(start), v.end), int64(end))
}

func (v *Verifier) findHole(start, end int64) error {
	found, err := hasHole(v.log, start, end)
	if found {
		return holeError(start, end)
	}
	return err
}

// End returns the offset up to which the file has checksums. The server had published the file at least that far.
func (v *Verifier) End() uint64 { return uint64(v.end) }

// HasGrown reports whether a server has added checksums since the Verifier was opened.
func (v *Verifier) HasGrown() bool {
	if v.sums == nil {
		return false
	}
	size, err := v.sums.Size()
	return err == nil && size > v.sumsSize
}

// Close closes the files. v may be nil.
func (v *Verifier) Close() {
	if v == nil {
		return
	}
	if v.log.Close(); v.sums != nil {
		v.sums.Close()
	}
}

// HadIrreversible reports whether events after an offset of a file were published with MarkIrreversible.
func (s *Set) HadIrreversible(name string, offset uint64) (bool, error) {
	v, err := s.NewVerifier(name)
	if err != nil {
		return false, err
	}
	defer v.Close()
	had := v.dropAfter(int64(offset))
	return had, v.failed
}
