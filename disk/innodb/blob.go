package innodb

import (
	"slices"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// blobBytes is the payload of a BLOB page.
const blobBytes = page.Size - page.DataOffset - page.BlobHead - page.TrailerSize

// storeBlob writes all but the prefix of a value to BLOB pages and returns the prefix followed by a reference to those
// pages.
func (m *mtr) storeBlob(t *btree, value []byte) ([]byte, error) {
	keep := keptPrefix(t.space)
	root, err := m.Modify(t.space, t.root)
	if err != nil {
		return nil, err
	}
	leaves, _ := page.Segments(root.Data)
	a := tablespace.Allocator{W: m.Writer, Space: t.space}
	if t.space.Compressed > 0 {
		return m.storeDeflated(t, &a, leaves, value)
	}
	rest := value[keep:]
	reference := page.Reference{Space: t.space.ID, Offset: page.DataOffset, Length: int64(len(rest))}
	var last *tablespace.PageCopy
	for len(rest) > 0 {
		no, err := a.AllocPage(leaves)
		if err != nil {
			return nil, err
		}
		if last == nil {
			reference.Page = no
		} else {
			page.SetNextBlob(last.Data, no)
		}
		n := min(len(rest), blobBytes)
		last = m.InitPage(t.space, no, page.TypeBlob)
		last.Unlinked = !m.Freed
		page.PutBlob(last.Data, rest[:n])
		rest = rest[n:]
	}
	return page.AppendReference(slices.Clip(value[:keep]), reference), nil
}

// freeBlobs frees the pages of a record's off-page columns.
func (m *mtr) freeBlobs(t *btree, p []byte, origin int) error {
	values := resized(&m.parsed, len(t.fields))
	apart, _, err := t.fieldLayout.Parse(p, origin, t.compact, values, nil)
	for i := 0; i < len(apart) && err == nil; i++ {
		err = m.freeBlob(t, values[apart[i]])
	}
	return err
}

// freeBlob frees the pages of an off-page value. It clears the reference, so that the pages are not freed again if the
// reference remains in a delete-marked record or an undo record.
func (m *mtr) freeBlob(t *btree, value []byte) error {
	if len(value) < page.ReferenceLen {
		return ErrCorruptBlob
	}
	reference := value[len(value)-page.ReferenceLen:]
	if !page.OwnsBlob(reference) {
		return nil
	}
	if m.PatchesOnly {
		return tablespace.ErrPatchesOnly
	}
	root, p, err := m.readPage(t, t.root)
	if err != nil {
		return err
	}
	leaves, _ := page.Segments(root)
	releaseIfPinned(p)
	var pages []uint32
	if r := page.ParseReference(reference); r.Length > 0 {
		pages, err = m.BlobPages(t.space, r)
	}
	if err != nil {
		return goOnAfterMiss(err)
	}
	a := tablespace.Allocator{W: m.Writer, Space: t.space}
	for _, no := range pages {
		a.FreePage(leaves, no)
	}
	page.ClearReference(reference)
	return a.Err()
}
