package myisam

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
)

// This file keeps a table's files within the range of its row and page pointers, whose sizes follow from MAX_ROWS.

// reservePages is the number of pages that each key must be able to allocate before a row is changed. Removing one key
// and inserting another can split two pages on each level of the tree.
const reservePages = 32

// canAddress reports whether row pointers can address a data file of the given size. The highest value of a pointer is
// the null pointer.
func (h *Header) canAddress(dataBytes int64) bool {
	if h.Options&optionPacked == 0 {
		dataBytes /= int64(max(h.Base.PackedBytes, 1))
	}
	return uint64(dataBytes)>>(8*h.Base.PointerBytes) == 0
}

// canAddressPage reports whether page pointers can address an offset in the index file.
func (h *Header) canAddressPage(offset int64) bool {
	return uint64(offset)/keyBlockUnit>>(8*h.Base.KeyPointerBytes) == 0
}

// hasCutPointers reports whether the data file is too large for the row pointers in the keys or in the list of deleted
// rows. Dynamic rows are linked by full offsets, so only their keys have row pointers.
func (h *Header) hasCutPointers() bool {
	return h.canChange() && !h.canAddress(h.State.DataBytes) && (h.Options&optionPacked == 0 || len(h.Keys) > 0)
}

// checkPointers returns an error if the table at a path is overfilled.
func (h *Header) checkPointers(table string) error {
	if !h.overfilled {
		return nil
	}
	return &PlaceError{table + ".MYI", unknownOffset, errOverfilled}
}

// checkIndexRoom returns errFull unless every key has its reserve, at the end of the index file or in a free list. A tree
// cannot undo a change that runs out of pages.
func (s *store) checkIndexRoom() error {
	end := s.header.State.IndexBytes
	for i := range s.header.Keys {
		end += reservePages * int64(s.header.Keys[i].BlockBytes)
	}
	if s.header.canAddressPage(end) {
		return nil
	}
	free := slices.Clone(s.header.State.FreePages)
	for _, t := range s.trees {
		for i := 0; t != nil && i < reservePages; i++ {
			at := &free[t.key.BlockBytes/keyBlockUnit-1]
			if *at < 0 {
				return errFull
			}
			next, err := s.nextFreePage(*at)
			if err != nil {
				return err
			}
			*at = next
		}
	}
	return nil
}

// widened returns t, or a definition with longer row pointers if the header h cannot address t's data file. It never
// changes the size of a fixed-length row, which Rebuild must be able to derive from t.
func (e *Engine) widened(t *disk.Table, h *Header) (*disk.Table, error) {
	data, size, err := e.open(t.Path+".MYD", dio.ReadOnly)
	if err != nil {
		return nil, err
	}
	if err = data.Close(); err != nil || h.canAddress(size) {
		return t, err
	}
	wide := *t
	wide.MaxRows = 0
	if h.Options&optionPacked == 0 && h.Base.RowBytes <= dataPointer {
		pointer := pointerFor(uint64(size)/uint64(max(h.Base.PackedBytes, 1)), dataPointer)
		if pointer > 4 || pointer >= h.Base.RowBytes { // MAX_ROWS has 4 bytes
			return t, nil
		}
		wide.MaxRows = uint32(uint64(1)<<(8*pointer) - 1)
	}
	return &wide, nil
}
