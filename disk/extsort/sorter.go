package extsort

import (
	"cmp"
	"encoding/binary"
	"io"
	"slices"
)

// A File is a temporary file that disappears when it is closed.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

// Options configure a Sorter.
type Options struct {
	Memory     int // bytes
	CreateFile func() (File, error)
	// Order compares the values of the leading fields; NULL sorts first. If Order is empty, tuples stay in insertion
	// order.
	Order []func(a, b []byte) int
	// Abbreviate, if not nil, maps a tuple to a number in a way that preserves the sort order, although different
	// tuples may get the same number. Most comparisons then need only the numbers.
	Abbreviate func(tuple [][]byte) uint64
}

// A Sorter accepts tuples through Add, and then returns them once through Next. It is not safe for concurrent use.
type Sorter struct {
	o       Options
	arena   []byte // the encoded tuples in memory
	entries []entry
	scratch []entry // for the radix sort
	count   int64
	longest int // length of the longest encoded tuple

	file   File
	size   int64 // of the file
	runs   []run
	last   []byte // the last tuple of the last run
	output []byte // the write buffer

	reading bool
	at      int     // the next entry, if there is no file
	merge   *merger // nil: there is no file
	tuple   [][]byte
}

// An entry locates a tuple in the arena.
type entry struct {
	abbreviation uint64
	offset       int
}

// entryBytes is the memory of an entry and of its copy during the sort.
const entryBytes = 32

// A run is a sorted section of the file.
type run struct{ from, to int64 }

// New returns an empty Sorter.
func New(o Options) *Sorter { return &Sorter{o: o} }

// Len returns the number of tuples that were added.
func (s *Sorter) Len() int64 { return s.count }

// Add stores a copy of a tuple. A nil field means NULL.
func (s *Sorter) Add(tuple [][]byte) error {
	size := 0
	for _, v := range tuple {
		size += uvarintLen(len(v)+1) + len(v)
	}
	whole := uvarintLen(size) + size
	if len(s.entries) > 0 && len(s.arena)+whole+entryBytes*len(s.entries) > s.o.Memory {
		if err := s.writeRun(); err != nil {
			return err
		}
	}
	if need := len(s.arena) + whole; need > cap(s.arena) { // append would grow the slice by a quarter, which could exceed the limit
		s.arena = append(make([]byte, 0, max(need, min(4*need, s.o.Memory))), s.arena...)
	}
	e := entry{offset: len(s.arena)}
	if s.o.Abbreviate != nil {
		e.abbreviation = s.o.Abbreviate(tuple)
	}
	b := binary.AppendUvarint(s.arena, uint64(size))
	for _, v := range tuple {
		if v == nil {
			b = append(b, 0)
		} else {
			b = append(binary.AppendUvarint(b, uint64(len(v)+1)), v...)
		}
	}
	s.arena, s.entries, s.longest = b, append(s.entries, e), max(s.longest, whole)
	s.count++
	return nil
}

func uvarintLen(n int) (size int) {
	for size = 1; n >= 0x80; n >>= 7 {
		size++
	}
	return size
}

// cutTuple returns the fields of the first encoded tuple in b, and that tuple's total length.
func cutTuple(b []byte) (fields []byte, whole int) {
	size, n := binary.Uvarint(b)
	return b[n : n+int(size)], n + int(size)
}

// cutField splits the first field off a sequence of encoded fields.
func cutField(b []byte) (value, rest []byte) {
	size, n := uint64(b[0]), 1
	if size >= 0x80 {
		size, n = binary.Uvarint(b)
	}
	if size == 0 {
		return nil, b[1:]
	}
	end := n + int(size) - 1
	return b[n:end:end], b[end:]
}

func appendFields(tuple [][]byte, fields []byte) [][]byte {
	for len(fields) > 0 {
		var value []byte
		value, fields = cutField(fields)
		tuple = append(tuple, value)
	}
	return tuple
}

// compare orders two tuples by their encoded fields.
func (s *Sorter) compare(a, b []byte) int {
	for _, order := range s.o.Order {
		var x, y []byte
		x, a = cutField(a)
		y, b = cutField(b)
		switch {
		case x != nil && y != nil:
			if c := order(x, y); c != 0 {
				return c
			}
		case x != nil:
			return 1
		case y != nil:
			return -1
		}
	}
	return 0
}

func (s *Sorter) compareEntries(a, b entry) int {
	x, _ := cutTuple(s.arena[a.offset:])
	y, _ := cutTuple(s.arena[b.offset:])
	if c := s.compare(x, y); c != 0 {
		return c
	}
	return cmp.Compare(a.offset, b.offset)
}

// sort orders the entries: first by their abbreviations, and then by their tuples where the abbreviations are equal.
func (s *Sorter) sort() {
	if len(s.o.Order) == 0 {
		return
	}
	s.sortAbbreviations()
	for rest := s.entries; len(rest) > 1; {
		n := 1
		for n < len(rest) && rest[n].abbreviation == rest[0].abbreviation {
			n++
		}
		if n > 1 && !slices.IsSortedFunc(rest[:n], s.compareEntries) {
			slices.SortFunc(rest[:n], s.compareEntries)
		}
		rest = rest[n:]
	}
}

// sortAbbreviations is an LSD radix sort that skips the bytes in which no two entries differ.
func (s *Sorter) sortAbbreviations() {
	differing, sorted := uint64(0), true
	for i := 1; i < len(s.entries); i++ {
		a, b := s.entries[i-1].abbreviation, s.entries[i].abbreviation
		differing, sorted = differing|(a^b), sorted && a <= b
	}
	if sorted {
		return
	}
	s.scratch = slices.Grow(s.scratch[:0], len(s.entries))[:len(s.entries)]
	for shift := 0; shift < 64; shift += 8 {
		if byte(differing>>shift) == 0 {
			continue
		}
		var next [256]int
		for _, e := range s.entries {
			next[byte(e.abbreviation>>shift)]++
		}
		total := 0
		for digit, n := range next {
			next[digit], total = total, total+n
		}
		for _, e := range s.entries {
			digit := byte(e.abbreviation >> shift)
			s.scratch[next[digit]] = e
			next[digit]++
		}
		s.entries, s.scratch = s.scratch, s.entries
	}
}

// writeRun moves the tuples in memory to the file.
func (s *Sorter) writeRun() (err error) {
	if s.file == nil {
		file, err := s.o.CreateFile()
		if err != nil {
			return err
		}
		s.file = file
	}
	s.sort()
	first, _ := cutTuple(s.arena[s.entries[0].offset:])
	if len(s.runs) == 0 || s.compare(s.last, first) > 0 {
		s.runs = append(s.runs, run{from: s.size})
	}
	var fields []byte
	for _, e := range s.entries {
		whole := 0
		fields, whole = cutTuple(s.arena[e.offset:])
		if err = s.write(s.arena[e.offset : e.offset+whole]); err != nil {
			return err
		}
	}
	if len(s.o.Order) > 0 {
		s.last = append(s.last[:0], fields...)
	}
	err = s.flush()
	s.runs[len(s.runs)-1].to = s.size
	s.arena, s.entries = s.arena[:0], s.entries[:0]
	return err
}

// bufferBytes is the size of the write buffer and of each run's read buffer.
const bufferBytes = 64 << 10

// write appends to the file through the buffer.
func (s *Sorter) write(b []byte) error {
	if s.output == nil {
		s.output = make([]byte, 0, bufferBytes)
	}
	for len(b) > 0 {
		n := min(len(b), bufferBytes-len(s.output))
		if s.output, b = append(s.output, b[:n]...), b[n:]; len(s.output) == bufferBytes {
			if err := s.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Sorter) flush() error {
	_, err := s.file.WriteAt(s.output, s.size)
	s.size += int64(len(s.output))
	s.output = s.output[:0]
	return err
}

// Next returns the next tuple, or nil after the last tuple. The tuple is valid until the next call. Add must not be
// called after Next.
func (s *Sorter) Next() (tuple [][]byte, err error) {
	if !s.reading {
		s.reading = true
		if err = s.beginReading(); err != nil {
			return nil, err
		}
	}
	var fields []byte
	switch {
	case s.merge != nil:
		r, err := s.merge.next()
		if r == nil {
			return nil, err
		}
		fields = r.fields
	case s.at == len(s.entries):
		return nil, nil
	default:
		fields, _ = cutTuple(s.arena[s.entries[s.at].offset:])
		s.at++
	}
	s.tuple = appendFields(s.tuple[:0], fields)
	return s.tuple, nil
}

// beginReading sorts the tuples in memory, or merges runs until one pass can read them all.
func (s *Sorter) beginReading() (err error) {
	if s.file == nil {
		s.sort()
		s.scratch = nil
		return nil
	}
	if err = s.writeRun(); err != nil {
		return err
	}
	s.arena, s.entries, s.scratch, s.last = nil, nil, nil, nil
	width := max(2, s.o.Memory/max(bufferBytes, s.longest))
	for len(s.runs) > width {
		var longer []run
		for some := range slices.Chunk(s.runs, width) {
			joined, err := s.mergeRuns(some)
			if err != nil {
				return err
			}
			longer = append(longer, joined)
		}
		s.runs = longer
	}
	s.merge, err = s.newMerger(s.runs)
	return err
}

// mergeRuns merges several runs into one, and appends the result to the file.
func (s *Sorter) mergeRuns(runs []run) (run, error) {
	if len(runs) == 1 {
		return runs[0], nil
	}
	from := s.size
	m, err := s.newMerger(runs)
	for err == nil {
		var r *runReader
		if r, err = m.next(); r == nil {
			break
		}
		err = s.write(r.encoded)
	}
	if err == nil {
		err = s.flush()
	}
	return run{from, s.size}, err
}

// Close releases the memory and the file. It may be called again.
func (s *Sorter) Close() {
	if s.file != nil {
		s.file.Close() // nothing will be read from it
	}
	*s = Sorter{o: s.o, reading: true}
}
