package innodb

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// An Inspector examines the pages of a tablespace, including damaged ones.
type Inspector struct {
	space *tablespace.Space
	table *disk.Table       // nil: unknown
	names map[uint64]string // by index ID
	index map[uint64]*index // the table's indexes, by ID
}

// Inspect opens the files of one tablespace. `table` may be nil.
func Inspect(folder dio.FS, names []string, table *disk.Table) (*Inspector, error) {
	s, err := tablespace.Open(buffer.New(0), folder, names, dio.ReadOnly, true)
	if err != nil {
		return nil, err
	}
	in := &Inspector{space: s, table: table, names: map[uint64]string{}, index: map[uint64]*index{}}
	if s.ID == 0 {
		in.nameSystem()
	} else if table != nil {
		in.nameTable()
	}
	return in, nil
}

// nameSystem reads the index names from the readable part of the dictionary.
func (in *Inspector) nameSystem() {
	tables, err := readDictionary(in.space)
	if err != nil {
		return
	}
	for name, t := range tables {
		for _, x := range t.indexes {
			if x.space == 0 {
				in.names[x.id] = name + " " + x.name
			}
		}
	}
	in.names[changeBufferIndex] = "change buffer"
}

const (
	changeBufferIndex = 0xffffffff00000000
	compactHead       = 5 // header bytes of a COMPACT record, after the list of field lengths
)

func (in *Inspector) nameTable() {
	r := &openTable{engine: &Engine{}, table: in.table, space: in.space}
	if r.open(nil) != nil {
		return
	}
	for _, x := range append([]*index{r.clustered}, r.indexes...) {
		if x != nil {
			in.names[x.id], in.index[x.id] = x.name, x
		}
	}
}

// Close closes the space's files.
func (in *Inspector) Close() error { return in.space.Close() }

// Pages returns the number of pages.
func (in *Inspector) Pages() uint32 { return in.space.Pages() }

// PageBytes returns the on-disk page size.
func (in *Inspector) PageBytes() int {
	if in.space.Compressed > 0 {
		return in.space.Compressed
	}
	return page.Size
}

// Space returns the tablespace ID.
func (in *Inspector) Space() uint32 { return in.space.ID }

// IndexName returns an index's name, or "" if it is unknown.
func (in *Inspector) IndexName(id uint64) string { return in.names[id] }

// IsDoublewrite reports whether a page belongs to the doublewrite buffer, which matters only after a crash.
func (in *Inspector) IsDoublewrite(no uint32) bool {
	if in.space.ID != 0 || no < tablespace.TrxSystemPage {
		return false
	}
	p, err := in.space.Get(tablespace.TrxSystemPage)
	if err != nil {
		return false
	}
	defer p.Release()
	return page.InDoublewrite(p.Data, no)
}

// Read returns a copy of a page in its in-memory form, and any damage found.
func (in *Inspector) Read(no uint32, into []byte) (data []byte, wrong error) {
	p, err := in.space.Scan(no)
	if err != nil {
		return nil, err
	}
	data = append(into[:0], p.Data...)
	p.Release()
	if in.space.Compressed > 0 {
		err = in.checkCompressed(no, data)
	} else {
		err = tablespace.CheckPage(no, data, page.NewChecksum(data))
	}
	if err == nil && page.TypeOf(data) == page.TypeIndex {
		err = page.Check(data)
	}
	if err != nil {
		err = &buffer.PageError{File: in.space.Name(), Page: no, Err: err}
	}
	return data, err
}

// checkCompressed rereads a compressed page in its on-disk form.
func (in *Inspector) checkCompressed(no uint32, data []byte) error {
	raw := dio.Aligned(max(in.space.Compressed, dio.BlockSize))[:in.space.Compressed]
	if _, err := in.space.ReadRaw(no, raw); err != nil {
		return err
	}
	return tablespace.CheckCompressed(no, raw, slices.Clone(data))
}

// Notes annotates a page's bytes, including each value of the table's records.
func (in *Inspector) Notes(p []byte) []page.Note {
	x := in.index[page.IndexID(p)]
	if page.TypeOf(p) != page.TypeIndex || x == nil {
		return page.Notes(p, nil)
	}
	layout := x.layoutOfAll(page.Level(p) > 0)
	values := make([][]byte, len(x.fields))
	return page.Notes(p, func(start int, compact bool) (notes []page.Note) {
		origin := start
		extern, end, err := layout.Parse(p, origin, compact, values, nil)
		if err != nil {
			return []page.Note{{At: origin, Text: err.Error()}}
		}
		lengths := layout.NullBytes
		for i, f := range x.fields[:len(layout.Fields)] {
			if values[i] != nil && f.Fixed == 0 {
				if lengths++; f.Wide && (len(values[i]) > 127 || slices.Contains(extern, i)) {
					lengths++
				}
			}
			if values[i] == nil {
				room := 0
				if !compact {
					room = f.Fixed
				}
				notes = append(notes, page.Note{At: origin, Size: room, Text: in.fieldName(&f) + " = NULL"})
				origin += room
				continue
			}
			text := in.fieldText(&f, values[i])
			if slices.Contains(extern, i) {
				text = "begins here, and continues in page " + fmt.Sprint(page.ParseReference(values[i][max(len(values[i])-page.ReferenceLen, 0):]).Page)
			}
			notes = append(notes, page.Note{At: origin, Size: len(values[i]), Text: in.fieldName(&f) + " = " + text})
			origin += len(values[i])
		}
		if compact && lengths > 0 {
			notes = append(notes, page.Note{At: start - compactHead - lengths, Size: lengths, Text: "lengths and NULL bits, downwards"})
		}
		if page.Level(p) > 0 {
			child, err := page.Child(p, start, end, compact)
			if err == nil {
				notes = append(notes, page.Note{At: end, Size: 4, Text: fmt.Sprintf("leads to page %d", child)})
			}
		}
		return notes
	})
}

// layoutOfAll returns a Layout that parses every field into its position in the index.
func (x *index) layoutOfAll(node bool) *page.Layout {
	if node {
		return x.keyLayout
	}
	fields := make([]page.Field, len(x.fields))
	for i, f := range x.fields {
		fields[i] = f.Field
		fields[i].Target = i
	}
	return page.NewLayout(fields, x.nulls)
}

func (in *Inspector) fieldName(f *field) string {
	switch f.column {
	case columnRowID:
		return "DB_ROW_ID"
	case columnTrxID:
		return "DB_TRX_ID"
	case columnRollPointer:
		return "DB_ROLL_PTR"
	}
	return in.table.Columns[f.column].Name
}

func (in *Inspector) fieldText(f *field, value []byte) string {
	if f.column < 0 {
		return fmt.Sprint(disk.FormIndex.Uint(value))
	}
	c := &in.table.Columns[f.column]
	text := c.AppendText(nil, value, disk.FormIndex)
	if c.Type.IsString() || c.Type == disk.TypeBit {
		return fmt.Sprintf("%.60q", text)
	}
	return string(text)
}

// Tables calls the callback for every table in the dictionary, with its tablespace ID and its indexes' roots.
func (in *Inspector) Tables(each func(name string, space uint32, indexes []string)) error {
	if in.space.ID != 0 {
		return errors.New("only the system tablespace has a dictionary")
	}
	tables, err := readDictionary(in.space)
	if err != nil {
		return err
	}
	names := make([]string, 0, len(tables))
	for name := range tables {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		var indexes []string
		for _, x := range tables[name].indexes {
			indexes = append(indexes, fmt.Sprintf("%s (index %d, root %d)", x.name, x.id, x.root))
		}
		each(name, tables[name].space, indexes)
	}
	return nil
}
