package myisam

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// An Engine reads the MyISAM tables of a data directory.
type Engine struct {
	forceRepair bool
	backUp      bool
	unchecked   bool
	boot        uint32
	isTransient func(path string) bool
	isCatalog   func(path string) bool
	warn        func(string)
	disk        dio.FS
	damaged     func(error) // receives the errors of skipped data; nil: nothing is skipped
	write       bool

	settling sync.Mutex // one table at a time is repaired

	mu     sync.Mutex
	stores map[string]*store // the tables that are open for writing, by path
}

// Options of an Engine.
type Options struct {
	// Damaged receives the error for each unreadable part, and reading continues, even in a table that was not closed
	// properly. If it is nil, damage is an error.
	Damaged func(error)
	// Write lets tables be changed.
	Write bool
	// ForceRepair lets the repair after a crash drop any number of unreadable rows.
	ForceRepair bool
	// BackUp makes the repair after a crash copy the data file to its BackupName before it drops any part of it.
	BackUp bool
	// Warn, unless nil, is called when the repair after a crash has dropped any part of a table.
	Warn func(string)
	// Unchecked disables checksums. It is for tables that do not outlive the process.
	Unchecked bool
	// Boot identifies the host's current boot, as dio.Boot does. Unsynced writes cannot be lost within one boot. 0
	// disables digests.
	Boot uint32
	// IsTransient reports whether the table at a path is dropped after a crash. It may be nil.
	IsTransient func(path string) bool
	// IsCatalog reports whether the table at a path holds accounts or stored programs. The update of a row in such
	// a table is atomic unless the disk is full, at the cost of three syncs. It may be nil.
	IsCatalog func(path string) bool
}

// Open returns the engine of a data directory.
func Open(folder dio.FS, o Options) *Engine {
	return &Engine{disk: folder, damaged: o.Damaged, write: o.Write, forceRepair: o.ForceRepair, backUp: o.BackUp, unchecked: o.Unchecked, boot: o.Boot,
		isTransient: o.IsTransient, isCatalog: o.IsCatalog, warn: o.Warn, stores: map[string]*store{}}
}

// The type `rows` is an open table.
type rows struct {
	engine    *Engine
	table     *disk.Table
	header    *Header
	data      dio.File
	name      string // of the data file
	size      int64
	index     dio.File // nil: the file is missing
	indexSize int64
	guard     *guard   // nil if the table has no checksums, or if its store manages them
	packing   *packing // nil unless myisampack has compressed the table
	blobs     []int    // for each BLOB column, its index in the header's columns; -1: not a BLOB
}

// ReadHeader reads the header of a .MYI.
func ReadHeader(folder dio.FS, name string) (*Header, error) {
	f, err := folder.Open(name, dio.ReadOnly)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	head := headerBuffers.Get().(*[headerMax]byte)
	defer headerBuffers.Put(head)
	n, err := f.ReadAt(head[:], 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	h, err := ParseHeader(head[:n])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return h, nil
}

// headerMax limits a header's length, which is stored in 16 bits.
const headerMax = 1 << 16

var headerBuffers = sync.Pool{New: func() any { return new([headerMax]byte) }}

// Open opens a table.
func (e *Engine) Open(t *disk.Table) (disk.OpenTable, error) {
	r := &rows{engine: e, table: t, name: t.Path + ".MYD"}
	if s := e.opened(t.Path); s != nil {
		return r.change(s)
	}
	var err error
	if r.header, err = ReadHeader(e.disk, t.Path+".MYI"); errors.Is(err, fs.ErrNotExist) && !e.write {
		return withoutIndex(e, t)
	}
	if err != nil {
		return nil, err
	}
	saved, err := e.validSums(t.Path, r.header)
	recovers := err == nil && e.write && r.header.needsRecovery()
	if recovers {
		if r.header, err = e.settle(t); err == nil {
			saved, err = e.validSums(t.Path, r.header)
		}
	}
	if err != nil {
		return nil, err
	}
	if e.damaged == nil && r.header.unclean() {
		return nil, fmt.Errorf("%s.MYI: %w", t.Path, ErrOpen)
	}
	if err = r.match(); err != nil {
		return nil, &PlaceError{t.Path + ".MYI", unknownOffset, definitionError{err}}
	}
	if e.write && r.header.canChange() {
		s, err := e.acquire(t.Path, r.header, saved)
		if err != nil {
			return nil, err
		}
		if recovers {
			_ = s.protect() // a block that the disk cannot read fails only the statements that need it
		}
		return r.change(s)
	}
	if err = r.openFiles(saved); err != nil {
		return nil, err
	}
	if e.damaged == nil || r.header.Options&optionCompress != 0 { // a compressed file ends with zeros
		r.size = min(r.size, r.header.State.DataBytes)
	}
	if r.header.Options&optionCompress != 0 {
		if err = r.readPacking(); err != nil {
			r.Close()
			return nil, err
		}
	}
	return r, nil
}

// openFiles opens the files of a table that is only read.
func (r *rows) openFiles(saved *sumFile) (err error) {
	e, path := r.engine, r.table.Path
	if r.data, r.size, err = e.open(r.name, dio.ReadOnly|dio.Direct); err != nil {
		return err
	}
	// The index is read through the page cache, because the reads are small and often repeated.
	if r.index, r.indexSize, err = e.open(path+".MYI", dio.ReadOnly); err != nil {
		r.data.Close()
		return err
	}
	if saved == nil {
		return nil
	}
	if r.guard, err = e.newGuard(path, r.header, saved, r.data, r.index); err != nil {
		return errors.Join(err, r.Close())
	}
	r.data, r.index = r.guard.data, r.guard.index
	return nil
}

// withoutIndex opens a table whose .MYI file is missing. The row layout is derived from the definition.
func withoutIndex(e *Engine, t *disk.Table) (disk.OpenTable, error) {
	r := &rows{engine: e, table: t, name: t.Path + ".MYD"}
	if e.damaged == nil {
		return nil, r.noIndex()
	}
	head, err := newHeader(t, 0)
	if err == nil {
		r.header, err = ParseHeader(head)
	}
	if err == nil {
		err = r.match()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.table, err)
	}
	if r.data, r.size, err = r.engine.open(r.name, dio.ReadOnly|dio.Direct); err != nil {
		return nil, err
	}
	w := window{file: r.data, name: r.name, size: r.size, chunk: windowLookup}
	if head, err := w.at(0, packedHead); err == nil && binary.BigEndian.Uint32(head)>>8 == packedMagic { // no row begins like that
		return nil, errors.Join(fmt.Errorf("%s: %w", r.name, ErrPacked), r.Close())
	}
	return r, nil
}

func (r *rows) noIndex() error { return &PlaceError{r.table.Path + ".MYI", 0, ErrNoIndex} }

// readPacking reads the encoding of a compressed table's rows.
func (r *rows) readPacking() error {
	w := window{file: r.data, name: r.name, size: r.size, chunk: windowLookup}
	head, err := w.at(0, packedHead)
	if err != nil {
		return err
	}
	n := int(binary.LittleEndian.Uint32(head[4:]))
	if binary.BigEndian.Uint32(head)>>8 != packedMagic || n > packedHeadMax {
		return &PlaceError{r.name, 0, ErrDamaged}
	}
	if head, err = w.at(0, n); err != nil {
		return err
	}
	ok := false
	if r.packing, ok = parsePacking(head, r.header.Columns); !ok {
		return &PlaceError{r.name, 0, ErrDamaged}
	}
	if r.header.Options&(optionPacked|optionReadOnly) == 0 { // pointers were row numbers before compression, and are offsets now
		old := r.header.Base.PointerBytes
		r.header.Base.PointerBytes = int(head[packedPointer])
		for i := range r.header.Keys {
			r.header.Keys[i].KeyBytes += r.header.Base.PointerBytes - old
		}
	}
	return nil
}

func (e *Engine) open(name string, mode dio.Mode) (f dio.File, size int64, err error) {
	if f, err = e.disk.Open(name, mode); err != nil {
		return nil, 0, err
	}
	if size, err = f.Size(); err != nil {
		f.Close()
	}
	return f, size, err
}

// match finds the table's columns among the header's columns.
func (r *rows) match() error {
	h := r.header
	if h.Base.RowBytes != r.table.RowLength {
		return fmt.Errorf("%w: its header gives a row length of %d bytes, but the table's definition gives %d", ErrDamaged, h.Base.RowBytes, r.table.RowLength)
	}
	if h.Options&(optionPacked|optionCompress) == 0 && h.Base.PackedBytes < h.Base.RowBytes {
		return fmt.Errorf("%w: rows are %d bytes long, but the header allots only %d bytes per row in the file", ErrDamaged, h.Base.RowBytes, h.Base.PackedBytes)
	}
	places, at := map[int]int{}, 0
	for i, c := range h.Columns {
		if c.Type == ColumnBlob {
			places[at] = i
		}
		at += c.Length
	}
	if at != h.Base.RowBytes || h.Base.PackedBytes <= 0 {
		return fmt.Errorf("%w: the row length in its header is invalid, or differs from the sum of the column lengths", ErrDamaged)
	}
	for i := range r.table.Columns {
		r.blobs = append(r.blobs, -1)
		if r.table.Columns[i].Type.IsBlob() {
			place, ok := places[r.table.Columns[i].Offset]
			if !ok {
				return fmt.Errorf("%w: it has no BLOB field for column %s", ErrDamaged, r.table.Columns[i].Name)
			}
			r.blobs[i] = place
		}
	}
	return nil
}

func (r *rows) Table() *disk.Table { return r.table }
func (r *rows) Form() disk.Form    { return disk.FormRow }
func (r *rows) Count() int64       { return r.header.State.Records }
func (r *rows) Bytes() int64       { return r.size }

// IsKeyDisabled implements disk.KeyDisabler.
func (r *rows) IsKeyDisabled(index int) bool {
	return r.index != nil && (r.header.State.KeyMap>>index&1 == 0 || r.header.overfilled) && index < len(r.table.Indexes) && r.table.Indexes[index].Ordered()
}

func (r *rows) unreadableKey(index int) error {
	if err := r.header.checkPointers(r.table.Path); err != nil {
		return err
	}
	err := fmt.Errorf("%s: key %s cannot be read", r.table, r.table.Indexes[index].Name)
	if r.IsKeyDisabled(index) {
		return fmt.Errorf("%w: %w", err, ErrKeyDisabled)
	}
	return err
}

// Close closes the table's files.
func (r *rows) Close() error {
	err := r.data.Close()
	if r.index != nil {
		err = errors.Join(err, r.index.Close())
	}
	return err
}

// Scan opens a cursor.
func (r *rows) Scan(s *disk.Scan) (disk.Cursor, error) {
	if r.index == nil {
		if s.Index >= 0 {
			return nil, r.noIndex()
		}
		r.engine.damaged(r.noIndex())
	}
	if s.Index >= 0 {
		return r.scanKey(s)
	}
	if r.size < r.header.State.DataBytes {
		err := &PlaceError{r.name, r.size, ErrShort}
		if r.engine.damaged == nil {
			return nil, err
		}
		r.engine.damaged(err)
	}
	return r.newCursor(s, windowScan), nil
}

func (r *rows) newCursor(s *disk.Scan, chunk int) *cursor {
	c := &cursor{rows: r, wanted: s.Columns}
	c.window = window{file: r.data, name: r.name, size: r.size, chunk: chunk}
	c.row = disk.Row{Form: disk.FormRow, Values: make([][]byte, len(r.table.Columns))}
	c.bits = make([]byte, 8*len(r.table.Columns))
	c.server = make([]byte, r.header.Base.RowBytes)
	c.blobs = make([][]byte, len(r.header.Columns))
	return c
}
