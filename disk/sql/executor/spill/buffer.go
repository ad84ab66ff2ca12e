package spill

import (
	"bufio"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"syscall"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A Space is the memory and the temporary directory that a statement may use.
type Space struct {
	Dir    string  // for temporary files
	Memory int     // bytes of rows in memory
	Files  *uint32 // counts the files that were created; may be nil
}

// NewSpace returns a Space with the memory that a session's settings allow, or with less if the server is short of
// memory.
func NewSpace(dir string, memory int) Space {
	const share = 16
	if available := memlimit.Available(); available > 0 {
		memory = int(min(int64(memory), available/share))
	}
	return Space{Dir: dir, Memory: memory}
}

// A Buffer stores rows in memory and spills them to a temporary file. If it is given a sort order, it performs an
// external merge sort.
type Buffer struct {
	space    Space
	order    func(a, b []values.Value) int
	rows     [][]values.Value // in memory
	bytes    int              // size of the rows in memory
	count    int
	arena    []byte         // backing memory for strings
	rowArena []values.Value // backing memory for rows
	block    *Block         // see UseBlock; may be nil
	retained int            // total number of values copied into memory
	meter    memlimit.Meter
	file     *os.File
	runs     []run

	top    int            // see KeepTop; 0: all rows are kept
	cutoff []values.Value // the N-th row in sort order, as of the latest trim
	sorted bool           // the rows in memory are in order
}

// A run is a sorted section of the file.
type run struct{ from, to int64 }

// NewBuffer returns a Buffer whose rows are read in the given order, or in insertion order if order is nil.
func NewBuffer(space Space, order func(a, b []values.Value) int) *Buffer {
	return &Buffer{space: space, order: order}
}

const (
	valueBytes = 48 // memory of a value, without its string
	rowBytes   = 24

	rowsPerAllocation = 32 // rows whose memory is allocated together
)

// Len returns the number of rows.
func (r *Buffer) Len() int { return r.count }

// Add stores a copy of a row.
func (r *Buffer) Add(row []values.Value) error {
	for i := range row {
		if !r.meter.Add(valueBytes + len(row[i].Bytes())) {
			return errNoMemory()
		}
	}
	r.retain(row)
	r.count++
	r.sorted = false
	if r.top > 0 && len(r.rows) >= 2*r.top+trimSlackRows {
		r.trim()
	}
	if r.bytes > r.space.Memory {
		return r.writeRun()
	}
	return nil
}

// retain appends a copy of a row to those in memory.
func (r *Buffer) retain(row []values.Value) {
	if cap(r.rowArena)-len(r.rowArena) < len(row) {
		r.rowArena = make([]values.Value, 0, len(row)*min(len(r.rows)+1, rowsPerAllocation))
	}
	at := len(r.rowArena)
	r.rowArena = r.rowArena[:at+len(row)]
	kept := slices.Clip(r.rowArena[at:])
	for i := range row {
		kept[i], r.arena = row[i].Retain(r.arena)
		r.bytes += valueBytes + len(row[i].Bytes())
	}
	r.bytes, r.retained = r.bytes+rowBytes, r.retained+max(len(row), 1)
	r.rows = append(r.rows, kept)
}

// KeepTop makes the buffer a top-N sort: only the first n rows in sort order are certain to be kept.
func (r *Buffer) KeepTop(n int) *Buffer {
	r.top = n
	return r
}

// Rejects reports whether a row that begins with these sort keys cannot be among the top rows.
func (r *Buffer) Rejects(keys []values.Value) bool {
	return r.cutoff != nil && r.order(keys, r.cutoff) >= 0
}

// trimSlackRows delays trimming. The buffer is trimmed to N rows only when it holds 2*N + trimSlackRows rows.
const trimSlackRows = 32

// trim drops all but the top rows. It copies the top rows, so that the memory of the others is freed.
func (r *Buffer) trim() {
	r.sort()
	top := slices.Clone(r.rows[:r.top])
	clear(r.rows)
	r.count -= len(r.rows) - len(top)
	r.rows, r.bytes, r.arena, r.rowArena = r.rows[:0], 0, nil, nil
	for _, row := range top {
		r.retain(row)
	}
	r.cutoff = r.rows[len(r.rows)-1]
}

// sort orders the rows in memory. Equal rows keep their insertion order.
func (r *Buffer) sort() {
	if r.order == nil || r.sorted {
		return
	}
	r.sorted = true
	if slices.IsSortedFunc(r.rows, r.order) {
		return
	}
	mergeSort(r.rows, make([][]values.Value, len(r.rows)/2), r.order)
}

// mergeSort is a stable sort with n log n moves. scratch has room for half of the rows.
func mergeSort(rows, scratch [][]values.Value, order func(a, b []values.Value) int) {
	const insertionSortMax = 8
	if len(rows) <= insertionSortMax {
		slices.SortStableFunc(rows, order)
		return
	}
	middle := len(rows) / 2
	mergeSort(rows[:middle], scratch, order)
	mergeSort(rows[middle:], scratch, order)
	left, right := scratch[:copy(scratch, rows[:middle])], rows[middle:]
	for at := 0; len(left) > 0; at++ {
		if len(right) > 0 && order(right[0], left[0]) < 0 {
			rows[at], right = right[0], right[1:]
		} else {
			rows[at], left = left[0], left[1:]
		}
	}
}

// createFile creates a temporary file that disappears when it is closed.
func (s Space) createFile() (*os.File, error) {
	file, err := os.CreateTemp(s.Dir, "#sql-")
	if err != nil {
		return nil, toMySQLError(s.Dir, err)
	}
	if s.Files != nil {
		*s.Files++
	}
	os.Remove(file.Name()) // if the OS cannot remove an open file, the directory's owner removes it later
	return file, nil
}

// writeRun sorts the rows in memory and appends them to the file.
func (r *Buffer) writeRun() error {
	if r.file == nil {
		file, err := r.space.createFile()
		if err != nil {
			return err
		}
		r.file = file
	}
	r.sort()
	from := int64(0)
	if len(r.runs) > 0 {
		from = r.runs[len(r.runs)-1].to
	}
	to := from
	out := bufio.NewWriterSize(r.file, fileBufferBytes)
	var b []byte
	var head [binary.MaxVarintLen64]byte
	for _, row := range r.rows {
		b = b[:0]
		for i := range row {
			b = row[i].AppendEncoded(b)
		}
		n := binary.PutUvarint(head[:], uint64(len(b)))
		out.Write(head[:n]) // Flush reports any error
		out.Write(b)
		to += int64(n + len(b))
	}
	if err := out.Flush(); err != nil {
		return toMySQLError(r.file.Name(), err)
	}
	r.runs = append(r.runs, run{from, to})
	clear(r.rows)
	r.rows, r.bytes, r.arena = r.rows[:0], 0, nil
	return nil
}

// Close releases the rows and the file.
func (r *Buffer) Close() error {
	if r.block != nil {
		r.block.Release(r.retained, r.retained)
	}
	r.rows, r.runs, r.block, r.arena, r.rowArena, r.cutoff = nil, nil, nil, nil, nil, nil
	if r.file == nil {
		return nil
	}
	return r.file.Close()
}

func errNoMemory() error { return errno.NoMemory("the rows of a sort or a derived table") }

// toMySQLError maps an I/O error on the temporary file to a MySQL error.
func toMySQLError(name string, err error) error {
	if _, known := err.(*errno.Error); known {
		return err
	}
	var number syscall.Errno
	errors.As(err, &number)
	return errno.New(errno.ErrorOnWrite, name, int(number))
}
