package innodb

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// levelMax bounds a tree's height: a page has at least two records, and a tablespace at most 2^32 pages.
const levelMax = 32

// A btree is an index in its tablespace.
type btree struct {
	*index
	space  *tablespace.Space
	misses *tablespace.Misses // defers the reads of btree.page and pathToLeaf; may be nil
}

// direct returns the tree for a caller that holds no lock, and so defers no read.
func (t *btree) direct() *btree { return &btree{index: t.index, space: t.space} }

func (t *btree) pageError(no uint32, err error) error {
	return &buffer.PageError{File: t.space.Name(), Page: no, Err: fmt.Errorf("index %s: %w", t.name, err)}
}

// page returns a page of the tree and verifies its level, unless `level` is negative.
func (t *btree) page(no uint32, level int, scan bool) (p *buffer.Page, err error) {
	if scan {
		p, err = t.misses.Scan(t.space, no)
	} else {
		p, err = t.misses.Get(t.space, no)
	}
	if err != nil {
		return nil, err
	}
	if err = t.checkPage(p.Data, level); err != nil {
		p.Release()
		return nil, t.pageError(no, err)
	}
	return p, nil
}

// checkPage returns an error unless a page belongs to the tree and is at the given level. A negative level matches any.
func (t *btree) checkPage(p []byte, level int) (err error) {
	page.PrefetchDirectory(p)
	switch {
	case page.TypeOf(p) != page.TypeIndex:
		err = fmt.Errorf("%w: the page has the type %q", ErrCorruptIndex, page.TypeOf(p))
	case t.id != 0 && page.IndexID(p) != t.id:
		err = fmt.Errorf("%w: the page belongs to index %d", ErrCorruptIndex, page.IndexID(p))
	case level >= 0 && page.Level(p) != level:
		err = fmt.Errorf("%w: the page is at level %d, not %d", ErrCorruptIndex, page.Level(p), level)
	case level < 0 && page.Level(p) > levelMax:
		err = fmt.Errorf("%w: the page is at level %d", ErrCorruptIndex, page.Level(p))
	}
	return err
}

// seek returns the leaf that contains or precedes the first record at or after `key`. Without a key it returns the
// first leaf. `record` is scratch space for a key's values.
func (t *btree) seek(key, record [][]byte) (*buffer.Page, error) { return t.descend(key, record, 0) }

// descend is like seek, but stops at the given level. It returns the root if the tree has fewer levels.
func (t *btree) descend(key, record [][]byte, level int) (*buffer.Page, error) {
	p, err := t.page(t.root, -1, false)
	for err == nil && page.Level(p.Data) > level {
		var child uint32
		if child, err = t.child(p.Data, key, record); err != nil {
			err = t.pageError(p.No, err)
			p.Release()
			return nil, err
		}
		below := page.Level(p.Data) - 1
		p.Release()
		p, err = t.page(child, below, false)
	}
	return p, err
}

// pathToLeaf appends the pages from the root to the leaf of a key; see childFor. It pins none, so that writers share no count of
// pins. For `reader`, see buffer.File.NewReader.
func (t *btree) pathToLeaf(path []uint32, reader uint64, key, record [][]byte, exact bool) ([]uint32, error) {
	pages := t.space.NewReader(reader)
	defer pages.Release()
	for no, level := t.root, -1; ; level-- {
		if path = append(path, no); level == 0 {
			return path, nil
		}
		p, err := t.misses.Read(t.space, &pages, no)
		if err != nil {
			return nil, err
		}
		if err = t.checkPage(p, level); err == nil {
			if level = page.Level(p); level == 0 {
				return path, nil
			}
			no, err = t.childFor(p, key, record, exact)
		}
		if err != nil {
			return nil, t.pageError(path[len(path)-1], err)
		}
	}
}

// child returns the last child of p whose first key is less than `key`.
func (t *btree) child(p []byte, key, record [][]byte) (uint32, error) {
	compact := page.Compact(p)
	origin, ok, err := page.First(p)
	if err != nil || !ok {
		return 0, ErrCorruptIndex
	}
	if len(key) > 0 {
		if origin, _, err = t.searchPage(p, key, record, compact); err != nil {
			return 0, err
		}
	}
	return t.keyLayout.Child(p, origin, compact, record)
}

// searchPage returns the last record before `key`. If there is none, it returns the first record, and `found` is false.
// It does a binary search of the page directory and then follows the record list.
func (t *btree) searchPage(p []byte, key, record [][]byte, compact bool) (last int, found bool, err error) {
	if packed, size, fields := t.packIntegers(key); compact && fields > 0 {
		if last, found, err = page.SearchInteger(p, size, t.fields[0].Nullable, packed); err != nil || len(key) == fields {
			return last, found, err
		}
		if last, found, ok := t.passEqualIntegers(p, last, found, key, record); ok {
			return last, found, nil
		}
		last = 0
	}
	low, high := 0, page.Slots(p)-1 // the slots of infimum and supremum
	for high-low > 1 {
		middle := (low + high) / 2
		origin := page.Slot(p, middle)
		if origin == 0 {
			return 0, false, page.ErrList
		}
		less, err := t.less(p, origin, key, record, compact)
		if err != nil {
			return 0, false, err
		}
		if less {
			low, last = middle, origin
		} else {
			high = middle
		}
	}
	if found = last != 0; !found {
		ok := false
		if last, ok, err = page.First(p); err != nil || !ok {
			return 0, false, ErrCorruptIndex
		}
		if found, err = t.less(p, last, key, record, compact); err != nil || !found {
			return last, false, err
		}
	}
	for range page.Size {
		next, ok, err := page.NextRecord(p, last, compact)
		if err != nil || !ok {
			return last, true, err
		}
		if less, err := t.less(p, next, key, record, compact); err != nil || !less {
			return last, true, err
		}
		last = next
	}
	return 0, false, page.ErrList
}

// packIntegers concatenates as many leading integer fields of a key as fit in 8 bytes.
func (x *index) packIntegers(key [][]byte) (packed uint64, size, fields int) {
	for ; fields < min(x.intKeyFields, len(key)); fields++ {
		value := key[fields]
		if len(value) != x.fields[fields].Fixed || size+len(value) > 8 {
			break
		}
		packed, size = packed<<(8*len(value))|disk.FormIndex.Uint(value), size+len(value)
	}
	return packed, size, fields
}

// equalIntegersMax is how many records with the same packed fields are scanned linearly. Beyond that, a binary search is
// cheaper.
const equalIntegersMax = 8

// passEqualIntegers completes a search of a COMPACT page after only the packed fields have been compared. ok is false if
// the caller must do a full search instead.
func (t *btree) passEqualIntegers(p []byte, last int, found bool, key, record [][]byte) (_ int, _, ok bool) {
	for range equalIntegersMax {
		next, more, err := last, true, error(nil)
		if found {
			next, more, err = page.NextRecord(p, last, true)
		}
		if more {
			more, err = t.less(p, next, key, record, true)
		}
		if !more || err != nil {
			return last, found, err == nil
		}
		last, found = next, true
	}
	return 0, false, false
}

// searchForInsert is searchPage with a shortcut for ascending inserts: it tries the last inserted record first.
func (t *btree) searchForInsert(p []byte, key, record [][]byte) (last int, found bool, err error) {
	if newest := page.LastInsert(p, t.compact); newest != 0 {
		if less, err := t.less(p, newest, key, record, t.compact); err != nil || less {
			return newest, less, err
		}
	}
	return t.searchPage(p, key, record, t.compact)
}

// less reports whether a record sorts before `key`. The minimum record of a level sorts before every key.
func (t *btree) less(p []byte, origin int, key, record [][]byte, compact bool) (bool, error) {
	if page.IsMinRecord(p, origin, compact) {
		return true, nil
	}
	if t.intKeyBytes > 0 && compact && len(key) > 0 && origin+t.intKeyBytes <= len(p) { // the first field usually decides
		first := p[origin : origin+t.intKeyBytes]
		if t.fields[0].Nullable && page.FirstNull(p, origin) {
			first = nil
		}
		if c := compareIntegers(first, key[0]); c != 0 || len(key) == 1 {
			return c < 0, nil
		}
	}
	if _, _, err := t.keyLayout.Parse(p, origin, compact, record, nil); err != nil {
		return false, err
	}
	return t.compareKey(record, key) < 0, nil
}
