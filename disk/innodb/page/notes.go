package page

import (
	"cmp"
	"fmt"
	"slices"
)

// A Note annotates a byte range of a page.
type Note struct {
	At, Size int
	Text     string
}

// A part is a named numeric field of a page.
type part struct {
	size int
	name string
}

func appendParts(notes []Note, p []byte, at int, parts []part) []Note {
	for _, f := range parts {
		value := uint64(0)
		for _, b := range p[at : at+min(f.size, 8)] {
			value = value<<8 | uint64(b)
		}
		text := fmt.Sprintf("%s %d", f.name, value)
		switch {
		case f.size == 4 && value == None:
			text = f.name + " none"
		case f.size > 8:
			text = f.name
		}
		notes = append(notes, Note{at, f.size, text})
		at += f.size
	}
	return notes
}

var (
	headParts  = []part{{4, "checksum"}, {4, "page"}, {4, "previous page"}, {4, "next page"}, {8, "LSN"}, {2, "type"}, {8, "LSN at the last stop"}, {4, "space"}}
	indexParts = []part{
		{2, "directory slots"}, {2, "heap ends at"}, {2, "records in the heap (highest bit: compact)"}, {2, "first free record at"}, {2, "bytes of free records"},
		{2, "last insert at"}, {2, "direction of inserts"}, {2, "inserts in that direction"}, {2, "records"}, {8, "newest transaction"}, {2, "level"}, {8, "index"},
		{4, "leaves' segment: space"}, {4, "page"}, {2, "offset"}, {4, "upper pages' segment: space"}, {4, "page"}, {2, "offset"},
	}
	spaceParts = []part{
		{4, "space"}, {4, "unused"}, {4, "pages"}, {4, "pages from here on were never used:"}, {4, "flags"}, {4, "single pages in use"},
		{16, "list of free extents"}, {16, "list of fragment extents with free pages"}, {16, "list of full fragment extents"}, {8, "next segment"},
		{16, "list of full inode pages"}, {16, "list of inode pages with free slots"},
	}
	trxParts        = []part{{8, "upper bound of transaction IDs"}, {4, "segment: space"}, {4, "page"}, {2, "offset"}}
	dictionaryParts = []part{
		{8, "highest row number"}, {8, "highest table"}, {8, "highest index"}, {4, "highest space"}, {4, "unused"}, {4, "root of SYS_TABLES"},
		{4, "root of the table ID index"}, {4, "root of SYS_COLUMNS"}, {4, "root of SYS_INDEXES"}, {4, "root of SYS_FIELDS"},
	}
	undoParts  = []part{{2, "kind of undo log"}, {2, "newest record at"}, {2, "free from"}, {12, "neighbours"}, {2, "state"}, {2, "last log at"}}
	blobParts  = []part{{4, "bytes here"}, {4, "next page"}}
	inodeParts = []part{{8, "segment"}, {4, "used pages in partly filled extents"}, {16, "list of free extents"}, {16, "list of extents with room"}, {16, "list of full extents"}, {4, "magic"}}
)

const (
	extentsOffset  = DataOffset + 112
	extentSize     = 40
	extentsPerPage = 256
)

// Notes annotates a page's bytes, in order. The callback `fields`, if not nil, annotates a record's values. A damaged
// page is annotated as if it were intact.
func Notes(p []byte, fields func(origin int, compact bool) []Note) []Note {
	notes := appendParts(nil, p, 0, headParts)
	notes[5].Text += ": " + TypeOf(p).String()
	switch {
	case TypeOf(p) == TypeIndex:
		notes = appendParts(notes, p, DataOffset, indexParts)
		notes = appendRecords(notes, p, fields)
	case TypeOf(p) == TypeSpace || TypeOf(p) == TypeExtents:
		notes = appendParts(notes, p, DataOffset, spaceParts)
		for i := range extentsPerPage {
			if b := p[extentsOffset+i*extentSize:]; u32(b, 20) != 0 {
				state := []string{"", "free", "with single pages", "full of single pages", "of segment " + fmt.Sprint(u64(b, 0))}[u32(b, 20)%5]
				notes = append(notes, Note{extentsOffset + i*extentSize, extentSize, fmt.Sprintf("extent %d: %s", i, state)})
			}
		}
	case TypeOf(p) == TypeInode:
		Inodes(p, func(offset int, _ Inode) { notes = appendParts(notes, p, offset, inodeParts) })
	case TypeOf(p) == TypeTrxSystem:
		notes = appendParts(notes, p, DataOffset, trxParts)
	case TypeOf(p) == TypeSystem && Space(p) == 0 && Number(p) == 7:
		notes = appendParts(notes, p, DataOffset, dictionaryParts)
	case TypeOf(p) == TypeUndo:
		notes = appendParts(notes, p, DataOffset, undoParts)
	case TypeOf(p) == TypeBlob:
		notes = appendParts(notes, p, DataOffset, blobParts)
	}
	if len(p) == Size {
		notes = appendParts(notes, p, Size-TrailerSize, []part{{4, "old checksum"}, {4, "the LSN's low half"}})
	}
	slices.SortStableFunc(notes, func(a, b Note) int { return cmp.Compare(a.At, b.At) })
	return notes
}

// appendRecords follows the list of records, and the directory.
func appendRecords(notes []Note, p []byte, fields func(int, bool) []Note) []Note {
	compact := Compact(p)
	head, first, last := redundantExtra, infimumRedundant, supremumRedundant
	if compact {
		head, first, last = extraSize, infimumCompact, supremumCompact
	}
	notes = append(notes, Note{first - head, head + 8, "infimum record"}, Note{last - head, head + 8, "supremum record"})
	origin, ok, err := First(p)
	for n := 1; ok && err == nil && n < recordsMax; n++ {
		text := fmt.Sprintf("record %d", n)
		if Deleted(p, origin, compact) {
			text += ", deleted"
		}
		if owned := p[origin-head] & 15; owned > 0 {
			text += fmt.Sprintf(", owns %d records of a directory slot", owned)
		}
		notes = append(notes, Note{origin - head, head, text})
		if fields != nil {
			notes = append(notes, fields(origin, compact)...)
		}
		origin, ok, err = NextRecord(p, origin, compact)
	}
	if err != nil {
		notes = append(notes, Note{recordsOffset, 2, "damaged: " + err.Error()})
	}
	for i := range min(Slots(p), (Size-heapCompact)/2) {
		notes = append(notes, Note{Size - TrailerSize - 2*(i+1), 2, fmt.Sprintf("slot %d: record at %d", i, Slot(p, i))})
	}
	return notes
}

// Check validates the structure of an index page whose checksum is correct.
func Check(p []byte) error {
	compact, h := Compact(p), ParseIndex(p)
	head, bound, end := redundantExtra, infimumRedundant, supremumRedundant
	if compact {
		head, bound, end = extraSize, infimumCompact, supremumCompact
	}
	if h.Slots < 2 || h.Slots > (Size-heapCompact)/2 || Slot(p, 0) != bound || Slot(p, h.Slots-1) != end {
		return fmt.Errorf("%w: its directory does not begin with the infimum and end with the supremum", ErrList)
	}
	n, owned, slot := 0, 1, 1
	origin, ok, err := First(p)
	for ; ok && err == nil; origin, ok, err = NextRecord(p, origin, compact) {
		if n++; n > h.Records {
			return fmt.Errorf("%w: it has more records than the %d that its header states", ErrList, h.Records)
		}
		if mine := int(p[origin-head] & 15); mine > 0 {
			if Slot(p, slot) != origin || mine != owned {
				return fmt.Errorf("%w: slot %d of its directory is wrong", ErrList, slot)
			}
			slot, owned = slot+1, 0
		}
		owned++
	}
	if err == nil && (n != h.Records || slot != h.Slots-1 || int(p[end-head]&15) != owned) {
		err = fmt.Errorf("%w: it has %d records, and the header says %d", ErrList, n, h.Records)
	}
	return err
}
