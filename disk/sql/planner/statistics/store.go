package statistics

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
)

const (
	fileMagic = "panda statistics 1\n" // ends with the format's version
	// fileBytesMax is enough for the samples of about a hundred tables with rows of 150 bytes.
	fileBytesMax  = 16 << 20
	checksumBytes = 4
)

// A Store keeps the samples of a data directory's tables across restarts. The zero value is empty and ready for use.
// It is safe for concurrent use.
type Store struct {
	mu     sync.Mutex
	tables map[string]*entry // by the table's path
}

// An entry is a table that is open, or a table whose sample was loaded but which has not been opened yet.
type entry struct {
	path               string
	definition         uint64 // see hashDefinition
	tableRows, changes uint64
	rows               []byte // encoded
	open               *Table // if not nil, it supersedes tableRows, changes and rows
}

// Attach gives a newly opened table the sample that was loaded for it, and includes the table in Encode.
func (s *Store) Attach(table *disk.Table, t *Table) {
	if table.StatisticsOptions.Number(disk.StatsPersistent, 1) == 0 {
		return
	}
	definition := hashDefinition(table)
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.tables[table.Path]; e != nil && e.open == nil && e.definition == definition {
		sample := newSample(table.Columns, float64(e.tableRows))
		if sample.Rows = parseRows(e.rows, len(table.Columns)); sample.Rows != nil {
			t.changes.Store(int64(e.changes))
			t.sample.Store(sample)
		}
	}
	s.put(&entry{path: table.Path, definition: definition, open: t})
}

func (s *Store) put(e *entry) {
	if s.tables == nil {
		s.tables = map[string]*entry{}
	}
	s.tables[e.path] = e
}

// Forget removes a table whose definition or files are about to change.
func (s *Store) Forget(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tables, path)
}

// hashDefinition hashes everything that determines how a table's values are encoded.
func hashDefinition(t *disk.Table) uint64 {
	h := fnv.New64a()
	fmt.Fprintln(h, t.Engine)
	for i := range t.Columns {
		c := &t.Columns[i]
		fmt.Fprintf(h, "%q %d %d %d %d %d %q\n", c.Name, c.Type, c.Length, c.Flags, c.Collation, c.Pack, c.Values)
	}
	return h.Sum64()
}

// Encode returns the contents of the statistics file, or nil if there is nothing to keep. If not all samples fit, it
// keeps those of the largest tables.
func (s *Store) Encode() []byte {
	s.mu.Lock()
	entries := slices.Collect(maps.Values(s.tables))
	s.mu.Unlock()
	type candidate struct {
		entry
		sample *Sample
	}
	var all []candidate
	for _, e := range entries {
		if e.open == nil {
			all = append(all, candidate{entry: *e})
		} else if sample := e.open.sample.Load(); sample != nil && IsKept(sample.tableRows) && len(sample.Rows) > 0 {
			all = append(all, candidate{entry{e.path, e.definition, uint64(sample.tableRows), uint64(e.open.changes.Load()), nil, nil}, sample})
		}
	}
	if len(all) == 0 {
		return nil
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.tableRows, a.tableRows), strings.Compare(a.path, b.path))
	})
	file := []byte(fileMagic)
	for _, c := range all {
		if c.sample != nil {
			c.rows = appendRows(nil, c.sample.Rows)
		}
		longer := appendBytes(file, []byte(c.path))
		for _, n := range []uint64{c.definition, c.tableRows, c.changes} {
			longer = binary.AppendUvarint(longer, n)
		}
		if longer = appendBytes(longer, c.rows); len(longer)+checksumBytes > fileBytesMax {
			break
		}
		file = longer
	}
	return binary.LittleEndian.AppendUint32(file, crc32.ChecksumIEEE(file))
}

// IsKept reports whether a Store keeps the sample of a table with the given number of rows. It does not if the table is
// so small that the sample contains all its rows.
func IsKept(tableRows float64) bool { return tableRows > sampleRows }

// Load adds the samples from the contents of a statistics file, for those tables that still exist. It ignores a file
// that is damaged or has another version. The Store keeps a reference to the contents.
func (s *Store) Load(file []byte, exists func(path string) bool) {
	end := len(file) - checksumBytes
	if end < len(fileMagic) || string(file[:len(fileMagic)]) != fileMagic || crc32.ChecksumIEEE(file[:end]) != binary.LittleEndian.Uint32(file[end:]) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for d := (decoder{rest: file[len(fileMagic):end]}); len(d.rest) > 0; {
		e := &entry{path: string(d.bytes()), definition: d.number(), tableRows: d.number(), changes: d.number(), rows: d.bytes()}
		if !d.failed && exists(e.path) {
			s.put(e)
		}
	}
}

func appendRows(dst []byte, rows []disk.Row) []byte {
	for i := range rows {
		dst = binary.AppendUvarint(dst, uint64(rows[i].Form))
		for _, v := range rows[i].Values {
			dst = appendBytes(dst, v)
		}
	}
	return dst
}

// parseRows decodes what appendRows wrote, or returns nil. The values point into src.
func parseRows(src []byte, columns int) (rows []disk.Row) {
	for d := (decoder{rest: src}); len(d.rest) > 0; {
		row := disk.Row{Form: disk.Form(d.number()), Values: make([][]byte, columns)}
		for i := range row.Values {
			row.Values[i] = d.bytes()
		}
		if d.failed {
			return nil
		}
		rows = append(rows, row)
	}
	return rows
}

// appendBytes appends the length plus one, followed by the bytes. For nil it appends 0.
func appendBytes(dst, b []byte) []byte {
	if b == nil {
		return append(dst, 0)
	}
	return append(binary.AppendUvarint(dst, uint64(len(b))+1), b...)
}

// A decoder reads numbers and byte strings. After a failure nothing is left to read.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) number() uint64 {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 {
		*d = decoder{failed: true}
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) bytes() (b []byte) {
	n := d.number()
	if n == 0 {
		return nil
	}
	if n--; n > uint64(len(d.rest)) {
		*d = decoder{failed: true}
		return nil
	}
	b, d.rest = d.rest[:n:n], d.rest[n:]
	return b
}
